/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The message that a worker sends to the engine for a received frame: the parsed header and the
 * records that the worker did not discard as already known. They are copied because the reply
 * reuses the packet buffer. The engine validates each record again, unless it is identical to the
 * stored one.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/limits.h"
#include "lib/wire/frame.h"

struct sl_input {
    uint64_t received_ns; /* time of the RX burst, on the engine's clock */
    struct sl_header header;
    union {
        struct sl_probe_body probe; /* PING, ACK, NACK, PING_REQ */
        struct sl_sync_body sync;   /* SYNC_REQUEST, SYNC, STATE_REQUEST, STATE */
    } body;
    struct sl_endpoint from;
    /*
     * Length of the frame if it came from an unvalidated sender and has not been charged to the
     * bandwidth limit, otherwise 0.
     */
    uint32_t uncharged_bytes;
    uint32_t reply_credit_bytes; /* frame length minus the bytes already sent in reply */
    /*
     * Set for an ACK, a NACK, or an update about this node. Such inputs reach the engine through a
     * separate ring, which a flood of records cannot fill.
     */
    bool urgent;
    bool has_transitives; /* has item records or other transitive records (record_types.h) */
    bool is_checked;      /* signatures have been verified (lib/crypto/sign/check.h) */
    /*
     * Sealed with the cluster key although pair keys are in use, so any holder of the cluster key
     * could have forged the sender ID.
     */
    bool used_cluster_key;
    uint16_t refused_count; /* records removed by signature verification */
    uint16_t skipped_count; /* signature verifications avoided, for example by cache hits */
    uint16_t record_count;  /* at most SL_STEP_RECORDS_MAX */
    uint16_t records_bytes; /* length of `records`; at most the maximum frame size */
    uint8_t records[];      /* wire format: updates, then a SYNC's comparison records */
};

/* Return the size of an input buffer for frames of up to `frame_bytes`. */
static inline size_t sl_input_bytes(uint32_t frame_bytes)
{
    return sizeof(struct sl_input) + frame_bytes;
}
