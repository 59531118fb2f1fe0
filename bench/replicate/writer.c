/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/replicate/writer.h"

#include <err.h>
#include <pthread.h>
#include <stdlib.h>

#include "bench/prng.h"
#include "lib/starling/members.h"

/* Time after the end of a trial at which a writer that is behind schedule gives up. */
#define OVERTIME_NS SL_SECOND_NS

/* Writes that have been generated. Those from `next` on have not been accepted yet. */
struct burst {
    struct bench_update_key keys[BENCH_REPLICA_BURST];
    struct bench_update values[BENCH_REPLICA_BURST];
    struct sl_write writes[BENCH_REPLICA_BURST];
    unsigned next, count;
};

/* The open sessions. No key is used twice. */
struct sessions {
    uint64_t *key_indexes; /* one for each of the writer's keys */
    uint64_t opened;
    uint32_t victims[BENCH_REPLICA_BURST]; /* positions that are chosen early, to prefetch them */
};

/* State of the thread that writes: worker 0, or a producer with a write queue. */
struct load {
    struct bench_request request;
    uint32_t peer;
    uint32_t keys;           /* this writer's share */
    uint64_t table_id, term; /* 0 without a table */
    uint64_t start_ns, end_ns;
    uint64_t planned, accepted, rejected; /* writes of this request */
    uint64_t first_serial;                /* accepted writes of earlier requests */
    uint64_t producer_idle_ns;
    struct sl_prng random;
    struct sessions sessions;
    struct burst burst;
} __rte_cache_aligned;

struct writer {
    struct bench_replica *replica;
    struct sl_write_queue *queue;
    struct bench_usage usage_start;
    struct bench_request request; /* the latest one */
    uint64_t consumed_serial;     /* written by worker 0, read by the producer */
    bool producer_is_done;        /* written by the producer, read by worker 0 */
    struct load load;
};

static void handle_changes(void *context, const struct sl_change *changes, unsigned count)
{
    struct writer *writer = context;
    for (const struct sl_change *change = changes; change < changes + count; change++) {
        uint64_t serials[BENCH_PEERS_MAX] = {0};
        if (bench_change_read(change, BENCH_PROGRESS_KEY, serials,
                              writer->request.writers * sizeof(serials[0])))
            __atomic_store_n(&writer->consumed_serial, serials[writer->replica->peer],
                             __ATOMIC_RELAXED);
        bench_replica_read_reply(writer->replica, change);
        bench_change_read(change, BENCH_REQUEST_KEY, &writer->request, sizeof(writer->request));
    }
}

static uint64_t last_serial(const struct load *load)
{
    return load->first_serial + load->accepted;
}

/* Return this peer's part of `total` things that are dealt to the writers in turn. */
static uint64_t share_of(const struct load *load, uint64_t total)
{
    const uint32_t writers = load->request.writers;
    return load->peer < writers ? total / writers + (load->peer < total % writers) : 0;
}

/* Return when a write of an open loop is due. The writers take turns on one schedule. */
static uint64_t scheduled_ns(const struct load *load, uint64_t write)
{
    const uint64_t position = write * load->request.writers + load->peer;
    return load->start_ns + (uint64_t)((double)position * (1e9 / load->request.rate));
}

/*
 * A trial has at least one write, even if the thread was preempted for all of its duration. It
 * opens as many sessions as it closes.
 */
static bool is_finished(const struct load *load, uint64_t now_ns)
{
    const bool lacks_session = load->request.type == BENCH_REQUEST_CHURN && load->accepted % 2 != 0;
    if (lacks_session || load->burst.next < load->burst.count)
        return false;
    return load->accepted == load->planned || (load->accepted > 0 && now_ns >= load->end_ns);
}

static unsigned count_due_writes(const struct writer *writer, uint64_t now_ns)
{
    const struct load *load = &writer->load;
    const unsigned limit =
        (unsigned)SL_MIN(load->planned - load->accepted, (uint64_t)BENCH_REPLICA_BURST);
    if (load->request.rate == 0) {
        const uint64_t consumed = __atomic_load_n(&writer->consumed_serial, __ATOMIC_RELAXED);
        return last_serial(load) < consumed + share_of(load, load->request.window) ? limit : 0;
    }
    unsigned count = 0;
    while (count < limit && scheduled_ns(load, load->accepted + count) <= now_ns)
        count++;
    return count;
}

