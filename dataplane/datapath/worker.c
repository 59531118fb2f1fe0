/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/worker.h"

#include <rte_common.h>
#include <rte_lcore.h>
#include <sched.h>
#include <urcu/urcu-qsbr.h>

void sl_worker_flush(struct sl_worker *w)
{
    sl_transmitter_flush(&w->transmitter);
    if (unlikely(w->has_planes))
        sl_transmitter_flush(&w->second_transmitter);
    if (w->received == 0)
        return;
    const uint64_t now_ns = RTE_MAX(sl_clock_now(w->clock), w->received_ns);
    const uint32_t replied = w->receiver.replied + w->second_receiver.replied;
    if (replied > 0)
        sl_histogram_record_n(w->latency_ns, now_ns - w->received_ns, replied);
    w->received = w->receiver.replied = w->second_receiver.replied = 0;
}

bool sl_worker_run_once(struct sl_worker *w, unsigned received, uint64_t now_ns)
{
    sl_worker_flush(w); /* send replies before running the engine */
    if (w->loop == NULL)
        return received > 0;
    w->loop->rx_is_behind = received >= SL_BURST;
    const bool did_work = sl_engine_loop_poll(w->loop, now_ns);
    sl_worker_flush(w);
    return did_work || received > 0;
}

uint64_t sl_worker_deadline(const struct sl_worker *w, uint64_t now_ns)
{
    uint64_t deadline_ns = w->loop != NULL ? sl_engine_loop_deadline(w->loop) : UINT64_MAX;
    /* Poll a backed-up TX queue, because nothing signals when it drains. */
    if (w->transmitter.backed_up || w->second_transmitter.backed_up)
        return SL_MIN(deadline_ns, now_ns + SL_IDLE_SLEEP_MAX_NS);
    return deadline_ns;
}

static void worker_run(struct sl_worker *w)
{
    struct sl_idler idler;
    sl_idler_init(&idler, w->busy, w->doorbell_fds, &w->load);
    idler.bell = w->bell;
    uint64_t now_ns = sl_clock_now(w->clock);
    while (!__atomic_load_n(&w->stop, __ATOMIC_ACQUIRE)) {
        bool did_work = sl_worker_run_once(w, sl_worker_poll(w, now_ns), now_ns);
        urcu_qsbr_quiescent_state();
        uint64_t sleep_ns =
            sl_idler_next_sleep_ns(&idler, did_work, now_ns, sl_worker_deadline(w, now_ns));
        if (sleep_ns > 0)
            sl_idler_sleep(&idler, w->clock, sleep_ns);
        uint64_t next_ns = sl_clock_now(w->clock);
        sl_idler_record_load(&idler, did_work, next_ns - now_ns);
        now_ns = next_ns;
    }
}

int sl_worker_init(struct sl_worker *w)
{
    w->load.lcore = rte_lcore_id();
    w->load.cpu = (uint32_t)sched_getcpu();
    int rc = sl_receiver_start(&w->receiver);
    if (rc == 0 && w->has_planes)
        rc = sl_receiver_start(&w->second_receiver);
    if (rc != 0)
        sl_receiver_stop(&w->receiver);
    if (rc == 0 && w->loop != NULL)
        sl_engine_loop_start(w->loop, sl_clock_now(w->clock));
    return rc;
}

void sl_worker_fini(struct sl_worker *w)
{
    const uint32_t plane_count = w->has_planes ? SL_PLANES : 1u;
    for (uint32_t plane = 0; plane < plane_count; plane++) {
        sl_transmitter_stop(sl_worker_transmitter(w, plane));
        sl_receiver_stop(sl_worker_receiver(w, plane));
    }
}

int sl_worker_main(void *argument)
{
    struct sl_worker *w = argument;
    urcu_qsbr_register_thread();
    int rc = sl_worker_init(w);
    if (rc == 0) {
        /* Run the startup commands first, so that even the first reply reflects the drain state. */
        if (w->loop != NULL)
            sl_engine_loop_drain_commands(w->loop, sl_clock_now(w->clock));
        worker_run(w);
        sl_worker_fini(w);
    }
    urcu_qsbr_unregister_thread();
    return rc;
}

void sl_worker_stop(struct sl_worker *w)
{
    __atomic_store_n(&w->stop, true, __ATOMIC_RELEASE);
}
