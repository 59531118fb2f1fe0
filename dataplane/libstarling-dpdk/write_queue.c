/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Single-producer, single-consumer rings of packed writes, which worker 0 applies in place. An
 * rte_ring has fixed-size elements, and cannot keep a rejected write for its producer.
 *
 * Positions count bytes and only increase: reported <= applied <= queued. A write that crosses the
 * end of the ring continues in spare memory instead of wrapping, so each one is contiguous.
 */
#include "dataplane/libstarling-dpdk/write_queue.h"

#include <errno.h>

#include "dataplane/libstarling-dpdk/state.h"
#include "lib/base/assert.h"
#include "lib/host/tables.h"
#include "lib/libstarling/batches.h"

#define DEFAULT_BYTES    (256u << 10)
/* No two writes start within one unit, so each has its own element of `errors`. */
#define ERROR_UNIT_BYTES 16
/*
 * How long a write waits for memory or for a table's standbys before it is rejected. Either takes
 * milliseconds. Waiting forever could hold back the deletions that would free the memory.
 */
#define BLOCKED_NS_MAX   SL_SECOND_NS

/* The writes whose acknowledgment the producer is waiting for. */
struct checkpoint {
    uint64_t term;
    uint64_t position, count;
    uint64_t version; /* one that includes them, or 0 until all have been applied */
};

struct sl_write_queue {
    /* Constant. */
    struct sl_write_queue *next;
    const struct sl_guard *guard;
    const struct sl_engine *engine;
    sl_write_rejected_fn rejected;
    void *context;
    uint64_t size_bytes;
    uint8_t *errors; /* the errno of each rejected write that has not been reported, or 0 */

    /* Written by the producer. */
    alignas(SL_CACHE_LINE) uint64_t queued;
    uint64_t reported, reported_errors;
    uint64_t full_at; /* `queued` when the queue was last found full */
    bool is_reporting;
    uint64_t accepted_count, acknowledged_count;
    struct checkpoint checkpoint;

    /* Written by worker 0. */
    alignas(SL_CACHE_LINE) uint64_t applied;
    uint64_t error_count;
    uint64_t blocked_ns; /* since when writes have lacked memory, or 0 */

    alignas(SL_CACHE_LINE) uint8_t ring[];
};

static uint64_t ring_offset(const struct sl_write_queue *q, uint64_t position)
{
    return position & (q->size_bytes - 1);
}

static struct sl_kv_write *get_write(struct sl_write_queue *q, uint64_t position)
{
    return (void *)(q->ring + ring_offset(q, position));
}

static uint8_t *get_error(const struct sl_write_queue *q, uint64_t position)
{
    return &q->errors[ring_offset(q, position) / ERROR_UNIT_BYTES];
}

/* ---- Setup ---- */

static size_t allocated_bytes(size_t size_bytes)
{
    return sizeof(struct sl_write_queue) + size_bytes + sizeof(struct sl_kv_write) +
           size_bytes / ERROR_UNIT_BYTES;
}

int sl_write_queue_create(struct sl_dpdk *d, size_t queue_bytes, sl_write_rejected_fn rejected,
                          void *context, struct sl_write_queue **out)
{
    if (out == NULL)
        return -EINVAL;
    *out = NULL;
    if (sl_node_engine(sl_dpdk_node(d)) == NULL)
        return -EBADF;
    if (queue_bytes > SL_QUEUE_BYTES_MAX || rejected == NULL)
        return -EINVAL;
    const size_t size_bytes =
        queue_bytes != 0 ? (size_t)1 << sl_queue_size_bits(queue_bytes) : DEFAULT_BYTES;
    struct sl_write_queue *q = sl_handle_create(allocated_bytes(size_bytes));
    if (q == NULL)
        return -ENOMEM;
    memset(q, 0, allocated_bytes(size_bytes)); /* keep page faults out of the packet path */
    q->guard = &d->node.guard;
    q->engine = sl_node_engine(sl_dpdk_node(d));
    q->rejected = rejected;
    q->context = context;
    q->size_bytes = size_bytes;
    q->errors = q->ring + size_bytes + sizeof(struct sl_kv_write);
    while (!__atomic_compare_exchange_n(&d->write_queues.first, &q->next, q, false,
                                        __ATOMIC_RELEASE, __ATOMIC_RELAXED))
        continue;
    *out = q;
    return 0;
}

