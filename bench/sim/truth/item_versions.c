/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/item_versions.h"

#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/base/macros.h"
#include "lib/gossip/items/item.h"
#include "lib/gossip/log/writer.h"

#define INDEX_CELLS_MIN 64u

/*
 * How early or late a key may expire on other nodes. A TTL is relative on the wire, so rounding
 * shortens it and network delay extends it.
 */
#define TTL_EARLY_TOLERANCE_MS 100
#define TTL_LATE_TOLERANCE_MS  1000
/*
 * Skip the late-expiry check for this long after a pause, while the node drains its RX queue. The
 * node cannot know how long a record has waited there.
 */
#define QUEUE_DRAIN_NS         SL_SECOND_NS

static int compare_u32(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return x < y ? -1 : x > y;
}

static void collect_thresholds(struct sim_items *items, const struct sim_scenario *scenario)
{
    uint32_t count = 1, kept = 1;
    uint32_t *shares = sim_check_alloc(malloc((scenario->expect_count + 1) * sizeof(*shares)));
    shares[0] = SIM_DEFAULT_COVERAGE_PPM;
    for (uint32_t i = 0; i < scenario->expect_count; i++) {
        if (scenario->expects[i].kind == SIM_EXPECT_STATE)
            shares[count++] = scenario->expects[i].millionths;
    }
    qsort(shares, count, sizeof(*shares), compare_u32);
    for (uint32_t i = 1; i < count; i++) {
        if (shares[i] != shares[kept - 1])
            shares[kept++] = shares[i];
    }
    items->shares = shares;
    items->share_count = kept;
}

void sim_items_create(struct sim_world *world)
{
    struct sim_items *items = &world->items;
    memset(items, 0, sizeof(*items));
    collect_thresholds(items, world->scenario);
    items->index_cells = INDEX_CELLS_MIN;
    items->index = sim_check_alloc(calloc(items->index_cells, sizeof(*items->index)));
}

void sim_items_destroy(struct sim_items *items)
{
    for (uint32_t i = 0; i < items->version_count; i++)
        free(items->versions[i].cold);
    for (uint32_t i = 0; i < items->count; i++)
        free(items->all[i].reported);
    free(items->all);
    free(items->versions);
    free(items->reached_ns);
    free(items->index);
    free(items->shares);
    memset(items, 0, sizeof(*items));
}

/* ---- lookup of written items and their versions ---- */

/*
 * Return the cell that holds `id`, or the empty cell for it. IDs are already hashes, so their low
 * bits serve as the index.
 */
static uint32_t *find_index_cell(const struct sim_items *items, uint64_t id)
{
    uint32_t mask = items->index_cells - 1, cell = (uint32_t)id & mask;
    while (items->index[cell] != 0 && items->all[items->index[cell] - 1].id != id)
        cell = (cell + 1) & mask;
    return &items->index[cell];
}

/* Return NULL if the item was never written. */
static struct sim_item *item_find(const struct sim_items *items, uint64_t id)
{
    uint32_t found = *find_index_cell(items, id);
    return found == 0 ? NULL : &items->all[found - 1];
}

static const struct sim_version *version_find(const struct sim_items *items,
                                              const struct sim_item *item, uint64_t word)
{
    uint64_t wanted = sl_item_version(word);
    for (uint32_t i = item->latest; i != SIM_VERSION_NONE; i = items->versions[i].earlier) {
        uint64_t version = sl_item_version(items->versions[i].word);
        if (version <= wanted)
            return version == wanted ? &items->versions[i] : NULL;
    }
    return NULL;
}

bool sim_item_is_run_marker(const struct sim_world *world, const struct sim_item *item)
{
    const struct sl_items_cold *cold = world->items.versions[item->latest].cold;
    return cold->key_bytes == strlen(SL_RUN_KEY) &&
           memcmp(cold->text, SL_RUN_KEY, cold->key_bytes) == 0;
}

const struct sim_version *sim_item_find_invalidation(const struct sim_world *world,
                                                     const struct sim_item *item)
{
    const struct sim_version *latest = &world->items.versions[item->latest];
    if (latest->word & SL_ITEM_DELETED)
        return latest;
    return item->voided_by == SIM_VERSION_NONE ? NULL : &world->items.versions[item->voided_by];
}

/* ---- recording writes ---- */

static void grow_index(struct sim_items *items)
{
    if (2 * items->count < items->index_cells)
        return;
    free(items->index);
    items->index_cells *= 2;
    items->index = sim_check_alloc(calloc(items->index_cells, sizeof(*items->index)));
    for (uint32_t i = 0; i < items->count; i++)
        *find_index_cell(items, items->all[i].id) = i + 1;
}

