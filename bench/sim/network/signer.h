/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Signed claims. 10,000 nodes cannot check Ed25519 signatures of 10,000 claims each, so a keyed
 * hash stands in for it: whoever signs calls sim_sign() with a node's key, and only the node itself
 * does.
 */
#include "lib/api/host.h"
#include "lib/crypto/sign/check.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

struct sim_node;
struct sim_world;

struct sim_signer {
    struct sl_credentials *credentials; /* by node; NULL: nobody signs */
    struct sl_sign_check *check;        /* for all nodes */
    struct sl_input *input;             /* to be checked after the running step */
    bool waits;
};

/* false: no memory */
bool sim_signer_create(struct sim_world *world);
void sim_signer_destroy(struct sim_world *world);

/* Functions of the engine's host. */
void sim_signer_take(struct sim_node *node, const struct sl_input *input);
void sim_sign(const struct sl_credentials *credentials, const uint8_t *message, size_t bytes,
              uint8_t signature[SL_SIGNATURE_BYTES]);

/* The checked input of the node's last step; NULL: there is none. */
const struct sl_input *sim_signer_next(struct sim_node *node);

/* Ends a record with the signature of this node's key. */
void sim_signer_sign(const struct sim_world *world, uint32_t signer, uint8_t *record,
                     uint32_t length_bytes);

/* Adds the node's signature of `word` to `identity`. `tail` needs SL_TAIL_BYTES_MAX bytes. */
void sim_signer_claim(const struct sim_world *world, uint32_t node, uint64_t word,
                      struct sl_identity *identity, uint8_t *tail);

/* Writes an ALIVE or LEFT that `liar` sends in the victim's name: unsigned, or signed by the liar
 * and showing either node's key. Returns its bytes, like sl_record_write_alive(). */
uint32_t sim_signer_forge(struct sim_world *world, uint32_t adversary, uint32_t victim,
                          uint64_t word, uint8_t *out, uint32_t room_bytes);

/* Writes an accusation that names `accuser_id`, signed by `signer`. It is unsigned if members do
 * not sign or `signer` is SIM_NODE_NONE. */
uint32_t sim_signer_accuse(const struct sim_world *world, uint32_t signer, uint64_t id,
                           uint64_t word, uint64_t accuser_id, uint8_t *out, uint32_t room_bytes);

/* Writes an ALIVE of a member that never ran, signed with a key of its own. With an authority, its
 * certificate is the liar's. */
uint32_t sim_signer_invent(struct sim_world *w, uint32_t adversary, uint32_t invented, uint8_t *out,
                           uint32_t room_bytes);

__END_DECLS
