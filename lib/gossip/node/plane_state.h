/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What a node with two planes knows of each path, and of each plane as a whole.
 * lib/gossip/detect/PLANES.md has the rule. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/planes.h"
#include "lib/store/view/paths.h"

__BEGIN_DECLS

struct sl_engine;

/* A path with one strike is avoided. With this many it is reported as an event. */
#define SL_PATH_FAILURES_REPORTED 5

struct sl_plane {
    uint32_t fresh;      /* silent paths that are not reported yet */
    uint32_t reported;   /* the other silent paths */
    uint32_t fresh_most; /* greatest `fresh` since the plane went down */
    uint32_t recent;     /* a bit for each finding, the latest lowest; 1: a path fell silent */
    uint64_t heard_ns;   /* when a member last answered there */
    bool is_doubted;     /* a member has answered in the other plane alone since then */
};

struct sl_planes {
    struct sl_paths paths;
    struct sl_plane all[SL_PLANES];
    uint32_t turn; /* the plane in which the latest probe began */
};

/* Does nothing for a node with one plane. */
void sl_planes_create(struct sl_engine *e, struct sl_arena *arena, struct sl_arena *arrays);
/* The plane in which the next probe should begin. */
uint32_t sl_planes_turn(struct sl_planes *planes);
/* A member has answered in this plane. slot: SL_SLOT_NONE if it is not known at that address. */
void sl_planes_heard(struct sl_engine *e, uint32_t slot, uint32_t plane);
/* Members drawn at random answer in this silent plane. */
void sl_planes_set_patchy(struct sl_engine *e, uint32_t plane);
/* Frames for this member are to go by this plane, unless it is silent there. */
void sl_planes_prefer(struct sl_planes *planes, uint32_t slot, uint32_t plane);
/* The path to a live member has failed a test. */
void sl_planes_missed(struct sl_engine *e, uint32_t slot, uint32_t plane);
/* Forgets the strikes of a path, because its member or its address is gone. */
void sl_planes_forget(struct sl_engine *e, uint32_t slot, uint32_t plane);
/* A plane whose link is back stays down until a member answers there. */
void sl_planes_set_link(struct sl_engine *e, uint32_t plane, bool has_link);

__END_DECLS
