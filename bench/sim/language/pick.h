/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Node selectors of the scenario language. Some are fixed; others are evaluated at run time. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SIM_RANGES_MAX 8 /* ranges in one list */
#define SIM_NAMES_MAX  32
#define SIM_NAME_BYTES 32

enum sim_pick_kind {
    SIM_PICK_ALL,     /* in an expectation: all nodes that had the event */
    SIM_PICK_RANGES,  /* n7, n3-n10, n1,n5-n9, zone east: running or not */
    SIM_PICK_SHARE,   /* 5%: of the suitable nodes, at random, at least one */
    SIM_PICK_COUNT,   /* 3 nodes: of the suitable nodes, at random */
    SIM_PICK_CRASHED, /* crashed by the timeline */
    SIM_PICK_LEAVERS, /* nodes that have left */
    SIM_PICK_OWNERS,  /* nodes that serve a group */
    SIM_PICK_NAMED,   /* named by an action: pick NAME WHO */
};

struct sim_range {
    uint32_t first, last; /* nodes */
};

struct sim_pick {
    enum sim_pick_kind kind;
    bool is_inverted; /* invert the selection; valid for the last four kinds */
    uint32_t number;  /* COUNT: nodes; SHARE: millionths; NAMED: the name's index */
    uint32_t count;   /* number of entries in `ranges` */
    /* the complement of a list needs one extra range */
    struct sim_range ranges[SIM_RANGES_MAX + 1];
};

static inline struct sim_pick sim_pick_range(uint32_t first, uint32_t last)
{
    struct sim_pick pick = {SIM_PICK_RANGES, false, 0, 1, {{first, last}}};
    return pick;
}

/* Works only for SIM_PICK_RANGES and SIM_PICK_ALL. */
static inline bool sim_pick_has(const struct sim_pick *pick, uint32_t node)
{
    for (uint32_t i = 0; i < pick->count; i++) {
        if (node >= pick->ranges[i].first && node <= pick->ranges[i].last)
            return true;
    }
    return pick->kind == SIM_PICK_ALL;
}

static inline bool sim_pick_is_all(const struct sim_pick *pick, uint32_t nodes)
{
    return pick->kind == SIM_PICK_ALL ||
           (pick->kind == SIM_PICK_RANGES && pick->count == 1 && pick->ranges[0].first == 0 &&
            pick->ranges[0].last + 1 == nodes);
}

__END_DECLS
