/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Messages between FRR's bfdd and its data plane, which is this node. The format is bfdd's
 * (bfdd/bfddp_packet.h in FRR): a header of 8 bytes, then a struct of C in network byte order, with
 * its padding. Version 2 has more fields at a session's end.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFDD_MESSAGE_BYTES_MAX 8192 /* bfdd has no room for longer ones */
#define SL_BFDD_ANSWER_BYTES_MAX  80   /* the longest answer that this library writes */

enum sl_bfdd_type {
    SL_BFDD_ECHO_REQUEST = 0,
    SL_BFDD_ECHO_REPLY = 1,
    SL_BFDD_SESSION_SET = 2, /* from bfdd: adds or changes */
    SL_BFDD_SESSION_REMOVE = 3,
    SL_BFDD_STATE = 4, /* to bfdd */
    SL_BFDD_COUNTERS_REQUEST = 5,
    SL_BFDD_COUNTERS = 6,
};

struct sl_bfdd_message {
    uint8_t version; /* bfdd refuses answers with another one */
    uint16_t type;   /* enum sl_bfdd_type, or one that is not known yet */
    uint16_t id;     /* a request's id, which its answer repeats */
    const uint8_t *body;
    uint32_t body_bytes;
};

/* Returns the first message's length; 0: it is not complete yet; -EPROTO: it is malformed. */
int sl_bfdd_message_read(const uint8_t *bytes, size_t length_bytes, struct sl_bfdd_message *out);

/* The session that SESSION_SET or SESSION_REMOVE names. 0; -EPROTO: too short; -ENOTSUP: of a kind
 * that only bfdd knows. */
int sl_bfdd_session_read(const struct sl_bfdd_message *message, struct sl_bfd_config *out);

/* The session that COUNTERS_REQUEST names; 0: none. */
uint32_t sl_bfdd_counters_request_read(const struct sl_bfdd_message *message);

/* These write up to SL_BFDD_ANSWER_BYTES_MAX and return how many. The state is that of this node's
 * side, which bfdd takes over as it is (bfddp_packet.h, struct bfddp_state_change). */
uint32_t sl_bfdd_state_write(uint8_t *out, uint8_t version, const struct sl_bfd_status *status);
uint32_t sl_bfdd_counters_write(uint8_t *out, const struct sl_bfdd_message *request,
                                const struct sl_bfd_status *status);
/* wall_us: microseconds since 1970. */
uint32_t sl_bfdd_echo_write(uint8_t *out, const struct sl_bfdd_message *request, uint64_t wall_us);

__END_DECLS
