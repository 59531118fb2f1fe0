/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * SWIM suspicion mechanism: the transition from SUSPECT to DEAD.
 *
 * A member becomes SUSPECT when a probe of it fails. The probing node is an accuser, and each
 * additional accuser is a confirmation. Confirmations reduce the suspicion timeout from
 * suspicion_max_ns to suspicion_min_ns (Lifeguard, section IV.B). The member refutes the suspicion
 * by incrementing its incarnation number.
 *
 * This implementation differs from SWIM in four ways:
 *
 * - Final probe. The timeout alone does not declare a member dead; a final probe must also fail.
 *   Accusers probe at the end of the timeout. Other nodes wait for the resulting DEAD record and
 *   probe much later, as a fallback. A refutation that is slow to reach some nodes therefore does
 *   not cause a false positive.
 *
 * - Extension. If the final probe fails but the member's process is only stalled (host_check.c),
 *   the timeout and the probe repeat until the suspicion is stalled_process_timeout_ns old.
 *
 * - Pending DEAD. A received DEAD record is treated as SUSPECT until the member has had time to
 *   refute it (the hold time). An accuser with heavy packet loss may have failed to deliver the
 *   preceding SUSPECT record, leaving the member unaware of it. A timer applies the pending record,
 *   so views converge regardless of arrival order. See accusation.c for records that are not held.
 *
 * - Pending removal. An operator's request to remove a live member starts an ordinary suspicion.
 *   The removal takes effect only if the suspicion is not refuted.
 *
 * When signing is enforced (evidence.accusers_needed != 0), a pending DEAD also requires either a
 * failed local probe or a minimum number of authenticated accusers. See accusers.h.
 */
#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"

/* ---- Timeout calculation ---- */

uint64_t sl_suspicion_timeout(uint64_t min_ns, uint64_t max_ns, uint32_t confirmations,
                              uint32_t expected)
{
    /*
     * timeout = max - (max - min) * ln(confirmations + 1) / ln(expected + 1)
     *
     * ln[i] is ln(i + 1) in Q16 fixed point, which gives identical results on every platform.
     */
    static const uint64_t ln[] = {0, 45426, 71999, 90852, 105476, 117424, 127527, 136278, 143998};
    if (expected == 0 || confirmations >= expected)
        return min_ns;
    SL_ASSERT(expected < SL_COUNT_OF(ln) && max_ns >= min_ns);
    uint64_t fraction_q16 = (ln[confirmations] << 16) / ln[expected];
    uint64_t span_us = (max_ns - min_ns) / 1000;
    return max_ns - ((span_us * fraction_q16) >> 16) * 1000;
}

/*
 * Average cluster-wide rate of fallback probes per suspect. The first few probes produce either a
 * refutation or a DEAD record, which cancels the rest. A higher rate adds load on the suspect; a
 * lower rate delays detection when the accusers have failed (by 11% in the three_adversaries
 * scenario at a rate of 8).
 */
#define FALLBACK_PROBES_PER_SEC 20

/*
 * Return the hold time of a pending DEAD, measured from the start of the suspicion.
 *
 * A single accuser may have probed the member during a pause, so allow for the longest tolerated
 * pause plus the dissemination time. If another node has also accused the member or has forwarded
 * the DEAD record, allow for dissemination only.
 */
static uint64_t hold_time_ns(const struct sl_engine *e, const struct sl_suspicion *suspicion)
{
    bool corroborated = suspicion->accuser_count > 1 || suspicion->is_death_forwarded;
    return corroborated ? e->config.dissemination_ns : e->config.suspicion_min_ns;
}

/*
 * Return the suspicion timeout for a node that has no failed probe of its own.
 *
 * The base timeout gives the accusers time to declare the member dead first. It is shorter when a
 * DEAD record is already pending, but never below the minimum timeout, because an adversary could
 * time that record to a pause. Per-node jitter staggers the fallback probes across the cluster.
 */
