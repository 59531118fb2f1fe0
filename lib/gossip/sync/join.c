/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/sync/join.h"

#include <errno.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/gossip/log/catchup.h"
#include "lib/gossip/member/restart_grace.h"
#include "lib/gossip/sync/sync_state.h"
#include "lib/host/certificates.h"

/* ---- when a node may start a new cluster ---- */

/*
 * Only a seed, or a node without seeds, may start a new cluster. A node whose seeds are unresolved
 * may be a seed, and acts as one if it has had peers, because DNS may depend on the cluster.
 */
static bool may_bootstrap(const struct sl_engine *e)
{
    const struct sl_contacts *contacts = &e->sync->contacts;
    if (e->config.is_bootstrap_forbidden)
        return false;
    return contacts->are_seeds_unresolved ? e->had_peers : e->is_seed || contacts->seed_count == 0;
}

bool sl_engine_has_rejected_member(const struct sl_engine *e)
{
    return __atomic_load_n(&e->sync->join.has_rejected_member, __ATOMIC_RELAXED);
}

static void set_rejected_member(struct sl_engine *e, bool has_rejected)
{
    __atomic_store_n(&e->sync->join.has_rejected_member, has_rejected, __ATOMIC_RELAXED);
}

/*
 * A new node that rejects the members of a running cluster is misconfigured, and must not start a
 * second cluster. A node that has had peers may, so that one unsigned seed cannot keep it down.
 */
static bool is_misconfigured_newcomer(const struct sl_engine *e)
{
    return !e->had_peers && e->sync->join.has_rejected_member;
}

/*
 * Joiners that sync with each other also start a cluster, and new ones may share a wrong key. A
 * node that has had peers only forms its cluster again, which is always allowed.
 */
static bool may_sync_with_joiners(const struct sl_engine *e)
{
    return (!e->config.is_bootstrap_forbidden || e->had_peers) && !is_misconfigured_newcomer(e);
}

/*
 * Timeouts for finding an established member, in units of join_retry_min_ns. The first applies to a
 * new node that may bootstrap. Other nodes use the second if only joiners reply, and the third if
 * nobody does, in case the network comes up late.
 */
#define TIMEOUT_NEW_CLUSTER  5
#define TIMEOUT_ONLY_JOINERS 25
#define TIMEOUT_NO_REPLY     150

static uint64_t search_deadline_ns(const struct sl_engine *e, uint64_t timeout)
{
    const struct sl_join *join = &e->sync->join;
    const struct sl_contacts *contacts = &e->sync->contacts;
    if (may_bootstrap(e) && !contacts->are_seeds_unresolved &&
        sl_contacts_count_saved(contacts) == 0)
        timeout = TIMEOUT_NEW_CLUSTER;
    return SL_MAX(join->started_ns + timeout * e->config.join_retry_min_ns, join->swept_ns);
}

static bool are_saved_members_present(const struct sl_contacts *contacts)
{
    for (uint32_t i = contacts->seed_count; i < contacts->count; i++) {
        if (contacts->all[i].id == 0)
            return false;
    }
    return sl_contacts_count_saved(contacts) > 0;
}

bool sl_join_may_complete(const struct sl_engine *e)
{
    if (sl_endpoint_is_set(&e->sync->join.established) || is_misconfigured_newcomer(e))
        return false;
    if (are_saved_members_present(&e->sync->contacts))
        return e->now_ns >= e->sync->join.swept_ns;
    return e->now_ns >= search_deadline_ns(e, TIMEOUT_ONLY_JOINERS);
}

static bool is_conflict_probe_active(const struct sl_engine *e)
{
    return sl_probe_is_active(e, SL_SLOT_NONE, SL_PROBE_CONFLICT);
}

static bool has_nobody_to_contact(const struct sl_contacts *contacts)
{
    return contacts->count == 0 && !contacts->are_seeds_unresolved;
}

static bool should_bootstrap(const struct sl_engine *e)
{
    if (!may_bootstrap(e) || is_conflict_probe_active(e) || e->has_key_mismatch ||
        is_misconfigured_newcomer(e))
        return false;
    return has_nobody_to_contact(&e->sync->contacts) ||
           e->now_ns >= search_deadline_ns(e, TIMEOUT_NO_REPLY);
}

/* ---- SYNC_STATE, and the end of a join ---- */

