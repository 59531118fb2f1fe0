/* SPDX-License-Identifier: BSD-3-Clause */
/* Sealing a PING costs about as much as answering it, so the generator seals PINGs before it sends
 * them: a trial has parts, each of which sends what was prepared before it. */
#include <err.h>
#include <errno.h>
#include <rte_cycles.h>
#include <rte_ethdev.h>
#include <rte_launch.h>
#include <rte_malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/rate/generator.h"
#include "bench/rate/stats.h"
#include "lib/base/assert.h"
#include "lib/fastpath/backlog.h"
#include "lib/wire/record_prefix.h"

#define FIRST_SENDER 2
#define LINGER_MS    50 /* the wait for an answer */

static uint64_t tsc_of_ms(uint64_t ms)
{
    return rte_get_tsc_hz() / 1000 * ms;
}

/* ---- preparing PINGs ---- */

static uint32_t next_sender(struct bench_queue *q)
{
    const struct bench_load *load = &q->generator->config.load;
    q->sender += load->workers;
    if (q->sender < FIRST_SENDER + load->workers || q->sender >= load->members)
        q->sender = FIRST_SENDER + q->number;
    return q->sender;
}

static void write_ping(struct bench_queue *q, struct rte_mbuf *m, uint32_t place)
{
    struct bench_generator *g = q->generator;
    const uint32_t sender = next_sender(q), bytes = g->frame_bytes - g->payload_at;
    uint32_t at = sl_frame_records_at(SL_FRAME_PING);
    rte_pktmbuf_reset(m);
    uint8_t *frame = bench_generator_begin(g, m, SL_FRAME_PING, sender,
                                           ((uint32_t)q->number << BENCH_AHEAD_BITS | place) + 1);
    for (uint32_t i = 0; i < g->config.load.records; i++)
        at += bench_member_put_refuted(&g->members, bench_member_draw(&g->members, &q->random),
                                       frame + at, bytes - at);
    if (at < bytes)
        sl_record_write_pad(frame + at, bytes - at);
    bench_generator_finish(g, m, sender, sender, bytes);
}

/* Fills the ring, or prepares as many PINGs as the pace can send until the end. */
static int fill(void *queue)
{
    struct bench_queue *q = queue;
    const struct bench_generator *g = q->generator;
    const double seconds = (double)(g->end_tsc - g->start_tsc) / (double)rte_get_tsc_hz();
    const double pps = g->pace.pps > 0        ? g->pace.pps / g->port.queues
                       : g->pace.pause_ms > 0 ? 2000.0 / g->pace.pause_ms
                                              : 1e9;
    const uint64_t wanted =
        RTE_MIN((uint64_t)(pps * seconds) + BENCH_BURST, (uint64_t)g->config.ahead);
    struct rte_mbuf *m = rte_pktmbuf_alloc(q->pool);
    SL_ASSERT(m != NULL);
    for (; q->prepared - q->used < wanted; q->prepared++) {
        const uint32_t place = (uint32_t)(q->prepared % g->config.ahead);
        write_ping(q, m, place);
        memcpy(q->frames + (size_t)place * g->frame_bytes, rte_pktmbuf_mtod(m, void *),
               g->frame_bytes);
    }
    rte_pktmbuf_free(m);
    return 0;
}

int bench_generator_prepare(struct bench_generator *g)
{
    const struct bench_load *load = &g->config.load;
    const uint32_t least = g->payload_at + sl_frame_records_at(SL_FRAME_PING) +
                           load->records * SL_RECORD_ACCUSATION_BYTES;
    g->frame_bytes = load->frame_bytes == 0 ? least : load->frame_bytes - BENCH_FCS_BYTES;
    if (g->frame_bytes != least && g->frame_bytes < least + SL_RECORD_HEAD_BYTES) {
        warnx("--frame-bytes %u: a PING with %u records takes %u bytes, or with "
              "padding %u or more",
              load->frame_bytes, load->records, least + BENCH_FCS_BYTES,
              least + BENCH_FCS_BYTES + SL_RECORD_HEAD_BYTES);
        return -1;
    }
    for (struct bench_queue *q = g->queues; q < g->queues + g->port.queues; q++) {
        q->frames = malloc((size_t)g->config.ahead * g->frame_bytes);
        q->due_tsc = calloc(g->config.ahead, sizeof(*q->due_tsc));
        q->latency_ns = bench_histogram_create();
        if (q->frames == NULL || q->due_tsc == NULL) {
            warnx("--ahead %u: no memory for the frames", g->config.ahead);
            return -1;
        }
    }
    return 0;
}

/* ---- sending and receiving ---- */

/* Answers are not opened: their type and probe number are readable. RSS may bring them to any
 * queue. */
