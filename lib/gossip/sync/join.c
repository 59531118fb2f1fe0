/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A joiner first queries a seed for its own name, to detect a conflict, and then syncs the view. To
 * spare the seeds, it fetches most of the view from members listed in the first replies.
 */
#include "lib/gossip/sync/join.h"

#include <errno.h>

#include "lib/base/plane_table.h"
#include "lib/gossip/log/catchup.h"
#include "lib/gossip/member/restart_grace.h"
#include "lib/gossip/node/core.h"
#include "lib/gossip/sync/sync_state.h"
#include "lib/starling/owner.h"

/* ---- seeds in two planes ---- */

static const struct sl_endpoint *local_endpoint(const struct sl_endpoint *advertised,
                                                const struct sl_endpoint *bound)
{
    return sl_endpoint_is_set(bound) ? bound : advertised;
}

struct sl_endpoint sl_seed_assign_plane(const struct sl_engine *e, const struct sl_endpoint *seed)
{
    const struct sl_config *c = &e->config;
    const struct sl_endpoint *a = sl_endpoint_is_v4(seed) ? local_endpoint(&c->v4, &c->bound_v4)
                                                          : local_endpoint(&c->v6, &c->bound_v6);
    const struct sl_endpoint *b = local_endpoint(&c->second, &c->bound_second);
    const bool is_on_b = sl_endpoint_is_set(a)
                             ? sl_plane_lookup_between(a, b, seed->ip) == SL_PLANE_SET_B
                             : sl_endpoint_is_v4(b) == sl_endpoint_is_v4(seed);
    struct sl_endpoint result = *seed;
    result.plane = e->planes != NULL && (seed->plane != 0 || is_on_b);
    return result;
}

/* Return true if the member has the seed's address and port in either plane. */
static bool member_has_endpoint(const struct sl_engine *e, const struct sl_endpoint *seed,
                                uint32_t slot)
{
    const struct sl_endpoint first = sl_engine_member_plane_endpoint(e, slot, 0);
    /* Check plane b even on a single-plane node, whose seed list may include such addresses. */
    const struct sl_endpoint second = sl_cold_second_endpoint(sl_view_cold_record(e->view, slot));
    return sl_ip_and_port_equal(seed, &first) || sl_ip_and_port_equal(seed, &second);
}

/*
 * Return the seed or saved member to query in the other plane along with list[index], or port 0 if
 * there is none. If is_late is set, the plane may have been guessed wrong, so use the same address.
 */
static struct sl_endpoint other_plane_contact(const struct sl_endpoint *list, uint32_t count,
                                              uint32_t index, bool is_late)
{
    struct sl_endpoint other = list[index];
    uint32_t rank = 0, others = 0;
    other.plane ^= 1;
    if (is_late)
        return other;
    for (uint32_t i = 0; i < count; i++) {
        rank += i < index && list[i].plane != other.plane;
        others += list[i].plane == other.plane;
    }
    rank = others > 0 ? rank % others : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].plane == other.plane && rank-- == 0)
            return list[i];
    }
    return (struct sl_endpoint){.port = 0};
}

/* ---- from the first request to the end of a join ---- */

/*
 * Thousands of nodes may start together, and a seed serves about 2,000 per second. Seeds and
 * members saved by the previous run are therefore queried in batches only after ONE_BY_ONE_TRIES
 * single queries.
 */
#define BATCH_SIZE_MIN    3
#define ONE_BY_ONE_TRIES  3
/*
 * Long lists of seeds or saved members are queried in this many batches, so that querying all of
 * them takes about a second.
 */
#define BATCHES_PER_SWEEP 4

/* Only a seed, or a node without seeds, may start a new cluster. */
static bool may_bootstrap(const struct sl_engine *e)
{
    return !e->config.is_bootstrap_forbidden && (e->is_seed || e->sync->join.seed_count == 0);
}

/*
 * Joiners that sync with each other also start a cluster, and they may share a wrong key. If that
 * is forbidden, allow it only to a majority of the previous run's members, counting this node, so
 * that the cluster still recovers from a power failure.
 */
