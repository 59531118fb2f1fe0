/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The table of outstanding item requests (wants.h). */
#include <stdint.h>

/* Maximum outstanding item requests (WANTs). */
#define SL_WANTS_MAX            1024
/* 1.0 in Q16 fixed point. */
#define SL_WANTS_Q16_ONE        65536u
/* Number of per-member retry counters, which are indexed by slot modulo this. */
#define SL_WANTS_RETRY_COUNTERS 256

struct sl_want {
    uint32_t id_high;
    uint16_t time;  /* id_high and time identify the item and version, as in a HAVE */
    uint8_t tries;  /* times that the WANT has been sent */
    bool is_sample; /* the outcome of this WANT updates `loss_rate` */
    /* Last member to announce the item, or SL_SLOT_NONE if none did and any version will do. */
    uint32_t member_slot;
    uint32_t sent_us; /* time of the last send, modulo 2^32 */
};

struct sl_wants {
    uint64_t open[SL_WANTS_MAX / 64]; /* bitmap of entries in use */
    uint32_t loss_rate;               /* moving average of requests without a reply, in Q16 */
    uint32_t in_flight;               /* WANTs in flight; recounted every round */
    uint32_t next_word;               /* where the retry scan starts in `open` */
    uint8_t retries[SL_WANTS_RETRY_COUNTERS]; /* retries to a member since its last reply */
    struct sl_want all[SL_WANTS_MAX];
};
