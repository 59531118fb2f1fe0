/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sealed frames: the key that node and members share, and members that seal as real ones do. */
#include "bench/rate/emulated_members.h"
#include "lib/seal/seal.h"

struct bench_sealing {
    struct sl_aead aeads[SL_SUITE_COUNT];
    struct sl_key_ring ring;
    struct sl_seal_node node;
    void *memory;
    struct sl_pairs pairs; /* only after bench_sealing_pair() */
    void *pairs_memory;
};

/* 0, or -1 after one line on stderr. The struct may not move. */
int bench_sealing_create(struct bench_sealing *sealing, enum sl_suite suite);
/* Gives the node a shared secret with each member. Call before the node is created. Returns 0, or
 * -1 after one line on stderr. */
int bench_sealing_pair(struct bench_sealing *sealing, const struct bench_members *members);
void bench_sealing_destroy(struct bench_sealing *sealing);

/* All members, as they send to one worker. Owner: one thread. */
struct bench_senders {
    const struct bench_sealing *sealing;
    uint8_t *keys; /* prepared when a member sends first */
    /* Copies of the keys for the floor, which must not find them cached just because the members
     * have used them. */
    uint8_t *far_keys;
    uint64_t *counters; /* each member's last counter; 0: none yet */
    uint32_t key_bytes;
};

/* 0, or -1 after one line on stderr. */
int bench_senders_create(struct bench_senders *senders, const struct bench_sealing *sealing,
                         uint32_t members);
void bench_senders_destroy(struct bench_senders *senders);

/* Seals a plain frame of this member under its next counter, for the node alone if they share a
 * secret. */
void bench_senders_seal(struct bench_senders *senders, uint32_t member, uint8_t *frame,
                        uint32_t length_bytes);

static inline const struct sl_aead_key *bench_senders_far_key(const struct bench_senders *senders,
                                                              uint32_t member)
{
    return (const struct sl_aead_key *)(const void *)(senders->far_keys +
                                                      (uint64_t)member * senders->key_bytes);
}

static inline const struct sl_aead *bench_senders_aead(const struct bench_senders *senders)
{
    return &senders->sealing->aeads[senders->sealing->ring.keys[0].suite];
}
