/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Signature verification of received records. It runs outside the engine, because one verification
 * takes as long as a whole engine step.
 *
 * An ALIVE record carries its own public key. LEFT records, items, and accusations are verified
 * with the author's key from the view, and policy records with the authority's key.
 *
 * Call from a single thread, inside an RCU read-side critical section.
 */
#include "lib/crypto/sign/signature.h"
#include "lib/host/counters.h"

__BEGIN_DECLS

struct sl_input;
struct sl_view;

/* Entries in the cache of verified signatures. Gossip delivers each record several times. */
#define SL_SIGN_CACHE_SIZE 8192

struct sl_sign_check {
    struct sl_cluster cluster;
    const struct sl_view *view;
    /* NULL if signing is off, in which case only policy records are verified. */
    const struct sl_credentials *credentials;
    /*
     * Permissive signing: if the author's key is unknown, strip the signature instead of rejecting
     * the record.
     */
    bool is_permissive;
    const struct sl_authority_keys *authority; /* if NULL, all policy records are rejected */
    sl_verify_fn verify;
    /* Releases and reacquires the lock that protects the view around each `verify`. May be NULL. */
    void (*lock)(void *context, bool acquire);
    void *lock_context;
    struct sl_hash_key secret; /* random, so that an attacker cannot craft cache collisions */
    uint64_t cache[SL_SIGN_CACHE_SIZE];
    uint64_t verified_count; /* calls of `verify` */
};

/*
 * Remove records with invalid signatures and mark the input as checked. If the engine has already
 * processed the frame, also remove its unsigned records. `wall_us` is Unix time in microseconds.
 */
void sl_sign_check_input(struct sl_sign_check *check, uint64_t wall_us, struct sl_input *input);

/*
 * Return whether the whole frame must wait for verification because its meaning depends on its
 * records. Other frames, such as ACKs, must not be delayed.
 */
bool sl_sign_must_defer_frame(uint8_t frame_type);

/*
 * Return whether a record must be verified before use. If `members_sign` is false, this applies
 * only to policy records.
 */
bool sl_sign_must_verify_record(const uint8_t *record, bool members_sign);
/** Count the signatures to verify in an input. @p credentials is NULL if members do not sign. */
uint32_t sl_sign_count_signatures(const struct sl_input *input,
                                  const struct sl_credentials *credentials);

__END_DECLS
