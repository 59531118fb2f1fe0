/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/others.h"

#include <stdlib.h>
#include <string.h>

#include "bench/rate/emulated_members.h"
#include "dataplane/embed/state.h"

#define BURST 32

struct bench_others {
    struct sl_dpdk dpdk; /* only its addresses are used */
    struct rte_mbuf packets[BURST];
    uint8_t bytes[BURST][64];
};

/* UDP over IPv4, to another address on the port. */
static void write_packet(uint8_t *at, uint32_t number)
{
    struct rte_ether_hdr *ether = (struct rte_ether_hdr *)at;
    struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)(ether + 1);
    ether->ether_type = RTE_BE16(RTE_ETHER_TYPE_IPV4);
    ip->version_ihl = RTE_IPV4_VHL_DEF;
    ip->next_proto_id = IPPROTO_UDP;
    ip->dst_addr = rte_cpu_to_be_32(RTE_IPV4(10, 99, 0, 1) + number % 8);
}

struct bench_others *bench_others_create(void)
{
    struct bench_others *o = aligned_alloc(RTE_CACHE_LINE_SIZE, sizeof(*o));
    const struct sl_endpoint own = bench_member_v4(0);
    if (o == NULL)
        return NULL;
    memset(o, 0, sizeof(*o));
    o->dpdk.runtime.net.v4.set = true;
    memcpy(o->dpdk.runtime.net.v4.address, own.ip + 12, 4);
    for (uint32_t i = 0; i < BURST; i++) {
        write_packet(o->bytes[i], i);
        o->packets[i].buf_addr = o->bytes[i];
        o->packets[i].data_len = sizeof(o->bytes[i]);
    }
    return o;
}

uint64_t bench_others_run(struct bench_others *o, uint32_t count)
{
    uint64_t left = 0;
    for (uint32_t done = 0; done < count; done += BURST) {
        struct rte_mbuf *burst[BURST];
        for (uint32_t i = 0; i < BURST; i++)
            burst[i] = &o->packets[i];
        left += sl_dpdk_rx(&o->dpdk, 0, burst, BURST);
    }
    return left;
}
