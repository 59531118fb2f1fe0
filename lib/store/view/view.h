/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The member table: what one node knows about every other. Members are the first kind of item in a
 * store (lib/store/table/store.h), which explains memory and threads. Beside a member's word and
 * cold record the view holds two bits: validated, and removed by an operator.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/grace_period.h"
#include "lib/api/word.h"
#include "lib/base/hash.h"
#include "lib/store/table/store.h"
#include "lib/store/view/cold.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

/* Finds a member's cold record in a store that many views share (a simulator does this to save
 * memory). The store must know an id for as long as any view holds it. */
typedef const struct sl_cold *(*sl_cold_find_fn)(void *host, uint64_t id);

struct sl_view_config {
    struct sl_cluster cluster;
    uint32_t max_members;  /* slots; live, dead and left members together */
    uint32_t load_percent; /* 5..95: cells = max_members * 100 / load_percent; on the wire 35, or
                              65 past SL_MEMBERS_MANY; denser in a simulator */
    uint32_t member_record_bytes; /* mean room for cold records, in bytes; not 0 */
    bool keeps_signatures;        /* its cold records may be longer by SL_COLD_SIGNED_BYTES */
    bool has_two_planes;          /* it holds for each plane whether a member is validated there */
    sl_retire_fn retire;
    void *retire_host;
    sl_cold_find_fn shared_cold; /* NULL: the view keeps its own records. Else it calls this,
                                    ignores member_record_bytes and the identities given to it,
                                    and only the engine's thread may read cold records and ranges */
    void *shared_cold_host;
    struct sl_arena *array_arena; /* holds the arrays; NULL: the main arena */
};

/* What the engine publishes for the fast path besides members: single fields, each written by the
   engine alone with relaxed stores and read by workers. A worker may see a mix of two steps: every
   use tolerates it. */
struct sl_view_summary {
    uint64_t view_hash;          /* sum of item hashes of live members, this node included */
    uint64_t authority_revision; /* greatest of the hard facts held; 0: there are none */
    uint64_t self_word;
    uint32_t unsettled;
    uint32_t live_count;         /* ALIVE and SUSPECT members, this node included */
    uint32_t member_count;       /* slots in use */
    uint32_t count_by_status[4]; /* slots in use, by enum sl_status */
    uint32_t removed_count;      /* removed members, among those that are LEFT */
    bool some_lack_v4,
        some_lack_v6; /* some member, now or earlier, had no address of that family */
};

struct sl_view; /* opaque, in the arena */

/* ---- set-up ---- */

/* Carves a view out of the arena. Returns NULL if the arena is dry or too small. */
struct sl_view *sl_view_create(struct sl_arena *arena, const struct sl_view_config *config);

/* Makes a fresh view hold the members of `from`, which has the same configuration and never forgot
   a member. Both use a shared store for cold records. The fresh view's array arena must hold a copy
   of the other's. */
void sl_view_adopt(struct sl_view *view, const struct sl_view *from);

/* ---- readers: any thread inside a read-side critical section ---- */

/* A view begins with its store. */
static inline const struct sl_store *sl_view_store(const struct sl_view *view)
{
    return (const struct sl_store *)(const void *)view;
}

/* The word held for id; 0 if it is not known. The stale filter needs nothing else. */
static inline uint64_t sl_view_word(const struct sl_view *view, uint64_t id)
{
    return sl_table_word(&sl_view_store(view)->table, id);
}

/* The table is so large that prefetching look-ups pays. Constant. */
static inline bool sl_view_is_far(const struct sl_view *view)
{
    return sl_table_is_far(&sl_view_store(view)->table);
}

/* sl_view_word() for callers with other work to do meanwhile. false: the memory is now being
   loaded; call sl_view_word() later. */
static inline bool sl_view_word_or_prefetch(const struct sl_view *view, uint64_t id, uint64_t *word)
{
    const struct sl_table *table = &sl_view_store(view)->table;
    if (__builtin_expect(sl_table_word_at_home(table, id, word), 1))
        return true;
    sl_table_prefetch_behind(table, id);
    return false;
}

/* Prefetches the cell's line, for callers that look up many ids at once. */
static inline void sl_view_prefetch(const struct sl_view *view, uint64_t id)
{
    sl_table_prefetch(&sl_view_store(view)->table, id);
}

/* Prefetches what every use of a view reads. */
void sl_view_prefetch_head(const struct sl_view *view);

/* Finds a known member (word != 0). Returns its slot, or SL_SLOT_NONE; *word may be NULL. */
static inline uint32_t sl_view_find(const struct sl_view *view, uint64_t id, uint64_t *word)
{
    return sl_store_find(sl_view_store(view), id, word);
}

/* The cold record of a slot; NULL if the slot is not in use. */
const struct sl_cold *sl_view_cold(const struct sl_view *view, uint32_t slot);

struct sl_view_item {
    uint64_t id, word;
    uint32_t slot;
    bool removed;               /* LEFT because an operator removed it */
    const struct sl_cold *cold; /* never NULL */
};

