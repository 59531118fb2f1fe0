/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sends the frames of bulk transfers to one member. Engine thread only. */
#include "lib/gossip/node/core.h"

__BEGIN_DECLS

/* Return the member's ID if frames to it can use a pair key, or else 0. Defined in upcalls.c. */
extern uint64_t (*const sl_bulk_pair_key_id)(const struct sl_engine *e, uint32_t slot);

/* PING a member whose address or pair key is unconfirmed. Defined in upcalls.c. */
extern void (*const sl_bulk_greet_peer)(struct sl_engine *e, uint32_t slot);

/* A series of frames to one member. The host lends one buffer at a time, so never nest two. */
struct sl_bulk_tx {
    uint32_t peer_slot;
    struct sl_endpoint to;
    uint64_t to_id;        /* see struct sl_host */
    uint32_t number;       /* the probe number of the frames */
    uint32_t frame_bytes;  /* maximum size of a frame */
    uint32_t length_bytes; /* length of the frame in `buffer`, or 0 if there is none */
    struct sl_buffer buffer;
};

/* Return true if signing is enforced, but any holder of the cluster key could be the sender. */
bool sl_bulk_may_be_spoofed(const struct sl_engine *e, const struct sl_input *input);

/* Start a series whose frames have this probe number. */
struct sl_bulk_tx sl_bulk_tx_push(const struct sl_engine *e, uint32_t peer_slot, uint32_t number);

/* Return true if the peer's address is validated, and it will accept unrequested frames. */
bool sl_bulk_tx_may_push(const struct sl_engine *e, const struct sl_bulk_tx *tx);

/*
 * Return where to write a record of up to `bytes`, starting a new frame if necessary. The caller
 * then adds the record to tx->length_bytes. Return NULL if there is no buffer, or if the limit for
 * unvalidated addresses is reached.
 */
uint8_t *sl_bulk_tx_reserve(struct sl_engine *e, struct sl_bulk_tx *tx, uint32_t bytes);

/* Send the current frame, if there is one. */
void sl_bulk_tx_flush(struct sl_engine *e, struct sl_bulk_tx *tx);

__END_DECLS
