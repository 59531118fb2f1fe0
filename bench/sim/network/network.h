/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The network model: decides whether each packet is lost, delayed, duplicated or replayed.
 *
 * Nodes with identical network conditions form a segment. Each zone starts as one segment and is
 * split when a fault affects only some of its nodes. Conditions are stored per pair of segments, so
 * the cost per packet does not depend on the number of faults.
 *
 * A link of limited rate is a tail-drop queue. All traffic between two zones shares one in each
 * direction, and so does all traffic of a host.
 */
#include <stdint.h>

#include "bench/prng.h"
#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

#define SIM_SEGMENTS_MAX 1024
#define SIM_IP_UDP_BYTES 28 /* IPv4 and UDP headers */

/* Conditions on the one-way path between two segments, or within one. */
struct sim_path {
    uint64_t delay_ns, jitter_ns;     /* a uniform 0 to jitter_ns is added to the delay */
    uint64_t burst_ns;                /* duration of a loss burst */
    uint64_t partition_ns, healed_ns; /* start and end of the last partition, or 0 */
    uint32_t loss, burst;             /* packet loss and fraction of time in a burst, in ppm */
    uint32_t flows;     /* ppm of flows that are blackholed, as by a failed ECMP link */
    uint32_t mtu_bytes; /* longer packets are dropped; 0 disables the limit */
    bool is_partitioned;
    uint8_t blocked; /* bitmask of blocked planes */
};

struct sim_segments {
    uint16_t *of_node;
    struct sim_path *paths; /* matrix indexed by from * capacity + to */
    uint32_t *zones;        /* zone of each segment */
    uint32_t count, capacity, node_count;
};

/* Create one segment per zone. Return false if out of memory. */
bool sim_segments_create(struct sim_segments *segments, const uint32_t *zone_of_node,
                         uint32_t node_count, uint32_t zone_count);
void sim_segments_destroy(struct sim_segments *segments);

/*
 * Split segments so that each is entirely inside or outside `set`, which has one flag per node.
 * Exit if that needs more than SIM_SEGMENTS_MAX segments.
 */
void sim_segments_split(struct sim_segments *segments, const uint8_t *set);
/* Merge segments of the same zone that have identical paths. */
void sim_segments_merge(struct sim_segments *segments);

static inline struct sim_path *sim_segment_path(const struct sim_segments *segments, uint32_t from,
                                                uint32_t to)
{
    return &segments->paths[from * segments->capacity + to];
}

static inline uint32_t sim_segments_zone_of(const struct sim_segments *segments, uint32_t node)
{
    return segments->zones[segments->of_node[node]];
}

static inline struct sim_path *sim_path_between_nodes(const struct sim_segments *segments,
                                                      uint32_t from_node, uint32_t to_node)
{
    return sim_segment_path(segments, segments->of_node[from_node], segments->of_node[to_node]);
}

struct sim_link {
    uint32_t rate;     /* bytes per second, including IP and UDP headers; 0 disables the limit */
    uint64_t queue_ns; /* a packet that would wait longer is dropped */
    uint64_t idle_ns;  /* when the queue will be empty */
};

struct sim_host_links {
    struct sim_link tx, rx;
};

struct sim_network {
    struct sim_segments segments;
    struct sim_host_links *host_links;            /* indexed by node */
    struct sim_link (*zone_links)[SIM_ZONES_MAX]; /* indexed by source and destination zone */
    uint64_t burst_salt;
    uint32_t duplicate, reorder, replay, corrupt; /* probability per packet, in ppm */
    uint64_t reorder_ns, replay_ns;
    struct sl_prng prng, icmp_prng;
};

#define SIM_COPIES_MAX 2 /* a packet and its duplicate */

struct sim_delivery {
    uint32_t copies; /* 0 if the packet is lost */
    uint64_t delay_ns[SIM_COPIES_MAX];
    bool is_replayed; /* replay the packet after replay_delay_ns */
    uint64_t replay_delay_ns;
};

struct sim_packet_info {
    uint64_t now_ns;
    uint32_t from, to; /* node indexes */
    uint32_t length_bytes;
    uint32_t plane, flow;
};

/* Return 0 or -ENOMEM. */
int sim_network_create(struct sim_network *network, const struct sim_scenario *scenario,
                       uint64_t seed);
void sim_network_destroy(struct sim_network *network);
struct sim_delivery sim_network_plan_delivery(struct sim_network *network,
                                              const struct sim_packet_info *info);
/*
 * Return true if no fault drops, reorders or repeats packets between two nodes. Blocked planes and
 * node faults, such as `clog` and `unplug`, are not considered.
 */
bool sim_path_is_healthy(const struct sim_network *network, uint32_t a, uint32_t b);
/*
 * Return true if no path has a fault other than up to 1% loss. Node faults, such as `clog` and
 * `unplug`, are not considered.
 */
bool sim_network_is_healthy(const struct sim_network *network);
/* Apply a network action. `a` and `b` have one flag per node and select its two sides. */
void sim_network_apply_action(struct sim_network *network, const struct sim_action *action,
                              const uint8_t *a, const uint8_t *b, uint64_t now_ns);

__END_DECLS
