/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/sessions.h"

#include <errno.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/base/assert.h"
#include "lib/engine/subscriber.h"

#define INTERVAL_NS_MIN  SL_MILLISECOND_NS
#define INTERVAL_NS_MAX  (10 * SL_MILLISECOND_NS)
/* The applications stop this long before the end of the run, so that the copies can converge. */
#define QUIET_NS         (2 * SL_SECOND_NS)
/*
 * One in this many writes of an existing key deletes it, so four in five keys exist. With an eighth
 * more keys than the quota, the table is 90% full, and the union of two copies may not fit.
 */
#define DELETION_SHARE   4
#define EXTRA_KEYS_SHARE 8
/* The time between two checks, per key. It keeps their cost below that of the writes. */
#define CHECK_NS_PER_KEY (20 * SL_MICROSECOND_NS)
#define CHECK_NS_MIN     (500 * SL_MILLISECOND_NS)

#define FOR_EACH_TABLE(table, tables) \
    for (struct sim_table *table = (tables)->all; table < (tables)->all + (tables)->count; table++)

static const struct sim_workload *get_workload(const struct sim_table *table)
{
    return &table->oracle.world->scenario->owners.workloads[table->oracle.group];
}

static struct sim_node *get_node(const struct sim_table *table, uint32_t candidate)
{
    const struct sim_world *world = table->oracle.world;
    return &world->nodes[world->scenario->owners.candidates[table->oracle.group][candidate]];
}

void sim_tables_create(struct sim_world *world)
{
    const struct sim_owners *owners = &world->scenario->owners;
    struct sim_tables *tables = &world->tables;
    tables->interval_ns = INTERVAL_NS_MAX;
    for (uint32_t group = 0; group < owners->group_count; group++) {
        const uint32_t max_keys = owners->groups[group].table_max_keys;
        if (owners->groups[group].table[0] == '\0')
            continue;
        struct sim_table *table = &tables->all[tables->count++];
        table->active_count = max_keys + max_keys / EXTRA_KEYS_SHARE;
        table->active_keys =
            sim_check_alloc(calloc(table->active_count, sizeof(*table->active_keys)));
        for (uint32_t key = 0; key < table->active_count; key++)
            table->active_keys[key] = key;
        sim_oracle_create(&table->oracle, world, group, table->active_count);
        if (owners->workloads[group].rate > SL_SECOND_NS / INTERVAL_NS_MAX)
            tables->interval_ns = INTERVAL_NS_MIN;
    }
    tables->next_ns = tables->count > 0 ? 0 : SIM_NEVER;
}

void sim_tables_destroy(struct sim_tables *tables)
{
    FOR_EACH_TABLE (table, tables) {
        for (uint32_t i = 0; i < table->oracle.copy_count; i++) {
            free(table->writers[i].pending);
            free(table->readers[i].subscriber);
        }
        free(table->active_keys);
        sim_oracle_destroy(&table->oracle);
    }
    sim_times_destroy(&tables->ack_times);
}

/* ---- Subscriptions ---- */

static void subscribe(struct sim_table *table, uint32_t candidate)
{
    const struct sim_node *node = get_node(table, candidate);
    struct sim_subscription *reader = &table->readers[candidate];
    struct sl_watch_config config = {
        .query.originator_id = sim_oracle_read_status(&table->oracle, candidate).id,
        .is_table = true,
        .role = get_workload(table)->joins_handovers ? SL_WATCH_PARTICIPANT : SL_WATCH_READER,
    };
    free(reader->subscriber);
    *reader = (struct sim_subscription){
        .start_count = node->start_count,
        .subscriber =
            sim_check_alloc(calloc(1, (size_t)sl_subscriber_choose_size(node->engine, &config))),
        .next_ns = node->world->now_ns + get_workload(table)->load_ns,
    };
    const bool is_open = sl_subscriber_open(reader->subscriber, node->engine, &config, NULL);
    SL_ASSERT(is_open);
}

/* Read until a burst is empty, as an application does in each round of its loop. */
static void run_reader(struct sim_table *table, uint32_t candidate)
{
    const struct sim_node *node = get_node(table, candidate);
    struct sim_subscription *reader = &table->readers[candidate];
    if (get_workload(table)->read_interval_ns == 0 || node->state != SIM_NODE_UP)
        return;
    if (reader->subscriber == NULL || reader->start_count != node->start_count)
        subscribe(table, candidate);
    if (node->world->now_ns < reader->next_ns)
        return;
    struct sl_change changes[64];
    while (sl_subscriber_read(reader->subscriber, sim_node_now_ns(node), changes,
                              SL_COUNT_OF(changes)) > 0)
        continue;
    reader->next_ns = node->world->now_ns + get_workload(table)->read_interval_ns;
}