static void receive(struct bench_queue *q)
{
    struct bench_generator *g = q->generator;
    struct rte_mbuf *burst[BENCH_BURST];
    const uint8_t answer_type = g->target.is_echo ? SL_FRAME_PING : SL_FRAME_ACK;
    const uint16_t count = rte_eth_rx_burst(g->port.ethdev_id, q->number, burst, BENCH_BURST);
    const uint64_t now_tsc = rte_rdtsc();
    const double ns_per_tsc = 1e9 / (double)rte_get_tsc_hz();
    uint32_t done = 0, answers[BENCH_QUEUES_MAX] = {0};
    for (uint16_t i = 0; i < count; i++) {
        const uint8_t *frame = bench_generator_take(q, burst[i]);
        if (frame == NULL)
            continue;
        burst[done++] = burst[i];
        const uint32_t probe = sl_be32_load(frame + SL_HEADER_PROBE_AT) - 1;
        const uint32_t queue = probe >> BENCH_AHEAD_BITS, place = probe % (1u << BENCH_AHEAD_BITS);
        if (frame[SL_HEADER_TYPE_AT] != answer_type || queue >= g->port.queues ||
            place >= g->config.ahead)
            continue;
        uint64_t *due = &g->queues[queue].due_tsc[place];
        const uint64_t due_tsc = __atomic_load_n(due, __ATOMIC_RELAXED);
        if (due_tsc < g->start_tsc) /* a duplicate, or too late for its part of the trial */
            continue;
        __atomic_store_n(due, 0, __ATOMIC_RELAXED);
        answers[queue]++;
        sl_histogram_record(q->latency_ns,
                            (uint64_t)((double)(now_tsc - RTE_MIN(due_tsc, now_tsc)) * ns_per_tsc));
    }
    for (uint16_t i = 0; done > 0 && i < g->port.queues; i++) /* once a burst, because it is slow */
        __atomic_fetch_add(&g->queues[i].answered, answers[i], __ATOMIC_RELAXED);
    rte_pktmbuf_free_bulk(burst, done);
}

static uint64_t end_of(const struct bench_generator *g)
{
    return __atomic_load_n(&g->end_tsc, __ATOMIC_RELAXED);
}

static uint64_t answers_of(const struct bench_queue *q)
{
    return __atomic_load_n(&q->answered, __ATOMIC_RELAXED);
}

/* Sends up to a burst. The first PING is due at `due_tsc`, the next ones `interval` ticks apart.
 * Returns how many the port took. */
static uint32_t send_pings(struct bench_queue *q, uint32_t count, double due_tsc, double interval)
{
    struct bench_generator *g = q->generator;
    struct rte_mbuf *burst[BENCH_BURST];
    if (q->prepared - q->used < count) {
        __atomic_store_n(&g->end_tsc, RTE_MIN(rte_rdtsc(), end_of(g)), __ATOMIC_RELAXED);
        return 0;
    }
    if (rte_pktmbuf_alloc_bulk(q->pool, burst, count) != 0)
        return 0;
    for (uint32_t i = 0, place = (uint32_t)(q->used % g->config.ahead); i < count; i++) {
        memcpy(rte_pktmbuf_append(burst[i], (uint16_t)g->frame_bytes),
               q->frames + (size_t)place * g->frame_bytes, g->frame_bytes);
        __atomic_store_n(&q->due_tsc[place], (uint64_t)(due_tsc + i * interval), __ATOMIC_RELAXED);
        place = place + 1 < g->config.ahead ? place + 1 : 0;
    }
    const uint32_t sent = rte_eth_tx_burst(g->port.ethdev_id, q->number, burst, (uint16_t)count);
    rte_pktmbuf_free_bulk(burst + sent, count - sent);
    q->used += sent;
    return sent;
}

/* PINGs that the port refuses are lost. So are those that the generator is too slow for, if they
 * are over a millisecond late at the end. Latency counts from when a PING was due, so there is no
 * coordinated omission. */
static void send_at_rate(struct bench_queue *q)
{
    const struct bench_generator *g = q->generator;
    const double interval = (double)rte_get_tsc_hz() * g->port.queues / g->pace.pps;
    const double start = (double)g->start_tsc + interval * q->number / g->port.queues;
    uint64_t done = 0, now_tsc;
    while ((now_tsc = rte_rdtsc()) < end_of(g)) {
        const uint64_t due =
            (double)now_tsc < start ? 0 : 1 + (uint64_t)(((double)now_tsc - start) / interval);
        const uint32_t count = (uint32_t)RTE_MIN(due - done, (uint64_t)BENCH_BURST);
        if (count > 0 && (send_pings(q, count, start + (double)done * interval, interval) > 0 ||
                          now_tsc < end_of(g)))
            done += count;
        receive(q);
    }
    const double late =
        ((double)end_of(g) - (double)tsc_of_ms(1) - start) / interval - (double)done;
    q->late += late > 0 ? (uint64_t)late : 0;
    q->offered += done;
}

