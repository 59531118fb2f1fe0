/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * One cluster in one process and virtual time. One wheel has everything that will happen; one seed
 * gives all random numbers. Times inside are the engines'; sim_world_ns() gives the time since the
 * start.
 */
#include "bench/sim/authority.h"
#include "bench/sim/bfd.h"
#include "bench/sim/capture.h"
#include "bench/sim/copies.h"
#include "bench/sim/directory.h"
#include "bench/sim/estimates.h"
#include "bench/sim/gates.h"
#include "bench/sim/invariants.h"
#include "bench/sim/items.h"
#include "bench/sim/liar.h"
#include "bench/sim/lies.h"
#include "bench/sim/lives.h"
#include "bench/sim/memory.h"
#include "bench/sim/metrics.h"
#include "bench/sim/near.h"
#include "bench/sim/network.h"
#include "bench/sim/node.h"
#include "bench/sim/origin.h"
#include "bench/sim/packet.h"
#include "bench/sim/plane_sights.h"
#include "bench/sim/readings.h"
#include "bench/sim/repairs.h"
#include "bench/sim/replay.h"
#include "bench/sim/tally.h"
#include "bench/sim/watch.h"

__BEGIN_DECLS

/* Engines' clocks begin here, so that no time is 0. */
#define SIM_START_TICK  (1ull << 25)
#define SIM_WALL_S      1800000000ull /* seconds since 1970 at the start */
#define SIM_SAMPLE_NS   100000000ull
#define SIM_WATCHED_MAX 8 /* viewers whose every word is compared with its earlier value */

enum sim_link_kind { SIM_LINK_PACKET, SIM_LINK_WAKE, SIM_LINK_CHORE, SIM_LINK_SESSIONS };

/* A node whose turn comes later, in an action that takes some time. */
struct sim_turn {
    uint64_t at_ns; /* since the start */
    uint32_t node;
    enum sim_verb verb;
};

/* A node's place among those that an action has chosen. */
struct sim_rank {
    uint32_t index, count;
};

struct sim_world {
    const struct sim_scenario *scenario;
    uint64_t seed, now_ns, start_ns;
    struct sim_directory directory;
    struct sim_wheel wheel;
    struct sim_packet_pool pool;
    struct sim_network network;
    struct sim_replay replay;
    struct sim_capture *capture; /* NULL: none */
    uint64_t replayed_ns;        /* when the last old packet came */
    struct sim_lies lies;
    struct sim_lives lives;
    struct sim_origin origin;
    struct sim_authority authority;
    struct sim_repairs repairs;
    struct sim_node *nodes;
    bool is_cut_off[SIM_ZONES_MAX]; /* from all others */
    uint64_t healed_ns;             /* end of the last cut; 0: there was none */
    uint64_t disturbed_ns;          /* end of the last fault, other than that nodes come and go */
    bool is_cut[SIM_ZONES_MAX][SIM_ZONES_MAX]; /* in one direction at least, between some nodes */
    uint32_t zone_up[SIM_ZONES_MAX];           /* nodes that run there */
    struct sl_prng prng;                       /* for the timeline, and for nodes' seeds */
    uint64_t *action_due_ns;                   /* SIM_NEVER: done */
    struct sim_turn *turns;                    /* in the order of time */
    uint32_t turn_count, turn_capacity;
    uint64_t next_action_ns;
    uint8_t *named[SIM_NAMES_MAX]; /* one byte per node; NULL: not picked yet */

    uint64_t trace;
    uint64_t true_hash; /* the view hash of the nodes that run */
    uint32_t up_count;
    uint64_t node_ns;        /* total uptime of all nodes that stopped */
    uint64_t bytes, packets; /* sent and received */
    uint64_t state_bytes;    /* part of `bytes`: sent in rounds of soft state and users' events */
    uint64_t sample_bytes;   /* sent for aggregates */
    struct sim_readings readings;
    struct sim_near_sights near;
    struct sim_planes planes;
    uint32_t flow; /* of the frame that is being sent: struct sl_buffer */
    struct sim_sessions sessions;
    struct sim_gates gates;
    struct sim_items items;
    struct sim_copies copies;
    struct sim_estimates estimates;
    struct sim_metrics metrics;
    struct sim_invariants invariants;
    struct sim_watch watch;
    bool samples_equality, samples_states, samples_facts;
    struct sim_tally *tallies; /* in the order of the scenario's expectations */
    uint64_t next_sample_ns;
    uint64_t *watched_words[SIM_WATCHED_MAX]; /* 0 = not known */
    uint32_t watched[SIM_WATCHED_MAX];
    uint32_t watched_lives[SIM_WATCHED_MAX];

    uint8_t *lent;          /* the one buffer that engines write frames into */
    struct sl_input *input; /* the one input */
    struct sim_memory memory;
    uint64_t strange_frames; /* sent by a stranger */
    struct sim_liars liars;
};

/* Builds the cluster as it is at time 0. 0 or -ENOMEM. */
int sim_world_create(struct sim_world *world, const struct sim_scenario *scenario, uint64_t seed);
void sim_world_destroy(struct sim_world *world);

/* Runs until this time since the start, or the scenario's end. */
void sim_world_run(struct sim_world *world, uint64_t until_ns);

/* Completes the metrics (figures.c). Once, at the end. */
void sim_world_finish(struct sim_world *world);

/* Measures an expectation on a finished run: a latency, or the metric. Returns whether it held. */
bool sim_world_judge(struct sim_world *world, const struct sim_expect *expect, uint64_t *measured);

/* How scripts/long_report.py judges several runs as one: whether a value is compared, whether the
   runs' values are added up, whether the smallest is the worst. */
