/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/addr_limiter.h"

#include "lib/base/bytes.h"
#include "lib/base/macros.h"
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

static struct sl_addr_limit *get_entry(struct sl_addr_limiter *limiter, uint64_t ip_hash)
{
    return &limiter->all[ip_hash % SL_ADDR_LIMITER_ENTRIES];
}

static void reset_backoff(struct sl_addr_limit *entry)
{
    entry->is_shared = entry->was_synced = false;
    entry->probes = 0;
}

static struct sl_addr_limit *acquire_entry(struct sl_addr_limiter *limiter,
                                           const struct sl_endpoint *at)
{
    const uint64_t ip_hash = hash_address(at);
    struct sl_addr_limit *entry = get_entry(limiter, ip_hash);
    if (entry->ip_hash != ip_hash)
        reset_backoff(entry);
    entry->ip_hash = ip_hash;
    return entry;
}

/* Return true if the token bucket has not refilled since a probe last used it. */
static bool is_refilling_after_probe(const struct sl_addr_limit *entry, uint64_t now_ns)
{
    return entry->was_probe && sl_rate_debt_ns(&entry->bucket, now_ns) > 0;
}

bool sl_addr_limiter_is_idle(struct sl_addr_limiter *limiter, const struct sl_endpoint *to,
                             uint64_t now_ns)
{
    const struct sl_addr_limit *entry = get_entry(limiter, hash_address(to));
    return sl_rate_debt_ns(&entry->bucket, now_ns) == 0;
}

bool sl_addr_limiter_is_contested(struct sl_addr_limiter *limiter, const struct sl_endpoint *to,
                                  uint64_t now_ns)
{
    const uint64_t ip_hash = hash_address(to);
    const struct sl_addr_limit *entry = get_entry(limiter, ip_hash);
    return entry->ip_hash == ip_hash && entry->is_shared && now_ns - entry->probed_ns >= REFILL_NS;
}

bool sl_addr_limiter_admit_probe(struct sl_addr_limiter *limiter, const struct sl_endpoint *to,
                                 uint64_t member_id, uint64_t now_ns, enum sl_probe_urgency urgency)
{
    struct sl_addr_limit *entry = acquire_entry(limiter, to);
    entry->is_shared |= entry->probes != 0 && entry->member_id != member_id;
    const bool may_queue = urgency == SL_URGENCY_FINAL && !entry->is_shared;
    if (!may_queue && is_refilling_after_probe(entry, now_ns))
        return false;
    /* Probes that confirm a death skip the backoff, which would otherwise delay convergence. */
    if (entry->is_shared && urgency != SL_URGENCY_NONE)
        return true;
    const uint32_t growth = SL_MIN(entry->probes, GROWTH_MAX);
    if (entry->is_shared && now_ns - entry->probed_ns < REFILL_NS << 2 * growth)
        return false;
    entry->member_id = member_id;
    entry->probed_ns = now_ns;
    entry->probes++;
    return true;
}

bool sl_addr_limiter_admit_ping(struct sl_addr_limiter *limiter, const struct sl_endpoint *to,
                                uint64_t now_ns, bool is_probe)
{
    const uint64_t ip_hash = hash_address(to);
    struct sl_addr_limit *entry = get_entry(limiter, ip_hash);
    const uint64_t burst_ns = is_probe ? (BURST_PINGS - 1) * REFILL_NS : 0;
    const bool was_full = sl_rate_debt_ns(&entry->bucket, now_ns) == 0;
    if (!sl_rate_admit(&entry->bucket, now_ns, REFILL_NS, burst_ns))
        return false;
    entry->pinged_hash = was_full || entry->pinged_hash == ip_hash ? ip_hash : 0;
    entry->was_probe = is_probe;
    return true;
}

bool sl_addr_limiter_admit_sync(struct sl_addr_limiter *limiter, const struct sl_endpoint *to)
{
    struct sl_addr_limit *entry = acquire_entry(limiter, to);
    const bool is_first = !entry->was_synced && entry->probes == 0;
    entry->was_synced = true;
    return is_first;
}

void sl_addr_limiter_reset(struct sl_addr_limiter *limiter, const struct sl_endpoint *from)
{
    const uint64_t ip_hash = hash_address(from);
    struct sl_addr_limit *entry = get_entry(limiter, ip_hash);
    if (entry->ip_hash == ip_hash)
        reset_backoff(entry);
    if (entry->pinged_hash == ip_hash)
        entry->bucket = (struct sl_rate_limiter){0};
}
