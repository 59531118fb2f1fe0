/* SPDX-License-Identifier: BSD-3-Clause */
#include <urcu/urcu-qsbr.h>

#include "bench/rate/responder.h"

static unsigned respond(struct bench_worker *worker)
{
    struct sl_worker *w = worker->core;
    unsigned count = sl_worker_poll(w, sl_clock_now(w->clock));
    sl_worker_flush(w);
    urcu_qsbr_quiescent_state();
    return count;
}

static unsigned respond_with_engine(struct bench_worker *worker)
{
    struct sl_worker *w = worker->core;
    uint64_t start_tsc = rte_rdtsc(), now_ns = sl_clock_now(w->clock);
    unsigned count = sl_worker_poll(w, now_ns);
    if (w->loop != NULL)
        sl_engine_loop_turn(w->loop, now_ns);
    sl_worker_flush(w);
    urcu_qsbr_quiescent_state();
    bench_worker_pass_time(worker, start_tsc);
    return count;
}

bench_responder_fn bench_responder_node(const struct bench_load *load)
{
    return bench_load_has_engine(load) ? respond_with_engine : respond;
}
