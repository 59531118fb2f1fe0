/* SPDX-License-Identifier: BSD-3-Clause */
/* A DPDK load balancer with direct server return. It forwards packets for one service address to
 * live members tagged role=backend.
 *
 *     forwarder [EAL options] -- NAME IPV4 SEED SERVICE KEYS
 *
 * KEYS is the path of the key file, or "insecure" to run without encryption.
 * A flow stays on its backend while that backend is up. All addresses are in one /24. */
#include <arpa/inet.h>
#include <rte_eal.h>
#include <rte_ethdev.h>
#include <rte_ip.h>
#include <signal.h>
#include <starling/dpdk.h>
#include <starling/pool.h>
#include <stdio.h>
#include <string.h>

static volatile sig_atomic_t force_quit;

static void handle_signal(int signal_number)
{
    force_quit = signal_number;
}

static struct rte_mempool *open_port(void)
{
    const struct rte_eth_conf conf = {0};
    struct rte_mempool *packets =
        rte_pktmbuf_pool_create("packets", 8191, 128, 0, RTE_MBUF_DEFAULT_BUF_SIZE, SOCKET_ID_ANY);
    if (packets == NULL || rte_eth_dev_configure(0, 1, 1, &conf) != 0 ||
        rte_eth_rx_queue_setup(0, 0, 512, rte_socket_id(), NULL, packets) != 0 ||
        rte_eth_tx_queue_setup(0, 0, 512, rte_socket_id(), NULL) != 0 || rte_eth_dev_start(0) != 0)
        return NULL;
    rte_eth_promiscuous_enable(0);
    return packets;
}

static struct sl_endpoint parse_endpoint(const char *ipv4)
{
    const in_addr_t ip = inet_addr(ipv4);
    return sl_endpoint_v4((const uint8_t *)&ip, SL_UDP_PORT);
}

/* Picks a backend and rewrites the MAC addresses. Returns false if the packet must be dropped. */
static bool steer(const struct sl_dpdk *dpdk, const struct sl_pool *backends, in_addr_t service,
                  struct rte_mbuf *m)
{
    struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    const struct rte_ipv4_hdr *ip = (const struct rte_ipv4_hdr *)(ether + 1);
    uint32_t ports;
    if (ether->ether_type != RTE_BE16(RTE_ETHER_TYPE_IPV4) || m->data_len < 42 ||
        ip->dst_addr != service)
        return false;
    memcpy(&ports, ip + 1, sizeof(ports));
    struct sl_pool_member backend = {.size_bytes = sizeof(backend)};
    rte_ether_addr_copy(&ether->dst_addr, &ether->src_addr);
    return sl_pool_pick(backends, (uint64_t)ip->src_addr << 32 | ports, &backend, 1) == 1 &&
           sl_dpdk_mac(dpdk, &backend.v4, ether->dst_addr.addr_bytes);
}

static void serve(struct sl_dpdk *dpdk, struct sl_pool *backends, in_addr_t service)
{
    while (!force_quit) {
        struct rte_mbuf *packets[32];
        uint16_t count = rte_eth_rx_burst(0, 0, packets, 32), ready = 0;
        count = sl_dpdk_rx(dpdk, 0, packets, count);
        for (uint16_t i = 0; i < count; i++) {
            if (steer(dpdk, backends, service, packets[i]))
                packets[ready++] = packets[i];
            else
                rte_pktmbuf_free(packets[i]);
        }
        uint16_t sent = ready > 0 ? rte_eth_tx_burst(0, 0, packets, ready) : 0;
        rte_pktmbuf_free_bulk(packets + sent, ready - sent);
        sl_pool_refresh(backends);
        sl_dpdk_poll(dpdk, 0);
    }
}

int main(int count, char **argv)
{
    char keys[4096] = "", errbuf[SL_ERRBUF_SIZE] = "no port";
    int used = rte_eal_init(count, argv);
    if (used < 0 || count - used < 6)
        return fprintf(stderr, "usage: forwarder [EAL options] -- NAME IPV4 SEED SERVICE KEYS\n"),
               2;
    argv += used;
    FILE *file = fopen(argv[5], "r");
    if (file != NULL)
        keys[fread(keys, 1, sizeof(keys) - 1, file)] = '\0';
    struct sl_node_options node = {
        .size_bytes = sizeof(node), .cluster = "demo", .name = argv[1], .profile = "fast"};
    node.v4 = parse_endpoint(argv[2]);
    node.settings = (const char *const[]){"max_pause=200ms", NULL};
    node.keys = keys[0] != '\0' ? keys : NULL;
    node.is_insecure = strcmp(argv[5], "insecure") == 0;
    struct sl_dpdk_options options = {
        .size_bytes = sizeof(options), .node = &node, .v4.prefix_bits = 24, .workers = 1};
    options.packets = open_port();
    const struct sl_endpoint seed = parse_endpoint(argv[3]);
    struct sl_dpdk *dpdk;
    const struct sl_pool_options filter = {.size_bytes = sizeof(filter), .tag = "role=backend"};
    struct sl_pool *backends;
    if (options.packets == NULL || sl_dpdk_attach(&options, &dpdk, errbuf) != 0 ||
        sl_pool_create(sl_dpdk_node(dpdk), &filter, &backends) != 0)
        return fprintf(stderr, "forwarder: %s\n", errbuf), 1;
    signal(SIGINT, handle_signal);
    signal(SIGTERM, handle_signal);
    sl_dpdk_begin(dpdk, 0);
    sl_node_join(sl_dpdk_node(dpdk), 0, &seed, 1);
    serve(dpdk, backends, inet_addr(argv[4]));
    sl_pool_destroy(backends);
    sl_dpdk_end(dpdk, 0);
    sl_dpdk_detach(dpdk);
    rte_eth_promiscuous_disable(0);
    return 0;
}
