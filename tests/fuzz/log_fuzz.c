/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the change logs of three engines. The first byte selects the features (enum mode). The
 * rest write, delete and adopt keys, cut links, restart nodes, and forge log records with the
 * numbers that their receiver expects.
 *
 * The logs must stay internally consistent. Unless the store is too small, every node must have
 * every writer's keys within two minutes of the last fault.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/prng.h"
#include "lib/api/fast.h"
#include "lib/api/kv_state.h"
#include "lib/api/profile.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/log/stream.h"
#include "lib/wire/input.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/log_invariants.h"

#define NODES        3
#define KEYS         (SL_LOG_STEP_ENTRIES + 16) /* so that a cleanup can take several steps */
#define QUEUE_FRAMES 256
#define ARENA_BYTES  (4u << 20)
#define STEPS_MAX    1000 /* consecutive steps that report more work */
#define MS           1000000ull
#define UNIX_S       1800000000u
#define FAULTS_NS    (90 * SL_SECOND_NS) /* the input is cut off after this time */
#define ACTIONS_MAX  200
#define REPAIR_S     120

enum mode {
    TINY_STORE = 1 << 0,
    SHARED_LIMIT = 1 << 1, /* no state_bandwidth_limit */
    ADVERSARY = 1 << 2,
};

struct frame {
    _Alignas(8) uint8_t bytes[SL_FRAME_BYTES];
    uint32_t length_bytes, from, to;
};

struct node {
    struct sl_engine *engine;
    struct sl_lane lane;
    struct sl_counters counters;
    uint64_t deadline_ns;
    bool is_lent;
    struct frame lent;
};

static struct {
    const uint8_t *at, *end;
    uint64_t mode, now_ns;
    struct sl_prng prng;
    struct node nodes[NODES];
    uint64_t blocked_paths; /* a bit for each sender and receiver */
    uint64_t loss_sixteenths;
    uint32_t queued;
} run;
static struct frame queue[QUEUE_FRAMES];
/* Reused between runs, because page faults would take most of the time. */
static _Alignas(SL_CACHE_LINE) uint8_t arenas[NODES][ARENA_BYTES];

static uint64_t consume(size_t bytes)
{
    uint64_t value = 0;
    for (; bytes > 0 && run.at < run.end; bytes--)
        value = value << 8 | *run.at++;
    return value;
}

static uint64_t id_of(uint64_t number)
{
    return run.nodes[number % NODES].engine->self_id;
}

static struct sl_endpoint address_of(uint32_t number)
{
    return sl_endpoint_v4((const uint8_t[]){10, 0, 0, (uint8_t)(number + 1)}, SL_UDP_PORT);
}

static uint8_t write_key(char *out, uint64_t number)
{
    const char *prefix = number % KEYS < 2 ? "tag/" : "k";
    return (uint8_t)sprintf(out, "%s%u", prefix, (unsigned)(number % KEYS));
}

/* ---- the network ---- */

static void enqueue(const struct frame *f, uint32_t length_bytes, uint32_t from, uint32_t to)
{
    if (run.queued == QUEUE_FRAMES || run.blocked_paths >> (from * NODES + to) & 1 ||
        sl_prng_below(&run.prng, 16) < run.loss_sixteenths)
        return;
    struct frame *queued = &queue[run.queued++];
    memcpy(queued->bytes, f->bytes, length_bytes);
    queued->length_bytes = length_bytes;
    queued->from = from;
    queued->to = to;
}

static bool alloc_buffer(void *context, struct sl_buffer *buffer)
{
    struct node *node = context;
    SL_ASSERT(!node->is_lent);
    node->is_lent = true;
    *buffer = (struct sl_buffer){node->lent.bytes, SL_FRAME_BYTES, NULL, 0};
    return true;
}

static void check_sent_ranges(const uint8_t *frame, uint32_t length_bytes)
{
    struct sl_range range;
    for (uint32_t at = SL_HEADER_BYTES, bytes; at < length_bytes; at += bytes) {
        bytes = sl_record_skippable_bytes(frame + at, length_bytes - at);
        const bool has_entries = frame[at] == SL_RECORD_RANGE || frame[at] == SL_RECORD_RELAY;
        SL_ASSERT(bytes != 0 &&
                  (!has_entries || sl_log_record_read_entries(frame + at, bytes, &range)));
    }
}

