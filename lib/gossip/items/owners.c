/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/owners.h"

#include "lib/api/macros.h"
#include "lib/api/soft_state.h"
#include "lib/gossip/items/owned_state.h"

void sl_owners_refuse(struct sl_owned *o, uint32_t owner_slot)
{
    uint32_t *refused = &o->owners[owner_slot].refused;
    __atomic_store_n(refused, *refused + 1, __ATOMIC_RELAXED);
}

uint32_t sl_engine_refused(const struct sl_engine *e, uint64_t owner_id)
{
    uint32_t refused = 0;
    for (int kind = SL_STORE_SOFT; kind < SL_STORE_KINDS; kind++) {
        const struct sl_owned *o = sl_owned_of(e, (enum sl_store_kind)kind);
        uint32_t slot = o == NULL ? SL_SLOT_NONE : sl_owned_owner(o, owner_id);
        if (slot != SL_SLOT_NONE)
            refused += __atomic_load_n(&o->owners[slot].refused, __ATOMIC_RELAXED);
    }
    return refused;
}

void sl_owners_note(struct sl_engine *e, struct sl_owned *o, uint32_t owner_slot)
{
    if (owner_slot == SL_SLOT_NONE || o->owners[owner_slot].first == 0)
        return;
    uint64_t *word = &o->due_owners[owner_slot / 64], bit = 1ull << owner_slot % 64;
    o->due_count += (*word & bit) == 0;
    *word |= bit;
    sl_owned_hasten_sweep(e, o);
}

bool sl_owners_are_due(const struct sl_owned *o)
{
    return o->forgotten != 0 || o->walk.owner_slot != SL_SLOT_NONE || o->due_count > 0;
}

bool sl_owners_is_due(const struct sl_owned *o, uint32_t owner_slot)
{
    bool is_noted = (o->due_owners[owner_slot / 64] >> owner_slot % 64 & 1) != 0;
    return is_noted || o->walk.owner_slot == owner_slot;
}

/* Another member may soon have the slot, so the items go into a list of their own. */
static void part(struct sl_engine *e, struct sl_owned *o, uint32_t owner_slot)
{
    struct sl_owner *owner = &o->owners[owner_slot];
    __atomic_store_n(&owner->refused, 0, __ATOMIC_RELAXED);
    owner->is_evicted = owner->is_recalled = false;
    if (owner->first == 0)
        return;
    __atomic_store_n(&o->next_of_owner[owner->last - 1], o->forgotten, __ATOMIC_RELAXED);
    o->forgotten = owner->first;
    __atomic_store_n(&owner->first, 0, __ATOMIC_RELAXED);
    __atomic_store_n(&owner->tags_from, 0, __ATOMIC_RELAXED);
    owner->last = owner->item_count = owner->live_count = owner->bytes = owner->digest = 0;
    if (o->walk.owner_slot == owner_slot)
        o->walk.owner_slot = SL_SLOT_NONE;
    sl_owned_hasten_sweep(e, o);
}

/* ---- the last changes of gone owners ---- */

/* While deaths go on, the last changes wait for at most this many longest suspicions. */
#define RECALL_SUSPICIONS 4

/* An owner that has long been quiet has no changes that some members lack. */
#define QUIET_S 600

/* Whole records of gone owners are queued only while the rumor queue is less than 1/RECALL_SHARE
 * full. This bounds the traffic after a mass failure, and leaves room for live members' changes. */
#define RECALL_SHARE 4

static void note_gone(struct sl_engine *e, struct sl_owned *o, uint32_t owner_slot)
{
    struct sl_owner *owner = &o->owners[owner_slot];
    if (owner->first == 0)
        return;
    owner->was_quiet = (uint16_t)(e->now_ns / SL_SECOND_NS - owner->second) > QUIET_S;
    owner->is_recalled = true;
    o->gone.bits[owner_slot / 64] |= 1ull << owner_slot % 64;
    o->gone.last_ns = e->now_ns;
    if (o->gone.first_ns == 0)
        o->gone.first_ns = e->now_ns;
}

/* Other members may have died at the same time, and break the ring (ring.h) until that is known. */
static bool is_recall_due(const struct sl_engine *e, const struct sl_gone_owners *gone)
{
    return gone->first_ns != 0 &&
           (e->now_ns - gone->last_ns >= e->config.suspicion_min_ns ||
            e->now_ns - gone->first_ns >= RECALL_SUSPICIONS * e->config.suspicion_max_ns);
}

