/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/originators.h"

#include "lib/api/kv_state.h"
#include "lib/api/macros.h"
#include "lib/gossip/items/items_state.h"

void sl_originators_count_rejected(struct sl_items *items, uint32_t originator_slot)
{
    uint32_t *refused = &items->originators[originator_slot].refused;
    __atomic_store_n(refused, *refused + 1, __ATOMIC_RELAXED);
}

uint32_t sl_engine_rejected_item_count(const struct sl_engine *e, uint64_t originator_id)
{
    uint32_t refused = 0;
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++) {
        const struct sl_items *items = sl_items_get_store(e, (enum sl_store_kind)kind);
        uint32_t slot =
            items == NULL ? SL_SLOT_NONE : sl_items_find_originator(items, originator_id);
        if (slot != SL_SLOT_NONE)
            refused += __atomic_load_n(&items->originators[slot].refused, __ATOMIC_RELAXED);
    }
    return refused;
}

void sl_originators_schedule_sweep(struct sl_engine *e, struct sl_items *items,
                                   uint32_t originator_slot)
{
    if (originator_slot == SL_SLOT_NONE || items->originators[originator_slot].first == 0)
        return;
    uint64_t *word = &items->due_originators[originator_slot / 64],
             bit = 1ull << originator_slot % 64;
    items->due_count += (*word & bit) == 0;
    *word |= bit;
    sl_items_schedule_sweep(e, items);
}

bool sl_originators_any_sweep_pending(const struct sl_items *items)
{
    return items->detached_head != 0 || items->walk.originator_slot != SL_SLOT_NONE ||
           items->due_count > 0;
}

bool sl_originators_is_sweep_pending(const struct sl_items *items, uint32_t originator_slot)
{
    bool is_queued =
        (items->due_originators[originator_slot / 64] >> originator_slot % 64 & 1) != 0;
    return is_queued || items->walk.originator_slot == originator_slot;
}

/* A reaped member's slot may be reused soon, so move its items to a separate list for removal. */
static void detach_items(struct sl_engine *e, struct sl_items *items, uint32_t originator_slot)
{
    struct sl_originator *originator = &items->originators[originator_slot];
    __atomic_store_n(&originator->refused, 0, __ATOMIC_RELAXED);
    originator->is_evicted = originator->needs_regossip = false;
    if (originator->first == 0)
        return;
    __atomic_store_n(&items->next_by_originator[originator->last - 1], items->detached_head,
                     __ATOMIC_RELAXED);
    items->detached_head = originator->first;
    __atomic_store_n(&originator->first, 0, __ATOMIC_RELAXED);
    __atomic_store_n(&originator->tags_from, 0, __ATOMIC_RELAXED);
    originator->last = originator->item_count = originator->live_count = originator->bytes =
        originator->digest = 0;
    if (items->walk.originator_slot == originator_slot)
        items->walk.originator_slot = SL_SLOT_NONE;
    sl_items_schedule_sweep(e, items);
}

/* ---- Regossiping the items of departed originators ---- */

/* Maximum delay before regossiping while members keep departing, in maximum suspicion timeouts. */
#define REGOSSIP_DELAY_TIMEOUTS 4

/* After this many seconds without updates, an originator's items are assumed to have converged. */
#define QUIET_S 600

/*
 * A departed member's items are gossiped again in full only while the rumor queue is less than
 * 1/REGOSSIP_SHARE full. This bounds the traffic after a mass failure and leaves space for live
 * members' updates.
 */
#define REGOSSIP_SHARE 4

static void record_departure(struct sl_engine *e, struct sl_items *items, uint32_t originator_slot)
{
    struct sl_originator *originator = &items->originators[originator_slot];
    if (originator->first == 0)
        return;
    originator->was_quiet = (uint16_t)(e->now_ns / SL_SECOND_NS - originator->second) > QUIET_S;
    originator->needs_regossip = true;
    items->gone.bits[originator_slot / 64] |= 1ull << originator_slot % 64;
    items->gone.last_ns = e->now_ns;
    if (items->gone.first_ns == 0)
        items->gone.first_ns = e->now_ns;
}

/*
 * Return true if it is time to gossip departed members' items again. Wait, up to a limit, until
 * departures have paused, because undetected failures break the dissemination ring (ring.h).
 */
static bool is_regossip_due(const struct sl_engine *e, const struct sl_gone_originators *gone)
{
    return gone->first_ns != 0 &&
           (e->now_ns - gone->last_ns >= e->config.suspicion_min_ns ||
            e->now_ns - gone->first_ns >= REGOSSIP_DELAY_TIMEOUTS * e->config.suspicion_max_ns);
}