static struct sim_item *get_or_add_item(struct sim_world *world, const struct sl_items_cold *cold,
                                        bool is_event)
{
    struct sim_items *items = &world->items;
    uint32_t *cell = find_index_cell(items, cold->id);
    if (*cell != 0)
        return &items->all[*cell - 1];
    items->all = sim_array_grow(items->all, items->count, &items->capacity, sizeof(*items->all));
    struct sim_item *item = &items->all[items->count++];
    *item = (struct sim_item){
        .id = cold->id,
        .latest = SIM_VERSION_NONE,
        .originator = sim_directory_find(&world->directory, cold->originator_id),
        .is_event = is_event,
    };
    if (is_event)
        item->reported =
            sim_check_alloc(calloc((world->scenario->node_count + 63) / 64, sizeof(uint64_t)));
    *cell = items->count;
    grow_index(items);
    return &items->all[items->count - 1];
}

static struct sl_items_cold *clone_record(const struct sl_items_cold *cold)
{
    size_t bytes = sl_items_cold_record_bytes(cold);
    return memcpy(sim_check_alloc(malloc(bytes)), cold, bytes);
}

/* Insert in version order. A node that restarts with an earlier clock can write lower versions. */
static void link_version(struct sim_items *items, struct sim_item *item, uint32_t added)
{
    uint32_t *link = &item->latest;
    uint64_t word = items->versions[added].word;
    while (*link != SIM_VERSION_NONE && items->versions[*link].word > word)
        link = &items->versions[*link].earlier;
    items->versions[added].earlier = *link;
    *link = added;
}

/*
 * Estimate the gossip backlog. Each node forwards each write to gossip_fanout peers, using at most
 * a quarter of its bandwidth limit.
 */
static void update_tx_backlog(struct sim_world *world, struct sim_version *ver)
{
    const struct sl_config *config = &world->scenario->options.config;
    struct sim_items *items = &world->items;
    uint64_t bytes = (uint32_t)SL_STATE_HEAD_BYTES + ver->cold->key_bytes + ver->cold->value_bytes;
    uint64_t tx_ns = bytes * config->gossip_fanout * SL_SECOND_NS / (config->bandwidth_limit / 4);
    uint64_t from_ns = SL_MAX(items->backlog_end_ns, ver->at_ns);
    items->total_tx_ns += tx_ns;
    items->backlog_end_ns = from_ns + tx_ns;
    ver->prior_tx_ns = items->total_tx_ns - (items->backlog_end_ns - ver->at_ns);
}

/* The first write of a run that is newer than all earlier writes invalidates the earlier runs. */
static void invalidate_earlier_runs(struct sim_items *items, struct sim_node *originator,
                                    uint32_t write)
{
    const struct sim_version *first = &items->versions[write];
    if (first->word < originator->highest_word)
        return;
    const bool is_new_run =
        originator->highest_word != 0 && originator->highest_run != first->cold->run;
    if (is_new_run)
        originator->earlier_runs_word = originator->highest_word;
    originator->highest_word = first->word;
    originator->highest_run = first->cold->run;
    for (struct sim_item *item = items->all; is_new_run && item < items->all + items->count;
         item++) {
        if (item->originator == originator->number && !item->is_event &&
            item->voided_by == SIM_VERSION_NONE &&
            !sl_items_is_present(sl_hashtable_word(
                &sl_engine_fast_path_state(originator->engine)->stores[SL_STORE_KV]->table,
                item->id)) &&
            item->latest != write)
            item->voided_by = write;
    }
}

/* Engine callback that records a new version. The engine may still reject the write. */
static void on_item_written(void *host, enum sl_store_kind kind, uint64_t word,
                            const struct sl_items_cold *cold)
{
    struct sim_world *world = ((struct sim_node *)host)->world;
    struct sim_items *items = &world->items;
    if (kind == SL_STORE_POLICIES) /* authority.c stores policy records */
        return;
    struct sim_item *item = get_or_add_item(world, cold, kind == SL_STORE_EVENTS);
    uint32_t number = items->version_count;
    items->versions =
        sim_array_grow(items->versions, number, &items->version_capacity, sizeof(*items->versions));
    items->reached_ns = sim_array_grow(items->reached_ns, number, &items->reached_capacity,
                                       items->share_count * sizeof(*items->reached_ns));
    items->versions[number] = (struct sim_version){
        .word = word,
        .at_ns = sim_world_elapsed_ns(world),
        .cold = clone_record(cold),
        .item = (uint32_t)(item - items->all),
    };
    sim_overhead_count_write(world, (uint32_t)SL_ENTRY_HEAD_BYTES + cold->key_bytes +
                                        cold->value_bytes +
                                        (cold->is_signed ? SL_STATE_TAIL_BYTES : 0u));
    sim_estimates_sample(world);
    update_tx_backlog(world, &items->versions[number]);
    for (uint32_t i = 0; i < items->share_count; i++)
        items->reached_ns[(size_t)number * items->share_count + i] = SIM_NEVER;
    items->version_count++;
    link_version(items, item, number);
    item->voided_by = SIM_VERSION_NONE;
    if (kind == SL_STORE_KV)
        invalidate_earlier_runs(items, host, number);
}