static void complete_join(struct sl_engine *e, enum sl_join_event event)
{
    const bool is_bootstrap = event == SL_JOIN_ON_BOOTSTRAP;
    if (!sl_join_transition(e, event))
        return;
    set_rejected_member(e, false);
    if (is_bootstrap || e->logs == NULL)
        sl_catchup_handle_bootstrap(e);
    else if (!sl_sync_get_run(e, SL_STORE_KV)->active)
        sl_catchup_start(e);
    sl_name_conflict_start_checks(e);
    sl_self_disseminate(e);
    const struct sl_sync *members = sl_sync_get_run(e, SL_STORE_MEMBERS);
    e->up.joined_by = is_bootstrap ? (struct sl_endpoint){0} : members->peer;
    e->up.is_join_unreported = true;
    sl_reconnect_expedite(e);
}

/* Timeout for the initial state syncs, in units of join_retry_min_ns. Most take a few RTTs. */
#define TIMEOUT_STATE 5

static bool is_awaiting_initial_state(struct sl_engine *e)
{
    if (e->pending.count > 0 && !e->pending.has_waited)
        return true;
    bool is_active = sl_catchup_is_fetching(e);
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++)
        is_active |= sl_sync_get_run(e, (enum sl_store_kind)kind)->active;
    return is_active && e->now_ns < e->sync->join.state_until_ns;
}

void sl_join_try_complete(struct sl_engine *e)
{
    if (e->join_state != SL_JOIN_SYNC_STATE)
        return;
    if (is_awaiting_initial_state(e))
        sl_timer_set(&e->timers, &e->join_timer, e->now_ns + e->config.join_retry_min_ns);
    else
        complete_join(e, SL_JOIN_ON_STATE_SYNCED);
}

/* Start the kv, event, and policy syncs of a join, once the view is complete. */
static void start_state_syncs(struct sl_engine *e)
{
    if (!sl_join_transition(e, SL_JOIN_ON_VIEW_SYNCED))
        return;
    set_rejected_member(e, false);
    e->pending.has_waited = false;
    e->sync->join.state_until_ns = e->now_ns + TIMEOUT_STATE * e->config.join_retry_min_ns;
    sl_timer_set(&e->timers, &e->join_timer, e->sync->join.state_until_ns);
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++)
        sl_sync_state_start(e, (enum sl_store_kind)kind);
    sl_join_try_complete(e);
}

/* ---- DISCOVER and SYNC_MEMBERS: the search for an established member ---- */

/*
 * Thousands of nodes may start together, and a seed serves about 2,000 per second. Contacts are
 * therefore queried in batches only after this many single queries.
 */
#define ONE_BY_ONE_TRIES 3

static bool is_searching(const struct sl_engine *e)
{
    return e->join_state == SL_JOIN_DISCOVER || e->join_state == SL_JOIN_SYNC_MEMBERS;
}

static void reset_backoff(struct sl_engine *e)
{
    e->sync->contacts.wait_ns = e->config.join_retry_min_ns;
    e->sync->join.query_count = 0;
    e->sync->join.query_number = sl_generate_request_number(&e->random, SL_EXCHANGES_MIN, 0);
}

void sl_join_restart(struct sl_engine *e)
{
    if (e->phase == SL_PHASE_STANDALONE)
        sl_restart_grace_cover_join(e);
    if (e->phase != SL_PHASE_JOINING)
        e->sync->join.started_ns = e->now_ns;
    e->sync->join.swept_ns = UINT64_MAX;
    set_rejected_member(e, false);
    sl_join_transition(e, SL_JOIN_ON_SEARCH);
    sl_contacts_mark_all_due(&e->sync->contacts);
    reset_backoff(e);
    sl_timer_set(&e->timers, &e->join_timer, e->now_ns);
}

static void query_own_record(struct sl_engine *e, const struct sl_endpoint *at)
{
    if (sl_endpoint_is_set(at))
        sl_contacts_send_query(e, at, e->self_id, e->sync->join.query_number,
                               SL_CLAIM_REQUEST_BYTES);
}

static void query_contact(struct sl_engine *e, struct sl_endpoint at)
{
    query_own_record(e, &at);
    if (e->planes == NULL || e->sync->join.query_count < ONE_BY_ONE_TRIES)
        return;
    at.plane ^= 1; /* the contact's plane may have been guessed wrong */
    query_own_record(e, &at);
}

