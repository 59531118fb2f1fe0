/* SPDX-License-Identifier: BSD-3-Clause */
/* Computes the metrics for kv state and user events at the end of a run. */
#include <stdlib.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/truth/item_versions.h"
#include "bench/sim/truth/picking.h"
#include "bench/sim/world/world.h"

/* ---- propagation latency ---- */

static bool is_expiring_or_deleted(const struct sim_world *world, const struct sim_version *ver)
{
    const struct sim_item *item = &world->items.all[ver->item];
    return ver->cold->has_ttl || sim_item_find_invalidation(world, item) != NULL;
}

static uint32_t find_threshold_index(const struct sim_items *items, uint32_t millionths)
{
    uint32_t share = 0;
    while (items->shares[share] != millionths)
        share++;
    return share;
}

/* Like sim_state_latencies(), for the versions with an index in [first, end). */
static uint64_t *collect_latencies(const struct sim_world *world,
                                   const struct sim_selector *selector, uint32_t millionths,
                                   uint32_t first, uint32_t end, uint32_t *count)
{
    const struct sim_items *items = &world->items;
    uint32_t share = find_threshold_index(items, millionths);
    uint64_t *values = sim_check_alloc(malloc((end - first + 1) * sizeof(*values)));
    *count = 0;
    for (uint32_t i = first; i < end; i++) {
        const struct sim_version *ver = &items->versions[i];
        const struct sim_item *item = &items->all[ver->item];
        uint64_t took_ns = items->reached_ns[(size_t)i * items->share_count + share];
        if (item->is_event || sim_item_is_run_marker(world, item) || !ver->was_stored ||
            !sim_selector_matches(world, selector, item->originator) ||
            (took_ns == SIM_NEVER && is_expiring_or_deleted(world, ver)))
            continue;
        values[(*count)++] = took_ns;
    }
    return values;
}

uint64_t *sim_state_latencies(const struct sim_world *world, const struct sim_selector *selector,
                              uint32_t millionths, uint32_t *count)
{
    return collect_latencies(world, selector, millionths, 0, world->items.version_count, count);
}

uint64_t sim_event_latency_percentile(const struct sim_world *world, uint32_t percentile)
{
    const struct sim_items *items = &world->items;
    uint32_t share = find_threshold_index(items, SIM_DEFAULT_COVERAGE_PPM), count = 0;
    uint64_t *values = sim_check_alloc(malloc((items->version_count + 1) * sizeof(*values)));
    for (uint32_t i = 0; i < items->version_count; i++) {
        const struct sim_version *ver = &items->versions[i];
        if (items->all[ver->item].is_event && (ver->held > 0 || ver->reached > 0))
            values[count++] = items->reached_ns[(size_t)i * items->share_count + share];
    }
    const uint64_t age_ns = count == 0 ? 0 : sim_percentile(values, count, percentile);
    free(values);
    return age_ns;
}

/* ---- recovery ---- */

/* The writes of this long are evaluated together. */
#define PERIOD_NS SL_SECOND_NS

/* Return the index of the first version that was written at or after this time. */
static uint32_t find_version_at(const struct sim_items *items, uint64_t at_ns)
{
    uint32_t i = 0;
    while (i < items->version_count && items->versions[i].at_ns < at_ns)
        i++;
    return i;
}

/* Return the p99 latency of the writes in [from_ns, until_ns), or 0 if there were none. */
static uint64_t latency_between(const struct sim_world *world, uint64_t from_ns, uint64_t until_ns)
{
    const struct sim_selector all = {.kind = SIM_PICK_ALL};
    uint32_t count;
    uint64_t *values = collect_latencies(world, &all, SIM_DEFAULT_COVERAGE_PPM,
                                         find_version_at(&world->items, from_ns),
                                         find_version_at(&world->items, until_ns), &count);
    const uint64_t latency_ns = count == 0 ? 0 : sim_percentile(values, count, 99);
    free(values);
    return latency_ns;
}

/* Actions at time 0 set up the network, and writes that repeat until the end are the load. */
static bool is_fault(const struct sim_action *action)
{
    const bool is_endless = action->every_ns != 0 && action->until_ns == UINT64_MAX;
    return action->at_ns != 0 && !is_endless;
}

