/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Adds failover groups with tables to the engines of log_cluster.h, and reads the tables. */
#define SL_FUZZ_NODES 7

#include "lib/failover/tables/table_state.h"
#include "lib/gossip/feed/watch.h"
#include "lib/host/ownership.h"
#include "tests/fuzz/log_cluster.h"
#include "tests/fuzz/table_forgery.h"

enum {
    VOTERS = 3, /* the first nodes, of which two or all are also candidates */
    TABLES_MAX = 2,
    ZONES = 3,
    SMALL_TABLE_KEYS = TABLE_KEYS / 4,
    SPARSE_TABLE_KEYS = 16384, /* so many empty chains that a sweep takes several steps */
    WATCH_BITS = 14,
};

/* Continues enum mode. */
enum table_mode {
    HOSTILE_CANDIDATE = 1 << 5,
    SEVERAL_ZONES = 1 << 6,
    TWO_TABLES = 1 << 7,
    PAIR = 1 << 8, /* of honest candidates */
    NO_QUORUM = 1 << 9,
    SHORT_LEASE = 1 << 10,
    WRITE_QUEUES = 1 << 11,
    SPARSE_TABLE = 1 << 12,
    FEW_BYTES = 1 << 13,      /* the quota of bytes is reached before that of keys */
    UNEQUAL_QUOTAS = 1 << 14, /* the second candidate has SMALL_TABLE_KEYS */
};

/* A candidate's application, which subscribes to a table and mirrors its keys of one byte. */
struct subscriber {
    struct sl_watch watch;
    uint64_t ring[sizeof(struct sl_broadcast) / sizeof(uint64_t) + (1 << WATCH_BITS)];
    uint64_t value_hashes[UINT8_MAX + 1]; /* 0 if there is no such key */
};

static struct candidate {
    struct sl_group_config groups[TABLES_MAX];
    struct sl_failover_config failover;
    struct subscriber subscribers[TABLES_MAX];
} candidates[NODES];

static uint32_t count_tables(void)
{
    return run.mode & TWO_TABLES ? 2 : 1;
}

static uint32_t count_honest_candidates(void)
{
    return run.mode & PAIR ? 2 : VOTERS;
}

static bool is_candidate(uint32_t number)
{
    return number == HOSTILE ? run.mode & HOSTILE_CANDIDATE : number < count_honest_candidates();
}

static uint32_t candidate_index(uint32_t number)
{
    return number == HOSTILE ? count_honest_candidates() : number;
}

static const struct sl_table *table_of(uint32_t number, uint32_t index)
{
    return sl_ownership_table(run.nodes[number].engine, index);
}

/* ---- reading, as an application does ---- */

static struct sl_table_status read_status(uint32_t number, uint32_t index)
{
    struct sl_node_table tables[SL_TABLES_MAX];
    SL_ASSERT(sl_engine_list_tables(run.nodes[number].engine, tables) == count_tables());
    return tables[index].status;
}

/* Copy the key of a table or a member that follows `item` in ID order. Begin with an ID of 0. */
static bool read_next_key(uint32_t number, uint64_t writer_id, struct sl_kv_item *item)
{
    const struct sl_kv *kv = sl_engine_find_kv(run.nodes[number].engine, writer_id);
    const struct sl_kv_query query = {.originator_id = writer_id, .after_id = item->id};
    return sl_kv_list(kv, &query, run.now_ns, item, 1) == 1;
}

static uint64_t hash_value(const struct sl_kv_item *item)
{
    const struct sl_hash_key key = {item->id, 0};
    return sl_hash(&key, item->value, item->value_bytes) | 1;
}

/* Return a hash of the keys, values, and versions that a node has of a table or a member. */
static uint64_t hash_keys(uint32_t number, uint64_t writer_id)
{
    uint64_t sum = 0;
    for (struct sl_kv_item item = {0}; read_next_key(number, writer_id, &item);)
        sum += hash_value(&item) * (2 * item.version + 1);
    return sum;
}

static void mirror_key(uint64_t *value_hashes, const struct sl_kv_item *item, bool is_present)
{
    if (item->key_bytes == 1)
        value_hashes[(uint8_t)item->key[0]] = is_present ? hash_value(item) : 0;
}

static void mirror_table(uint32_t number, uint64_t table_id, uint64_t value_hashes[UINT8_MAX + 1])
{
    memset(value_hashes, 0, (UINT8_MAX + 1) * sizeof(*value_hashes));
    for (struct sl_kv_item item = {0}; read_next_key(number, table_id, &item);)
        mirror_key(value_hashes, &item, true);
}

/*
 * Apply the queued changes. The mirror must then equal the table, unless its ring has overflowed.
 */
