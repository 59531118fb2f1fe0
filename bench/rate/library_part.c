/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/library_part.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/rate/emulated_members.h"
#include "dataplane/embed/state.h"
#include "lib/api/fast.h"
#include "lib/api/profile.h"
#include "lib/gossip/engine/preload.h"
#include "lib/starling/members.h"
#include "lib/store/view/view.h"
#include "lib/wire/input.h"
#include "lib/wire/record.h"
#include "ports/os/clocks.h"

struct bench_others;

/* ---- another program's packets ---- */

#define BURST 32

struct bench_others {
    struct sl_dpdk dpdk; /* only its addresses are used */
    struct rte_mbuf packets[BURST];
    uint8_t bytes[BURST][64];
};

/* UDP over IPv4, to another address on the port. */
static void write_packet(uint8_t *at, uint32_t number)
{
    struct rte_ether_hdr *ether = (struct rte_ether_hdr *)at;
    struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)(ether + 1);
    ether->ether_type = RTE_BE16(RTE_ETHER_TYPE_IPV4);
    ip->version_ihl = RTE_IPV4_VHL_DEF;
    ip->next_proto_id = IPPROTO_UDP;
    ip->dst_addr = rte_cpu_to_be_32(RTE_IPV4(10, 99, 0, 1) + number % 8);
}

/* Release the result with free(). NULL: no memory. */
static struct bench_others *others_create(void)
{
    struct bench_others *o = aligned_alloc(RTE_CACHE_LINE_SIZE, sizeof(*o));
    const struct sl_endpoint own = bench_member_v4(0);
    if (o == NULL)
        return NULL;
    memset(o, 0, sizeof(*o));
    o->dpdk.runtime.net.v4.set = true;
    memcpy(o->dpdk.runtime.net.v4.address, own.ip + 12, 4);
    for (uint32_t i = 0; i < BURST; i++) {
        write_packet(o->bytes[i], i);
        o->packets[i].buf_addr = o->bytes[i];
        o->packets[i].data_len = sizeof(o->bytes[i]);
    }
    return o;
}

/* Passes `count` packets through sl_dpdk_rx(). Returns how many it left to the program, which
 * should be all. */
static uint64_t others_run(struct bench_others *o, uint32_t count)
{
    uint64_t left = 0;
    for (uint32_t done = 0; done < count; done += BURST) {
        struct rte_mbuf *burst[BURST];
        for (uint32_t i = 0; i < BURST; i++)
            burst[i] = &o->packets[i];
        left += sl_dpdk_rx(&o->dpdk, 0, burst, BURST);
    }
    return left;
}

/* ---- the names of the parts ---- */

const char *const bench_part_names[] = {"ping",   "ping-records", "decode", "look-up",
                                        "is-up",  "pick",         "pass",   "merge",
                                        "encode", "may-serve",    NULL};
const char *const bench_part_texts[] = {
    "a PING answered in place (sl_fast_frame), no records",
    "a PING with 4 known records answered in place",
    "a PING with 4 records read and checked (sl_header_read, sl_record_next)",
    "one member's word found (sl_view_word)",
    "whether a member is up, by its id (sl_node_is_up)",
    "a member chosen by a key (sl_pool_pick)",
    "another program's packet passed on (sl_dpdk_rx)",
    "one new claim merged (sl_engine_step)",
    "a PING with 4 claims written (sl_header_write, sl_record_write_alive)",
    "whether this node may serve one of 90 groups (sl_owner_may_serve)",
};

/* ---- a host that accepts everything and sends nothing ---- */

static bool host_lend(void *context, struct sl_buffer *buffer)
{
    struct bench_library *l = context;
    *buffer = (struct sl_buffer){l->buffer, sizeof(l->buffer), NULL, 0};
    return true;
}

static void host_send(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                      uint64_t to_id)
{
    (void)to_id;
    (void)context;
    (void)buffer;
    (void)length_bytes;
    (void)traffic;
    (void)to;
    (void)to_count;
}

static void host_event(void *context, const struct sl_event *event)
{
    (void)context;
    (void)event;
}

static void host_retire(void *context, struct sl_retire_ticket *ticket)
{
    (void)context;
    sl_retire_done(ticket); /* no other thread reads */
}

static void *take(size_t bytes)
{
    size_t rounded = (bytes + SL_CACHE_LINE - 1) & ~(size_t)(SL_CACHE_LINE - 1);
    void *memory = aligned_alloc(SL_CACHE_LINE, rounded);
    if (memory != NULL)
        memset(memory, 0, rounded);
    return memory;
}

