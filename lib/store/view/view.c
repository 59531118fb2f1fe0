/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/view.h"

#include <errno.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/store/view/cold_claim.h"
#include "lib/store/view/outdated.h"
#include "lib/store/view/view_private.h"
#include "lib/wire/record_prefix.h"

/* ---- Lookups (lock-free, any thread) ---- */

void sl_view_prefetch_head(const struct sl_view *view)
{
    __builtin_prefetch(&view->store.table);
    __builtin_prefetch(&view->store.totals);
    __builtin_prefetch(&view->summary);
}

const struct sl_cold *sl_view_cold_record(const struct sl_view *view, uint32_t slot)
{
    if (view->shared_cold == NULL)
        return sl_store_cold_record(&view->store, slot);
    uint64_t id = slot < view->store.config.max_items ? sl_view_slot_id(view, slot) : 0;
    return id == 0 ? NULL : view->shared_cold(view->shared_cold_host, id);
}

static bool test_bit(const uint64_t *bits, uint32_t slot)
{
    return (__atomic_load_n(&bits[slot / 64], __ATOMIC_RELAXED) >> slot % 64 & 1) != 0;
}

bool sl_view_is_validated(const struct sl_view *view, uint32_t slot)
{
    return test_bit(view->validated, slot);
}

bool sl_view_is_validated_in_plane(const struct sl_view *view, uint32_t slot, uint32_t plane)
{
    return test_bit(view->validated_in[plane], slot);
}

bool sl_view_is_removed(const struct sl_view *view, uint32_t slot)
{
    return test_bit(view->removed, slot);
}

const struct sl_view_summary *sl_view_summary(const struct sl_view *view)
{
    return &view->summary;
}

/* ---- reading ranges ---- */

void sl_view_range_begin(struct sl_view_range *range, const struct sl_view *view, uint64_t first_id,
                         uint64_t last_id)
{
    sl_store_range_begin(&range->items, &view->store, first_id, last_id);
}

bool sl_view_range_next(struct sl_view_range *range, struct sl_view_item *out)
{
    const struct sl_view *view = (const struct sl_view *)(const void *)range->items.store;
    struct sl_item item;
    if (!sl_store_range_next(&range->items, &item))
        return false;
    *out = (struct sl_view_item){
        .id = item.id,
        .word = item.word,
        .slot = item.slot,
        .removed = sl_word_status(item.word) == SL_LEFT && sl_view_is_removed(view, item.slot),
        .cold = item.cold != NULL ? item.cold : sl_view_cold_record(view, item.slot),
    };
    return true;
}

/* ---- Encoding members as wire records ---- */

/*
 * Mark the ALIVE record that was written from `cold` if it is outdated. A signed record needs no
 * mark, because it keeps the state word that was signed.
 */
static void mark_if_outdated(const struct sl_view *view, uint32_t slot, uint64_t word,
                             const struct sl_cold *cold, uint8_t *record, uint32_t bytes)
{
    if (sl_word_status(word) == SL_ALIVE || bytes == 0 || cold->tail_bytes != 0)
        return;
    /* The engine may have replaced the claim and cleared the flag since `cold` was read. */
    if (sl_view_is_claim_outdated(view, slot, word) || cold != sl_view_cold_record(view, slot))
        record[SL_RECORD_AT_HAS_LEFT] |= SL_RECORD_MARK_OUTDATED;
}

static uint32_t write_tombstone(const struct sl_view *view, const struct sl_item *item,
                                uint64_t self_id, uint8_t *out, uint32_t capacity)
{
    if (sl_word_status(item->word) == SL_LEFT && !sl_view_is_removed(view, item->slot)) {
        const struct sl_cold *cold =
            item->cold != NULL ? item->cold : sl_view_cold_record(view, item->slot);
        return sl_cold_write_left(cold, out, capacity, item->id, item->word);
    }
    return sl_record_write_accusation(out, capacity, item->id, item->word, self_id);
}

static inline uint32_t write_member(const struct sl_view *view, const struct sl_item *item,
                                    uint64_t self_id, uint8_t *out, uint32_t capacity)
{
    if (!sl_word_is_live(item->word))
        return write_tombstone(view, item, self_id, out, capacity);
    const struct sl_cold *cold =
        item->cold != NULL ? item->cold : sl_view_cold_record(view, item->slot);
    const uint32_t bytes = sl_cold_write_claim(cold, out, capacity, item->id, item->word);
    mark_if_outdated(view, item->slot, item->word, cold, out, bytes);
    return bytes;
}