void sl_owners_recall_gone(struct sl_engine *e, struct sl_owned *o)
{
    if (!is_recall_due(e, &o->gone))
        return;
    o->gone.first_ns = 0;
    for (uint32_t i = 0; i < (o->owner_count + 63) / 64; i++) {
        o->due_count += (uint32_t)__builtin_popcountll(o->gone.bits[i] & ~o->due_owners[i]);
        o->due_owners[i] |= o->gone.bits[i];
        o->gone.bits[i] = 0;
    }
    sl_owned_hasten_sweep(e, o);
}

/* Returns whether the walk that begins now names the owner's last changes. */
static bool take_recall(struct sl_owned *o, uint32_t owner_slot)
{
    struct sl_owner *owner = &o->owners[owner_slot];
    if (!owner->is_recalled || (o->gone.bits[owner_slot / 64] >> owner_slot % 64 & 1) != 0)
        return false;
    owner->is_recalled = false;
    return true;
}

/* A HAVE carries only the version, so it takes the whole record to reveal conflicting contents. */
static void recall_item(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place,
                        const struct sl_owned_cold *cold)
{
    const bool is_deleted = (place->held & SL_ITEM_DELETED) != 0;
    const struct sl_owner *owner = &o->owners[place->owner_slot];
    const bool is_recent =
        !owner->was_quiet && owner->latest - sl_owned_moment(place->held) <= SL_LAST_CHANGES_S;
    if (!is_deleted && sl_rumors_count(&o->rumors) < o->config.max_rumors / RECALL_SHARE)
        sl_news_pass_on(e, o, place, cold->hops, true);
    else if (is_recent && !(is_deleted && cold->has_ttl))
        sl_news_name(e, o, place);
}

void sl_owners_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    for (int kind = SL_STORE_SOFT; kind < SL_STORE_KINDS; kind++) {
        struct sl_owned *o = sl_owned_of(e, (enum sl_store_kind)kind);
        if (o == NULL || o->config.sole_owner_id != 0)
            continue;
        if (word == 0) {
            part(e, o, slot);
            continue;
        }
        sl_owners_note(e, o, slot);
        if (kind == SL_STORE_SOFT && !sl_word_is_live(word))
            note_gone(e, o, slot);
    }
}

/* ---- looking through items ---- */

static void drop_forgotten(struct sl_engine *e, struct sl_owned *o, uint32_t *items)
{
    for (; o->forgotten != 0 && *items > 0; --*items) {
        uint32_t slot = o->forgotten - 1;
        o->forgotten = o->next_of_owner[slot];
        sl_owned_forget(e, o, slot);
    }
}

static void unlink_next(struct sl_owned *o, struct sl_owner *owner, uint32_t previous,
                        uint32_t slot)
{
    uint32_t *link = previous == 0 ? &owner->first : &o->next_of_owner[previous - 1];
    __atomic_store_n(link, o->next_of_owner[slot], __ATOMIC_RELEASE);
    if (owner->tags_from == slot + 1)
        __atomic_store_n(&owner->tags_from, o->next_of_owner[slot], __ATOMIC_RELEASE);
    if (owner->last == slot + 1)
        owner->last = previous;
    if (o->floor.next == slot + 1) /* the raising of a floor walks the same list */
        o->floor.next = o->next_of_owner[slot];
    owner->item_count--;
}

/* Void items are forgotten. Items of a gone owner are hidden, or forgotten to make room. */
static void look_at(struct sl_engine *e, struct sl_owned *o, uint32_t slot)
{
    struct sl_owner *owner = &o->owners[o->walk.owner_slot];
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_owned_cold *cold = sl_owned_cold(o, slot, id, word);
    const struct sl_state_record item = sl_owned_record(cold, word, e->now_ns);
    const bool is_live = sl_owned_owner_lives(o, o->walk.owner_slot);
    if ((owner->is_evicted && !is_live) || sl_manifest_voids(o, &item) ||
        sl_owned_is_over(o, cold, word, e->now_ns)) {
        owner->digest -= sl_owned_digest(e, o, cold, word);
        owner->bytes -= sl_owned_text_bytes(cold, word);
        owner->live_count -= sl_owned_is_live_key(cold, word);
        unlink_next(o, owner, o->walk.previous, slot);
        sl_owned_forget(e, o, slot);
        return;
    }
    uint64_t wanted = sl_owned_word_here(o, word, is_live);
    if (wanted != word)
        sl_store_mark(&o->store, slot, wanted);
    const struct sl_owned_place place = {o->walk.owner_slot, slot, wanted};
    if (o->walk.names && !is_live)
        recall_item(e, o, &place, cold);
    o->walk.previous = slot + 1;
}