static uint64_t fallback_timeout_ns(const struct sl_engine *e, const struct sl_suspicion *suspicion)
{
    const bool lacks_accusers =
        suspicion->death_accuser_id != 0 && !sl_accusers_allow_dead(e, suspicion);
    const uint32_t nodes =
        lacks_accusers ? sl_accusers_count_candidates(e, suspicion) : e->peers.count;
    uint64_t max_jitter_ns = nodes * SL_SECOND_NS / FALLBACK_PROBES_PER_SEC;
    /*
     * Scale a 32-bit Fibonacci hash (multiplier: 2^64 / golden ratio) to [0, max_jitter_ns). Unlike
     * a random number, the hash stays the same when the timer is rearmed.
     */
    uint64_t jitter_ns =
        ((e->self_id ^ suspicion->word) * 0x9e3779b97f4a7c15ull >> 32) * (max_jitter_ns >> 16) >>
        16;
    uint64_t max_ns = e->config.suspicion_max_ns;
    if (lacks_accusers)
        return e->config.suspicion_min_ns + jitter_ns;
    return (suspicion->death_accuser_id != 0 ? max_ns : 2 * max_ns + e->config.dissemination_ns) +
           jitter_ns;
}

/*
 * Return true if the accuser of the pending DEAD is no longer live, or if its incarnation has
 * changed since the record arrived.
 *
 * Either suggests that the accuser was isolated. A node that can send but not receive accuses all
 * of its peers, which can trigger more refutations than gossip can carry.
 */
static bool is_accuser_unreliable(const struct sl_engine *e, const struct sl_suspicion *suspicion)
{
    uint64_t saved = suspicion->death_accuser_word,
             current = sl_view_word(e->view, suspicion->death_accuser_id);
    return current != 0 && (!sl_word_is_live(current) ||
                            sl_word_incarnation(current) != sl_word_incarnation(saved));
}

/*
 * Return the time at which the pending DEAD takes effect. Return UINT64_MAX if none is pending, its
 * accuser is unreliable, or it has too few accusers.
 */
static uint64_t hold_deadline_ns(const struct sl_engine *e, const struct sl_suspicion *suspicion)
{
    if (suspicion->death_accuser_id == 0 || is_accuser_unreliable(e, suspicion) ||
        !sl_accusers_allow_dead(e, suspicion))
        return UINT64_MAX;
    return suspicion->started_ns + hold_time_ns(e, suspicion);
}

/*
 * Return when the timeout ends. Only accusers cut an extension short at stalled_process_timeout_ns,
 * so that fallback probes remain staggered. A pending DEAD cancels the extension.
 */
static uint64_t timeout_end_ns(const struct sl_engine *e, const struct sl_suspicion *suspicion,
                               uint64_t timeout_ns)
{
    const uint64_t end_ns = suspicion->started_ns + timeout_ns;
    if (suspicion->extended_ns == 0 || suspicion->death_accuser_id != 0)
        return end_ns;
    uint64_t extended_end_ns = suspicion->extended_ns + timeout_ns;
    if (suspicion->has_failed_probe)
        extended_end_ns =
            SL_MIN(extended_end_ns, suspicion->raised_ns + e->config.stalled_process_timeout_ns);
    return SL_MAX(end_ns, extended_end_ns);
}

/* Return when to start the final probe so that it fails at the end of the timeout. */
static uint64_t final_probe_time_ns(struct sl_engine *e, const struct sl_suspicion *suspicion,
                                    uint32_t slot)
{
    const struct sl_config *config = &e->config;
    uint64_t timeout_ns =
        suspicion->has_failed_probe
            ? sl_suspicion_timeout(config->suspicion_min_ns, config->suspicion_max_ns,
                                   suspicion->accuser_count - 1,
                                   sl_accusers_expected_confirmations(e))
            : fallback_timeout_ns(e, suspicion);
    uint64_t window_ns = sl_probe_window_ns(e, slot, SL_PROBE_FINAL);
    return timeout_end_ns(e, suspicion, timeout_ns) - SL_MIN(timeout_ns, window_ns);
}

/* ---- Suspects that did not fit in the table ---- */

#define SEARCHED_SLOTS_MAX 1024 /* slots scanned for untracked suspects per probe period */

static void start_queued_scan(struct sl_engine *e)
{
    struct sl_detect_state *detect = e->detect;
    if (detect->unsearched_slots > 0 || detect->next_search_ns == 0)
        return;
    detect->search_ns = detect->next_search_ns;
    detect->next_search_ns = 0;
    detect->unsearched_slots = e->config.max_members;
}

