/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Addresses that this node has sent to, and that have not answered yet. A member can claim the
 * address of anybody, also for many made-up members. So such an address gets little: one probe as
 * usual, whose first PING brings news, and one request to compare views. After that it gets PINGs
 * without news, with one try and one helper, at most once a second. If several members claim it,
 * the limit becomes once in 16 seconds. An answer ends all this. Pure; one thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/starling/endpoint.h"

__BEGIN_DECLS

#define SL_SILENT_ADDRESSES 256

struct sl_silent_address {
    uint64_t ip_hash;
    uint64_t asked_ns;
    uint64_t member_id; /* the member that was probed there last */
    uint32_t asked;     /* probes so far */
    bool is_shared;     /* several members claim it */
    bool was_synced;
};

struct sl_silent_addresses {
    struct sl_silent_address all[SL_SILENT_ADDRESSES]; /* by the hash */
};

enum sl_asking {
    SL_ASK_FULLY,
    SL_ASK_LITTLE,
    SL_ASK_LATER,
};

/* May this address be asked to compare views? Notes the request. */
bool sl_silent_addresses_sync(struct sl_silent_addresses *s, const struct sl_endpoint *to);
/* How may this member be probed there now? Notes the probe, unless that has to wait. is_final: the
 * last one before the member counts as dead. */
enum sl_asking sl_silent_addresses_ask(struct sl_silent_addresses *s, const struct sl_endpoint *to,
                                       uint64_t member_id, uint64_t now_ns, bool is_final);
void sl_silent_addresses_heard(struct sl_silent_addresses *s, const struct sl_endpoint *from);

__END_DECLS
