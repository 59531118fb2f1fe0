/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Watches the counters of refused and lost frames. The first drop for a reason is logged at once,
 * later ones as a count once a minute. Losses that need an operator are alarms. Control
 * thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/node_access.h"
#include "ports/monitor/alarms.h"

__BEGIN_DECLS

#define SL_DROP_WATCH_AGAIN_NS 60000000000ull

struct sl_drop_sender {
    struct sl_endpoint from;
    uint16_t key_id;   /* that its frames name, if this node lacks that key; else 0 */
    uint64_t until_ns; /* before this time, no other sender is named in its place */
};

struct sl_drop_watch {
    const struct sl_node_access *node; /* NULL: senders are not named */
    uint64_t refused_ns; /* alarms of refused frames are over when none came for this long */
    bool is_clear;       /* set by the caller: this node does not seal its frames */
    bool is_alone;       /* set by the caller: it knows no other live member */
    uint64_t looked_ns;  /* time of the last look */
    uint64_t awake_ns;   /* until then, a pause or a join explains that the byte cap is reached */
    uint8_t cap_history; /* one bit per recent poll that found unexplained byte cap drops */
    uint64_t logged[SL_DROP_COUNT]; /* count when it was last logged */
    uint64_t seen[SL_DROP_COUNT];   /* count at the last look */
    bool grew[SL_DROP_COUNT];       /* at the last look */
    uint64_t due_ns[SL_DROP_COUNT];
    struct sl_drop_sender senders[SL_DROP_COUNT];
};

/* join_retry_max_ns: the value in the configuration. */
void sl_drop_watch_open(struct sl_drop_watch *watch, const struct sl_node_access *node,
                        uint64_t join_retry_max_ns);

/* drops: all counters since the node's start. */
void sl_drop_watch_look(struct sl_drop_watch *watch, struct sl_alarms *alarms,
                        const uint64_t drops[SL_DROP_COUNT], uint64_t now_ns);

__END_DECLS
