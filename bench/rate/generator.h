/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A traffic generator that PINGs a node on the same link, as many senders behind one address.
 *
 * The load contains only refuted accusations, so it cannot add members to the node. To make the
 * accused members known, the generator first lets them join and leave in small batches. Members
 * that have left are neither probed nor passed on to new nodes. This is done only if the node is
 * standalone.
 *
 * Threads: queue i belongs to lcore i during a trial, and all queues to lcore 0 between trials.
 */
#include <rte_spinlock.h>

#include "bench/rate/load.h"
#include "bench/rate/sealing.h"
#include "lib/base/histogram.h"
#include "ports/packet_io/device/port.h"
#include "ports/packet_io/net/neighbor.h"
#include "ports/programs/cli/hdr_file.h"

#define BENCH_QUEUES_MAX 16
/* A probe number holds the PING's ring slot in this many low bits, and its queue in the rest. */
#define BENCH_AHEAD_BITS 26

struct bench_generator_config {
    struct sl_port_spec spec;
    struct sl_endpoint from, to;
    struct rte_ether_addr mac; /* the node's MAC, or zero to resolve it */
    uint16_t vlan_id;
    const char *cluster;
    const struct sl_cluster_key *key; /* NULL if encryption is off */
    struct bench_load load;           /* `workers` is the number of queues */
    uint32_t ahead; /* maximum number of PINGs that each queue prepares in advance */
};

/* What the generator has learned about the node under test. */
struct bench_target {
    bool is_echo; /* the target reflects frames, like testpmd in macswap mode */
    uint64_t id, word;
    uint32_t live_count;
    bool is_in_use; /* the node has other members, live or dead, or is joining */
    char name[SL_NAME_BYTES_MAX + 1];
};

struct bench_queue {
    struct bench_generator *generator;
    uint16_t number;
    struct rte_mempool *pool;
    uint32_t sender; /* sender of the last PING; each queue has its own senders */
    struct sl_prng random;

    /* A ring of PINGs that wait to be sent, each with all its headers. */
    uint8_t *frames;
    uint64_t *due_tsc;       /* due time of each PING in flight; any queue clears it on a reply */
    uint64_t prepared, used; /* producer and consumer counters of the ring */

    /* Packet counters for the current part of the trial. */
    uint64_t offered, unsent, late; /* see struct bench_flow */
    /* In a closed loop, the time at which the first full window of PINGs had been replied to. */
    uint64_t ramp_tsc;
    uint64_t reply_tsc;                   /* when the last reply came to this queue */
    struct sl_histogram **latency_ns;     /* one histogram for each second of the trial */
    uint64_t replied __rte_cache_aligned; /* replies to this queue's PINGs; updated atomically */
};

struct bench_pace {
    double pps;          /* total open-loop rate, or 0 for a closed loop */
    uint32_t window;     /* closed loop: PINGs that each queue keeps in flight */
    bool has_long_drain; /* wait 2 s for the last replies (RFC 2544) instead of 50 ms */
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
    uint32_t payload_at;  /* offset of the UDP payload */
    uint32_t frame_bytes; /* length of each PING, without the FCS */
    struct sl_neighbors *neighbors;
    rte_spinlock_t neighbors_lock;
    /* Queue that sends ARP and ND packets: the one that holds the lock, or else queue 0. */
    struct bench_queue *locker;

    /* The current part of a trial. A queue that runs out of PINGs lowers end_tsc atomically. */
    struct bench_pace pace;
    uint64_t start_tsc, end_tsc;
    uint64_t done_tsc; /* TSC cycles spent in earlier parts of the trial */
    /* Set if a trial had more unsent PINGs and missed replies than PINGs that the node lost. */
    bool was_slow;
    struct bench_queue queues[BENCH_QUEUES_MAX];
};

/* ---- setup: these return 0, or -1 after printing an error ---- */

/* Open the port and identify the node. Requires EAL. Close the generator even if this fails. */
int bench_generator_open(struct bench_generator *gen, const struct bench_generator_config *config);
void bench_generator_close(struct bench_generator *gen);

/* Make the emulated members known to the node. Fails unless the node is standalone. */
int bench_generator_join_members(struct bench_generator *gen);

/* Verify that the node still replies and has not restarted, which would invalidate the results. */
int bench_generator_check_no_restart(struct bench_generator *gen);

/* ---- sending load ---- */

/* PING counts. Each offered PING is either replied to, lost or missed. */
struct bench_flow {
    double seconds; /* duration of the trial, extended to the last reply */
    uint64_t offered, replied, lost;
    uint64_t missed; /* replies that the generator's own port dropped */
    /* PINGs that were due but not sent, because the TX queue was full or the generator too slow. */
    uint64_t unsent;
    uint64_t late; /* PINGs sent more than 1 ms after they were due */
};

/* Latency accumulated over trials. The caller frees the histograms and `intervals`. */
struct bench_latency {
    struct sl_histogram *all_ns;
    bool wants_intervals;
    uint64_t start_tsc;             /* time origin of the intervals */
    struct sl_hdr_entry *intervals; /* one for each second of each trial */
    uint32_t count;
};

/* Determine the frame size and allocate the queues' rings. */
int bench_generator_prepare_pings(struct bench_generator *gen);

/*
 * Send PINGs for `ms` milliseconds, not counting the pauses needed to prepare more. Add the samples
 * to `latency` unless it is NULL.
 */
struct bench_flow bench_generator_run(struct bench_generator *gen, const struct bench_pace *pace,
                                      uint32_t ms, struct bench_latency *latency);

/* Writes config.ahead PINGs into a capture file (pcap), for another generator. */
int bench_generator_write_pcap(struct bench_generator *gen, const char *path);