static bool may_sync_with_joiners(const struct sl_engine *e)
{
    const struct sl_join *join = &e->sync->join;
    const uint32_t replied = (uint32_t)__builtin_popcount(join->former_replied);
    return !e->config.is_bootstrap_forbidden ||
           (replied > 0 && 2 * (replied + 1) > join->former_count + 1);
}

/*
 * Timeouts for finding an established member, in units of join_retry_min_ns. The first applies to a
 * new node that may bootstrap. Other nodes use the second if only joiners reply, and the third if
 * nobody does, in case the network comes up late.
 */
#define TIMEOUT_NEW_CLUSTER  5
#define TIMEOUT_ONLY_JOINERS 25
#define TIMEOUT_NO_REPLY     150

static bool is_new_bootstrap_node(const struct sl_engine *e)
{
    return e->sync->join.former_count == 0 && may_bootstrap(e);
}

bool sl_join_may_complete(const struct sl_engine *e)
{
    const struct sl_join *join = &e->sync->join;
    uint64_t tries = is_new_bootstrap_node(e) ? TIMEOUT_NEW_CLUSTER : TIMEOUT_ONLY_JOINERS;
    bool are_saved_members_present =
        join->former_count > 0 && join->former_seen == (1u << join->former_count) - 1;
    if (e->now_ns < join->swept_ns || sl_endpoint_is_set(&join->established))
        return false;
    return are_saved_members_present ||
           e->now_ns - join->started_ns >= tries * e->config.join_retry_min_ns;
}

static uint64_t bootstrap_deadline_ns(const struct sl_engine *e)
{
    uint64_t tries = is_new_bootstrap_node(e) ? TIMEOUT_NEW_CLUSTER : TIMEOUT_NO_REPLY;
    const uint64_t timeout_ns = e->sync->join.started_ns + tries * e->config.join_retry_min_ns;
    return timeout_ns > e->sync->join.swept_ns ? timeout_ns : e->sync->join.swept_ns;
}

static void complete_join(struct sl_engine *e)
{
    sl_timer_cancel(&e->timers, &e->join_timer);
    const bool is_bootstrap = !e->has_view;
    e->name_is_free = true;
    e->has_view = false;
    if (e->phase >= SL_PHASE_MEMBER)
        return;
    sl_engine_set_phase(e, SL_PHASE_MEMBER);
    if (is_bootstrap || e->logs == NULL)
        sl_catchup_handle_bootstrap(e);
    else if (!sl_sync_get_run(e, SL_STORE_KV)->active)
        sl_catchup_start(e);
    sl_name_conflict_start_checks(e);
    sl_budget_publish(e);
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
    bool is_active = sl_catchup_is_fetching(e);
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++)
        is_active |= sl_sync_get_run(e, (enum sl_store_kind)kind)->active;
    return is_active && e->now_ns < e->sync->join.state_until_ns;
}

void sl_join_try_complete(struct sl_engine *e)
{
    if (e->phase != SL_PHASE_JOINING || !e->has_view || !e->name_is_free)
        return;
    if (is_awaiting_initial_state(e) || (e->pending.count > 0 && !e->pending.has_waited))
        sl_timer_set(&e->timers, &e->join_timer, e->now_ns + e->config.join_retry_min_ns);
    else
        complete_join(e);
}

/* Start the kv, event, and policy syncs of a join, once the view is complete. */
static void start_state_syncs(struct sl_engine *e)
{
    e->has_view = true;
    sl_engine_set_phase(e, SL_PHASE_JOINING); /* clears the joining flag in frame headers */
    e->pending.has_waited = false;
    e->sync->join.state_until_ns = e->now_ns + TIMEOUT_STATE * e->config.join_retry_min_ns;
    sl_timer_set(&e->timers, &e->join_timer, e->sync->join.state_until_ns);
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++)
        sl_sync_state_start(e, (enum sl_store_kind)kind);
    sl_join_try_complete(e);
}

