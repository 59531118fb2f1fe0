/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/network.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- segments ---- */

bool sim_segments_create(struct sim_segments *p, const uint32_t *zone_of_node, uint32_t node_count,
                         uint32_t zone_count)
{
    *p = (struct sim_segments){
        .count = zone_count, .capacity = zone_count, .node_count = node_count};
    p->of_node = calloc(node_count, sizeof(*p->of_node));
    p->paths = calloc((size_t)zone_count * zone_count, sizeof(*p->paths));
    p->zones = calloc(zone_count, sizeof(*p->zones));
    if (p->of_node == NULL || p->paths == NULL || p->zones == NULL)
        return false;
    for (uint32_t node = 0; node < node_count; node++)
        p->of_node[node] = (uint16_t)zone_of_node[node];
    for (uint32_t zone = 0; zone < zone_count; zone++)
        p->zones[zone] = zone;
    return true;
}

void sim_segments_destroy(struct sim_segments *p)
{
    free(p->of_node);
    free(p->paths);
    free(p->zones);
    memset(p, 0, sizeof(*p));
}

/* ---- splitting segments ---- */

static void grow_segments(struct sim_segments *p, uint32_t count)
{
    uint32_t capacity = p->capacity;
    while (capacity < count)
        capacity *= 2;
    if (capacity == p->capacity)
        return;
    struct sim_path *paths = calloc((size_t)capacity * capacity, sizeof(*paths));
    p->zones = realloc(p->zones, capacity * sizeof(*p->zones));
    if (paths == NULL || p->zones == NULL)
        errx(1, "out of memory while tracking the network faults of %u node sets", count);
    for (uint32_t from = 0; from < p->count; from++)
        memcpy(&paths[from * capacity], &p->paths[from * p->capacity], p->count * sizeof(*paths));
    free(p->paths);
    p->paths = paths;
    p->capacity = capacity;
}

/* Add a segment with the same paths as an existing one, and return its index. */
static uint32_t clone_segment(struct sim_segments *p, uint32_t segment)
{
    uint32_t added = p->count++;
    p->zones[added] = p->zones[segment];
    for (uint32_t other = 0; other < added; other++) {
        *sim_segment_path(p, added, other) = *sim_segment_path(p, segment, other);
        *sim_segment_path(p, other, added) = *sim_segment_path(p, other, segment);
    }
    *sim_segment_path(p, added, added) = *sim_segment_path(p, segment, segment);
    return added;
}

/*
 * Classify each segment as inside the set (1), outside it (2) or mixed (3). Return the number of
 * mixed segments.
 */
static uint32_t count_mixed_segments(const struct sim_segments *p, const uint8_t *set,
                                     uint8_t has[SIM_SEGMENTS_MAX])
{
    uint32_t both = 0;
    memset(has, 0, SIM_SEGMENTS_MAX);
    for (uint32_t node = 0; node < p->node_count; node++)
        has[p->of_node[node]] |= set[node] != 0 ? 1 : 2;
    for (uint32_t segment = 0; segment < p->count; segment++)
        both += has[segment] == 3;
    return both;
}

void sim_segments_split(struct sim_segments *p, const uint8_t *set)
{
    uint8_t has[SIM_SEGMENTS_MAX];
    uint32_t parts[SIM_SEGMENTS_MAX], before;
    uint32_t both = count_mixed_segments(p, set, has);
    if (p->count + both > SIM_SEGMENTS_MAX) {
        sim_segments_merge(p);
        both = count_mixed_segments(p, set, has);
    }
    if (p->count + both > SIM_SEGMENTS_MAX)
        errx(1, "the scenario applies network faults to too many node sets; the limit is %d",
             SIM_SEGMENTS_MAX);
    grow_segments(p, p->count + both);
    before = p->count;
    for (uint32_t segment = 0; segment < before; segment++)
        parts[segment] = has[segment] == 3 ? clone_segment(p, segment) : segment;
    for (uint32_t node = 0; node < p->node_count; node++) {
        if (set[node] != 0)
            p->of_node[node] = (uint16_t)parts[p->of_node[node]];
    }
}