static void check_subscriber(uint32_t number, uint32_t index)
{
    struct subscriber *subscriber = &candidates[number].subscribers[index];
    uint64_t expected[UINT8_MAX + 1];
    struct sl_watch *watch = &subscriber->watch;
    bool has_lost = false;
    for (struct sl_queued_change change;
         sl_broadcast_read(watch->ring, &watch->cursor, &change) != 0;) {
        has_lost |= watch->cursor.lost > 0;
        if (change.type == SL_QUEUED_NOTICE)
            continue;
        struct sl_kv_item item = {
            .id = change.id, .key_bytes = change.key_bytes, .value_bytes = change.value_bytes};
        memcpy(item.key, change.text, change.key_bytes);
        memcpy(item.value, change.text + change.key_bytes, change.value_bytes);
        mirror_key(subscriber->value_hashes, &item, change.type == SL_CHANGE_SET);
    }
    mirror_table(number, watch->config.query.originator_id, expected);
    if (has_lost)
        memcpy(subscriber->value_hashes, expected, sizeof(expected));
    SL_ASSERT(memcmp(subscriber->value_hashes, expected, sizeof(expected)) == 0);
}

/* ---- the host ---- */

static uint64_t read_clock(void *context)
{
    (void)context;
    return run.now_ns;
}

/* Deliver a write that another thread had queued before the term ended, and perhaps have more. */
static bool flush_writes(void *context, struct sl_engine *engine, uint64_t now_ns)
{
    (void)context;
    write_table_key(engine, now_ns, sl_ownership_table(engine, 0));
    return sl_prng_below(&run.prng, 2) == 0;
}

/* No record of a table may reach a member that is not its candidate. */
static void check_records(const uint8_t *records, uint32_t bytes, uint32_t to)
{
    check_table_record(records, bytes);
    SL_ASSERT(is_candidate(to) ||
              (*records != SL_RECORD_TABLE_REPORT && *records != SL_RECORD_TABLE_DATA));
}

static void configure_group(struct sl_group_config *group, uint32_t index, uint32_t number)
{
    const bool is_small = run.mode & UNEQUAL_QUOTAS && number == 1;
    const uint32_t max_keys = is_small                  ? SMALL_TABLE_KEYS
                              : run.mode & SPARSE_TABLE ? SPARSE_TABLE_KEYS
                                                        : TABLE_KEYS * (1 + index);
    *group = (struct sl_group_config){
        .quorum = run.mode & NO_QUORUM ? SL_QUORUM_OPTIONAL : SL_QUORUM_REQUIRED,
        .table_max_keys = max_keys,
        .table_max_bytes = run.mode & FEW_BYTES ? 0 : SL_MIN(max_keys, KEY_SPACE) * 1024,
    };
    sprintf(group->name, "g%u", index);
    sprintf(group->table, "t%u", index);
    for (uint32_t i = 0; i < NODES; i++) {
        if (!is_candidate(i))
            continue;
        sprintf(group->candidates[group->candidate_count].name, "n%u", i);
        group->candidates[group->candidate_count++].priority = index == 0 ? NODES - i : 1 + i;
    }
}

static void configure_tables(struct sl_config *config, uint32_t number)
{
    struct candidate *candidate = &candidates[number];
    if (run.mode & SEVERAL_ZONES)
        sprintf(config->zone, "z%u", number % ZONES);
    if (number >= VOTERS && !is_candidate(number))
        return;
    for (uint32_t i = 0; i < count_tables(); i++)
        configure_group(&candidate->groups[i], i, number);
    candidate->failover = (struct sl_failover_config){
        .lease_duration_ns = (run.mode & SHORT_LEASE ? 300 : 1000) * SL_MILLISECOND_NS,
        .voters = {1, VOTERS, {"n0", "n1", "n2"}},
        .groups = candidate->groups,
        .group_count = count_tables(),
        .read_clock = read_clock,
    };
    config->failover = &candidate->failover;
}

/* Call this after each start of a node. */
static void attach_application(uint32_t number)
{
    struct sl_engine *e = run.nodes[number].engine;
    if (run.mode & WRITE_QUEUES)
        sl_engine_set_write_queues(e, flush_writes, NULL);
    for (uint32_t i = 0; is_candidate(number) && i < count_tables(); i++) {
        struct subscriber *subscriber = &candidates[number].subscribers[i];
        memset(subscriber, 0, sizeof(*subscriber));
        subscriber->watch.config.query.originator_id = read_status(number, i).id;
        subscriber->watch.config.is_table = true;
        subscriber->watch.ring = sl_broadcast_init(subscriber->ring, WATCH_BITS, NULL);
        SL_ASSERT(sl_watch_open(&e->watches, &subscriber->watch));
    }
}