/*
 * Delay the scan until a node that is not an accuser would probe this suspect. That time has
 * per-node jitter, so that nodes do not all probe at once. A scheduled scan is never postponed, or
 * repeated overflows would starve it.
 */
static void schedule_suspect_scan(struct sl_engine *e, uint32_t slot, uint64_t word)
{
    const struct sl_suspicion untracked = {.word = word, .started_ns = e->now_ns};
    if (e->detect->unsearched_slots == e->config.max_members)
        return; /* the scheduled scan has not started and will find this member */
    e->detect->next_search_ns = final_probe_time_ns(e, &untracked, slot);
    start_queued_scan(e);
}

void sl_suspicion_probe_untracked(struct sl_engine *e)
{
    struct sl_detect_state *detect = e->detect;
    start_queued_scan(e);
    if (e->now_ns < detect->search_ns)
        return;
    for (uint32_t i = 0; i < SEARCHED_SLOTS_MAX && detect->unsearched_slots > 0; i++) {
        const uint32_t slot = detect->search_cursor;
        const uint64_t word = sl_view_slot_word(e->view, slot);
        detect->search_cursor = (slot + 1) % e->config.max_members;
        detect->unsearched_slots--;
        if (sl_word_status(word) == SL_SUSPECT && sl_suspicion_find(e, slot) == NULL &&
            sl_zones_is_responsive(&e->zones, slot)) {
            (void)sl_probe_start(e, slot, SL_PROBE_ROUND, word);
            return;
        }
    }
}

/* ---- State transitions ---- */

/* Arm the timer for at_ns or the hold deadline, whichever is earlier. */
static void arm_suspicion_timer(struct sl_engine *e, struct sl_suspicion *suspicion, uint64_t at_ns)
{
    uint64_t hold_end_ns = hold_deadline_ns(e, suspicion);
    at_ns = SL_MIN(at_ns, hold_end_ns);
    sl_timer_set(&e->timers, &suspicion->timer, SL_MAX(at_ns, e->now_ns));
}

static void rearm_timer(struct sl_engine *e, struct sl_suspicion *suspicion, uint32_t slot)
{
    arm_suspicion_timer(e, suspicion, final_probe_time_ns(e, suspicion, slot));
}

/* If the suspicion table is full, schedule a scan for untracked suspects and return NULL. */
static struct sl_suspicion *alloc_suspicion(struct sl_engine *e, uint32_t slot, uint64_t word)
{
    uint32_t entry = sl_slot_map_add(&e->detect->suspicion_map, slot);
    if (entry == SL_ENTRY_NONE) {
        sl_engine_count_drop(e, SL_DROP_SUSPICIONS_FULL);
        schedule_suspect_scan(e, slot, word);
        return NULL;
    }
    struct sl_suspicion *suspicion = &e->detect->suspicions[entry];
    SL_ASSERT(!sl_timer_is_set(&suspicion->timer));
    *suspicion = (struct sl_suspicion){
        .timer = suspicion->timer, .word = word, .raised_ns = e->now_ns, .started_ns = e->now_ns};
    return suspicion;
}

/*
 * Merge an accusation into the view and record its accuser. Return the suspicion, or NULL if the
 * suspicion table is full. The caller is responsible for arming the timer.
 */
static struct sl_suspicion *merge_accusation(struct sl_engine *e, uint32_t slot, uint64_t word,
                                             struct sl_accuser accuser)
{
    if (word > sl_view_slot_word(e->view, slot))
        sl_merge_state_word(e, slot, word, accuser.id, SL_RUMOR);
    struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    if (suspicion == NULL)
        suspicion = alloc_suspicion(e, slot, word);
    if (suspicion == NULL)
        return NULL;
    bool below_threshold = !sl_accusers_meet_threshold(e, suspicion);
    if (sl_accusers_add(e, suspicion, accuser)) {
        if (suspicion->accuser_count > 1)
            SL_STAT(e, confirmations);
        /*
         * Stop gossiping new accusers once there are enough to reach the minimum timeout or, when
         * signing is enforced, to accept a DEAD record.
         */
        if (below_threshold)
            sl_gossip_disseminate(e, slot, SL_RECORD_SUSPECT, sl_record_class(SL_RECORD_SUSPECT),
                                  accuser.id);
    }
    return suspicion;
}

