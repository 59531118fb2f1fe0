/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/table_oracle.h"

#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/gossip/node/core.h"

/* Owners that write in the same millisecond may do so in either order. */
#define CLOCK_ERROR_NS_MIN SL_MILLISECOND_NS

/* A retiring node asks its successors for up to this long, during which one may exit. */
#define CONFIRMATION_NS (2 * SL_SECOND_NS)

#define FOR_EACH_COPY(copy, oracle) \
    for (auto copy = (oracle)->copies + 0; copy < (oracle)->copies + (oracle)->copy_count; copy++)

void sim_oracle_create(struct sim_table_oracle *oracle, struct sim_world *world, uint32_t group,
                       uint32_t key_count)
{
    *oracle = (struct sim_table_oracle){
        .world = world,
        .group = group,
        .key_count = key_count,
        .copy_count = world->scenario->owners.groups[group].candidate_count,
        .keys = sim_check_alloc(calloc(key_count, sizeof(*oracle->keys))),
        .min_clock_error_ns = INT64_MAX,
        .max_clock_error_ns = INT64_MIN,
    };
    FOR_EACH_COPY (copy, oracle) {
        copy->start_count = UINT32_MAX;
        copy->keys = sim_check_alloc(calloc(key_count, sizeof(*copy->keys)));
        copy->watch.ring = sim_check_alloc(malloc(sl_broadcast_bytes(SL_WATCH_BITS)));
    }
}

void sim_oracle_destroy(struct sim_table_oracle *oracle)
{
    FOR_EACH_COPY (copy, oracle) {
        free(copy->keys);
        free(copy->watch.ring);
    }
    free(oracle->keys);
}

/* ---- Reading the copies ---- */

static struct sim_node *get_node(const struct sim_table_oracle *oracle, uint32_t candidate)
{
    const struct sim_world *world = oracle->world;
    return &world->nodes[world->scenario->owners.candidates[oracle->group][candidate]];
}

static const struct sim_workload *get_workload(const struct sim_table_oracle *oracle)
{
    return &oracle->world->scenario->owners.workloads[oracle->group];
}

static const struct sl_table *find_table(const struct sim_table_oracle *oracle, uint32_t candidate)
{
    const struct sim_node *node = get_node(oracle, candidate);
    return node->state != SIM_NODE_DOWN ? sl_ownership_table(node->engine, oracle->group) : NULL;
}

struct sl_table_status sim_oracle_read_status(const struct sim_table_oracle *oracle,
                                              uint32_t candidate)
{
    const struct sl_table *table = find_table(oracle, candidate);
    struct sl_table_status status = {};
    if (table != NULL)
        sl_table_read_status(table, &status);
    return status;
}

bool sim_oracle_has_copy(const struct sim_table_oracle *oracle, uint32_t candidate)
{
    const struct sim_node *node = get_node(oracle, candidate);
    return find_table(oracle, candidate) != NULL &&
           !sim_is_recently_revoked(oracle->world, node->number);
}

/* Return the serial number of the key's value in a candidate's copy, or 0 if it has none. */
static uint64_t read_value(const struct sim_table_oracle *oracle, uint32_t candidate, uint32_t key)
{
    const struct sim_node *node = get_node(oracle, candidate);
    const struct sl_kv *kv = sl_table_kv(find_table(oracle, candidate));
    struct sl_kv_item item;
    uint64_t serial = 0;
    if (sl_kv_get(kv, oracle->copies[candidate].watch.config.query.originator_id,
                  (const char *)&key, sizeof(key), sim_node_now_ns(node), &item))
        memcpy(&serial, item.value, sizeof(serial));
    return serial;
}

static void subscribe(struct sim_table_oracle *oracle, uint32_t candidate)
{
    struct sim_node *node = get_node(oracle, candidate);
    struct sim_copy *copy = &oracle->copies[candidate];
    *copy = (struct sim_copy){
        .start_count = node->start_count,
        .watch = {.config = {.query.originator_id = sim_oracle_read_status(oracle, candidate).id,
                             .is_table = true},
                  .ring = sl_broadcast_init(copy->watch.ring, SL_WATCH_BITS, NULL)},
        .keys = copy->keys,
    };
    SL_ASSERT(sl_watch_open(&node->engine->watches, &copy->watch));
    for (uint32_t key = 0; key < oracle->key_count; key++)
        copy->keys[key] = (struct sim_key_copy){.unseen = oracle->keys[key].set};
}