/* ---- coverage: the share of running nodes that have each version ---- */

static void update_coverage(struct sim_world *world, uint32_t number)
{
    struct sim_items *items = &world->items;
    struct sim_version *ver = &items->versions[number];
    uint64_t held = (uint64_t)ver->held * SIM_MILLION;
    while (ver->reached < items->share_count &&
           held >= (uint64_t)world->up_count * items->shares[ver->reached])
        items->reached_ns[(size_t)number * items->share_count + ver->reached++] =
            sim_world_elapsed_ns(world) - ver->at_ns;
}

/*
 * Count a node as a holder of version `word`. Also count it for the versions that it skipped,
 * unless those have already reached all coverage thresholds.
 */
static void count_version_holder(struct sim_world *world, const struct sim_item *item,
                                 uint64_t before, uint64_t word)
{
    struct sim_items *items = &world->items;
    bool is_first = true;
    for (uint32_t i = item->latest; i != SIM_VERSION_NONE; i = items->versions[i].earlier) {
        struct sim_version *ver = &items->versions[i];
        uint64_t version = sl_item_version(ver->word);
        if (version > sl_item_version(word))
            continue;
        if (version <= sl_item_version(before) || (!is_first && ver->reached == items->share_count))
            return;
        ver->held++;
        ver->was_stored = true;
        update_coverage(world, i);
        is_first = false;
    }
}

static void uncount_version_holder(struct sim_items *items, const struct sim_item *item,
                                   uint64_t word)
{
    bool is_first = true;
    for (uint32_t i = item->latest; i != SIM_VERSION_NONE; i = items->versions[i].earlier) {
        struct sim_version *ver = &items->versions[i];
        if (sl_item_version(ver->word) > sl_item_version(word))
            continue;
        if (!is_first && ver->reached == items->share_count)
            return;
        ver->held -= ver->held > 0;
        is_first = false;
    }
}

/*
 * Return how long all nodes have had to learn that the item is invalid, or 0 if it is valid. Time
 * spent in partitions and stalls, or draining the gossip backlog, is excluded.
 */
static uint64_t time_since_invalidation(const struct sim_world *world, const struct sim_item *item)
{
    const struct sim_version *end = sim_item_find_invalidation(world, item);
    if (end == NULL)
        return 0;
    uint64_t from_ns = world->start_ns + end->at_ns;
    from_ns = SL_MAX(from_ns, world->replayed_ns);
    uint64_t connected_ns = sim_history_connected_ns(
        &world->history, world->directory.entries[item->originator].zone, from_ns, world->now_ns);
    uint64_t busy_ns = world->items.total_tx_ns - end->prior_tx_ns;
    return connected_ns > busy_ns ? connected_ns - busy_ns : 0;
}

static const struct sl_store *node_store(const struct sim_node *node, enum sl_store_kind kind)
{
    return sl_engine_fast_path_state(node->engine)->stores[kind];
}

/* Check that a node neither expires a key too early nor accepts it after its TTL has elapsed. */
static void check_ttl(const struct sim_node *node, const struct sim_item *item, uint64_t before,
                      uint64_t word)
{
    struct sim_world *world = node->world;
    const struct sim_version *version = version_find(&world->items, item, word);
    if (version == NULL || !version->cold->has_ttl || item->is_event)
        return;
    const uint64_t originator_ns = sim_node_now_ns(&world->nodes[item->originator]);
    const int32_t remaining_ms =
        (int32_t)(version->cold->expires_ms - sl_items_time_ms(originator_ns));
    if (sl_items_is_present(version->word) && !sl_items_is_present(word) &&
        remaining_ms > TTL_EARLY_TOLERANCE_MS)
        sim_record_violation(&world->invariants, SIM_RULE_EXPIRES_EARLY,
                             sim_world_elapsed_ns(world), node->number, item->originator);
    if (sl_items_is_present(word) && !sl_items_is_present(before) &&
        remaining_ms < -TTL_LATE_TOLERANCE_MS && world->now_ns - node->resumed_ns > QUEUE_DRAIN_NS)
        sim_record_violation(&world->invariants, SIM_RULE_EXPIRED_RETURNS,
                             sim_world_elapsed_ns(world), node->number, item->originator);
}

