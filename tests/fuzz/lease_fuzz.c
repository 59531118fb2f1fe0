/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes a node that is both candidate and voter with lease and table frames (through the fast
 * path), commands, writes, and clock advances.
 */
#include "lib/failover/lease/address_probe.h"
#include "lib/failover/tables/table_state.h"
#include "lib/host/group_change.h"
#include "lib/host/ownership.h"
#include "lib/host/service.h"
#include "lib/wire/lease_record.h"
#include "tests/fuzz/driver.h"
#include "tests/fuzz/table_forgery.h"

#define LEASE_DURATION_NS 100000000ull

static const struct sl_group_config groups[] = {
    {.name = "one",
     .preempt_delay_ns = LEASE_DURATION_NS,
     .candidate_count = 3,
     .candidates = {{"merlin", 2}, {"kestrel", 1}, {"hobby", 3}},
     .address4 = {192, 0, 2, 100}},
    {.name = "any",
     .quorum = SL_QUORUM_OPTIONAL,
     .candidate_count = 3,
     .candidates = {{"merlin", 1}, {"saker", 1}, {"hobby", 1}},
     .address6 = {0xfd},
     .table = "sessions",
     .table_max_keys = TABLE_KEYS},
    {.name = "theirs", .candidate_count = 1, .candidates = {{"hobby", 1}}},
};

struct run {
    struct driver driver;
    struct sl_ask last_vote_request; /* the node's last ASK */
    uint8_t host_state;              /* what the host reports about the groups' addresses */
};

/* ---- the host ---- */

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
    if (buffer->bytes[SL_HEADER_TYPE_AT] == SL_FRAME_LOG)
        check_table_record(at, bytes);
    if (buffer->bytes[SL_HEADER_TYPE_AT] != SL_FRAME_GOSSIP || !sl_is_lease_record(at, bytes))
        return;
    SL_ASSERT(count == 1 && to_id != 0);
    SL_ASSERT(sl_ask_record_read(at, bytes, &r->last_vote_request) ||
              sl_grant_record_read(at, bytes, &grant) || sl_handover_read(at, bytes, &handover));
}

static uint64_t read_clock(void *context)
{
    return ((const struct driver *)context)->now_ns;
}

static bool is_confirmed(void *context, uint32_t group)
{
    return (((const struct run *)context)->host_state >> group & 1) == 0;
}

static void send_address_probe(void *context, uint32_t group, bool is_first)
{
    (void)context;
    (void)is_first;
    SL_ASSERT(group < 2);
}

static bool collect_address_answer(void *context, uint32_t group, struct sl_address_answer *out)
{
    const uint8_t state = ((const struct run *)context)->host_state;
    (void)group;
    *out = (struct sl_address_answer){.mac = state >> 2 & 3,
                                      .own_mac = 2,
                                      .echo = state & 16 ? SL_ADDRESS_ECHO_COMPLETE
                                                         : SL_ADDRESS_ECHO_MISSING};
    return (state & 32) == 0;
}

/* No reply from the voters may extend the deadline beyond 80% of the lease duration. */
static void set_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    const uint64_t now_ns = read_clock(context);
    SL_ASSERT(group < 2 && until_ns <= now_ns + LEASE_DURATION_NS / 5 * 4);
}

/* ---- input actions ---- */

/* The records are well formed, because a fuzzer cannot guess their IDs, hashes, and lengths. */
static void consume_group_ids(struct driver *d, struct sl_group_ids *ids)
{
    ids->count = (uint32_t)consume(1) % 4;
    for (uint32_t i = 0; i < ids->count; i++) {
        const uint32_t which = (uint32_t)consume(1);
        ids->all[i] = sl_group_id_from_config(&d->cluster, &groups[which % SL_COUNT_OF(groups)]);
        ids->all[i].name += which / 128; /* another name for the same addresses */
    }
}

