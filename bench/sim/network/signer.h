/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Simulated signatures. Ed25519 is too slow for 10,000 nodes that each verify 10,000 claims, so a
 * keyed hash replaces it. By convention, a node calls sim_sign() only with keys that it possesses.
 */
#include "lib/crypto/sign/check.h"
#include "lib/host/host.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

struct sim_node;
struct sim_world;

struct sim_signer {
    struct sl_credentials *credentials; /* indexed by node; NULL if signing is off */
    struct sl_sign_check *check;        /* verifier shared by all nodes */
    struct sl_input *input;             /* input to verify once the running engine step returns */
    bool waits;
};

/* Return false if out of memory. */
bool sim_signer_create(struct sim_world *world);
void sim_signer_destroy(struct sim_world *world);

/* Host callbacks for the engine. */
void sim_signer_queue_input(struct sim_node *node, const struct sl_input *input);
void sim_sign(const struct sl_credentials *credentials, const uint8_t *message, size_t bytes,
              uint8_t signature[SL_SIGNATURE_BYTES]);

/* Verify and return the input that the last step queued, or return NULL if there is none. */
const struct sl_input *sim_signer_verify_pending(struct sim_node *node);

/* Sign a record in place with the key of node `signer`. */
void sim_signer_sign_record(const struct sim_world *world, uint32_t signer, uint8_t *record,
                            uint32_t length_bytes);

/*
 * If signing is on, sign the node's record about itself for state word `word`, and attach the
 * signature to `identity`. `tail` stores the signature and needs SL_TAIL_BYTES_MAX bytes.
 */
void sim_signer_sign_claim(const struct sim_world *world, uint32_t node, uint64_t word,
                           struct sl_identity *identity, uint8_t *tail);

/*
 * Forge an ALIVE or LEFT record for the victim, and return its length. It is either unsigned, or
 * signed by the adversary and carries the public key of one of the two nodes.
 */
uint32_t sim_signer_forge_claim(struct sim_world *world, uint32_t adversary, uint32_t victim,
                                uint64_t word, uint8_t *out, uint32_t capacity_bytes);

/* Writes an accusation that names `accuser_id`, signed by `signer`. It is unsigned if members do
 * not sign or `signer` is SIM_NODE_NONE. */
uint32_t sim_signer_write_accusation(const struct sim_world *world, uint32_t signer, uint64_t id,
                                     uint64_t word, uint64_t accuser_id, uint8_t *out,
                                     uint32_t capacity_bytes);

/* Write a self-signed ALIVE for a member that never ran, reusing the adversary's certificate. */
uint32_t sim_signer_invent_member(struct sim_world *world, uint32_t adversary, uint32_t invented,
                                  uint8_t *out, uint32_t capacity_bytes);

__END_DECLS
