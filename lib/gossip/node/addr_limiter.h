/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Rate limits for unvalidated IP addresses. A member can claim a third party's address, also under
 * many invented names, so each address has one token bucket of three PINGs that refills at one per
 * second. If several members claim an address, its routine probes back off to one in 16 seconds. A
 * reply lifts the limits. Engine thread.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/base/rate_limiter.h"

__BEGIN_DECLS

#define SL_ADDR_LIMITER_ENTRIES 256

/* Addresses that hash to the same entry share its token bucket. */
struct sl_addr_limit {
    uint64_t pinged_hash; /* hash of the address that drained the bucket, or 0 if several did */
    struct sl_rate_limiter bucket;
    bool was_probe; /* the last token was used by a probe */

    /* The remaining fields apply only to the address in ip_hash. */
    bool is_shared; /* several members advertise this address */
    bool was_synced;
    uint32_t probes;
    uint64_t ip_hash;
    uint64_t probed_ns;
    uint64_t member_id; /* member last probed at this address */
};

struct sl_addr_limiter {
    struct sl_addr_limit all[SL_ADDR_LIMITER_ENTRIES]; /* indexed by address hash */
};

enum sl_probe_urgency {
    SL_URGENCY_NONE,
    SL_URGENCY_REPORTED_DEAD, /* another node reports the member as dead */
    SL_URGENCY_FINAL,         /* final probe of a suspect */
};

/* Return true if a probe of the member may start. Each of its PINGs still needs a token. */
bool sl_addr_limiter_admit_probe(struct sl_addr_limiter *limiter, const struct sl_endpoint *to,
                                 uint64_t member_id, uint64_t now_ns,
                                 enum sl_probe_urgency urgency);
/* Return true if the address's token bucket is full. */
bool sl_addr_limiter_is_idle(struct sl_addr_limiter *limiter, const struct sl_endpoint *to,
                             uint64_t now_ns);
/* Return true if several members claim the address and its last probe got no reply. */
bool sl_addr_limiter_is_contested(struct sl_addr_limiter *limiter, const struct sl_endpoint *to,
                                  uint64_t now_ns);
/*
 * Consume a token for one packet to the address, or return false. Probes have priority: they may
 * drain the bucket, while other traffic needs a full one.
 */
bool sl_addr_limiter_admit_ping(struct sl_addr_limiter *limiter, const struct sl_endpoint *to,
                                uint64_t now_ns, bool is_probe);
/* Allow a joining node one sync request to an address that it has not probed yet. */
bool sl_addr_limiter_admit_sync(struct sl_addr_limiter *limiter, const struct sl_endpoint *to);
void sl_addr_limiter_reset(struct sl_addr_limiter *limiter, const struct sl_endpoint *from);

__END_DECLS
