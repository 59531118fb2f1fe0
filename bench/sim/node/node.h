/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A simulated node: the real engine and fast path, and simulator state that survives restarts. */
#include "bench/sim/base/byte_window.h"
#include "bench/sim/modules/lease/leases.h"
#include "bench/sim/network/icmp.h"
#include "bench/sim/network/packet.h"
#include "bench/sim/network/sealing.h"
#include "bench/sim/node/saved_state.h"
#include "lib/engine/preload.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/items/items.h"
#include "lib/host/engine.h"
#include "lib/host/fast.h"
#include "lib/host/service.h"
#include "lib/store/view/published.h"

__BEGIN_DECLS

struct sim_action;
struct sim_world;

#define SIM_POLL_NS    SL_MILLISECOND_NS /* base poll interval, which starvation lengthens */
#define SIM_POLL_BURST 32                /* packets per poll while CPU-starved */

#define SIM_SEED_CAP_BYTES 5000000u /* bandwidth limit of a seed, in bytes per second */

enum sim_node_state { SIM_NODE_DOWN, SIM_NODE_UP, SIM_NODE_PAUSED };

enum sim_task { SIM_TASK_NONE, SIM_TASK_START, SIM_TASK_RESUME };

/* A node's latest drain or maintenance announcement. */
struct sim_out_of_service {
    enum sl_service service;
    bool is_known; /* all running nodes have received the announcement */
    uint64_t word, until_ns;
};

/* A node's configured bandwidth limits, in bytes per second. They also apply while it is down. */
struct sim_limits {
    uint32_t usual, join, state;
};

/* The fields before item_hash are used for every event, and the event loop prefetches them. */
struct sim_node {
    struct sim_timer wake; /* timer for the engine's next deadline */
    uint64_t deadline_ns;
    struct sl_engine *engine;
    struct sl_lane *lane;
    struct sim_world *world;
    enum sim_node_state state;
    uint32_t number;
    uint64_t word; /* the node's own state word after its last engine step */
    uint64_t started_ns;
    uint64_t join_limit_until_ns; /* end of the join bandwidth limit; SIM_NEVER while joining */
    struct sim_byte_window meter; /* TX and RX bytes; also counts RX while the node is down */
    struct sim_limits limits;
    /* The node left or lost a name conflict, and is stopped when the engine step returns. */
    bool has_left;
    bool is_starved;
    bool is_seed;
    bool has_tags;       /* the node set the scenario's tags at startup */
    uint32_t sent;       /* frames sent in the current engine step */
    uint32_t ecmp_bytes; /* bytes sent from ECMP ports in the current step */
    /*
     * Bitmasks of the network planes whose link is down: now, and as last reported to the engine.
     */
    uint8_t unplugged, reported_unplugged;

