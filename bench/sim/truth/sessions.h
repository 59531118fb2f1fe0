/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Simulates an application that keeps sessions in its group's table, and checks what each new owner
 * finds there. Every write has a serial number, which is also the value that it sets.
 */
#include <stdbool.h>
#include <stdint.h>

#include "bench/sim/base/measurements.h"
#include "lib/host/tables.h"

__BEGIN_DECLS

struct sim_node;
struct sim_world;
struct sl_input;

struct sim_table_write {
    uint64_t serial, version, at_ns;
    uint32_t key;
};

/* The writes of one key. Those that were lost are forgotten, except as `deleted`. */
struct sim_table_key {
    uint64_t applied, acknowledged, deleted; /* the latest serial numbers, or 0 */
    uint64_t applied_ns, acknowledged_ns;    /* when those two were written */
};

/* One term of one run of a candidate. */
struct sim_term {
    uint32_t start_count, number;
};

struct sim_table {
    uint32_t group;
    uint64_t id;
    struct sim_table_key *keys;
    uint32_t key_count;
    /* The candidate whose history `keys` describes, and its term. */
    uint32_t holder;
    struct sim_term held;
    struct sim_term checked[SL_OWNER_CANDIDATES_MAX]; /* each candidate's last takeover */
    struct sim_table_write *pending;                  /* the holder's unacknowledged writes */
    uint32_t first_pending, pending_count, pending_capacity;
    uint64_t due_writes; /* in units of 1e-9 writes */
    /* When each pair of candidates was last unable to exchange a copy. */
    uint64_t apart_ns[SL_OWNER_CANDIDATES_MAX][SL_OWNER_CANDIDATES_MAX];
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
/* Check the node's copy for each group that it has begun to serve. Call after its engine ran. */
void sim_tables_check_takeovers(struct sim_node *node);
void sim_tables_compute_metrics(struct sim_world *world);

__END_DECLS