void sl_write_queues_destroy(struct sl_write_queues *queues)
{
    while (queues->first != NULL) {
        struct sl_write_queue *q = queues->first;
        queues->first = q->next;
        sl_handle_destroy(q, allocated_bytes(q->size_bytes));
    }
}

/* ---- The producer ---- */

/* Return false if the queue is NULL or destroyed, or if its own callback is the caller. */
static bool is_usable(const struct sl_write_queue *q)
{
    return q != NULL && q->size_bytes != 0 && !q->is_reporting;
}

static void report_rejection(struct sl_write_queue *q, const struct sl_write *write, int error)
{
    q->is_reporting = true;
    q->rejected(q->context, write, error);
    q->is_reporting = false;
}

/* Pass the write at `reported`, and report it unless `error` is 0. */
static void release_write(struct sl_write_queue *q, int error)
{
    const struct sl_kv_write *packed = get_write(q, q->reported);
    if (error != 0) {
        const struct sl_write write = sl_write_unpack(packed);
        report_rejection(q, &write, error);
    }
    q->reported += sl_kv_write_bytes(packed);
}

/* Free the space of the writes that worker 0 has consumed. Read them only if it rejected any. */
static void release_consumed_writes(struct sl_write_queue *q)
{
    const uint64_t applied = __atomic_load_n(&q->applied, __ATOMIC_ACQUIRE);
    const uint64_t error_count = __atomic_load_n(&q->error_count, __ATOMIC_RELAXED);
    while (q->reported < applied && q->reported_errors < error_count) {
        uint8_t *error = get_error(q, q->reported);
        release_write(q, -*error);
        q->reported_errors += *error != 0;
        *error = 0;
    }
    q->reported = SL_MAX(q->reported, applied);
}

bool sl_write_queue_poll(struct sl_write_queue *q)
{
    if (!is_usable(q))
        return false;
    release_consumed_writes(q);
    while (sl_guard_is_tripped(q->guard) && q->reported < q->queued)
        release_write(q, -ENOTRECOVERABLE);
    return q->reported == q->queued;
}

unsigned sl_write_queue_enqueue_burst(struct sl_write_queue *q, const struct sl_write *writes,
                                      unsigned count)
{
    if (!is_usable(q) || writes == NULL)
        return 0;
    (void)sl_write_queue_poll(q);
    const bool is_disabled = sl_guard_is_tripped(q->guard);
    const uint64_t last_start = q->reported + q->size_bytes - sizeof(struct sl_kv_write);
    uint64_t queued = q->queued;
    unsigned done = 0;
    for (; done < count && queued <= last_start; done++) {
        struct sl_kv_write *packed = get_write(q, queued);
        const int error = is_disabled ? -ENOTRECOVERABLE : sl_write_pack(&writes[done], packed);
        if (error == 0)
            queued += sl_kv_write_bytes(packed);
        else
            report_rejection(q, &writes[done], error);
    }
    __atomic_store_n(&q->queued, queued, __ATOMIC_RELEASE);
    q->accepted_count += done;
    if (done < count && q->full_at != queued) { /* the producer may retry in a tight loop */
        q->full_at = queued;
        sl_limit_count_refusal(sl_engine_limits(q->engine), SL_LIMIT_WRITE_QUEUE);
    }
    return done;
}

/* Return like sl_table_check_sync(). */
static int advance_checkpoint(struct sl_write_queue *q, const struct sl_table *table, uint64_t term)
{
    struct checkpoint *checkpoint = &q->checkpoint;
    struct sl_table_status status;
    if (checkpoint->term != term || checkpoint->count == q->acknowledged_count)
        *checkpoint = (struct checkpoint){term, q->queued, q->accepted_count, 0};
    release_consumed_writes(q);
    const bool is_applied = q->reported >= checkpoint->position;
    sl_table_read_status(table, &status);
    if (is_applied && checkpoint->version == 0)
        checkpoint->version = status.version;
    const int rc = sl_table_check_sync(&status, sl_table_can_acknowledge(table), term,
                                       is_applied ? checkpoint->version : UINT64_MAX);
    if (rc == 0)
        q->acknowledged_count = checkpoint->count;
    return rc;
}