static uint64_t find_seed_id(const struct sl_join *join, const struct sl_endpoint *endpoint)
{
    for (uint32_t i = 0; i < join->seed_count; i++) {
        if (sl_ip_and_port_equal(&join->seeds[i], endpoint))
            return join->seed_ids[i];
    }
    return 0;
}

bool sl_join_seed_is_live(const struct sl_engine *e, uint32_t index)
{
    const uint64_t id = e->sync->join.seed_ids[index];
    return id != 0 && sl_word_is_live(sl_view_word(e->view, id));
}

/* Replace the seeds, as after each DNS lookup. Unchanged addresses keep their member IDs. */
static void set_seeds(struct sl_engine *e, const struct sl_endpoint *seeds, uint32_t seed_count)
{
    const struct sl_join before = e->sync->join;
    struct sl_join *join = &e->sync->join;
    join->seed_count = 0;
    e->is_seed = false;
    for (uint32_t i = 0; i < seed_count; i++) {
        if (sl_self_has_endpoint(e, &seeds[i])) {
            e->is_seed = true;
            continue;
        }
        join->seeds[join->seed_count] = sl_seed_assign_plane(e, &seeds[i]);
        join->seed_ids[join->seed_count] = find_seed_id(&before, &seeds[i]);
        join->seed_count++;
    }
    join->seeds_left = join->seed_count;
    join->seeds_set_ns = e->now_ns;
    sl_key_mismatch_publish_seeds(e);
    sl_budget_publish(e);
}

/*
 * Remember the member's ID if it has a seed's address, so that reconnect rounds can skip that seed.
 */
static void record_seed_id(struct sl_engine *e, struct sl_join *join, uint32_t slot)
{
    for (uint32_t i = 0; i < join->seed_count; i++) {
        if (join->seed_ids[i] == 0 && member_has_endpoint(e, &join->seeds[i], slot))
            join->seed_ids[i] = sl_view_slot_id(e->view, slot);
    }
}

static void mark_saved_member_seen(struct sl_engine *e, struct sl_join *join, uint32_t slot)
{
    for (uint32_t i = 0; i < join->former_count; i++)
        join->former_seen |= (uint32_t)member_has_endpoint(e, &join->former[i], slot) << i;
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

/* Retry the join within a second, because a member that has just appeared may reply. */
static void expedite_retry(struct sl_engine *e)
{
    const uint64_t due_ns = e->now_ns + SL_SECOND_NS;
    if (sl_timer_is_set(&e->join_timer) && e->join_timer.deadline_ns > due_ns)
        sl_timer_set(&e->timers, &e->join_timer, due_ns);
}

void sl_join_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    struct sl_join *join = &e->sync->join;
    if (slot != e->self_slot)
        exit_standalone_mode(e);
    if (e->phase == SL_PHASE_JOINING && !e->name_is_free && sl_word_is_live(word))
        expedite_retry(e);
    if (e->phase < SL_PHASE_MEMBER && join->former_count > 0 && sl_word_is_live(word))
        mark_saved_member_seen(e, join, slot);
    if (join->seed_count > 0 && word != 0 && sl_word_status(word) == SL_ALIVE)
        record_seed_id(e, join, slot);
}

static bool is_listed(const struct sl_endpoint *list, uint32_t count,
                      const struct sl_endpoint *endpoint)
{
    for (uint32_t i = 0; i < count; i++) {
        if (sl_ip_and_port_equal(&list[i], endpoint))
            return true;
    }
    return false;
}

