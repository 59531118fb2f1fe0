/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/sessions.h"

#include <errno.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/availability.h"
#include "bench/sim/world/world.h"

#define INTERVAL_NS_MIN SL_MILLISECOND_NS
#define INTERVAL_NS_MAX (10 * SL_MILLISECOND_NS)
/* The applications stop this long before the end of the run, so that the copies can converge. */
#define QUIET_NS        (2 * SL_SECOND_NS)
/* One in this many writes of an existing key deletes it, which keeps the table about full. */
#define DELETION_SHARE  4
/* How long a standby may wait before it asks a source again. */
#define RETRY_NS        SL_SECOND_NS
#define NO_CANDIDATE    UINT32_MAX

static const struct sl_owner_group *group_config(const struct sim_world *world,
                                                 const struct sim_table *table)
{
    return &world->scenario->owners.groups[table->group];
}

static const struct sim_workload *workload(const struct sim_world *world,
                                           const struct sim_table *table)
{
    return &world->scenario->owners.workloads[table->group];
}

static struct sim_node *candidate_node(const struct sim_world *world, const struct sim_table *table,
                                       uint32_t candidate)
{
    return &world->nodes[world->scenario->owners.candidates[table->group][candidate]];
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
        table->group = group;
        table->holder = NO_CANDIDATE;
        table->key_count = max_keys + max_keys / DELETION_SHARE;
        table->keys = sim_check_alloc(calloc(table->key_count, sizeof(*table->keys)));
        if (owners->workloads[group].rate > SL_SECOND_NS / INTERVAL_NS_MAX)
            tables->interval_ns = INTERVAL_NS_MIN;
    }
    tables->next_ns = tables->count > 0 ? 0 : SIM_NEVER;
}

void sim_tables_destroy(struct sim_tables *tables)
{
    for (uint32_t i = 0; i < tables->count; i++) {
        free(tables->all[i].keys);
        free(tables->all[i].pending);
    }
    sim_times_destroy(&tables->ack_times);
}

/* ---- Reading a copy ---- */

static struct sl_table_status read_status(const struct sim_node *node,
                                          const struct sim_table *table)
{
    struct sl_table_status status;
    sl_table_read_status(sl_ownership_table(node->engine, table->group), &status);
    return status;
}

/* Return the serial number of the write that set the key, or 0 if the node does not have it. */
static uint64_t read_serial(const struct sim_node *node, const struct sim_table *table,
                            uint32_t key)
{
    const struct sl_kv *kv = sl_table_kv(sl_ownership_table(node->engine, table->group));
    struct sl_kv_item item;
    uint64_t serial = 0;
    if (sl_kv_get(kv, table->id, (const char *)&key, sizeof(key), sim_node_now_ns(node), &item))
        memcpy(&serial, item.value, sizeof(serial));
    return serial;
}

/* Allow for a clock that is 10% fast. */
static bool may_have_expired(const struct sim_world *world, const struct sim_table *table,
                             uint64_t written_ns)
{
    const uint64_t ttl_ns = workload(world, table)->ttl_ns;
    return ttl_ns != 0 && world->now_ns - written_ns >= ttl_ns / 11 * 10;
}

/* Return true if the node's copy shows the effect of a write to the key, or of a later one. */
static bool has_write(const struct sim_node *node, const struct sim_table *table, uint32_t key,
                      uint64_t serial, uint64_t written_ns)
{
    const uint64_t stored = read_serial(node, table, key);
    if (stored != 0)
        return stored >= serial;
    return table->keys[key].deleted >= serial || may_have_expired(node->world, table, written_ns);
}

static bool has_applied_write(const struct sim_node *node, const struct sim_table *table,
                              uint32_t key)
{
    return has_write(node, table, key, table->keys[key].applied, table->keys[key].applied_ns);
}

static bool has_acknowledged_write(const struct sim_node *node, const struct sim_table *table,
                                   uint32_t key)
{
    const struct sim_table_key *writes = &table->keys[key];
    return has_write(node, table, key, writes->acknowledged, writes->acknowledged_ns);
}

static bool has_all(const struct sim_node *node, const struct sim_table *table,
                    bool (*has)(const struct sim_node *, const struct sim_table *, uint32_t))
{
    uint32_t key = 0;
    while (key < table->key_count && has(node, table, key))
        key++;
    return key == table->key_count;
}

/* ---- Takeovers ---- */

static struct sim_term current_term(const struct sim_node *node, const struct sim_table *table)
{
    return (struct sim_term){node->start_count,
                             sl_table_read_term(sl_ownership_table(node->engine, table->group))};
}

