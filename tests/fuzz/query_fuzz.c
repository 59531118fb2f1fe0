/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes both sides of queries, and the message and credit records that share their frames, with
 * received records (through the fast path), commands, and clock advances.
 */
#include "lib/host/message.h"
#include "lib/host/query.h"
#include "lib/wire/record.h"
#include "tests/fuzz/driver.h"

/* See WIRE.md, "Messages" and "Queries". */
enum { AT_KIND = 1, AT_TO = 4, AT_GENERATION = 12, AT_NAME_BYTES = 19, HEAD_BYTES = 20 };
enum { AT_TYPE, AT_TIMEOUT = 4, AT_ID = 8, AT_TICKET = 16, QUERY_BYTES = 24 };
enum { DATA, CREDIT_REQUEST, CREDIT_GRANT, QUERY };

#define IDS 256 /* the input selects a query's ID with one byte */

struct run {
    struct driver driver;
    uint64_t ticket, credit_offset; /* the last ones that the node sent */
    struct sl_query query;
    struct sl_query_job job;
    uint64_t run_tickets[MEMBERS][IDS]; /* the ticket with which each query last ran */
};

static const char *const query_names[] = {"load", "uptime", "", "reboot"};

static void on_send(void *context, struct sl_buffer *buffer, uint32_t length, enum sl_class traffic,
                    const struct sl_endpoint *to, uint32_t count, uint64_t to_id)
{
    struct run *r = context;
    const uint8_t *at = buffer->bytes + SL_HEADER_BYTES, *end = buffer->bytes + length;
    (void)traffic;
    (void)to;
    if (buffer->bytes[SL_HEADER_TYPE_AT] != SL_FRAME_GOSSIP)
        return;
    for (; at < end && *at == SL_RECORD_MESSAGE; at += sl_be16_load(at + 2)) {
        const uint8_t *body = at + HEAD_BYTES + at[AT_NAME_BYTES];
        SL_ASSERT(count == 1 && sl_be64_load(at + AT_TO) == to_id);
        SL_ASSERT(body <= at + sl_be16_load(at + 2) && at + sl_be16_load(at + 2) <= end);
        if (at[AT_KIND] == CREDIT_REQUEST)
            r->credit_offset = sl_be64_load(body);
        else if (at[AT_KIND] == QUERY && body[AT_TYPE] == SL_QUERY_TICKET)
            r->ticket = sl_be64_load(body + AT_TICKET);
    }
}

/* Fill in the fields that a fuzzer cannot guess: the query's ID and its ticket. */
static void fix_up_query(const struct run *r, uint8_t *body)
{
    body[AT_TYPE] %= SL_QUERY_TYPES + 1;
    sl_be64_store(body + AT_ID,
                  body[AT_TYPE] == SL_QUERY_REQUEST ? body[AT_ID] : r->query.request.id);
    sl_be64_store(body + AT_TICKET, body[AT_TICKET] % 2 == 0 ? 0 : r->ticket);
}

/* Write a record with a valid head and a body from the input. Return its length. */
static uint32_t write_record(struct run *r, uint8_t *record)
{
    struct driver *d = &r->driver;
    const uint8_t how = (uint8_t)consume(1), kind = how % 8 < QUERY ? how % 8 : QUERY;
    const char *name = kind == QUERY ? query_names[how / 8 % SL_COUNT_OF(query_names)] : "";
    const uint32_t name_bytes = (uint32_t)strlen(name);
    const uint32_t usual_bytes = kind == QUERY ? QUERY_BYTES : 12;
    const uint32_t body_bytes = how < 192 ? usual_bytes : (uint32_t)consume(2) % 530;
    const uint32_t length = HEAD_BYTES + name_bytes + body_bytes;
    uint8_t *body = record + HEAD_BYTES + name_bytes;
    sl_be32_store(record, (uint32_t)SL_RECORD_MESSAGE << 24 | (uint32_t)kind << 16 | length);
    sl_be64_store(record + AT_TO, id_of(d, names[0]));
    sl_be64_store(record + AT_GENERATION, (uint64_t)GENERATION << 24 | name_bytes);
    memcpy(record + HEAD_BYTES, name, name_bytes);
    for (uint32_t i = 0; i < SL_MIN(body_bytes, usual_bytes); i++)
        body[i] = (uint8_t)consume(1);
    if (kind == QUERY)
        fix_up_query(r, body);
    else if (kind == CREDIT_GRANT)
        sl_be64_store(body, r->credit_offset - body[0]);
    return length;
}