/* ---- merging segments ---- */

/* Compare current conditions only, ignoring the times of past partitions. */
static bool paths_equal(const struct sim_path *a, const struct sim_path *b)
{
    return a->delay_ns == b->delay_ns && a->jitter_ns == b->jitter_ns && a->loss == b->loss &&
           a->burst == b->burst && (a->burst == 0 || a->burst_ns == b->burst_ns) &&
           a->mtu_bytes == b->mtu_bytes && a->is_partitioned == b->is_partitioned &&
           a->blocked == b->blocked && a->flows == b->flows;
}

static bool can_merge_segments(const struct sim_segments *p, uint32_t a, uint32_t b)
{
    const struct sim_path *within = sim_segment_path(p, a, a);
    if (p->zones[a] != p->zones[b] || !paths_equal(within, sim_segment_path(p, b, b)) ||
        !paths_equal(within, sim_segment_path(p, a, b)) ||
        !paths_equal(within, sim_segment_path(p, b, a)))
        return false;
    for (uint32_t c = 0; c < p->count; c++) {
        if (c != a && c != b &&
            (!paths_equal(sim_segment_path(p, a, c), sim_segment_path(p, b, c)) ||
             !paths_equal(sim_segment_path(p, c, a), sim_segment_path(p, c, b))))
            return false;
    }
    return true;
}

/* Merge segment `gone` into `into`, and move the last segment to the freed index. */
static void merge_segment(struct sim_segments *p, uint32_t gone, uint32_t into)
{
    uint32_t last = --p->count;
    for (uint32_t node = 0; node < p->node_count; node++) {
        if (p->of_node[node] == gone)
            p->of_node[node] = (uint16_t)into;
        else if (p->of_node[node] == last)
            p->of_node[node] = (uint16_t)gone;
    }
    if (gone == last)
        return;
    p->zones[gone] = p->zones[last];
    for (uint32_t other = 0; other <= last; other++)
        *sim_segment_path(p, gone, other) = *sim_segment_path(p, last, other);
    for (uint32_t other = 0; other <= last; other++)
        *sim_segment_path(p, other, gone) = *sim_segment_path(p, other, last);
}

static void merge_partition_times(struct sim_path *kept, const struct sim_path *gone)
{
    if (gone->healed_ns > kept->healed_ns)
        kept->healed_ns = gone->healed_ns;
    if (gone->partition_ns > kept->partition_ns)
        kept->partition_ns = gone->partition_ns;
}

void sim_segments_merge(struct sim_segments *p)
{
    for (uint32_t a = 0; a < p->count; a++) {
        for (uint32_t b = a + 1; b < p->count;) {
            if (!can_merge_segments(p, a, b)) {
                b++;
                continue;
            }
            for (uint32_t c = 0; c < p->count; c++) {
                merge_partition_times(sim_segment_path(p, a, c), sim_segment_path(p, b, c));
                merge_partition_times(sim_segment_path(p, c, a), sim_segment_path(p, c, b));
            }
            merge_segment(p, b, a);
        }
    }
}

/* ---- packet delivery and network actions ---- */

int sim_network_create(struct sim_network *n, const struct sim_scenario *s, uint64_t seed)
{
    uint32_t *zones = malloc(s->node_count * sizeof(*zones));
    uint8_t *a = malloc(s->node_count), *b = malloc(s->node_count);
    memset(n, 0, sizeof(*n));
    n->prng.state = seed;
    n->burst_salt = sl_prng_next(&n->prng);
    bool made = zones != NULL && a != NULL && b != NULL;
    for (uint32_t zone = 0; made && zone < s->zone_count; zone++) {
        for (uint32_t i = 0; i < s->zones[zone].count; i++)
            zones[s->zones[zone].first + i] = zone;
    }
    made = made && sim_segments_create(&n->segments, zones, s->node_count, s->zone_count);
    for (uint32_t i = 0; made && i < s->path_count; i++) {
        for (uint32_t node = 0; node < s->node_count; node++) {
            a[node] = sim_pick_has_node(&s->paths[i].a, node);
            b[node] = sim_pick_has_node(&s->paths[i].b, node);
        }
        sim_network_apply_action(n, &s->paths[i], a, b, 0);
    }
    free(zones);
    free(a);
    free(b);
    return made ? 0 : -ENOMEM;
}

