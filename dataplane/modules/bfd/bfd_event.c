/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_event.h"

#include <string.h>

#include "lib/base/mix.h"

/* Derives an event id from the address. The log uses it to keep a neighbour's lines in order. */
static uint64_t address_id(const struct sl_endpoint *remote)
{
    uint64_t high, low;
    memcpy(&high, remote->ip, sizeof(high));
    memcpy(&low, remote->ip + sizeof(high), sizeof(low));
    return sl_mix(high, low);
}

/* A neighbour that was switched off has not failed, so hooks may want to keep its routes
 * (RFC 5882, 4.2). */
static const char *cause_of(const struct sl_bfd_turn *turn)
{
    bool is_off = turn->is_off_there && turn->diagnostic != SL_BFD_DIAGNOSTIC_ADMIN_DOWN;
    if (turn->is_up)
        return "";
    return is_off ? "neighbor-admin-down" : sl_bfd_diagnostic_name(turn->diagnostic);
}

void sl_bfd_notify(struct sl_engine_host *host, const struct sl_bfd_turn *turn, uint64_t id,
                   const struct sl_cold *member)
{
    const char *cause = cause_of(turn);
    const struct sl_event event = {
        .type = turn->is_up ? SL_EVENT_BFD_UP : SL_EVENT_BFD_DOWN,
        .id = id != 0 ? id : address_id(&turn->remote),
        .endpoint = turn->remote,
        .cold = member,
        .lasted_ns = turn->lasted_ns,
        .user = {.name = cause, .name_bytes = (uint8_t)strlen(cause)},
    };
    sl_engine_host_notify(host, &event);
}
