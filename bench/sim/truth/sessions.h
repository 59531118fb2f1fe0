/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Simulates an application that keeps sessions in its group's table. table_oracle.h judges them. */
#include <stdint.h>

#include "bench/sim/base/measurements.h"
#include "bench/sim/truth/table_oracle.h"

__BEGIN_DECLS

struct sl_input;
struct sl_subscriber;

/* The application on one candidate, during one term. */
struct sim_writer {
    uint32_t start_count;
    uint64_t table_id, term;
    struct sim_table_write *pending; /* the unacknowledged writes */
    uint32_t first_pending, pending_count, pending_capacity;
    /* The oracle checks the table once all copies have this write, if its serial is not 0. */
    struct sim_table_write barrier;
};

/* The subscription of the application in one process, which can delay handovers. */
struct sim_subscription {
    uint32_t start_count;
    struct sl_subscriber *subscriber;
    uint64_t next_ns;
};

struct sim_table {
    struct sim_table_oracle oracle;
    struct sim_writer writers[SL_GROUP_CANDIDATES_MAX];
    struct sim_subscription readers[SL_GROUP_CANDIDATES_MAX];
    /*
     * The keys that may still be written, of which the first filled_count have been. The others
     * keep their last write for the rest of the run, so that no later one can hide its loss.
     */
    uint32_t *active_keys;
    uint32_t active_count, filled_count;
    uint64_t due_writes; /* in units of 1e-9 writes */
    uint64_t check_ns;   /* earliest time of the next barrier */
};

struct sim_tables {
    struct sim_table all[SL_TABLES_MAX];
    uint32_t count;
    uint64_t serial, next_ns, interval_ns;
    struct sim_times ack_times;
};

void sim_tables_create(struct sim_world *world);
void sim_tables_destroy(struct sim_tables *tables);
/* Run the applications, and then the engines that they wrote to. Call this when next_ns is due. */
void sim_tables_run(struct sim_world *world,
                    void (*run_engine)(struct sim_node *, const struct sl_input *));
/* Read the node's subscriptions and acknowledgments. Call this after its engine has run. */
void sim_tables_observe(struct sim_node *node);
void sim_tables_compute_metrics(struct sim_world *world);

__END_DECLS