static void create_sessions(struct load *load, uint32_t count)
{
    struct sessions *sessions = &load->sessions;
    sessions->key_indexes = calloc(count, sizeof(*sessions->key_indexes));
    if (sessions->key_indexes == NULL)
        err(1, "cannot allocate %u sessions", count);
    for (; sessions->opened < count; sessions->opened++)
        sessions->key_indexes[sessions->opened] = sessions->opened;
    for (unsigned i = 0; i < SL_COUNT_OF(sessions->victims); i++)
        sessions->victims[i] = sl_prng_below(&load->random, count);
}

/* Even writes close a session, and odd ones open another in its place. */
static enum sl_write_type churn(struct load *load, uint64_t write, uint64_t *key_index)
{
    struct sessions *sessions = &load->sessions;
    uint32_t *victim = &sessions->victims[sessions->opened % SL_COUNT_OF(sessions->victims)];
    if (write % 2 == 0) {
        *key_index = sessions->key_indexes[*victim];
        return SL_WRITE_DELETE;
    }
    *key_index = sessions->key_indexes[*victim] = sessions->opened++;
    *victim = sl_prng_below(&load->random, load->keys);
    __builtin_prefetch(&sessions->key_indexes[*victim]);
    return SL_WRITE_SET;
}

static enum sl_write_type choose_write(struct load *load, uint64_t write, uint64_t *key_index)
{
    if (load->request.type == BENCH_REQUEST_CHURN)
        return churn(load, write, key_index);
    *key_index =
        load->request.type == BENCH_REQUEST_FILL ? write : sl_prng_below(&load->random, load->keys);
    return SL_WRITE_SET;
}

static void generate_burst(struct load *load, unsigned count, uint64_t now_ns)
{
    struct burst *burst = &load->burst;
    for (unsigned i = 0; i < count; i++) {
        const uint64_t write = load->accepted + i;
        struct bench_update_key *key = &burst->keys[i];
        memcpy(key->prefix, BENCH_UPDATE_PREFIX, sizeof(key->prefix));
        burst->values[i] = (struct bench_update){
            .due_ns = load->request.rate == 0 ? now_ns : scheduled_ns(load, write),
            .serial = last_serial(load) + i + 1,
            .request = load->request.number,
            .writer = load->peer};
        burst->writes[i] = (struct sl_write){.key = key,
                                             .key_bytes = sizeof(*key),
                                             .value = &burst->values[i],
                                             .value_bytes = sizeof(burst->values[i]),
                                             .term = load->term,
                                             .table_id = load->table_id,
                                             .type = choose_write(load, write, &key->index)};
    }
    burst->next = 0;
    burst->count = count;
}

static void fail_write(void *context, const struct sl_write *write, int error)
{
    (void)context;
    (void)write;
    errx(1, "a write failed: %s; lower --loads, or use an idle host", strerror(-error));
}

/* Return the number of writes that were accepted. */
static unsigned submit_writes(struct writer *writer, const struct sl_write *writes, unsigned count,
                              uint64_t now_ns)
{
    if (writer->load.request.uses_queue)
        return sl_write_queue_enqueue_burst(writer->queue, writes, count);
    const int rc = sl_node_write_burst(writer->replica->node, now_ns, writes, count);
    if (rc < 0 && rc != -EAGAIN)
        fail_write(NULL, writes, rc);
    writer->load.rejected += rc < 0;
    return (unsigned)SL_MAX(rc, 0);
}

/* Return true if anything was written. */
static bool write_burst(struct writer *writer, uint64_t now_ns)
{
    struct burst *burst = &writer->load.burst;
    if (burst->next == burst->count)
        generate_burst(&writer->load, count_due_writes(writer, now_ns), now_ns);
    if (burst->count == 0)
        return false;
    const unsigned accepted =
        submit_writes(writer, &burst->writes[burst->next], burst->count - burst->next, now_ns);
    burst->next += accepted;
    writer->load.accepted += accepted;
    return accepted > 0;
}

