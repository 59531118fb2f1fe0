/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fast neighbors: a few chosen members that this node probes every 3.3 to 50 ms, so that it knows
 * within some tens of milliseconds that one does not answer. Whether the member is dead is decided
 * as always (SWIM), but its suspicion begins at once. A path that loses single frames, or became
 * slow, is reported without accusing anybody.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

/* A member is a neighbor if its name, its zone or a tag matches. */
struct sl_fastprobe_config {
    uint64_t interval_ns; /* between PINGs to one neighbor */
    uint32_t lanes;       /* workers of this node; 0 is 1 */
    uint32_t multiplier;  /* intervals without an answer after which a neighbor is down */
    uint32_t same_zone;   /* 1: all members of this node's zone */
    char
        tag[SL_FASTPROBE_TAG_BYTES_MAX + 1]; /* all members with this tag, key=value; empty: none */
    uint32_t name_count;
    char names[SL_FASTPROBE_MAX][SL_NAME_BYTES_MAX + 1];
};

enum sl_fastprobe_state {
    SL_FASTPROBE_NONE,     /* no neighbor */
    SL_FASTPROBE_STARTING, /* has not answered often enough yet */
    SL_FASTPROBE_UP,
    SL_FASTPROBE_DEGRADED, /* up, but its path loses frames or became slow */
    SL_FASTPROBE_DOWN,
    SL_FASTPROBE_STATES
};

/* Each field is written by the engine's thread; others load it relaxed. */
struct sl_fastprobe_figures {
    uint64_t id;
    uint64_t state;         /* enum sl_fastprobe_state */
    uint64_t round_trip_ns; /* median of the latest 32; 0: not known yet */
    uint64_t usual_ns;      /* the usual round trip */
    uint64_t lost_ppm;      /* share of PINGs lost one by one */
    uint64_t flaps;         /* times that it was down */
};

/* The state of the member with this id. Any thread. */
enum sl_fastprobe_state sl_fastprobe_state(const struct sl_engine *engine, uint64_t id);

/* Writes the figures of all neighbors, and returns how many. Any thread. */
uint32_t sl_fastprobe_list(const struct sl_engine *engine,
                           struct sl_fastprobe_figures out[SL_FASTPROBE_MAX]);

/* Returns a name such as "up". */
const char *sl_fastprobe_state_name(enum sl_fastprobe_state state);

/* The least byte cap with which a node may have `count` neighbors. Neighbors probe each other, so
 * PINGs and answers count in both directions. They take at most a quarter of the cap. If they all
 * arrive at one worker, they take at most half of that worker's part. */
uint64_t sl_fastprobe_cap_bytes(const struct sl_fastprobe_config *config, uint32_t count);

struct sl_node_neighbor {
    struct sl_fastprobe_figures figures;
    uint64_t interval_ns;
    char name[SL_NAME_BYTES_MAX + 1]; /* empty: the member is no longer known */
};

/* Ports get these functions by SL_NODE_MODULE() of lib/api/node_access.h. */
struct sl_fastprobe_access {
    /* Copies the fast neighbors, and returns how many. -EOPNOTSUPP: the configuration has none. */
    int (*neighbors)(void *context, struct sl_node_neighbor out[SL_FASTPROBE_MAX]);
};

__END_DECLS
