/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the change logs of four engines. The first byte selects the features (enum mode). The rest
 * write and delete keys, cut links, restart nodes, forge records, and fill the store.
 *
 * The logs must stay consistent and within their quotas. Within two minutes of the last fault,
 * every honest node must have every honest writer's keys, or a new tag if the store is too small
 * for them. With signing, no honest node may ever lose such a key, or read a forged or older value.
 */
#include "lib/host/kv_state.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/log_forgery.h"
#include "tests/fuzz/log_invariants.h"

#define FAULTS_NS   (90 * SL_SECOND_NS) /* the input is cut off after this time */
#define ACTIONS_MAX 200
#define REPAIR_S    120
#define LAST_TAG    "tag/last"

/* The highest version of each writer's keys that each reader has had, since either last started. */
static uint64_t seen_versions[NODES][NODES][KEYS];

static uint32_t count_honest_nodes(void)
{
    return run.mode & SIGNED && run.mode & ADVERSARY ? HOSTILE : NODES;
}

/* ---- the guarantees of signing ---- */

/* A key as an application on one node reads it. */
struct value {
    uint64_t version; /* 0 if there is no such key */
    const struct sl_items_cold *cold;
};

static struct value read_value(const struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_store_find(&e->logs->items->store, id, &word);
    if (slot == SL_SLOT_NONE || !sl_items_is_present(word))
        return (struct value){0};
    return (struct value){sl_item_version(word), sl_items_slot_cold(e->logs->items, slot)};
}

static void check_copy(const struct sl_engine *reader, const struct sl_engine *writer, uint32_t key,
                       uint64_t *seen_version)
{
    char text[SL_KEY_BYTES_MAX];
    const uint64_t id = sl_item_id(&writer->cluster, writer->self_id, text, write_key(text, key));
    const struct value real = read_value(writer, id), copy = read_value(reader, id);
    const struct sl_log_head *head = &writer->logs->own->head;
    if (copy.version == 0) {
        SL_ASSERT(real.version == 0 || real.version != *seen_version || real.cold->has_ttl);
    } else if (copy.cold->run == head->run) {
        SL_ASSERT(*seen_version <= copy.version && copy.version <= head->newest);
        SL_ASSERT(copy.version != real.version || copy.cold->hash == real.cold->hash);
        *seen_version = copy.version;
    }
}

static void check_node(uint32_t number)
{
    const struct sl_engine *e = run.nodes[number].engine;
    check_logs(e);
    /* Reaping and eviction remove keys too. */
    if ((run.mode & (SIGNED | KEEPS_DEAD | TINY_STORE)) != (SIGNED | KEEPS_DEAD) ||
        number >= count_honest_nodes())
        return;
    for (uint32_t writer = 0; writer < count_honest_nodes(); writer++) {
        for (uint32_t key = 0; key < KEYS; key++)
            check_copy(e, run.nodes[writer].engine, key, &seen_versions[number][writer][key]);
    }
}

/* ---- actions ---- */

static void restart_and_forget(uint32_t number, uint64_t clock_lag_s)
{
    restart(number, clock_lag_s);
    memset(seen_versions[number], 0, sizeof(seen_versions[number]));
    for (uint32_t reader = 0; reader < NODES; reader++)
        memset(seen_versions[reader][number], 0, sizeof(seen_versions[reader][number]));
}

static void run_action(void)
{
    const uint64_t what = consume(1), choice = consume(1), action = what % 16;
    const uint32_t number = (uint32_t)what / 16 % NODES;
    struct node *node = &run.nodes[number];
    if (action <= 2)
        run_for(choice * (action == 0   ? 20 * SL_MILLISECOND_NS
                          : action == 1 ? SL_MILLISECOND_NS
                                        : SL_MILLISECOND_NS / 100));
    else if (action == 3)
        run.blocked_paths = what & 128 ? 0 : choice << 8 | consume(1);
    else if (action == 4)
        run.loss_sixteenths = choice % 8;
    else if (action == 5)
        restart_and_forget(number, choice & 1 ? choice : 0);
    else if (action == 6 && choice >= 240)
        (void)sl_engine_leave(node->engine, run.now_ns);
    else if (action <= 9 || !(run.mode & ADVERSARY))
        change_keys(node, choice);
    else if (action == 10)
        flood_store(number, choice);
    else
        send_forgery(number, choice);
    step(node, NULL);
    check_node(number);
}

