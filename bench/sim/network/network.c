/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/network.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"

/* ---- segments: sets of nodes with identical network conditions ---- */

bool sim_segments_create(struct sim_segments *segments, const uint32_t *zone_of_node,
                         uint32_t node_count, uint32_t zone_count)
{
    *segments = (struct sim_segments){
        .count = zone_count, .capacity = zone_count, .node_count = node_count};
    segments->of_node = calloc(node_count, sizeof(*segments->of_node));
    segments->paths = calloc((size_t)zone_count * zone_count, sizeof(*segments->paths));
    segments->zones = calloc(zone_count, sizeof(*segments->zones));
    if (segments->of_node == NULL || segments->paths == NULL || segments->zones == NULL)
        return false;
    for (uint32_t node = 0; node < node_count; node++)
        segments->of_node[node] = (uint16_t)zone_of_node[node];
    for (uint32_t zone = 0; zone < zone_count; zone++)
        segments->zones[zone] = zone;
    return true;
}

void sim_segments_destroy(struct sim_segments *segments)
{
    free(segments->of_node);
    free(segments->paths);
    free(segments->zones);
    memset(segments, 0, sizeof(*segments));
}

/* ---- splitting segments ---- */

static void grow_segments(struct sim_segments *segments, uint32_t count)
{
    uint32_t capacity = segments->capacity;
    while (capacity < count)
        capacity *= 2;
    if (capacity == segments->capacity)
        return;
    struct sim_path *paths = calloc((size_t)capacity * capacity, sizeof(*paths));
    segments->zones = realloc(segments->zones, capacity * sizeof(*segments->zones));
    if (paths == NULL || segments->zones == NULL)
        errx(1, "out of memory while tracking the network faults of %u node sets", count);
    for (uint32_t from = 0; from < segments->count; from++)
        memcpy(&paths[from * capacity], &segments->paths[from * segments->capacity],
               segments->count * sizeof(*paths));
    free(segments->paths);
    segments->paths = paths;
    segments->capacity = capacity;
}

/* Add a segment with the same paths as an existing one, and return its index. */
static uint32_t clone_segment(struct sim_segments *segments, uint32_t segment)
{
    uint32_t added = segments->count++;
    segments->zones[added] = segments->zones[segment];
    for (uint32_t other = 0; other < added; other++) {
        *sim_segment_path(segments, added, other) = *sim_segment_path(segments, segment, other);
        *sim_segment_path(segments, other, added) = *sim_segment_path(segments, other, segment);
    }
    *sim_segment_path(segments, added, added) = *sim_segment_path(segments, segment, segment);
    return added;
}

/*
 * Classify each segment as inside the set (1), outside it (2) or mixed (3). Return the number of
 * mixed segments.
 */
static uint32_t count_mixed_segments(const struct sim_segments *segments, const uint8_t *set,
                                     uint8_t has[SIM_SEGMENTS_MAX])
{
    uint32_t both = 0;
    memset(has, 0, SIM_SEGMENTS_MAX);
    for (uint32_t node = 0; node < segments->node_count; node++)
        has[segments->of_node[node]] |= set[node] != 0 ? 1 : 2;
    for (uint32_t segment = 0; segment < segments->count; segment++)
        both += has[segment] == 3;
    return both;
}

