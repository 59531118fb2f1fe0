/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A minimal node for fast-path fuzz targets. It is named merlin, like the receiver of the corpus
 * frames, has rumors to piggyback, and knows one member of each status.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/fastpath/lane.h"
#include "lib/host/fast.h"
#include "lib/wire/input.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SL_MERLIN_FRAME_BYTES SL_FRAME_BYTES_MIN

/* Numbers of members, which are the last bytes of their addresses. */
enum { MERLIN, KESTREL /* the sender of the corpus frames */, UNKNOWN_SENDER = 77 };

struct merlin {
    struct sl_fast fast;
    uint64_t unreachable_zones[2];
    struct sl_rumor_block block;
    struct sl_counters counters;
    struct sl_lane lane;
};

struct merlin *merlin_create(void);

/* Resets the lane and counters, so that inputs do not affect each other. */
void merlin_reset(struct merlin *node);

struct sl_endpoint merlin_address_of(uint8_t number);

#ifdef __cplusplus
}
#endif
