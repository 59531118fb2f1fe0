/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Checks the promise of tables (docs/guarantees.md) from what applications can see: their
 * own writes, a subscription on each candidate, and the status of the table.
 *
 * A write is named by its serial number, which is the time of the write, forced to increase. A set
 * stores that number as its value.
 */
#include <stdint.h>

#include "lib/gossip/feed/watch.h"
#include "lib/host/tables.h"

__BEGIN_DECLS

struct sim_node;
struct sim_world;

/* Serial numbers of the latest writes to one key, or 0. */
struct sim_key_writes {
    uint64_t set, deletion;
    uint64_t acknowledged_set;
    uint64_t deleted_set; /* one that an acknowledged deletion has removed */
    uint64_t replicated;  /* a set that has reached a second process */
    uint64_t rival;       /* a set that the writer of a later one had not seen */
    uint64_t overruled;   /* a set that an earlier one has replaced because of the clocks */
    uint64_t winner;      /* that earlier set */
    bool is_counted;      /* the metrics include the fate of the last write */
};

/* What one process knows of a key, as the serial numbers of sets, or 0. */
struct sim_key_copy {
    uint64_t mirrored;    /* the value according to its subscription */
    uint64_t mirrored_ns; /* when that arrived */
    uint64_t held;        /* the latest value that it has ever had */
    uint64_t unseen;      /* the latest set by another process, unless it has had that value */
};

struct sim_copy {
    uint32_t start_count; /* of the process that the other fields describe, or UINT32_MAX */
    struct sl_watch watch;
    struct sim_key_copy *keys;
    uint64_t dropped_keys; /* as last reported in its status */
    uint64_t key_count;    /* in its mirror */
    uint64_t term, unverified_terms;
};

struct sim_table_oracle {
    struct sim_world *world;
    uint32_t group, key_count, copy_count;
    struct sim_key_writes *keys;
    struct sim_copy copies[SL_GROUP_CANDIDATES_MAX];
    /* Keys that full owners have reported and no check has found yet, and when the last one was. */
    uint64_t dropped_keys, dropped_ns;
    int64_t min_clock_error_ns, max_clock_error_ns;
};

void sim_oracle_create(struct sim_table_oracle *oracle, struct sim_world *world, uint32_t group,
                       uint32_t key_count);
void sim_oracle_destroy(struct sim_table_oracle *oracle);

struct sl_table_status sim_oracle_read_status(const struct sim_table_oracle *oracle,
                                              uint32_t candidate);

/* Return true if the candidate runs, stores the table, and may exchange the table with others. */
bool sim_oracle_has_copy(const struct sim_table_oracle *oracle, uint32_t candidate);

/* Read a running candidate's subscription. Call this each time that its engine has run. */
void sim_oracle_observe(struct sim_table_oracle *oracle, uint32_t candidate);

struct sim_table_write {
    uint64_t serial;
    uint64_t version; /* the table's, after the write */
    uint64_t old_value;
    uint32_t key;
    bool is_deletion;
};

void sim_oracle_record_write(struct sim_table_oracle *oracle, uint32_t owner,
                             const struct sim_table_write *write);
void sim_oracle_record_acknowledgment(struct sim_table_oracle *oracle, uint32_t owner,
                                      const struct sim_table_write *write);

/* Check the owner's copy for the writes before `serial`, once all copies have acknowledged that. */
void sim_oracle_check(struct sim_table_oracle *oracle, uint32_t owner, uint64_t serial);

/* Return true if a candidate's copy and its mirror both equal the owner's copy. */
bool sim_oracle_is_copy_equal(const struct sim_table_oracle *oracle, uint32_t candidate,
                              uint32_t owner);

__END_DECLS