/* Allow for a clock that is 10% fast. */
static bool may_have_expired(const struct sim_table_oracle *oracle, uint64_t serial)
{
    const uint64_t ttl_ns = get_workload(oracle)->ttl_ns;
    return ttl_ns != 0 && oracle->world->now_ns >= serial + ttl_ns / 11 * 10;
}

/* Of two sets that were made without knowledge of each other, the clocks decide which is later. */
static bool may_count_as_later(const struct sim_table_oracle *oracle, uint32_t key, uint64_t value,
                               uint64_t set)
{
    const uint64_t clock_error_ns =
        (uint64_t)(oracle->max_clock_error_ns - oracle->min_clock_error_ns) + CLOCK_ERROR_NS_MIN;
    const uint64_t rival = oracle->keys[key].rival;
    const uint64_t winner = value == 0 && may_have_expired(oracle, rival) ? rival : value;
    return winner != 0 && winner <= rival && set <= winner + clock_error_ns;
}

static void mirror_change(struct sim_table_oracle *oracle, struct sim_copy *copy,
                          const struct sl_queued_change *change)
{
    uint32_t key;
    uint64_t serial = 0;
    memcpy(&key, change->text, sizeof(key));
    if (change->type == SL_CHANGE_SET)
        memcpy(&serial, change->text + sizeof(key), sizeof(serial));
    struct sim_key_copy *known = &copy->keys[key];
    if (serial != 0 && serial < known->mirrored &&
        may_count_as_later(oracle, key, serial, known->mirrored)) {
        oracle->keys[key].overruled = known->mirrored;
        oracle->keys[key].winner = serial;
    }
    copy->key_count += (uint64_t)((serial != 0) - (known->mirrored != 0));
    known->mirrored = serial;
    known->mirrored_ns = oracle->world->now_ns;
    known->held = SL_MAX(known->held, serial);
    if (serial == known->unseen)
        known->unseen = 0;
    if (!(change->flags & SL_CHANGE_OWN_WRITE))
        oracle->keys[key].replicated = SL_MAX(oracle->keys[key].replicated, serial);
}

static void measure_clock_error(struct sim_table_oracle *oracle, const struct sim_node *node)
{
    const int64_t error_ns =
        (int64_t)(sl_engine_wall_us(node->engine) * 1000 - oracle->world->now_ns);
    oracle->min_clock_error_ns = SL_MIN(oracle->min_clock_error_ns, error_ns);
    oracle->max_clock_error_ns = SL_MAX(oracle->max_clock_error_ns, error_ns);
}

/* Return true if a key's value is that of a set or a later one, or the set may be gone. */
static bool reflects_set(const struct sim_table_oracle *oracle, uint32_t key, uint64_t value,
                         uint64_t set)
{
    const struct sim_key_writes *writes = &oracle->keys[key];
    const bool has_winner_expired =
        value == 0 && set <= writes->overruled && may_have_expired(oracle, writes->winner);
    return value >= set || writes->deletion > set || may_have_expired(oracle, set) ||
           has_winner_expired || may_count_as_later(oracle, key, value, set);
}

static void record_violation(const struct sim_table_oracle *oracle, enum sim_rule rule,
                             uint32_t owner, uint32_t other)
{
    sim_record_violation(&oracle->world->invariants, rule, sim_world_elapsed_ns(oracle->world),
                         get_node(oracle, owner)->number, get_node(oracle, other)->number);
}

static int count_heirs(const struct sim_table_oracle *oracle, uint32_t key, uint64_t set)
{
    int count = 0;
    for (uint32_t i = 0; i < oracle->copy_count; i++) {
        const uint64_t down_ns = get_node(oracle, i)->down_ns;
        count += (down_ns != 0 && oracle->world->now_ns < down_ns + CONFIRMATION_NS) ||
                 (find_table(oracle, i) != NULL &&
                  reflects_set(oracle, key, oracle->copies[i].keys[key].held, set));
    }
    return count;
}