/* PINGs in flight are given up once no answer has come for a while. */
static void send_in_window(struct bench_queue *q)
{
    const struct bench_generator *g = q->generator;
    uint64_t answered = answers_of(q), lost = q->offered - answered, since_tsc = g->start_tsc;
    for (uint64_t now_tsc; (now_tsc = rte_rdtsc()) < end_of(g);) {
        if (q->offered + BENCH_BURST <= answered + lost + g->pace.window)
            q->offered += send_pings(q, BENCH_BURST, (double)now_tsc, 0);
        receive(q);
        if (answered == answers_of(q) && now_tsc - since_tsc <= tsc_of_ms(LINGER_MS))
            continue;
        if (answered == answers_of(q))
            lost = q->offered - answered;
        answered = answers_of(q);
        since_tsc = now_tsc;
    }
}

/* Sends at irregular times, so that PINGs meet every phase of the node's sleep. */
static void send_seldom(struct bench_queue *q)
{
    const struct bench_generator *g = q->generator;
    const uint64_t pause_tsc = tsc_of_ms(g->pace.pause_ms);
    for (uint64_t now_tsc, due_tsc = 0; (now_tsc = rte_rdtsc()) < end_of(g); receive(q)) {
        if (now_tsc < due_tsc)
            continue;
        q->offered += due_tsc == 0 ? 0 : send_pings(q, 1, (double)now_tsc, 0);
        due_tsc = now_tsc + pause_tsc / 2 + sl_prng_next(&q->random) % pause_tsc;
    }
}

static int run_part(void *queue)
{
    struct bench_queue *q = queue;
    const struct bench_generator *g = q->generator;
    while (rte_rdtsc() < g->start_tsc)
        receive(q);
    (g->pace.pps > 0 ? send_at_rate : g->pace.pause_ms > 0 ? send_seldom : send_in_window)(q);
    while (rte_rdtsc() < end_of(g) + tsc_of_ms(LINGER_MS))
        receive(q);
    return 0;
}

/* ---- trials ---- */

static void run_on_queues(struct bench_generator *g, lcore_function_t *run)
{
    for (unsigned i = 1; i < g->port.queues; i++)
        rte_eal_remote_launch(run, &g->queues[i], i);
    run(g->queues);
    rte_eal_mp_wait_lcore();
}

struct bench_flow bench_generator_run(struct bench_generator *g, const struct bench_pace *pace,
                                      uint32_t ms, struct sl_histogram *latency_ns)
{
    struct bench_flow flow = {.seconds = ms / 1e3};
    uint64_t late = 0;
    g->pace = *pace;
    for (uint64_t left_tsc = tsc_of_ms(ms); left_tsc > 0; left_tsc -= g->end_tsc - g->start_tsc) {
        g->end_tsc = g->start_tsc + left_tsc;
        run_on_queues(g, fill);
        /* After a silence a node takes PINGs for old ones at first, and answers only a few. */
        bench_generator_wake(g);
        g->start_tsc = rte_rdtsc() + tsc_of_ms(2 * SL_BACKLOG_NS / 1000000);
        g->end_tsc = g->start_tsc + left_tsc;
        run_on_queues(g, run_part);
    }
    for (struct bench_queue *q = g->queues; q < g->queues + g->port.queues; q++) {
        late += q->late;
        flow.offered += q->offered + q->late;
        flow.answered += q->answered;
        q->offered = q->late = q->answered = 0;
        if (latency_ns != NULL)
            sl_histogram_merge(latency_ns, q->latency_ns);
        sl_histogram_reset(q->latency_ns);
    }
    g->was_slow |= 2 * late > flow.offered - flow.answered;
    return flow;
}

/* ---- captures ---- */

int bench_generator_capture(struct bench_generator *g, const char *path)
{
    const struct {
        uint32_t magic;
        uint16_t major, minor;
        uint32_t reserved[2], longest_bytes, link_type;
    } head = {0xa1b2c3d4,      2, 4, {0},
              BENCH_FRAME_MAX, 1}; /* in this machine's byte order; Ethernet */
    struct rte_mbuf *m = rte_pktmbuf_alloc(g->queues[0].pool);
    FILE *out = fopen(path, "we");
    bool is_written = out != NULL && fwrite(&head, sizeof(head), 1, out) == 1;
    for (uint32_t i = 0; is_written && i < g->config.ahead; i++) { /* a microsecond apart */
        const uint32_t packet[] = {i / 1000000, i % 1000000, g->frame_bytes, g->frame_bytes};
        write_ping(&g->queues[i % g->port.queues], m, i);
        is_written = fwrite(packet, sizeof(packet), 1, out) == 1 &&
                     fwrite(rte_pktmbuf_mtod(m, void *), g->frame_bytes, 1, out) == 1;
    }
    rte_pktmbuf_free(m);
    if (out != NULL && fclose(out) == 0 && is_written)
        return 0;
    warnx("--pcap %s: %s", path, strerror(errno));
    return -1;
}
