/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Both sides of a query. Engine thread only.
 *
 * A request runs the handler only if it has a ticket, which is its deadline on the responder's
 * clock. The requester never changes the ticket, and the responder remembers the request until that
 * deadline, so a copy is either recognized or expired. The clock has a random origin, so a restart
 * invalidates all tickets.
 */
#include "lib/host/query.h"

#include <errno.h>
#include <stdlib.h>

#include "lib/base/cpu_budget.h"
#include "lib/engine/engine_state.h"
#include "lib/gossip/feed/broadcast.h"

enum { AT_TYPE, AT_STATUS, AT_FLAGS, AT_TIMEOUT = 4, AT_ID = 8, AT_TICKET = 16, HEAD_BYTES = 24 };
#define FLAG_TRUNCATED 1

#define RETRY_NS (100 * SL_MILLISECOND_NS) /* allows 50 tries within the default timeout */
#define INBOX_BITS \
    15 /* 256 KB, or about 400 replies. Retries recover those that are overwritten. */

/* One member may have this many entries in the cache. */
#define MEMBER_ENTRIES_MAX (SL_QUERY_CACHE_MAX / 2)

/*
 * The cost of a reply in `inbox_budget`. It limits one member to 6,250 replies per second, about
 * half of what a query reads from the inbox.
 */
#define REPLY_COST_NS (40 * SL_MICROSECOND_NS)

struct entry {
    enum { WAITING, RUNNING, FINISHED } state;
    uint64_t deadline_ns; /* after which the entry is free */
    struct sl_query_job job;
};

struct sl_queries {
    const char *names;
    struct sl_wake *wake;
    bool may_have_job; /* also read by other threads */
    uint64_t clock_origin, job_count;
    uint64_t served_id; /* the member whose job started last */
    struct sl_cpu_budget inbox_budget;
    struct sl_broadcast
        *inbox; /* replies, so that the engine needs no list of this node's queries */
    struct entry cache[SL_QUERY_CACHE_MAX];
};

size_t sl_queries_bytes(void)
{
    return sizeof(struct sl_queries) + sl_broadcast_bytes(INBOX_BITS);
}

void sl_queries_attach(struct sl_engine *e, struct sl_queries *queries, const char *names,
                       struct sl_wake *wake)
{
    queries->names = names;
    queries->wake = wake;
    queries->clock_origin = sl_random_next(&e->random);
    queries->inbox = sl_broadcast_init(queries + 1, INBOX_BITS, NULL);
    e->messages->queries = queries;
}

/* Set the time, and return the structure that a command's argument points to. */
static void *begin_command(struct sl_engine *e, uint64_t now_ns, const void *pointer,
                           uint32_t bytes)
{
    SL_ASSERT(bytes == sizeof(void *) && now_ns >= e->now_ns);
    e->now_ns = now_ns;
    return *(void *const *)pointer;
}

static bool send_message(struct sl_engine *e, const struct sl_query_message *m)
{
    struct sl_user_message out = {.to_id = m->member_id,
                                  .payload_bytes = (uint16_t)(HEAD_BYTES + m->payload_bytes)};
    out.payload[AT_TYPE] = m->type;
    out.payload[AT_STATUS] = m->exit_status;
    out.payload[AT_FLAGS] = m->is_truncated ? FLAG_TRUNCATED : 0;
    sl_be32_store(out.payload + AT_TIMEOUT, m->timeout_ms);
    sl_be64_store(out.payload + AT_ID, m->id);
    sl_be64_store(out.payload + AT_TICKET, m->ticket);
    memcpy(out.payload + HEAD_BYTES, m->payload, m->payload_bytes);
    return sl_message_send_query(e, m->name, &out);
}

/* ---- Responder ---- */

/* A reply beyond the requester's share is dropped, and its next retry draws it again. */
static void send_reply(struct sl_engine *e, const struct sl_query_message *m)
{
    const struct sl_cpu_account account = {&e->messages->reply_budget, 100, m->member_id};
    const uint32_t bytes = SL_HEADER_BYTES + HEAD_BYTES + m->payload_bytes;
    if (sl_cpu_sender_wait_ns(account, e->now_ns, 0) == 0 && send_message(e, m))
        sl_cpu_charge(account, e->now_ns, sl_message_cost_ns(&e->fast, bytes));
}

static void send_empty_reply(struct sl_engine *e, const struct sl_query_message *request,
                             uint8_t type, uint64_t ticket)
{
    send_reply(e,
               &(struct sl_query_message){request->member_id, request->id, ticket, .type = type});
}