static void on_send(void *context, struct sl_buffer *buffer, uint32_t length, enum sl_class traffic,
                    const struct sl_endpoint *to, uint32_t count, uint64_t to_id)
{
    struct node *node = context;
    (void)traffic;
    (void)to_id;
    SL_ASSERT(length <= SL_FRAME_BYTES);
    node->is_lent = false;
    if (buffer->bytes[SL_HEADER_TYPE_AT] == SL_FRAME_LOG)
        check_sent_ranges(buffer->bytes, length);
    for (uint32_t i = 0; i < count; i++)
        enqueue(&node->lent, length, (uint32_t)(node - run.nodes), to[i].ip[15] - 1u);
}

static void step(struct node *node, const struct sl_input *input)
{
    struct sl_step done = sl_engine_step(node->engine, run.now_ns, input);
    for (int i = 0; done.more; i++) {
        SL_ASSERT(i < STEPS_MAX);
        done = sl_engine_step(node->engine, run.now_ns, NULL);
    }
    node->deadline_ns = done.next_deadline_ns;
}

/* Relayed probes are dropped, so one blocked path is enough to get a node declared dead. */
static void deliver(struct frame f)
{
    static _Alignas(SL_CACHE_LINE) uint8_t input[sizeof(struct sl_input) + SL_FRAME_BYTES];
    struct node *node = &run.nodes[f.to];
    struct sl_frame_io io = {.bytes = f.bytes,
                             .length_bytes = f.length_bytes,
                             .capacity_bytes = SL_FRAME_BYTES,
                             .from = address_of(f.from)};
    sl_header_set_counter(f.bytes, 0, 1);
    if (sl_fast_process_frame(&node->engine->fast, &node->lane, run.now_ns, &io, (void *)input) ==
        SL_VERDICT_REPLY)
        enqueue(&f, io.length_bytes, f.to, f.from);
    if (io.to_engine)
        step(node, (void *)input);
}

/* Delivers one frame every 100 us, in random order. */
static void run_for(uint64_t duration_ns)
{
    for (const uint64_t end_ns = run.now_ns + duration_ns; run.now_ns < end_ns;) {
        uint64_t next_ns = end_ns;
        if (run.queued > 0) {
            struct frame *picked = &queue[sl_prng_below(&run.prng, run.queued)];
            const struct frame f = *picked;
            *picked = queue[--run.queued];
            deliver(f);
        }
        for (struct node *node = run.nodes; node < run.nodes + NODES; node++) {
            if (node->deadline_ns <= run.now_ns)
                step(node, NULL);
            next_ns = SL_MIN(next_ns, node->deadline_ns);
        }
        run.now_ns = SL_MAX(run.now_ns + MS / 10, run.queued > 0 ? 0 : next_ns);
    }
}

/* ---- the nodes ---- */

static void on_event(void *context, const struct sl_event *event)
{
    (void)context;
    (void)event;
}

static void retire(void *context, struct sl_retire_ticket *ticket)
{
    (void)context;
    sl_retire_done(ticket);
}

static void configure(struct sl_config *config, uint32_t number)
{
    SL_ASSERT(sl_profile_load(config, "lan") == 0);
    strcpy(config->cluster_name, "fuzz");
    sprintf(config->name, "n%u", number);
    config->v4 = address_of(number);
    config->max_members = config->max_rumors = config->max_suspicions = 16;
    config->max_events = 0;
    config->dead_retention_ns = config->left_retention_ns = 8 * SL_SECOND_NS;
    config->kv_max_member_keys = run.mode & TINY_STORE ? 12 : KEYS;
    config->kv_max_keys = run.mode & TINY_STORE ? 16 : 2 * NODES * KEYS;
    config->kv_max_bytes = config->kv_max_member_bytes = config->kv_max_keys * 256;
    if (run.mode & SHARED_LIMIT) {
        config->state_bandwidth_limit = 0;
        config->gossip_fanout = 1;
    }
}