void sl_originators_regossip_departed(struct sl_engine *e, struct sl_items *items)
{
    if (!is_regossip_due(e, &items->gone))
        return;
    items->gone.first_ns = 0;
    for (uint32_t i = 0; i < (items->originator_count + 63) / 64; i++) {
        items->due_count +=
            (uint32_t)__builtin_popcountll(items->gone.bits[i] & ~items->due_originators[i]);
        items->due_originators[i] |= items->gone.bits[i];
        items->gone.bits[i] = 0;
    }
    sl_items_schedule_sweep(e, items);
}

/* Return true, and clear the flag, if this sweep should regossip the originator's items. */
static bool consume_regossip_flag(struct sl_items *items, uint32_t originator_slot)
{
    struct sl_originator *originator = &items->originators[originator_slot];
    if (!originator->needs_regossip ||
        (items->gone.bits[originator_slot / 64] >> originator_slot % 64 & 1) != 0)
        return false;
    originator->needs_regossip = false;
    return true;
}

/*
 * Gossip a departed originator's item again. Prefer the full record, because a HAVE carries only
 * the version and cannot reveal conflicting contents.
 */
static void regossip_item(struct sl_engine *e, struct sl_items *items,
                          const struct sl_item_ref *ref, const struct sl_items_cold *cold)
{
    const bool is_deleted = (ref->stored_word & SL_ITEM_DELETED) != 0;
    const struct sl_originator *originator = &items->originators[ref->originator_slot];
    const bool is_recent =
        !originator->was_quiet &&
        originator->latest - sl_items_coarse_timestamp(ref->stored_word) <= SL_LAST_CHANGES_S;
    if (!is_deleted && sl_rumors_count(&items->rumors) < items->config.max_rumors / REGOSSIP_SHARE)
        sl_updates_forward(e, items, ref, cold->hops, true);
    else if (is_recent && !(is_deleted && cold->has_ttl))
        sl_updates_queue_have(e, items, ref);
}

void sl_originators_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++) {
        struct sl_items *items = sl_items_get_store(e, (enum sl_store_kind)kind);
        if (items == NULL || items->config.sole_originator_id != 0)
            continue;
        if (word == 0) {
            detach_items(e, items, slot);
            continue;
        }
        if (sl_word_is_live(word) && items->originators[slot].is_evicted)
            items->originators[slot].is_evicted = false;
        sl_originators_schedule_sweep(e, items, slot);
        if (kind == SL_STORE_KV && !sl_word_is_live(word))
            record_departure(e, items, slot);
    }
}

/* ---- Sweeping item lists ---- */

static void erase_detached_items(struct sl_engine *e, struct sl_items *items, uint32_t *work_left)
{
    for (; items->detached_head != 0 && *work_left > 0; --*work_left) {
        uint32_t slot = items->detached_head - 1;
        items->detached_head = items->next_by_originator[slot];
        sl_items_erase(e, items, slot);
    }
}

static void unlink_item(struct sl_items *items, struct sl_originator *originator, uint32_t previous,
                        uint32_t slot)
{
    uint32_t *link = previous == 0 ? &originator->first : &items->next_by_originator[previous - 1];
    __atomic_store_n(link, items->next_by_originator[slot], __ATOMIC_RELEASE);
    if (originator->tags_from == slot + 1)
        __atomic_store_n(&originator->tags_from, items->next_by_originator[slot], __ATOMIC_RELEASE);
    if (originator->last == slot + 1)
        originator->last = previous;
    if (items->manifest.next == slot + 1) /* keep the manifest builder's cursor valid */
        items->manifest.next = items->next_by_originator[slot];
    originator->item_count--;
}

/*
 * Remove the item if it is evicted, invalidated, or past retention. Otherwise update SL_ITEM_HIDDEN
 * to match the originator's liveness.
 */
static void sweep_item(struct sl_engine *e, struct sl_items *items, uint32_t slot)
{
    struct sl_originator *originator = &items->originators[items->walk.originator_slot];
    uint64_t id = sl_store_slot_id(&items->store, slot),
             word = sl_store_slot_word(&items->store, slot);
    const struct sl_items_cold *cold = sl_items_cold(items, slot, id, word);
    const struct sl_state_record item = sl_items_to_record(cold, word, e->now_ns);
    const bool is_live = sl_items_is_originator_live(items, items->walk.originator_slot);
    if ((originator->is_evicted && !is_live) || sl_manifest_invalidates_item(items, &item) ||
        sl_items_is_past_retention(items, cold, word, e->now_ns)) {
        originator->digest -= sl_items_item_digest(e, items, cold, word);
        originator->bytes -= sl_items_text_bytes(cold, word);
        originator->live_count -= sl_items_is_live_key(cold, word);
        unlink_item(items, originator, items->walk.previous, slot);
        sl_items_erase(e, items, slot);
        return;
    }
    uint64_t wanted = sl_items_apply_hidden_flag(items, word, is_live);
    if (wanted != word)
        sl_store_set_local_status(&items->store, slot, wanted);
    const struct sl_item_ref ref = {items->walk.originator_slot, slot, wanted};
    if (items->walk.should_regossip && !is_live)
        regossip_item(e, items, &ref, cold);
    items->walk.previous = slot + 1;
}

