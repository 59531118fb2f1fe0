/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Rate limits for unvalidated IP addresses. A member can claim a third party's address, also under
 * many invented names, so each address has one token bucket of three PINGs that refills at one per
 * second. If several members claim an address, its routine probes back off to one in 16 seconds. A
 * reply lifts the limits. Engine thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

#define SL_SILENT_ADDRESSES 256

/* Addresses that share a place also share its bucket. */
struct sl_silent_address {
    uint64_t pinged_hash; /* the address that used all missing tokens, or 0 if several did */
    uint64_t free_ns;     /* when the bucket is full again */
    bool was_probe;       /* the last PING was sent with is_probe */

    /* The rest is about one address. */
    bool is_shared; /* several members claim it */
    bool was_synced;
    uint32_t probes;
    uint64_t ip_hash;
    uint64_t probed_ns;
    uint64_t member_id; /* the member that was probed there last */
};

struct sl_silent_addresses {
    struct sl_silent_address all[SL_SILENT_ADDRESSES]; /* by the hash */
};

enum sl_probe_urgency {
    SL_URGENCY_NONE,
    SL_URGENCY_SAID_DEAD, /* another node holds the member dead */
    SL_URGENCY_FINAL,     /* the last probe before the member counts as dead */
};

/* May a probe of this member begin there? If so, it is noted. Its PINGs may still have to wait. */
bool sl_silent_addresses_probe(struct sl_silent_addresses *s, const struct sl_endpoint *to,
                               uint64_t member_id, uint64_t now_ns, enum sl_probe_urgency urgency);
/* Could any PING be sent there now? */
bool sl_silent_addresses_is_free(struct sl_silent_addresses *s, const struct sl_endpoint *to,
                                 uint64_t now_ns);
/* Do several members claim the address, and has it left a probe unanswered? */
bool sl_silent_addresses_is_crowded(struct sl_silent_addresses *s, const struct sl_endpoint *to,
                                    uint64_t now_ns);
/* Consumes a token, or returns false. Probes have priority: they may drain the bucket, while other
 * traffic needs a full one. */
bool sl_silent_addresses_ping(struct sl_silent_addresses *s, const struct sl_endpoint *to,
                              uint64_t now_ns, bool is_probe);
/* May a joining node ask this address for its view? It may once. Notes the request. */
bool sl_silent_addresses_sync(struct sl_silent_addresses *s, const struct sl_endpoint *to);
void sl_silent_addresses_heard(struct sl_silent_addresses *s, const struct sl_endpoint *from);

__END_DECLS
