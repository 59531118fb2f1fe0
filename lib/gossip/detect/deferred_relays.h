/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Deferred relays: PING_REQs whose target this node has not validated.
 *
 * Workers do not relay to such a target, because its address may belong to a third party. The
 * engine first probes it, within the limits of lib/gossip/node/addr_limiter.h, and relays the
 * PING once it replies. With two planes, the engine also repeats workers' relays in the other
 * plane. Engine thread only.
 */
#include "lib/base/ip_address.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

#define SL_DEFERRED_RELAYS_MAX 8 /* ring size; the oldest entry is overwritten */

struct sl_deferred_relay {
    struct sl_probe_body body;
    uint64_t until_ns; /* expiry time, or 0 if the entry is unused */
    uint32_t number;
};

struct sl_deferred_relays {
    struct sl_deferred_relay all[SL_DEFERRED_RELAYS_MAX];
    uint32_t next;
};

/* Handle a PING_REQ as a helper: send a NACK, and relay the PING if the worker could not. */
void sl_probe_handle_ping_req(struct sl_engine *e, const struct sl_input *input);
/* Handle a PING_REQ that a worker has accepted. */
void sl_deferred_relays_handle_request(struct sl_engine *e, const struct sl_input *input);
/* Send the unexpired deferred PINGs for this member to the destination address `at`. */
void sl_deferred_relays_flush(struct sl_engine *e, uint64_t member_id,
                              const struct sl_endpoint *at);

__END_DECLS