static void start(uint32_t number, uint64_t clock_lag_s)
{
    struct node *node = &run.nodes[number];
    const struct sl_host host = {.context = node, alloc_buffer, on_send, on_event, retire};
    const struct sl_endpoint seeds[NODES] = {address_of(0), address_of(1), address_of(2)};
    struct sl_config config;
    configure(&config, number);
    struct sl_arena arena = {arenas[number], sl_engine_arena_bytes(&config, NULL), 0};
    SL_ASSERT(arena.size_bytes <= ARENA_BYTES);
    memset(arena.base, 0, arena.size_bytes);
    memset(node, 0, sizeof(*node));
    node->engine = sl_engine_create(&arena, &config, NULL, &host,
                                    (struct sl_hash_key){sl_prng_next(&run.prng), number},
                                    UNIX_S + run.now_ns / SL_SECOND_NS - clock_lag_s, run.now_ns);
    SL_ASSERT(node->engine != NULL);
    sl_lane_init(&node->lane, 0, 1, &node->counters);
    sl_engine_add_lane(node->engine, &node->counters);
    SL_ASSERT(sl_engine_join(node->engine, run.now_ns, seeds, NODES) == 0);
}

static void change_keys(struct node *node, uint64_t choice)
{
    const uint64_t first = consume(1), count = choice & 1 ? consume(1) % KEYS + 1 : 1;
    for (uint64_t key = first; key < first + count; key++) {
        struct sl_kv_write write = {.ttl_ns = choice & 2 ? choice * 10 * MS : 0,
                                    .value_bytes = (uint16_t)(key == 3 ? choice * 4 : choice / 4)};
        write.key_bytes = write_key(write.bytes, key);
        (void)(choice & 4 ? sl_kv_delete : sl_kv_set)(node->engine, run.now_ns, &write,
                                                      sizeof(write));
    }
}

/* ---- the adversary ---- */

/* Returns one of the versions at which the receiver's behavior changes, or a neighbor. */
static uint64_t consume_version(const struct sl_engine *e, const struct sl_log *log)
{
    const uint64_t choice = consume(1), now_us = sl_engine_wall_us(e);
    const uint64_t versions[] = {log->head.newest,
                                 0,
                                 log->position,
                                 log->verified,
                                 now_us,
                                 now_us + SL_ITEM_AHEAD_US / 2,
                                 SL_ITEM_VERSION_MAX - UINT8_MAX,
                                 log->head.newest - KEYS / 2};
    return versions[choice % 8] + (choice & 128 ? choice / 8 % 16 - 8 : 0);
}

/* The stamp usually matches the sum that the receiver will have, which head->digest tracks. */
static struct sl_state_record consume_entry(const struct sl_engine *e, struct sl_log_head *head,
                                            uint64_t version, char *text)
{
    const uint64_t choice = consume(1);
    struct sl_state_record entry = {.word =
                                        version << SL_ITEM_STATUS_BITS | (choice & SL_ITEM_DELETED),
                                    .originator_id = head->writer_id,
                                    .key_bytes = write_key(text, consume(1)),
                                    .has_ttl = choice & 1,
                                    .text = text,
                                    .run = head->run};
    if (!(choice & SL_ITEM_DELETED)) {
        entry.value_bytes = (uint16_t)(choice / 8);
        entry.left_ms = (uint32_t)choice / 8 * 100;
    }
    entry.id = sl_item_id(&e->cluster, head->writer_id, text, entry.key_bytes);
    const uint32_t slot = sl_store_find(&e->logs->items->store, entry.id, NULL);
    if (slot != SL_SLOT_NONE && sl_entry_place(e->logs, slot) == SL_ENTRY_CURRENT)
        head->digest -= (uint32_t)sl_items_slot_cold(e->logs->items, slot)->hash;
    head->digest += (uint32_t)sl_log_entry_hash(&e->cluster, &entry);
    entry.digest = head->digest + (choice & 4);
    return entry;
}

