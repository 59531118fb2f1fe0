/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The state of one simulation, which runs on a single thread in virtual time. One timer wheel
 * schedules packets and node wakeups, and one seed determines all random numbers. now_ns starts at
 * a nonzero value; sim_world_elapsed_ns() returns the time since the start of the run.
 */
#include "bench/sim/base/history.h"
#include "bench/sim/base/invariants.h"
#include "bench/sim/base/measurements.h"
#include "bench/sim/base/metrics.h"
#include "bench/sim/faults/adversary.h"
#include "bench/sim/faults/forgeries.h"
#include "bench/sim/modules/authority/authority.h"
#include "bench/sim/modules/bfd/bfd.h"
#include "bench/sim/modules/fastprobe/fastprobe.h"
#include "bench/sim/modules/lease/leases.h"
#include "bench/sim/network/directory.h"
#include "bench/sim/network/network.h"
#include "bench/sim/network/overhead.h"
#include "bench/sim/network/packet.h"
#include "bench/sim/network/sending.h"
#include "bench/sim/network/signer.h"
#include "bench/sim/node/memory.h"
#include "bench/sim/node/node.h"
#include "bench/sim/truth/item_versions.h"
#include "bench/sim/truth/oracle.h"
#include "bench/sim/truth/repairs.h"
#include "bench/sim/truth/sessions.h"
#include "bench/sim/truth/tally.h"

__BEGIN_DECLS

/* Initial tick of the simulated clock. It is nonzero so that no valid timestamp is 0. */
#define SIM_START_TICK  (1ull << 25)
#define SIM_WALL_S      1800000000ull /* Unix time at the start of every run */
#define SIM_SAMPLE_NS   (100 * SL_MILLISECOND_NS)
#define SIM_WATCHED_MAX 8 /* randomly chosen nodes whose whole view is checked */

enum sim_timer_kind {
    SIM_TIMER_PACKET,
    SIM_TIMER_WAKE,
    SIM_TIMER_TASK,
    SIM_TIMER_BFD,
    SIM_TIMER_ICMP
};

/* A pending action on one node, from a statement that is staggered with `over TIME`. */
struct sim_staggered_action {
    uint64_t at_ns; /* due time, since the start of the run */
    uint32_t node;
    enum sim_verb verb;
};

struct sim_world {
    const struct sim_scenario *scenario;
    uint64_t seed, now_ns, start_ns;
    struct sim_directory directory;
    struct sim_wheel wheel;
    struct sim_packet_pool pool;
    struct sim_network network;
    struct sim_replay replay;
    struct sim_capture *capture; /* NULL unless --capture is used */
    uint64_t replayed_ns;        /* time of the last replayed packet */
    struct sim_forgeries forgeries;
    struct sim_history history;
    struct sim_signer signer;
    struct sim_authority authority;
    struct sim_repairs repairs;
    struct sim_node *nodes;
    bool is_isolated[SIM_ZONES_MAX]; /* the zone is partitioned from all others */
    uint64_t healed_ns;              /* when a partition last healed, or 0 */
    uint64_t disturbed_ns;           /* end of the last fault other than node churn */
    uint64_t disconnected_ns;        /* latest sample at which the nodes were unable to merge */
    /*
     * Set at [a][b], for b <= a, if any path between the two zones is partitioned or loses at least
     * half of its packets.
     */
    bool is_partitioned[SIM_ZONES_MAX][SIM_ZONES_MAX];
    uint32_t zone_up[SIM_ZONES_MAX]; /* running nodes in each zone */
    struct sl_prng prng;             /* randomness for actions, sampling and the engines' secrets */
    uint64_t *action_due_ns;         /* next run time of each action, or SIM_NEVER */
    struct sim_staggered_action *staggered; /* sorted by due time */
    uint32_t staggered_count, staggered_capacity;
    uint64_t next_action_ns;
    uint8_t *named[SIM_NAMES_MAX]; /* node sets defined by `pick`; NULL until it runs */

    uint64_t trace;
    uint64_t true_hash;    /* view hash that a correct view would have */
    uint64_t sampled_hash; /* true_hash at the last sample */
    uint32_t up_count;
    uint64_t node_ns;        /* total node uptime; added to when a node stops or the run ends */
    uint64_t bytes, packets; /* totals sent and received by all nodes */
    uint64_t state_bytes;    /* bytes of kv and event gossip sent */
    struct sim_fastprobe_oracle fastprobe;
    struct sim_planes planes;
    uint32_t flow; /* ECMP flow of the frame that is being sent */
    struct sim_sessions sessions;
    struct sim_fences fences;
    struct sim_tables tables;
    struct sim_items items;
    struct sim_overhead overhead;
    struct sim_estimates estimates;
    struct sim_metrics metrics;
    struct sim_invariants invariants;
    struct sim_measurements watch;
    bool samples_equality, samples_states, samples_policies;
    struct sim_tally *tallies; /* in the order of the scenario's expectations */
    uint64_t next_sample_ns;
    uint64_t *watched_words[SIM_WATCHED_MAX]; /* state words at the previous check */
    uint32_t watched[SIM_WATCHED_MAX];
    uint32_t watched_generations[SIM_WATCHED_MAX];

    uint8_t *tx_buffer;     /* TX buffer shared by all engines */
    struct sl_input *input; /* input buffer shared by all engines */
    struct sim_memory memory;
    uint64_t outsider_tx_counter; /* TX counter for frames forged by a non-member */
    struct sim_adversaries adversaries;
};

static inline uint64_t sim_world_elapsed_ns(const struct sim_world *world)
{
    return world->now_ns - world->start_ns;
}

static inline uint64_t sim_world_unix_s(const struct sim_world *world)
{
    return SIM_WALL_S + sim_world_elapsed_ns(world) / SL_SECOND_NS;
}

/*
 * Return true if an adversary that sends arbitrary frames can create accepted records for this
 * member: for itself, for any member if signing is off, and for unused names if keys are not
 * certified.
 */
static inline bool sim_member_can_be_impersonated(const struct sim_world *world, uint32_t member)
{
    const struct sim_scenario *scenario = world->scenario;
    const struct sim_node *node = &world->nodes[member];
    return scenario->has_adversary && (node->is_adversary || !scenario->signs_claims ||
                                       (node->start_count == 0 && !scenario->has_authority));
}

static inline void sim_metric_add(struct sim_world *world, enum sim_metric metric, uint64_t by)
{
    world->metrics.values[metric] += by;
}

/* Return how long DEAD records can keep appearing after the fault that caused them has ended. */
static inline uint64_t sim_fault_aftermath_ns(const struct sim_world *world)
{
    const struct sl_config *config = &world->scenario->options.config;
    return 2 * config->suspicion_max_ns + config->dissemination_ns;
}

/* Return the time allowed for detecting that a generation ended and for stale updates to drain. */
static inline uint64_t sim_resurrection_grace_ns(const struct sim_world *world)
{
    return 60000000000ull + 4 * world->scenario->options.config.suspicion_max_ns;
}

__END_DECLS
