/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/addr_limiter.h"

#include "lib/api/macros.h"
#include "lib/base/bytes.h"
#include "lib/base/mix.h"

#define REFILL_NS   SL_SECOND_NS /* time to refill one token */
/* Capacity of the token bucket: enough for all three PINGs of a default probe. */
#define BURST_PINGS 3
/*
 * If several members advertise one address, the pause between its probes quadruples after each
 * unanswered probe, up to this many times.
 */
#define GROWTH_MAX  2

static uint64_t hash_address(const struct sl_endpoint *at)
{
    return sl_hash_mix(sl_be64_load(at->ip), sl_be64_load(at->ip + 8));
}

static struct sl_addr_limit *get_entry(struct sl_addr_limiter *s, uint64_t ip_hash)
{
    return &s->all[ip_hash % SL_ADDR_LIMITER_ENTRIES];
}

static void reset_backoff(struct sl_addr_limit *a)
{
    a->is_shared = a->was_synced = false;
    a->probes = 0;
}

static struct sl_addr_limit *acquire_entry(struct sl_addr_limiter *s, const struct sl_endpoint *at)
{
    const uint64_t ip_hash = hash_address(at);
    struct sl_addr_limit *a = get_entry(s, ip_hash);
    if (a->ip_hash != ip_hash)
        reset_backoff(a);
    a->ip_hash = ip_hash;
    return a;
}

/* Return true if the token bucket has not refilled since a probe last used it. */
static bool is_refilling_after_probe(const struct sl_addr_limit *a, uint64_t now_ns)
{
    return a->was_probe && now_ns < a->free_ns;
}

bool sl_addr_limiter_is_idle(struct sl_addr_limiter *s, const struct sl_endpoint *to,
                             uint64_t now_ns)
{
    const struct sl_addr_limit *a = get_entry(s, hash_address(to));
    return now_ns >= a->free_ns;
}

bool sl_addr_limiter_is_contested(struct sl_addr_limiter *s, const struct sl_endpoint *to,
                                  uint64_t now_ns)
{
    const uint64_t ip_hash = hash_address(to);
    const struct sl_addr_limit *a = get_entry(s, ip_hash);
    return a->ip_hash == ip_hash && a->is_shared && now_ns - a->probed_ns >= REFILL_NS;
}

bool sl_addr_limiter_admit_probe(struct sl_addr_limiter *s, const struct sl_endpoint *to,
                                 uint64_t member_id, uint64_t now_ns, enum sl_probe_urgency urgency)
{
    struct sl_addr_limit *a = acquire_entry(s, to);
    a->is_shared |= a->probes != 0 && a->member_id != member_id;
    const bool may_queue = urgency == SL_URGENCY_FINAL && !a->is_shared;
    if (!may_queue && is_refilling_after_probe(a, now_ns))
        return false;
    /* Urgent probes skip the backoff, which would otherwise delay convergence. */
    if (a->is_shared && urgency != SL_URGENCY_NONE)
        return true;
    const uint32_t growth = a->probes < GROWTH_MAX ? a->probes : GROWTH_MAX;
    if (a->is_shared && now_ns - a->probed_ns < REFILL_NS << 2 * growth)
        return false;
    a->member_id = member_id;
    a->probed_ns = now_ns;
    a->probes++;
    return true;
}

bool sl_addr_limiter_admit_ping(struct sl_addr_limiter *s, const struct sl_endpoint *to,
                                uint64_t now_ns, bool is_probe)
{
    const uint64_t ip_hash = hash_address(to);
    struct sl_addr_limit *a = get_entry(s, ip_hash);
    const uint64_t burst_ns = is_probe ? (BURST_PINGS - 1) * REFILL_NS : 0;
    if (now_ns + burst_ns < a->free_ns)
        return false;
    a->pinged_hash = now_ns >= a->free_ns || a->pinged_hash == ip_hash ? ip_hash : 0;
    a->free_ns = (a->free_ns > now_ns ? a->free_ns : now_ns) + REFILL_NS;
    a->was_probe = is_probe;
    return true;
}

bool sl_addr_limiter_admit_sync(struct sl_addr_limiter *s, const struct sl_endpoint *to)
{
    struct sl_addr_limit *a = acquire_entry(s, to);
    const bool is_first = !a->was_synced && a->probes == 0;
    a->was_synced = true;
    return is_first;
}

void sl_addr_limiter_reset(struct sl_addr_limiter *s, const struct sl_endpoint *from)
{
    const uint64_t ip_hash = hash_address(from);
    struct sl_addr_limit *a = get_entry(s, ip_hash);
    if (a->ip_hash == ip_hash)
        reset_backoff(a);
    if (a->pinged_hash == ip_hash)
        a->free_ns = 0;
}
