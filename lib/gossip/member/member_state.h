/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Private state and common includes of the membership component. */
#include <stdint.h>

#include "lib/gossip/member/admission.h"
#include "lib/gossip/member/cert_expiry.h"
#include "lib/gossip/member/merge.h"
#include "lib/gossip/member/observer.h"
#include "lib/gossip/member/own_notice.h"
#include "lib/gossip/member/peer_clock.h"
#include "lib/gossip/member/replay.h"
#include "lib/gossip/member/retention.h"
#include "lib/gossip/member/self.h"
#include "lib/gossip/member/signing.h"
#include "lib/gossip/rumor/gossip_state.h"
#include "lib/store/table/ages.h"

struct sl_member_state {
    struct sl_identity identity;       /* contents of this node's ALIVE record */
    char fields[SL_FIELDS_BYTES_MAX];  /* storage for identity.fields */
    struct sl_failed_tags failed_tags; /* as advertised */
    uint8_t service_field;             /* SL_FIELD_NOT_SERVING, SL_FIELD_UNHEALTHY, or 0 */
    bool is_unreachable;
    bool is_congested;
    bool has_pending_addresses; /* the view had no space for the record with the new addresses */
    struct sl_tag_info tags;
    uint64_t wall_s; /* Unix time at startup, at least SL_GENERATION_EPOCH_S */
    struct sl_recent_changes settle;
    struct sl_admission admission;
    struct sl_ages ages; /* time of each member's last change, relative to startup */
    uint32_t gone_count; /* DEAD and LEFT members in the view */
    struct sl_timer retention_timer;
    uint32_t evict_cursor;
    uint64_t full_notified_ns;
    struct sl_crash_notice_state crash_notice;
    struct sl_signing signing;
    struct sl_cert_expiry cert_expiry;
    struct sl_clock_skew_state clock_skew;
    struct sl_message_windows message_windows;
};