static void look_through(struct sl_engine *e, struct sl_owned *o, uint32_t *items)
{
    struct sl_owners_walk *walk = &o->walk;
    for (; *items > 0; --*items) {
        uint32_t next = walk->previous == 0 ? o->owners[walk->owner_slot].first
                                            : o->next_of_owner[walk->previous - 1];
        if (next == 0) {
            o->owners[walk->owner_slot].is_evicted = false;
            walk->owner_slot = SL_SLOT_NONE;
            return;
        }
        look_at(e, o, next - 1);
    }
}

/* Costs an item's share of the step for each 64 owners that are not due. */
static void find_due(struct sl_owned *o, uint32_t *items)
{
    uint32_t words = (o->owner_count + 63) / 64;
    for (; *items > 0; --*items) {
        uint32_t at = o->walk.next_word;
        if (o->due_owners[at] == 0) {
            o->walk.next_word = (at + 1) % words;
            continue;
        }
        uint32_t bit = (uint32_t)__builtin_ctzll(o->due_owners[at]);
        o->due_owners[at] &= o->due_owners[at] - 1;
        o->due_count--;
        o->walk.owner_slot = at * 64 + bit;
        o->walk.previous = 0;
        o->walk.names = take_recall(o, o->walk.owner_slot);
        return;
    }
}

bool sl_owners_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items)
{
    drop_forgotten(e, o, items);
    while (*items > 0 && (o->walk.owner_slot != SL_SLOT_NONE || o->due_count > 0)) {
        if (o->walk.owner_slot == SL_SLOT_NONE)
            find_due(o, items);
        else
            look_through(e, o, items);
    }
    return sl_owners_are_due(o);
}

/* ---- eviction ---- */

/* A search that found nobody is not worth repeating at once. */
#define PAUSE_NS SL_SECOND_NS

/* A search ends once it has freed 1/FREED_SHARE of the store. */
#define FREED_SHARE 16

/* Checking this many owners costs as much as one item. */
#define OWNERS_PER_ITEM 16

/* The work, in items, that a search may do at once, so that a node of a small cluster knows without
 * delay whether to try again. */
#define AT_ONCE 16

void sl_eviction_begin(struct sl_engine *e, struct sl_owned *o)
{
    struct sl_eviction *search = &o->eviction;
    bool is_soon = search->begun_ns != 0 && e->now_ns - search->begun_ns < PAUSE_NS;
    /* Events that were forgotten too early would be reported again. */
    if (o->config.kept_ms != 0 || search->left != 0 || is_soon)
        return;
    search->begun_ns = e->now_ns;
    search->left = o->owner_count;
    search->freed = 0;
    uint32_t items = AT_ONCE;
    (void)sl_eviction_sweep(e, o, &items);
    sl_owned_hasten_sweep(e, o);
}

static void consider_eviction(struct sl_engine *e, struct sl_owned *o, uint32_t owner_slot)
{
    struct sl_owner *owner = &o->owners[owner_slot];
    if (owner->first == 0 || owner->is_evicted || sl_owned_owner_lives(o, owner_slot))
        return;
    o->eviction.freed += owner->item_count;
    owner->is_evicted = true;
    sl_owners_note(e, o, owner_slot);
}

bool sl_eviction_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items)
{
    struct sl_eviction *search = &o->eviction;
    for (; search->left > 0 && *items > 0; --*items) {
        for (uint32_t i = 0; i < OWNERS_PER_ITEM && search->left > 0; i++, search->left--) {
            consider_eviction(e, o, search->next_slot);
            search->next_slot = (search->next_slot + 1) % o->owner_count;
        }
        if (search->freed > o->config.max_items / FREED_SHARE)
            search->left = 0;
    }
    return search->left > 0;
}
