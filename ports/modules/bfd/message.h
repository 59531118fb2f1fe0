/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for FRR's BFD data plane protocol (bfdd/bfddp_packet.h in FRR). A message is an 8-byte
 * header followed by a padded C struct in network byte order. Version 2 appends fields to the
 * session message.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFDD_MESSAGE_BYTES_MAX 8192 /* size of bfdd's buffer */
#define SL_BFDD_REPLY_BYTES_MAX   80   /* longest message that this codec writes */

enum sl_bfdd_type {
    SL_BFDD_ECHO_REQUEST = 0,
    SL_BFDD_ECHO_REPLY = 1,
    SL_BFDD_SESSION_SET = 2, /* from bfdd: add or update a session */
    SL_BFDD_SESSION_REMOVE = 3,
    SL_BFDD_STATE = 4, /* to bfdd: report a session's state */
    SL_BFDD_COUNTERS_REQUEST = 5,
    SL_BFDD_COUNTERS = 6,
};

struct sl_bfdd_message {
    uint8_t version; /* replies must use the same version */
    uint16_t type;   /* enum sl_bfdd_type, or an unknown value */
    uint16_t id;     /* request ID, echoed in the reply */
    const uint8_t *body;
    uint32_t body_bytes;
};

/*
 * Parse the first message. Return its length, 0 if it is incomplete, or -EPROTO if it is malformed.
 */
int sl_bfdd_message_read(const uint8_t *bytes, size_t length_bytes, struct sl_bfdd_message *out);

/*
 * Parse SESSION_SET or SESSION_REMOVE. Return 0, -EPROTO if it is truncated, or -ENOTSUP for
 * Seamless BFD.
 */
int sl_bfdd_session_read(const struct sl_bfdd_message *message, struct sl_bfd_config *out);

/* Return the discriminator in a COUNTERS_REQUEST, or 0 if it is truncated. */
uint32_t sl_bfdd_counters_request_read(const struct sl_bfdd_message *message);

/*
 * Each encoder writes up to SL_BFDD_REPLY_BYTES_MAX bytes and returns the length. bfdd adopts the
 * reported local state unchanged (struct bfddp_state_change).
 */
uint32_t sl_bfdd_state_write(uint8_t *out, uint8_t version, const struct sl_bfd_status *status);
uint32_t sl_bfdd_counters_write(uint8_t *out, const struct sl_bfdd_message *request,
                                const struct sl_bfd_status *status);
/* Encode the reply to an ECHO_REQUEST. `wall_us` is the Unix time in microseconds. */
uint32_t sl_bfdd_echo_write(uint8_t *out, const struct sl_bfdd_message *request, uint64_t wall_us);

__END_DECLS
