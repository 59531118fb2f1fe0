/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The view: this node's member table. It is built on a store; see lib/store/table/store.h for
 * memory use and threading. In addition to a member's state word and cold record, it tracks whether
 * the member's address is validated and whether an operator removed the member.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/grace_period.h"
#include "lib/base/hash.h"
#include "lib/host/word.h"
#include "lib/store/table/store.h"
#include "lib/store/view/cold.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

/*
 * Look up a cold record in storage that several views share, which saves memory in the simulator.
 * The record must exist for as long as any view contains the member.
 */
typedef const struct sl_cold *(*sl_cold_find_fn)(void *host, uint64_t id);

struct sl_view_config {
    struct sl_cluster cluster;
    uint32_t max_members; /* capacity, including DEAD and LEFT members */
    /*
     * Hash table load factor, 5 to 95. Real nodes use 35, or 65 above SL_LARGE_TABLE_MEMBERS. The
     * simulator uses denser tables.
     */
    uint32_t load_percent;
    uint32_t member_record_bytes; /* average pool space per cold record; must not be 0 */
    bool keeps_signatures;        /* allow SL_COLD_SIGNED_BYTES more per record */
    bool has_two_planes;          /* track address validation per plane */
    sl_retire_fn retire;
    void *retire_host;
    /*
     * If set, the view stores no cold records and calls this instead. It then ignores
     * member_record_bytes, and only the engine thread may read cold records and ranges.
     */
    sl_cold_find_fn shared_cold;
    void *shared_cold_host;
    struct sl_arena *array_arena; /* arena for the arrays, or NULL to use the main arena */
};

/*
 * Totals that the engine publishes for the workers. Each field is stored separately with relaxed
 * ordering, so readers must tolerate an inconsistent snapshot.
 */
struct sl_view_summary {
    uint64_t view_hash;          /* sum of item hashes of live members, this node included */
    uint64_t authority_revision; /* highest policy record revision, or 0 if there is none */
    uint64_t self_word;
    uint32_t unsettled;
    uint32_t live_count;         /* ALIVE and SUSPECT members, this node included */
    uint32_t member_count;       /* slots in use */
    uint32_t count_by_status[4]; /* slots in use, by enum sl_status */
    uint32_t removed_count;      /* LEFT members that an operator removed */
    /* Set once any member has been seen without an address of that family. */
    bool some_lack_v4, some_lack_v6;
};

struct sl_view; /* opaque, in the arena */

/* ---- Setup ---- */

/* Allocate a view. Returns NULL during a sizing dry run or if the arena is too small. */
struct sl_view *sl_view_create(struct sl_arena *arena, const struct sl_view_config *config);

/*
 * Finish cloning `from` into a new view, after the caller has copied its array arena. Both must
 * have the same configuration and use shared_cold, and `from` must never have erased a member.
 */
void sl_view_finish_clone(struct sl_view *view, const struct sl_view *from);

/* ---- readers: any thread inside a read-side critical section ---- */

/* Return the view's store. The cast is valid because the store is the view's first field. */
static inline const struct sl_store *sl_view_get_store(const struct sl_view *view)
{
    return (const struct sl_store *)(const void *)view;
}

/* Return a member's state word, or 0 if the member is unknown. */
static inline uint64_t sl_view_word(const struct sl_view *view, uint64_t id)
{
    return sl_hashtable_word(&sl_view_get_store(view)->table, id);
}

/* Return whether the table is large enough for prefetching to pay off. The result is constant. */
static inline bool sl_view_exceeds_cache(const struct sl_view *view)
{
    return sl_hashtable_exceeds_cache(&sl_view_get_store(view)->table);
}

/*
 * Try the fast path of sl_view_word(). On a miss, prefetch the next cache line and return false;
 * the caller should do other work and then call sl_view_word().
 */
static inline bool sl_view_word_or_prefetch(const struct sl_view *view, uint64_t id, uint64_t *word)
{
    const struct sl_hashtable *table = &sl_view_get_store(view)->table;
    if (__builtin_expect(sl_hashtable_lookup_fast(table, id, word), 1))
        return true;
    sl_hashtable_prefetch_next_line(table, id);
    return false;
}

/* Prefetch a member's hash table entry, for bulk lookups. */
static inline void sl_view_prefetch(const struct sl_view *view, uint64_t id)
{
    sl_hashtable_prefetch(&sl_view_get_store(view)->table, id);
}

/* Prefetch the view's table descriptor, totals, and summary. */
void sl_view_prefetch_head(const struct sl_view *view);

/* Return a member's slot, or SL_SLOT_NONE. If `word` is not NULL, also return the state word. */
static inline uint32_t sl_view_find(const struct sl_view *view, uint64_t id, uint64_t *word)
{
    return sl_store_find(sl_view_get_store(view), id, word);
}

/* Return the record with a member's name, zone, and addresses, or NULL if the slot is free. */
const struct sl_cold *sl_view_cold_record(const struct sl_view *view, uint32_t slot);

struct sl_view_item {
    uint64_t id, word;
    uint32_t slot;
    bool removed;               /* LEFT because an operator removed it */
    const struct sl_cold *cold; /* never NULL */
};

