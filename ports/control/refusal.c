/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/refusal.h"

#include <errno.h>
#include <string.h>

const char *sl_control_refusal(int error)
{
    static const struct {
        int error;
        const char *text;
    } refusals[] = {
        {EACCES, "this user may only read; [control] admin_group names the group that may do more"},
        {EAGAIN, "the node is busy or has no room now"},
        {EALREADY, "the node is leaving already"},
        {EBUSY, "it is still in use"},
        {EDQUOT, "this node has as much state as one member may have ([protocol] max_member_keys, "
                 "member_state_bytes, max_events)"},
        {EHOSTUNREACH, "that member is not alive"},
        {EILSEQ, "it is not a valid name: UTF-8 without control characters"},
        {EINPROGRESS, "the previous change is still running"},
        {EMSGSIZE, "it does not fit a frame"},
        {ENOENT, "nothing has this name"},
        {ENOLINK, "the node is neither a candidate nor a witness of the group"},
        {ENOSPC, "this node's room for the state of all members is full ([protocol] max_keys, "
                 "max_events)"},
        {ENOTCONN, "the node has not joined yet"},
        {EOPNOTSUPP, "this node keeps no such state"},
        {EPERM, "the node keeps this key for itself"},
        {ESHUTDOWN, "the node is leaving"},
        {ESRCH, "no group has this name"},
    };
    for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
        if (refusals[i].error == error)
            return refusals[i].text;
    }
    return strerror(error);
}
