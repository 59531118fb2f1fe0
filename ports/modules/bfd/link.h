/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One connection to FRR's bfdd: the bytes that come and go, and what its messages ask of the judge.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/bfd/provider.h"
#include "ports/modules/bfd/message.h"
#include "ports/modules/bfd/wanted.h"
#include "ports/os/log_rate.h"
#include "ports/os/loop.h"

#define SL_BFDD_OUT_BYTES 16384 /* answers that wait until bfdd reads them */
#define SL_BFDD_FILLERS   2     /* empty messages before each answer with counters */

struct sl_bfdd_link {
    struct sl_source source;
    const struct sl_bfd_provider *judge;
    struct sl_bfd_wanted *wanted;
    struct sl_log_rate *refusals; /* limits log lines about refused sessions */
    uint8_t version;              /* bfdd's protocol version; 0: nothing received yet */
    uint32_t handed_over;         /* sessions that came over this link */
    uint32_t in_bytes;            /* waiting in `in` */
    uint32_t out_at, out_end;     /* waiting in `out` */
    uint8_t in[SL_BFDD_MESSAGE_BYTES_MAX];
    uint8_t out[SL_BFDD_OUT_BYTES];
};

/* Reads, acts on whole messages, and writes what waits. 0; -errno: the connection has ended;
 * -EPROTO: bfdd's messages make no sense. */
int sl_bfdd_link_serve(struct sl_bfdd_link *link);

/* Returns whether one more state or answer fits into `out`. */
bool sl_bfdd_link_has_room(const struct sl_bfdd_link *link);

/* Sends a session's state to bfdd, unless it is a Down that is held back. There must be room, and
 * bfdd's version must be known. */
void sl_bfdd_link_tell(struct sl_bfdd_link *link, const struct sl_bfd_status *status);