/*
 * A running node has freed its copy. Two others must have each set, or one if it lists only one.
 * While it asks them, it keeps copying sets that it does not acknowledge.
 */
static void unsubscribe(struct sim_table_oracle *oracle, uint32_t candidate)
{
    const struct sim_node *node = get_node(oracle, candidate);
    struct sim_copy *copy = &oracle->copies[candidate];
    const int needed = SL_MIN(__builtin_popcount(sim_lists_listed(node, oracle->group)), 2);
    uint64_t missing_count = 0;
    for (uint32_t key = 0; key < oracle->key_count; key++) {
        const uint64_t set = copy->keys[key].mirrored;
        const bool is_owed = set == oracle->keys[key].acknowledged_set ||
                             copy->keys[key].mirrored_ns + CONFIRMATION_NS < oracle->world->now_ns;
        missing_count += is_owed && count_heirs(oracle, key, set) < needed;
    }
    if (missing_count > oracle->dropped_keys)
        record_violation(oracle, SIM_RULE_TABLE_INHERITED, candidate, candidate);
    sl_watch_close(&node->engine->watches, &copy->watch);
    copy->start_count = UINT32_MAX;
}

static void check_takeover(const struct sim_table_oracle *oracle, uint32_t owner, bool has_alarm)
{
    for (uint32_t i = 0; oracle->copies[owner].key_count == 0 && i < oracle->copy_count; i++) {
        if (!sim_oracle_has_copy(oracle, i) || oracle->copies[i].key_count == 0)
            continue;
        if (!has_alarm)
            record_violation(oracle, SIM_RULE_TABLE_ALARM, owner, i);
        sim_metric_add(oracle->world, SIM_METRIC_table_empty_terms,
                       !sim_lists_is_superseded(get_node(oracle, owner)));
        return;
    }
}

void sim_oracle_observe(struct sim_table_oracle *oracle, uint32_t candidate)
{
    struct sim_copy *copy = &oracle->copies[candidate];
    const struct sim_node *node = get_node(oracle, candidate);
    const bool has_table = find_table(oracle, candidate) != NULL;
    if (copy->start_count != node->start_count && !has_table)
        return;
    if (copy->start_count != node->start_count)
        subscribe(oracle, candidate);
    measure_clock_error(oracle, node);

    const struct sl_table_status status = sim_oracle_read_status(oracle, candidate);
    const uint64_t entry_bytes = sizeof(uint32_t) + get_workload(oracle)->value_bytes;
    const uint64_t max_keys = SL_MIN(status.max_keys, status.max_bytes / entry_bytes);
    bool was_full = copy->key_count >= max_keys;
    struct sl_queued_change change;
    while (sl_broadcast_read(copy->watch.ring, &copy->watch.cursor, &change) != 0) {
        SL_ASSERT(copy->watch.cursor.lost == 0);
        if (change.type != SL_QUEUED_NOTICE)
            mirror_change(oracle, copy, &change);
        was_full |= copy->key_count >= max_keys;
    }
    if (has_table && was_full && status.dropped_keys != copy->dropped_keys) {
        oracle->dropped_keys += status.dropped_keys - copy->dropped_keys;
        oracle->dropped_ns = oracle->world->now_ns;
    }
    copy->dropped_keys = status.dropped_keys;
    if (status.term != 0 && status.term != copy->term)
        check_takeover(oracle, candidate, status.unverified_terms > copy->unverified_terms);
    copy->term = status.term;
    copy->unverified_terms = status.unverified_terms;
    if (!has_table)
        unsubscribe(oracle, candidate);
}

/* ---- Writes ---- */

void sim_oracle_record_write(struct sim_table_oracle *oracle, uint32_t owner,
                             const struct sim_table_write *write)
{
    struct sim_key_writes *writes = &oracle->keys[write->key];
    writes->is_counted = false;
    if (write->is_deletion) {
        writes->deletion = write->serial;
        return;
    }
    writes->rival = SL_MAX(writes->rival, oracle->copies[owner].keys[write->key].unseen);
    writes->set = write->serial;
    FOR_EACH_COPY (copy, oracle) {
        if (copy != &oracle->copies[owner])
            copy->keys[write->key].unseen = write->serial;
    }
}

