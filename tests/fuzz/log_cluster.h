/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The engines and the network of log_fuzz.c and table_fuzz.c. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/prng.h"
#include "lib/crypto/sign/check.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/log/log.h"
#include "lib/host/fast.h"
#include "lib/host/profile.h"
#include "lib/wire/input.h"
#include "tests/fuzz/input.h"

#ifndef SL_FUZZ_NODES
#define SL_FUZZ_NODES 4 /* at most 8 */
#endif

enum {
    NODES = SL_FUZZ_NODES,
    HOSTILE = NODES - 1,             /* with signing, the adversary has only this node's key */
    KEYS = SL_LOG_STEP_ENTRIES + 16, /* so that a cleanup can take several steps */
    QUEUE_FRAMES = 256,
    HISTORY_RANGES = 256,
    UNCHECKED_MAX = 16,
    TICKETS_MAX = 16,
    STEPS_MAX = 1000, /* consecutive steps that report more work */
    UNIX_S = 1800000000,
};

enum mode {
    TINY_STORE = 1 << 0,   /* one writer can fill it */
    SHARED_LIMIT = 1 << 1, /* no state_bandwidth_limit */
    ADVERSARY = 1 << 2,
    SIGNED = 1 << 3,
    KEEPS_DEAD = 1 << 4, /* no member is reaped during the run */
};

struct frame {
    alignas(8) uint8_t bytes[SL_FRAME_BYTES];
    uint32_t length_bytes, from, to;
    bool has_pair_key;
};

struct node {
    void *memory;
    struct sl_engine *engine;
    struct sl_lane lane;
    struct sl_counters counters;
    uint64_t deadline_ns;
    uint64_t stalled_until_ns; /* meanwhile, it does not run, and loses its frames */
    bool is_lent;
    struct frame lent;
    uint32_t stream_probes[NODES]; /* the probe number of its last stream frame to each node */

    struct sl_credentials credentials;
    struct sl_sign_check check;
    struct sl_input *unchecked[UNCHECKED_MAX];
    uint32_t unchecked_count;

    bool has_reader; /* so that its grace periods last until end_grace_periods() */
    struct sl_retire_ticket *tickets[TICKETS_MAX];
    uint32_t ticket_count;
};

static struct {
    uint64_t mode, now_ns;
    struct sl_prng prng;
    struct node nodes[NODES];
    uint64_t blocked_paths; /* a bit for each sender and receiver */
    uint64_t loss_sixteenths;
    bool has_small_mtu;
    uint32_t queued, history_count;

    /* A target's additions to each node's configuration, and to the checks of each LOG frame. */
    void (*configure)(struct sl_config *config, uint32_t number);
    void (*check_records)(const uint8_t *records, uint32_t bytes, uint32_t to);
} run;
static struct frame queue[QUEUE_FRAMES];
/* The first RANGE and RELAY records with entries that were sent, for the adversary to replay. */
static uint8_t history[HISTORY_RANGES][SL_FRAME_BYTES];

static uint64_t id_of(uint64_t number)
{
    return run.nodes[number % NODES].engine->self_id;
}

static struct sl_endpoint address_of(uint32_t number)
{
    return sl_endpoint_v4((const uint8_t[]){10, 0, 0, (uint8_t)(number + 1)}, SL_UDP_PORT);
}

/* The first two keys are tags, and one is binary and as long as possible. */
static uint8_t write_key(char out[SL_KEY_BYTES_MAX], uint64_t number)
{
    const unsigned key = (unsigned)(number % KEYS);
    memset(out, 0xff, SL_KEY_BYTES_MAX);
    const int bytes = sprintf(out, "%s%u", key < 2 ? "tag/" : "k", key);
    return (uint8_t)(key == 4 ? SL_KEY_BYTES_MAX : bytes);
}

/* ---- signatures ---- */

/* A keyed hash stands in for Ed25519, which would take most of the time. */
static void sign_with(const uint8_t *key, const uint8_t *message, size_t bytes, uint8_t *signature)
{
    memset(signature, 0, SL_SIGNATURE_BYTES);
    sl_be64_store(signature, sl_hash(&(struct sl_hash_key){key[0], 0}, message, bytes));
}

static void on_sign(void *context, const uint8_t *message, size_t bytes, uint8_t *signature)
{
    const struct node *node = context;
    sign_with(node->credentials.key, message, bytes, signature);
}

static bool verify(const uint8_t *key, const uint8_t *message, size_t bytes,
                   const uint8_t *signature)
{
    uint8_t expected[SL_SIGNATURE_BYTES];
    sign_with(key, message, bytes, expected);
    return memcmp(expected, signature, sizeof(expected)) == 0;
}

/* The copy has the exact size, so that AddressSanitizer sees every byte read past its end. */
static struct sl_input *copy_input(const struct sl_input *input)
{
    const size_t bytes = sizeof(*input) + input->records_bytes;
    struct sl_input *copy = malloc(bytes);
    SL_ASSERT(copy != NULL);
    return memcpy(copy, input, bytes);
}