int sl_write_queue_acknowledged(struct sl_write_queue *q, uint64_t table_id, uint64_t term,
                                uint64_t *count)
{
    if (count != NULL)
        *count = q != NULL ? q->acknowledged_count : 0;
    if (!is_usable(q) || count == NULL)
        return -EINVAL;
    const struct sl_table *table = sl_engine_find_table(q->engine, table_id);
    const int rc = table != NULL ? advance_checkpoint(q, table, term) : -ESTALE;
    *count = q->acknowledged_count;
    return rc != -EINPROGRESS ? rc : 0;
}

/* ---- Worker 0 ---- */

static uint64_t pending_bytes(const struct sl_write_queue *q)
{
    return __atomic_load_n(&q->queued, __ATOMIC_ACQUIRE) - q->applied;
}

/* Apply or reject the next writes of a queue that has some. Return false if they must wait. */
static bool consume_batch(struct sl_write_queue *q, struct sl_engine *engine, uint64_t now_ns)
{
    uint64_t applied = q->applied;
    const uint64_t bytes = RTE_MIN(pending_bytes(q), q->size_bytes - ring_offset(q, applied));
    int count = sl_kv_write_batch(engine, now_ns, get_write(q, applied), (uint32_t)bytes);
    if (count != -EAGAIN)
        q->blocked_ns = 0;
    else if (q->blocked_ns == 0)
        q->blocked_ns = now_ns;
    if (count == -EAGAIN && now_ns - q->blocked_ns < BLOCKED_NS_MAX)
        return false;
    if (count == -EAGAIN)
        sl_limit_count_refusal(sl_engine_limits(engine), SL_LIMIT_WRITE_TIMEOUT);
    if (count < 0) {
        *get_error(q, applied) = (uint8_t)-count;
        __atomic_store_n(&q->error_count, q->error_count + 1, __ATOMIC_RELAXED);
        count = 1;
    }
    for (; count > 0; count--)
        applied += sl_kv_write_bytes(get_write(q, applied));
    __atomic_store_n(&q->applied, applied, __ATOMIC_RELEASE);
    return true;
}

static struct sl_write_queue *first_queue(const struct sl_write_queues *queues)
{
    return __atomic_load_n(&queues->first, __ATOMIC_ACQUIRE);
}

bool sl_write_queues_have_work(const struct sl_write_queues *queues)
{
    for (const struct sl_write_queue *q = first_queue(queues); q != NULL; q = q->next) {
        if (pending_bytes(q) > 0 && q->blocked_ns == 0)
            return true;
    }
    return false;
}

static int run_batch(struct sl_engine *engine, uint64_t now_ns, const void *queue, uint32_t bytes)
{
    (void)bytes;
    return consume_batch(*(struct sl_write_queue *const *)queue, engine, now_ns);
}

static struct sl_write_queue *skip_empty_queues(struct sl_write_queue *q)
{
    while (q != NULL && pending_bytes(q) == 0)
        q = q->next;
    return q;
}

bool sl_write_queues_serve(struct sl_write_queues *queues, struct sl_engine_loop *loop)
{
    struct sl_write_queue *q = skip_empty_queues(queues->next_to_serve);
    if (q == NULL)
        q = skip_empty_queues(first_queue(queues));
    if (q == NULL)
        return false;
    queues->next_to_serve = q->next;
    return sl_engine_loop_run_command(loop, run_batch, &q, sizeof(q)) != 0;
}

bool sl_write_queues_flush(void *queues, struct sl_engine *engine, uint64_t now_ns)
{
    bool is_done = true;
    for (struct sl_write_queue *q = first_queue(queues); q != NULL; q = q->next) {
        const uint64_t end = q->applied + pending_bytes(q);
        while (q->applied < end && consume_batch(q, engine, now_ns))
            continue;
        is_done &= q->applied >= end;
    }
    return is_done;
}

int sl_write_queues_flush_and_leave(struct sl_engine *engine, uint64_t now_ns, const void *queues,
                                    uint32_t bytes)
{
    struct sl_write_queues *all;
    SL_ASSERT(bytes == sizeof(all));
    memcpy(&all, queues, sizeof(all));
    (void)sl_write_queues_flush(all, engine, now_ns);
    return sl_engine_leave(engine, now_ns);
}