static bool is_current_term(const struct sim_node *node, const struct sim_table *table,
                            struct sim_term term)
{
    const struct sim_term current = current_term(node, table);
    return term.start_count == current.start_count && term.number == current.number;
}

static bool is_holder(const struct sim_world *world, const struct sim_table *table,
                      uint32_t candidate)
{
    return table->holder == candidate &&
           is_current_term(candidate_node(world, table, candidate), table, table->held);
}

/* Continue with a candidate's history, and forget the writes that it lacks. */
static void change_holder(struct sim_world *world, struct sim_table *table, uint32_t candidate)
{
    const struct sim_node *node = candidate_node(world, table, candidate);
    for (uint32_t key = 0; key < table->key_count; key++) {
        if (!has_acknowledged_write(node, table, key)) {
            sim_metric_add(world, SIM_METRIC_table_lost_acknowledged, 1);
            table->keys[key].acknowledged = 0;
        }
        if (!has_applied_write(node, table, key)) {
            sim_metric_add(world, SIM_METRIC_table_lost, 1);
            table->keys[key].applied = 0;
        }
    }
    table->holder = candidate;
    table->held = current_term(node, table);
    table->first_pending = table->pending_count = 0;
}

static void track_connectivity(const struct sim_world *world, struct sim_table *table)
{
    const uint32_t count = group_config(world, table)->candidate_count;
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (!sim_nodes_work_together(candidate_node(world, table, i),
                                         candidate_node(world, table, k)))
                table->apart_ns[i][k] = table->apart_ns[k][i] = world->now_ns;
        }
    }
}

static uint32_t count_owners(const struct sim_world *world, const struct sim_table *table)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < group_config(world, table)->candidate_count; i++)
        count += sim_fences_is_serving(world, table->group, i);
    return count;
}

/* Return true if `owner` lacks a write that it could have fetched from `other`. */
static bool has_ignored_copy(const struct sim_world *world, const struct sim_table *table,
                             uint32_t owner, uint32_t other)
{
    const struct sim_node *node = candidate_node(world, table, owner);
    const struct sim_node *source = candidate_node(world, table, other);
    if (world->now_ns < table->apart_ns[owner][other] + sim_lease_duration_ns(world) + RETRY_NS)
        return false;
    if (other == table->holder && has_all(source, table, has_applied_write))
        return !has_all(node, table, has_applied_write);
    return !has_all(node, table, has_acknowledged_write) &&
           has_all(source, table, has_acknowledged_write);
}

static void check_takeover(struct sim_world *world, struct sim_table *table, uint32_t candidate)
{
    const struct sim_node *node = candidate_node(world, table, candidate);
    table->checked[candidate] = current_term(node, table);
    table->id = read_status(node, table).id;
    track_connectivity(world, table);
    for (uint32_t i = 0; i < group_config(world, table)->candidate_count; i++) {
        if (i != candidate && !world->scenario->has_adversary &&
            has_ignored_copy(world, table, candidate, i))
            sim_record_violation(&world->invariants, SIM_RULE_TABLE_KEPT,
                                 sim_world_elapsed_ns(world), node->number,
                                 candidate_node(world, table, i)->number);
    }
    change_holder(world, table, candidate);
}

void sim_tables_check_takeovers(struct sim_node *node)
{
    struct sim_world *world = node->world;
    struct sim_tables *tables = &world->tables;
    for (struct sim_table *table = tables->all; table < tables->all + tables->count; table++) {
        for (uint32_t i = 0; i < group_config(world, table)->candidate_count; i++) {
            if (candidate_node(world, table, i) == node &&
                sim_fences_is_serving(world, table->group, i) &&
                !is_current_term(node, table, table->checked[i]))
                check_takeover(world, table, i);
        }
    }
}

/* ---- The application ---- */

static void record_write(struct sim_world *world, struct sim_table *table,
                         const struct sim_table_write *write)
{
    table->keys[write->key].applied = write->serial;
    table->keys[write->key].applied_ns = world->now_ns;
    table->pending = sim_array_grow(table->pending, table->pending_count, &table->pending_capacity,
                                    sizeof(*table->pending));
    table->pending[table->pending_count++] = *write;
}