static void check_item_change(const struct sim_node *node, const struct sim_item *item,
                              uint64_t before, uint64_t word)
{
    struct sim_world *world = node->world;
    struct sim_item_change item_change = {
        .at_ns = sim_world_elapsed_ns(world),
        .viewer = node->number,
        .originator = item->originator,
        .word = word,
        .before = before,
        .is_written = version_find(&world->items, item, word) != NULL,
        .grace_ns = sim_resurrection_grace_ns(world),
    };
    if (sl_items_is_present(word) && !sl_items_is_present(before) && !item->is_event)
        item_change.gone_ns = time_since_invalidation(world, item);
    if (world->scenario->has_private_records && !world->scenario->has_adversary)
        check_ttl(node, item, before, word);
    sim_check_item_change(&world->invariants, &item_change);
}

/*
 * Return true if an earlier run of the originator wrote this or a higher version, which happens
 * only if its clock was set back. Peers then take that run for the newer one.
 */
static bool is_below_earlier_run(const struct sim_node *originator, uint64_t word)
{
    const bool has_caught_up = originator->highest_run == originator->engine->logs->own->head.run;
    return word <= (has_caught_up ? originator->earlier_runs_word : originator->highest_word);
}

/* Return true if the running originator wrote this version and the key has stayed live since. */
static bool is_version_still_valid(const struct sim_world *world, const struct sim_item *item,
                                   uint64_t word)
{
    const struct sim_node *originator = &world->nodes[item->originator];
    if (originator->state == SIM_NODE_DOWN || sim_node_with_same_name(originator) != NULL ||
        is_below_earlier_run(originator, word))
        return false;
    for (uint32_t i = item->latest; i != SIM_VERSION_NONE; i = world->items.versions[i].earlier) {
        const struct sim_version *ver = &world->items.versions[i];
        const uint64_t at_ns = world->start_ns + ver->at_ns;
        if (!sl_items_is_present(ver->word) || at_ns < originator->started_ns ||
            (ver->cold->has_ttl &&
             sl_items_ttl_left_ms(ver->cold, sim_node_now_ns(originator)) == 0))
            return false;
        if (sl_item_version(ver->word) == sl_item_version(word))
            return true;
    }
    return false;
}

/* A node may drop a live key only if it no longer considers the originator alive. */
static void check_dropped_item(const struct sim_node *node, const struct sim_item *item,
                               uint64_t before)
{
    struct sim_world *world = node->world;
    const uint64_t originator_id = world->directory.entries[item->originator].id;
    if (sl_items_is_present(before) && !item->is_event &&

        sl_word_is_live(sl_view_word(sl_engine_view(node->engine), originator_id)) &&
        !sim_member_can_be_impersonated(world, item->originator) &&
        is_version_still_valid(world, item, before))
        sim_record_violation(&world->invariants, SIM_RULE_STATE_STAYS, sim_world_elapsed_ns(world),
                             node->number, item->originator);
}

/* An item that no engine wrote must belong to a member that the adversary can impersonate. */
static void check_unknown_item(const struct sim_node *node, uint64_t id, uint64_t word)
{
    struct sim_world *world = node->world;
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS && word != 0; kind++) {
        const struct sl_store *store = node_store(node, (enum sl_store_kind)kind);
        const uint32_t slot = store == NULL ? SL_SLOT_NONE : sl_store_find(store, id, NULL);
        if (slot == SL_SLOT_NONE)
            continue;
        const struct sl_items_cold *cold = sl_store_cold_record(store, slot);
        const uint32_t originator = sim_directory_find(&world->directory, cold->originator_id);
        const struct sim_item_change item_change = {.at_ns = sim_world_elapsed_ns(world),
                                                    .viewer = node->number,
                                                    .originator = originator,
                                                    .word = word};
        if (originator == SIM_NODE_NONE || !sim_member_can_be_impersonated(world, originator))
            sim_check_item_change(&world->invariants, &item_change);
    }
}

