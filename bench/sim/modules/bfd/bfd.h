/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Simulated BFD sessions (RFC 5880), which run lib/modules/bfd/. State changes are checked against
 * the injected faults.
 */
#include "bench/sim/base/measurements.h"
#include "bench/sim/language/scenario.h"
#include "bench/sim/network/packet.h"
#include "lib/modules/bfd/sessions.h"

__BEGIN_DECLS

struct sim_node;
struct sim_world;

/* Sessions tolerate a delay of 1/SIM_BFD_SLACK_DIVISOR of the interval, which is less than the TX
 * jitter. */
#define SIM_BFD_SLACK_DIVISOR 32

/* One endpoint of a session. All times are on the simulator's clock. */
struct sim_bfd_side {
    const struct sim_bfd *params;
    uint32_t node, other;
    uint32_t next; /* index of the node's next session endpoint, or SIM_SIDE_NONE */
    bool is_up;
    uint64_t changed_ns;   /* time of the last state change, or 0 */
    uint64_t last_rx_ns;   /* when this side last accepted a packet */
    uint64_t detection_ns; /* detection time (RFC 5880, 6.8.4) */
    uint64_t lost_ns;      /* when an inbound packet was last lost */
    uint64_t late_ns;      /* when an inbound packet was last late, reordered or rejected */
    uint64_t newest_ns;    /* latest send time among the received packets */
    uint64_t delay_ns;     /* inbound path delay when the last packet was sent */
};

/* The BFD sessions of one node. */
struct sim_speaker {
    /* NULL if the node is stopped or has no session. */
    struct sl_bfd_sessions *table;
    void *memory;
    struct sim_timer wake;
    uint32_t first; /* index of the node's first session side, or SIM_SIDE_NONE */
};

struct sim_sessions {
    struct sim_bfd_side *sides;   /* entries 2i and 2i + 1 form one session */
    uint32_t count;               /* number of session endpoints */
    struct sim_speaker *speakers; /* indexed by node; NULL without sessions */
    struct sim_times down;        /* latency from a fault to session down */
    struct sim_times up;          /* latency from the end of all faults to session up */
};

/* Return false if out of memory. */
bool sim_bfd_create(struct sim_world *world);
void sim_bfd_destroy(struct sim_world *world);

/* Called when a node starts, pauses or stops. Starting returns false if out of memory. */
bool sim_bfd_start(struct sim_node *node);
void sim_bfd_pause(struct sim_node *node);
void sim_bfd_stop(struct sim_node *node);

/* Run the node's expired BFD timers. Called after received packets and by the timer wheel. */
void sim_bfd_run_timers(struct sim_node *node);
void sim_bfd_receive(struct sim_node *node, const struct sim_packet *packet);
/* Record that a BFD packet was dropped because the RX ring was full. */
void sim_bfd_record_drop(struct sim_world *world, const struct sim_packet *packet);

/* Check the BFD invariants for all sessions. */
void sim_bfd_check_invariants(struct sim_world *world);
/* Compute the BFD metrics at the end of a run. */
void sim_bfd_set_metrics(struct sim_world *world);

__END_DECLS