static void on_check(void *context, const struct sl_input *input)
{
    struct node *node = context;
    if (node->unchecked_count < UNCHECKED_MAX)
        node->unchecked[node->unchecked_count++] = copy_input(input);
}

/* ---- the network ---- */

static void enqueue(const struct frame *f, uint32_t length_bytes, uint32_t from, uint32_t to)
{
    if (run.queued == QUEUE_FRAMES || run.blocked_paths >> (from * NODES + to) & 1 ||
        sl_prng_below(&run.prng, 16) < run.loss_sixteenths ||
        (run.has_small_mtu && length_bytes > SL_FRAME_BYTES_MIN))
        return;
    struct frame *queued = &queue[run.queued++];
    memcpy(queued->bytes, f->bytes, length_bytes);
    queued->length_bytes = length_bytes;
    queued->from = from;
    queued->to = to;
    queued->has_pair_key = f->has_pair_key;
}

static bool alloc_buffer(void *context, struct sl_buffer *buffer)
{
    struct node *node = context;
    SL_ASSERT(!node->is_lent);
    node->is_lent = true;
    *buffer = (struct sl_buffer){node->lent.bytes, SL_FRAME_BYTES, NULL, 0};
    return true;
}

static void check_and_record_ranges(const uint8_t *frame, uint32_t length_bytes)
{
    struct sl_range range;
    for (uint32_t at = SL_HEADER_BYTES, bytes; at < length_bytes; at += bytes) {
        bytes = sl_record_skippable_bytes(frame + at, length_bytes - at);
        SL_ASSERT(bytes != 0);
        if (frame[at] != SL_RECORD_RANGE && frame[at] != SL_RECORD_RELAY)
            continue;
        SL_ASSERT(sl_log_record_read_entries(frame + at, bytes, &range));
        if (range.entry_count > 0 && run.history_count < HISTORY_RANGES)
            memcpy(history[run.history_count++], frame + at, bytes);
    }
}

static void on_send(void *context, struct sl_buffer *buffer, uint32_t length, enum sl_class traffic,
                    const struct sl_endpoint *to, uint32_t count, uint64_t to_id)
{
    struct node *node = context;
    const bool is_log = buffer->bytes[SL_HEADER_TYPE_AT] == SL_FRAME_LOG;
    (void)traffic;
    SL_ASSERT(length <= SL_FRAME_BYTES);
    node->is_lent = false;
    node->lent.has_pair_key = to_id != 0;
    if (is_log)
        check_and_record_ranges(buffer->bytes, length);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t receiver = to[i].ip[15] - 1u;
        SL_ASSERT(receiver < NODES);
        if (is_log && run.check_records != NULL)
            run.check_records(buffer->bytes + SL_HEADER_BYTES, length - SL_HEADER_BYTES, receiver);
        if (is_log && buffer->bytes[SL_HEADER_BYTES] == SL_RECORD_STREAM)
            node->stream_probes[receiver] = sl_be32_load(buffer->bytes + SL_HEADER_PROBE_AT);
        enqueue(&node->lent, length, (uint32_t)(node - run.nodes), receiver);
    }
}

static bool is_stalled(const struct node *node)
{
    return run.now_ns < node->stalled_until_ns;
}

static void step(struct node *node, const struct sl_input *input)
{
    struct sl_step done = sl_engine_step(node->engine, run.now_ns, input);
    for (int i = 0; done.more || node->unchecked_count > 0; i++) {
        SL_ASSERT(i < STEPS_MAX);
        struct sl_input *checked = NULL;
        if (node->unchecked_count > 0) {
            checked = node->unchecked[--node->unchecked_count];
            sl_sign_check_input(&node->check, sl_engine_wall_us(node->engine), checked);
        }
        done = sl_engine_step(node->engine, run.now_ns, checked);
        free(checked);
    }
    node->deadline_ns = done.next_deadline_ns;
}

/* Relayed probes are dropped, so one blocked path is enough to get a node declared dead. */
static void deliver(struct frame f)
{
    static alignas(SL_CACHE_LINE) uint8_t input[sizeof(struct sl_input) + SL_FRAME_BYTES];
    struct node *node = &run.nodes[f.to];
    struct sl_frame_io io = {.bytes = f.bytes,
                             .length_bytes = f.length_bytes,
                             .capacity_bytes = SL_FRAME_BYTES,
                             .from = address_of(f.from)};
    if (is_stalled(node))
        return;
    sl_header_set_counter(f.bytes, 0, 1);
    if (sl_fast_process_frame(&node->engine->fast, &node->lane, run.now_ns, &io, (void *)input) ==
        SL_VERDICT_REPLY) {
        struct frame reply = f;
        reply.has_pair_key = true;
        enqueue(&reply, io.length_bytes, f.to, f.from);
    }
    if (!io.to_engine)
        return;
    struct sl_input *copy = copy_input((void *)input);
    if (run.mode & SIGNED) {
        copy->used_cluster_key = !f.has_pair_key;
        copy->header.lane |= f.has_pair_key ? SL_LANE_PAIR : 0;
    }
    step(node, copy);
    free(copy);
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
            node->deadline_ns = SL_MAX(node->deadline_ns, node->stalled_until_ns);
            if (node->deadline_ns <= run.now_ns)
                step(node, NULL);
            next_ns = SL_MIN(next_ns, node->deadline_ns);
        }
        run.now_ns = SL_MAX(run.now_ns + SL_MILLISECOND_NS / 10, run.queued > 0 ? 0 : next_ns);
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
    struct node *node = context;
    if (node->has_reader && node->ticket_count < TICKETS_MAX)
        node->tickets[node->ticket_count++] = ticket;
    else
        sl_retire_done(ticket);
}