/* Encode a member for anti-entropy (sl_kind.write). A suspected member is written as ALIVE. */
static uint32_t write_item(const struct sl_store *store, const struct sl_item *item,
                           uint64_t self_id, uint64_t now_ns, uint8_t *out, uint32_t capacity)
{
    (void)now_ns;
    return write_member((const struct sl_view *)(const void *)store, item, self_id, out, capacity);
}

/*
 * Maximum number of suspects at which is_withheld_from_sync() still omits any from anti-entropy.
 * Above it, all are sent, so that other nodes share the probing: one node can declare only about 20
 * members dead per second, and an adversary can inject thousands.
 */
#define WITHHELD_SUSPECTS_MAX 256

/*
 * Omit suspected members that have never replied to this node from anti-entropy. Nodes that joined
 * after a member died have no tombstone for it, and would otherwise propagate it faster than they
 * detect its failure. A live member is still propagated by the nodes that it has replied to.
 */
static bool is_withheld_from_sync(const struct sl_store *store, const struct sl_item *item)
{
    const struct sl_view *view = (const struct sl_view *)(const void *)store;
    return sl_word_status(item->word) == SL_SUSPECT && !sl_view_is_validated(view, item->slot) &&
           __atomic_load_n(&view->summary.count_by_status[SL_SUSPECT], __ATOMIC_RELAXED) <=
               WITHHELD_SUSPECTS_MAX;
}

static uint32_t write_departed_identity(const struct sl_view *view, const struct sl_item *item,
                                        uint8_t *out, uint32_t capacity)
{
    const struct sl_cold *cold =
        item->cold != NULL ? item->cold : sl_view_cold_record(view, item->slot);
    const struct sl_identity identity = sl_cold_identity(cold);
    const uint32_t bytes = sl_record_write_departed(out, capacity, item->id, item->word, &identity);
    mark_if_outdated(view, item->slot, item->word, cold, out, bytes);
    return bytes;
}

uint32_t sl_view_write_dead_claim(const struct sl_view *view, uint64_t id, uint8_t *out,
                                  uint32_t capacity)
{
    struct sl_view_range range;
    struct sl_view_item item;
    sl_view_range_begin(&range, view, id, id);
    if (!sl_view_range_next(&range, &item) ||
        (sl_word_status(item.word) != SL_DEAD && !item.removed))
        return 0;
    const struct sl_identity identity = sl_cold_identity(item.cold);
    const struct sl_signed *last = &identity.signed_last;
    /*
     * For a signed member, start from the state word that it signed, which may have status LEFT, so
     * that the receiver can verify the signature.
     */
    uint64_t word = last->tail_bytes != 0 ? last->word : sl_word_with_status(item.word, SL_ALIVE);
    if (sl_word_is_live(word))
        word = sl_word_with_status(word, SL_DEAD);
    const uint32_t bytes = sl_record_write_departed(out, capacity, id, word, &identity);
    mark_if_outdated(view, item.slot, item.word, item.cold, out, bytes);
    return bytes;
}

uint32_t sl_view_write_range(const struct sl_view *view, uint64_t first_id, uint64_t *last_id,
                             uint64_t self_id, uint8_t *out, uint32_t capacity)
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t at = 0;
    sl_store_range_begin(&range, &view->store, first_id, *last_id);
    while (sl_store_range_next(&range, &item)) {
        uint32_t bytes = write_member(view, &item, self_id, out + at, capacity - at);
        if (bytes == 0) {
            *last_id = item.id - 1;
            break;
        }
        at += bytes;
        /* A node that requests a single member may not know it, so include the identity. */
        if (first_id == *last_id && out[0] == SL_RECORD_LEFT)
            at += write_departed_identity(view, &item, out + at, capacity - at);
    }
    return at;
}

/* ---- Store callbacks ---- */

static_assert(offsetof(struct sl_view, store) == 0, "sl_view_get_store() relies on it");

static size_t cold_bytes(const void *cold)
{
    return sl_cold_record_bytes(cold);
}

