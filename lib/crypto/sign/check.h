/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Checks the signatures of claims, accusations and hard facts, apart from the engine, because one
 * check takes as long as a whole step. An ALIVE brings its member's key; a LEFT, items and
 * accusations are checked with the key that the view holds, and facts with the authority's. One
 * thread, inside a read-side critical section of the view.
 */
#include "lib/api/counters.h"
#include "lib/crypto/sign/signature.h"

__BEGIN_DECLS

struct sl_input;
struct sl_view;

/* Signatures that were good lately. Several members send a new claim at the same time. */
#define SL_CHECKED_MAX 8192

struct sl_sign_check {
    struct sl_cluster cluster;
    const struct sl_view *view;
    const struct sl_credentials
        *credentials;    /* NULL: members do not sign, only facts are checked */
    bool takes_unsigned; /* the cluster changes to signed claims: a record whose author's key is not
                            known loses its signature instead of being refused */
    const struct sl_authority_keys *authority; /* checks facts; NULL: no fact is accepted */
    sl_verify_fn verify;
    /* Releases and reacquires the lock that protects the view around each `verify`. May be NULL. */
    void (*lock)(void *context, bool acquire);
    void *lock_context;
    struct sl_hash_key secret; /* random, so that nobody can make two signatures look the same */
    uint64_t good[SL_CHECKED_MAX];
    uint64_t verified_count; /* calls of `verify` */
};

/* Takes out records with a bad signature, and marks the input as checked. If the engine has already
 * handled the frame, only its signed records are left. wall_us: microseconds since 1970. */
void sl_sign_check_input(struct sl_sign_check *check, uint64_t wall_us, struct sl_input *input);

/* Does the engine handle this frame only after the check, because its meaning depends on its
 * records? Others, such as ACKs, must not wait. */
bool sl_sign_holds_frame(uint8_t frame_type);

/* Does the record count only once its signature has been found good? members_sign: members'
 * signatures are checked, not only those of hard facts. */
bool sl_sign_must_check(const uint8_t *record, bool members_sign);
/** Count the signatures to verify in an input. @p credentials is NULL if members do not sign. */
uint32_t sl_sign_count(const struct sl_input *input, const struct sl_credentials *credentials);

__END_DECLS