bool sl_suspicion_is_overdue(const struct sl_engine *e, uint32_t slot, uint64_t word)
{
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    return suspicion != NULL && suspicion->word == sl_word_with_status(word, SL_SUSPECT) &&
           e->now_ns - suspicion->started_ns >= 2 * e->config.suspicion_max_ns;
}

bool sl_suspicion_is_unconfirmed(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    return suspicion != NULL && suspicion->accuser_count <= 1 && !suspicion->is_gone_elsewhere;
}

void sl_suspicion_handle_accusation(struct sl_engine *e, uint32_t slot, uint64_t word,
                                    struct sl_accuser accuser)
{
    bool is_new = word > sl_view_slot_word(e->view, slot);
    struct sl_suspicion *suspicion = merge_accusation(e, slot, word, accuser);
    if (is_new)
        SL_STAT(e, suspicions_received);
    if (suspicion != NULL)
        rearm_timer(e, suspicion, slot);
}

void sl_suspicion_handle_outdated_claim(struct sl_engine *e, const struct sl_member_source *source,
                                        const struct sl_record *record)
{
    const uint32_t slot = sl_merge_outdated_claim(e, source, record);
    if (slot == SL_SLOT_NONE)
        return;
    SL_STAT(e, suspicions_received);
    struct sl_suspicion *suspicion = alloc_suspicion(e, slot, sl_view_slot_word(e->view, slot));
    if (suspicion != NULL)
        rearm_timer(e, suspicion, slot);
}

bool sl_suspicion_defer_dead(struct sl_engine *e, uint32_t slot, uint64_t word,
                             struct sl_accuser accuser, bool from_accuser, bool *is_new)
{
    uint64_t suspect_word = sl_word_with_status(word, SL_SUSPECT);
    *is_new = suspect_word > sl_view_slot_word(e->view, slot);
    struct sl_suspicion *suspicion = merge_accusation(e, slot, suspect_word, accuser);
    /*
     * If the table is full, accusers cannot be counted. Discard the DEAD record when signing is
     * enforced; otherwise, let the caller apply it immediately.
     */
    if (suspicion == NULL)
        return e->evidence.accusers_needed != 0;
    suspicion->death_accuser_id = accuser.id;
    suspicion->death_accuser_word = sl_view_word(e->view, accuser.id);
    suspicion->is_death_forwarded |= !from_accuser;
    if (hold_deadline_ns(e, suspicion) <= e->now_ns)
        return false;
    rearm_timer(e, suspicion, slot);
    return true;
}

bool sl_suspicion_defer_removal(struct sl_engine *e, uint32_t slot, uint64_t word,
                                uint64_t remover_id)
{
    uint64_t suspect_word = sl_word_with_status(word, SL_SUSPECT);
    bool is_new = suspect_word > sl_view_slot_word(e->view, slot);
    struct sl_suspicion *suspicion = merge_accusation(
        e, slot, suspect_word, (struct sl_accuser){remover_id, NULL, !e->evidence.is_signed});
    if (suspicion == NULL)
        return is_new;
    suspicion->removed_word = word;
    suspicion->remover_id = remover_id;
    rearm_timer(e, suspicion, slot);
    return is_new;
}

/*
 * Return true if the member already has enough accusers and this node should not become another.
 * All accusers send their final probes at about the same time, so too many of them would push the
 * member over its bandwidth limit.
 */
static bool should_suppress_accusation(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    return suspicion != NULL && !suspicion->has_failed_probe &&
           sl_accusers_expected_confirmations(e) > 0 && sl_accusers_meet_threshold(e, suspicion);
}