static uint64_t hash_claim(const struct sl_cluster *cluster, const void *cold)
{
    const struct sl_identity identity = sl_cold_identity(cold);
    return sl_claim_content_hash(cluster, &identity);
}

/*
 * Store operations for members. The SL_DEAD bit identifies all tombstones, because status LEFT has
 * it set too.
 */
static const struct sl_kind members = {
    .tombstone_bits = SL_DEAD,
    .status_bits = 2,
    .cold_bytes = cold_bytes,
    .write = write_item,
    .is_withheld = is_withheld_from_sync,
};

/* ---- Setup ---- */

struct sl_view *sl_view_create(struct sl_arena *arena, const struct sl_view_config *config)
{
    struct sl_store_config store_config = {
        .kind = &members,
        .cluster = config->cluster,
        .max_items = config->max_members,
        .load_percent = config->load_percent,
        .cold_bytes_mean = config->shared_cold == NULL ? config->member_record_bytes : 0,
        .cold_bytes_max = config->keeps_signatures ? SL_COLD_BYTES_MAX + SL_COLD_SIGNED_BYTES : 0,
        .retire = config->retire,
        .retire_host = config->retire_host,
        .hash_content = hash_claim,
    };
    struct sl_view dry, *view = sl_arena_alloc(arena, 1, sizeof(*view));
    struct sl_view *v = view != NULL ? view : &dry;
    struct sl_arena *arrays = config->array_arena != NULL ? config->array_arena : arena;
    bool ok = sl_store_create(&v->store, arrays, &store_config);
    v->validated = sl_arena_alloc(arrays, (config->max_members + 63) / 64, sizeof(*v->validated));
    v->validated_in[0] = v->validated;
    for (uint32_t plane = 0; config->has_two_planes && plane < SL_PLANES; plane++)
        v->validated_in[plane] =
            sl_arena_alloc(arrays, (config->max_members + 63) / 64, sizeof(*v->validated));
    v->removed = sl_arena_alloc(arrays, (config->max_members + 63) / 64, sizeof(*v->removed));
    v->outdated = sl_arena_alloc(arrays, (config->max_members + 63) / 64, sizeof(*v->outdated));
    v->rtts = sl_arena_alloc(arrays, config->max_members, sizeof(*v->rtts));
    v->shared_cold = config->shared_cold;
    v->shared_cold_host = config->shared_cold_host;
    ok &= v->validated != NULL && v->removed != NULL && v->outdated != NULL;
    return ok && v->rtts != NULL ? view : NULL;
}

/* Copy the store's hash and member counts into the summary that workers read. */
static void publish_totals(struct sl_view *view)
{
    const struct sl_store_totals *totals = &view->store.totals;
    struct sl_view_summary *s = &view->summary;
    __atomic_store_n(&s->view_hash, totals->hash, __ATOMIC_RELAXED);
    __atomic_store_n(&s->live_count, totals->live_count, __ATOMIC_RELAXED);
    __atomic_store_n(&s->member_count, totals->item_count, __ATOMIC_RELAXED);
}

void sl_view_finish_clone(struct sl_view *view, const struct sl_view *from)
{
    sl_store_finish_clone(&view->store, &from->store);
    publish_totals(view);
    memcpy(view->summary.count_by_status, from->summary.count_by_status,
           sizeof(view->summary.count_by_status));
    view->summary.some_lack_v4 = from->summary.some_lack_v4;
    view->summary.some_lack_v6 = from->summary.some_lack_v6;
}

/* ---- maintenance ---- */

bool sl_view_reclaim(struct sl_view *view, uint32_t max_records)
{
    return sl_store_reclaim(&view->store, max_records);
}

bool sl_view_has_pending_reclaim(const struct sl_view *view)
{
    return sl_retired_has_pending(&view->store.retired);
}

/* ---- the writer ---- */

static void adjust_status_count(struct sl_view *view, uint64_t word, uint32_t change)
{
    uint32_t *count = &view->summary.count_by_status[sl_word_status(word)];
    __atomic_store_n(count, *count + change, __ATOMIC_RELAXED);
}