/* Return the request's entry, or else a free one if its sender may have another, or else NULL. */
static struct entry *find_entry(const struct sl_engine *e, const struct sl_query_message *request)
{
    struct entry *unused = NULL;
    uint32_t own_count = 0;
    for (uint32_t i = 0; i < SL_QUERY_CACHE_MAX; i++) {
        struct entry *entry = &e->messages->queries->cache[i];
        if (entry->deadline_ns <= e->now_ns) {
            unused = entry;
        } else if (entry->job.message.member_id == request->member_id) {
            if (entry->job.message.id == request->id)
                return entry;
            own_count++;
        }
    }
    return own_count < MEMBER_ENTRIES_MAX ? unused : NULL;
}

static void handle_request(struct sl_engine *e, uint32_t slot, const struct sl_query_message *m)
{
    struct sl_queries *queries = e->messages->queries;
    if (queries == NULL || !sl_query_is_listed(queries->names, m->name))
        return send_empty_reply(e, m, SL_QUERY_NO_HANDLER, 0);
    const uint64_t clock_ns = queries->clock_origin + e->now_ns, left_ns = m->ticket - clock_ns;
    if (m->ticket == 0)
        return send_empty_reply(e, m, SL_QUERY_TICKET,
                                clock_ns + m->timeout_ms * SL_MILLISECOND_NS);
    if (left_ns == 0 || left_ns > SL_QUERY_TIMEOUT_MS_MAX * SL_MILLISECOND_NS)
        return send_empty_reply(e, m, SL_QUERY_INTERRUPTED, 0);
    struct entry *entry = find_entry(e, m);
    if (entry == NULL)
        return send_empty_reply(e, m, SL_QUERY_BUSY, 0);
    if (entry->deadline_ns <= e->now_ns) {
        const struct sl_cold *sender = sl_view_cold_record(e->view, slot);
        *entry = (struct entry){WAITING, e->now_ns + left_ns, {++queries->job_count, "", *m}};
        memcpy(entry->job.sender, sender->text, sender->name_bytes);
        __atomic_store_n(&queries->may_have_job, true, __ATOMIC_RELAXED);
        sl_wake_signal(queries->wake);
    } else if (entry->state == FINISHED) {
        send_reply(e, &entry->job.message);
    }
}

static void finish_entry(struct sl_engine *e, struct entry *entry, struct sl_query_message reply)
{
    reply.member_id = entry->job.message.member_id;
    reply.id = entry->job.message.id;
    entry->job.message = reply;
    entry->state = FINISHED;
    send_reply(e, &reply);
}

bool sl_queries_may_have_job(const struct sl_queries *queries)
{
    return __atomic_load_n(&queries->may_have_job, __ATOMIC_RELAXED);
}

/* Jobs run in order, except that a member does not get two turns in a row while others wait. */
static bool runs_before(const struct sl_queries *queries, const struct sl_query_job *a,
                        const struct sl_query_job *b)
{
    const bool had_turn = a->message.member_id == queries->served_id;
    if (had_turn != (b->message.member_id == queries->served_id))
        return !had_turn;
    return a->number < b->number;
}

int sl_query_take_job(struct sl_engine *e, uint64_t now_ns, const void *pointer, uint32_t bytes)
{
    struct sl_query_job *job = begin_command(e, now_ns, pointer, bytes);
    struct sl_queries *queries = e->messages->queries;
    struct entry *next = NULL;
    for (uint32_t i = 0; i < SL_QUERY_CACHE_MAX; i++) {
        struct entry *entry = &queries->cache[i];
        if (entry->deadline_ns <= now_ns || entry->state == FINISHED)
            continue;
        /* A member can lose its rights while its queries wait for the handler. */
        if (entry->state == RUNNING || sl_engine_id_is_excluded(e, entry->job.message.member_id))
            finish_entry(e, entry, (struct sl_query_message){.type = SL_QUERY_INTERRUPTED});
        else if (next == NULL || runs_before(queries, &entry->job, &next->job))
            next = entry;
    }
    __atomic_store_n(&queries->may_have_job, next != NULL, __ATOMIC_RELAXED);
    if (next == NULL)
        return -EAGAIN;
    next->state = RUNNING;
    queries->served_id = next->job.message.member_id;
    *job = next->job;
    return 0;
}

int sl_query_finish_job(struct sl_engine *e, uint64_t now_ns, const void *pointer, uint32_t bytes)
{
    struct sl_query_job *job = begin_command(e, now_ns, pointer, bytes);
    job->message.type = SL_QUERY_DONE;
    for (uint32_t i = 0; i < SL_QUERY_CACHE_MAX; i++) {
        struct entry *entry = &e->messages->queries->cache[i];
        if (entry->state == RUNNING && entry->job.number == job->number)
            finish_entry(e, entry, job->message);
    }
    return 0;
}

