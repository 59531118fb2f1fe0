/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A stop is a guarded drain that cannot be refused. It waits for each condition of the guard
 * (drain.c) that a running or restarting member could still meet, for as long as a refill makes
 * progress. handover.h has the time limits.
 */
#include "lib/failover/lease/stop.h"

#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/table.h"
#include "lib/gossip/detect/probe.h"
#include "lib/gossip/member/restart_grace.h"
#include "lib/host/service.h"

/* Hosts report no shorter wait, because every stop takes a few round trips. */
#define UNREPORTED_NS (200 * SL_MILLISECOND_NS)
/* A probe, and the request for the claim that it reveals. */
#define LISTEN_STEPS  3

/* ---- Who is worth waiting for ---- */

/* Of two nodes that restart together, only one may wait for the other: an owner, or the lower ID.
 */
static bool goes_first(const struct sl_engine *e, uint64_t id)
{
    bool is_owner = false, is_peer_owner = false;
    SL_FOR_EACH_GROUP (group, e->lease) {
        is_owner |= group->state == SL_GROUP_OWNER;
        is_peer_owner |= group->report.owner_id == id;
    }
    for (uint32_t i = 0; i < e->lease->vote_table.count;
         i++) { /* a voter need not have the groups */
        const struct sl_requester *holder = sl_voter_find_vote_holder(e->lease, i, nullptr);
        is_peer_owner |= holder != nullptr && holder->id == id;
    }
    return is_owner != is_peer_owner ? is_owner : e->self_id < id;
}

/* Return true if the member runs and is not stopping, or if it will be back first. */
static bool is_known_to_stay(const struct sl_engine *e, const struct sl_contender *peer)
{
    uint64_t word = 0;
    const uint32_t slot = sl_view_find(e->view, peer->id, &word);
    if (slot == SL_SLOT_NONE || sl_engine_slot_is_revoked(e, slot))
        return false;
    const bool returns =
        peer->restart_ns != 0 && e->now_ns < peer->restart_ns + SL_RESTART_GRACE_NS;
    if (!sl_word_is_live(word))
        return returns || sl_restart_grace_is_active(e, slot);
    if (sl_contender_is_stopping(e, peer))
        return returns && goes_first(e, peer->id);
    return !sl_lease_has_member_failed(e, peer->id);
}

static bool is_down(const struct sl_engine *e, uint64_t id)
{
    const uint64_t word = sl_view_word(e->view, id);
    return word != 0 && !sl_word_is_live(word);
}

static bool may_stay(const struct sl_engine *e, const struct sl_contender *peer)
{
    const uint64_t listen_ns = SL_STOP_LISTEN_NS + LISTEN_STEPS * e->lease->step_ns;
    return is_known_to_stay(e, peer) ||
           (e->now_ns < e->lease->stop.probed_ns + listen_ns && is_down(e, peer->id));
}

static const struct sl_contender *get_peer(const struct sl_lease *lease, uint32_t i)
{
    return i < lease->voter_count ? &lease->voters[i].as_contender
                                  : &lease->contenders[i - lease->voter_count];
}

/* Gossip takes a while to tell that a member has started, so look whenever one fewer is left. */
static void scan_for_starting_members(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    const uint32_t peer_count = lease->voter_count + lease->contender_count;
    const uint32_t before = lease->stop.staying_count;
    lease->stop.staying_count = 0;
    for (uint32_t i = 0; i < peer_count; i++)
        lease->stop.staying_count += is_known_to_stay(e, get_peer(lease, i));
    if (lease->stop.staying_count >= before)
        return;
    lease->stop.probed_ns = e->now_ns;
    for (uint32_t i = 0; i < peer_count; i++) {
        const uint64_t id = get_peer(lease, i)->id;
        if (is_down(e, id))
            (void)sl_probe_start(e, sl_view_find(e->view, id, nullptr), SL_PROBE_RECONNECT,
                                 sl_view_word(e->view, id));
    }
}

static bool may_serve(const struct sl_engine *e, const struct sl_contender *contender)
{
    if (!may_stay(e, contender))
        return false;
    const uint8_t service = e->services[sl_view_find(e->view, contender->id, nullptr)];
    return service != SL_SERVICE_DRAINING && service != SL_SERVICE_MAINTENANCE;
}