/* Forges a RELAY if there is a route, and a RANGE otherwise. */
static uint32_t forge_range(const struct sl_engine *e, const struct sl_log *log,
                            const struct sl_route *route, uint8_t *out)
{
    const uint64_t choice = consume(1);
    struct sl_range range = {
        .head = log->head, .flags = choice % 16, .after = consume_version(e, log)};
    uint32_t length = route != NULL ? sl_relay_head_bytes(route) : SL_RANGE_HEAD_BYTES;
    char text[64] = "";
    if (e->logs->recovery.peers_left > 0)
        range.flags |= SL_RANGE_PREVIOUS;
    range.through = range.after;
    for (uint64_t count = choice / 16 % 8; count > 0; count--) {
        const uint64_t version = consume_version(e, log);
        range.through = SL_MAX(version, range.through + 1);
        const struct sl_state_record entry = consume_entry(e, &range.head, range.through, text);
        length += sl_log_entry_write(out + length, &entry);
    }
    range.head.newest = range.verified = SL_MAX(range.through, range.head.newest);
    if (choice & 128) {
        range.through = consume_version(e, log);
        range.head.newest = consume_version(e, log);
        range.verified = consume_version(e, log);
    }
    if (route != NULL)
        sl_relay_write_head(out, length, &range, route);
    else
        sl_range_write_head(out, length, &range);
    return length;
}

static uint32_t forge_stream(const struct sl_engine *e, const struct sl_log *log, uint8_t *out)
{
    const uint64_t choice = consume(1), ids = consume(1);
    const struct sl_route route = {
        .subtree = {id_of(ids) + ids / 64, e->overlay.zone_id + ids / 128},
        .root_id = id_of(ids / 4) + ids / 32 % 2,
        .flags = choice % 16,
        .hops = (uint8_t)(choice & 128)};
    const uint32_t length = sl_stream_write(out, choice / 16 % 8, SL_STREAM_BYTES);
    return length + forge_range(e, log, &route, out + length);
}

static uint32_t forge_record(const struct sl_engine *e, struct sl_log log, uint8_t type,
                             uint8_t *out)
{
    if (type == SL_RECORD_RANGE && log.pull.state != SL_PULL_IDLE)
        return forge_range(e, &log, NULL, out);
    if (type == SL_RECORD_RANGE || type == SL_RECORD_STREAM)
        return forge_stream(e, &log, out);
    const uint64_t version = consume_version(e, &log), choice = consume(1);
    if (type == SL_RECORD_STATE) {
        char text[64] = "";
        const struct sl_state_record entry = consume_entry(e, &log.head, version, text);
        return sl_state_record_write(out, SL_FRAME_BYTES_MIN, type, &entry);
    }
    if (type == SL_RECORD_AUDIT) {
        log.head.newest = version;
        log.head.digest += choice & 1;
        return sl_audit_write(
            out, &(struct sl_audit){.head = log.head, .through = choice & 2 ? version : 0});
    }
    if (type == SL_RECORD_DEPARTED)
        return sl_departed_write(
            out, &(struct sl_departed){choice & 1,
                                       (uint32_t)choice / 8,
                                       choice / 2 % 4,
                                       {log.head.writer_id, id_of(choice), version}});
    if (type == SL_RECORD_STREAM_ACK)
        return sl_stream_ack_write(out,
                                   &(struct sl_stream_ack){choice & 1 ? UINT64_MAX : choice / 4,
                                                           (uint32_t)version, choice & 2});
    const struct sl_position position = {
        log.head.writer_id, log.head.run,           version,
        (uint16_t)choice,   (uint16_t)(choice * 8), choice % 4 == 3};
    return sl_position_write(out, &position);
}

static uint32_t expected_number(const struct sl_engine *e, uint32_t peer_slot, uint8_t type)
{
    const struct sl_stream *stream = sl_stream_find(e, peer_slot);
    if (type == SL_RECORD_STREAM_ACK && stream != NULL)
        return sl_stream_probe(stream->nonce, (uint16_t)(stream->sent_number - consume(1) % 4));
    return type == SL_RECORD_STREAM ? (uint32_t)consume(1) : sl_log_tx_request(e, peer_slot).number;
}