/* ---- Writes ---- */

/* Return the index of an active key. The first writes fill the table with new ones. */
static uint32_t choose_key(struct sim_table *table)
{
    if (table->filled_count < table->active_count / (DELETION_SHARE + 1) * DELETION_SHARE)
        return table->filled_count++;
    table->filled_count = table->active_count;
    return sl_prng_below(&table->oracle.world->prng, table->active_count);
}

/* Retire keys evenly, so that half of them remain active at the end of the run. */
static void maybe_retire_key(struct sim_table *table, uint32_t index)
{
    const struct sim_world *world = table->oracle.world;
    const uint64_t due_count = table->oracle.key_count / 2 * (sim_world_elapsed_ns(world) / 1000) /
                               (world->scenario->run_ns / 1000);
    if (table->oracle.key_count - table->active_count < due_count)
        table->active_keys[index] = table->active_keys[--table->active_count];
}

static int submit_write(const struct sim_table *table, uint32_t owner,
                        const struct sim_table_write *write)
{
    const struct sim_node *node = get_node(table, owner);
    struct sl_kv_write packed = {.table_id = table->writers[owner].table_id,
                                 .term = table->writers[owner].term,
                                 .is_delete = true,
                                 .key_bytes = sizeof(write->key)};
    memcpy(packed.bytes, &write->key, sizeof(write->key));
    if (!write->is_deletion) {
        packed.is_delete = false;
        packed.ttl_ns = get_workload(table)->ttl_ns;
        packed.value_bytes = (uint16_t)get_workload(table)->value_bytes;
        memcpy(packed.bytes + sizeof(write->key), &write->serial, sizeof(write->serial));
    }
    return sl_kv_write_batch(node->engine, sim_node_now_ns(node), &packed,
                             sl_kv_write_bytes(&packed));
}

static void write_random_key(struct sim_table *table, uint32_t owner)
{
    struct sim_world *world = table->oracle.world;
    struct sim_writer *writer = &table->writers[owner];
    const uint32_t index = choose_key(table), key = table->active_keys[index];
    world->tables.serial = SL_MAX(world->tables.serial + 1, world->now_ns);
    struct sim_table_write write = {.serial = world->tables.serial,
                                    .old_value = table->oracle.copies[owner].keys[key].mirrored,
                                    .key = key};
    write.is_deletion = write.old_value != 0 && sl_prng_below(&world->prng, DELETION_SHARE) == 0;
    const int result = submit_write(table, owner, &write);
    sim_metric_add(world, SIM_METRIC_table_throttled, result == -EAGAIN);
    if (result < 0)
        return;
    write.version = sim_oracle_read_status(&table->oracle, owner).version;
    sim_metric_add(world, SIM_METRIC_table_written, 1);
    sim_oracle_record_write(&table->oracle, owner, &write);
    sim_oracle_observe(&table->oracle, owner);
    maybe_retire_key(table, index);
    writer->pending = sim_array_grow(writer->pending, writer->pending_count,
                                     &writer->pending_capacity, sizeof(*writer->pending));
    writer->pending[writer->pending_count++] = write;
    if (writer->barrier.serial == 0 && world->now_ns >= table->check_ns)
        writer->barrier = write;
}

static bool is_running_owner(const struct sim_table *table, uint32_t candidate)
{
    const struct sim_node *node = get_node(table, candidate);
    return node->state == SIM_NODE_UP && !node->is_starved &&
           sim_fences_is_serving(node->world, table->oracle.group, candidate);
}

void sim_tables_run(struct sim_world *world,
                    void (*run_engine)(struct sim_node *, const struct sl_input *))
{
    struct sim_tables *tables = &world->tables;
    const bool is_quiet = sim_world_elapsed_ns(world) + QUIET_NS > world->scenario->run_ns;
    tables->next_ns = SL_MAX(tables->next_ns, world->start_ns) + tables->interval_ns;
    FOR_EACH_TABLE (table, tables) {
        table->due_writes += is_quiet ? 0 : get_workload(table)->rate * tables->interval_ns;
        const uint64_t write_count = table->due_writes / SL_SECOND_NS;
        for (uint32_t i = 0; i < table->oracle.copy_count; i++) {
            run_reader(table, i);
            if (write_count == 0 || !is_running_owner(table, i))
                continue;
            for (uint64_t k = 0; k < write_count; k++)
                write_random_key(table, i);
            run_engine(get_node(table, i), NULL);
        }
        table->due_writes %= SL_SECOND_NS;
    }
}