static bool has_possible_successor(const struct sl_engine *e, const struct sl_group *group)
{
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (group->contenders[i] != nullptr && may_serve(e, group->contenders[i]))
            return true;
    }
    return false;
}

/* A candidate that pauses is suspected, or even declared dead, and the only copy is at stake. */
static bool may_resume(const struct sl_engine *e, const struct sl_table *table,
                       const struct sl_contender *peer)
{
    const uint64_t word = sl_view_word(e->view, peer->id);
    const bool was_refilling =
        table->refilled_ns != 0 && table->refilled_ns + SL_STOP_IDLE_NS > e->lease->stop.started_ns;
    if (word == 0 || sl_contender_is_stopping(e, peer) || sl_engine_id_is_revoked(e, peer->id))
        return false;
    return sl_word_is_live(word) || (was_refilling && sl_word_status(word) == SL_DEAD);
}

/* One that has been receiving during this stop counts even if it is gone, because it may return. */
static bool has_possible_taker(const struct sl_engine *e, const struct sl_group *group)
{
    const struct sl_table *table = group->copies->table;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        const struct sl_contender *peer = group->contenders[i];
        if (i != group->self && (may_stay(e, peer) || may_resume(e, table, peer)) &&
            !sl_copies_lacks_table(group, i) && sl_table_fits_peer(table, i))
            return true;
    }
    return table->refilled_ns > e->lease->stop.started_ns;
}

static bool has_possible_quorum(const struct sl_engine *e)
{
    uint32_t count = 0;
    SL_FOR_EACH_VOTER (voter, e->lease)
        count += voter->id != e->self_id && may_stay(e, &voter->as_contender);
    return count >= sl_lease_majority(e->lease);
}

/* ---- What the stop waits for ---- */

/* A standby owes nobody a successor, because a stopping owner waits until its own serves. */
static void require_successors(const struct sl_engine *e)
{
    SL_FOR_EACH_GROUP (group, e->lease) {
        const bool is_owed = sl_group_is_wanted(group) || group->handover.phase != SL_HANDOVER_IDLE;
        sl_drain_require_successor(e, group, is_owed && has_possible_successor(e, group));
    }
}

/* Only a report that answers the news of this stop counts, or two nodes could rely on each other.
 */
static bool awaits_copy(const struct sl_engine *e, const struct sl_group *group)
{
    const uint64_t started_ns = e->lease->stop.started_ns;
    if (group->copies == nullptr || sl_table_is_copied(e, group->copies->table, started_ns))
        return false;
    const bool has_other_owner = group->report.owner_id != 0 && group->state != SL_GROUP_OWNER;
    const bool listens = group->copies->table->contents->key_count > 0 && !has_other_owner &&
                         e->now_ns < e->lease->stop.probed_ns + SL_STOP_LISTEN_KEYS_NS;
    return listens || has_possible_taker(e, group);
}

static enum sl_stop_wait find_wait(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    SL_FOR_EACH_GROUP (group, lease) {
        if (!awaits_copy(e, group))
            continue;
        __atomic_store_n(&lease->drain.blocker, group, __ATOMIC_RELAXED);
        return SL_STOP_WAIT_COPY;
    }
    if (lease->stop.state == SL_STOP_FORCED)
        return SL_STOP_WAIT_NONE;
    const bool is_released = lease->drain.phase == SL_DRAIN_RELEASED;
    if (sl_drain_find_coverage(e) < (is_released ? SL_COVERAGE_LEASED : SL_COVERAGE_STANDBY))
        return SL_STOP_WAIT_SUCCESSOR;
    return sl_drain_is_vote_needed(e) && has_possible_quorum(e) ? SL_STOP_WAIT_VOTERS
                                                                : SL_STOP_WAIT_NONE;
}

static bool is_closing_any_table(const struct sl_lease *lease)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->copies != nullptr && sl_table_is_closing(group->copies->table))
            return true;
    }
    return false;
}

static bool has_stalled(const struct sl_engine *e, uint64_t resumed_ns)
{
    const struct sl_stop *stop = &e->lease->stop;
    uint64_t progress_ns = SL_MAX(stop->state_ns, resumed_ns);
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->copies != nullptr)
            progress_ns = SL_MAX(progress_ns, group->copies->table->refilled_ns);
    }
    return e->now_ns - progress_ns >=
           (stop->state == SL_STOP_FORCED ? SL_STOP_DELIVERY_NS : SL_STOP_IDLE_NS);
}

