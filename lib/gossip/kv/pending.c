/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/kv/pending.h"

#include "lib/base/macros.h"
#include "lib/gossip/items/items_state.h"
#include "lib/gossip/kv/services.h"
#include "lib/gossip/member/member_state.h"
#include "lib/store/diff/have_filter.h"

/* Peers queried per round, each for different tags. */
#define REQUEST_PEERS 4

/*
 * Minimum interval between ALIVE records caused by tag changes, since each is gossiped to all
 * members.
 */
#define CLAIM_INTERVAL_NS SL_SECOND_NS

/* ---- Local tag info ---- */

/*
 * Return true for a tag that is listed in its member's ALIVE record. This excludes tags with a TTL,
 * which may vanish, and oversized ones, which may exceed a path MTU.
 */
static bool is_advertised_tag(const struct sl_items_cold *cold)
{
    return !cold->has_ttl && cold->value_bytes <= SL_TAGS_BYTES_MAX &&
           cold->key_bytes > SL_TAG_PREFIX_BYTES &&
           memcmp(cold->text, SL_TAG_PREFIX, SL_TAG_PREFIX_BYTES) == 0;
}

uint32_t sl_pending_tag_digest(const struct sl_engine *e, const struct sl_items_cold *cold)
{
    const size_t bytes = (size_t)cold->key_bytes + cold->value_bytes;
    return is_advertised_tag(cold)
               ? (uint32_t)(sl_cluster_hash(&e->cluster, SL_HASH_TAG, cold->text, bytes) ^ cold->id)
               : 0;
}

/*
 * Summarize the member's stored tags for its ALIVE record. If there are too many, list the oldest,
 * which come from the configuration.
 */
static struct sl_tag_info build_tag_info(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_items *items = sl_items_get_store(e, SL_STORE_KV);
    struct sl_tag_info info = {.since = UINT32_MAX, .digest = items->extras[slot].digest};
    uint32_t found = 0;
    for (uint32_t next = items->extras[slot].tags_from; next != 0;
         next = items->next_by_originator[next - 1]) {
        const uint64_t id = sl_store_slot_id(&items->store, next - 1);
        const uint64_t word = sl_store_slot_word(&items->store, next - 1);
        if (!sl_items_is_present(word) ||
            !is_advertised_tag(sl_items_cold(items, next - 1, id, word)))
            continue;
        info.ids_high[found++ % SL_TAGS_NAMED_MAX] = sl_have_from_item(false, id, word).id_high;
        info.since = SL_MIN(sl_items_coarse_timestamp(word), info.since);
    }
    info.count = SL_MIN(found, SL_TAGS_NAMED_MAX);
    return info;
}

/*
 * Update the tag info in this node's ALIVE record. Return false if there is no space for the new
 * record.
 */
static bool advertise_tags(struct sl_engine *e)
{
    if (sl_items_get_store(e, SL_STORE_KV)->extras[e->self_slot].digest == e->member->tags.digest)
        return true;
    const struct sl_tag_info info = build_tag_info(e, e->self_slot);
    e->pending.claim_ns = e->now_ns + (e->phase < SL_PHASE_MEMBER ? 0 : CLAIM_INTERVAL_NS);
    return sl_self_advertise_tags(e, &info);
}

void sl_pending_update_claim(struct sl_engine *e)
{
    static const uint8_t fields[SL_SERVICE_COUNT] = {[SL_SERVICE_DRAINING] = SL_FIELD_NOT_SERVING,
                                                     [SL_SERVICE_MAINTENANCE] =
                                                         SL_FIELD_NOT_SERVING,
                                                     [SL_SERVICE_UNHEALTHY] = SL_FIELD_UNHEALTHY};
    if (e->phase < SL_PHASE_LEAVING &&
        !(advertise_tags(e) && sl_self_advertise_service(e, fields[e->services[e->self_slot]])))
        sl_timer_set(&e->timers, &e->pending.claim_timer, e->now_ns + CLAIM_INTERVAL_NS);
}

/* ---- Other members' tag info ---- */

/* Maximum missing items per member: its tags and the key that holds its service state. */
#define MISSING_MAX (SL_TAGS_NAMED_MAX + 1)

/* Add the item to `missing` if it is not stored, or if the stored version predates `since`. */
static void add_item_if_missing(const struct sl_items *items, uint32_t id_high, uint32_t since,
                                struct sl_haves *missing)
{
    const struct sl_have have = {.id_high = id_high};
    struct sl_hashtable_item stored;
    if (!sl_have_find_item(&items->store, have, &stored) || stored.word & SL_ITEM_HIDDEN ||
        sl_items_coarse_timestamp(stored.word) < since)
        missing->all[missing->count++] = have;
}

/*
 * Add the items that the member's ALIVE record lists and this node lacks. Return true if there are
 * any.
 */