static void add_to_inbox(struct sl_engine *e, const struct sl_query_message *reply)
{
    struct sl_queries *queries = e->messages->queries;
    const struct sl_cpu_account account = {&queries->inbox_budget, 100, reply->member_id};
    if (sl_work_try_charge_cpu(e, account, REPLY_COST_NS))
        sl_broadcast_add(queries->inbox, reply, sizeof(*reply));
}

void sl_query_receive(struct sl_engine *e, uint32_t slot, const void *name, uint32_t name_bytes,
                      const uint8_t *body, uint32_t bytes)
{
    if (bytes < HEAD_BYTES || bytes > HEAD_BYTES + SL_QUERY_BYTES_MAX ||
        body[AT_TYPE] >= SL_QUERY_TYPES)
        return sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
    struct sl_query_message m = {
        .member_id = sl_view_slot_id(e->view, slot),
        .id = sl_be64_load(body + AT_ID),
        .ticket = sl_be64_load(body + AT_TICKET),
        .timeout_ms = SL_MIN(sl_be32_load(body + AT_TIMEOUT), (uint32_t)SL_QUERY_TIMEOUT_MS_MAX),
        .type = body[AT_TYPE],
        .exit_status = body[AT_STATUS],
        .is_truncated = (body[AT_FLAGS] & FLAG_TRUNCATED) != 0,
        .payload_bytes = (uint16_t)(bytes - HEAD_BYTES),
    };
    memcpy(m.name, name, name_bytes);
    memcpy(m.payload, body + HEAD_BYTES, m.payload_bytes);
    if (m.type == SL_QUERY_REQUEST)
        handle_request(e, slot, &m);
    else if (e->messages->queries != NULL)
        add_to_inbox(e, &m);
}

/* ---- Requester ---- */

static int compare_with_target(const void *id, const void *target)
{
    const uint64_t a = *(const uint64_t *)id,
                   b = ((const struct sl_query_target *)target)->member_id;
    return (a > b) - (a < b);
}

struct sl_query_target *sl_query_find_target(struct sl_query *q, uint64_t member_id)
{
    return bsearch(&member_id, q->targets, q->target_count, sizeof(q->targets[0]),
                   compare_with_target);
}

static void handle_reply(struct sl_query *q, const struct sl_query_message *m)
{
    struct sl_query_target *target = sl_query_find_target(q, m->member_id);
    if (m->id != q->request.id || target == NULL || target->last_reply >= SL_QUERY_DONE)
        return;
    target->last_reply = m->type;
    if (m->type >= SL_QUERY_DONE) {
        q->replies[q->reply_count++] = *m;
        q->finished_count++;
    } else if (m->type == SL_QUERY_TICKET && target->ticket == 0) {
        target->ticket = m->ticket;
        target->retry_ns = 0;
    }
}

/* Serve the targets round-robin, so that the bandwidth limit starves none of them. */
static void send_requests(struct sl_engine *e, struct sl_query *q)
{
    q->request.timeout_ms =
        (uint32_t)((q->deadline_ns - e->now_ns + SL_MILLISECOND_NS - 1) / SL_MILLISECOND_NS);
    for (uint32_t i = 0, sent = 0; i < q->target_count && sent < SL_QUERY_BATCH; i++) {
        struct sl_query_target *target = &q->targets[q->next_target];
        if (target->last_reply < SL_QUERY_DONE && target->retry_ns <= e->now_ns) {
            q->request.member_id = target->member_id;
            q->request.ticket = target->ticket;
            if (!send_message(e, &q->request))
                return;
            target->retry_ns = e->now_ns + RETRY_NS;
            sent++;
        }
        q->next_target = (q->next_target + 1) % q->target_count;
    }
}

int sl_query_poll(struct sl_engine *e, uint64_t now_ns, const void *pointer, uint32_t bytes)
{
    struct sl_query *q = begin_command(e, now_ns, pointer, bytes);
    const struct sl_broadcast *inbox = e->messages->queries->inbox;
    struct sl_query_message m;
    if (q->deadline_ns == 0) {
        q->deadline_ns = now_ns + q->request.timeout_ms * SL_MILLISECOND_NS;
        q->request.id = sl_random_next(&e->random);
        q->inbox_position = inbox->next;
    }
    struct sl_event_cursor cursor = {.position = q->inbox_position};
    q->reply_count = 0;
    while (q->reply_count < SL_QUERY_BATCH && sl_broadcast_read(inbox, &cursor, &m) > 0)
        handle_reply(q, &m);
    q->inbox_position = cursor.position;
    if (q->finished_count == q->target_count)
        return 0;
    if (now_ns >= q->deadline_ns)
        return q->reply_count == SL_QUERY_BATCH ? -EAGAIN : 0;
    send_requests(e, q);
    return -EAGAIN;
}