/*
 * Members that remember this node's previous run contact it, so it may have peers even if all seeds
 * are down. Many of those may be dead too, so query several.
 */
static void query_members(struct sl_engine *e)
{
    uint32_t slots[SL_PICK_MAX];
    const uint32_t count = sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots, SL_PICK_MAX);
    for (uint32_t i = 0; i < count && sl_budget_allows_member_sync(e, SL_CLAIM_REQUEST_BYTES);
         i++) {
        const struct sl_endpoint endpoint = sl_engine_member_endpoint(e, slots[i]);
        if (sl_addr_limiter_admit_ping(&e->addr_limiter, &endpoint, e->now_ns, false))
            query_own_record(e, &endpoint);
    }
}

static void query_next_batch(struct sl_engine *e, bool in_session)
{
    struct sl_join *join = &e->sync->join;
    struct sl_contacts *contacts = &e->sync->contacts;
    const struct sl_contact *batch[SL_CONTACTS_MAX];
    if (!sl_contacts_are_due(contacts))
        sl_contacts_mark_all_due(contacts);
    if (!in_session && join->query_count >= contacts->count)
        query_members(e);
    uint32_t count = sl_contacts_dequeue(contacts, join->query_count < ONE_BY_ONE_TRIES, batch);
    for (uint32_t i = 0; i < count; i++) {
        /* During a sync run, skip live seeds, because the run already prefers them as peers. */
        if (!in_session || !batch[i]->is_seed || !sl_contact_is_live(e, batch[i]))
            query_contact(e, batch[i]->endpoint);
    }
    join->query_count += count;
}

/*
 * A candidate or voter hardly backs off. Until it has joined, a group may lack its vote, or have
 * two owners if it needs no quorum (scenario owner_joins_after_partition).
 */
static uint64_t max_retry_ns(const struct sl_config *config)
{
    return config->failover != NULL ? 2 * config->join_retry_min_ns : config->join_retry_max_ns;
}

/* Continue the sweep, and return the pause before the next step. */
static uint64_t sweep_contacts(struct sl_engine *e, bool in_session)
{
    struct sl_join *join = &e->sync->join;
    /* A session with another joiner does not end the search: the cluster may be elsewhere. */
    if (in_session && sl_endpoint_is_set(&join->established))
        return e->config.join_retry_min_ns;
    query_next_batch(e, in_session);
    if (sl_contacts_are_due(&e->sync->contacts))
        return e->config.join_retry_min_ns;
    join->swept_ns = SL_MIN(join->swept_ns, e->now_ns + e->config.probe_helper_wait_ns);
    return sl_contacts_back_off(&e->sync->contacts, max_retry_ns(&e->config));
}

static void continue_search(struct sl_engine *e)
{
    const bool in_session = sl_sync_get_run(e, SL_STORE_MEMBERS)->active;
    if (e->now_ns >= e->sync->join.rejection_until_ns)
        set_rejected_member(e, false);
    if (!in_session && should_bootstrap(e)) {
        complete_join(e, SL_JOIN_ON_BOOTSTRAP);
        return;
    }
    query_own_record(e, &e->sync->join.postponed);
    e->sync->join.postponed.port = 0;
    uint64_t next_ns = e->now_ns + sl_engine_jitter(e, sweep_contacts(e, in_session));
    const uint64_t bootstrap_ns = search_deadline_ns(e, TIMEOUT_NO_REPLY);
    if (bootstrap_ns > e->now_ns)
        next_ns = SL_MIN(next_ns, bootstrap_ns);
    sl_timer_set(&e->timers, &e->join_timer, next_ns);
}

/* A rejection is remembered for this many sweeps, so that one lost packet does not end it. */
#define REJECTION_SWEEPS 3

bool sl_join_must_verify_sender(const struct sl_engine *e, const struct sl_input *input)
{
    return e->evidence.keeps_signatures && sl_view_word(e->view, input->header.sender_id) == 0;
}

/* Request the sender's claim. If the frame is the reply to that request, the claim was rejected. */
static void verify_sender(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_join *join = &e->sync->join;
    const uint64_t id = input->header.sender_id;
    if (input->body.sync.first_id != id) {
        sl_contacts_send_query(e, &input->from, id, join->query_number, SL_CLAIM_REQUEST_BYTES);
    } else if ((input->header.unsettled & SL_UNSETTLED_JOINING) == 0) {
        join->rejection_until_ns = e->now_ns + REJECTION_SWEEPS * e->config.join_retry_max_ns;
        set_rejected_member(e, true);
    }
}

