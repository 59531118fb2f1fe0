/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A pool's memory. Readers use `now` and `is_held`; all else belongs to the refreshing thread. */
#include "lib/embed/embedded.h"
#include "lib/embed/maglev.h"
#include "lib/starling/pool.h"

#define SL_POOL_BUCKETS_MAX (4 * SL_POOL_MEMBERS_MAX) /* members may have two addresses */

struct sl_pool_list {
    uint32_t count;
    struct sl_pool_member members[SL_POOL_MEMBERS_MAX]; /* in the order of ids */
};

/* What readers see at one time. Does not change once it is published. */
struct sl_pool_view {
    const struct sl_pool_list *list;
    uint32_t bucket_mask;
    uint16_t places[SL_MAGLEV]; /* numbers of members */
    /* By address: a member's number plus 1; 0: none. Open addressing. */
    uint16_t buckets[SL_POOL_BUCKETS_MAX];
};

struct sl_pool_tables {
    struct sl_pool_view views[2];
    struct sl_pool_list lists[3]; /* the published one, the settled one, the next one */
    struct sl_place_order orders[SL_POOL_MEMBERS_MAX];
};

/* What becomes of members of the settled list that have fallen silent. */
enum sl_pool_verdict {
    SL_POOL_SETTLE,    /* they are gone */
    SL_POOL_LEAVE_OUT, /* they get no traffic, but return if the node turns out to be cut off */
    SL_POOL_HOLD,      /* they stay, because their silence may be this node's fault */
};

struct sl_pool_silence {
    uint32_t count;    /* members of the settled list that are silent */
    uint32_t up;       /* members that are up and belong into the pool */
    bool has_self;     /* this node is one of them */
    uint64_t grown_ns; /* when `count` last rose */
    bool had_reason;   /* there was a reason to hold, between the next two times */
    uint64_t first_ns, last_ns;
    enum sl_pool_verdict verdict;
};

enum sl_pool_stage {
    SL_POOL_IDLE,
    SL_POOL_COLLECT,
    SL_POOL_CLEAR,
    SL_POOL_INDEX,
    SL_POOL_FILL,
};

/* A refresh under way. */
struct sl_pool_work {
    enum sl_pool_stage stage;
    struct sl_pool_list *list;
    uint64_t after_id; /* the last member of the node that was looked at */
    uint32_t at;       /* position in the settled list, or in the table that the stage writes */
    uint32_t silent, up;
    bool has_self;
    bool differs;      /* `list` is not the published list */
    bool is_too_small; /* members were left out */
    struct sl_maglev maglev;
};

struct sl_pool {
    const struct sl_pool_view *now; /* the refreshing thread stores, readers load; NULL: ended */
    bool is_held;                   /* the refreshing thread stores, readers load */
    struct sl_node *node;
    struct sl_node_options options; /* the node's, because the node may end first */
    struct sl_pool_tables *tables;
    struct sl_retire_ticket ticket; /* retires the view that is not `now` */
    bool has_self;                  /* this node may be in it */
    bool is_due;                    /* the next refresh looks at all members in any case */
    bool was_refreshed;
    uint64_t generation;                /* sl_node_generation() when the last refresh began */
    const struct sl_pool_list *settled; /* the members before any silence that is still unproven */
    struct sl_pool_silence silence;
    struct sl_pool_work work;
    char zone[SL_ZONE_BYTES_MAX + 1];
    char tag_key[SL_KEY_BYTES_MAX + 1]; /* empty: any member */
    char tag_value[SL_VALUE_BYTES_MAX + 1];
};

/* The bucket at which the search for an address begins. */
uint32_t sl_pool_bucket(const struct sl_pool_view *view, const struct sl_endpoint *address);

/* Looks at some more members, and adds them to the list of `work`. true: there are no more. */
bool sl_pool_collect(struct sl_pool *pool, const struct sl_engine *engine);

/* Decides on the silent members, of which there must be some. */
enum sl_pool_verdict sl_pool_judge(struct sl_pool_silence *silence, const struct sl_engine *engine,
                                   uint64_t now_ns);