bool sim_expect_compares(const struct sim_expect *expect);
bool sim_expect_is_added(const struct sim_expect *expect);
bool sim_expect_wants_much(const struct sim_expect *expect);

const char *sim_compare_text(enum sim_compare compare);

/* The latencies of an expectation with a percentile, SIM_NEVER included, so that those of many runs
 * can be pooled; NULL if it measures none. The caller frees. */
uint64_t *sim_world_latencies(const struct sim_world *world, const struct sim_expect *expect,
                              uint32_t *count);

/* Latencies of the named nodes' news or starts; *count: how many. The caller frees. */
uint64_t *sim_news_latencies(const struct sim_world *world, enum sim_news_kind kind,
                             const struct sim_pick *who, uint32_t millionths, uint32_t *count);
uint64_t *sim_join_latencies(const struct sim_world *world, const struct sim_pick *who,
                             uint32_t *count);

/* Viewers of news are the other nodes that ran when it happened and still do, in the same life. A
 * crash counts only viewers that held the node alive, because the others know or never knew. Marks
 * viewers with 1, the rest with 0; returns how many there are. */
uint32_t sim_mark_viewers(const struct sim_world *world, const struct sim_news *news,
                          uint8_t *counts);

static inline uint64_t sim_world_ns(const struct sim_world *world)
{
    return world->now_ns - world->start_ns;
}

/* Can a liar make nodes hold words and items that this member never had? It can do so in its own
 * name, in all names where members do not sign, and without an authority in unused names. */
static inline bool sim_world_may_be_forged(const struct sim_world *world, uint32_t member)
{
    const struct sim_scenario *s = world->scenario;
    const struct sim_node *node = &world->nodes[member];
    return s->has_liar &&
           (node->is_liar || !s->signs_claims || (node->life == 0 && !s->has_authority));
}

static inline void sim_world_count(struct sim_world *world, enum sim_metric metric, uint64_t by)
{
    world->metrics.values[metric] += by;
}

/* How long deaths that a fault has caused may still spread after it. */
static inline uint64_t sim_world_echo_ns(const struct sim_world *world)
{
    const struct sl_config *c = &world->scenario->options.config;
    return 2 * c->suspicion_max_ns + c->spread_ns;
}

/* sending.c: the node that has the address now; SIM_NODE_NONE: none. */
uint32_t sim_world_at(const struct sim_world *world, const struct sl_endpoint *endpoint);
/* A node's address now; for numbers after the last node, a stranger's. */
struct sl_endpoint sim_world_endpoint(const struct sim_world *world, uint32_t node);
/* Copies bytes onto the network. */
void sim_world_send(struct sim_world *world, uint32_t from, const struct sl_endpoint *to,
                    const uint8_t *bytes, uint32_t length_bytes);
/* Like sim_world_send(), for liars and forgers. The bytes are not charged to the node, because no
 * engine's budget bounds them. */
void sim_world_send_false(struct sim_world *world, uint32_t from, const struct sl_endpoint *to,
                          const uint8_t *bytes, uint32_t length_bytes);
/* Sends a packet to a side of a BFD session. Nodes keep their addresses in sessions. */
struct sim_fate sim_world_send_session(struct sim_world *world, uint32_t from, uint32_t side,
                                       const uint8_t *bytes, uint32_t length_bytes);
/* Sends from an address without a node; the network's faults do not apply. */
void sim_world_send_strange(struct sim_world *world, uint32_t to, const uint8_t *bytes,
                            uint32_t length_bytes);
/* Sends again the old packets that are due. */
void sim_world_replay(struct sim_world *world);

/* sights.c: an engine has reported an event. */
void sim_world_event(struct sim_world *world, struct sim_node *viewer,
                     const struct sl_event *event);

/* Time in which the viewer could have learned that the life of this word has ended; 0: it has not
 *    ended. Up to the grace time this is only an upper bound. */
uint64_t sim_world_gone_ns(const struct sim_world *world, uint32_t viewer, uint32_t member,
                           uint64_t word);
/* Returns how long news of a life may be in flight, plus how long its end may take to be
 * detected. */
static inline uint64_t sim_world_grace_ns(const struct sim_world *world)
{
    return 60000000000ull + 4 * world->scenario->options.config.suspicion_max_ns;
}

/* moments.c: checks what holds while the cluster runs; some of it only once a second. */
void sim_moments_check(struct sim_world *world, bool is_second);

/* timeline.c */
void sim_timeline_start(struct sim_world *world);
void sim_timeline_run(struct sim_world *world);
/* timeline_network.c */
void sim_timeline_act_on_network(struct sim_world *world, const struct sim_action *action);
void sim_timeline_zone_news(struct sim_world *world, enum sim_news_kind kind, uint32_t zone);

/* timeline_node.c */
void sim_timeline_act_on_node(struct sim_node *node, const struct sim_action *action,
                              struct sim_rank rank);

/* picking.c: whether this node is among the given ones now; not for nodes that are drawn. */
bool sim_world_has(const struct sim_world *world, const struct sim_pick *who, uint32_t node);
/* Whether the verb can be applied to the node now. */
bool sim_node_fits(const struct sim_node *node, enum sim_verb verb);
/* Fills `chosen` with the given nodes to which the verb can be applied; random ones come in the
   order of the draw. */
uint32_t sim_world_pick(struct sim_world *world, const struct sim_pick *who, enum sim_verb verb,
                        uint32_t *chosen);
/* Like sim_world_pick(), but returns a set with one byte per node. The caller frees. */
uint8_t *sim_world_pick_set(struct sim_world *world, const struct sim_pick *who,
                            enum sim_verb verb);

/* sampler.c */
void sim_sampler_create(struct sim_world *world);
void sim_sampler_run(struct sim_world *world);

__END_DECLS
