/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Without these retries, a healed partition would go unnoticed. A member may be DEAD in thousands
 * of views, so each node scans its table from a random slot, at a pace that gives a dead member
 * only a few PINGs per second from the whole cluster.
 */
#include "lib/gossip/sync/sync_state.h"

#include <errno.h>
#include <string.h>

#include "lib/api/macros.h"

/* The search for a dead member scans SLOTS_PER_STEP slots at a time, STEP_NS apart. */
#define SLOTS_PER_STEP 256
#define STEP_NS        1000000ull

/* Return the target duration of one full scan of the table. */
static uint64_t scan_period_ns(const struct sl_engine *e)
{
    uint64_t paced_ns = e->peers.count * SL_SECOND_NS / SL_VERIFIERS;
    return paced_ns > e->config.reconnect_interval_ns ? paced_ns : e->config.reconnect_interval_ns;
}

/* Return the number of slots to scan in this round, with randomized rounding. */
static uint32_t slots_per_round(struct sl_engine *e)
{
    uint64_t period_us = scan_period_ns(e) / 1000;
    uint64_t slots_us = e->config.max_members * (e->config.reconnect_interval_ns / 1000);
    return (uint32_t)((slots_us + sl_random_next(&e->random) % period_us) / period_us);
}

/*
 * Request a dead member's record from a random peer, in case it left or was removed while this node
 * was partitioned. Anti-entropy would not deliver that, because it compares only live members.
 * Unsigned claims can conflict, so request the claim too, which takes a nonzero request number.
 */
static void refresh_tombstone(struct sl_engine *e, uint64_t dead_id)
{
    /* Padding is unnecessary once peers have validated this node. */
    const uint32_t pad_bytes = e->now_ns < e->validated_ns ? SL_CLAIM_REQUEST_BYTES : 0;
    uint32_t slot;
    /* Skip the request while the view is changing, because gossip may still deliver the update. */
    if (sl_view_summary(e->view)->unsettled > 0 ||
        !sl_budget_allows_member_sync(e, 2 * SL_CLAIM_REQUEST_BYTES) ||
        sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, &slot, 1) == 0 ||
        sl_select_replace_unvalidated(e, SL_SLOT_NONE, &slot, 1) == 0)
        return;
    const struct sl_endpoint endpoint = sl_engine_member_endpoint(e, slot);
    const uint32_t number =
        e->evidence.is_signed
            ? 0
            : sl_admission_request_cookie(e, sl_view_slot_id(e->view, slot), &endpoint);
    if (sl_endpoint_is_set(&endpoint))
        (void)sl_request_range(e, &endpoint, dead_id, dead_id, number, false, pad_bytes);
}

/* Continue the scan. Each round probes at most one dead member. */
static void probe_next_dead_member(struct sl_engine *e)
{
    struct sl_reconnect *reconnect = &e->sync->reconnect;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && reconnect->slots_left > 0; i++) {
        uint32_t slot = reconnect->cursor;
        reconnect->cursor = (reconnect->cursor + 1) % e->config.max_members;
        reconnect->slots_left--;
        uint64_t word = sl_view_slot_word(e->view, slot);
        if (word == 0 || sl_word_status(word) != SL_DEAD)
            continue;
        if (sl_probe_start(e, slot, SL_PROBE_RECONNECT, word)) {
            refresh_tombstone(e, sl_view_slot_id(e->view, slot));
            reconnect->slots_left = 0;
        }
    }
}

/* ---- seeds and saved members that are missing from the view ---- */

/* Maximum seeds and saved members that are queried per timer expiry. */
#define CONTACTS_PER_STEP 8

/*
 * A hello is a sync request for an ID that no member has, so its reply only identifies the
 * responder. It needs no padding and changes no view, which keeps a long list of dead contacts
 * cheap.
 */
#define HELLO_ID    UINT64_MAX
#define HELLO_BYTES (SL_HEADER_BYTES + SL_SYNC_BODY_BYTES)

/* Return true if the failure detector would notice that another node has replaced this seed. */
static bool is_seed_monitored(const struct sl_engine *e, uint32_t index)
{
    if (e->is_revoked || !sl_join_seed_is_live(e, index))
        return false;
    return !sl_engine_is_exempt_from_suspicion(
        e, sl_view_find(e->view, e->sync->join.seed_ids[index], NULL));
}

/*
 * Return true if the seed is not in the view and must be tried in every round, since this node may
 * be the only one that lists it. The time limit ends the extra traffic to an obsolete seed that all
 * nodes list.
 */
static bool is_seed_undiscovered(const struct sl_engine *e, uint32_t index)
{
    const struct sl_join *join = &e->sync->join;
    const uint64_t id = join->seed_ids[index];
    return (id == 0 || sl_view_word(e->view, id) == 0) &&
           e->now_ns - join->seeds_set_ns < e->config.dead_retention_ns;
}

/*
 * Return the address of the seed or saved member at this index, or NULL if it needs no query in
 * this round. Saved members follow the seeds, and are retried for as long as a dead member would
 * be.
 */
