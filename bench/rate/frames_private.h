/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Shared by the files that draw frames. */
#include "bench/rate/frames.h"

struct bench_choice {
    uint8_t type;
    uint32_t news; /* the first `news` records are novel */
    uint32_t records;
    bool is_strange;
};

/* Returns the type and record counts that the case prescribes for frame `number`. */
struct bench_choice bench_frames_choose(const struct bench_frames *f, uint32_t number);

/* Writes the records and returns their bytes, padded up to the requested frame size. A frame full
 * of records gets no padding, like one that a node filled: nodes pad only path tests. */
uint32_t bench_frames_put_records(struct bench_frames *f, struct bench_frame *frame,
                                  struct bench_choice what, uint8_t *at, uint32_t room_bytes);
