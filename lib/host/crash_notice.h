/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Crash notices (WIRE.md, "Crash notices"). The engine keeps a DEAD record about its own node up to
 * date, and the host arranges for it to be sent once the node has died.
 */
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

struct sl_engine;

/*
 * Maximum recipients of a notice. Other members learn from gossip, which can add a gossip interval
 * per hop. More recipients would make each update of the notice slower.
 */
#define SL_CRASH_NOTICE_RECIPIENTS 32
/* Size of a frame that has one signed DEAD record. */
#define SL_CRASH_NOTICE_BYTES_MAX  164

struct sl_crash_notice {
    uint32_t recipient_count; /* 0 if nothing may be sent, in which case there is no frame */
    uint32_t frame_bytes;
    uint8_t frame[SL_CRASH_NOTICE_BYTES_MAX];
    struct sl_crash_recipient {
        struct sl_endpoint from, to;
    } recipients[SL_CRASH_NOTICE_RECIPIENTS];
};

/*
 * Seal the notice with sl_lane_seal_crash_notice(), and atomically replace the previous one with a
 * copy. Called on the engine thread.
 */
typedef void (*sl_crash_notice_store_fn)(void *context, struct sl_crash_notice *notice);

/* Start preparing notices. Call this before the node joins. */
void sl_engine_enable_crash_notice(struct sl_engine *engine, sl_crash_notice_store_fn store,
                                   void *context);

__END_DECLS
