/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Outstanding requests (WANTs) for items that peers have announced (haves.h). Each item is
 * requested from one member at a time. It may be announced only once, so a WANT is retried after a
 * timeout, and deferred while there is no budget for the reply. Engine thread only.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/have_record.h"

__BEGIN_DECLS

struct sl_endpoint;
struct sl_engine;
struct sl_input;
struct sl_items;
struct sl_state_record;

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

/* Initialize the table, assuming 20% loss until there are measurements. */
static inline void sl_wants_create(struct sl_wants *wants)
{
    wants->loss_rate = SL_WANTS_Q16_ONE / 5;
}

/* Request the announced items that this node lacks from the sender of `input`. */
void sl_wants_request_missing(struct sl_engine *e, struct sl_items *items, uint32_t member_slot,
                              const struct sl_input *input, struct sl_haves *announced);
/*
 * Request any version of items that the peer has not announced. It may not have them, so these
 * WANTs are not retried.
 */
void sl_wants_request_once(struct sl_engine *e, struct sl_items *items,
                           const struct sl_endpoint *to, struct sl_haves *wanted);
/* Send deferred and timed-out WANTs. Return true if any were outstanding. Call this every round. */
bool sl_wants_retry(struct sl_engine *e, struct sl_items *items);
/* Complete the WANT that this record satisfies. Return true if one had been sent. */
bool sl_wants_complete(struct sl_wants *wants, const struct sl_state_record *record);

__END_DECLS
