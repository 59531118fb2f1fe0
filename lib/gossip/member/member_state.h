/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The state of member/ in an engine, and the includes of all its files. */
#include <stdint.h>

#include "lib/gossip/member/admission.h"
#include "lib/gossip/member/cert_expiry.h"
#include "lib/gossip/member/merge.h"
#include "lib/gossip/member/observer.h"
#include "lib/gossip/member/retention.h"
#include "lib/gossip/member/self.h"
#include "lib/gossip/member/signing.h"
#include "lib/gossip/rumor/gossip_state.h"
#include "lib/store/table/ages.h"

struct sl_member_state {
    struct sl_identity identity;      /* this node's own */
    char fields[SL_FIELDS_BYTES_MAX]; /* its fields */
    uint8_t service_field;            /* SL_FIELD_NOT_SERVING, SL_FIELD_UNHEALTHY, or 0 */
    bool is_unreachable;
    struct sl_tag_note tags;
    uint64_t wall_s; /* the clock's time at the start, or the epoch */
    struct sl_settle settle;
    struct sl_admission admission;
    struct sl_ages ages; /* by the time since the engine's start */
    uint32_t gone_count; /* DEAD and LEFT members in the view */
    struct sl_timer retention_timer;
    uint32_t room_cursor;
    uint64_t full_notified_ns;
    struct sl_signing signing;
    struct sl_cert_expiry cert_expiry;
};