static bool find_missing_items(const struct sl_engine *e, uint32_t slot, struct sl_haves *missing)
{
    const struct sl_items *items = sl_items_get_store(e, SL_STORE_KV);
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    const struct sl_identity identity = sl_cold_identity(cold);
    const struct sl_tag_info info = sl_identity_tag_info(&identity);
    const uint32_t count_before = missing->count;
    for (uint32_t i = 0; i < info.count; i++)
        add_item_if_missing(items, info.ids_high[i], info.since, missing);
    if (e->services[slot] & SL_SERVICE_BY_CLAIM) {
        const uint64_t id =
            sl_item_id(&e->cluster, cold->id, SL_SERVICE_KEY, sizeof(SL_SERVICE_KEY) - 1);
        add_item_if_missing(items, sl_have_from_item(false, id, 0).id_high, 0, missing);
    }
    return missing->count > count_before;
}

static bool lacks_items(const struct sl_engine *e, uint32_t slot)
{
    struct sl_haves missing = {.count = 0};
    return find_missing_items(e, slot, &missing);
}

/*
 * Return true if the stored tags differ from the digest in the member's ALIVE record. Return false
 * once the wait for the member's tags has timed out, because tags that change faster than that
 * record never match.
 */
static bool has_digest_mismatch(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_identity identity = sl_cold_identity(sl_view_cold_record(e->view, slot));
    return e->pending.states[slot] != SL_PENDING_OVERDUE &&
           sl_items_get_store(e, SL_STORE_KV)->extras[slot].digest !=
               sl_identity_tag_info(&identity).digest;
}

/*
 * If the member's stored tags do not match the digest in its ALIVE record, add up to
 * SL_TAGS_NAMED_MAX of them to `missing`, since any may be stale, and return true.
 */
static bool find_outdated_tags(const struct sl_engine *e, uint32_t slot, struct sl_haves *missing)
{
    if (!has_digest_mismatch(e, slot))
        return false;
    const struct sl_tag_info stored = build_tag_info(e, slot);
    for (uint32_t i = 0; i < stored.count; i++)
        missing->all[missing->count++] = (struct sl_have){.id_high = stored.ids_high[i]};
    return true;
}

static void end_tag_wait(struct sl_engine *e)
{
    e->pending.has_waited = true;
    if (e->join_state == SL_JOIN_SYNC_STATE)
        sl_timer_set(&e->timers, &e->join_timer, e->now_ns);
}

static void set_pending_state(struct sl_engine *e, uint32_t slot, enum sl_pending_state state)
{
    struct sl_pending *pending = &e->pending;
    const enum sl_pending_state before = pending->states[slot];
    __atomic_store_n(&pending->states[slot], (uint8_t)state, __ATOMIC_RELAXED);
    pending->count += (uint32_t)(state != SL_PENDING_NOT) - (before != SL_PENDING_NOT);
    pending->awaited -= before == SL_PENDING_AWAITED;
    sl_engine_mark_member_dirty(e, slot);
    if (before == SL_PENDING_AWAITED)
        pending->progress_ns = e->now_ns;
    if (before == SL_PENDING_AWAITED && pending->awaited == 0)
        end_tag_wait(e);
}

/*
 * Tags are gossiped at the same time as the ALIVE record, so wait one round before requesting them.
 */
static void schedule_request(struct sl_engine *e)
{
    struct sl_timer *timer = &e->pending.timer;
    const uint64_t soon_ns = e->now_ns + e->config.gossip_interval_ns;
    if (!sl_timer_is_set(timer) || timer->deadline_ns > soon_ns)
        sl_timer_set(&e->timers, timer, soon_ns);
}

/*
 * A member that is up stays up while its tags change. Recheck after a suspicion, which may have
 * introduced a new generation before its ALIVE record arrived.
 */
void sl_pending_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    if (e->pending.states == NULL)
        return;
    const bool was_pending = e->pending.states[slot] != SL_PENDING_NOT;
    const bool was_up = e->up.is_up[slot] && !was_pending &&
                        sl_word_generation(previous) == sl_word_generation(word);
    if (was_up && sl_word_status(previous) == SL_ALIVE)
        return;
    const bool is_pending = sl_word_is_live(word) &&
                            (lacks_items(e, slot) || (!was_up && has_digest_mismatch(e, slot)));
    /*
     * Tags of a member with an expired certificate are refused, so a join must not wait for them.
     */
    const enum sl_pending_state first =
        sl_engine_slot_is_cert_expired(e, slot) ? SL_PENDING_OVERDUE : SL_PENDING_NEW;
    if (is_pending != was_pending)
        set_pending_state(e, slot, is_pending ? first : SL_PENDING_NOT);
    if (is_pending)
        schedule_request(e);
}

/*
 * If a member restarts with its clock set back, the previous run's tags look current. They vanish
 * only when an entry of the new run arrives, which may be ahead of its tags.
 */