static void write_random_key(struct sim_world *world, struct sim_table *table, uint32_t candidate)
{
    struct sim_node *node = candidate_node(world, table, candidate);
    const uint32_t key = sl_prng_below(&world->prng, table->key_count);
    const uint64_t serial = ++world->tables.serial;
    struct sl_kv_write write = {
        .term = current_term(node, table).number, .type = SL_VALUE_NONE, .key_bytes = sizeof(key)};
    memcpy(write.bytes, &key, sizeof(key));
    if (read_serial(node, table, key) == 0 || sl_prng_below(&world->prng, DELETION_SHARE) != 0) {
        write.type = SL_VALUE_BYTES;
        write.ttl_ns = workload(world, table)->ttl_ns;
        write.value_bytes = (uint16_t)workload(world, table)->value_bytes;
        memcpy(write.bytes + sizeof(key), &serial, sizeof(serial));
    }
    if (sl_kv_write_batch(node->engine, sim_node_now_ns(node), &write, sl_kv_write_bytes(&write)) <
        0)
        return;
    sim_metric_add(world, SIM_METRIC_table_written, 1);
    if (write.type == SL_VALUE_NONE)
        table->keys[key].deleted = serial;
    if (is_holder(world, table, candidate))
        record_write(world, table,
                     &(struct sim_table_write){serial, read_status(node, table).version,
                                               world->now_ns, key});
}

static void collect_acknowledgments(struct sim_world *world, struct sim_table *table)
{
    const struct sim_node *node = candidate_node(world, table, table->holder);
    const uint64_t acknowledged = read_status(node, table).acknowledged;
    for (; table->first_pending < table->pending_count; table->first_pending++) {
        const struct sim_table_write *write = &table->pending[table->first_pending];
        if (write->version > acknowledged)
            return;
        table->keys[write->key].acknowledged = write->serial;
        table->keys[write->key].acknowledged_ns = write->at_ns;
        sim_metric_add(world, SIM_METRIC_table_acknowledged, 1);
        sim_times_add(&world->tables.ack_times, world->now_ns - write->at_ns);
    }
    table->first_pending = table->pending_count = 0;
}

static bool is_running_owner(const struct sim_world *world, const struct sim_table *table,
                             uint32_t candidate)
{
    const struct sim_node *node = candidate_node(world, table, candidate);
    return node->state == SIM_NODE_UP && !node->is_starved &&
           sim_fences_is_serving(world, table->group, candidate);
}

static void run_application(struct sim_world *world, struct sim_table *table, uint32_t candidate,
                            uint64_t write_count)
{
    const bool is_alone = count_owners(world, table) == 1;
    if (is_alone && !is_holder(world, table, candidate)) /* it has outlasted a second owner */
        change_holder(world, table, candidate);
    if (is_holder(world, table, candidate))
        collect_acknowledgments(world, table);
    for (uint64_t i = 0; i < write_count; i++)
        write_random_key(world, table, candidate);
}

void sim_tables_run(struct sim_world *world,
                    void (*run_engine)(struct sim_node *, const struct sl_input *))
{
    struct sim_tables *tables = &world->tables;
    const bool is_quiet = sim_world_elapsed_ns(world) + QUIET_NS > world->scenario->run_ns;
    tables->next_ns = SL_MAX(tables->next_ns, world->start_ns) + tables->interval_ns;
    for (struct sim_table *table = tables->all; table < tables->all + tables->count; table++) {
        track_connectivity(world, table);
        table->due_writes += is_quiet ? 0 : workload(world, table)->rate * tables->interval_ns;
        const uint64_t write_count = table->due_writes / SL_SECOND_NS;
        for (uint32_t i = 0; i < group_config(world, table)->candidate_count; i++) {
            if (!is_running_owner(world, table, i))
                continue;
            run_application(world, table, i, write_count);
            if (write_count > 0)
                run_engine(candidate_node(world, table, i), NULL);
        }
        table->due_writes %= SL_SECOND_NS;
    }
}

/* ---- Results ---- */

/* The owner may have expired a key a moment ago. */
static bool equals_holder(const struct sim_node *node, const struct sim_table *table, uint32_t key)
{
    const uint64_t expected =
        read_serial(candidate_node(node->world, table, table->holder), table, key);
    return read_serial(node, table, key) == expected ||
           (expected == 0 && table->keys[key].applied > table->keys[key].deleted &&
            may_have_expired(node->world, table, table->keys[key].applied_ns));
}

void sim_tables_compute_metrics(struct sim_world *world)
{
    struct sim_tables *tables = &world->tables;
    for (struct sim_table *table = tables->all; table < tables->all + tables->count; table++) {
        if (table->holder == NO_CANDIDATE || !is_running_owner(world, table, table->holder))
            continue;
        for (uint32_t i = 0; i < group_config(world, table)->candidate_count; i++) {
            const struct sim_node *node = candidate_node(world, table, i);
            if (node->state == SIM_NODE_UP && !sim_is_recently_revoked(world, node->number))
                sim_metric_add(world, SIM_METRIC_table_copies_wrong,
                               !has_all(node, table, equals_holder));
        }
    }
    world->metrics.values[SIM_METRIC_table_ack_p99] = sim_times_percentile(&tables->ack_times, 99);
}