static inline void end_grace_periods(struct node *node)
{
    node->has_reader = false;
    while (node->ticket_count > 0)
        sl_retire_done(node->tickets[--node->ticket_count]);
}

static void configure(struct sl_config *config, uint32_t number)
{
    SL_ASSERT(sl_profile_load(config, "lan") == 0);
    strcpy(config->cluster_name, "fuzz");
    sprintf(config->name, "n%u", number);
    config->v4 = address_of(number);
    config->max_members = config->max_rumors = config->max_suspicions = 16;
    config->max_events = 0;
    if (!(run.mode & KEEPS_DEAD))
        config->dead_retention_ns = config->left_retention_ns = 8 * SL_SECOND_NS;
    if (run.mode & SIGNED)
        config->credentials = &run.nodes[number].credentials;
    config->max_kv_member_keys = run.mode & TINY_STORE ? 12 : KEYS;
    config->max_kv_keys = run.mode & TINY_STORE ? 16 : 2 * NODES * KEYS;
    config->max_kv_member_bytes = config->max_kv_member_keys * 256;
    config->max_kv_bytes = config->max_kv_keys * 512;
    if (run.mode & SHARED_LIMIT) {
        config->state_bandwidth_limit = 0;
        config->gossip_fanout = 1;
    }
    if (run.configure != NULL)
        run.configure(config, number);
}

/* The arena is on the heap, where its allocations have red zones. */
static struct sl_arena alloc_arena(struct node *node, const struct sl_config *config)
{
    const size_t bytes = sl_engine_arena_bytes(config, NULL);
    uint8_t *memory = node->memory = calloc(1, bytes + SL_CACHE_LINE);
    SL_ASSERT(memory != NULL);
    return (struct sl_arena){memory + -(uintptr_t)memory % SL_CACHE_LINE, bytes, 0};
}

static void start(uint32_t number, uint64_t clock_lag_s)
{
    struct node *node = &run.nodes[number];
    const struct sl_host host = {
        .context = node, alloc_buffer, on_send, on_event, retire, on_check, on_sign};
    const struct sl_endpoint seeds[] = {address_of(0), address_of(1), address_of(2)};
    struct sl_config config;
    free(node->memory);
    memset(node, 0, sizeof(*node));
    node->credentials.key[0] = (uint8_t)(number + 1);
    configure(&config, number);
    struct sl_arena arena = alloc_arena(node, &config);
    node->engine = sl_engine_create(&arena, &config, NULL, &host,
                                    (struct sl_hash_key){sl_prng_next(&run.prng), number},
                                    UNIX_S + run.now_ns / SL_SECOND_NS - clock_lag_s, run.now_ns);
    SL_ASSERT(node->engine != NULL);
    node->check.cluster = node->engine->cluster;
    node->check.view = node->engine->view;
    node->check.credentials = config.credentials;
    node->check.verify = verify;
    sl_lane_init(&node->lane, 0, 1, &node->counters);
    sl_engine_add_lane(node->engine, &node->counters);
    SL_ASSERT(sl_engine_join(node->engine, run.now_ns, seeds, SL_COUNT_OF(seeds)) == 0);
}

/* If a signed writer's clock goes back, a replay of its earlier run is newer than its keys. */
static void restart(uint32_t number, uint64_t clock_lag_s)
{
    if (run.mode & SIGNED)
        run_for(SL_SECOND_NS - run.now_ns % SL_SECOND_NS);
    start(number, run.mode & SIGNED ? 0 : clock_lag_s);
}

/* Set or delete one or more of a node's own keys. */
static void change_keys(struct node *node, uint64_t choice)
{
    const uint64_t first = consume(1), count = choice & 1 ? consume(1) % KEYS + 1 : 1;
    for (uint64_t key = first; key < first + count; key++) {
        struct sl_kv_write write = {.ttl_ns = choice & 2 ? choice * 10 * SL_MILLISECOND_NS : 0,
                                    .value_bytes = (uint16_t)(key == 3 ? choice * 4 : choice / 4)};
        write.key_bytes = write_key(write.bytes, key);
        (void)(choice & 4 ? sl_kv_delete : sl_kv_set)(node->engine, run.now_ns, &write,
                                                      sizeof(write));
    }
}