void sl_suspicion_raise_local(struct sl_engine *e, uint32_t slot, uint64_t probed_word)
{
    uint64_t word = sl_word_with_status(sl_view_slot_word(e->view, slot), SL_SUSPECT);
    /* Peers reject a suspicion at the maximum incarnation because it could not be refuted. */
    if (!sl_word_is_acceptable(word) || should_suppress_accusation(e, slot) ||
        sl_engine_is_exempt_from_suspicion(e, slot) || sl_reachability_is_exempt(e, slot))
        return;
    struct sl_suspicion *suspicion =
        merge_accusation(e, slot, word, (struct sl_accuser){e->self_id, NULL, true});
    if (suspicion == NULL)
        return;
    if (!suspicion->has_failed_probe)
        SL_STAT(e, suspicions_raised);
    suspicion->has_failed_probe = true;
    suspicion->is_gone_elsewhere |= !sl_word_is_live(probed_word);
    if (sl_word_status(probed_word) == SL_LEFT) {
        suspicion->removed_word = probed_word;
        /* The peer that reported the removal may not know who issued it, so use the local ID. */
        suspicion->remover_id = e->self_id;
    }
    rearm_timer(e, suspicion, slot);
}

void sl_suspicion_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    if (word == previous) /* a replaced claim is not a refutation */
        return;
    if (word != 0 && sl_word_status(word) == SL_ALIVE)
        sl_host_check_forget_closed_ports(e, slot);
    struct sl_suspicion *suspicion =
        e->detect->suspicion_map.count > 0 ? sl_suspicion_find(e, slot) : NULL;
    if (suspicion == NULL)
        return;
    /* The member is alive, so count this node's accusation as a false positive. */
    if (word != 0 && sl_word_status(word) == SL_ALIVE && suspicion->has_failed_probe)
        sl_health_record_local_fault(&e->health);
    if (sl_word_status(word) == SL_DEAD)
        sl_accusers_save_from_suspicion(e, suspicion, slot);
    sl_timer_cancel(&e->timers, &suspicion->timer);
    sl_slot_map_remove(&e->detect->suspicion_map, suspicion->timer.index);
}

void sl_merge_dead_or_left(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t accuser_id,
                           enum sl_merge_rumor rumor)
{
    SL_ASSERT(!sl_word_is_live(word));
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    /*
     * A pending removal normally replaces the DEAD record. When signing is enforced, keep the DEAD
     * record: peers need the accusers' signatures, which a REMOVED record does not carry.
     */
    const bool needs_accusers = e->evidence.accusers_needed != 0 && sl_word_status(word) == SL_DEAD;
    if (suspicion != NULL && suspicion->removed_word >= word && !needs_accusers) {
        word = suspicion->removed_word;
        accuser_id = suspicion->remover_id;
    }
    sl_merge_state_word(e, slot, word, accuser_id, rumor);
}

void sl_suspicion_handle_timer(struct sl_engine *e, uint32_t entry)
{
    struct sl_suspicion *suspicion = &e->detect->suspicions[entry];
    uint32_t slot = e->detect->suspicion_map.slots[entry];
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    if (hold_deadline_ns(e, suspicion) <= e->now_ns) {
        sl_merge_dead_or_left(e, slot, sl_word_with_status(suspicion->word, SL_DEAD),
                              suspicion->death_accuser_id, SL_RUMOR);
        return;
    }
    if (suspicion->death_accuser_id != 0 && final_probe_time_ns(e, suspicion, slot) > e->now_ns) {
        /* The deadline has moved, for example because the accuser is now unreliable. */
        rearm_timer(e, suspicion, slot);
        return;
    }
    /*
     * Start the final probe, or retry shortly if it cannot be started. While the probe runs, the
     * timer acts as a watchdog in case the probe ends without reporting a result.
     */
    bool probing = sl_probe_is_active(e, slot, SL_PROBE_FINAL) ||
                   sl_probe_start(e, slot, SL_PROBE_FINAL, suspicion->word);
    uint64_t wait_ns = probing ? 2 * e->config.suspicion_max_ns : e->config.probe_try_interval_ns;
    arm_suspicion_timer(e, suspicion, e->now_ns + wait_ns);
}

static void add_self_as_accuser(struct sl_engine *e, struct sl_suspicion *suspicion)
{
    (void)sl_accusers_add(e, suspicion, (struct sl_accuser){e->self_id, NULL, true});
}

/*
 * Restart the timeout and clear the accuser list. If probe_failed is set, this node becomes the
 * only accuser. A pending DEAD or removal remains pending.
 */
