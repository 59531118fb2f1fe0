/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/stage_meter.h"

#include <rte_cycles.h>
#include <rte_ethdev.h>
#include <rte_prefetch.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "bench/rate/progress.h"
#include "bench/rate/trial.h"
#include "lib/fast/stages.h"
#include "lib/view/view.h"
#include "lib/wire/record_prefix.h" /* the filter's own pass over the records, to be replayed */

#define ROUNDS_MAX 4096

struct burst {
    struct rte_mbuf *packets[BENCH_BURST];
    struct sl_net_rx rx[BENCH_BURST];
    struct sl_frame_io io[BENCH_BURST];
    struct sl_frame frames[BENCH_BURST];
    struct rte_mbuf *freed[BENCH_BURST];
    uint16_t received, count; /* count: packets that the fast path did not answer */
    uint16_t freed_count;
    uint64_t start, mark;
};

struct meter {
    struct bench_worker *worker;
    double sums[BENCH_STAGE_COUNT]; /* cycles in this round */
    float samples[BENCH_STAGE_COUNT][ROUNDS_MAX];
    uint32_t counts[BENCH_STAGE_COUNT];
    uint64_t received, usual; /* packets, in all rounds */
    double read_cycles;       /* what one reading of the TSC adds to a stage */
    bool with_engine;
};

static void stop(struct meter *m, struct burst *b, enum bench_stage stage)
{
    uint64_t now = rte_rdtsc_precise();
    m->sums[stage] += (double)(now - b->mark) - m->read_cycles;
    b->mark = rte_rdtsc_precise();
}

static void receive(struct meter *m, struct burst *b)
{
    struct sl_receiver *r = &m->worker->core->receiver;
    uint64_t now_ns = sl_clock_now(m->worker->core->clock);
    b->freed_count = 0;
    b->start = b->mark = rte_rdtsc_precise();
    b->received = rte_eth_rx_burst(r->ethdev_id, r->queue, b->packets, BENCH_BURST);
    stop(m, b, BENCH_STAGE_RECEIVE);
    b->count = (uint16_t)sl_receiver_usual(r, b->packets, b->received, now_ns);
    stop(m, b, BENCH_STAGE_USUAL);
    m->received += b->received;
    m->usual += b->received - b->count;
}

static void parse(struct meter *m, struct burst *b)
{
    const struct sl_receiver *r = &m->worker->core->receiver;
    uint64_t now_ns = sl_clock_now(m->worker->core->clock);
    b->mark = rte_rdtsc_precise();
    for (unsigned i = 0; i < b->count; i++)
        rte_prefetch0(rte_pktmbuf_mtod(b->packets[i], void *));
    for (unsigned i = 0; i < b->count; i++) {
        if (sl_net_classify(r->net, b->packets[i], &b->rx[i]) != SL_NET_GOSSIP)
            m->worker->drops++;
        sl_receiver_frame(&b->io[i], b->packets[i], &b->rx[i]);
        b->frames[i].io = &b->io[i];
    }
    stop(m, b, BENCH_STAGE_PARSE);
    sl_fast_admit(r->fast, r->lane, b->frames, b->count);
    stop(m, b, BENCH_STAGE_ADMIT);
    sl_fast_open(r->fast, r->lane, now_ns, b->frames, b->count);
    stop(m, b, BENCH_STAGE_OPEN);
}

static void replay(struct meter *m, struct burst *b)
{
    const struct sl_view *view = m->worker->core->receiver.fast->view;
    uint64_t found = 0;
    for (unsigned i = 0; i < b->count; i++) {
        const uint8_t *at = b->rx[i].payload;
        struct sl_record_cursor cursor = {at + sl_frame_records_at(at[SL_HEADER_TYPE_AT]),
                                          at + b->rx[i].payload_bytes};
        enum sl_wire_error error;
        uint8_t type;
        uint64_t id, word;
        for (uint32_t length;
             (length = sl_record_prefix_find(&cursor, &type, &id, &word, &error)) != 0;
             cursor.at += length)
            found += sl_view_word(view, id) >= word;
    }
    stop(m, b, BENCH_STAGE_LOOK_UP);
    /* the compiler must not leave the work out */
    __asm__ volatile("" ::"r"(found));
}