void sim_network_destroy(struct sim_network *n)
{
    sim_segments_destroy(&n->segments);
}

static bool draw_chance(struct sim_network *n, uint32_t millionths)
{
    return millionths != 0 && sl_prng_below(&n->prng, SIM_MILLION) < millionths;
}

static uint64_t draw_delay(struct sim_network *n, const struct sim_path *path)
{
    uint64_t delay_ns = path->delay_ns;
    if (path->jitter_ns != 0)
        delay_ns += sl_prng_next(&n->prng) % (path->jitter_ns + 1);
    if (draw_chance(n, n->reorder))
        delay_ns += sl_prng_next(&n->prng) % (n->reorder_ns + 1);
    return delay_ns;
}

static uint64_t salted_hash(uint64_t salt, uint64_t what)
{
    /* The multiplier is odd, so different values of `what` give different PRNG states. */
    struct sl_prng prng = {salt + what * 0xd1342543de82ef95ull};
    return sl_prng_next(&prng);
}

/*
 * Model burst loss by dividing time into windows, in each of which a pair of nodes loses either all
 * packets or none. A hash of the pair and the window decides, so no per-pair state is needed.
 */
static bool is_in_burst(const struct sim_network *n, const struct sim_path *path,
                        const struct sim_packet_info *p)
{
    if (path->burst == 0)
        return false;
    uint64_t pair = salted_hash(n->burst_salt, (uint64_t)p->from << 32 | p->to);
    uint64_t window = (p->now_ns + pair % path->burst_ns) / path->burst_ns;
    return salted_hash(pair, window) % SIM_MILLION < path->burst;
}

static bool is_in_lost_flow(const struct sim_network *n, const struct sim_path *path,
                            const struct sim_packet_info *p)
{
    const uint64_t flow = (uint64_t)p->from << 40 | (uint64_t)p->to << 16 | p->flow << 1 | p->plane;
    return path->flows != 0 && salted_hash(~n->burst_salt, flow) % SIM_MILLION < path->flows;
}

static bool is_lost(struct sim_network *n, const struct sim_path *path,
                    const struct sim_packet_info *p)
{
    /* A corrupt frame counts as lost: it would fail authentication or the UDP checksum. */
    return draw_chance(n, path->loss) || draw_chance(n, n->corrupt) ||
           (path->mtu_bytes != 0 && p->length_bytes > path->mtu_bytes) || is_in_burst(n, path, p);
}

struct sim_delivery sim_network_plan_delivery(struct sim_network *n,
                                              const struct sim_packet_info *p)
{
    struct sim_delivery delivery = {.copies = 0};
    const struct sim_path *path = sim_path_between_nodes(&n->segments, p->from, p->to);
    if (path->is_partitioned || (path->blocked >> p->plane & 1) != 0 || is_in_lost_flow(n, path, p))
        return delivery;
    if (!is_lost(n, path, p))
        delivery.delay_ns[delivery.copies++] = draw_delay(n, path);
    if (draw_chance(n, n->duplicate))
        delivery.delay_ns[delivery.copies++] = draw_delay(n, path);
    delivery.is_replayed = draw_chance(n, n->replay);
    if (delivery.is_replayed)
        delivery.replay_delay_ns = n->replay_ns + draw_delay(n, path);
    return delivery;
}

static bool is_path_healthy(const struct sim_path *path)
{
    return !path->is_partitioned && path->loss == 0 && path->burst == 0 && path->mtu_bytes == 0 &&
           path->flows == 0;
}