static void sweep_originator(struct sl_engine *e, struct sl_items *items, uint32_t *work_left)
{
    struct sl_originators_walk *walk = &items->walk;
    for (; *work_left > 0; --*work_left) {
        uint32_t next = walk->previous == 0 ? items->originators[walk->originator_slot].first
                                            : items->next_by_originator[walk->previous - 1];
        if (next == 0) {
            walk->originator_slot = SL_SLOT_NONE;
            return;
        }
        sweep_item(e, items, next - 1);
    }
}

/*
 * Start sweeping the next originator in due_originators. Each empty word of that bitmap costs one
 * unit of the work budget.
 */
static void start_next_originator(struct sl_items *items, uint32_t *work_left)
{
    uint32_t words = (items->originator_count + 63) / 64;
    for (; *work_left > 0; --*work_left) {
        uint32_t at = items->walk.next_word;
        if (items->due_originators[at] == 0) {
            items->walk.next_word = (at + 1) % words;
            continue;
        }
        uint32_t bit = (uint32_t)__builtin_ctzll(items->due_originators[at]);
        items->due_originators[at] &= items->due_originators[at] - 1;
        items->due_count--;
        items->walk.originator_slot = at * 64 + bit;
        items->walk.previous = 0;
        items->walk.should_regossip = consume_regossip_flag(items, items->walk.originator_slot);
        return;
    }
}

bool sl_originators_sweep(struct sl_engine *e, struct sl_items *items, uint32_t *work_left)
{
    erase_detached_items(e, items, work_left);
    while (*work_left > 0 &&
           (items->walk.originator_slot != SL_SLOT_NONE || items->due_count > 0)) {
        if (items->walk.originator_slot == SL_SLOT_NONE)
            start_next_originator(items, work_left);
        else
            sweep_originator(e, items, work_left);
    }
    return sl_originators_any_sweep_pending(items);
}

/* ---- eviction ---- */

/* Minimum interval between eviction scans. */
#define PAUSE_NS SL_SECOND_NS

/* An eviction scan ends once it has marked 1/FREED_SHARE of the store for removal. */
#define FREED_SHARE 16

/* Scanning this many originators for eviction counts as the work of sweeping one item. */
#define ORIGINATORS_PER_ITEM 16

/*
 * Work budget that sl_eviction_start() spends immediately. In a small cluster this finishes the
 * scan, so the failed write can report whether a retry may succeed.
 */
#define IMMEDIATE_WORK 16

void sl_eviction_start(struct sl_engine *e, struct sl_items *item_store)
{
    struct sl_eviction *search = &item_store->eviction;
    bool is_rate_limited = search->started_ns != 0 && e->now_ns - search->started_ns < PAUSE_NS;
    /* Never evict user events, which could then be delivered twice. */
    if (item_store->config.kept_ms != 0 || search->left != 0 || is_rate_limited)
        return;
    search->started_ns = e->now_ns;
    search->left = item_store->originator_count;
    search->freed = 0;
    uint32_t items = IMMEDIATE_WORK;
    (void)sl_eviction_sweep(e, item_store, &items);
    sl_items_schedule_sweep(e, item_store);
}

static void evict_if_departed(struct sl_engine *e, struct sl_items *items, uint32_t originator_slot)
{
    struct sl_originator *originator = &items->originators[originator_slot];
    if (originator->first == 0 || originator->is_evicted ||
        sl_items_is_originator_live(items, originator_slot))
        return;
    items->eviction.freed += originator->item_count;
    originator->is_evicted = true;
    sl_originators_schedule_sweep(e, items, originator_slot);
}

bool sl_eviction_sweep(struct sl_engine *e, struct sl_items *items, uint32_t *work_left)
{
    struct sl_eviction *search = &items->eviction;
    for (; search->left > 0 && *work_left > 0; --*work_left) {
        for (uint32_t i = 0; i < ORIGINATORS_PER_ITEM && search->left > 0; i++, search->left--) {
            evict_if_departed(e, items, search->next_slot);
            search->next_slot = (search->next_slot + 1) % items->originator_count;
        }
        if (search->freed > items->config.max_items / FREED_SHARE)
            search->left = 0;
    }
    return search->left > 0;
}