static void act(struct meter *m, struct burst *b)
{
    struct sl_receiver *r = &m->worker->core->receiver;
    uint64_t now_ns = sl_clock_now(m->worker->core->clock);
    b->mark = rte_rdtsc_precise();
    for (unsigned i = 0; i < b->count; i++) {
        sl_fast_act(r->fast, r->lane, now_ns, &b->frames[i], r->spare);
        if (b->io[i].to_engine)
            r->spare = sl_handoff_give(r->handoff, r->spare, r->counters);
    }
    stop(m, b, BENCH_STAGE_ACT);
    sl_fast_seal(r->lane, b->frames, b->count);
    stop(m, b, BENCH_STAGE_SEAL);
    for (unsigned i = 0; i < b->count; i++) {
        if (b->frames[i].verdict == SL_VERDICT_ANSWER) {
            sl_net_reply(r->net, b->packets[i], &b->rx[i], (uint16_t)b->io[i].length_bytes);
            sl_transmitter_add(r->transmitter, b->packets[i]);
        } else {
            b->freed[b->freed_count++] = b->packets[i];
        }
    }
    stop(m, b, BENCH_STAGE_REPLY);
}

static void finish(struct meter *m, struct burst *b)
{
    struct sl_worker *w = m->worker->core;
    if (m->with_engine) {
        sl_engine_loop_turn(w->loop, sl_clock_now(w->clock));
        bench_worker_pass_time(m->worker, b->start);
        stop(m, b, BENCH_STAGE_MERGE);
    }
    sl_transmitter_flush(&w->transmitter);
    stop(m, b, BENCH_STAGE_TRANSMIT);
    if (b->freed_count > 0)
        rte_pktmbuf_free_bulk(b->freed, b->freed_count);
    stop(m, b, BENCH_STAGE_FREE);
}

static void keep(struct meter *m, enum bench_stage stage, uint32_t packets)
{
    if (m->counts[stage] < ROUNDS_MAX)
        m->samples[stage][m->counts[stage]++] = (float)(m->sums[stage] / packets);
}

/* Replaying rounds measure the look-up, the others everything else, because a replay warms the
 * caches for what follows. */
static void run_round(struct meter *m, bool replaying, bool redraw)
{
    struct burst b;
    uint32_t count = bench_worker_fill(m->worker, m->worker->node->load.in_flight, redraw),
             done = 0;
    memset(m->sums, 0, sizeof(m->sums));
    while (done < count) {
        receive(m, &b);
        if (b.received == 0)
            break;
        if (b.count > 0) {
            parse(m, &b);
            if (replaying)
                replay(m, &b);
            act(m, &b);
        }
        finish(m, &b);
        urcu_qsbr_quiescent_state();
        done += b.received;
    }
    bench_worker_drain(m->worker);
    if (done == 0)
        return;
    for (int stage = 0; stage < BENCH_STAGE_COUNT; stage++)
        if (replaying == (stage == BENCH_STAGE_LOOK_UP))
            keep(m, (enum bench_stage)stage, done);
}

static double read_cost(void)
{
    float costs[1001];
    for (int i = 0; i < 1001; i++) {
        uint64_t start = rte_rdtsc_precise();
        costs[i] = (float)(rte_rdtsc_precise() - start);
    }
    return bench_median(costs, 1001);
}

static void sum_up(const struct meter *m, struct bench_stage_costs *out)
{
    out->sum = 0;
    for (int stage = 0; stage < BENCH_STAGE_COUNT; stage++) {
        float samples[ROUNDS_MAX];
        memcpy(samples, m->samples[stage], sizeof(samples));
        double cycles = bench_median(samples, m->counts[stage]);
        out->cycles[stage] = cycles < 0 ? 0 : cycles;
    }
    out->cycles[BENCH_STAGE_ACT] -= out->cycles[BENCH_STAGE_LOOK_UP];
    for (int stage = 0; stage < BENCH_STAGE_COUNT; stage++)
        out->sum += out->cycles[stage];
    out->usual = m->received == 0 ? 0 : (double)m->usual / (double)m->received;
    out->read = m->read_cycles / BENCH_BURST;
}

int bench_stage_meter(struct bench_worker *worker, uint32_t trial_ms, struct bench_stage_costs *out)
{
    struct bench_trials trials = {trial_ms / 4, 3};
    struct bench_closed closed;
    struct meter *m = calloc(1, sizeof(*m));
    if (m == NULL)
        return -1;
    m->worker = worker;
    m->with_engine = bench_load_has_engine(&worker->node->load);
    m->read_cycles = read_cost();
    uint64_t end = rte_rdtsc() + rte_get_tsc_hz() / 1000 * trial_ms;
    bench_progress("%s by stage", bench_case_names[worker->node->load.what]);
    for (uint64_t i = 0; rte_rdtsc() < end; i++)
        run_round(m, i & 1, i % 64 == 0);
    sum_up(m, out);
    free(m);
    int rc = bench_trial_run(worker->node, &trials, &closed);
    if (rc == 0)
        out->whole = (double)rte_get_tsc_hz() / bench_spread_of(closed.pps, closed.trials).median;
    return rc;
}