static int create_engine(struct bench_library *l, uint32_t members)
{
    struct sl_config config;
    struct sl_host host = {.context = l,
                           .lend = host_lend,
                           .send = host_send,
                           .event = host_event,
                           .retire = host_retire};
    sl_profile_load(&config, "lan");
    snprintf(config.cluster_name, sizeof(config.cluster_name), "bench");
    snprintf(config.name, sizeof(config.name), "bench-%06u", 0);
    config.v4 = bench_member_v4(0);
    /* the measurement is about the path, not about the cap on it */
    config.byte_cap = config.byte_cap_joining = config.byte_cap_seed = 1u << 31;
    if (members > config.max_members)
        config.max_members = members;
    struct sl_arena arena = {.size_bytes = sl_engine_arena_bytes(&config, NULL)};
    arena.base = l->arena = take(arena.size_bytes);
    if (arena.base == NULL)
        return -1;
    l->engine = sl_engine_create(&arena, &config, NULL, &host, (struct sl_hash_key){1, 0},
                                 BENCH_GENERATION, BENCH_LIBRARY_NOW_NS);
    for (uint32_t i = 0; l->engine != NULL && i < members; i++) {
        char name[BENCH_NAME_BYTES];
        struct sl_identity identity = bench_member_identity(&l->members, i, name);
        struct sl_preload_member member = {l->members.ids[i], l->members.words[i], &identity};
        if (sl_engine_preload(l->engine, &member, 1) != 0)
            return -1;
    }
    return l->engine != NULL ? 0 : -1;
}

/* false: no memory. */
static bool create_pool(struct bench_library *l)
{
    l->node.engine = l->engine;
    if (sl_pool_create(&l->node, NULL, NULL, &l->pool) != 0)
        return false;
    while (sl_pool_refresh(l->pool) == -EINPROGRESS)
        continue;
    return sl_pool_pick(l->pool, 0) != NULL;
}

int bench_library_create(struct bench_library *l, uint32_t members)
{
    memset(l, 0, sizeof(*l));
    if (bench_members_create(&l->members, "bench", members, false) != 0)
        return -1;
    l->random.state = 1;
    sl_lane_init(&l->lane, 0, 1, &l->counters);
    l->spare = take(sl_input_bytes(SL_FRAME_BYTES));
    bool good = l->spare != NULL && create_engine(l, members) == 0;
    for (uint32_t i = 0; good && i < BENCH_BATCH; i++)
        good = (l->inputs[i] = take(sl_input_bytes(SL_FRAME_BYTES))) != NULL;
    if (good) {
        sl_engine_step(l->engine, BENCH_LIBRARY_NOW_NS, NULL);
        l->others = others_create();
        good = l->others != NULL && create_pool(l);
    }
    if (good)
        return 0;
    fprintf(stderr, "starling-bench: no memory for %u members\n", members);
    return -1;
}

void bench_library_destroy(struct bench_library *l)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++)
        free(l->inputs[i]);
    free(l->spare);
    free(l->others);
    if (l->pool != NULL)
        sl_pool_destroy(l->pool);
    free(l->arena);
    bench_members_destroy(&l->members);
}

/* ---- contents of the batches ---- */

static void write_start(struct bench_library *l, uint8_t *at, uint32_t sender)
{
    struct sl_header header;
    memset(&header, 0, sizeof(header));
    header.type = SL_FRAME_PING;
    header.cluster_id = l->members.cluster.id;
    header.sender_id = l->members.ids[sender];
    header.counter = 1;
    header.probe = ++l->probe;
    header.view_hash = sl_view_summary(sl_engine_view(l->engine))->view_hash;
    struct sl_probe_body body = {l->members.ids[0], header.sender_id,
                                 sl_engine_self_word(l->engine)};
    sl_header_write(at, &header);
    sl_probe_body_write(at, &body);
}

static uint32_t write_frame(struct bench_library *l, struct bench_batch_frame *f, uint32_t sender,
                            uint32_t records)
{
    uint32_t bytes = SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    write_start(l, f->bytes, sender);
    for (uint32_t i = 0; i < records; i++)
        bytes += bench_member_put_stale(&l->members, bench_member_draw(&l->members, &l->random),
                                        &l->random, f->bytes + bytes, sizeof(f->bytes) - bytes);
    return bytes;
}

static void prepare_frames(struct bench_library *l, uint32_t records)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++) {
        struct bench_batch_frame *f = &l->masters[i];
        uint32_t sender = bench_member_draw(&l->members, &l->random);
        f->length_bytes = write_frame(l, f, sender, records);
        f->from = bench_member_v4(sender);
    }
    memcpy(l->frames, l->masters, sizeof(l->frames));
}

static void prepare_claims(struct bench_library *l)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++) {
        uint32_t number = bench_member_draw(&l->members, &l->random);
        l->ids[i] = l->members.ids[number];
        l->words[i] = l->members.words[number];
        l->identities[i] = bench_member_identity(&l->members, number, l->names[i]);
    }
}

static void prepare_inputs(struct bench_library *l)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++) {
        struct sl_input *input = l->inputs[i];
        uint32_t number = bench_member_draw(&l->members, &l->random);
        memset(input, 0, sizeof(*input));
        input->received_ns = BENCH_LIBRARY_NOW_NS;
        input->header.type = SL_FRAME_GOSSIP;
        input->header.sender_id = l->members.ids[number];
        input->header.cluster_id = l->members.cluster.id;
        input->from = bench_member_v4(number);
        input->record_count = 1;
        input->records_bytes =
            (uint16_t)bench_member_put_novel(&l->members, number, input->records, SL_FRAME_BYTES);
    }
}