bool sim_path_is_healthy(const struct sim_network *n, uint32_t a, uint32_t b)
{
    return n->duplicate == 0 && n->reorder == 0 && n->replay == 0 && n->corrupt == 0 &&
           is_path_healthy(sim_path_between_nodes(&n->segments, a, b)) &&
           is_path_healthy(sim_path_between_nodes(&n->segments, b, a));
}

bool sim_network_is_healthy(const struct sim_network *n)
{
    for (uint32_t i = 0; i < n->segments.count * n->segments.count; i++) {
        struct sim_path path =
            *sim_segment_path(&n->segments, i / n->segments.count, i % n->segments.count);
        path.loss = path.loss > SIM_MILLION / 100 ? path.loss : 0;
        if (!is_path_healthy(&path) || path.flows != 0 || path.blocked != 0 || path.mtu_bytes != 0)
            return false;
    }
    return n->duplicate == 0 && n->reorder == 0 && n->replay == 0 && n->corrupt == 0;
}

static void update_path(struct sim_path *path, const struct sim_action *a, uint64_t now_ns)
{
    switch (a->verb) {
    case SIM_PARTITION:
        path->partition_ns = path->is_partitioned ? path->partition_ns : now_ns;
        path->is_partitioned = true;
        return;
    case SIM_HEAL:
        path->healed_ns = path->is_partitioned ? now_ns : path->healed_ns;
        path->is_partitioned = false;
        return;
    case SIM_LOSS:
        path->loss = a->millionths;
        return;
    case SIM_FLOWS:
        path->flows = a->millionths;
        return;
    case SIM_BLOCK:
        path->blocked |= (uint8_t)(1u << a->number);
        return;
    case SIM_UNBLOCK:
        path->blocked &= (uint8_t) ~(1u << a->number);
        return;
    case SIM_BURST:
        path->burst = a->millionths;
        path->burst_ns = a->duration_ns;
        return;
    case SIM_MTU:
        path->mtu_bytes = a->number;
        return;
    case SIM_RTT:
    case SIM_DELAY:
        path->delay_ns = a->duration_ns;
        path->jitter_ns = a->jitter_ns;
        return;
    default:
        return;
    }
}

static void mark_segments(const struct sim_segments *p, const uint8_t *set,
                          bool marks[SIM_SEGMENTS_MAX])
{
    memset(marks, 0, SIM_SEGMENTS_MAX * sizeof(*marks));
    for (uint32_t node = 0; node < p->node_count; node++)
        marks[p->of_node[node]] |= set[node] != 0;
}

static void update_paths(struct sim_network *n, const struct sim_action *a, const uint8_t *set_a,
                         const uint8_t *set_b, uint64_t now_ns)
{
    struct sim_segments *p = &n->segments;
    bool in_a[SIM_SEGMENTS_MAX], in_b[SIM_SEGMENTS_MAX];
    sim_segments_split(p, set_a);
    sim_segments_split(p, set_b);
    mark_segments(p, set_a, in_a);
    mark_segments(p, set_b, in_b);
    for (uint32_t from = 0; from < p->count; from++) {
        for (uint32_t to = 0; to < p->count; to++) {
            bool forth = in_a[from] && in_b[to], back = in_a[to] && in_b[from];
            if (forth || (back && !a->one_way))
                update_path(sim_segment_path(p, from, to), a, now_ns);
        }
    }
}

void sim_network_apply_action(struct sim_network *n, const struct sim_action *a,
                              const uint8_t *set_a, const uint8_t *set_b, uint64_t now_ns)
{
    switch (a->verb) {
    case SIM_DUPLICATE:
        n->duplicate = a->millionths;
        return;
    case SIM_CORRUPT:
        n->corrupt = a->millionths;
        return;
    case SIM_REORDER:
        n->reorder = a->millionths;
        n->reorder_ns = a->duration_ns;
        return;
    case SIM_REPLAY:
        n->replay = a->millionths;
        n->replay_ns = a->duration_ns;
        return;
    default:
        update_paths(n, a, set_a, set_b, now_ns);
        return;
    }
}