    uint64_t dead_word,
        dead_word_ns;   /* the highest DEAD word that any viewer held, and since when */
    uint64_t item_hash; /* this node's contribution to sim_world.true_hash */
    enum sim_task task;
    struct sim_timer task_timer;
    struct sl_counters *counters;
    struct sim_byte_window refused; /* the part of `meter` that is exempt from the limit */
    /*
     * Bytes charged in the last SIM_MEAN_SECONDS. While a higher limit applies, they are scaled
     * down to the normal limit.
     */
    struct sim_byte_window mean;
    struct sim_packet_queue backlog;
    uint32_t ring;       /* RX ring size, in packets */
    uint32_t overflowed; /* packets dropped by the full RX ring since the last poll */
    uint64_t poll_every_ns, next_poll_ns, starved_until_ns;
    uint64_t clog_from_ns, clog_until_ns; /* interval in which all its traffic is dropped */
    uint32_t start_count;                 /* number of times that the node has started */
    uint64_t joined_ns;                   /* when it last joined; SIM_NEVER while joining */
    uint64_t down_ns, paused_ns, resumed_ns;
    /*
     * The node was unresponsive for too long, so declaring it dead before this time is not a false
     * positive.
     */
    uint64_t exempt_until_ns;
    uint64_t issued;         /* highest state word that the node has ever issued */
    uint64_t partition_word; /* highest state word declared dead because of a partition */
    uint32_t crash;          /* index of its last crash incident, or SIM_INCIDENT_NONE */
    uint32_t update;         /* index of its last update incident */
    uint32_t removal;        /* index of its last removal incident */
    uint32_t revocation;     /* index of its last revocation incident */
    uint32_t start;          /* index of its last entry in watch.starts */
    uint64_t forged;         /* highest state word that an adversary forged for it */
    uint64_t forged_alive;   /* the same, for ALIVE records only */
    uint64_t forged_dead;    /* highest forged DEAD word that a node has accepted */
    bool has_forged;
    bool is_adversary; /* the node sends arbitrary frames, so most checks skip it */
    bool was_full;     /* its member table has overflowed since it started */
    /* The latest anti-entropy session. sync_began_ns is 0 once it has ended. */
    uint64_t sync_number, sync_began_ns;
    uint8_t moves;   /* how often its address has changed */
    bool moves_next; /* change the address, and the zone to next_zone, at the next start */
    uint32_t next_zone;
    int64_t clock_s;                     /* wall clock offset */
    int32_t drift_ppm;                   /* how much faster its clock runs */
    struct sl_items_shared items;        /* callbacks for shared kv records */
    uint64_t drift_from_ns, drift_at_ns; /* simulator and local time when the drift began */
    /* The highest kv version word that the node has written, and the highest before that run. */
    uint64_t highest_word, earlier_runs_word;
    uint32_t highest_run;
    struct sim_byte_window log_meter; /* LOG frames sent under state_bandwidth_limit */
    uint64_t state_sent_bytes;        /* kv bytes sent, for the overhead metrics */
    uint64_t frozen_at_ns;            /* local time at which its clock froze, or 0 */
    struct sim_out_of_service away;
    uint64_t maintained_ns;              /* end of its last maintenance period */
    uint64_t up_sum;                     /* sum of the IDs of the members that it has reported up */
    struct sl_crash_notice crash_notice; /* what its companion process would send */
    struct sim_leases leases;
    struct sim_sealing sealing;
    struct sim_saved_state saved;
    bool is_misadvertised;   /* the node runs, but advertises a wrong UDP port */
    bool misadvertises_next; /* the value of is_misadvertised after its next start */
    struct sim_kernel kernel;
} __attribute__((aligned(SL_CACHE_LINE)));

/* Return the offset of the engine in a node's private memory, after the lane and counters. */
size_t sim_node_engine_offset(void);
/* Compute the address of a node's engine without reading the node, for prefetching. */
const struct sl_engine *sim_node_engine_address(const struct sim_world *world, uint32_t number);

struct sl_engine_layout sim_node_engine_layout(struct sim_world *world,
                                               const struct sl_items_shared *items,
                                               struct sl_arena *arrays);

/* Start a node, which joins through the seeds from its first step. Return 0 or -ENOMEM. */
int sim_node_start(struct sim_node *node);
/* Start a node as an established member. It may share the member table of `model`, if not NULL. */
int sim_node_start_preloaded(struct sim_node *node, const struct sim_node *model);
/* Stop the node without announcing a leave. */
void sim_node_stop(struct sim_node *node);
/* Act as the companion process of a node that is being killed. */
void sim_node_send_crash_notice(struct sim_node *node);

/* Add the engine's counters to the run's metrics. Call this when the node stops or the run ends. */
void sim_node_collect_stats(struct sim_node *node);

void sim_node_run_engine(struct sim_node *node, const struct sl_input *input);
/* Deliver a packet to the node, which takes ownership of it. */
void sim_node_receive(struct sim_node *node, struct sim_packet *packet);
/* Handle the node's wakeup timer: run the engine if its deadline or next poll is due. */
void sim_node_wake(struct sim_node *node);

void sim_node_pause(struct sim_node *node);
/* Pauses the node and stops its clock, as when a virtual machine is stopped. */
void sim_node_freeze(struct sim_node *node);
void sim_node_resume(struct sim_node *node);
/* Simulate CPU starvation: poll at `millionths` (ppm) of the normal rate until `until_ns`. */
void sim_node_starve_cpu(struct sim_node *node, uint32_t millionths, uint64_t until_ns);
/* Make the node's clock run fast by `ppm`, or slow if it is negative. */
void sim_node_set_clock_drift(struct sim_node *node, int32_t ppm);

__END_DECLS