static void publish_wait(struct sl_engine *e, enum sl_stop_wait wait)
{
    struct sl_stop *stop = &e->lease->stop;
    bool owes_copy = false;
    SL_FOR_EACH_GROUP (group, e->lease) {
        owes_copy |= group->copies != nullptr && !sl_table_is_copied(e, group->copies->table, 0) &&
                     has_possible_taker(e, group);
    }
    const bool is_reported = e->now_ns - stop->started_ns >= UNREPORTED_NS;
    __atomic_store_n(&stop->wait, is_reported ? wait : SL_STOP_WAIT_NONE, __ATOMIC_RELAXED);
    __atomic_store_n(&stop->owes_copy, owes_copy, __ATOMIC_RELAXED);
}

/* ---- The steps ---- */

static bool is_stopping(const struct sl_engine *e)
{
    return e->lease != nullptr && sl_lease_is_stopping(e->lease);
}

void sl_stop_begin(struct sl_engine *e, bool is_restart)
{
    if (!sl_lease_begin_command(e, e->now_ns) || !(e->lease->is_candidate || e->lease->is_voter))
        return;
    e->lease->stop.state = SL_STOP_GUARDED;
    e->lease->stop.intent = is_restart ? SL_INTENT_RESTART : SL_INTENT_STOP;
    e->lease->stop.started_ns = e->lease->stop.state_ns = e->now_ns;
    e->lease->stop.staying_count = UINT32_MAX;
    sl_tables_announce_stop(e);
    sl_drain_begin(e, SL_DRAIN_GOAL_STOP);
    sl_lease_update(e);
}

/* Release the groups once the guard allows it or the wait is in vain, and undo that if it fails. */
static void advance_drain(struct sl_engine *e, bool must_force)
{
    struct sl_lease *lease = e->lease;
    const enum sl_drain_phase phase = lease->drain.phase;
    if (lease->stop.state == SL_STOP_FORCED)
        return;
    if (phase == SL_DRAIN_CHECKING)
        require_successors(e);
    if (must_force) {
        lease->stop.state = SL_STOP_FORCED;
        lease->stop.state_ns = e->now_ns;
    }
    if (phase == SL_DRAIN_CHECKING && (must_force || find_wait(e) == SL_STOP_WAIT_NONE)) {
        sl_drain_release(lease);
        sl_lease_update(e);
    } else if (phase == SL_DRAIN_RELEASED && !must_force && sl_drain_has_lost_successor(e)) {
        sl_drain_begin(e, SL_DRAIN_GOAL_STOP);
        sl_lease_update(e);
    }
}

/* The others wait for a node that restarts, but they must first have heard of this run. */
static bool awaits_join(const struct sl_engine *e)
{
    const struct sl_stop *stop = &e->lease->stop;
    return e->phase == SL_PHASE_JOINING && stop->intent == SL_INTENT_RESTART &&
           e->now_ns < stop->started_ns + SL_STOP_LISTEN_KEYS_NS;
}

bool sl_stop_poll(struct sl_engine *e, uint64_t resumed_ns, bool must_release)
{
    if (!is_stopping(e))
        return true;
    sl_lease_read_clock(e->lease);
    scan_for_starting_members(e);
    advance_drain(e, must_release || has_stalled(e, resumed_ns));
    const enum sl_stop_wait wait = find_wait(e);
    publish_wait(e, wait);
    return e->lease->drain.phase == SL_DRAIN_RELEASED && !is_closing_any_table(e->lease) &&
           !awaits_join(e) && (wait == SL_STOP_WAIT_NONE || has_stalled(e, resumed_ns));
}

void sl_stop_end(struct sl_engine *e)
{
    if (!is_stopping(e))
        return;
    publish_wait(e, SL_STOP_WAIT_NONE);
    e->lease->drain.phase = SL_DRAIN_IDLE;
}

bool sl_ownership_owes_copy(const struct sl_engine *e)
{
    return e->lease != nullptr && __atomic_load_n(&e->lease->stop.owes_copy, __ATOMIC_RELAXED);
}
