/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reads the node once a second, in a thread of its own, so that keys work while a daemon does not
 * answer. When the daemon goes away, it tries again every second. */
#include <pthread.h>

#include "ports/cli/stats.h"
#include "ports/cli/top/roster.h"

/* The node's latest answers. The reader writes them; others read them under the reader's lock. */
struct sl_top_node {
    char failure[SL_CLI_FAILURE_BYTES]; /* why it does not answer now; empty: it does */
    uint64_t read_ns;                   /* when it answered last; CLOCK_REALTIME; 0: never */
    struct sl_node_info info;
    struct sl_stats_read before, after; /* `before` is empty until there are rates */
    struct sl_top_roster roster;
    struct sl_top_events events;
    json_t *verdict;              /* the answer to `problems` */
    json_t *neighbors, *sessions; /* arrays of fast neighbors and of BFD sessions */
};

struct sl_top_reader {
    pthread_mutex_t lock;
    int news_fd; /* can be read when the node was read again */
    struct sl_top_node node;
};

/* Begins to read over cli's socket. The reader lasts until the process ends. 0 or -errno. */
int sl_top_reader_start(struct sl_top_reader *reader, const struct sl_cli *cli);
