/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Node selectors of the scenario language. Some are fixed; others are evaluated at run time. */
#include <stdint.h>

__BEGIN_DECLS

#define SIM_RANGES_MAX 8 /* ranges in one list */
#define SIM_NAMES_MAX  32
#define SIM_NAME_BYTES 32

enum sim_selector_kind {
    SIM_PICK_ALL,     /* all nodes; in an expectation, all affected nodes */
    SIM_PICK_RANGES,  /* fixed nodes, running or not: "n1,n5-n9" or "zone east" */
    SIM_PICK_SHARE,   /* a random share of the eligible nodes, at least one: "5%" */
    SIM_PICK_COUNT,   /* a number of eligible nodes, chosen at random: "3 nodes" */
    SIM_PICK_CRASHED, /* nodes that a `crash` action has stopped */
    SIM_PICK_LEAVERS, /* nodes that have left */
    SIM_PICK_OWNERS,  /* nodes that own a failover group */
    SIM_PICK_NAMED,   /* a set that an earlier `pick` action has named */
};

struct sim_range {
    uint32_t first, last; /* node indexes, inclusive */
};

struct sim_selector {
    enum sim_selector_kind kind;
    /* Select the nodes that do not match. Applies only to CRASHED, LEAVERS, OWNERS and NAMED. */
    bool is_inverted;
    /*
     * The node count for SIM_PICK_COUNT, the share in ppm for SIM_PICK_SHARE, or the index of the
     * name for SIM_PICK_NAMED.
     */
    uint32_t number;
    uint32_t count; /* number of entries in `ranges` */
    /* There is one extra entry, because inverting a list for "all but" can add a range. */
    struct sim_range ranges[SIM_RANGES_MAX + 1];
};

static inline struct sim_selector sim_selector_from_range(uint32_t first, uint32_t last)
{
    struct sim_selector pick = {SIM_PICK_RANGES, false, 0, 1, {{first, last}}};
    return pick;
}

/*
 * Return true if the selector includes the node. Valid only for SIM_PICK_RANGES and SIM_PICK_ALL.
 */
static inline bool sim_selector_has_node(const struct sim_selector *pick, uint32_t node)
{
    for (uint32_t i = 0; i < pick->count; i++) {
        if (node >= pick->ranges[i].first && node <= pick->ranges[i].last)
            return true;
    }
    return pick->kind == SIM_PICK_ALL;
}

static inline bool sim_selector_is_all(const struct sim_selector *pick, uint32_t nodes)
{
    return pick->kind == SIM_PICK_ALL ||
           (pick->kind == SIM_PICK_RANGES && pick->count == 1 && pick->ranges[0].first == 0 &&
            pick->ranges[0].last + 1 == nodes);
}

__END_DECLS