static void send_forgery(uint32_t to, uint64_t choice)
{
    static const uint8_t types[] = {SL_RECORD_RANGE, SL_RECORD_RANGE,         SL_RECORD_STREAM,
                                    SL_RECORD_STATE, SL_RECORD_RANGE_REQUEST, SL_RECORD_STREAM_ACK,
                                    SL_RECORD_AUDIT, SL_RECORD_DEPARTED};
    struct sl_engine *e = run.nodes[to].engine;
    struct frame f = {.from = (to + 1 + (uint32_t)choice % 2) % NODES, .to = to};
    const uint8_t type = types[choice / 2 % 8];
    const uint32_t peer_slot = sl_view_find(e->view, id_of(f.from), NULL);
    const uint32_t writer_slot = sl_view_find(e->view, id_of(f.from + choice / 16 % 4), NULL);
    if (peer_slot == SL_SLOT_NONE || writer_slot == SL_SLOT_NONE)
        return;
    struct sl_log *open = sl_log_open(e, writer_slot), log = *open;
    sl_log_close_if_idle(e, open);
    if (choice >= 192 || log.head.run == 0) {
        log.head.run += 1 + (uint32_t)consume(1);
        log.head.digest = 0;
    }
    const struct sl_header header = {.type =
                                         type == SL_RECORD_STATE ? SL_FRAME_GOSSIP : SL_FRAME_LOG,
                                     .cluster_id = e->cluster.id,
                                     .sender_id = id_of(f.from),
                                     .probe = expected_number(e, peer_slot, type)};
    sl_header_write(f.bytes, &header);
    f.length_bytes = SL_HEADER_BYTES + forge_record(e, log, type, f.bytes + SL_HEADER_BYTES);
    deliver(f);
}

/* ---- a run ---- */

static void run_action(void)
{
    const uint64_t what = consume(1), choice = consume(1), action = what % 16, id = id_of(choice);
    const uint32_t number = (uint32_t)what / 16 % NODES;
    struct node *node = &run.nodes[number];
    if (action <= 2)
        run_for(choice * (action == 0 ? 50 * MS : action == 1 ? MS : MS / 100));
    else if (action == 3)
        run.blocked_paths = what & 128 ? 0 : choice;
    else if (action == 4)
        run.loss_sixteenths = choice % 8;
    else if (action == 5)
        start(number, choice & 1 ? choice : 0);
    else if (action == 6 && choice >= 240)
        (void)sl_engine_leave(node->engine, run.now_ns);
    else if (action == 6)
        (void)sl_kv_adopt(node->engine, run.now_ns, &id, sizeof(id));
    else if (action <= 10 || !(run.mode & ADVERSARY))
        change_keys(node, choice);
    else
        send_forgery(number, choice);
    step(node, NULL);
    check_logs(node->engine);
}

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
    const uint32_t slot = sl_view_find(e->view, writer->self_id, NULL);
    const struct sl_log *log = slot != SL_SLOT_NONE ? sl_log_find(e->logs, slot) : NULL;
    return (log == NULL || log->pull.state == SL_PULL_IDLE) &&
           sl_logs_state_hash(e) == sl_logs_state_hash(writer) &&
           sum_readable_keys(e, writer->self_id) == sum_readable_keys(writer, writer->self_id);
}

static void heal(void)
{
    run.blocked_paths = run.loss_sixteenths = 0;
    for (uint32_t i = 0; i < NODES; i++) {
        if (run.nodes[i].engine->phase >= SL_PHASE_LEAVING)
            start(i, 0);
    }
    for (uint32_t seconds = 0, repaired = 0; repaired < NODES * NODES; seconds++) {
        SL_ASSERT(seconds < REPAIR_S);
        run_for(SL_SECOND_NS);
        repaired = 0;
        for (uint32_t i = 0; i < NODES * NODES; i++)
            repaired += run.mode & TINY_STORE ||
                        is_repaired(run.nodes[i / NODES].engine, run.nodes[i % NODES].engine);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    memset(&run, 0, sizeof(run));
    run.at = data;
    run.end = data + size;
    run.mode = run.prng.state = consume(1);
    run.now_ns = SL_SECOND_NS;
    for (uint32_t i = 0; i < NODES; i++)
        start(i, 0);
    run_for(2 * SL_SECOND_NS);
    for (int i = 0; i < ACTIONS_MAX && run.at < run.end && run.now_ns < FAULTS_NS; i++)
        run_action();
    heal();
    for (struct node *node = run.nodes; node < run.nodes + NODES; node++)
        check_logs(node->engine);
    return 0;
}