/* Iterator over the members in an ID range, in ascending order. See struct sl_store_range. */
struct sl_view_range {
    struct sl_store_range items;
};

void sl_view_range_begin(struct sl_view_range *range, const struct sl_view *view, uint64_t first_id,
                         uint64_t last_id);
bool sl_view_range_next(struct sl_view_range *range, struct sl_view_item *out);

/*
 * Encode as many members of first_id..*last_id as fit, in ID order, and set *last_id to the last ID
 * covered. Suspects are written as ALIVE. `self_id` is named as the accuser of dead and removed
 * members. Returns the number of bytes written.
 */
uint32_t sl_view_write_range(const struct sl_view *view, uint64_t first_id, uint64_t *last_id,
                             uint64_t self_id, uint8_t *out, uint32_t capacity);

/**
 * Write the identity of a dead or removed member, for a node that never knew it.
 *
 * @return
 *   Bytes written, or 0 if the member is unknown, is live, has left by itself, or does not fit.
 */
uint32_t sl_view_write_dead_claim(const struct sl_view *view, uint64_t id, uint8_t *out,
                                  uint32_t capacity);

/*
 * Return whether the member's current address in at least one plane is validated, normally by a
 * reply to this node. Read the cold record before calling this: the writer clears the flag before
 * it publishes a new address.
 */
bool sl_view_is_validated(const struct sl_view *view, uint32_t slot);
/* Like sl_view_is_validated(), for one specific plane. The view must have that plane. */
bool sl_view_is_validated_in_plane(const struct sl_view *view, uint32_t slot, uint32_t plane);

/* Return whether an operator removed the member. Meaningful only if its status is LEFT. */
bool sl_view_is_removed(const struct sl_view *view, uint32_t slot);

/* Suppress g++'s -Wshadow warning about a function that has the same name as a struct. */
#ifdef __cplusplus
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wshadow"
#endif
const struct sl_view_summary *sl_view_summary(const struct sl_view *view);
#ifdef __cplusplus
#pragma GCC diagnostic pop
#endif

/* ---- the writer: the engine's thread only ---- */

/*
 * Add a member that is not in the view. Returns 0 and sets *slot, or returns an error from
 * sl_store_reserve().
 */
int sl_view_add(struct sl_view *view, uint64_t id, uint64_t word,
                const struct sl_identity *identity, uint32_t *slot);

/* Set a member's state word, which must be greater than the current one, and update the summary. */
void sl_view_advance_word(struct sl_view *view, uint32_t slot, uint64_t word);

/*
 * Like sl_view_advance_word(), for a member that an operator removed. `word` must have status LEFT.
 * It may equal the stored state word if the member has already left.
 */
void sl_view_mark_removed(struct sl_view *view, uint32_t slot, uint64_t word);

/*
 * Replace a member's stored identity (name, zone, addresses, and extension fields) if it differs.
 * An address change clears that plane's validation. Does nothing if the view uses shared_cold.
 * Returns 0 or -ENOBUFS.
 */
int sl_view_set_identity(struct sl_view *view, uint32_t slot, const struct sl_identity *identity);

/* Return the size of a member's cold record, or 0 if records are shared. */
uint32_t sl_view_cold_bytes(const struct sl_view *view, uint32_t slot);

/* Return whether retired slots or records are waiting to be reclaimed. */
bool sl_view_has_pending_reclaim(const struct sl_view *view);

/* Mark a member's address in a plane as validated, until it changes or the member is erased. */
void sl_view_mark_validated_in_plane(struct sl_view *view, uint32_t slot, uint32_t plane);
/* Mark a member's addresses in all planes as validated. */
void sl_view_mark_validated(struct sl_view *view, uint32_t slot);

/* Erase a member. Its slot becomes reusable after a grace period. */
void sl_view_erase(struct sl_view *view, uint32_t slot);

/* Return whether `slot` (below max_members) holds this ID and, if so, set *word. */
static inline bool sl_view_slot_has_id(const struct sl_view *view, uint32_t slot, uint64_t id,
                                       uint64_t *word)
{
    return sl_store_slot_has_id(sl_view_get_store(view), slot, id, word);
}

/* Return the state word or the ID in a slot (below max_members), or 0 if the slot is free. */
static inline uint64_t sl_view_slot_word(const struct sl_view *view, uint32_t slot)
{
    return sl_store_slot_word(sl_view_get_store(view), slot);
}
static inline uint64_t sl_view_slot_id(const struct sl_view *view, uint32_t slot)
{
    return sl_store_slot_id(sl_view_get_store(view), slot);
}

/* Runs sl_store_reclaim() on the view's store. */
bool sl_view_reclaim(struct sl_view *view, uint32_t max_records);

/*
 * Return the summary so that the engine can update authority_revision, unsettled, and self_word,
 * using relaxed atomic stores.
 */
struct sl_view_summary *sl_view_summary_mutable(struct sl_view *view);

/* Return whether the identity's addresses differ from those stored for this slot. */
bool sl_view_address_differs(const struct sl_view *view, uint32_t slot,
                             const struct sl_identity *identity);

__END_DECLS
