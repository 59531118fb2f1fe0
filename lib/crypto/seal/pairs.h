/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Secrets of pairs: 32 bytes that this node shares with one other member alone, made from the keys
 * with which the two sign (WIRE.md, Frames between two members). They belong to a node, not to one
 * of its lives. One thread makes them (lib/crypto/sign/pairing.h); any number of lanes read them,
 * and request those that they lack.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/crypto/aead/aead.h"

__BEGIN_DECLS

#define SL_PAIRS_WANTED 64

struct sl_pair {
    uint64_t id;        /* the other member; 0: free */
    uint64_t key_start; /* first bytes of its public key; for the maker */
    uint64_t secret[SL_SECRET_BYTES / 8];
    uint32_t writes; /* odd while the maker writes */
} __attribute__((aligned(SL_CACHE_LINE)));

struct sl_pairs {
    uint64_t self_id;
    struct sl_pair *each;
    uint32_t bucket_mask;
    uint32_t next_victim;
    uint32_t changes; /* counts replaced secrets; lanes load it relaxed */
    /* Members whose secret a lane lacks: any lane writes, the maker takes. If two ids share a
     * place, the later one stays, and the other is requested again. */
    uint64_t wanted[SL_PAIRS_WANTED];
};

/* Room for all members, up to a bound; beyond it, secrets that a lane wants replace others. false:
 * the arena is dry or too small. */
bool sl_pairs_create(struct sl_pairs *pairs, struct sl_arena *arena, uint64_t self_id,
                     uint32_t max_members);

/* Forgets all secrets, before their memory is given back. */
void sl_pairs_wipe(struct sl_pairs *pairs);

/* Copies the secret that is shared with a member. false: it is not there, and the maker is asked
 * for it. */
bool sl_pairs_read(struct sl_pairs *pairs, uint64_t id, uint8_t secret[SL_SECRET_BYTES]);

/* ---- the maker's thread ---- */

/* The next member that a lane waits for; 0: none. */
uint64_t sl_pairs_next_wanted(struct sl_pairs *pairs);
/* Return whether there is a secret for the member, from any of its keys. */
bool sl_pairs_contain(const struct sl_pairs *pairs, uint64_t id);
/* Is the secret still to be made? key_start: first 8 bytes of the member's public key. is_wanted:
 * it may take another one's place. */
bool sl_pairs_lack(const struct sl_pairs *pairs, uint64_t id, uint64_t key_start, bool is_wanted);
void sl_pairs_put(struct sl_pairs *pairs, uint64_t id, uint64_t key_start,
                  const uint8_t secret[SL_SECRET_BYTES]);

__END_DECLS
