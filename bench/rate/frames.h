/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The frames that come to the node: drawn once each, then repaired after an answer has overwritten
 * their start. A frame belongs to one mbuf permanently. So an mbuf that was freed and comes back
 * needs no new records, and the generator does not push the measured data out of the cache. One
 * thread per set. */
#include <rte_mbuf.h>

#include "bench/rate/emulated_members.h"
#include "bench/rate/load.h"
#include "bench/rate/sealing.h"
#include "lib/api/limits.h"
#include "ports/net/net.h"

#define BENCH_START_BYTES_MAX (BENCH_ETHER_BYTES + 48 + SL_HEADER_BYTES + SL_SYNC_BODY_BYTES)

struct bench_frame {
    uint64_t counter;
    uint64_t first_id; /* SYNC_REQUEST */
    uint32_t sender;   /* member number */
    uint32_t place;    /* of the sender in the order in which senders take turns */
    uint32_t probe;
    uint16_t bytes; /* Ethernet frame without check sequence */
    uint16_t records;
    uint16_t ip_checksum, udp_checksum; /* as stored */
    uint8_t type;                       /* enum sl_frame_type */
    bool has_news;                      /* the node may see it only once */
};

struct bench_frames {
    const struct bench_load *load;
    struct bench_members *members;
    struct bench_senders *senders; /* seal the frames; NULL: frames are in the clear */
    struct sl_prng random;
    struct bench_frame *frames; /* by the number in the mbuf */
    uint32_t count;
    uint32_t first, step; /* novel claims are about members first, first + step, ... */
    uint32_t place;       /* of the next sender */
    bool is_random;       /* draw the next sender at random */
    uint64_t range_ids;   /* ids that a sync request asks for */
    uint8_t starts[SL_FRAME_TYPE_END][BENCH_START_BYTES_MAX];
};

/* Common to all frames of a set. */
struct bench_frames_config {
    const struct bench_load *load;
    struct bench_members *members;
    struct bench_senders *senders;  /* NULL: frames are in the clear */
    const struct sl_net *net;       /* the node's addresses */
    struct rte_ether_addr peer_mac; /* the sender's MAC address */
    uint64_t target_id;             /* the target that PINGs name */
    uint64_t self_word, view_hash;
    uint32_t count;
    uint32_t first, step;
};

/* 0, or -1 after one line on stderr. */
int bench_frames_create(struct bench_frames *f, const struct bench_frames_config *config);
void bench_frames_destroy(struct bench_frames *f);

/* Draws frame `number` anew in an mbuf of its own. */
void bench_frames_draw(struct bench_frames *f, uint32_t number, struct rte_mbuf *m);

/* Repairs the frame in the mbuf, because an answer overwrites its start and its lengths. A PING
   gets a new probe number, like every PING that a node receives. */
void bench_frames_restore(struct bench_frames *f, struct rte_mbuf *m);

/* The frame that an mbuf holds. */
const struct bench_frame *bench_frames_of(const struct bench_frames *f, const struct rte_mbuf *m);
