/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Soft state and users' events of all nodes: every version that an owner has written, and how many
 * nodes hold it. All nodes share these records (struct sl_owned_shared), so a node's store needs
 * only its table. Engines report each change of what they hold, so nobody has to search.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

struct sim_world;
struct sim_node;
struct sim_pick;
struct sim_scenario;
struct sl_event;

#define SIM_VERSION_NONE UINT32_MAX
#define SIM_USUAL_SHARE  990000u /* share of the nodes that the metrics use, in millionths */

struct sim_version {
    uint64_t word;  /* as its owner wrote it */
    uint64_t at_ns; /* since the start */
    struct sl_owned_cold *cold;
    uint32_t item;
    uint32_t earlier; /* the item's version before this one; SIM_VERSION_NONE */
    uint32_t held;    /* running nodes that hold this version or, while it is open, a later one */
    /* Number of shares that it has reached; it is open until it has reached all. */
    uint32_t reached;
    uint64_t carried_ns; /* sim_items.carrying_ns, without what still waited when it was written */
};

struct sim_item {
    uint64_t id;
    uint32_t latest;    /* its latest version */
    uint32_t owner;     /* the node that owns it */
    uint32_t live;      /* running nodes that hold it, not deleted */
    uint32_t voided_by; /* version of the floor that left it out; SIM_VERSION_NONE */
    bool is_event;      /* it is a user's event */
    uint64_t *reported; /* for an event: a bit per node that has reported it in its present life */
};

struct sim_items {
    struct sim_item *all;
    struct sim_version *versions; /* in the order of time */
    uint64_t *reached_ns;         /* per version and share: when it was reached; SIM_NEVER */
    uint32_t *index;              /* open addressing by id: item + 1; 0 = none */
    uint32_t count, capacity, version_count, version_capacity, reached_capacity, index_cells;
    /* the shares of the running nodes that expectations use, in millionths, ascending */
    uint32_t *shares;
    uint32_t share_count;
    uint32_t first_open;    /* versions before it are closed */
    uint32_t seen_up;       /* nodes that ran when open versions were last looked at */
    uint64_t carrying_ns;   /* time in which byte caps let nodes pass on all that was written */
    uint64_t carried_at_ns; /* when they will have done so */
};

/* Ends the program if out of memory, as later growth does. */
void sim_items_create(struct sim_world *world);
void sim_items_destroy(struct sim_items *items);

/* The callbacks by which a node's engine finds records and reports which it holds. */
struct sl_owned_shared sim_items_shared(const struct sim_scenario *scenario, struct sim_node *node);
/* Forgets what a stopping node holds. */
void sim_items_stop(struct sim_node *node);
/* Updates the shares that versions have reached, which grow when nodes stop. */
void sim_items_sample(struct sim_world *world);
/* An engine has reported a user's event. */
void sim_items_event(struct sim_node *viewer, const struct sl_event *event);
/* Is it a part of an owner's floor (lib/gossip/items/manifest.h)? */
bool sim_item_is_manifest(const struct sim_world *world, const struct sim_item *item);
/* The version that made the item void: its own deletion, or its owner's floor; NULL: none has. */
const struct sim_version *sim_item_end(const struct sim_world *world, const struct sim_item *item);
/* Returns how many running nodes have equal soft stores, if these are a majority. *of_all: the
 * number of running nodes, without revoked ones. */
uint32_t sim_states_equal(const struct sim_world *world, uint32_t *of_all);

/* ---- figures of a run (estimates.c, item_figures.c) ---- */

#define SIM_ESTIMATES_KEPT  256
#define SIM_ESTIMATES_RANKS 3 /* the nodes at 1 %, 50 % and 99 % */

/* The nodes' own estimates of how long a change takes. They are read while nodes write, because the
 * true times are those of the same writes. */
struct sim_estimates {
    uint64_t next_ns; /* earliest time of the next reading */
    uint32_t count;   /* readings so far; only the latest are kept */
    uint64_t read_ns[SIM_ESTIMATES_RANKS][SIM_ESTIMATES_KEPT];
};

/* A node has written an item: takes a reading, if one is due. */
void sim_estimates_written(struct sim_world *world);
/* Sets the metrics of a finished run to the medians of the readings. */
void sim_estimates_finish(struct sim_world *world);

/* Time from each write of these owners until the share of the running nodes held it or a later
 * version. Leaves out what was over before that: expired, deleted or void. The caller frees. */
uint64_t *sim_state_latencies(const struct sim_world *world, const struct sim_pick *who,
                              uint32_t millionths, uint32_t *count);
/* A percentile of the times from each user's event until the usual share of the nodes held it. */
uint64_t sim_event_percentile(const struct sim_world *world, uint32_t percentile);
/* Keys whose latest version some node lacks, though it has had time to get it. */
uint64_t sim_state_lost(const struct sim_world *world);
/* Keys of owners that are down, of which the nodes that ran all along hold different versions. */
uint64_t sim_state_split(const struct sim_world *world);
/* Has the node not reported this event, though it ran and was reachable? */
bool sim_event_is_missed(const struct sim_world *world, const struct sim_item *event,
                         const struct sim_node *node);
/* Pairs of such an event and such a node. */
uint64_t sim_events_missed(const struct sim_world *world);

__END_DECLS