static const struct sl_endpoint *missing_contact_endpoint(const struct sl_engine *e, uint32_t index)
{
    const struct sl_join *join = &e->sync->join;
    if (index < join->seed_count && is_seed_undiscovered(e, index))
        return &join->seeds[index];
    if (!e->sync->reconnect.tries_all_contacts)
        return NULL;
    if (index < join->seed_count)
        return is_seed_monitored(e, index) ? NULL : &join->seeds[index];
    index -= join->seed_count;
    if (index >= join->former_count || (join->former_seen >> index & 1) != 0)
        return NULL;
    const bool has_expired = e->now_ns - join->started_ns >= e->config.dead_retention_ns;
    return has_expired && e->peers.count > 0 ? NULL : &join->former[index];
}

static void send_hellos(struct sl_engine *e)
{
    struct sl_reconnect *reconnect = &e->sync->reconnect;
    for (uint32_t sent = 0; sent < CONTACTS_PER_STEP && reconnect->contacts_left > 0;) {
        const struct sl_endpoint *contact = missing_contact_endpoint(e, --reconnect->contacts_left);
        if (contact == NULL || !sl_budget_allows_member_sync(e, HELLO_BYTES))
            continue;
        sl_join_send_member_query(e, contact, HELLO_ID, 0, 0);
        sent++;
    }
}

bool sl_reconnect_handle_reply(struct sl_engine *e, const struct sl_input *input)
{
    const uint64_t word = sl_view_word(e->view, input->header.sender_id);
    if (e->phase != SL_PHASE_MEMBER || input->header.probe != 0 ||
        input->body.sync.first_id != HELLO_ID)
        return false;
    if (word == 0 && !e->is_revoked && !sl_sync_get_run(e, SL_STORE_MEMBERS)->active)
        sl_sync_start(e, &input->from, SL_SLOT_NONE, false);
    else if (!sl_word_is_live(word) || e->is_revoked)
        sl_self_send_claim(e, &input->from);
    return true;
}

/*
 * Send this revoked node's record to a random peer. Members that have forgotten the node could not
 * otherwise notify it when the revocation is lifted. Members that still enforce the revocation drop
 * the request.
 */
static void request_readmission(struct sl_engine *e)
{
    uint32_t slot;
    if (sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, &slot, 1) == 0)
        return;
    const struct sl_endpoint endpoint = sl_engine_member_endpoint(e, slot);
    sl_self_send_claim(e, &endpoint);
}

/* ---- the timer ---- */

static void start_round(struct sl_engine *e)
{
    struct sl_reconnect *reconnect = &e->sync->reconnect;
    const uint64_t interval_ns = e->config.reconnect_interval_ns;
    reconnect->wait_ns = reconnect->wait_ns < interval_ns ? reconnect->wait_ns : interval_ns;
    reconnect->next_round_ns = e->now_ns + sl_engine_jitter(e, reconnect->wait_ns);
    reconnect->wait_ns *= 2;
    if (e->phase != SL_PHASE_MEMBER)
        return;
    /*
     * In a large cluster, only a few random nodes try all missing seeds and saved members in each
     * interval. Seeds always do, because a seed with the wrong key detects the mismatch from their
     * packets. Revoked nodes do too, as does a node with new seeds, which no other node may know.
     */
    reconnect->tries_all_contacts = e->is_seed || e->is_revoked || reconnect->has_new_seeds ||
                                    sl_random_next(&e->random) % scan_period_ns(e) < interval_ns;
    reconnect->contacts_left = e->sync->join.seed_count + e->sync->join.former_count;
    reconnect->has_new_seeds &= reconnect->wait_ns < 2 * interval_ns;
    if (e->member->gone_count > 0)
        reconnect->slots_left = slots_per_round(e);
    if (e->is_revoked)
        request_readmission(e);
}

void sl_reconnect_start(struct sl_engine *e)
{
    struct sl_reconnect *reconnect = &e->sync->reconnect;
    reconnect->cursor = sl_random_below(&e->random, e->config.max_members);
    reconnect->wait_ns = e->config.reconnect_interval_ns;
    sl_timer_set(&e->timers, &reconnect->timer,
                 e->now_ns + sl_random_next(&e->random) % reconnect->wait_ns);
}

void sl_reconnect_expedite(struct sl_engine *e)
{
    struct sl_reconnect *reconnect = &e->sync->reconnect;
    reconnect->wait_ns = SL_SECOND_NS;
    reconnect->slots_left = reconnect->contacts_left = 0;
    sl_timer_set(&e->timers, &reconnect->timer, e->now_ns);
}

void sl_reconnect_handle_timer(struct sl_engine *e)
{
    struct sl_reconnect *reconnect = &e->sync->reconnect;
    if (e->phase != SL_PHASE_MEMBER)
        reconnect->slots_left = reconnect->contacts_left = 0;
    if (reconnect->slots_left + reconnect->contacts_left == 0)
        start_round(e);
    probe_next_dead_member(e);
    send_hellos(e);
    uint64_t next_ns = reconnect->slots_left + reconnect->contacts_left > 0
                           ? e->now_ns + STEP_NS
                           : reconnect->next_round_ns;
    sl_timer_set(&e->timers, &reconnect->timer,
                 next_ns > e->now_ns ? next_ns : e->now_ns + STEP_NS);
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
    if (e->phase == SL_PHASE_JOINING && !e->has_view)
        sl_join_restart(e);
    else if (e->peers.count == 0)
        sl_reconnect_expedite(e);
    return sl_self_advertise_keys(e, info) ? 0 : -EAGAIN;
}
