/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Signed claims: this node's own, and whose key belongs to which name. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/word.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_record;

struct sl_signing {
    uint64_t word; /* the word of this node's latest signed claim */
    uint8_t tail[SL_TAIL_BYTES_MAX];
    uint8_t tail_bytes;
    uint64_t notified_ns;  /* when a foreign key was last reported; 0: never */
    uint32_t signed_count; /* accusations that this step has signed */
};

/* Accusations that one step may sign; each takes 20 us. */
#define SL_STEP_SIGNATURES_MAX 8

/* Writes the key, and with an authority the certificate, which precede the signature of a claim.
 * tail: SL_TAIL_BYTES_MAX. Returns the bytes of the whole tail. */
uint8_t sl_signing_write_tail(uint8_t *tail, const struct sl_credentials *credentials);

/* With credentials: signs this node's claim, if its word has changed since the last time. A step
 * may raise the word often, but signs only when the claim is needed and at its end. */
void sl_signing_renew(struct sl_engine *e);

/* With credentials: calls sl_signing_renew(), and allows this step to sign accusations. */
void sl_signing_begin_step(struct sl_engine *e);

/* Signs this node's accusation of a member. false: this step has signed enough. */
bool sl_signing_accuse(struct sl_engine *e, uint64_t id, uint64_t word,
                       uint8_t signature[SL_SIGNATURE_BYTES]);

/* Is this claim accepted for the member in this slot? Its signature, if any, was checked before.
 * Without an authority, only the first key seen for a name is accepted. A refused claim is counted
 * and reported. */
bool sl_signing_admits(struct sl_engine *e, uint32_t slot, const struct sl_record *claim);

/* Is the member known here only by a claim without a signature, though this node keeps
 * signatures? */
bool sl_signing_is_missing(const struct sl_engine *e, uint32_t slot);

/* Keeps the signature of a LEFT, so that this node can pass the LEFT on. false: no room now. */
bool sl_signing_keep_left(struct sl_engine *e, uint32_t slot, const struct sl_record *left);

/* Does an accusation concern an incarnation that no claim has shown yet? It is either early or a
 * lie, and repair brings the true ones again. */
bool sl_signing_is_ahead(const struct sl_engine *e, uint64_t held, uint64_t accused);

__END_DECLS
