/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The operations of lib/ that are measured one by one: a settled engine in plain memory, and
 * batches of frames for it. One thread. */
#include <stdint.h>

#include "bench/rate/emulated_members.h"
#include "lib/api/engine.h"
#include "lib/api/macros.h"
#include "lib/embed/embedded.h"
#include "lib/fastpath/lane.h"
#include "lib/starling/owner.h"
#include "lib/starling/pool.h"
#include "lib/wire/frame.h"

#define BENCH_LIBRARY_NOW_NS SL_SECOND_NS /* time stands still: no timer fires */

#define BENCH_BATCH         1024 /* operations between two readings of the clock */
#define BENCH_BATCH_RECORDS 4    /* records in a frame that has any */

enum bench_part {
    BENCH_PART_PING,         /* a PING answered: the whole fast path, without records */
    BENCH_PART_PING_RECORDS, /* a PING with known records answered */
    BENCH_PART_DECODE,       /* a frame's header, body and records read and checked */
    BENCH_PART_LOOK_UP,      /* look-up of one member's word */
    BENCH_PART_UP,           /* sl_node_is_up(), as an embedder calls it */
    BENCH_PART_PICK,         /* a member chosen by a key, as by an embedder */
    BENCH_PART_PASS,         /* another program's packet passed on */
    BENCH_PART_MERGE,        /* one novel record through an engine step */
    BENCH_PART_ENCODE,       /* a frame written: header, body and records */
    BENCH_PART_MAY_SERVE,    /* a group's deadline compared, as in an embedder's packet loop */
    BENCH_PART_COUNT,
};

extern const char *const bench_part_names[]; /* ends with NULL */
extern const char *const bench_part_texts[];

struct bench_batch_frame {
    uint8_t bytes[512];
    uint32_t length_bytes;
    struct sl_endpoint from;
};

struct bench_library {
    struct bench_members members;
    struct sl_prng random;
    uint32_t probe; /* number of the last probe */
    struct sl_engine *engine;
    struct sl_node node; /* an embedder's handle for `engine` */
    struct sl_pool *pool;
    struct bench_others *others;
    void *arena;
    struct sl_lane lane;
    struct sl_counters counters;
    struct sl_input *inputs[BENCH_BATCH];
    struct sl_input *spare;
    struct bench_batch_frame masters[BENCH_BATCH]; /* the frames as drawn */
    struct bench_batch_frame frames[BENCH_BATCH];  /* copies that a batch modifies */
    uint64_t ids[BENCH_BATCH], words[BENCH_BATCH]; /* ids and words of the members drawn */
    struct sl_identity identities[BENCH_BATCH];
    char names[BENCH_BATCH][BENCH_NAME_BYTES];
    uint64_t deadlines[SL_OWNER_GROUPS_MAX]
                      [32]; /* the first of each: as far apart as an engine's */
    uint64_t sum;           /* sum of results, so that the compiler omits no work */
    uint8_t buffer[SL_FRAME_BYTES];
};

/* 0, or -1 after one line on stderr. */
int bench_library_create(struct bench_library *library, uint32_t members);
void bench_library_destroy(struct bench_library *library);

/* Prepares the next batch; not counted. */
void bench_part_prepare(struct bench_library *library, enum bench_part part);

/* Runs the batch: callgrind counts only in here. */
void bench_part_run(struct bench_library *library, enum bench_part part);
