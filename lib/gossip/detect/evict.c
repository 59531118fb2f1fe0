/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"

/* Maximum random samples when looking for an unvalidated member. */
#define SAMPLES_MAX 8

/* Eviction stays enabled for this long after a member was rejected for lack of space. */
#define EVICTION_WINDOW_NS (10 * SL_SECOND_NS)

/*
 * Fake members must be evicted locally: one may be known only to this node, so no other node would
 * declare it dead. A real member replies to the probe and is kept.
 */
void sl_evict_probe_candidate(struct sl_engine *e)
{
    struct sl_admission *admission = &e->member->admission;
    admission->needs_eviction = false;
    admission->refused_ns = e->now_ns;
    if (sl_detect_is_recent(e, admission->evict_probe_ns, e->config.gossip_interval_ns / 4))
        return;
    for (uint32_t i = 0; i < SAMPLES_MAX && e->peers.count > 0; i++) {
        uint32_t slot = sl_peers_get_slot(&e->peers, sl_random_below(&e->random, e->peers.count));
        if (sl_view_is_validated(e->view, slot) || !sl_zones_is_responsive(&e->zones, slot))
            continue;
        admission->evict_probe_ns = e->now_ns;
        /*
         * If several members advertise this address and it does not reply, evict the member without
         * a probe. At one PING per second, probing every member at that address would take too
         * long.
         */
        const struct sl_endpoint at = sl_engine_member_endpoint(e, slot);
        if (sl_addr_limiter_is_contested(&e->addr_limiter, &at, e->now_ns))
            sl_retention_reap_member(e, slot);
        else
            (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
        return;
    }
}

void sl_evict_handle_probe_failure(struct sl_engine *e, const struct sl_probe *probe)
{
    uint64_t refused_ns = e->member->admission.refused_ns;
    if (refused_ns == 0 || e->now_ns - refused_ns > EVICTION_WINDOW_NS)
        return;
    if (sl_detect_is_still_live(e, probe->slot, probe->target_id) &&
        !sl_view_is_validated(e->view, probe->slot))
        sl_retention_reap_member(e, probe->slot);
}
