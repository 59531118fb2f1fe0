/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/core/silent_addresses.h"

#include "lib/base/bytes.h"
#include "lib/base/mix.h"

#define PAUSE_NS \
    1000000000ull /* between the first two probes; then four times as long, and so on */
#define GROWTH_MAX 2

/* Two addresses may share a place. Then each replaces the other's entry. */
static struct sl_silent_address *find(struct sl_silent_addresses *s, const struct sl_endpoint *at)
{
    const uint64_t ip_hash = sl_mix(sl_be64_load(at->ip), sl_be64_load(at->ip + 8));
    struct sl_silent_address *a = &s->all[ip_hash % SL_SILENT_ADDRESSES];
    if (a->ip_hash != ip_hash)
        *a = (struct sl_silent_address){.ip_hash = ip_hash};
    return a;
}

bool sl_silent_addresses_sync(struct sl_silent_addresses *s, const struct sl_endpoint *to)
{
    struct sl_silent_address *a = find(s, to);
    const bool is_first = !a->was_synced && a->asked == 0;
    a->was_synced = true;
    return is_first;
}

enum sl_asking sl_silent_addresses_ask(struct sl_silent_addresses *s, const struct sl_endpoint *to,
                                       uint64_t member_id, uint64_t now_ns, bool is_final)
{
    struct sl_silent_address *a = find(s, to);
    a->is_shared |= a->asked != 0 && a->member_id != member_id;
    const uint32_t growth = a->is_shared ? a->asked < GROWTH_MAX ? a->asked : GROWTH_MAX : 0;
    const bool is_soon = a->asked != 0 && now_ns - a->asked_ns < PAUSE_NS << 2 * growth;
    if (is_soon && (a->is_shared || !is_final))
        return SL_ASK_LATER;
    a->member_id = member_id;
    a->asked_ns = now_ns;
    return a->asked++ == 0 ? SL_ASK_FULLY : SL_ASK_LITTLE;
}

void sl_silent_addresses_heard(struct sl_silent_addresses *s, const struct sl_endpoint *from)
{
    *find(s, from) = (struct sl_silent_address){.ip_hash = 0};
}
