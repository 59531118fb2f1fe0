/* SPDX-License-Identifier: BSD-3-Clause */
#include <rte_ether.h>
#include <rte_malloc.h>
#include <stdio.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "bench/rate/answer.h"
#include "bench/rate/settle.h"

/* With a running clock, packets that the node sends on its own soon disturb the order of the
 * frames, and caches and branch predictor no longer know what follows. A shuffle makes all such
 * loads alike. */
static void shuffle(struct rte_mbuf **all, uint32_t count, struct sl_prng *random)
{
    for (uint32_t left = count; left > 1; left--) {
        struct rte_mbuf **other = &all[sl_prng_below(random, left)], *last = all[left - 1];
        all[left - 1] = *other;
        *other = last;
    }
}

/* Gives every mbuf of the pool its frame. */
static int draw_all(struct bench_worker *worker)
{
    struct rte_mbuf **all = rte_malloc(NULL, worker->frames.count * sizeof(*all), 0);
    uint32_t count = 0;
    while (all != NULL && count < worker->frames.count &&
           (all[count] = rte_pktmbuf_alloc(worker->pool)) != NULL) {
        bench_frames_draw(&worker->frames, count, all[count]);
        count++;
    }
    bool good = count == worker->frames.count;
    if (worker->node->load.real_clock)
        shuffle(all, count, &worker->random);
    while (count > 0)
        rte_pktmbuf_free(all[--count]);
    rte_free(all);
    if (!good)
        fprintf(stderr, "starling-bench: no memory for the frames\n");
    return good ? 0 : -1;
}

int bench_worker_take(struct bench_worker *worker)
{
    if (sl_receiver_start(&worker->core->receiver) != 0 || draw_all(worker) != 0)
        return -1;
    if (worker->core->has_planes && sl_receiver_start(&worker->core->second_receiver) != 0)
        return -1;
    if (worker->core->loop != NULL && bench_worker_settle(worker) != 0)
        return -1;
    return 0;
}

void bench_worker_leave(struct bench_worker *worker)
{
    struct sl_worker *w = worker->core;
    sl_transmitter_stop(&w->transmitter);
    sl_receiver_stop(&w->receiver);
    sl_receiver_stop(&w->second_receiver);
}

#define TURN_NS_MAX                                                               \
    20000 /* longer than a turn with a full burst, unless the kernel took the CPU \
           */

void bench_worker_pass_time(struct bench_worker *worker, uint64_t start_tsc)
{
    struct sl_clock *clock = &worker->node->runtime.clock;
    uint64_t *now_ns = &clock->lines[clock->turn & 1].bend_ns;
    if (!worker->node->load.real_clock || worker->core->loop == NULL)
        return;
    uint64_t took_ns = (rte_rdtsc() - start_tsc) * clock->discipline.rate >> 32;
    __atomic_store_n(now_ns, *now_ns + RTE_MIN(took_ns, (uint64_t)TURN_NS_MAX), __ATOMIC_RELEASE);
}

/* The members that the frames in flight name would fit the cache, but the whole table does not. */
#define REPLAY_MEMBERS 16384

static bool is_for_once(const struct bench_worker *worker, const struct bench_frame *frame)
{
    return frame->has_news || worker->node->load.members > REPLAY_MEMBERS;
}

/* Resets the byte count, because with the clock stopped all bytes fall into one second, and this
 * load would exceed any cap. Also forgets which peers have had the node's rumours. */
static void forget_traffic(struct bench_worker *worker)
{
    struct sl_lane *lane = &worker->core->lane;
    memset(&lane->meter, 0, sizeof(lane->meter));
    memset(&lane->piggybacked, 0, sizeof(lane->piggybacked));
    if (bench_load_has_rumours(&worker->node->load))
        memset(lane->blocks_sent, 0, sizeof(lane->blocks_sent));
}

uint32_t bench_worker_fill(struct bench_worker *worker, uint32_t count, bool redraw)
{
    struct rte_mbuf *burst[BENCH_BURST];
    uint16_t queue = worker->core->receiver.queue;
    uint32_t put = 0;
    forget_traffic(worker);
    while (put < count) {
        uint32_t n = RTE_MIN((uint32_t)BENCH_BURST, count - put);
        if (rte_pktmbuf_alloc_bulk(worker->pool, burst, n) != 0)
            break;
        if (worker->node->load.real_clock)
            shuffle(burst, n, &worker->random);
        for (uint32_t i = 0; i < n; i++) {
            const struct bench_frame *frame = bench_frames_of(&worker->frames, burst[i]);
            if (redraw || is_for_once(worker, frame))
                bench_frames_draw(&worker->frames, (uint32_t)(frame - worker->frames.frames),
                                  burst[i]);
            else
                bench_frames_restore(&worker->frames, burst[i]);
            worker->records_filled += frame->records;
        }
        uint32_t sent = bench_wire_give(&worker->node->wire, queue, burst, n);
        put += sent;
        if (sent < n)
            break;
    }
    worker->frames_filled += put;
    return put;
}

/* With a running clock the node probes members and the gateway, which must seem alive. Returns
 * whether the packet went back as an answer. */
static bool answer(struct bench_worker *worker, struct rte_mbuf *m)
{
    const struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *);
    if (ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_ARP))
        bench_worker_answer_for_gateway(worker);
    if (!bench_is_ping(m) || !bench_answer_ping(m, 0, ++worker->answered))
        return false;
    bench_wire_give(&worker->node->wire, worker->core->receiver.queue, &m, 1);
    return true;
}

uint32_t bench_worker_drain(struct bench_worker *worker)
{
    struct rte_mbuf *burst[BENCH_BURST];
    uint16_t queue = worker->core->receiver.queue;
    uint32_t taken = 0, n;
    while ((n = bench_wire_take(&worker->node->wire, queue, burst, BENCH_BURST)) > 0) {
        uint32_t done = 0;
        for (uint32_t i = 0; i < n; i++)
            if (!bench_load_has_time(&worker->node->load) || !answer(worker, burst[i]))
                burst[done++] = burst[i];
        rte_pktmbuf_free_bulk(burst, done);
        taken += n;
    }
    return taken;
}
