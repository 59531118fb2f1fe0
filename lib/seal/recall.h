/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member that was away while a rotation changed the key has only the former key. Members that
 * ended this key answer its request for the view with the key in use, sealed under the former one.
 * While it is alone, it also asks any node that seals with a key that it lacks. A key that came by
 * hand is never sent, and a change by hand ends this for all keys before it, because those may have
 * been stolen (key_ring.h, standing).
 *
 * The answer is a NACK whose target and origin are the asker, with 0 as the target's word. Suite (1
 * byte) and secret of the key follow. Any thread, unless noted.
 */
#include "lib/seal/seal.h"

__BEGIN_DECLS

#define SL_RECALL_BYTES (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES + 1 + SL_SECRET_BYTES)

/* The latest key that a worker received in this way, until the host takes it. */
struct sl_recall {
    uint32_t state; /* which thread may touch the other fields; see recall.c */
    uint8_t suite;
    uint8_t secret[SL_SECRET_BYTES];
};

/* Writes the key in use behind the body of a NACK. false: it may not be sent. Inside a read-side
 * critical section. */
bool sl_recall_write(const struct sl_seal_node *node, uint8_t *frame);

/* Keeps the key of an opened frame for the host, if the host accepts keys, and wipes it from the
 * frame. */
void sl_recall_note(const struct sl_seal_node *node, uint8_t *frame, uint32_t length_bytes);

/* false: no key has come since the last call. The host's thread. */
bool sl_recall_take(struct sl_recall *recall, struct sl_group_key *key);

__END_DECLS