uint64_t sim_state_recovery_ns(const struct sim_world *world)
{
    const struct sim_scenario *scenario = world->scenario;
    uint64_t first_ns = SIM_NEVER, last_ns = 0, recovery_ns = 0;
    for (uint32_t i = 0; i < scenario->action_count; i++) {
        const struct sim_action *action = &scenario->actions[i];
        if (!is_fault(action))
            continue;
        const uint64_t at_ns = action->every_ns != 0 ? action->until_ns : action->at_ns;
        first_ns = SL_MIN(first_ns, action->at_ns);
        last_ns = SL_MAX(last_ns, at_ns + (action->verb < SIM_PARTITION ? action->duration_ns : 0));
    }
    if (first_ns == SIM_NEVER)
        return 0;
    /* A fault, or the end of the run, also affects the writes of the period before it. */
    const uint64_t before_ns = first_ns - SL_MIN(first_ns, PERIOD_NS);
    const uint64_t usual_ns = latency_between(world, before_ns / 2, before_ns);
    bool is_slow = false;
    for (uint64_t at_ns = last_ns; at_ns + 2 * PERIOD_NS <= scenario->run_ns; at_ns += PERIOD_NS) {
        is_slow = latency_between(world, at_ns, at_ns + PERIOD_NS) / 2 > usual_ns;
        if (is_slow)
            recovery_ns = at_ns + PERIOD_NS - last_ns;
    }
    return is_slow || usual_ns == SIM_NEVER ? SIM_NEVER : recovery_ns;
}

/* ---- missing items ---- */

/* Time allowed for gossip, and for anti-entropy to repair what gossip missed. */
static uint64_t delivery_timeout_ns(const struct sim_world *world)
{
    const struct sl_config *config = &world->scenario->options.config;
    return 3 * (config->repair_delay_ns + config->dissemination_ns);
}

/* Return true if the node has had time to receive what `originator` wrote at `at_ns`. */
static bool should_have_received_write(const struct sim_world *world, const struct sim_node *node,
                                       uint32_t originator, uint64_t at_ns)
{
    if (node->state != SIM_NODE_UP || node->joined_ns == SIM_NEVER ||
        sim_is_revoked(world, node->number) || sim_is_revoked(world, originator))
        return false;
    uint64_t from_ns = world->start_ns + at_ns;
    from_ns = SL_MAX(node->joined_ns, from_ns);
    return sim_history_connected_ns(&world->history, world->directory.entries[originator].zone,
                                    from_ns, world->now_ns) > delivery_timeout_ns(world);
}

static bool has_stale_version(const struct sim_node *node, const struct sim_item *item,
                              uint64_t latest, bool is_gone)
{
    const struct sl_store *store = sl_engine_fast_path_state(node->engine)->stores[SL_STORE_KV];
    uint64_t held = sl_hashtable_word(&store->table, item->id);
    if (is_gone)
        return held != 0 && !(held & SL_ITEM_DELETED);
    return sl_item_version(held) < sl_item_version(latest);
}

static bool is_item_lost(const struct sim_world *world, const struct sim_item *item)
{
    const struct sim_version *latest = &world->items.versions[item->latest];
    const struct sim_version *end = sim_item_find_invalidation(world, item);
    uint64_t at_ns = end != NULL ? end->at_ns : latest->at_ns;
    bool is_complete = end != NULL ? item->live == 0 : latest->held >= world->up_count;
    if (is_complete || latest->held == 0 || latest->cold->has_ttl ||
        world->nodes[item->originator].state == SIM_NODE_DOWN)
        return false;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        if (should_have_received_write(world, node, item->originator, at_ns) &&
            has_stale_version(node, item, latest->word, end != NULL))
            return true;
    }
    return false;
}

uint64_t sim_count_lost_keys(const struct sim_world *world)
{
    uint64_t lost = 0;
    for (uint32_t i = 0; i < world->items.count; i++)
        lost += !world->items.all[i].is_event && is_item_lost(world, &world->items.all[i]);
    return lost;
}

/*
 * Nodes retain user events only briefly, so an event does not count as missed if partitions or
 * stalls have lasted longer than that.
 */
bool sim_event_is_missed(const struct sim_world *world, const struct sim_item *item,
                         const struct sim_node *node)
{
    const struct sim_version *sent = &world->items.versions[item->latest];
    uint64_t sent_ns = world->start_ns + sent->at_ns;
    uint64_t connected_ns = sim_history_connected_ns(
        &world->history, world->directory.entries[item->originator].zone, sent_ns, world->now_ns);
    return sent->held > 0 && !world->nodes[item->originator].is_adversary &&
           (item->reported[node->number / 64] >> node->number % 64 & 1) == 0 &&
           should_have_received_write(world, node, item->originator, sent->at_ns) &&
           node->joined_ns <= sent_ns &&
           world->now_ns - sent_ns - connected_ns < SL_USER_EVENT_RETENTION_NS;
}

uint64_t sim_count_missed_events(const struct sim_world *world)
{
    uint64_t missed = 0;
    for (uint32_t i = 0; i < world->items.count; i++) {
        for (uint32_t n = 0; world->items.all[i].is_event && n < world->scenario->node_count; n++)
            missed += sim_event_is_missed(world, &world->items.all[i], &world->nodes[n]);
    }
    return missed;
}
