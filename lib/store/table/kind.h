/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * What a store must know of a kind of state. Members are one kind; the table, the sums and the
 * comparison know none of them.
 *
 * A word is a version above a few bits of status, and the greater word wins. Some bits of the
 * status say that the item is gone. Sums cover the versions and contents of the others, so
 * forgetting a gone item changes no sum, and neither does a suspicion.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_store;

/* The kinds of state that a node keeps in a store each. Their numbers are on the wire. */
enum sl_store_kind {
    SL_STORE_MEMBERS = 0,
    SL_STORE_SOFT = 1,
    SL_STORE_EVENTS = 2,
    SL_STORE_POLICIES = 3,
    SL_STORE_KINDS,
};

struct sl_item {
    uint64_t id, word;
    uint32_t slot;
    const void *cold; /* its record; NULL if the store keeps none */
};

struct sl_kind {
    uint64_t gone_bits;   /* with any of these bits in its word, an item is gone */
    uint32_t status_bits; /* the lowest ones of a word */
    uint64_t local_bits;  /* status bits that only this node holds, never on the wire */

    /* Bytes of a written cold record. NULL: the kind has none. */
    size_t (*cold_bytes)(const void *cold);

    /* Writes the record by which another node learns of an item. self_id: this node, which vouches
       for what the item's owner did not say. now_ns: the caller's time, for remaining TTLs. Returns
       the bytes written; 0: no room. Any thread. */
    uint32_t (*write)(const struct sl_store *store, const struct sl_item *item, uint64_t self_id,
                      uint64_t now_ns, uint8_t *out, uint32_t room_bytes);

    /* true: comparisons do not send this item's record for now. May be NULL. Any thread. */
    bool (*is_withheld)(const struct sl_store *store, const struct sl_item *item);
};

/* Is the item known and not gone? */
static inline bool sl_kind_is_live(const struct sl_kind *kind, uint64_t word)
{
    return word != 0 && (word & kind->gone_bits) == 0;
}

static inline uint32_t sl_kind_status(const struct sl_kind *kind, uint64_t word)
{
    return (uint32_t)word & ((1u << kind->status_bits) - 1);
}

static inline uint64_t sl_kind_version(const struct sl_kind *kind, uint64_t word)
{
    return word >> kind->status_bits;
}

__END_DECLS