/*
 * A node with an expired certificate stays in service only if the cluster remembers it, but a
 * contact that started while the node was down does not. Query all contacts once, and return true
 * until their replies are due. This must precede the sync, which spreads the new run's record.
 */
static bool awaits_history(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_join *join = &e->sync->join;
    if (e->join_state != SL_JOIN_DISCOVER || !sl_cert_expiry_lacks_history(e))
        return false;
    if (join->history_until_ns == 0) {
        join->history_until_ns = e->now_ns + e->config.probe_helper_wait_ns;
        join->started_ns = join->history_until_ns; /* do not start a new cluster instead */
        for (uint32_t i = 0; i < e->sync->contacts.count; i++)
            query_own_record(e, &e->sync->contacts.all[i].endpoint);
    }
    if (e->now_ns >= join->history_until_ns)
        return false;
    join->postponed = input->from;
    sl_timer_set(&e->timers, &e->join_timer, join->history_until_ns);
    return true;
}

static void handle_query_reply(struct sl_engine *e, const struct sl_input *input)
{
    sl_budget_charge_reply(e, input);
    /* If another node may have this node's name, wait for the probe of its address. */
    if (!is_searching(e) || is_conflict_probe_active(e))
        return;
    if (sl_join_must_verify_sender(e, input)) {
        verify_sender(e, input);
        return;
    }
    if ((input->header.unsettled & SL_UNSETTLED_JOINING) == 0)
        e->sync->join.established = input->from;
    else if (!may_sync_with_joiners(e))
        return;
    if (sl_sync_get_run(e, SL_STORE_MEMBERS)->active || awaits_history(e, input))
        return;
    sl_join_transition(e, SL_JOIN_ON_REPLY);
    sl_sync_start(e, &input->from, sl_view_find(e->view, input->header.sender_id, NULL), true);
}

bool sl_join_select_peer(struct sl_engine *e, struct sl_sync *sync)
{
    struct sl_join *join = &e->sync->join;
    if (!sync->joining || sync->is_peer_established)
        return false;
    if (sl_ip_and_port_equal(&sync->peer, &join->established) || sync->failed)
        join->established.port = 0; /* the contact failed or restarted, so search again */
    /* While the view is still changing, keep syncing with other joiners to spare the seeds. */
    if (!sync->is_quiet || !sl_endpoint_is_set(&join->established))
        return false;
    sync->peer = join->established;
    sync->peer_zone = sl_pmtu_zone_index(e, SL_SLOT_NONE);
    return true;
}

/* ---- timers, frames, and commands ---- */

void sl_join_handle_timer(struct sl_engine *e)
{
    if (is_searching(e))
        continue_search(e);
    else if (e->join_state == SL_JOIN_SYNC_STATE)
        sl_join_try_complete(e);
    else if (e->join_state == SL_JOIN_MEMBER)
        sl_reconnect_handle_timer(e);
    else if (e->join_state == SL_JOIN_NAME_IN_USE && !is_conflict_probe_active(e))
        sl_join_restart(e);
    else if (e->join_state == SL_JOIN_NAME_IN_USE)
        sl_timer_set(&e->timers, &e->join_timer, e->now_ns + e->config.join_retry_max_ns);
}

void sl_join_handle_sync(struct sl_engine *e, const struct sl_input *input)
{
    if (sl_contacts_record_reply(e, input) && sl_reconnect_handle_reply(e, input))
        return;
    sl_reconnect_handle_claim(e, input);
    if (input->header.probe != 0 && input->header.probe == e->sync->join.query_number)
        handle_query_reply(e, input);
    else
        sl_sync_handle_reply(e, input);
}

void sl_join_handle_sync_end(struct sl_engine *e, struct sl_sync *sync, bool is_done)
{
    e->sync->join.established.port = 0;
    /* A run also ends at its session limit, even if it has met only other joiners. */
    if (sync->joining && !sync->is_peer_established && is_misconfigured_newcomer(e))
        is_done = false;
    if (is_done && sync->joining)
        start_state_syncs(e);
    if (is_done || !is_searching(e))
        return;
    reset_backoff(e);
    sl_timer_set(&e->timers, &e->join_timer,
                 e->now_ns + sl_engine_jitter(e, e->config.join_retry_min_ns));
}

