/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The items that other members have named and this node lacks (haves.h). It asks one member at a
 * time for each. An item is often named only once, so a WANT is repeated if its answer does not
 * come, and waits if the byte budget has no room for the answer. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/have_record.h"

__BEGIN_DECLS

struct sl_endpoint;
struct sl_engine;
struct sl_input;
struct sl_owned;
struct sl_state_record;

/* Most WANTs that are open at once. */
#define SL_WANTS_MAX      1024
/* A share of 100 %. */
#define SL_WANTS_ALL      65536u
/* Members whose slots are equal modulo this number share a count of silences. */
#define SL_WANTS_SILENCES 256

struct sl_want {
    uint32_t id_high;
    uint16_t time;        /* id_high and time are the item's HAVE */
    uint8_t tries;        /* 0: it was not sent yet */
    bool is_sample;       /* its fate counts towards `unanswered` */
    uint32_t member_slot; /* the last member that named the item; SL_SLOT_NONE: none has, and any
                             version answers the WANT */
    uint32_t sent_us;     /* modulo 2^32 */
};

struct sl_wants {
    uint64_t open[SL_WANTS_MAX / 64]; /* a bit for each place whose item has not come */
    uint32_t unanswered;              /* share of recent frames with WANTs that got no answer */
    uint32_t awaited;   /* WANTs whose answers may be on their way; counted anew each round */
    uint32_t next_word; /* index in `open` at which the next repetition begins */
    uint8_t silences[SL_WANTS_SILENCES]; /* repetitions to a member since its last answer */
    struct sl_want all[SL_WANTS_MAX];
};

/* A new node assumes some loss, until answers show that there is none. */
static inline void sl_wants_create(struct sl_wants *wants)
{
    wants->unanswered = SL_WANTS_ALL / 5;
}

/* Asks a member for those of the items that it has named in `input` which this node lacks. */
void sl_wants_ask(struct sl_engine *e, struct sl_owned *o, uint32_t member_slot,
                  const struct sl_input *input, struct sl_haves *named);
/* Asks the member at this address for any version of items that it has not named. It may well lack
 * them, so the WANTs are not repeated. */
void sl_wants_ask_once(struct sl_engine *e, struct sl_owned *o, const struct sl_endpoint *to,
                       struct sl_haves *wanted);
/* Sends the WANTs that are due, once in each round. Returns whether any is open. */
bool sl_wants_repeat(struct sl_engine *e, struct sl_owned *o);
/* Ends the WANT that this record answers. false: there was none. */
bool sl_wants_close(struct sl_wants *wants, const struct sl_state_record *record);

__END_DECLS
