/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Worker 0's side of the write queues of starling/dpdk.h. */
#include "dataplane/datapath/engine_loop.h"

__BEGIN_DECLS

struct sl_write_queue;

struct sl_write_queues {
    struct sl_write_queue *first;         /* any thread prepends atomically */
    struct sl_write_queue *next_to_serve; /* round-robin position; private to worker 0 */
};

static inline bool sl_write_queues_exist(const struct sl_write_queues *queues)
{
    return __atomic_load_n(&queues->first, __ATOMIC_RELAXED) != NULL;
}

/* Return true if a queue has writes that can be applied now. */
bool sl_write_queues_have_work(const struct sl_write_queues *queues);

/* Apply one batch from the next queue that has writes. Return false if none was consumed. */
bool sl_write_queues_serve(struct sl_write_queues *queues, struct sl_engine_loop *loop);

/* The sl_flush_writes_fn of a struct sl_write_queues. */
bool sl_write_queues_flush(void *queues, struct sl_engine *engine, uint64_t now_ns);

/*
 * Engine command: apply the writes that are queued, and then leave. The argument is a pointer to
 * the struct sl_write_queues.
 */
int sl_write_queues_flush_and_leave(struct sl_engine *engine, uint64_t now_ns, const void *queues,
                                    uint32_t bytes);

/* Free the queues, once no thread uses them. */
void sl_write_queues_destroy(struct sl_write_queues *queues);

__END_DECLS
