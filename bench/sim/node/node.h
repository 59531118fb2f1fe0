/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One node: a real engine and a real fast path, and what the simulator remembers of it across its
   lives. */
#include "bench/sim/base/second.h"
#include "bench/sim/modules/lease/leases.h"
#include "bench/sim/network/packet.h"
#include "bench/sim/network/sealing.h"
#include "bench/sim/node/saved_state.h"
#include "lib/api/engine.h"
#include "lib/api/fast.h"
#include "lib/api/service.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/engine/preload.h"
#include "lib/gossip/items/owned.h"
#include "lib/store/view/published.h"

__BEGIN_DECLS

struct sim_action;
struct sim_world;

#define SIM_POLL_NS    1000000ull /* between the polls of a busy node; a starved one's are rarer */
#define SIM_POLL_BURST 32         /* packets that a starved node takes in one poll */

#define SIM_SEED_CAP_BYTES 5000000u /* a seed's byte cap in any 1 s */

enum sim_node_state { SIM_NODE_DOWN, SIM_NODE_UP, SIM_NODE_PAUSED };

enum sim_chore { SIM_CHORE_NONE, SIM_CHORE_START, SIM_CHORE_RESUME };

/* A node's last announcement that it does not serve. */
struct sim_away {
    enum sl_service service;
    bool is_known; /* it has reached all nodes that ran at one moment */
    uint64_t word, until_ns;
};

/* The fields that every event uses come first. */
struct sim_node {
    struct sim_link wake; /* the engine's deadline; its owner is this node's number */
    uint64_t deadline_ns;
    struct sl_engine *engine;
    struct sl_lane *lane;
    struct sim_world *world;
    enum sim_node_state state;
    uint32_t number;
    uint64_t word; /* its own word after the last step */
    uint64_t born_ns;
    uint64_t young_until_ns; /* end of a joiner's cap; SIM_NEVER until it has joined */
    struct sim_second meter; /* tx + rx; while it is down, bytes that its address gets */
    bool has_left;           /* its engine reported that it left or gave its name up: stop it after
                                the step */
    bool is_starved;
    bool has_news; /* sessions that gossip decides must be judged again */
    bool is_seed;
    bool has_tags;        /* it has started with the scenario's tags, and was not formed */
    uint32_t sent;        /* frames in the running step */
    uint32_t spare_bytes; /* sent from spare ports in this step */
    uint8_t unplugged, reported_unplugged; /* a bit for each plane without a link */

    uint64_t item_hash; /* its part of the true hash */
    enum sim_chore chore;
    struct sim_link chore_link;
    struct sl_counters *counters;
    struct sim_second refused; /* part of `meter`: frames that it refused on arrival */
    /* Bytes that count towards its cap, in the last SIM_MEAN_SECONDS. Under a higher cap than the
     * usual one, each byte counts less by that factor. */
    struct sim_second mean;
    struct sim_packet_queue backlog;
    uint32_t ring;       /* packets that may wait; more are lost */
    uint32_t overflowed; /* packets lost since its last poll */
    uint64_t poll_every_ns, next_poll_ns, starved_until_ns;
    uint64_t clog_from_ns, clog_until_ns; /* in this time nothing goes in or out */
    uint32_t life;                        /* number of starts */
    uint64_t joined_ns;                   /* when it joined in this life; SIM_NEVER until it has */
    uint64_t down_ns, paused_ns, resumed_ns;
    uint64_t exempt_until_ns; /* until then its deaths are not false, because it was paused for
                                  longer than is tolerated */
    uint64_t issued;          /* the highest word of all lives */
    uint64_t cut_word;   /* the highest word declared dead because of a cut; such news travels on */
    uint32_t crash;      /* number of its last crash in the watch; SIM_NEWS_NONE: none */
    uint32_t update;     /* number of its last update in the watch */
    uint32_t removal;    /* number of its last removal in the watch */
    uint32_t revocation; /* number of its last revocation in the watch */
    uint32_t start;      /* number of its last start in the watch */
    uint64_t forged;     /* the highest word that a liar claimed in its name */
    bool has_lied;
    bool is_adversary; /* it sends any frame (adversary.h), so nothing is promised to it */
    bool was_full;     /* its table had no room for some member, in this life */
    /* The session begun last; sync_began_ns is 0 once it has ended. */
    uint64_t sync_number, sync_began_ns;
    uint8_t moves;   /* how often its address has changed */
    bool moves_next; /* it moves at its next start, into next_zone */
    uint32_t next_zone;
    int64_t clock_s;                     /* error of its wall clock */
    int32_t drift_ppm;                   /* how much faster its clock runs */
    struct sl_owned_shared items;        /* how its engine finds records of soft state */
    uint64_t drift_from_ns, drift_at_ns; /* the world's time and its own when the drift began */
    uint64_t state_sent_bytes;           /* copies.h */
    uint64_t frozen_at_ns; /* its own time when its clock stopped; 0: the clock runs */
    struct sim_away away;
    uint64_t maintained_ns; /* the end of its last maintenance; nobody accuses it before */
    uint64_t up_sum;        /* the sum of the ids of the members whose last event here was `up` */
    struct sim_leases leases;
    struct sim_sealing sealing;
    struct sim_saved_state saved;
    bool is_misadvertised;   /* it runs, but receives nothing at its advertised address */
    bool misadvertises_next; /* the value of is_misadvertised after its next start */
} __attribute__((aligned(SL_CACHE_LINE)));

/* The bytes that a node's lane and counters take, before its engine. */
size_t sim_node_engine_offset(void);
/* Address of a node's engine, while there is one. */
const struct sl_engine *sim_node_engine_at(const struct sim_world *world, uint32_t number);

struct sl_engine_layout sim_node_layout(struct sim_world *world,
                                        const struct sl_owned_shared *items,
                                        struct sl_arena *arrays);

/* Starts a node that finds its cluster by the seeds, from its first step on. 0 or -ENOMEM. */
int sim_node_start(struct sim_node *node);
/* At time 0: starts a node that joined long ago. `like`: one that was formed before, or NULL. */
int sim_node_form(struct sim_node *node, const struct sim_node *like);
/* Stops it without a LEFT. */
void sim_node_stop(struct sim_node *node);

/* Adds the engine's counters to the run's, before the engine is gone or the run ends. */
void sim_node_absorb(struct sim_node *node);

void sim_node_step(struct sim_node *node, const struct sl_input *input);
/* Takes ownership of the packet. */
void sim_node_receive(struct sim_node *node, struct sim_packet *packet);
/* Runs the node when its deadline or its poll is due. */
void sim_node_wake(struct sim_node *node);

void sim_node_pause(struct sim_node *node);
/* Pauses the node and stops its clock, as when a virtual machine is stopped. */
void sim_node_freeze(struct sim_node *node);
void sim_node_resume(struct sim_node *node);
/* Lets the node poll at `millionths` of its usual rate until `until_ns`. */
void sim_node_starve(struct sim_node *node, uint32_t millionths, uint64_t until_ns);
/* From now on its time runs faster than the world's by ppm, or slower. */
void sim_node_drift(struct sim_node *node, int32_t ppm);

__END_DECLS