int sl_engine_add_former_peers(struct sl_engine *e, uint64_t now_ns, const void *endpoints,
                               uint32_t bytes)
{
    const struct sl_endpoint *members = endpoints;
    struct sl_join *join = &e->sync->join;
    uint32_t count = bytes / sizeof(*members);
    (void)now_ns;
    if (count > SL_FORMER_PEERS_MAX)
        return -EINVAL;
    exit_standalone_mode(e);
    join->had_peers = true;
    join->former_seen = join->former_left = join->next_former = 0;
    for (uint32_t i = 0; i < count && join->former_count < SL_FORMER_PEERS_MAX; i++) {
        if (!sl_self_has_endpoint(e, &members[i]) &&
            !is_listed(join->former, join->former_count, &members[i]))
            join->former[join->former_count++] = sl_seed_assign_plane(e, &members[i]);
    }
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

static void reset_backoff(struct sl_engine *e)
{
    struct sl_join *join = &e->sync->join;
    join->query_count = join->seeds_left = join->former_left = 0;
    join->wait_ns = e->config.join_retry_min_ns;
    join->query_number = sl_generate_request_number(&e->random, SL_EXCHANGES_MIN, 0);
}

void sl_join_restart(struct sl_engine *e)
{
    if (e->phase == SL_PHASE_STANDALONE)
        sl_restart_grace_cover_join(e);
    if (e->phase != SL_PHASE_JOINING)
        e->sync->join.started_ns = e->now_ns;
    e->sync->join.swept_ns = UINT64_MAX;
    sl_engine_set_phase(e, SL_PHASE_JOINING);
    sl_budget_publish(e);
    reset_backoff(e);
    sl_timer_set(&e->timers, &e->join_timer, e->now_ns);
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
    struct sl_join *join = &e->sync->join;
    set_seeds(e, seeds, seed_count);
    e->detect->reachability.is_joiner = !may_bootstrap(e);
    if (seed_count > 0)
        exit_standalone_mode(e);
    /* Start at a random seed, so that simultaneous joiners spread their load. */
    join->next_seed = join->seed_count ? sl_random_below(&e->random, join->seed_count) : 0;
    e->sync->reconnect.has_new_seeds = e->phase == SL_PHASE_MEMBER || e->has_view;
    if (e->sync->reconnect.has_new_seeds)
        sl_reconnect_expedite(e);
    else if (join->seed_count + join->former_count == 0 && may_bootstrap(e))
        complete_join(e);
    else
        sl_join_restart(e);
    return 0;
}

void sl_join_send_member_query(struct sl_engine *e, const struct sl_endpoint *to, uint64_t id,
                               uint32_t number, uint32_t pad_to_bytes)
{
    const struct sl_join *join = &e->sync->join;
    uint32_t flags = 0;
    if (is_listed(join->seeds, join->seed_count, to))
        flags = SL_SYNC_TO_SEED;
    else if (is_listed(join->former, join->former_count, to))
        flags = SL_SYNC_SKIP_STANDALONE;
    const struct sl_sync_body body = {
        .first_id = id,
        .last_id = id,
        .live_count = sl_view_summary(e->view)->live_count,
        .max_reply_bytes = sl_pmtu_min_bytes(e) | flags,
    };
    struct sl_buffer buffer;
    const uint32_t length = sl_request_alloc(e, &buffer, number, &body, false);
    if (length != 0)
        (void)sl_request_send(e, &buffer, length, pad_to_bytes, to);
}

static void query_own_record(struct sl_engine *e, const struct sl_endpoint *at)
{
    if (sl_endpoint_is_set(at))
        sl_join_send_member_query(e, at, e->self_id, e->sync->join.query_number,
                                  SL_CLAIM_REQUEST_BYTES);
}

static void query_contact(struct sl_engine *e, const struct sl_endpoint *list, uint32_t count,
                          uint32_t index)
{
    query_own_record(e, &list[index]);
    if (e->planes != NULL) {
        const bool is_late = e->sync->join.query_count >= ONE_BY_ONE_TRIES;
        const struct sl_endpoint other = other_plane_contact(list, count, index, is_late);
        query_own_record(e, &other);
    }
}

static uint32_t batch_size(const struct sl_join *join, uint32_t count, uint32_t left)
{
    uint32_t size = count / BATCHES_PER_SWEEP;
    if (join->query_count < ONE_BY_ONE_TRIES)
        size = 1;
    else if (size < BATCH_SIZE_MIN)
        size = BATCH_SIZE_MIN;
    return size < left ? size : left;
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

/*
 * Query the next batch of seeds and saved members. Return true if all of them have now been
 * queried.
 */
static bool query_next_contact_batch(struct sl_engine *e, bool in_session)
{
    struct sl_join *join = &e->sync->join;
    if (join->seeds_left + join->former_left == 0) {
        join->seeds_left = join->seed_count;
        join->former_left = join->former_count;
    }
    if (!in_session && join->query_count >= join->seed_count + join->former_count)
        query_members(e);
    const uint32_t seeds = batch_size(join, join->seed_count, join->seeds_left);
    const uint32_t saved = batch_size(join, join->former_count, join->former_left);
    for (uint32_t i = 0; i < seeds; i++) {
        /* During a sync run, skip live seeds, because the run already prefers them as peers. */
        if (!in_session || !sl_join_seed_is_live(e, join->next_seed))
            query_contact(e, join->seeds, join->seed_count, join->next_seed);
        join->next_seed = (join->next_seed + 1) % join->seed_count;
    }
    for (uint32_t i = 0; i < saved; i++) {
        query_contact(e, join->former, join->former_count, join->next_former);
        join->next_former = (join->next_former + 1) % join->former_count;
    }
    join->query_count += seeds + saved;
    join->seeds_left -= seeds;
    join->former_left -= saved;
    return join->seeds_left + join->former_left == 0;
}

static bool is_conflict_probe_active(const struct sl_engine *e)
{
    for (uint32_t i = 0; i < SL_PROBES_MAX; i++) {
        if (e->detect->probes[i].purpose == SL_PROBE_CONFLICT)
            return true;
    }
    return false;
}

/*
 * Return true if this node should stop searching and start its own cluster. For a node without
 * seeds or saved members, this is called only after it has lost a name conflict.
 */
static bool should_bootstrap(const struct sl_engine *e)
{
    const struct sl_join *join = &e->sync->join;
    bool has_others = join->seed_count + join->former_count > 0;
    return may_bootstrap(e) && (!has_others || e->now_ns >= bootstrap_deadline_ns(e)) &&
           !is_conflict_probe_active(e) && e->stats.key_mismatch == 0;
}

/* Arm the timer for the next retry or the bootstrap deadline, whichever is earlier. */
static void schedule_retry(struct sl_engine *e, uint64_t wait_ns)
{
    uint64_t next_ns = e->now_ns + sl_engine_jitter(e, wait_ns);
    uint64_t bootstrap_ns = bootstrap_deadline_ns(e);
    if (e->now_ns < bootstrap_ns && bootstrap_ns < next_ns)
        next_ns = bootstrap_ns;
    sl_timer_set(&e->timers, &e->join_timer, next_ns);
}

/*
 * A group that needs no quorum can have two owners until its candidates know each other, so a node
 * with such a group hardly backs off (scenario owner_joins_after_partition).
 */
static uint64_t max_retry_ns(const struct sl_config *config)
{
    for (uint32_t i = 0; config->ownership != NULL && i < config->ownership->group_count; i++) {
        if (config->ownership->groups[i].quorum == SL_QUORUM_OPTIONAL)
            return 2 * config->join_retry_min_ns;
    }
    return config->join_retry_max_ns;
}

void sl_join_handle_timer(struct sl_engine *e)
{
    struct sl_join *join = &e->sync->join;
    if (e->phase != SL_PHASE_JOINING)
        return;
    if (e->has_view && e->name_is_free) {
        sl_join_try_complete(e);
        return;
    }
    e->has_view = false;
    /* A node that started without seeds and then lost a name conflict has no backoff state yet. */
    if (join->wait_ns == 0)
        reset_backoff(e);
    const bool in_session = sl_sync_get_run(e, SL_STORE_MEMBERS)->active;
    if (!in_session && should_bootstrap(e)) {
        complete_join(e);
        return;
    }
    /* A session with another joiner does not end the search: the cluster may be elsewhere. */
    if ((in_session && sl_endpoint_is_set(&join->established)) ||
        !query_next_contact_batch(e, in_session)) {
        schedule_retry(e, e->config.join_retry_min_ns);
        return;
    }
    if (join->swept_ns == UINT64_MAX)
        join->swept_ns = e->now_ns + e->config.probe_helper_wait_ns;
    schedule_retry(e, join->wait_ns);
    join->wait_ns *= 2;
    if (join->wait_ns > max_retry_ns(&e->config))
        join->wait_ns = max_retry_ns(&e->config);
}

bool sl_join_select_peer(struct sl_engine *e, struct sl_sync *sync)
{
    struct sl_join *join = &e->sync->join;
    if (!sync->joining || sync->is_peer_established)
        return false;
    if (sl_ip_and_port_equal(&sync->peer, &join->established) || sync->failed)
        join->established.port = 0; /* the contact failed or restarted, so search again */
    /*
     * While the view is still changing, keep syncing with other joiners to reduce the load on the
     * seeds.
     */
    if (!sync->is_quiet || !sl_endpoint_is_set(&join->established))
        return false;
    sync->peer = join->established;
    sync->peer_zone = sl_pmtu_zone_index(e, SL_SLOT_NONE);
    return true;
}

void sl_join_handle_sync_end(struct sl_engine *e, struct sl_sync *sync, bool is_done)
{
    struct sl_join *join = &e->sync->join;
    join->established.port = 0;
    if (is_done && sync->joining && e->phase == SL_PHASE_JOINING)
        start_state_syncs(e);
    if (is_done || e->phase != SL_PHASE_JOINING)
        return;
    reset_backoff(e);
    sl_timer_set(&e->timers, &e->join_timer, e->now_ns + sl_engine_jitter(e, join->wait_ns));
}

/*
 * Record which member replied from the address of a seed or saved member. Return true for a seed,
 * or for a saved member that is not in the view yet.
 */
static bool record_contact(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_join *join = &e->sync->join;
    const bool is_known = sl_view_find(e->view, input->header.sender_id, NULL) != SL_SLOT_NONE;
    bool is_contact = false;
    for (uint32_t i = 0; i < join->seed_count; i++) {
        if (!sl_ip_and_port_equal(&join->seeds[i], &input->from))
            continue;
        join->seed_ids[i] = input->header.sender_id;
        is_contact = true;
    }
    /* Once a saved member is in the view, its status decides whether it is contacted again. */
    for (uint32_t i = 0; i < join->former_count; i++) {
        if (!sl_ip_and_port_equal(&join->former[i], &input->from))
            continue;
        join->former_seen |= (uint32_t)is_known << i;
        join->former_replied |= 1u << i;
        is_contact |= !is_known;
    }
    return is_contact;
}

/* Handle a reply to a join query or a reconnect attempt. Return false if the frame is neither. */
static bool handle_contact_reply(struct sl_engine *e, const struct sl_input *input)
{
    if (record_contact(e, input) && sl_reconnect_handle_reply(e, input))
        return true;
    if (input->header.probe == 0 || input->header.probe != e->sync->join.query_number)
        return false;
    sl_budget_charge_reply(e, input);
    if (e->phase != SL_PHASE_JOINING || e->has_view)
        return true;
    /* Another node may have this node's name: wait for the probe of its address. */
    if (is_conflict_probe_active(e))
        return true;
    if ((input->header.unsettled & SL_UNSETTLED_JOINING) == 0)
        e->sync->join.established = input->from;
    else if (!may_sync_with_joiners(e))
        return true;
    if (sl_sync_get_run(e, SL_STORE_MEMBERS)->active)
        return true;
    e->name_is_free = true;
    sl_sync_start(e, &input->from, sl_view_find(e->view, input->header.sender_id, NULL), true);
    return true;
}

void sl_join_handle_sync(struct sl_engine *e, const struct sl_input *input)
{
    if (!handle_contact_reply(e, input))
        sl_sync_handle_reply(e, input);
}
