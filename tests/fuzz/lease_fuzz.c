/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes a node that is both candidate and voter with lease frames (through the fast path),
 * commands and clock advances.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/api/engine.h"
#include "lib/api/fast.h"
#include "lib/api/macros.h"
#include "lib/api/profile.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/engine/preload.h"
#include "lib/modules/lease/lease_record.h"
#include "lib/wire/input.h"
#include "tests/fuzz/fuzz.h"

#define MEMBERS           4
#define STEPS_MAX         100 /* consecutive steps that report more work */
#define LEASE_DURATION_NS 100000000ull
#define GENERATION        1735689600

static const char *const names[MEMBERS] = {"merlin", "kestrel", "hobby", "saker"};
static const struct sl_owner_group groups[] = {
    {.name = "one",
     .preempt_delay_ns = LEASE_DURATION_NS,
     .candidate_count = 3,
     .candidates = {{"merlin", 2}, {"kestrel", 1}, {"hobby", 3}},
     .address4 = {192, 0, 2, 100}},
    {.name = "any",
     .quorum = SL_QUORUM_OPTIONAL,
     .candidate_count = 2,
     .candidates = {{"merlin", 1}, {"saker", 1}},
     .address6 = {0xfd}},
    {.name = "theirs", .candidate_count = 1, .candidates = {{"hobby", 1}}},
};

struct run {
    const uint8_t *at, *end;
    struct sl_engine *engine;
    struct sl_cluster cluster;
    struct sl_counters counters;
    struct sl_lane lane;
    struct sl_ask last_vote_request; /* the node's last ASK */
    uint64_t now_ns;
    uint8_t lent[SL_FRAME_BYTES];
};

static uint64_t consume(struct run *r, size_t bytes)
{
    uint64_t value = 0;
    for (; bytes > 0 && r->at < r->end; bytes--)
        value = value << 8 | *r->at++;
    return value;
}

static uint64_t id_of(const struct run *r, const char *name)
{
    return sl_member_id(&r->cluster, name, strlen(name));
}

static struct sl_endpoint address_of(uint64_t number)
{
    const uint8_t v4[4] = {192, 0, 2, (uint8_t)(1 + number)};
    return sl_endpoint_v4(v4, SL_UDP_PORT);
}

/* ---- the host ---- */

static bool alloc_buffer(void *context, struct sl_buffer *buffer)
{
    struct run *r = context;
    *buffer = (struct sl_buffer){r->lent, sizeof(r->lent), NULL, 0};
    return true;
}

static void on_send(void *context, struct sl_buffer *buffer, uint32_t length, enum sl_class traffic,
                    const struct sl_endpoint *to, uint32_t count, uint64_t to_id)
{
    struct run *r = context;
    const uint8_t *at = buffer->bytes + SL_HEADER_BYTES;
    const uint32_t bytes = length - SL_HEADER_BYTES;
    struct sl_grant grant;
    struct sl_handover handover;
    (void)traffic;
    (void)to;
    if (buffer->bytes[SL_HEADER_TYPE_AT] != SL_FRAME_GOSSIP || !sl_is_lease_record(at, bytes))
        return;
    SL_ASSERT(count == 1 && to_id != 0);
    SL_ASSERT(sl_ask_record_read(at, bytes, &r->last_vote_request) ||
              sl_grant_record_read(at, bytes, &grant) || sl_handover_read(at, bytes, &handover));
}

static void on_event(void *context, const struct sl_event *event)
{
    (void)context;
    SL_ASSERT(event->type < SL_EVENT_COUNT);
}

static void retire(void *context, struct sl_retire_ticket *ticket)
{
    (void)context;
    sl_retire_done(ticket);
}

static uint64_t read_clock(void *context)
{
    return ((const struct run *)context)->now_ns;
}

/* No reply from the voters may extend the deadline beyond 80% of the lease duration. */
static void set_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    const uint64_t now_ns = read_clock(context);
    SL_ASSERT(group < 2 && until_ns <= now_ns + LEASE_DURATION_NS / 5 * 4);
}

/* ---- input actions ---- */

static void step(struct run *r, const struct sl_input *input)
{
    struct sl_step done = sl_engine_step(r->engine, r->now_ns, input);
    for (int i = 0; done.more; i++) {
        SL_ASSERT(i < STEPS_MAX);
        done = sl_engine_step(r->engine, r->now_ns, NULL);
    }
}

/*
 * Fills in the fields that a fuzzer cannot guess: the receiver, instance ID, request number, voter
 * list hash and group ID.
 */
static void fix_up_record(struct run *r, uint8_t *record, uint32_t bytes)
{
    if (record[0] == SL_RECORD_GRANT && bytes >= SL_GRANT_BYTES) {
        sl_be64_store(record + 4, r->last_vote_request.instance_id);
        sl_be32_store(record + 12, r->last_vote_request.number - record[15]);
        for (uint32_t at = SL_GRANT_BYTES; at + 8 <= bytes; at += SL_HOLDER_BYTES)
            sl_be64_store(record + at, id_of(r, names[record[at] % MEMBERS]));
    } else if (record[0] == SL_RECORD_ASK && bytes >= SL_ASK_BYTES) {
        sl_be64_store(record + 28, r->last_vote_request.voters_hash);
    }
    if (record[0] != SL_RECORD_GRANT && bytes >= 12)
        sl_be64_store(record + 4, id_of(r, names[0]));
    if (record[0] == SL_RECORD_GRANT || bytes <= SL_GROUP_ID_BYTES)
        return;
    const uint8_t last = record[bytes - 1];
    const struct sl_group_id id = sl_group_id_from_config(&r->cluster, &groups[last % 3]);
    sl_be32_store(record + bytes - 12, id.name + last / 64); /* or another name for its addresses */
    sl_be32_store(record + bytes - 8, id.v4);
    sl_be32_store(record + bytes - 4, id.v6);
}

