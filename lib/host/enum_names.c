/* SPDX-License-Identifier: BSD-3-Clause */
/* Names of the public enumerators. The daemon's logs and control protocol use them too. */
#include "lib/base/macros.h"
#include "lib/host/event_types.h"
#include "lib/starling/table.h"

static const char *find_enum_name(const char *const *names, size_t count, uint64_t value)
{
    return value < count && names[value] != NULL ? names[value] : "unknown";
}

const char *sl_event_name(uint32_t type)
{
    static const char *const names[SL_EVENT_COUNT] = {
#define EVENT_NAME(name, text, description) [SL_EVENT_##name] = text,
        SL_EVENTS(EVENT_NAME)
#undef EVENT_NAME
    };
    return find_enum_name(names, SL_COUNT_OF(names), type);
}

const char *sl_liveness_name(uint32_t status)
{
    static const char *const names[] = {
        [SL_MEMBER_ALIVE] = "alive",
        [SL_MEMBER_SUSPECT] = "suspect",
        [SL_MEMBER_DEAD] = "dead",
        [SL_MEMBER_LEFT] = "left",
    };
    return find_enum_name(names, SL_COUNT_OF(names), status);
}

const char *sl_copy_state_name(uint64_t state)
{
    static const char *const names[] = {
        [SL_COPY_UNKNOWN] = "unknown",   [SL_COPY_INCOMPLETE] = "incomplete",
        [SL_COPY_NO_SPACE] = "no-space", [SL_COPY_BEHIND] = "behind",
        [SL_COPY_VERIFIED] = "verified", [SL_COPY_SMALL_MTU] = "small-mtu",
    };
    return state < SL_COUNT_OF(names) ? names[state] : "unknown";
}

const char *sl_group_reason_name(uint64_t reason)
{
    static const char *const names[] = {
        [SL_GROUP_REASON_MAJORITY] = "majority",
        [SL_GROUP_REASON_UNOPPOSED] = "unopposed",
        [SL_GROUP_REASON_STANDBY] = "standby",
        [SL_GROUP_REASON_REQUESTING] = "requesting",
        [SL_GROUP_REASON_WAITING] = "voters-not-ready",
        [SL_GROUP_REASON_NO_QUORUM] = "no-quorum",
        [SL_GROUP_REASON_VOTER_MISMATCH] = "voter-mismatch",
        [SL_GROUP_REASON_NO_CANDIDATE] = "not-candidate",
        [SL_GROUP_REASON_MOVED] = "moved",
        [SL_GROUP_REASON_EXPIRED] = "expired",
        [SL_GROUP_REASON_LEAVING] = "leaving",
        [SL_GROUP_REASON_NOT_SERVING] = "not-serving",
        [SL_GROUP_REASON_REVOKED] = "revoked",
        [SL_GROUP_REASON_CERT_EXPIRED] = "cert-expired",
        [SL_GROUP_REASON_NAME_CONFLICT] = "name-conflict",
        [SL_GROUP_REASON_UNREACHABLE] = "unreachable",
        [SL_GROUP_BLOCKER_NO_CARRIER] = "no-carrier",
        [SL_GROUP_BLOCKER_NO_GATEWAY] = "no-gateway",
        [SL_GROUP_BLOCKER_CHECK_FAILED] = "check-failed",
        [SL_GROUP_BLOCKER_NO_PLANE] = "no-plane",
        [SL_GROUP_BLOCKER_NOT_ASSIGNED] = "not-assigned",
        [SL_GROUP_BLOCKER_NO_FENCE] = "no-fence",
        [SL_GROUP_BLOCKER_DEGRADED] = "degraded",
        [SL_GROUP_BLOCKER_NO_OWN_ADDRESS] = "no-own-address",
        [SL_GROUP_BLOCKER_APPLICATION] = "application",
        [SL_GROUP_REASON_ADDRESS_IN_USE] = "address-in-use",
        [SL_GROUP_REASON_FETCHING] = "fetching-table",
        [SL_GROUP_REASON_RETIRED] = "retired",
        [SL_GROUP_REASON_RECONFIGURED] = "reconfigured",
    };
    return find_enum_name(names, SL_COUNT_OF(names), reason);
}