/* ---- repair ---- */

/* Return the sum of the hashes of the writer's keys that an application on this node can read. */
static uint64_t sum_readable_keys(const struct sl_engine *e, uint64_t writer_id)
{
    const struct sl_items *items = e->logs->items;
    uint64_t sum = 0;
    for (uint32_t slot = 0; slot < items->store.used_slots; slot++) {
        if (sl_items_is_present(sl_store_slot_word(&items->store, slot)) &&
            sl_items_slot_cold(items, slot)->originator_id == writer_id)
            sum += sl_items_slot_cold(items, slot)->hash;
    }
    return sum;
}

static bool is_repaired(const struct sl_engine *e, const struct sl_engine *writer)
{
    const uint64_t tag_id = sl_item_id(&e->cluster, writer->self_id, LAST_TAG, strlen(LAST_TAG));
    if (read_value(e, tag_id).version == 0)
        return false;
    if (run.mode & TINY_STORE)
        return true;
    const uint32_t slot = sl_view_find(e->view, writer->self_id, NULL);
    const struct sl_log *log = slot != SL_SLOT_NONE ? sl_log_find(e->logs, slot) : NULL;
    /* A hostile writer may have signed a different log for each node. */
    const bool has_same_heads =
        count_honest_nodes() < NODES || sl_logs_state_hash(e) == sl_logs_state_hash(writer);
    return (log == NULL || log->pull.state == SL_PULL_IDLE) && has_same_heads &&
           sum_readable_keys(e, writer->self_id) == sum_readable_keys(writer, writer->self_id);
}

/* Set a tag, for which even a full store must have space. */
static void set_last_tag(struct node *node)
{
    struct sl_kv_write write = {.key_bytes = sizeof(LAST_TAG) - 1, .bytes = LAST_TAG};
    SL_ASSERT(sl_kv_set(node->engine, run.now_ns, &write, sizeof(write)) == 0);
    step(node, NULL);
}

static bool is_cluster_repaired(void)
{
    for (uint32_t reader = 0; reader < count_honest_nodes(); reader++) {
        for (uint32_t writer = 0; writer < count_honest_nodes(); writer++) {
            if (!is_repaired(run.nodes[reader].engine, run.nodes[writer].engine))
                return false;
        }
    }
    return true;
}

static void heal(void)
{
    run.blocked_paths = run.loss_sixteenths = 0;
    for (uint32_t i = 0; i < NODES; i++) {
        if (run.nodes[i].engine->phase >= SL_PHASE_LEAVING)
            restart_and_forget(i, 0);
    }
    for (uint32_t i = 0; i < count_honest_nodes(); i++)
        set_last_tag(&run.nodes[i]);
    for (uint32_t seconds = 0; !is_cluster_repaired(); seconds++) {
        SL_ASSERT(seconds < REPAIR_S);
        run_for(SL_SECOND_NS);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    memset(&run, 0, sizeof(run));
    memset(seen_versions, 0, sizeof(seen_versions));
    set_input(data, size);
    run.mode = run.prng.state = consume(1);
    run.now_ns = SL_SECOND_NS;
    for (uint32_t i = 0; i < NODES; i++)
        start(i, 0);
    run_for(2 * SL_SECOND_NS);
    for (int i = 0; i < ACTIONS_MAX && has_input() && run.now_ns < FAULTS_NS; i++)
        run_action();
    heal();
    for (uint32_t i = 0; i < NODES; i++)
        check_node(i);
    for (uint32_t i = 0; i < NODES; i++)
        free(run.nodes[i].memory);
    return 0;
}
