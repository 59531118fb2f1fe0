/* SPDX-License-Identifier: BSD-3-Clause */
#include <rte_cycles.h>
#include <rte_ethdev.h>
#include <string.h>

#include "bench/rate/emulator.h"
#include "bench/rate/emulator_private.h"

#define LINGER_MS 50

static void receive_for(struct bench_emulator *e, uint64_t us)
{
    uint64_t end = rte_rdtsc() + rte_get_tsc_hz() / 1000000 * us;
    while (rte_rdtsc() < end)
        bench_emulator_receive(e);
}

/* The first PING is due at `due_tsc`, the next ones `interval` ticks apart. Returns how many were
 * sent. */
static uint32_t send_pings(struct bench_emulator *e, uint32_t count, double due_tsc,
                           double interval)
{
    struct rte_mbuf *burst[BENCH_BURST];
    if (count > BENCH_BURST)
        count = BENCH_BURST;
    if (rte_pktmbuf_alloc_bulk(e->sent_pool, burst, count) != 0)
        return 0;
    for (uint32_t i = 0; i < count; i++) {
        bench_frames_restore(&e->frames, burst[i]);
        const struct bench_frame *frame = bench_frames_of(&e->frames, burst[i]);
        e->due_tsc[frame - e->frames.frames] = (uint64_t)(due_tsc + i * interval);
    }
    uint32_t sent = rte_eth_tx_burst(e->port.ethdev_id, 0, burst, (uint16_t)count);
    for (uint32_t i = sent; i < count; i++)
        e->due_tsc[bench_frames_of(&e->frames, burst[i]) - e->frames.frames] = 0;
    if (sent < count)
        rte_pktmbuf_free_bulk(burst + sent, count - sent);
    e->sent += sent;
    return sent;
}

/* A PING that is due but refused by the port counts as sent and lost. */
static void ping_at_rate(struct bench_emulator *e, double pps, uint64_t end)
{
    double interval = (double)rte_get_tsc_hz() / pps, next = (double)rte_rdtsc();
    for (uint64_t now; (now = rte_rdtsc()) < end;) {
        uint32_t due = (double)now < next ? 0 : 1 + (uint32_t)(((double)now - next) / interval);
        if (due > 0) {
            uint32_t asked = due < BENCH_BURST ? due : BENCH_BURST;
            uint32_t sent = send_pings(e, asked, next, interval);
            e->refused += asked - sent;
            next += interval * asked;
        }
        bench_emulator_receive(e);
    }
}

static void ping_in_window(struct bench_emulator *e, uint32_t window, uint64_t end)
{
    uint64_t patience = rte_get_tsc_hz() / 1000 * LINGER_MS;
    uint64_t lost = 0, answered = e->answered, start = e->sent, since = rte_rdtsc();
    for (uint64_t now; (now = rte_rdtsc()) < end;) {
        uint64_t out = e->sent - start - (e->answered - answered) - lost;
        if (out + BENCH_BURST <= window)
            send_pings(e, BENCH_BURST, (double)now, 0);
        uint64_t before = e->answered;
        bench_emulator_receive(e);
        if (e->answered != before)
            since = now;
        else if (now - since > patience) {
            lost += out;
            since = now;
        }
    }
}

/* Pings at irregular times, so that PINGs meet every phase of the node's sleep. */
static void ping_seldom(struct bench_emulator *e, uint32_t pause_ms, uint64_t end)
{
    uint32_t pause_us = pause_ms * 1000;
    while (rte_rdtsc() < end) {
        receive_for(e, pause_us / 2 + sl_prng_below(&e->random, pause_us));
        send_pings(e, 1, (double)rte_rdtsc(), 0);
    }
}

struct bench_flow bench_emulator_ping(struct bench_emulator *e, const struct bench_pace *pace,
                                      uint32_t ms)
{
    uint64_t start = rte_rdtsc(), end = start + rte_get_tsc_hz() / 1000 * ms;
    memset(e->due_tsc, 0, sizeof(e->due_tsc));
    e->sent = e->answered = e->refused = e->echoed = 0;
    if (pace->pps > 0)
        ping_at_rate(e, pace->pps, end);
    else if (pace->pause_ms > 0)
        ping_seldom(e, pace->pause_ms, end);
    else
        ping_in_window(e, pace->window, end);
    double seconds = (double)(rte_rdtsc() - start) / (double)rte_get_tsc_hz();
    receive_for(e, LINGER_MS * 1000);
    uint64_t offered = e->sent + e->refused;
    return (struct bench_flow){.sent = (double)offered / seconds,
                               .answered = (double)e->answered / seconds,
                               .sent_frames = offered,
                               .lost = offered - e->answered};
}