static void write_from_worker(struct writer *writer)
{
    const struct load *load = &writer->load;
    for (uint64_t now_ns; !is_finished(load, now_ns = bench_now_ns());) {
        uint64_t wake_ns = 0;
        if (!write_burst(writer, now_ns))
            wake_ns = load->request.rate == 0 ? load->end_ns : scheduled_ns(load, load->accepted);
        bench_replica_poll(writer->replica, wake_ns, handle_changes, writer);
    }
}

static void *run_producer(void *context)
{
    struct writer *writer = context;
    bench_replica_pin(writer->replica, BENCH_THREAD_PRODUCER);
    struct bench_busy_meter meter = bench_busy_meter_start(
        bench_replica_shares_cpu(writer->replica, BENCH_THREAD_PRODUCER, true));
    while (!is_finished(&writer->load, meter.now_ns)) {
        const bool has_written = write_burst(writer, meter.now_ns);
        if (!has_written)
            sl_write_queue_poll(writer->queue);
        bench_busy_meter_record(&meter, has_written);
    }
    while (!sl_write_queue_poll(writer->queue))
        bench_busy_meter_record(&meter, false);
    writer->load.producer_idle_ns = bench_busy_meter_idle_ns(&meter);
    __atomic_store_n(&writer->producer_is_done, true, __ATOMIC_RELAXED);
    return NULL;
}

static void write_from_producer(struct writer *writer)
{
    pthread_t thread;
    int rc = 0;
    writer->producer_is_done = false;
    if (writer->replica->dpdk == NULL)
        errx(1, "the reader has --write-queue, which requires a poll-mode --port on the writer");
    if (writer->queue == NULL)
        rc = sl_write_queue_create(writer->replica->dpdk, 0, fail_write, NULL, &writer->queue);
    if (rc == 0)
        rc = -pthread_create(&thread, NULL, run_producer, writer);
    if (rc != 0)
        errx(1, "cannot start the thread with the write queue: %s", strerror(-rc));
    sched_yield(); /* the new thread starts on this CPU */
    while (!__atomic_load_n(&writer->producer_is_done, __ATOMIC_RELAXED))
        bench_replica_poll(writer->replica, UINT64_MAX, handle_changes, writer);
    pthread_join(thread, NULL);
}

static void plan_load(struct load *load, const struct bench_request *request, uint32_t keys)
{
    load->first_serial = last_serial(load);
    load->accepted = load->rejected = load->producer_idle_ns = 0;
    load->request = *request;
    load->keys = (uint32_t)share_of(load, keys);
    load->start_ns = bench_now_ns();
    load->end_ns = load->start_ns + request->trial_ms * (SL_SECOND_NS / 1000);
    load->planned = share_of(load, request->type == BENCH_REQUEST_FILL ? keys : UINT64_MAX);
    if (request->rate != 0) {
        load->planned = share_of(load, ((uint64_t)request->rate * request->trial_ms + 999) / 1000);
        load->planned += request->type == BENCH_REQUEST_CHURN ? load->planned % 2 : 0;
        load->end_ns += OVERTIME_NS;
    }
}

static bool sees_all_members(const struct writer *writer)
{
    struct sl_member members[BENCH_PEERS_MAX + 1] = {{.size_bytes = sizeof(members[0])}};
    return sl_node_members(writer->replica->node, 0, members, SL_COUNT_OF(members)) >
           (int)writer->request.peers;
}

/* Each writer's reply to the previous request marks the end of its updates. */
static bool has_all_updates(const struct writer *writer)
{
    return bench_replica_has_replies(writer->replica, writer->request.writers,
                                     writer->request.number - 1);
}

static bool can_write(const struct writer *writer)
{
    return !writer->replica->has_table || sl_group_term(writer->replica->node, 0) != 0;
}