void bench_part_prepare(struct bench_library *l, enum bench_part part)
{
    if (part == BENCH_PART_PING || part == BENCH_PART_PING_RECORDS || part == BENCH_PART_DECODE)
        prepare_frames(l, part == BENCH_PART_PING ? 0 : BENCH_BATCH_RECORDS);
    else if (part == BENCH_PART_MERGE)
        prepare_inputs(l);
    else
        prepare_claims(l);
}

/* ---- the batches ---- */

static void run_pings(struct bench_library *l)
{
    struct sl_lane *lane = &l->lane;
    const struct sl_fast *fast = sl_engine_fast(l->engine);
    memset(&lane->meter, 0, sizeof(lane->meter)); /* all bytes fall into one second */
    for (uint32_t i = 0; i < BENCH_BATCH; i++) {
        struct bench_batch_frame *f = &l->frames[i];
        struct sl_frame_io io = {.bytes = f->bytes,
                                 .length_bytes = f->length_bytes,
                                 .room_bytes = sizeof(f->bytes),
                                 .from = f->from};
        l->sum +=
            sl_fast_frame(fast, lane, BENCH_LIBRARY_NOW_NS, &io, l->spare) == SL_VERDICT_ANSWER;
    }
}

static void run_decode(struct bench_library *l)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++) {
        const struct bench_batch_frame *f = &l->frames[i];
        struct sl_header header;
        struct sl_probe_body body;
        struct sl_record record;
        enum sl_wire_error error;
        if (sl_header_read(f->bytes, f->length_bytes, &header) != SL_WIRE_OK)
            continue;
        sl_probe_body_read(f->bytes, &body);
        struct sl_record_cursor cursor = {f->bytes + sl_frame_records_at(header.type),
                                          f->bytes + f->length_bytes};
        while (sl_record_next(&cursor, &record, &error))
            l->sum++;
    }
}

static void run_look_ups(struct bench_library *l)
{
    const struct sl_view *view = sl_engine_view(l->engine);
    for (uint32_t i = 0; i < BENCH_BATCH; i++)
        l->sum += sl_view_word(view, l->ids[i]);
}

static void run_questions(struct bench_library *l)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++)
        l->sum += sl_node_is_up(&l->node, l->ids[i]);
}

static void run_picks(struct bench_library *l)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++)
        l->sum += sl_pool_pick(l->pool, l->words[i])->number;
}

/* A packet loop reads the clock once for each burst, so that is part of the measurement. */
static void run_deadlines(struct bench_library *l)
{
    uint64_t now_ns = 0;
    for (uint32_t i = 0; i < BENCH_BATCH; i++) {
        if (i % BURST == 0)
            now_ns = sl_time_ns(CLOCK_BOOTTIME);
        l->sum += sl_owner_may_serve(l->deadlines[l->ids[i] % SL_OWNER_GROUPS_MAX], now_ns);
    }
}

static void run_merges(struct bench_library *l)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++)
        l->sum += sl_engine_step(l->engine, BENCH_LIBRARY_NOW_NS, l->inputs[i]).more;
}

static void run_encode(struct bench_library *l)
{
    for (uint32_t i = 0; i < BENCH_BATCH; i++) {
        struct bench_batch_frame *f = &l->frames[i];
        uint32_t bytes = SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
        write_start(l, f->bytes, 1);
        for (uint32_t r = 0; r < BENCH_BATCH_RECORDS; r++) {
            uint32_t claim = (i + r) % BENCH_BATCH;
            bytes += sl_record_write_alive(f->bytes + bytes, (uint32_t)sizeof(f->bytes) - bytes,
                                           l->ids[claim], l->words[claim], &l->identities[claim]);
        }
        l->sum += bytes;
    }
}

__attribute__((noinline)) void bench_part_run(struct bench_library *l, enum bench_part part)
{
    switch (part) {
    case BENCH_PART_PING:
    case BENCH_PART_PING_RECORDS:
        run_pings(l);
        break;
    case BENCH_PART_DECODE:
        run_decode(l);
        break;
    case BENCH_PART_LOOK_UP:
        run_look_ups(l);
        break;
    case BENCH_PART_UP:
        run_questions(l);
        break;
    case BENCH_PART_PICK:
        run_picks(l);
        break;
    case BENCH_PART_PASS:
        l->sum += others_run(l->others, BENCH_BATCH);
        break;
    case BENCH_PART_MERGE:
        run_merges(l);
        break;
    case BENCH_PART_ENCODE:
        run_encode(l);
        break;
    case BENCH_PART_MAY_SERVE:
        run_deadlines(l);
        break;
    case BENCH_PART_COUNT:
        break;
    }
}