static void on_item_change(void *host, uint64_t id, uint64_t before, uint64_t word)
{
    struct sim_node *node = host;
    struct sim_world *world = node->world;
    struct sim_item *item = item_find(&world->items, id);
    if (item == NULL && world->scenario->has_adversary &&
        sim_policy_find(world, id, word) == NULL) {
        check_unknown_item(node, id, word);
        return;
    }
    if (item == NULL) {
        sim_policy_on_change(node, id, before, word);
        return;
    }
    /* The entries of a previous run count as erased. */
    before = before & SL_ITEM_HIDDEN ? 0 : before;
    word = word & SL_ITEM_HIDDEN ? 0 : word;
    item->live += sl_items_is_present(word);
    item->live -= sl_items_is_present(before);
    if (word == 0) {
        uncount_version_holder(&world->items, item, before);
        check_dropped_item(node, item, before);
        return;
    }
    if (!sim_member_can_be_impersonated(world, item->originator))
        check_item_change(node, item, before, word);
    if (sl_item_version(word) <= sl_item_version(before))
        return;
    count_version_holder(world, item, before, word);
    const struct sl_items_cold *cold = world->items.versions[item->latest].cold;
    if (item->originator != node->number)
        sim_overhead_count_new_record(
            world, sl_state_record_bytes(cold->key_bytes, cold->value_bytes, cold->is_signed));
}

static const struct sl_items_cold *find_shared_record(void *host, uint64_t id, uint64_t word)
{
    const struct sim_world *world = ((struct sim_node *)host)->world;
    const struct sim_items *items = &world->items;
    const struct sim_item *item = item_find(items, id);
    if (item == NULL)
        return sim_policy_find(world, id, word);
    const struct sim_version *version = version_find(items, item, word);
    /* If no engine wrote this version, use the latest one. The invariants report the error. */
    if (version == NULL)
        version = &items->versions[item->latest];
    return version->cold;
}

struct sl_items_shared sim_items_callbacks(const struct sim_scenario *scenario,
                                           struct sim_node *node)
{
    return (struct sl_items_shared){node, on_item_written,
                                    scenario->has_private_records ? NULL : find_shared_record,
                                    on_item_change};
}

static void release_items(struct sim_node *node, const struct sl_store *store)
{
    for (uint32_t slot = 0; store != NULL && slot < store->used_slots; slot++) {
        uint64_t word = sl_store_slot_word(store, slot);
        if (word == 0 || word & SL_ITEM_HIDDEN)
            continue;
        struct sim_item *item = item_find(&node->world->items, sl_store_slot_id(store, slot));
        if (item == NULL) /* skip items that the adversary forged */
            continue;
        item->live -= sl_items_is_present(word);
        uncount_version_holder(&node->world->items, item, word);
        if (item->is_event)
            item->reported[node->number / 64] &= ~(1ull << node->number % 64);
    }
}

void sim_items_on_node_stop(struct sim_node *node)
{
    release_items(node, node_store(node, SL_STORE_KV));
    release_items(node, node_store(node, SL_STORE_EVENTS));
}

void sim_items_update_coverage(struct sim_world *world)
{
    struct sim_items *items = &world->items;
    while (items->first_open < items->version_count &&
           items->versions[items->first_open].reached == items->share_count)
        items->first_open++;
    if (items->seen_up == world->up_count)
        return;
    items->seen_up = world->up_count;
    for (uint32_t i = items->first_open; i < items->version_count; i++) {
        if (items->versions[i].held > 0)
            update_coverage(world, i);
    }
}

void sim_items_on_user_event(struct sim_node *viewer, const struct sl_event *event)
{
    struct sim_world *world = viewer->world;
    struct sim_item *item = item_find(&world->items, event->user.event_id);
    if (item == NULL || !item->is_event) /* ignore events that the adversary forged */
        return;
    uint64_t *word = &item->reported[viewer->number / 64], bit = 1ull << viewer->number % 64;
    bool is_duplicate =
        (*word & bit) != 0 && !sim_member_can_be_impersonated(world, item->originator);
    *word |= bit;
    sim_metric_add(world, SIM_METRIC_events_twice, is_duplicate);
    sim_check_event_once(&world->invariants, sim_world_elapsed_ns(world), viewer->number,
                         item->originator, is_duplicate);
}

/* The first pass finds the majority hash (Boyer-Moore vote), and the second counts its nodes. */
uint32_t sim_count_kv_converged(const struct sim_world *world, uint32_t *total)
{
    *total = 0;
    uint64_t hash = 0;
    uint32_t lead = 0, equal = 0;
    for (uint32_t pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < world->scenario->node_count; i++) {
            if (world->nodes[i].state == SIM_NODE_DOWN || sim_is_revoked(world, i))
                continue;
            *total += pass;
            uint64_t own = sl_logs_state_hash(world->nodes[i].engine);
            if (pass == 1) {
                equal += own == hash;
            } else if (lead == 0) {
                hash = own;
                lead = 1;
            } else {
                lead += own == hash ? 1 : UINT32_MAX;
            }
        }
    }
    return equal;
}
