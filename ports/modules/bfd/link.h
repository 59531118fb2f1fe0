/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * One connection to FRR's bfdd: buffering, and dispatch of its requests to the session manager.
 * Runs on the control thread.
 */
#include <stdint.h>

#include "ports/modules/bfd/bfdd.h"
#include "ports/modules/bfd/message.h"
#include "ports/modules/bfd/registry.h"
#include "ports/os/log_rate.h"
#include "ports/os/loop.h"

#define SL_BFDD_OUT_BYTES 16384 /* size of the output buffer */
#define SL_BFDD_FILLERS   2     /* dummy echo replies sent before each counters reply */

struct sl_bfdd_link {
    struct sl_source source;
    const struct sl_bfdd_ops *ops;
    struct sl_bfd_registry *wanted; /* sessions that bfdd has requested */
    struct sl_log_rate *refusals;   /* limits log lines about refused sessions */
    uint8_t version;                /* bfdd's protocol version; 0 until its first message */
    uint32_t accepted_sessions;     /* session requests accepted on this connection */
    uint32_t in_bytes;              /* unprocessed bytes in `in` */
    uint32_t out_at, out_end;       /* range of unsent bytes in `out` */
    uint8_t in[SL_BFDD_MESSAGE_BYTES_MAX];
    uint8_t out[SL_BFDD_OUT_BYTES];
};

/*
 * Read and handle messages, and flush the output. Return 0, or -errno if the link must be closed
 * (-EPROTO for a malformed message).
 */
int sl_bfdd_link_serve(struct sl_bfdd_link *link);

/* Return true if the output buffer can hold another state report or reply. */
bool sl_bfdd_link_can_send(const struct sl_bfdd_link *link);

/*
 * Queue a state report. Down and Init are suppressed while a later report is scheduled. The buffer
 * must have space, and bfdd's version must be known.
 */
void sl_bfdd_link_send_state(struct sl_bfdd_link *link, const struct sl_bfd_status *status);
