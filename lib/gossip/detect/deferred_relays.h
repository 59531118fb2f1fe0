/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Errands: requests to probe a member that has not answered this node. Workers relay no PING to
 * such a member, because its address may be anybody's. The engine asks the member itself first, as
 * far as lib/gossip/node/silent_addresses.h allows, and relays the PING after the answer. With two
 * planes, it also repeats in the other plane each PING that a worker has relayed. One thread.
 */
#include "lib/api/ip_address.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

#define SL_DEFERRED_RELAYS_MAX 8 /* the oldest gives way */

struct sl_deferred_relay {
    struct sl_probe_body body;
    uint64_t until_ns; /* its asker waits no longer; 0: none */
    uint32_t number;
};

struct sl_deferred_relays {
    struct sl_deferred_relay all[SL_DEFERRED_RELAYS_MAX];
    uint32_t next;
};

/* Takes a PING_REQ that a worker has accepted. */
void sl_deferred_relays_take(struct sl_engine *e, const struct sl_input *input);
/* The member has answered from this address. */
void sl_deferred_relays_run(struct sl_engine *e, uint64_t member_id, const struct sl_endpoint *at);

__END_DECLS