static void advance_word(struct sl_view *view, uint32_t slot, uint64_t stored, uint64_t word)
{
    if (sl_word_status(word) != SL_ALIVE)
        sl_view_set_claim_outdated(view, slot,
                                   sl_word_incarnation(word) != sl_word_incarnation(stored) ||
                                       sl_view_is_claim_outdated(view, slot, stored));
    sl_store_advance_word(&view->store, slot, word);
    if (sl_word_status(stored) != sl_word_status(word)) {
        adjust_status_count(view, stored, UINT32_MAX);
        adjust_status_count(view, word, 1);
    }
    publish_totals(view);
}

/*
 * Record in the summary whether a member lacks IPv4 or IPv6. Call this before the identity becomes
 * visible to readers.
 */
static void record_address_families(struct sl_view *view, const struct sl_identity *identity)
{
    if (!sl_endpoint_is_set(&identity->v4))
        __atomic_store_n(&view->summary.some_lack_v4, true, __ATOMIC_RELAXED);
    if (!sl_endpoint_is_set(&identity->v6))
        __atomic_store_n(&view->summary.some_lack_v6, true, __ATOMIC_RELAXED);
}

static bool key_differs(const struct sl_identity *identity, const uint8_t *old_key)
{
    if (identity->signed_last.tail_bytes == 0)
        return old_key != NULL;
    return old_key == NULL || memcmp(old_key, identity->signed_last.tail, SL_PUBLIC_KEY_BYTES) != 0;
}

/* Log that a member's public key has changed. Call this after the new key is visible to readers. */
static void log_key_change(struct sl_key_log *log, uint32_t slot)
{
    __atomic_store_n(&log->slots[log->count % SL_KEY_LOG_SIZE], slot, __ATOMIC_RELAXED);
    __atomic_store_n(&log->count, log->count + 1, __ATOMIC_RELEASE);
}

int sl_view_add(struct sl_view *view, uint64_t id, uint64_t word,
                const struct sl_identity *identity, uint32_t *slot)
{
    bool is_shared = view->shared_cold != NULL;
    struct sl_store_reservation reservation;
    int error =
        sl_store_reserve(&view->store, id, is_shared ? 0 : sl_cold_bytes(identity), &reservation);
    if (error)
        return error;
    if (!is_shared)
        sl_cold_write(sl_cold_pool_ptr(&view->store.pool, reservation.cold), id, identity);
    if (identity != NULL) /* the identity may be NULL if the view uses shared_cold */
        record_address_families(view, identity);
    sl_store_add(&view->store, &reservation, id, word);
    adjust_status_count(view, word, 1);
    publish_totals(view);
    /* Log a new member too, because it may have had another key before it was reaped. */
    if (!is_shared)
        log_key_change(&view->key_log, reservation.slot);
    *slot = reservation.slot;
    return 0;
}

static uint64_t get_state_word(const struct sl_view *view, uint32_t slot)
{
    const struct sl_cell *cell = sl_hashtable_cell(&view->store.table, slot);
    SL_ASSERT(cell != NULL);
    return cell->word;
}

static void set_bit(uint64_t *bits, uint32_t slot, bool is_set)
{
    uint64_t *word = &bits[slot / 64], bit = 1ull << slot % 64;
    __atomic_store_n(word, is_set ? *word | bit : *word & ~bit, __ATOMIC_RELAXED);
}

static bool is_removed(const struct sl_view *view, uint32_t slot, uint64_t word)
{
    return sl_word_status(word) == SL_LEFT && sl_view_is_removed(view, slot);
}

static void adjust_removed_count(struct sl_view *view, bool before, bool after)
{
    uint32_t *count = &view->summary.removed_count;
    if (before != after)
        __atomic_store_n(count, *count + (after ? 1u : UINT32_MAX), __ATOMIC_RELAXED);
}

void sl_view_mark_removed(struct sl_view *view, uint32_t slot, uint64_t word)
{
    uint64_t stored = get_state_word(view, slot);
    SL_ASSERT(word >= stored && sl_word_status(word) == SL_LEFT);
    adjust_removed_count(view, is_removed(view, slot, stored), true);
    set_bit(view->removed, slot, true);
    if (word > stored)
        advance_word(view, slot, stored, word);
}

void sl_view_advance_word(struct sl_view *view, uint32_t slot, uint64_t word)
{
    uint64_t stored = get_state_word(view, slot);
    adjust_removed_count(view, is_removed(view, slot, stored), false);
    if (sl_word_status(word) == SL_LEFT)
        set_bit(view->removed, slot, false);
    advance_word(view, slot, stored, word);
}