static void exit_standalone_mode(struct sl_engine *e)
{
    if (e->fast.has_cluster) /* avoid writing to a cache line that workers read */
        return;
    __atomic_store_n(&e->fast.has_cluster, true, __ATOMIC_RELAXED);
    __atomic_store_n(&e->fast.is_rejoin_disabled, false, __ATOMIC_RELAXED);
}

bool sl_join_admit_frame(struct sl_engine *e, const struct sl_input *input)
{
    if (e->fast.is_rejoin_disabled && sl_frame_is_seed_query(input->header.type, &input->body.sync))
        exit_standalone_mode(e);
    return !e->fast.is_rejoin_disabled;
}

void sl_join_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    if (slot != e->self_slot)
        exit_standalone_mode(e);
    if (!sl_word_is_live(word))
        return;
    sl_contacts_match_member(e, slot);
    /* Retry within a second, because a member that has just appeared may reply. */
    if (e->join_state == SL_JOIN_DISCOVER && e->join_timer.deadline_ns > e->now_ns + SL_SECOND_NS)
        sl_timer_set(&e->timers, &e->join_timer, e->now_ns + SL_SECOND_NS);
}

int sl_engine_add_former_peers(struct sl_engine *e, uint64_t now_ns, const void *endpoints,
                               uint32_t bytes)
{
    const struct sl_endpoint *members = endpoints;
    uint32_t count = bytes / sizeof(*members);
    (void)now_ns;
    if (count > SL_FORMER_PEERS_MAX)
        return -EINVAL;
    exit_standalone_mode(e);
    e->had_peers = true;
    for (uint32_t i = 0; i < count; i++)
        sl_contacts_add_saved(e, &members[i]);
    return 0;
}

int sl_engine_disable_rejoin(struct sl_engine *e, uint64_t now_ns, const void *none, uint32_t bytes)
{
    (void)now_ns;
    (void)none;
    (void)bytes;
    __atomic_store_n(&e->fast.is_rejoin_disabled, !e->fast.has_cluster, __ATOMIC_RELAXED);
    return 0;
}

int sl_engine_join_before_seeds(struct sl_engine *e, uint64_t now_ns, const void *none,
                                uint32_t bytes)
{
    (void)none;
    (void)bytes;
    if (e->join_state != SL_JOIN_IDLE)
        return 0;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    e->sync->contacts.are_seeds_unresolved = true;
    e->detect->reachability.is_joiner = !may_bootstrap(e);
    exit_standalone_mode(e);
    sl_join_restart(e);
    return 0;
}

int sl_engine_join(struct sl_engine *e, uint64_t now_ns, const struct sl_endpoint *seeds,
                   uint32_t seed_count)
{
    if (seed_count > SL_SEEDS_MAX)
        return -EINVAL;
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    /* However long DNS took, the seeds get the full timeout to reply. */
    if (e->sync->contacts.are_seeds_unresolved && is_searching(e))
        e->sync->join.started_ns = now_ns;
    sl_contacts_set_seeds(e, seeds, seed_count);
    sl_contacts_shuffle_seeds(&e->sync->contacts, &e->random);
    sl_key_mismatch_publish_seeds(e);
    e->detect->reachability.is_joiner = !may_bootstrap(e);
    if (seed_count > 0)
        exit_standalone_mode(e);
    e->sync->reconnect.has_new_seeds = e->join_state >= SL_JOIN_SYNC_STATE;
    if (e->sync->reconnect.has_new_seeds)
        sl_reconnect_expedite(e);
    else if (has_nobody_to_contact(&e->sync->contacts) && may_bootstrap(e))
        complete_join(e, SL_JOIN_ON_BOOTSTRAP);
    else
        sl_join_restart(e);
    return 0;
}

/* The old keys may be why nobody replies, so retry immediately when they change. */
int sl_engine_advertise_keys(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                             uint32_t bytes)
{
    const struct sl_key_info *info = arguments;
    if (bytes != sizeof(*info) || info->count > SL_RING_KEYS_MAX)
        return -EINVAL;
    if (memcmp(info, &e->config.keys, bytes) == 0 || e->phase >= SL_PHASE_LEAVING)
        return 0;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    if (is_searching(e))
        sl_join_restart(e);
    else if (e->peers.count == 0)
        sl_reconnect_expedite(e);
    return sl_self_advertise_keys(e, info) ? 0 : -EAGAIN;
}
