/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides whether a member is up, meaning that applications may send it traffic. */
#include "lib/engine/member_up.h"

#include "lib/engine/engine_state.h"
#include "lib/gossip/member/restart_grace.h"
#include "lib/host/service.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "lib/store/view/outdated.h"

static bool is_in_reachable_zone(const struct sl_engine *e, const struct sl_cold *cold)
{
    struct sl_identity identity = sl_cold_identity(cold);
    return !sl_engine_zone_is_unreachable(e, identity.zone, identity.zone_bytes);
}

/* Return true if every member is known to share an address family with this node. */
static bool all_share_address_family(const struct sl_engine *e)
{
    const struct sl_view_summary *all = sl_view_summary(e->view);
    const bool has_v4 = sl_endpoint_is_set(&e->config.v4);
    const bool has_v6 = sl_endpoint_is_set(&e->config.v6);
    return (has_v4 && has_v6) ||
           !__atomic_load_n(has_v4 ? &all->some_lack_v4 : &all->some_lack_v6, __ATOMIC_RELAXED);
}

static bool shares_address_family(const struct sl_engine *e, const struct sl_cold *cold)
{
    struct sl_endpoint endpoint = sl_paths_address(&e->fast, cold, 0);
    if (!sl_endpoint_is_set(&endpoint))
        endpoint = sl_paths_address(&e->fast, cold, 1);
    return sl_endpoint_is_set(&endpoint);
}

/*
 * Return false if the direct path to the member is known to be broken. If the member is monitored
 * by fast probes, use their result, which is the most current.
 */
static bool has_direct_path(const struct sl_engine *e, uint64_t id)
{
    enum sl_fastprobe_state state = sl_fastprobe_state(e, id);
    return state == SL_FASTPROBE_NONE ? !sl_indirect_is_only_path(e, id)
                                      : state != SL_FASTPROBE_DOWN;
}

/*
 * Return true if no zone or member is known to be unreachable, so that the caller can skip the
 * per-member reachability checks.
 */
static bool are_all_members_reachable(const struct sl_engine *e)
{
    const struct sl_engine_stats *stats = &e->stats;
    return (__atomic_load_n(&stats->indirect_members, __ATOMIC_RELAXED) |
            __atomic_load_n(&stats->zones_unreachable, __ATOMIC_RELAXED) |
            __atomic_load_n(&stats->fastprobe_down, __ATOMIC_RELAXED)) == 0 &&
           all_share_address_family(e);
}

/* Not inlined, to keep register pressure and stack use out of the common case. */
static __attribute__((noinline)) bool is_member_reachable(const struct sl_engine *e, uint64_t id,
                                                          uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    return cold != NULL && shares_address_family(e, cold) && has_direct_path(e, id) &&
           is_in_reachable_zone(e, cold);
}

static uint8_t load_service_state(const struct sl_engine *e, uint32_t slot)
{
    return __atomic_load_n(&e->services[slot], __ATOMIC_RELAXED);
}

/*
 * Return false for other members while this node is joining, because it does not know yet which of
 * them are draining.
 */
static bool is_service_known(const struct sl_engine *e, uint32_t slot)
{
    return __atomic_load_n(&e->stats.phase, __ATOMIC_RELAXED) != SL_PHASE_JOINING ||
           slot == e->self_slot;
}

static enum sl_pending_state tags_pending_state(const struct sl_engine *e, uint32_t slot)
{
    return e->pending.states == NULL ? SL_PENDING_NOT
                                     : __atomic_load_n(&e->pending.states[slot], __ATOMIC_RELAXED);
}

bool sl_engine_tags_pending(const struct sl_engine *e, uint32_t slot)
{
    return tags_pending_state(e, slot) != SL_PENDING_NOT;
}

bool sl_engine_tags_overdue(const struct sl_engine *e, uint32_t slot)
{
    return tags_pending_state(e, slot) == SL_PENDING_OVERDUE;
}

uint64_t sl_engine_tag_changes(const struct sl_engine *e)
{
    return __atomic_load_n(&e->pending.tag_changes, __ATOMIC_RELAXED);
}

/*
 * Return true if the member meets every condition for being up, ignoring its service state (such as
 * draining).
 */
static inline bool is_member_usable(const struct sl_engine *e, uint64_t id, uint32_t slot,
                                    uint64_t word)
{
    return sl_word_is_live(word) && is_service_known(e, slot) &&
           !sl_reachability_reports_unreachable(&e->detect->reachability, slot) &&
           !sl_engine_tags_pending(e, slot) && !sl_engine_id_is_revoked(e, id) &&
           !sl_engine_slot_is_cert_expired(e, slot) &&
           (are_all_members_reachable(e) || is_member_reachable(e, id, slot));
}