/* An iterator like struct sl_store_range. */
struct sl_view_range {
    struct sl_store_range items;
};

void sl_view_range_begin(struct sl_view_range *range, const struct sl_view *view, uint64_t first_id,
                         uint64_t last_id);
bool sl_view_range_next(struct sl_view_range *range, struct sl_view_item *out);

/* Writes the records of the members in first_id..*last_id in the order of their ids, as many as
   fit: a member's own claim while it is live, even if suspected. self_id: the accuser of gone ones.
   *last_id becomes the last id that is covered. Returns the bytes written. */
uint32_t sl_view_write_range(const struct sl_view *view, uint64_t first_id, uint64_t *last_id,
                             uint64_t self_id, uint8_t *out, uint32_t room_bytes);

/**
 * Write the identity of a dead or removed member, for a node that never knew it.
 *
 * @return
 *   Bytes written, or 0 if the member is unknown, is live, has left by itself, or does not fit.
 */
uint32_t sl_view_write_dead_claim(const struct sl_view *view, uint64_t id, uint8_t *out,
                                  uint32_t room_bytes);

/* Is the member validated: has it answered this node from its present address? Read its cold record
   first, because a new address is published only after the old one's validation is cleared. */
bool sl_view_is_validated(const struct sl_view *view, uint32_t slot);
/* Is the member validated in this plane, which the view must have? One plane is enough for
   sl_view_is_validated(). */
bool sl_view_is_validated_in(const struct sl_view *view, uint32_t slot, uint32_t plane);

/* Did an operator remove this member, whose word has status LEFT? */
bool sl_view_is_removed(const struct sl_view *view, uint32_t slot);

/* The function has its type's name, like stat(), which g++ reports as a shadow. */
#ifdef __cplusplus
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wshadow"
#endif
const struct sl_view_summary *sl_view_summary(const struct sl_view *view);
#ifdef __cplusplus
#pragma GCC diagnostic pop
#endif

/* ---- the writer: the engine's thread only ---- */

/* Adds a member not yet known (or forgotten). Returns 0 and its slot; -ENOSPC past max_members,
   -ENOBUFS if no slot or cold record is free (until a grace period ends and maintenance follows, or
   members are forgotten), -EINVAL if the ID is reserved. */
int sl_view_add(struct sl_view *view, uint64_t id, uint64_t word,
                const struct sl_identity *identity, uint32_t *slot);

/* Sets a known member's word; it must be greater than the one held. Keeps view_hash, sums and
   live_count. */
void sl_view_raise(struct sl_view *view, uint32_t slot, uint64_t word);

/* Like sl_view_raise(), for a member that an operator removed. The word has status LEFT and may
 * equal the one that the member itself set. */
void sl_view_remove(struct sl_view *view, uint32_t slot, uint64_t word);

/* Replaces a known member's cold record (retiring the old one) unless it is equal. 0 or -ENOBUFS.
 */
int sl_view_describe(struct sl_view *view, uint32_t slot, const struct sl_identity *identity);

/* Bytes of a known member's own cold record; 0 if records are shared. */
uint32_t sl_view_cold_bytes(const struct sl_view *view, uint32_t slot);

/* Slots or records of forgotten members will become free after a grace period. */
bool sl_view_awaits_room(const struct sl_view *view);

/* A known member is validated in this plane from now on, until its address there changes or it is
   forgotten. */
void sl_view_validate_in(struct sl_view *view, uint32_t slot, uint32_t plane);
/* Validates a known member in all planes. */
void sl_view_validate(struct sl_view *view, uint32_t slot);

/* Forgets a member: tombstone, slot free again after a grace period. */
void sl_view_forget(struct sl_view *view, uint32_t slot);

/* Does this slot (below max_members) belong to this member? If so, *word is set to its word. */
static inline bool sl_view_slot_is_of(const struct sl_view *view, uint32_t slot, uint64_t id,
                                      uint64_t *word)
{
    return sl_store_slot_is_of(sl_view_store(view), slot, id, word);
}

/* The word or id of a slot below max_members; 0 if it is not in use. */
static inline uint64_t sl_view_slot_word(const struct sl_view *view, uint32_t slot)
{
    return sl_store_slot_word(sl_view_store(view), slot);
}
static inline uint64_t sl_view_slot_id(const struct sl_view *view, uint32_t slot)
{
    return sl_store_slot_id(sl_view_store(view), slot);
}

/* Runs sl_store_maintain() on the view's store. */
bool sl_view_maintain(struct sl_view *view, uint32_t max_records);

/* Mutable summary for the fields that the engine owns (authority_revision, unsettled, self_word).
   Store with
   __atomic relaxed. */
struct sl_view_summary *sl_view_summary_mutable(struct sl_view *view);

/* Return true if the identity has other addresses than the member in this slot. */
bool sl_view_has_moved(const struct sl_view *view, uint32_t slot,
                       const struct sl_identity *identity);

__END_DECLS
