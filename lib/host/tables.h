/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Internal interface to the tables of failover groups. The public types are in
 * lib/starling/table.h. */
#include "lib/host/kv_state.h"
#include "lib/starling/table.h"

__BEGIN_DECLS

struct sl_table;
struct sl_wake;

/* The quota of a table whose group sets none. */
#define SL_TABLE_DEFAULT_KEYS          65536
#define SL_TABLE_DEFAULT_BYTES_PER_KEY 128

/* The largest quota. */
#define SL_TABLE_KEYS_MAX  (1u << 24)
#define SL_TABLE_BYTES_MAX (2ull << 30)

/*
 * Apply the writes that other threads have queued so far, with sl_kv_write_batch(). Return false to
 * be called again, because some must wait for memory.
 */
typedef bool (*sl_flush_writes_fn)(void *context, struct sl_engine *engine, uint64_t now_ns);

/* Make each term end only after the host's queues are flushed. Call it before the first step. */
void sl_engine_set_write_queues(struct sl_engine *engine, sl_flush_writes_fn flush, void *context);

/* ---- Any thread ---- */

/* A candidate's quota, or zeros if it is this node or is out of reach. */
struct sl_table_quota {
    uint64_t max_keys, max_bytes;
};

/* A table, for the control socket and the alarms. */
struct sl_node_table {
    struct sl_table_status status;
    struct sl_group_config group;
    uint32_t group_index;
    uint32_t retired;     /* bitmap of the candidates that are retiring and no longer take part */
    uint32_t self, owner; /* indexes of candidates; `owner` is out of range if none is known */
    struct sl_table_quota quotas[SL_GROUP_CANDIDATES_MAX];
    bool can_acknowledge;
};

/* Describe the tables that this node stores, and return their number. */
uint32_t sl_engine_list_tables(const struct sl_engine *engine,
                               struct sl_node_table out[SL_TABLES_MAX]);

/* Return true if this node knows the state of that candidate's copy, which is not the owner's. */
static inline bool sl_node_table_has_standby(const struct sl_node_table *table, uint32_t candidate)
{
    return table->status.term != 0 ? candidate != table->self && !(table->retired >> candidate & 1)
                                   : candidate == table->self;
}

/* Return true if a standby runs, and is neither being refilled nor unable to store the table. */
bool sl_table_can_acknowledge(const struct sl_table *table);

/*
 * Return 0 if a standby has the writes of a term up to `version`, -ESTALE if that term is not the
 * current one, -EHOSTDOWN if no standby can acknowledge, or else -EINPROGRESS.
 */
int sl_table_check_sync(const struct sl_table_status *status, bool can_acknowledge, uint64_t term,
                        uint64_t version);

/* Signal `wake` once, when the status of a table is next updated. It replaces an earlier one. */
void sl_engine_await_tables(const struct sl_engine *engine, struct sl_wake *wake);

/* Remove what a stalled engine cannot vouch for. Such a stall outlasts the longest lease. */
static inline void sl_table_status_expire(struct sl_table_status *status)
{
    status->term = 0;
    for (uint32_t i = 0; i < SL_GROUP_CANDIDATES_MAX; i++)
        status->copies[i].state = SL_COPY_UNKNOWN;
}

/* Return the table that has this ID, or NULL. Its entries last until a quiescent state. */
struct sl_table *sl_engine_find_table(const struct sl_engine *engine, uint64_t id);

/* Return the store that has the keys of a table or a member, or NULL if that store is disabled. */
const struct sl_kv *sl_engine_find_kv(const struct sl_engine *engine, uint64_t writer_id);

const struct sl_kv *sl_table_kv(const struct sl_table *table);
void sl_table_read_status(const struct sl_table *table, struct sl_table_status *out);

__END_DECLS