/*
 * A member does not come up with an outdated claim. If it is already up, it stays up, so that a
 * false suspicion cannot take it out of rotation.
 */
static inline bool awaits_claim(const struct sl_engine *e, uint32_t slot, uint64_t word)
{
    return sl_word_status(word) == SL_SUSPECT && sl_view_is_claim_outdated(e->view, slot, word) &&
           !__atomic_load_n(&e->up.is_up[slot], __ATOMIC_RELAXED);
}

/*
 * Return true if a planned restart excuses that the member has left, or that its tags are missing.
 */
static __attribute__((noinline)) bool is_restarting(const struct sl_engine *e, uint64_t id,
                                                    uint32_t slot, uint64_t word)
{
    if (!sl_restart_grace_is_active(e, slot) || sl_engine_id_is_revoked(e, id) ||
        sl_engine_slot_is_cert_expired(e, slot))
        return false;
    return !sl_word_is_live(word) ||
           (!sl_reachability_reports_unreachable(&e->detect->reachability, slot) &&
            is_member_reachable(e, id, slot));
}

static inline bool is_up(const struct sl_engine *e, uint64_t id, uint32_t slot, uint64_t word)
{
    return !awaits_claim(e, slot, word) && load_service_state(e, slot) == SL_SERVICE_SERVING &&
           (is_member_usable(e, id, slot, word) || is_restarting(e, id, slot, word));
}

bool sl_engine_member_is_unhealthy(const struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, id, &word);
    return slot != SL_SLOT_NONE &&
           (load_service_state(e, slot) & ~SL_SERVICE_BY_CLAIM) == SL_SERVICE_UNHEALTHY &&
           is_member_usable(e, id, slot, word);
}

bool sl_engine_member_is_up(const struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, id, &word);
    return slot != SL_SLOT_NONE && is_up(e, id, slot, word);
}

bool sl_engine_member_is_up_and_live(const struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, id, &word);
    return slot != SL_SLOT_NONE && sl_word_is_live(word) && is_up(e, id, slot, word);
}

/* ---- Events ---- */

#define SLOTS_PER_STEP 256

static void emit_up_down_event_if_changed(struct sl_engine *e, uint32_t slot, bool is_up_now)
{
    if (e->up.is_up[slot] == is_up_now)
        return;
    const uint64_t word = sl_view_slot_word(e->view, slot);
    __atomic_store_n(&e->up.is_up[slot], is_up_now, __ATOMIC_RELAXED);
    sl_member_emit_event(e, is_up_now ? SL_EVENT_MEMBER_UP : SL_EVENT_MEMBER_DOWN, slot, word, word,
                         0);
}

static void reevaluate_member(struct sl_engine *e, uint32_t slot)
{
    emit_up_down_event_if_changed(
        e, slot, is_up(e, sl_view_slot_id(e->view, slot), slot, sl_view_slot_word(e->view, slot)));
}

void sl_up_events_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    sl_engine_mark_member_dirty(e, slot);
    /* The member is being reaped. Emit its `down` event now, while its name is still stored. */
    if (word == 0) {
        sl_restart_grace_update(e, slot, 0);
        emit_up_down_event_if_changed(e, slot, false);
    }
}

static void report_joined(struct sl_engine *e)
{
    const char *detail = sl_endpoint_is_set(&e->up.joined_by) ? "" : "bootstrapped";
    const struct sl_event joined = {
        .type = SL_EVENT_SELF_JOINED,
        .id = e->self_id,
        .word = e->self_word,
        .endpoint = e->up.joined_by,
        .user = {.name = detail, .name_bytes = (uint8_t)strlen(detail)},
    };
    e->up.is_join_unreported = false;
    if (e->phase == SL_PHASE_MEMBER) /* this node may have left or lost its name since the join */
        e->host.event(e->host.context, &joined);
}

bool sl_up_events_report(struct sl_engine *e)
{
    struct sl_up_events *up = &e->up;
    for (uint32_t i = 0; i < up->dirty_count; i++)
        reevaluate_member(e, up->dirty[i]);
    up->dirty_count = 0;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && up->slots_left > 0; i++) {
        /* Skip all slots that were never used. */
        const bool is_last = up->next_slot + 1 == sl_view_get_store(e->view)->used_slots;
        const uint32_t scanned = is_last ? e->config.max_members - up->next_slot : 1;
        reevaluate_member(e, up->next_slot);
        up->next_slot = is_last ? 0 : up->next_slot + 1;
        up->slots_left -= SL_MIN(scanned, up->slots_left);
    }
    if (up->is_join_unreported && up->slots_left == 0)
        report_joined(e);
    return up->slots_left > 0;
}

bool sl_engine_is_revoked(const struct sl_engine *e, uint64_t id)
{
    return sl_engine_id_is_revoked(e, id);
}
