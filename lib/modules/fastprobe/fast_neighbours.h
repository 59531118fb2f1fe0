/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fast neighbours: a few chosen members that this node probes every 3.3 to 50 ms, so that it knows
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

/* A member is a neighbour if its name, its zone or a tag matches. */
struct sl_near_config {
    uint64_t interval_ns; /* between PINGs to one neighbour */
    uint32_t lanes;       /* workers of this node; 0 is 1 */
    uint32_t multiplier;  /* intervals without an answer after which a neighbour is down */
    uint32_t own_zone;    /* 1: all members of this node's zone */
    char tag[SL_NEAR_TAG_BYTES_MAX + 1]; /* all members with this tag, key=value; empty: none */
    uint32_t name_count;
    char names[SL_NEAR_MAX][SL_NAME_BYTES_MAX + 1];
};

enum sl_near_state {
    SL_NEAR_NONE,     /* no neighbour */
    SL_NEAR_STARTING, /* has not answered often enough yet */
    SL_NEAR_UP,
    SL_NEAR_DEGRADED, /* up, but its path loses frames or became slow */
    SL_NEAR_DOWN,
    SL_NEAR_STATES
};

/* Each field is written by the engine's thread; others load it relaxed. */
struct sl_near_figures {
    uint64_t id;
    uint64_t state;         /* enum sl_near_state */
    uint64_t round_trip_ns; /* median of the latest 32; 0: not known yet */
    uint64_t usual_ns;      /* the usual round trip */
    uint64_t lost_ppm;      /* share of PINGs lost one by one */
    uint64_t flaps;         /* times that it was down */
};

/* The state of the member with this id. Any thread. */
enum sl_near_state sl_near_state(const struct sl_engine *engine, uint64_t id);

/* Writes the figures of all neighbours, and returns how many. Any thread. */
uint32_t sl_near_list(const struct sl_engine *engine, struct sl_near_figures out[SL_NEAR_MAX]);

/* Returns a name such as "up". */
const char *sl_near_state_name(enum sl_near_state state);

/* The least byte cap with which a node may have `count` neighbours. Neighbours probe each other, so
 * PINGs and answers count in both directions. They take at most a quarter of the cap. If they all
 * arrive at one worker, they take at most half of that worker's part. */
uint64_t sl_near_cap_bytes(const struct sl_near_config *config, uint32_t count);

struct sl_node_neighbour {
    struct sl_near_figures figures;
    uint64_t interval_ns;
    char name[SL_NAME_BYTES_MAX + 1]; /* empty: the member is no longer known */
};

/* Ports get these functions by SL_NODE_MODULE() of lib/api/node_access.h. */
struct sl_fastprobe_access {
    /* Copies the fast neighbours, and returns how many. -EOPNOTSUPP: the configuration has none. */
    int (*neighbours)(void *context, struct sl_node_neighbour out[SL_NEAR_MAX]);
};

__END_DECLS
