/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Per-kind operations that keep the store and the anti-entropy code independent of the item type.
 *
 * A state word is a version followed by a few status bits; the greater word wins. Some status bits
 * mark the item as a tombstone. Hash sums cover only the versions and contents of live items, so
 * neither reaping a tombstone nor suspecting a member changes them.
 */
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_store;

/* A node has one store per kind. The values are part of the wire format. */
enum sl_store_kind {
    SL_STORE_MEMBERS = 0,
    SL_STORE_KV = 1,
    SL_STORE_EVENTS = 2,
    SL_STORE_POLICIES = 3,
    SL_STORE_KINDS,
};

struct sl_item {
    uint64_t id, word;
    uint32_t slot;
    const void *cold; /* NULL if the store has no cold records */
};

struct sl_kind {
    uint64_t tombstone_bits; /* any of these state word bits marks a tombstone */
    uint32_t status_bits;    /* number of low bits that hold the status */
    uint64_t local_bits;     /* status bits that are never transmitted */

    /* Return the size of a cold record. NULL if this kind has no cold records. */
    size_t (*cold_bytes)(const void *cold);

    /*
     * Encode an item as a wire record. `self_id` is named as the accuser of dead members, and
     * `now_ns` is used to compute remaining TTLs. Returns the length, or 0 if the record does not
     * fit. Called from any thread.
     */
    uint32_t (*write)(const struct sl_store *store, const struct sl_item *item, uint64_t self_id,
                      uint64_t now_ns, uint8_t *out, uint32_t capacity);

    /* Optional: return true to omit the item from anti-entropy replies. Called from any thread. */
    bool (*is_withheld)(const struct sl_store *store, const struct sl_item *item);
};

/* Return whether the item exists and is not a tombstone. */
static inline bool sl_kind_is_live(const struct sl_kind *kind, uint64_t word)
{
    return word != 0 && (word & kind->tombstone_bits) == 0;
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