static uint32_t write_ask(struct run *r, uint8_t *record)
{
    struct driver *d = &r->driver;
    const uint32_t how = (uint32_t)consume(1);
    struct sl_ask ask = r->last_vote_request;
    ask.voter_id = id_of(d, names[0]);
    ask.instance_id = 1 + how % 8;
    ask.version = (uint16_t)(ask.version + how / 64 % 3);
    ask.number = (uint32_t)consume(1);
    ask.lease_duration_ms = (uint16_t)(LEASE_DURATION_NS / SL_MILLISECOND_NS << how / 8 % 4);
    ask.wanted.bytes[0] = (uint8_t)consume(1);
    ask.term += how & 32 ? 1ull << ask.number % 64 : 0;
    ask.list_number = how & 4;
    ask.active_count = (uint8_t)(ask.number % 5);
    consume_group_ids(d, &ask.groups);
    return sl_ask_record_write(record, &ask);
}

static uint32_t write_grant(struct run *r, uint8_t *record)
{
    struct driver *d = &r->driver;
    const uint32_t how = (uint32_t)consume(1);
    struct sl_grant grant = {.instance_id = r->last_vote_request.instance_id,
                             .number = r->last_vote_request.number - how % 4,
                             .version = (uint16_t)(r->last_vote_request.version + how / 128),
                             .holder_count = how / 4 % 4,
                             .role_count = how / 16 % 4};
    grant.flags = (uint8_t)consume(1) & (SL_GRANT_NO_VOTE | SL_GRANT_SAME_LIST | SL_GRANT_AWAY);
    grant.granted.bytes[0] = (uint8_t)consume(1);
    grant.prior_term = (1ull << grant.granted.bytes[0] % 64) - 1;
    for (uint32_t i = 0; i < grant.role_count; i++) {
        const uint32_t bits = (uint32_t)consume(1);
        grant.standings[i] =
            (struct sl_standing){bits & 7, bits >> 4 & 7, bits >> 7 & 1, bits >> 3 & 1};
    }
    for (uint32_t i = 0; i < grant.holder_count; i++) {
        const uint64_t member = consume(1) % (MEMBERS + 1);
        grant.holders[i].id = member < MEMBERS ? id_of(d, names[member]) : 0;
        grant.holders[i].left_ms = (uint16_t)consume(1);
        grant.holders[i].groups.bytes[0] = (uint8_t)consume(1);
    }
    const struct sl_table *table = sl_ownership_table(d->engine, 1);
    if (how & 64)
        grant.copies[grant.copy_count++] =
            (struct sl_copy_report){(uint8_t)(2 + how % 2), (uint8_t)(1 + how / 2 % 3),
                                    consume_dot(d->engine, table), consume(1)};
    return sl_grant_record_write(record, &grant);
}

static uint32_t write_handover(struct run *r, uint8_t *record)
{
    struct driver *d = &r->driver;
    struct sl_handover handover = {.candidate_id = id_of(d, names[0]), .step = consume(1) % 8};
    consume_group_ids(d, &handover.groups);
    return sl_handover_write(record, &handover);
}

/* Receive a record, on request with one byte damaged or another length. */
static void receive_record(struct run *r, uint64_t how)
{
    static uint32_t (*const writers[])(struct run *, uint8_t *) = {write_ask, write_grant,
                                                                   write_grant, write_handover};
    struct driver *d = &r->driver;
    uint8_t record[SL_FRAME_BYTES] = {0};
    uint32_t bytes = writers[how / MEMBERS % SL_COUNT_OF(writers)](r, record);
    if (how >= 240) {
        bytes = 4 + (uint32_t)consume(2) % 1000;
        sl_be16_store(record + 2, (uint16_t)bytes);
    }
    if (how >= 208) {
        const uint64_t at = consume(1) % bytes;
        record[at] = (uint8_t)consume(1);
    }
    receive(d, how % MEMBERS, SL_FRAME_GOSSIP, record, bytes);
}