/* A table has a stream of its own, which the reply could overtake. */
static bool is_table_acknowledged(const struct writer *writer)
{
    struct sl_table_status status = {.size_bytes = sizeof(status)};
    return sl_table_get_status(writer->replica->node, 0, &status) != 0 ||
           status.acknowledged >= status.version;
}

static void poll_until(struct writer *writer, bool (*condition)(const struct writer *),
                       const char *awaited)
{
    const uint64_t end_ns = bench_now_ns() + BENCH_PEER_TIMEOUT_S * SL_SECOND_NS;
    while (!condition(writer)) {
        if (bench_now_ns() >= end_ns)
            errx(1, "peer %u still lacks %s after %d s; lower --nodes or --loads",
                 writer->replica->peer, awaited, BENCH_PEER_TIMEOUT_S);
        bench_replica_poll(writer->replica, end_ns, handle_changes, writer);
    }
}

static void run_load(struct writer *writer)
{
    const bool uses_queue = writer->request.uses_queue;
    poll_until(writer, can_write, "the lease");
    struct sl_table_status table = {.size_bytes = sizeof(table)};
    (void)sl_table_get_status(writer->replica->node, 0, &table);
    writer->load.table_id = table.id;
    writer->load.term = table.term;
    writer->usage_start = bench_replica_usage_start(writer->replica, uses_queue);
    plan_load(&writer->load, &writer->request, writer->replica->keys);
    (uses_queue ? write_from_producer : write_from_worker)(writer);
    poll_until(writer, is_table_acknowledged, "an acknowledgment");
}

static struct bench_reply serve_request(struct writer *writer)
{
    struct bench_replica *replica = writer->replica;
    const struct load *load = &writer->load;
    struct bench_reply reply = {
        .number = writer->request.number, .peer = replica->peer, .keys = replica->keys};
    switch (writer->request.type) {
    case BENCH_REQUEST_FILL:
        poll_until(writer, sees_all_members, "members");
        run_load(writer);
        break;
    case BENCH_REQUEST_OVERWRITE:
    case BENCH_REQUEST_CHURN:
        run_load(writer);
        break;
    case BENCH_REQUEST_USAGE:
        poll_until(writer, has_all_updates, "updates");
        reply.usage = bench_replica_usage_since(replica, writer->usage_start);
        reply.usage.cpu_ns -= load->producer_idle_ns;
        break;
    case BENCH_REQUEST_DIGEST:
        reply.digest = bench_replica_digest(replica, handle_changes, writer);
        break;
    default:
        break;
    }
    reply.accepted = load->accepted;
    reply.rejected = load->rejected;
    reply.last_serial = last_serial(load);
    reply.now_ns = bench_now_ns();
    return reply;
}

/* Publish `reply`, and wait for the next request. Other peers may still be in a trial. */
static void await_request(struct writer *writer, const struct bench_reply *reply)
{
    const uint64_t end_ns =
        SL_MAX(bench_now_ns(), writer->load.end_ns) + BENCH_PEER_TIMEOUT_S * SL_SECOND_NS;
    for (bool is_sent = false; writer->request.number == reply->number;) {
        if (bench_now_ns() >= end_ns)
            errx(1, "no request from the reader for %d s; check the link, --peer, and --key-file",
                 BENCH_PEER_TIMEOUT_S);
        is_sent = is_sent ||
                  bench_replica_publish(writer->replica, BENCH_REPLY_KEY, reply, sizeof(*reply));
        bench_replica_poll(writer->replica, end_ns, handle_changes, writer);
    }
}

void bench_writer_run(struct bench_replica *replica)
{
    struct writer writer = {.replica = replica, .load.peer = replica->peer};
    if (replica->has_table)
        create_sessions(&writer.load, replica->keys);
    await_request(&writer, &(struct bench_reply){.peer = replica->peer});
    while (writer.request.type != BENCH_REQUEST_EXIT) {
        const struct bench_reply reply = serve_request(&writer);
        await_request(&writer, &reply);
    }
    free(writer.load.sessions.key_indexes);
}