static bool has_lost_listed_tag(const struct sl_engine *e, uint32_t slot,
                                const struct sl_items_change *change)
{
    if (change->type != SL_ITEMS_ERASE || slot == e->self_slot)
        return false;
    return sl_word_is_live(sl_view_slot_word(e->view, slot)) && lacks_items(e, slot);
}

void sl_pending_handle_tag_change(struct sl_engine *e, const struct sl_items_change *change)
{
    const uint32_t slot = sl_view_find(e->view, change->cold->originator_id, NULL);
    if (slot == SL_SLOT_NONE)
        return;
    if (slot == e->self_slot && !sl_timer_is_set(&e->pending.claim_timer))
        sl_timer_set(&e->timers, &e->pending.claim_timer, SL_MAX(e->pending.claim_ns, e->now_ns));
    if (e->pending.states[slot] != SL_PENDING_NOT) {
        if (!lacks_items(e, slot) && !has_digest_mismatch(e, slot))
            set_pending_state(e, slot, SL_PENDING_NOT);
    } else if (has_lost_listed_tag(e, slot, change)) {
        set_pending_state(e, slot, SL_PENDING_NEW);
        schedule_request(e);
    } else if (!change->is_same && sl_word_is_live(sl_view_slot_word(e->view, slot))) {
        sl_counter_add(&e->pending.tag_changes, 1);
    }
}

/* ---- Waiting and requesting ---- */

/*
 * Move all members from one pending state to another, and return their number. This bypasses
 * set_pending_state(), which is too slow for a join.
 */
static uint32_t transition_all_pending_states(struct sl_engine *e, enum sl_pending_state from,
                                              enum sl_pending_state to)
{
    uint8_t *at = e->pending.states, *end = at + sl_view_get_store(e->view)->used_slots;
    uint32_t count = 0;
    for (; at < end; at++) {
        if (*at != from)
            continue;
        __atomic_store_n(at, (uint8_t)to, __ATOMIC_RELAXED);
        count++;
    }
    if (count > 0)
        e->pending.progress_ns = e->now_ns;
    /* Signal a change only for overdue members, because readers cannot tell NEW from AWAITED. */
    if (count > 0 && to == SL_PENDING_OVERDUE)
        sl_engine_mark_changed(e, 0);
    return count;
}

/*
 * Collect missing items in round-robin order. Also stop waiting for members that no longer lack
 * any, which happens without a tag callback if a tombstone or the service key arrived last.
 */
static void collect_missing_items(struct sl_engine *e, struct sl_haves *missing,
                                  uint32_t *members_left)
{
    struct sl_pending *pending = &e->pending;
    while (*members_left > 0 && missing->count + MISSING_MAX <= SL_HAVES_MAX) {
        pending->next_slot =
            pending->next_slot + 1 < e->config.max_members ? pending->next_slot + 1 : 0;
        if (pending->states[pending->next_slot] == SL_PENDING_NOT)
            continue;
        --*members_left;
        if (!find_missing_items(e, pending->next_slot, missing) &&
            !find_outdated_tags(e, pending->next_slot, missing))
            set_pending_state(e, pending->next_slot, SL_PENDING_NOT);
    }
}

static void request_missing_tags(struct sl_engine *e)
{
    struct sl_gossip_peers peers;
    uint32_t members_left = e->pending.count;
    sl_gossip_pick_peers(e, SL_STORE_KV, REQUEST_PEERS, &peers);
    for (uint32_t i = 0; i < peers.count && members_left > 0; i++) {
        struct sl_haves missing = {.kind = SL_STORE_KV};
        collect_missing_items(e, &missing, &members_left);
        sl_wants_request_once(e, sl_items_get_store(e, SL_STORE_KV), &peers.to[i], &missing);
    }
}

void sl_pending_handle_timer(struct sl_engine *e)
{
    struct sl_pending *pending = &e->pending;
    const bool is_early = sl_join_awaits_view(e->join_state);
    if (pending->count == 0 || e->phase >= SL_PHASE_LEAVING)
        return;
    if (pending->awaited > 0 && e->now_ns - pending->progress_ns >= SL_TAGS_TIMEOUT_NS)
        pending->awaited -=
            transition_all_pending_states(e, SL_PENDING_AWAITED, SL_PENDING_OVERDUE);
    else if (pending->awaited == 0 && !is_early)
        pending->awaited = transition_all_pending_states(e, SL_PENDING_NEW, SL_PENDING_AWAITED);
    /* Let the join complete, because the wait for all missing tags has timed out. */
    if (pending->awaited == 0 && !is_early)
        end_tag_wait(e);
    request_missing_tags(e);
    const uint64_t wait_ns = pending->awaited > 0 || is_early ? e->config.gossip_interval_ns
                                                              : e->config.gossip_idle_interval_ns;
    sl_timer_set(&e->timers, &pending->timer, e->now_ns + sl_engine_jitter(e, wait_ns));
}
