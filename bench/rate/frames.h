/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Generates the test frames. Each frame is bound to one mbuf, and only its headers are restored
 * after an in-place reply has overwritten them. This keeps the generator from evicting the node's
 * data from the cache. Each frame set belongs to one thread.
 */
#include <rte_mbuf.h>

#include "bench/rate/emulated_members.h"
#include "bench/rate/load.h"
#include "bench/rate/sealing.h"
#include "ports/packet_io/net/net.h"

#define BENCH_START_BYTES_MAX (BENCH_ETHER_BYTES + 48 + SL_HEADER_BYTES + SL_SYNC_BODY_BYTES)

struct bench_frame {
    uint64_t counter;
    uint64_t first_id; /* start of the ID range in a SYNC_REQUEST */
    uint32_t sender;   /* member number */
    uint32_t slot;     /* the sender's position in the round-robin order */
    uint32_t probe;
    uint16_t bytes; /* Ethernet frame length without the FCS */
    uint16_t records;
    uint16_t ip_checksum, udp_checksum; /* in network byte order */
    uint8_t type;                       /* enum sl_frame_type */
    bool has_updates;                   /* contains new records, so it cannot be reused */
};

struct bench_frames {
    const struct bench_load *load;
    struct bench_members *members;
    struct bench_senders *senders; /* NULL if encryption is off */
    struct sl_prng random;
    struct bench_frame *frames; /* indexed by an mbuf dynamic field */
    uint32_t count;
    uint32_t first, step; /* offset and stride of the members that this set updates */
    uint32_t slot;        /* round-robin position of the next sender */
    bool is_random;       /* draw the next sender at random */
    uint64_t range_ids;   /* width of the ID range in a sync request */
    uint8_t starts[SL_FRAME_TYPE_END][BENCH_START_BYTES_MAX];
};

/* Settings that apply to all frames of one struct bench_frames. */
struct bench_frames_config {
    const struct bench_load *load;
    struct bench_members *members;
    struct bench_senders *senders;  /* NULL if encryption is off */
    const struct sl_net *net;       /* the node's addresses */
    struct rte_ether_addr peer_mac; /* the sender's MAC address */
    uint64_t target_id;             /* member ID that the PINGs are addressed to */
    uint64_t self_word, view_hash;
    uint32_t count;
    uint32_t first, step;
};

/* Return 0, or -1 after printing an error. */
int bench_frames_create(struct bench_frames *set, const struct bench_frames_config *config);
void bench_frames_destroy(struct bench_frames *set);

/* Generate new contents for frame `number` and bind it to the mbuf. */
void bench_frames_generate(struct bench_frames *set, uint32_t number, struct rte_mbuf *m);

/*
 * Restore the headers and lengths that a reply overwrote. A PING also gets a new probe number. With
 * encryption, the frame gets the next sender and is sealed again.
 */
void bench_frames_restore(struct bench_frames *set, struct rte_mbuf *m);

/* Return the description of the test frame that is bound to this mbuf. */
const struct bench_frame *bench_frame_from_mbuf(const struct bench_frames *set,
                                                const struct rte_mbuf *m);
