/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Measures a forwarder on DPDK's null PMD for scripts/dev/try-forwarders. It prints the main
 * thread's CPU time per packet, in nanoseconds, and exits. It is linked in with --wrap.
 */
#include <pthread.h>
#include <rte_ethdev.h>
#include <starling/dpdk.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SAMPLES   21
#define SAMPLE_US 20000
#define START_US  400000

int __real_rte_eth_dev_start(uint16_t port);
int __real_sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **dpdk,
                          char *errbuf);

/* The null PMD does not write packet data, so prefill each mbuf with a UDP packet to forward. */
static void fill_packet(struct rte_mempool *pool, void *context, void *mbuf, unsigned index)
{
    static const uint8_t packet[64] = {2,    0, 0,   0,  0, 1, 2, 0, 0,  0,  0, 2, 8,  0,
                                       0x45, 0, 0,   50, 0, 0, 0, 0, 64, 17, 0, 0, 10, 0,
                                       0,    9, 198, 18, 0, 1, 4, 0, 0,  9,  0, 30};
    (void)pool, (void)context, (void)index;
    memcpy(rte_pktmbuf_mtod((struct rte_mbuf *)mbuf, void *), packet, sizeof(packet));
}

static void fill_pool(struct rte_mempool *pool, void *context)
{
    rte_mempool_obj_iter(pool, fill_packet, context);
}

static int compare_doubles(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static void *measure_thread(void *clock)
{
    double costs[SAMPLES + 1], before_ns = 0, before = 0;
    usleep(START_US);
    for (unsigned i = 0; i <= SAMPLES; i++) {
        struct rte_eth_stats stats;
        struct timespec t;
        usleep(SAMPLE_US);
        clock_gettime(*(clockid_t *)clock, &t);
        rte_eth_stats_get(0, &stats);
        const double now_ns = (double)t.tv_sec * 1e9 + (double)t.tv_nsec;
        costs[i] = (now_ns - before_ns) / ((double)stats.opackets - before + 1);
        before_ns = now_ns;
        before = (double)stats.opackets;
    }
    qsort(costs + 1, SAMPLES, sizeof(*costs), compare_doubles);
    fprintf(stderr, "\ncost %.2f\n", costs[1 + SAMPLES / 4]); /* lower quartile, to reject noise */
    _exit(0);
}

int __wrap_rte_eth_dev_start(uint16_t port)
{
    static clockid_t clock;
    pthread_t thread;
    rte_mempool_walk(fill_pool, NULL);
    pthread_getcpuclockid(pthread_self(), &clock);
    pthread_create(&thread, NULL, measure_thread, &clock);
    return __real_rte_eth_dev_start(port);
}

/* Use a separate pool, or the null PMD would deliver the node's freed TX mbufs as RX packets. */
int __wrap_sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **dpdk,
                          char *errbuf)
{
    struct sl_dpdk_options own = *options;
    own.packets = rte_pktmbuf_pool_create("node", 511, 0, 0, RTE_MBUF_DEFAULT_BUF_SIZE, 0);
    if (__real_sl_dpdk_attach(&own, dpdk, errbuf) != 0)
        rte_exit(EXIT_FAILURE, "%s\n", errbuf);
    return 0;
}