/* The frame has the exact size, so that AddressSanitizer sees every byte read past its end. */
static void receive(struct run *r, uint64_t how)
{
    const uint64_t sender = how % MEMBERS, wanted = 4 + consume(r, 2) % 1000;
    const uint32_t length = SL_HEADER_BYTES + (uint32_t)wanted;
    uint8_t *frame = calloc(1, length), *record = frame + SL_HEADER_BYTES;
    struct sl_input *input = malloc(sl_input_bytes(SL_FRAME_BYTES));
    const struct sl_header header = {.type = SL_FRAME_GOSSIP,
                                     .cluster_id = r->cluster.id,
                                     .sender_id = id_of(r, names[sender]),
                                     .counter = 1};
    SL_ASSERT(frame != NULL && input != NULL);
    sl_header_write(frame, &header);
    for (uint32_t i = 0; i < wanted; i++)
        record[i] = (uint8_t)consume(r, 1);
    if (how / MEMBERS % 4 != 0) {
        sl_be16_store(record + 2, (uint16_t)wanted);
        fix_up_record(r, record, (uint32_t)wanted);
    }
    struct sl_frame_io io = {.bytes = frame,
                             .length_bytes = length,
                             .capacity_bytes = length,
                             .from = address_of(sender)};
    (void)sl_fast_process_frame(sl_engine_fast_path_state(r->engine), &r->lane, r->now_ns, &io,
                                input);
    step(r, io.to_engine ? input : NULL);
    free(input);
    free(frame);
}

static void command(struct run *r, uint64_t which)
{
    const uint32_t number = (uint32_t)consume(r, 1);
    const struct sl_owner_blocker blocker = {number % 4, number / 8, number / 4 % 2};
    struct sl_owner_move move = {.group = number % 4};
    struct sl_owner_voters list = {.version = r->last_vote_request.version + 1u};
    strcpy(move.to, names[number / 4 % MEMBERS]);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        if (number >> i & 1)
            strcpy(list.names[list.count++], names[(i + number / 16) % MEMBERS]);
    }
    if (which < 64)
        (void)sl_ownership_set_blocker(r->engine, r->now_ns, &blocker, sizeof(blocker));
    else if (which < 128)
        (void)sl_ownership_move(r->engine, r->now_ns, &move, sizeof(move));
    else if (which < 240)
        (void)sl_ownership_set_voters(r->engine, r->now_ns, &list, sizeof(list));
    else if (which < 250)
        (void)sl_ownership_report_snapshot(r->engine, r->now_ns, NULL, 0);
    else
        (void)sl_engine_leave(r->engine, r->now_ns);
    step(r, NULL);
}

static void *create(struct run *r, const struct sl_ownership_config *ownership)
{
    const struct sl_host host = {.context = r,
                                 .alloc_buffer = alloc_buffer,
                                 .send = on_send,
                                 .event = on_event,
                                 .retire = retire};
    struct sl_config config;
    SL_ASSERT(sl_profile_load(&config, "lan") == 0);
    strcpy(config.cluster_name, "murmuration");
    strcpy(config.name, names[0]);
    config.v4 = address_of(0);
    config.max_members = config.max_rumors = config.max_suspicions = 16;
    config.kv_max_keys = config.max_events = 0;
    config.ownership = ownership;
    struct sl_arena arena = {.size_bytes = sl_engine_arena_bytes(&config, NULL)};
    arena.base = aligned_alloc(SL_CACHE_LINE, arena.size_bytes);
    SL_ASSERT(arena.base != NULL);
    memset(arena.base, 0, arena.size_bytes);
    r->cluster = sl_cluster_from_name(config.cluster_name);
    r->engine = sl_engine_create(&arena, &config, NULL, &host, (struct sl_hash_key){1, 0},
                                 GENERATION, r->now_ns);
    SL_ASSERT(r->engine != NULL);
    sl_lane_init(&r->lane, 0, 1, &r->counters);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        const struct sl_identity identity = {.v4 = address_of(i),
                                             .name = names[i],
                                             .zone = "",
                                             .name_bytes = (uint8_t)strlen(names[i])};
        const struct sl_preload_member member = {id_of(r, names[i]), sl_engine_self_word(r->engine),
                                                 &identity};
        SL_ASSERT(sl_engine_preload(r->engine, &member, 1) == 0);
    }
    return arena.base;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct run r = {.at = data, .end = data + size, .now_ns = SL_SECOND_NS};
    const struct sl_ownership_config ownership = {.lease_duration_ns = LEASE_DURATION_NS,
                                                  .voters = {1, 3, {"merlin", "kestrel", "hobby"}},
                                                  .groups = groups,
                                                  .group_count = 3,
                                                  .context = &r,
                                                  .read_clock = read_clock,
                                                  .set_deadline = set_deadline};
    void *memory = create(&r, &ownership);
    step(&r, NULL);
    r.now_ns += SL_OWNER_LEASE_NS_MAX;
    step(&r, NULL);
    while (r.at < r.end) {
        const uint64_t what = consume(&r, 1) % 4, how = consume(&r, 1);
        if (what == 0) {
            command(&r, how);
        } else if (what == 1) {
            r.now_ns += how << consume(&r, 1) % 26;
            step(&r, NULL);
        } else {
            receive(&r, how);
        }
    }
    free(memory);
    return 0;
}
