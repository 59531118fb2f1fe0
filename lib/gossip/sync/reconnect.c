/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Without these retries, a healed partition would go unnoticed. A member may be DEAD in thousands
 * of views, so each node scans its table from a random slot, at a pace that gives a dead member
 * only a few PINGs per second from the whole cluster.
 */
#include "lib/gossip/sync/sync_state.h"

#include "lib/base/macros.h"

/* The search for a dead member scans SLOTS_PER_STEP slots at a time, STEP_NS apart. */
#define SLOTS_PER_STEP 256
#define STEP_NS        SL_MILLISECOND_NS

/* Return the target duration of one full scan of the table. */
static uint64_t scan_period_ns(const struct sl_engine *e)
{
    uint64_t paced_ns = e->peers.count * SL_SECOND_NS / SL_VERIFIERS;
    return SL_MAX(paced_ns, e->config.reconnect_interval_ns);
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

void sl_reconnect_probe_dead_member(struct sl_engine *e)
{
    e->sync->reconnect.slots_left = e->config.max_members;
    while (e->sync->reconnect.slots_left > 0)
        probe_next_dead_member(e);
}

/* ---- seeds and saved members that are missing from the view ---- */

/*
 * A hello is a sync request for an ID that no member has, so its reply only identifies the
 * responder. It needs no padding and changes no view, which keeps a long list of dead contacts
 * cheap.
 */
#define HELLO_ID    UINT64_MAX
#define HELLO_BYTES (SL_HEADER_BYTES + SL_SYNC_BODY_BYTES)

/* Return true if the failure detector would notice that another node has replaced this seed. */
static bool is_seed_monitored(const struct sl_engine *e, const struct sl_contact *seed)
{
    if (e->is_revoked || !sl_contact_is_live(e, seed))
        return false;
    return !sl_engine_is_exempt_from_suspicion(e, sl_view_find(e->view, seed->id, NULL));
}

/*
 * Return true if the seed is not in the view and must be tried in every round, since this node may
 * be the only one that lists it. The time limit ends the extra traffic to an obsolete seed that all
 * nodes list.
 */
static bool is_seed_undiscovered(const struct sl_engine *e, const struct sl_contact *seed)
{
    return (seed->id == 0 || sl_view_word(e->view, seed->id) == 0) &&
           e->now_ns - e->sync->contacts.seeds_set_ns < e->config.dead_retention_ns;
}

static bool needs_hello(const struct sl_engine *e, const struct sl_contact *contact, bool tries_all)
{
    if (contact->is_seed)
        return tries_all ? !is_seed_monitored(e, contact) : is_seed_undiscovered(e, contact);
    if (!tries_all || contact->id != 0)
        return false;
    /* A saved member is retried for as long as a dead member would be. */
    return e->peers.count == 0 ||
           e->now_ns - e->sync->join.started_ns < e->config.dead_retention_ns;
}

static void send_hellos(struct sl_engine *e)
{
    const struct sl_contact *batch[SL_CONTACTS_MAX];
    const uint32_t count = sl_contacts_dequeue(&e->sync->contacts, false, batch);
    for (uint32_t i = 0; i < count && sl_budget_allows_member_sync(e, HELLO_BYTES); i++)
        sl_contacts_send_query(e, &batch[i]->endpoint, HELLO_ID, 0, 0);
}

static void request_contact_claim(struct sl_engine *e, const struct sl_input *input)
{
    const uint64_t id = input->header.sender_id;
    e->sync->reconnect.verifying_id = id;
    sl_contacts_send_query(e, &input->from, id, sl_admission_request_cookie(e, id, &input->from),
                           SL_CLAIM_REQUEST_BYTES);
}

void sl_reconnect_handle_claim(struct sl_engine *e, const struct sl_input *input)
{
    const uint64_t id = input->header.sender_id;
    if (id != e->sync->reconnect.verifying_id || !sl_admission_has_cookie(e, input, id))
        return;
    e->sync->reconnect.verifying_id = 0;
    if (e->phase == SL_PHASE_MEMBER && !sl_join_must_verify_sender(e, input) &&
        !sl_sync_get_run(e, SL_STORE_MEMBERS)->active)
        sl_sync_start(e, &input->from, sl_view_find(e->view, id, NULL), false);
}

bool sl_reconnect_handle_reply(struct sl_engine *e, const struct sl_input *input)
{
    const uint64_t word = sl_view_word(e->view, input->header.sender_id);
    if (e->phase != SL_PHASE_MEMBER || input->header.probe != 0 ||
        input->body.sync.first_id != HELLO_ID)
        return false;
    if (sl_join_must_verify_sender(e, input) && !e->is_revoked)
        request_contact_claim(e, input);
    else if (word == 0 && !e->is_revoked && !sl_sync_get_run(e, SL_STORE_MEMBERS)->active)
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
    struct sl_contacts *contacts = &e->sync->contacts;
    const uint64_t interval_ns = e->config.reconnect_interval_ns;
    const uint64_t wait_ns = sl_contacts_back_off(contacts, interval_ns);
    reconnect->next_round_ns = e->now_ns + sl_engine_jitter(e, wait_ns);
    /*
     * In a large cluster, only a few random nodes try all missing seeds and saved members in each
     * interval. Seeds always do, because a seed with the wrong key detects the mismatch from their
     * packets. Revoked nodes do too, as does a node with new seeds, which no other node may know.
     */
    const bool tries_all = e->is_seed || e->is_revoked || reconnect->has_new_seeds ||
                           sl_random_next(&e->random) % scan_period_ns(e) < interval_ns;
    for (uint32_t i = 0; i < contacts->count; i++)
        contacts->all[i].is_due = needs_hello(e, &contacts->all[i], tries_all);
    reconnect->has_new_seeds &= wait_ns < interval_ns;
    if (e->member->gone_count > 0)
        reconnect->slots_left = slots_per_round(e);
    if (e->is_revoked)
        request_readmission(e);
}

void sl_reconnect_start(struct sl_engine *e)
{
    const uint64_t interval_ns = e->config.reconnect_interval_ns;
    e->sync->reconnect.cursor = sl_random_below(&e->random, e->config.max_members);
    e->sync->contacts.wait_ns = interval_ns;
    sl_timer_set(&e->timers, &e->join_timer, e->now_ns + sl_random_next(&e->random) % interval_ns);
}

void sl_reconnect_expedite(struct sl_engine *e)
{
    e->sync->reconnect.next_round_ns = e->now_ns;
    e->sync->contacts.wait_ns = SL_SECOND_NS;
    sl_timer_set(&e->timers, &e->join_timer, e->now_ns);
}

void sl_reconnect_handle_timer(struct sl_engine *e)
{
    const struct sl_reconnect *reconnect = &e->sync->reconnect;
    if (e->now_ns >= reconnect->next_round_ns)
        start_round(e);
    probe_next_dead_member(e);
    send_hellos(e);
    const bool has_more = reconnect->slots_left > 0 || sl_contacts_are_due(&e->sync->contacts);
    sl_timer_set(&e->timers, &e->join_timer,
                 has_more ? e->now_ns + STEP_NS : reconnect->next_round_ns);
}
