/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* BFD sessions between nodes. Each side is a session of lib/modules/bfd/, or follows the other
 * node's status in gossip. Their verdicts are compared with what happened. */
#include "bench/sim/base/watch.h"
#include "bench/sim/language/scenario.h"
#include "bench/sim/network/packet.h"
#include "lib/modules/bfd/sessions.h"

__BEGIN_DECLS

struct sim_node;
struct sim_world;

/* A delay of 1/SIM_MOMENTS of an interval does not affect a session: jitter leaves a tenth. */
#define SIM_MOMENTS 32

/* One node's side of a session. Times are the world's. */
struct sim_side {
    const struct sim_bfd *asked;
    uint32_t node, other;
    uint32_t next; /* next side of this node, or SIM_SIDE_NONE */
    bool is_up;
    uint64_t changed_ns;   /* when it came up or went down last; 0: never */
    uint64_t heard_ns;     /* when it last accepted a packet */
    uint64_t detection_ns; /* silence after which it times out (RFC 5880, 6.8.4) */
    uint64_t lost_ns;      /* when a packet to it was last lost */
    uint64_t late_ns;      /* when a packet to it was last late, reordered or refused */
    uint64_t newest_ns;    /* when the newest packet that has come to it was sent */
    uint64_t delay_ns;     /* path delay towards it, at the last packet */
};

/* A node's sessions. */
struct sim_speaker {
    struct sl_bfd_sessions *table; /* NULL: it has none with packets, or does not run */
    void *memory;
    struct sim_link wake;
    uint32_t first; /* its first side, or SIM_SIDE_NONE */
};

struct sim_sessions {
    struct sim_side *sides;       /* 2 i and 2 i + 1 are the two of one session */
    uint32_t count;               /* number of sides */
    struct sim_speaker *speakers; /* by node; NULL: there are no sessions */
    struct sim_times down;        /* from a fault until a side was down */
    struct sim_times up;          /* from the end of all faults until it was up again */
};

static inline bool sim_side_is_by_gossip(const struct sim_side *side)
{
    return side->asked->interval_ns == 0;
}

/* false: no memory */
bool sim_sessions_create(struct sim_world *world);
void sim_sessions_destroy(struct sim_world *world);

/* A life of the node begins, is interrupted, or ends. false: no memory */
bool sim_sessions_start(struct sim_node *node);
void sim_sessions_pause(struct sim_node *node);
void sim_sessions_stop(struct sim_node *node);

/* Runs the timers that are due. Called after packets and by the wheel. */
void sim_sessions_turn(struct sim_node *node);
void sim_sessions_receive(struct sim_node *node, const struct sim_packet *packet);
/* A packet found no room at its receiver. */
void sim_sessions_lost(struct sim_world *world, const struct sim_packet *packet);
/* Queries the engine again for the sessions that gossip decides: at a node with news, and at all
 * nodes once a second, as starlingd does. */
void sim_sessions_judge(struct sim_node *node);
void sim_sessions_judge_all(struct sim_world *world);

/* Checks what must hold at any time. */
void sim_sessions_check(struct sim_world *world);
/* Sets the metrics, at the end of a run. */
void sim_sessions_finish(struct sim_world *world);

__END_DECLS