/* ---- Acknowledgments ---- */

static void collect_acknowledgments(struct sim_table *table, uint32_t owner, uint64_t version)
{
    struct sim_world *world = table->oracle.world;
    struct sim_writer *writer = &table->writers[owner];
    for (; writer->first_pending < writer->pending_count; writer->first_pending++) {
        const struct sim_table_write *write = &writer->pending[writer->first_pending];
        if (write->version > version)
            return;
        sim_oracle_record_acknowledgment(&table->oracle, owner, write);
        sim_metric_add(world, SIM_METRIC_table_acknowledged, 1);
        sim_times_add(&world->tables.ack_times,
                      world->now_ns - SL_MIN(write->serial, world->now_ns));
    }
    writer->first_pending = writer->pending_count = 0;
}

static bool have_all_acknowledged(const struct sim_table *table, uint32_t owner,
                                  const struct sl_table_status *status, uint64_t version)
{
    for (uint32_t i = 0; i < table->oracle.copy_count; i++) {
        if (i == owner || !sim_oracle_has_copy(&table->oracle, i))
            continue;
        const uint32_t index = sim_lists_find(get_node(table, owner), table->oracle.group, i);
        if (index == SL_GROUP_CANDIDATES_MAX || status->copies[index].acknowledged < version)
            return false;
    }
    return true;
}

static void observe_candidate(struct sim_table *table, uint32_t candidate)
{
    const struct sim_node *node = get_node(table, candidate);
    const struct sl_table_status status = sim_oracle_read_status(&table->oracle, candidate);
    struct sim_writer *writer = &table->writers[candidate];
    sim_oracle_observe(&table->oracle, candidate);
    if (writer->start_count != node->start_count || writer->term != status.term)
        *writer = (struct sim_writer){.start_count = node->start_count,
                                      .table_id = status.id,
                                      .term = status.term,
                                      .pending = writer->pending,
                                      .pending_capacity = writer->pending_capacity};
    collect_acknowledgments(table, candidate, status.acknowledged);
    if (writer->barrier.serial == 0 ||
        !have_all_acknowledged(table, candidate, &status, writer->barrier.version))
        return;
    sim_oracle_check(&table->oracle, candidate, writer->barrier.serial);
    writer->barrier.serial = 0;
    table->check_ns =
        node->world->now_ns + SL_MAX(CHECK_NS_MIN, table->oracle.key_count * CHECK_NS_PER_KEY);
}

void sim_tables_observe(struct sim_node *node)
{
    FOR_EACH_TABLE (table, &node->world->tables) {
        for (uint32_t i = 0; i < table->oracle.copy_count; i++) {
            if (get_node(table, i) == node)
                observe_candidate(table, i);
        }
    }
}

/* ---- Results ---- */

static void check_final_copies(struct sim_table *table, uint32_t owner)
{
    uint32_t wrong_count = 0;
    for (uint32_t i = 0; i < table->oracle.copy_count; i++)
        wrong_count += sim_oracle_has_copy(&table->oracle, i) &&
                       !sim_oracle_is_copy_equal(&table->oracle, i, owner);
    sim_metric_add(table->oracle.world, SIM_METRIC_table_copies_wrong, wrong_count);
    if (wrong_count == 0)
        sim_oracle_check(&table->oracle, owner, UINT64_MAX);
}

/* Return true if a running candidate has a verified copy if the last list has it, or else none. */
static bool has_finished_change(const struct sim_table *table, uint32_t candidate)
{
    const struct sim_node *node = get_node(table, candidate);
    const uint32_t group = table->oracle.group, index = sim_lists_find(node, group, candidate);
    if (node->state == SIM_NODE_DOWN || node->world->scenario->owners.files[group].count == 0)
        return true;
    const struct sl_table_status status = sim_oracle_read_status(&table->oracle, candidate);
    return sim_lists_is_cleaned_up(node) &&
           (index == SL_GROUP_CANDIDATES_MAX ? status.id == 0
                                             : status.copies[index].state == SL_COPY_VERIFIED);
}

void sim_tables_compute_metrics(struct sim_world *world)
{
    FOR_EACH_TABLE (table, &world->tables) {
        for (uint32_t i = 0; i < table->oracle.copy_count; i++) {
            sim_metric_add(world, SIM_METRIC_lists_unfinished, !has_finished_change(table, i));
            if (is_running_owner(table, i))
                check_final_copies(table, i);
        }
    }
    world->metrics.values[SIM_METRIC_table_ack_p99] =
        sim_times_percentile(&world->tables.ack_times, 99);
}