static void reset_suspicion(struct sl_engine *e, struct sl_suspicion *suspicion, uint32_t slot,
                            bool probe_failed)
{
    suspicion->started_ns = e->now_ns;
    suspicion->accuser_count = 0;
    suspicion->is_death_forwarded = false;
    suspicion->has_failed_probe = probe_failed;
    if (probe_failed)
        add_self_as_accuser(e, suspicion);
    rearm_timer(e, suspicion, slot);
}

/* Once another node has declared the member dead, an extension would only make the views differ. */
static bool should_extend(const struct sl_engine *e, const struct sl_suspicion *suspicion,
                          uint32_t slot, uint64_t probe_start_ns)
{
    if (suspicion->death_accuser_id != 0 || suspicion->is_gone_elsewhere)
        return false;
    return e->now_ns - suspicion->raised_ns < e->config.stalled_process_timeout_ns &&
           sl_host_check_is_stalled(e, slot, probe_start_ns);
}

void sl_suspicion_handle_final_probe(struct sl_engine *e, uint32_t slot, uint64_t probe_start_ns,
                                     bool acked)
{
    struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    if (suspicion == NULL)
        return;
    if (acked) {
        /* The PING carried the suspicion to the member. Wait for its refutation. */
        reset_suspicion(e, suspicion, slot, false);
    } else if (sl_engine_is_isolated(e, probe_start_ns) ||
               sl_engine_is_exempt_from_suspicion(e, slot)) {
        /* Inconclusive: this node is isolated, or the member is exempt from failure detection. */
        reset_suspicion(e, suspicion, slot, suspicion->has_failed_probe);
    } else if (should_extend(e, suspicion, slot, probe_start_ns)) {
        suspicion->extended_ns = e->now_ns;
        rearm_timer(e, suspicion, slot);
    } else {
        SL_STAT(e, deaths_declared);
        add_self_as_accuser(e, suspicion);
        sl_merge_dead_or_left(e, slot, sl_word_with_status(suspicion->word, SL_DEAD), e->self_id,
                              SL_RUMOR);
    }
}

void sl_suspicion_withdraw_probe_failure(struct sl_engine *e, uint32_t slot)
{
    struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    if (suspicion == NULL)
        return;
    suspicion->started_ns = e->now_ns;
    suspicion->has_failed_probe = false;
    rearm_timer(e, suspicion, slot);
}

void sl_suspicion_restart(struct sl_engine *e, uint32_t zone)
{
    for (uint32_t i = 0; e->detect->suspicion_map.count > 0 && i < e->config.max_suspicions; i++) {
        struct sl_suspicion *suspicion = &e->detect->suspicions[i];
        uint32_t slot = e->detect->suspicion_map.slots[i];
        bool zone_matches = zone == SL_ZONES_MAX || sl_zones_get_index(&e->zones, slot) == zone;
        /* Leave this node off the accuser list so that its next accusation is gossiped. */
        if (sl_timer_is_set(&suspicion->timer) && zone_matches)
            reset_suspicion(e, suspicion, slot, false);
    }
}

void sl_suspicion_postpone_all(struct sl_engine *e, uint64_t delay_ns, uint64_t max_age_ns)
{
    for (uint32_t i = 0; e->detect->suspicion_map.count > 0 && i < e->config.max_suspicions; i++) {
        struct sl_suspicion *suspicion = &e->detect->suspicions[i];
        /*
         * A local stall may have delayed a refutation, so extend suspicions that could soon end in
         * DEAD. The age limit keeps repeated stalls from postponing detection indefinitely.
         */
        bool at_risk = suspicion->has_failed_probe || suspicion->death_accuser_id != 0;
        if (!sl_timer_is_set(&suspicion->timer) || !at_risk ||
            e->now_ns - suspicion->raised_ns >= max_age_ns)
            continue;
        uint64_t new_start_ns = suspicion->started_ns + delay_ns;
        suspicion->started_ns = SL_MIN(new_start_ns, e->now_ns);
        arm_suspicion_timer(e, suspicion, suspicion->timer.deadline_ns + delay_ns);
    }
}