void sim_segments_split(struct sim_segments *segments, const uint8_t *set)
{
    uint8_t has[SIM_SEGMENTS_MAX];
    uint32_t parts[SIM_SEGMENTS_MAX], before;
    uint32_t both = count_mixed_segments(segments, set, has);
    if (segments->count + both > SIM_SEGMENTS_MAX) {
        sim_segments_merge(segments);
        both = count_mixed_segments(segments, set, has);
    }
    if (segments->count + both > SIM_SEGMENTS_MAX)
        errx(1, "the scenario applies network faults to too many node sets; the limit is %d",
             SIM_SEGMENTS_MAX);
    grow_segments(segments, segments->count + both);
    before = segments->count;
    for (uint32_t segment = 0; segment < before; segment++)
        parts[segment] = has[segment] == 3 ? clone_segment(segments, segment) : segment;
    for (uint32_t node = 0; node < segments->node_count; node++) {
        if (set[node] != 0)
            segments->of_node[node] = (uint16_t)parts[segments->of_node[node]];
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

static bool can_merge_segments(const struct sim_segments *segments, uint32_t a, uint32_t b)
{
    const struct sim_path *within = sim_segment_path(segments, a, a);
    if (segments->zones[a] != segments->zones[b] ||
        !paths_equal(within, sim_segment_path(segments, b, b)) ||
        !paths_equal(within, sim_segment_path(segments, a, b)) ||
        !paths_equal(within, sim_segment_path(segments, b, a)))
        return false;
    for (uint32_t c = 0; c < segments->count; c++) {
        if (c != a && c != b &&
            (!paths_equal(sim_segment_path(segments, a, c), sim_segment_path(segments, b, c)) ||
             !paths_equal(sim_segment_path(segments, c, a), sim_segment_path(segments, c, b))))
            return false;
    }
    return true;
}

/* Merge segment `gone` into `into`, and move the last segment to the freed index. */
static void merge_segment(struct sim_segments *segments, uint32_t gone, uint32_t into)
{
    uint32_t last = --segments->count;
    for (uint32_t node = 0; node < segments->node_count; node++) {
        if (segments->of_node[node] == gone)
            segments->of_node[node] = (uint16_t)into;
        else if (segments->of_node[node] == last)
            segments->of_node[node] = (uint16_t)gone;
    }
    if (gone == last)
        return;
    segments->zones[gone] = segments->zones[last];
    for (uint32_t other = 0; other <= last; other++)
        *sim_segment_path(segments, gone, other) = *sim_segment_path(segments, last, other);
    for (uint32_t other = 0; other <= last; other++)
        *sim_segment_path(segments, other, gone) = *sim_segment_path(segments, other, last);
}

static void merge_partition_times(struct sim_path *kept, const struct sim_path *gone)
{
    if (gone->healed_ns > kept->healed_ns)
        kept->healed_ns = gone->healed_ns;
    if (gone->partition_ns > kept->partition_ns)
        kept->partition_ns = gone->partition_ns;
}

void sim_segments_merge(struct sim_segments *segments)
{
    for (uint32_t a = 0; a < segments->count; a++) {
        for (uint32_t b = a + 1; b < segments->count;) {
            if (!can_merge_segments(segments, a, b)) {
                b++;
                continue;
            }
            for (uint32_t c = 0; c < segments->count; c++) {
                merge_partition_times(sim_segment_path(segments, a, c),
                                      sim_segment_path(segments, b, c));
                merge_partition_times(sim_segment_path(segments, c, a),
                                      sim_segment_path(segments, c, b));
            }
            merge_segment(segments, b, a);
        }
    }
}

/* ---- links of limited rate ---- */

/* Even a slow link buffers this many bytes, which is eight full packets. */
#define QUEUE_BYTES_MIN 12000

static void set_link(struct sim_link *link, const struct sim_action *action)
{
    link->rate = action->number;
    if (link->rate != 0)
        link->queue_ns = SL_MAX(action->duration_ns, QUEUE_BYTES_MIN * SL_SECOND_NS / link->rate);
}

/*
 * With one side, the action sets the links of its hosts, and with two, those between their zones.
 */
static void update_links(struct sim_network *network, const struct sim_action *action,
                         const uint8_t *set_a, const uint8_t *set_b)
{
    const struct sim_segments *segments = &network->segments;
    for (uint32_t a = 0; a < segments->node_count; a++) {
        if (set_a[a] != 0 && action->b.kind == SIM_PICK_ALL) {
            set_link(&network->host_links[a].tx, action);
            if (!action->one_way)
                set_link(&network->host_links[a].rx, action);
            continue;
        }
        for (uint32_t b = 0; set_a[a] != 0 && b < segments->node_count; b++) {
            const uint32_t from = sim_segments_zone_of(segments, a),
                           to = sim_segments_zone_of(segments, b);
            if (set_b[b] == 0 || from == to)
                continue;
            set_link(&network->zone_links[from][to], action);
            if (!action->one_way)
                set_link(&network->zone_links[to][from], action);
        }
    }
}

/*
 * Queue a packet on the links of its path, and return how long the slowest one delays it, or
 * UINT64_MAX if a queue is full. It enters all queues at once, so that one that waits for its
 * host's link does not hold up other hosts' packets on the next.
 */
static uint64_t enqueue_packet(struct sim_network *network, const struct sim_packet_info *info)
{
    const struct sim_segments *segments = &network->segments;
    struct sim_link *const links[] = {
        &network->host_links[info->from].tx,
        &network->zone_links[sim_segments_zone_of(segments, info->from)]
                            [sim_segments_zone_of(segments, info->to)],
        &network->host_links[info->to].rx,
    };
    uint64_t delay_ns = 0;
    for (size_t i = 0; i < SL_COUNT_OF(links); i++) {
        struct sim_link *link = links[i];
        if (link->rate == 0)
            continue;
        if (link->idle_ns > info->now_ns + link->queue_ns)
            return UINT64_MAX;
        link->idle_ns = SL_MAX(link->idle_ns, info->now_ns) +
                        (info->length_bytes + SIM_IP_UDP_BYTES) * SL_SECOND_NS / link->rate;
        delay_ns = SL_MAX(delay_ns, link->idle_ns - info->now_ns);
    }
    return delay_ns;
}

/* ---- packet delivery and network actions ---- */

int sim_network_create(struct sim_network *network, const struct sim_scenario *scenario,
                       uint64_t seed)
{
    uint32_t *zones = malloc(scenario->node_count * sizeof(*zones));
    uint8_t *a = malloc(scenario->node_count), *b = malloc(scenario->node_count);
    memset(network, 0, sizeof(*network));
    network->prng.state = seed;
    network->burst_salt = sl_prng_next(&network->prng);
    network->host_links = calloc(scenario->node_count, sizeof(*network->host_links));
    network->zone_links = calloc(SIM_ZONES_MAX, sizeof(*network->zone_links));
    bool made = zones != NULL && a != NULL && b != NULL && network->host_links != NULL &&
                network->zone_links != NULL;
    for (uint32_t zone = 0; made && zone < scenario->zone_count; zone++) {
        for (uint32_t i = 0; i < scenario->zones[zone].count; i++)
            zones[scenario->zones[zone].first + i] = zone;
    }
    made = made && sim_segments_create(&network->segments, zones, scenario->node_count,
                                       scenario->zone_count);
    for (uint32_t i = 0; made && i < scenario->path_count; i++) {
        for (uint32_t node = 0; node < scenario->node_count; node++) {
            a[node] = sim_selector_has_node(&scenario->paths[i].a, node);
            b[node] = sim_selector_has_node(&scenario->paths[i].b, node);
        }
        sim_network_apply_action(network, &scenario->paths[i], a, b, 0);
    }
    free(zones);
    free(a);
    free(b);
    return made ? 0 : -ENOMEM;
}

void sim_network_destroy(struct sim_network *network)
{
    sim_segments_destroy(&network->segments);
    free(network->host_links);
    free(network->zone_links);
}

static bool random_chance(struct sim_network *network, uint32_t millionths)
{
    return millionths != 0 && sl_prng_below(&network->prng, SIM_MILLION) < millionths;
}

static uint64_t random_path_delay(struct sim_network *network, const struct sim_path *path)
{
    uint64_t delay_ns = path->delay_ns;
    if (path->jitter_ns != 0)
        delay_ns += sl_prng_next(&network->prng) % (path->jitter_ns + 1);
    if (random_chance(network, network->reorder))
        delay_ns += sl_prng_next(&network->prng) % (network->reorder_ns + 1);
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
static bool is_in_loss_burst(const struct sim_network *network, const struct sim_path *path,
                             const struct sim_packet_info *info)
{
    if (path->burst == 0)
        return false;
    uint64_t pair = salted_hash(network->burst_salt, (uint64_t)info->from << 32 | info->to);
    uint64_t window = (info->now_ns + pair % path->burst_ns) / path->burst_ns;
    return salted_hash(pair, window) % SIM_MILLION < path->burst;
}

static bool is_flow_blackholed(const struct sim_network *network, const struct sim_path *path,
                               const struct sim_packet_info *info)
{
    const uint64_t flow =
        (uint64_t)info->from << 40 | (uint64_t)info->to << 16 | info->flow << 1 | info->plane;
    return path->flows != 0 && salted_hash(~network->burst_salt, flow) % SIM_MILLION < path->flows;
}

static bool should_drop_packet(struct sim_network *network, const struct sim_path *path,
                               const struct sim_packet_info *info)
{
    /* A corrupt frame counts as lost: it would fail authentication or the UDP checksum. */
    return random_chance(network, path->loss) || random_chance(network, network->corrupt) ||
           (path->mtu_bytes != 0 && info->length_bytes > path->mtu_bytes) ||
           is_in_loss_burst(network, path, info);
}

struct sim_delivery sim_network_plan_delivery(struct sim_network *network,
                                              const struct sim_packet_info *info)
{
    struct sim_delivery delivery = {.copies = 0};
    const struct sim_path *path = sim_path_between_nodes(&network->segments, info->from, info->to);
    if (path->is_partitioned || (path->blocked >> info->plane & 1) != 0 ||
        is_flow_blackholed(network, path, info))
        return delivery;
    const uint64_t queued_ns = enqueue_packet(network, info);
    if (queued_ns == UINT64_MAX)
        return delivery;
    if (!should_drop_packet(network, path, info))
        delivery.delay_ns[delivery.copies++] = queued_ns + random_path_delay(network, path);
    if (random_chance(network, network->duplicate))
        delivery.delay_ns[delivery.copies++] = queued_ns + random_path_delay(network, path);
    delivery.is_replayed = random_chance(network, network->replay);
    if (delivery.is_replayed)
        delivery.replay_delay_ns = network->replay_ns + random_path_delay(network, path);
    return delivery;
}

static bool is_path_healthy(const struct sim_path *path)
{
    return !path->is_partitioned && path->loss == 0 && path->burst == 0 && path->mtu_bytes == 0 &&
           path->flows == 0;
}

bool sim_path_is_healthy(const struct sim_network *network, uint32_t a, uint32_t b)
{
    return network->duplicate == 0 && network->reorder == 0 && network->replay == 0 &&
           network->corrupt == 0 &&
           is_path_healthy(sim_path_between_nodes(&network->segments, a, b)) &&
           is_path_healthy(sim_path_between_nodes(&network->segments, b, a));
}

bool sim_network_is_healthy(const struct sim_network *network)
{
    for (uint32_t i = 0; i < network->segments.count * network->segments.count; i++) {
        struct sim_path path = *sim_segment_path(&network->segments, i / network->segments.count,
                                                 i % network->segments.count);
        path.loss = path.loss > SIM_MILLION / 100 ? path.loss : 0;
        if (!is_path_healthy(&path) || path.flows != 0 || path.blocked != 0 || path.mtu_bytes != 0)
            return false;
    }
    return network->duplicate == 0 && network->reorder == 0 && network->replay == 0 &&
           network->corrupt == 0;
}

static void update_path(struct sim_path *path, const struct sim_action *action, uint64_t now_ns)
{
    switch (action->verb) {
    case SIM_PARTITION:
        path->partition_ns = path->is_partitioned ? path->partition_ns : now_ns;
        path->is_partitioned = true;
        return;
    case SIM_HEAL:
        path->healed_ns = path->is_partitioned ? now_ns : path->healed_ns;
        path->is_partitioned = false;
        return;
    case SIM_LOSS:
        path->loss = action->millionths;
        return;
    case SIM_FLOWS:
        path->flows = action->millionths;
        return;
    case SIM_BLOCK:
        path->blocked |= (uint8_t)(1u << action->number);
        return;
    case SIM_UNBLOCK:
        path->blocked &= (uint8_t)~(1u << action->number);
        return;
    case SIM_BURST:
        path->burst = action->millionths;
        path->burst_ns = action->duration_ns;
        return;
    case SIM_MTU:
        path->mtu_bytes = action->number;
        return;
    case SIM_RTT:
    case SIM_DELAY:
        path->delay_ns = action->duration_ns;
        path->jitter_ns = action->jitter_ns;
        return;
    default:
        return;
    }
}

static void mark_segments(const struct sim_segments *segments, const uint8_t *set,
                          bool marks[SIM_SEGMENTS_MAX])
{
    memset(marks, 0, SIM_SEGMENTS_MAX * sizeof(*marks));
    for (uint32_t node = 0; node < segments->node_count; node++)
        marks[segments->of_node[node]] |= set[node] != 0;
}

static void update_paths(struct sim_network *network, const struct sim_action *action,
                         const uint8_t *set_a, const uint8_t *set_b, uint64_t now_ns)
{
    struct sim_segments *segments = &network->segments;
    bool in_a[SIM_SEGMENTS_MAX], in_b[SIM_SEGMENTS_MAX];
    sim_segments_split(segments, set_a);
    sim_segments_split(segments, set_b);
    mark_segments(segments, set_a, in_a);
    mark_segments(segments, set_b, in_b);
    for (uint32_t from = 0; from < segments->count; from++) {
        for (uint32_t to = 0; to < segments->count; to++) {
            bool forth = in_a[from] && in_b[to], back = in_a[to] && in_b[from];
            if (forth || (back && !action->one_way))
                update_path(sim_segment_path(segments, from, to), action, now_ns);
        }
    }
}

void sim_network_apply_action(struct sim_network *network, const struct sim_action *action,
                              const uint8_t *set_a, const uint8_t *set_b, uint64_t now_ns)
{
    switch (action->verb) {
    case SIM_DUPLICATE:
        network->duplicate = action->millionths;
        return;
    case SIM_CORRUPT:
        network->corrupt = action->millionths;
        return;
    case SIM_REORDER:
        network->reorder = action->millionths;
        network->reorder_ns = action->duration_ns;
        return;
    case SIM_REPLAY:
        network->replay = action->millionths;
        network->replay_ns = action->duration_ns;
        return;
    case SIM_LINK:
        update_links(network, action, set_a, set_b);
        return;
    default:
        update_paths(network, action, set_a, set_b, now_ns);
        return;
    }
}