void sim_oracle_record_acknowledgment(struct sim_table_oracle *oracle, uint32_t owner,
                                      const struct sim_table_write *write)
{
    struct sim_key_writes *writes = &oracle->keys[write->key];
    if (write->is_deletion) {
        writes->deleted_set = SL_MAX(writes->deleted_set, write->old_value);
        return;
    }
    writes->acknowledged_set = SL_MAX(writes->acknowledged_set, write->serial);
    const uint64_t value = oracle->copies[owner].keys[write->key].mirrored;
    /* No second process needs a set that the owner has already lost for a valid reason. */
    const uint64_t best =
        value < write->serial && writes->replicated < write->serial ? value : writes->replicated;
    if (!reflects_set(oracle, write->key, best, write->serial))
        record_violation(oracle, SIM_RULE_TABLE_ACKNOWLEDGED, owner, owner);
}

/* ---- Checks ---- */

/* Count the writes that the value does not reflect, each once. */
static void count_losses(struct sim_table_oracle *oracle, uint32_t key, uint64_t value)
{
    struct sim_key_writes *writes = &oracle->keys[key];
    const bool is_lost =
        !reflects_set(oracle, key, value, writes->set) || (value != 0 && value < writes->deletion);
    if (is_lost && !writes->is_counted)
        sim_metric_add(oracle->world, SIM_METRIC_table_lost, 1);
    if (!reflects_set(oracle, key, value, writes->acknowledged_set))
        sim_metric_add(oracle->world, SIM_METRIC_table_lost_acknowledged, 1);
    if (value != 0 && value == writes->deleted_set)
        sim_metric_add(oracle->world, SIM_METRIC_table_revived, 1);
    writes->acknowledged_set = writes->deleted_set = 0;
    writes->is_counted = true;
}

/* Return a running candidate that has had a set which the value does not reflect, or else NULL. */
static const struct sim_copy *find_witness(const struct sim_table_oracle *oracle, uint32_t key,
                                           uint64_t value)
{
    FOR_EACH_COPY (copy, oracle) {
        if (sim_oracle_has_copy(oracle, (uint32_t)(copy - oracle->copies)) &&
            !reflects_set(oracle, key, value, copy->keys[key].held))
            return copy;
    }
    return NULL;
}

/* This holds for every set, so it does not depend on which ones were acknowledged. */
void sim_oracle_check(struct sim_table_oracle *oracle, uint32_t owner, uint64_t serial)
{
    for (uint32_t key = 0; key < oracle->key_count; key++) {
        if (SL_MAX(oracle->keys[key].set, oracle->keys[key].deletion) >= serial)
            continue;
        const uint64_t value = read_value(oracle, owner, key);
        const struct sim_copy *witness = find_witness(oracle, key, value);
        if (witness != NULL && oracle->dropped_keys > 0)
            oracle->dropped_keys--;
        else if (witness != NULL)
            record_violation(oracle, SIM_RULE_TABLE_KEPT, owner,
                             (uint32_t)(witness - oracle->copies));
        count_losses(oracle, key, value);
        FOR_EACH_COPY (copy, oracle)
            copy->keys[key].held = SL_MIN(copy->keys[key].held, value);
    }
    if (serial > oracle->dropped_ns)
        oracle->dropped_keys = 0;
}

bool sim_oracle_is_copy_equal(const struct sim_table_oracle *oracle, uint32_t candidate,
                              uint32_t owner)
{
    for (uint32_t key = 0; key < oracle->key_count; key++) {
        const uint64_t value = read_value(oracle, candidate, key);
        const uint64_t expected = read_value(oracle, owner, key);
        const bool has_just_expired = expected == 0 && may_have_expired(oracle, value);
        if (value != oracle->copies[candidate].keys[key].mirrored ||
            (value != expected && !has_just_expired))
            return false;
    }
    return true;
}