/* Write a key, or receive a record from another candidate of the table, perhaps a damaged one. */
static void use_table(struct driver *d, uint64_t how)
{
    const struct sl_table *table = sl_ownership_table(d->engine, 1);
    const uint32_t candidate = how & 4 ? 1 : 2;
    uint8_t record[SL_FRAME_BYTES] = {0};
    if (how % 4 == 0) {
        write_table_key(d->engine, d->now_ns, table);
        return;
    }
    const uint32_t bytes = how % 4 == 1
                               ? write_report(d->engine, table, &table->peers[candidate], record)
                               : write_data(d->engine, table, record);
    if (how >= 224) {
        const uint64_t at = consume(1) % bytes;
        record[at] = (uint8_t)consume(1);
    }
    receive(d, MEMBERS - candidate, SL_FRAME_LOG, record, bytes);
}

static void command(struct run *r, uint64_t which)
{
    struct driver *d = &r->driver;
    const uint32_t number = (uint32_t)consume(1);
    const struct sl_owner_blocker blocker = {number % 4, number / 8, number / 4 % 2};
    const struct sl_service_command service = {
        .service = number % 2 ? SL_SERVICE_DRAINING : SL_SERVICE_SERVING, .guard = number / 2 % 3};
    struct sl_owner_move move = {.group = number % 4};
    struct sl_failover_voters list = {.version = r->last_vote_request.version + 1u};
    strcpy(move.to, names[number / 4 % MEMBERS]);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        if (number >> i & 1)
            strcpy(list.names[list.count++], names[(i + number / 16) % MEMBERS]);
    }
    if (which < 48)
        (void)sl_ownership_set_blocker(d->engine, d->now_ns, &blocker, sizeof(blocker));
    else if (which < 96)
        (void)sl_ownership_move(d->engine, d->now_ns, &move, sizeof(move));
    else if (which < 128)
        r->host_state = (uint8_t)number;
    else if (which < 176)
        (void)sl_service_announce(d->engine, d->now_ns, &service, sizeof(service));
    else if (which < 208)
        (void)sl_ownership_propose_voters(d->engine, d->now_ns, &list, sizeof(list));
    else if (which < 240)
        (void)sl_ownership_set_voters(d->engine, d->now_ns, &list, sizeof(list));
    else if (which < 250)
        (void)sl_ownership_report_snapshot(d->engine, d->now_ns, NULL, 0);
    else
        (void)sl_engine_leave(d->engine, d->now_ns);
}

static void add_alias(const struct driver *d)
{
    static struct sl_group_change change = {
        .count = SL_COUNT_OF(groups),
        .extras[0] = {.alias_count = 1, .aliases[0].address4 = {192, 0, 2, 101}}};
    memcpy(change.groups, groups, sizeof(groups));
    SL_ASSERT(sl_ownership_set_groups(d->engine, d->now_ns, &change) == 0);
}

/* Enable the features that depend on the host. */
static void configure(struct run *r, uint64_t features)
{
    struct sl_engine *engine = r->driver.engine;
    const struct sl_address_prober prober = {r, send_address_probe, collect_address_answer};
    if (features & 1)
        sl_ownership_require_confirmation(engine, is_confirmed);
    if (features & 2)
        sl_ownership_set_prober(engine, 1, prober);
    if (features & 4)
        add_alias(&r->driver);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct run r = {0};
    struct driver *d = &r.driver;
    const struct sl_failover_config failover = {.lease_duration_ns = LEASE_DURATION_NS,
                                                .voters = {1, 3, {"merlin", "kestrel", "hobby"}},
                                                .groups = groups,
                                                .group_count = 3,
                                                .context = &r,
                                                .read_clock = read_clock,
                                                .set_deadline = set_deadline};
    set_input(data, size);
    create(d, on_send, &failover);
    configure(&r, consume(1));
    step(d, NULL);
    d->now_ns += SL_FAILOVER_LEASE_NS_MAX;
    step(d, NULL);
    while (has_input()) {
        const uint64_t what = consume(1) % 8, how = consume(1);
        if (what == 0)
            command(&r, how);
        else if (what == 1)
            d->now_ns += how << consume(1) % 26;
        else if (what <= 4)
            receive_record(&r, how);
        else
            use_table(d, how);
        step(d, NULL);
        check_table(sl_ownership_table(d->engine, 1));
    }
    free(d->memory);
    return 0;
}
