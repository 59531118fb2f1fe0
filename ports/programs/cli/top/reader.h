/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Background thread that polls the daemon once per second, so that the UI stays responsive when the
 * daemon is not. It reconnects after any failure.
 */
#include <pthread.h>

#include "ports/programs/cli/commands/stats.h"
#include "ports/programs/cli/top/roster.h"

enum sl_top_list { SL_TOP_NEIGHBORS, SL_TOP_BFD_SESSIONS, SL_TOP_TABLES, SL_TOP_LISTS };

/* Latest data from the daemon, written by the reader thread. Protected by sl_top_reader.lock. */
struct sl_top_node {
    char failure[SL_CLI_FAILURE_BYTES]; /* error of the last poll; empty on success */
    uint64_t read_ns;                   /* CLOCK_REALTIME of the last successful poll, or 0 */
    struct sl_node_info info;
    struct sl_stats_snapshot before, after; /* `before` is empty until the second poll */
    struct sl_top_roster roster;
    struct sl_top_events events;
    json_t *problems;            /* reply to the "problems" request */
    json_t *lists[SL_TOP_LISTS]; /* arrays */
};

struct sl_top_reader {
    pthread_mutex_t lock;
    int update_fd; /* eventfd, signaled after each poll */
    struct sl_top_node node;
};

/* Start the reader thread, which runs until exit. Returns 0 or a negative errno value. */
int sl_top_reader_start(struct sl_top_reader *reader, const struct sl_cli *cli);
