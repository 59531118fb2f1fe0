/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The traffic generator: many senders behind one address, which PING a node elsewhere on the link.
 *
 * No frame of the load can add a member to a table: its only records are accusations that were
 * refuted since. So that a node knows the accused, they are introduced first: a few at a time join,
 * and leave at once. A node does not probe members that have left, and one that joins later does
 * not learn of them. Even that is done only to a node that is alone.
 *
 * Threads: queue i belongs to lcore i during a trial, and all queues to lcore 0 between trials.
 */
#include <rte_spinlock.h>

#include "bench/rate/load.h"
#include "bench/rate/sealing.h"
#include "lib/api/histogram.h"
#include "ports/cli/hdr_file.h"
#include "ports/device/port.h"
#include "ports/net/neighbor.h"

#define BENCH_QUEUES_MAX 16
#define BENCH_AHEAD_BITS 26 /* of a probe number: the place in a queue, whose number is above */

struct bench_generator_config {
    struct sl_port_spec spec;
    struct sl_endpoint from, to;
    struct rte_ether_addr mac; /* the node's; all zero: it is asked for */
    uint16_t vlan_id;
    const char *cluster;
    const struct sl_group_key *key; /* NULL: frames are in the clear */
    struct bench_load load;         /* members, records, frame_bytes; `workers`: the queues */
    uint32_t ahead;                 /* most PINGs that each queue prepares before it sends */
};

/* The node, as it has answered. */
struct bench_target {
    bool is_echo; /* it sends all frames back as they came, as testpmd's macswap does */
    uint64_t id, word;
    uint32_t live_count;
    bool is_in_use; /* it has other members, live or dead, or looks for them */
    char name[SL_NAME_BYTES_MAX + 1];
};

struct bench_queue {
    struct bench_generator *generator;
    uint16_t number;
    struct rte_mempool *pool;
    uint32_t sender; /* of its last PING; the queues divide the members among them */
    struct sl_prng random;

    /* A ring of PINGs that wait to be sent, each with all its headers. */
    uint8_t *frames;
    uint64_t *due_tsc;       /* of each frame in flight; else 0. Any queue clears it, atomically */
    uint64_t prepared, used; /* frames put into the ring so far, and taken out */

    /* Counts of the running trial. */
    uint64_t offered, unsent, late;   /* see struct bench_flow */
    uint64_t ramp_tsc;                /* closed loop: when the first window was answered */
    uint64_t answer_tsc;              /* when the last answer came to this queue */
    struct sl_histogram **latency_ns; /* of the answers that came to this queue, for each second */
    uint64_t answered __rte_cache_aligned; /* any queue adds to it, atomically */
};

struct bench_pace {
    double pps;      /* open loop: PINGs per second, of all queues; 0: closed loop */
    uint32_t window; /* closed loop: PINGs that each queue keeps in flight */
    bool is_patient; /* the last answers may take 2 s, as in RFC 2544, instead of 50 ms */
};

struct bench_generator {
    struct bench_generator_config config;
    struct bench_target target;
    struct bench_members members;
    struct bench_sealing sealing;
    struct bench_senders senders;
    uint64_t boot_salt;
    struct sl_port port;
    struct sl_net net;
    uint32_t payload_at;  /* in a frame */
    uint32_t frame_bytes; /* of each PING of the load */
    struct sl_neighbors *neighbors;
    rte_spinlock_t neighbors_lock;
    struct bench_queue *locker; /* the queue that holds the lock, and sends for the table */

    /* The running part of a trial; a queue that has no PINGs left lowers the end, atomically. */
    struct bench_pace pace;
    uint64_t start_tsc, end_tsc;
    uint64_t done_tsc; /* the length of the earlier parts */
    bool was_slow;     /* in some trial more PINGs were unsent or missed than lost */
    struct bench_queue queues[BENCH_QUEUES_MAX];
};

/* ---- the node; each int is 0, or -1 after one line on stderr ---- */

/* Opens the port, finds the node, and fills in `target`. EAL must run; close it in both cases. */
int bench_generator_open(struct bench_generator *g, const struct bench_generator_config *config);
void bench_generator_close(struct bench_generator *g);

/* Has the node know the members that records will be about. Refuses a node that is not alone. */
int bench_generator_introduce(struct bench_generator *g);

/* Does the node still answer, in the same life? If not, the figures are worthless. */
int bench_generator_check(struct bench_generator *g);

/* ---- the load ---- */

/* Counts of PINGs: offered = answered + lost + missed. */
struct bench_flow {
    double seconds; /* until the end, or until the last answer if that came later */
    uint64_t offered, answered, lost;
    uint64_t missed; /* the generator's port dropped their answers */
    uint64_t unsent; /* due, but not offered: the port was full, or the generator too slow */
    uint64_t late;   /* offered over a millisecond after they were due */
};

/* The latency of trials. Its owner frees the histograms and `intervals`. */
struct bench_latency {
    struct sl_histogram *all_ns;
    bool wants_intervals;
    uint64_t start_tsc;             /* from which the intervals' times count */
    struct sl_hdr_entry *intervals; /* one for each second of each trial */
    uint32_t count;
};

/* Takes the memory of the queues' rings. */
int bench_generator_prepare(struct bench_generator *g);

/* Sends PINGs for `ms`, and pauses whenever it must prepare more; pauses do not count as time.
 * Adds to `latency`, unless it is NULL. */
struct bench_flow bench_generator_run(struct bench_generator *g, const struct bench_pace *pace,
                                      uint32_t ms, struct bench_latency *latency);

/* Writes config.ahead PINGs into a capture file (pcap), for another generator. */
int bench_generator_capture(struct bench_generator *g, const char *path);