uint32_t sl_view_cold_bytes(const struct sl_view *view, uint32_t slot)
{
    return view->shared_cold != NULL ? 0 : (uint32_t)cold_bytes(sl_view_cold_record(view, slot));
}

void sl_view_mark_validated_in_plane(struct sl_view *view, uint32_t slot, uint32_t plane)
{
    SL_ASSERT(get_state_word(view, slot) != 0);
    /* The bit is usually set already, so avoid writing to a cache line that workers read. */
    if (sl_view_is_validated_in_plane(view, slot, plane))
        return;
    set_bit(view->validated_in[plane], slot, true);
    set_bit(view->validated, slot, true);
}

static uint32_t plane_count(const struct sl_view *view)
{
    return view->validated_in[1] != NULL ? SL_PLANES : 1;
}

void sl_view_mark_validated(struct sl_view *view, uint32_t slot)
{
    for (uint32_t plane = 0; plane < plane_count(view); plane++)
        sl_view_mark_validated_in_plane(view, slot, plane);
}

static void clear_validation(struct sl_view *view, uint32_t slot, uint32_t plane)
{
    const bool other_is_validated =
        plane_count(view) > 1 && sl_view_is_validated_in_plane(view, slot, plane ^ 1);
    set_bit(view->validated, slot, other_is_validated);
    set_bit(view->validated_in[plane], slot, false);
    __atomic_store_n(&view->rtts[slot], 0, __ATOMIC_RELAXED); /* it belongs to the old address */
}

static bool address_differs(const struct sl_cold *stored, const struct sl_identity *identity,
                            uint32_t plane)
{
    if (plane != 0) {
        const struct sl_endpoint before = sl_cold_second_endpoint(stored);
        const struct sl_endpoint now =
            sl_fields_second_endpoint(identity->fields, identity->fields_bytes);
        return !sl_endpoint_equal(&before, &now);
    }
    struct sl_identity before = sl_cold_identity(stored);
    return !sl_endpoint_equal(&before.v4, &identity->v4) ||
           !sl_endpoint_equal(&before.v6, &identity->v6);
}

bool sl_view_address_differs(const struct sl_view *view, uint32_t slot,
                             const struct sl_identity *identity)
{
    const struct sl_cold *stored = sl_view_cold_record(view, slot);
    return address_differs(stored, identity, 0) || address_differs(stored, identity, 1);
}

int sl_view_set_identity(struct sl_view *view, uint32_t slot, const struct sl_identity *identity)
{
    if (view->shared_cold != NULL)
        return 0;
    const struct sl_cold *stored = sl_view_cold_record(view, slot);
    SL_ASSERT(stored != NULL);
    if (sl_cold_equal(stored, identity) && sl_cold_signature_equal(stored, &identity->signed_last))
        return 0;
    uint32_t reference = sl_store_cold_alloc(&view->store, sl_cold_bytes(identity));
    if (reference == 0)
        return -ENOBUFS;
    sl_cold_write(sl_cold_pool_ptr(&view->store.pool, reference), stored->id, identity);
    for (uint32_t plane = 0; plane < plane_count(view); plane++) {
        if (address_differs(stored, identity, plane))
            clear_validation(view, slot, plane);
    }
    record_address_families(view, identity);
    const bool has_key_changed = key_differs(identity, sl_cold_public_key(stored));
    sl_store_cold_replace(&view->store, slot, reference);
    if (has_key_changed)
        log_key_change(&view->key_log, slot);
    publish_totals(view);
    return 0;
}

void sl_view_erase(struct sl_view *view, uint32_t slot)
{
    uint64_t word = get_state_word(view, slot);
    for (uint32_t plane = 0; plane < plane_count(view); plane++)
        clear_validation(view, slot, plane);
    adjust_removed_count(view, is_removed(view, slot, word), false);
    set_bit(view->removed, slot, false);
    sl_store_erase(&view->store, slot);
    sl_view_set_claim_outdated(view, slot, false);
    adjust_status_count(view, word, UINT32_MAX);
    publish_totals(view);
}

struct sl_view_summary *sl_view_summary_mutable(struct sl_view *view)
{
    return &view->summary;
}