/* Receive one or two records, with one byte damaged on request. */
static void receive_records(struct run *r, uint64_t how)
{
    struct driver *d = &r->driver;
    uint8_t records[SL_FRAME_BYTES] = {0};
    uint32_t bytes = write_record(r, records);
    if (how & 4)
        bytes += write_record(r, records + bytes);
    if (how >= 224) {
        const uint64_t at = consume(1) % bytes;
        records[at] = (uint8_t)consume(1);
    }
    receive(d, how % MEMBERS, SL_FRAME_GOSSIP, records, bytes);
}

static int run_command(struct run *r, typeof(&sl_query_poll) command, void *argument)
{
    return command(r->driver.engine, r->driver.now_ns, &argument, sizeof(argument));
}

/* The handler runs only for a listed name, and once for each request. */
static void start_job(struct run *r)
{
    if (run_command(r, sl_query_take_job, &r->job) != 0)
        return;
    const struct sl_query_message *m = &r->job.message;
    uint32_t member = 0;
    while (strcmp(names[member], r->job.sender) != 0)
        SL_ASSERT(++member < MEMBERS);
    SL_ASSERT(strcmp(m->name, "load") == 0 || strcmp(m->name, "uptime") == 0);
    SL_ASSERT(m->payload_bytes <= SL_QUERY_BYTES_MAX &&
              m->member_id == id_of(&r->driver, names[member]));
    if (m->id >= IDS)
        return;
    SL_ASSERT(r->run_tickets[member][m->id] != m->ticket);
    r->run_tickets[member][m->id] = m->ticket;
}

static int compare_targets(const void *a, const void *b)
{
    const struct sl_query_target *first = a, *second = b;
    return first->member_id < second->member_id ? -1 : 1;
}

/* Advance this node's query to all members, or begin a new one if it has ended. */
static void poll_query(struct run *r, uint64_t how)
{
    struct sl_query *q = &r->query;
    if (q->target_count == 0) {
        q->request =
            (struct sl_query_message){.timeout_ms = 1 + (uint32_t)how * 20, .name = "load"};
        q->deadline_ns = q->next_target = q->finished_count = 0;
        for (; q->target_count < MEMBERS; q->target_count++)
            q->targets[q->target_count] =
                (struct sl_query_target){.member_id = id_of(&r->driver, names[q->target_count])};
        qsort(q->targets, MEMBERS, sizeof(q->targets[0]), compare_targets);
    }
    const int status = run_command(r, sl_query_poll, q);
    SL_ASSERT(q->reply_count <= q->finished_count && q->finished_count <= MEMBERS);
    if (status == 0)
        q->target_count = 0;
}

static void send_messages(struct driver *d, uint64_t how)
{
    const struct sl_user_message message = {
        id_of(d, names[how % MEMBERS]), SL_MESSAGE_BYTES_MAX, {0}};
    for (uint64_t i = 0; i < how / MEMBERS; i++)
        (void)sl_message_send(d->engine, d->now_ns, &message, sizeof(message));
}

static void act(struct run *r, uint64_t what, uint64_t how)
{
    struct driver *d = &r->driver;
    if (what == 0)
        d->now_ns += how << consume(1) % 26;
    else if (what == 1)
        start_job(r);
    else if (what == 2)
        (void)run_command(r, sl_query_finish_job, &r->job);
    else if (what == 3)
        poll_query(r, how);
    else if (what == 4)
        send_messages(d, how);
    else
        receive_records(r, how);
    step(d, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct run *r = calloc(1, sizeof(*r));
    struct sl_queries *queries = calloc(1, sl_queries_bytes());
    SL_ASSERT(r != NULL && queries != NULL);
    struct driver *d = &r->driver;
    *d = (struct driver){0};
    set_input(data, size);
    create(d, on_send, NULL);
    sl_queries_attach(d->engine, queries, "load, uptime", NULL);
    d->now_ns += 2 * SL_SECOND_NS; /* a node refuses messages in its first second */
    step(d, NULL);
    while (has_input()) {
        const uint64_t what = consume(1) % 8, how = consume(1);
        act(r, what, how);
    }
    free(d->memory);
    free(queries);
    free(r);
    return 0;
}
