/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * What a worker passes to the engine about one received frame: the header's fields and the novel
 * records, copied so that the answer can overwrite the packet buffer. The engine validates the
 * records again, because it trusts no other core's lengths, except where they equal what its view
 * holds.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/api/limits.h"
#include "lib/wire/frame.h"

struct sl_input {
    uint64_t received_ns; /* the burst's time on the engine's clock */
    struct sl_header header;
    union {
        struct sl_probe_body probe; /* PING, ACK, NACK, PING_REQ */
        struct sl_sync_body sync;   /* SYNC_REQUEST, SYNC, STATE_REQUEST, STATE */
    } body;
    struct sl_endpoint from;
    uint32_t uncharged_bytes;  /* length of an unvalidated sender's frame that the byte cap has not
                                  counted;  else 0 */
    uint32_t unanswered_bytes; /* the frame's length, less what the worker has sent because of it */
    bool urgent; /* ACK, NACK or news of this node: goes through a ring of its own that record
                    floods cannot fill */
    bool has_transitives; /* there are parcels among its records */
    bool is_checked;      /* the signatures of its claims are good (lib/crypto/sign/check.h) */
    bool is_by_group;     /* sealed by the group key alone, though members share keys in pairs: any
                             holder of the group key could have sent it in its sender's name */
    uint16_t refused_count; /* claims that the check took out */
    uint16_t skipped_count; /* signatures that the check did not have to verify */
    uint16_t record_count;  /* at most SL_STEP_RECORDS_MAX */
    uint16_t records_bytes; /* at most the frame limit */
    uint8_t records[];      /* in wire format: novel records, then a SYNC's comparison records */
};

/* Bytes of an input buffer for frames of up to frame_bytes. */
static inline size_t sl_input_bytes(uint32_t frame_bytes)
{
    return sizeof(struct sl_input) + frame_bytes;
}
