/* SPDX-License-Identifier: BSD-3-Clause */
/* A stateful DPDK load balancer (full NAT) whose two instances replicate their flow table, so that
 * TCP connections survive a failover. docs/session-replication.md explains the design.
 *
 *     balancer [EAL options] -- [--no-replication] primary|backup IPV4 PEER VIP KEYS BACKEND...
 *
 * KEYS is the path of the key file. All addresses are in one /24. The program needs two lcores, and
 * a port with two queue pairs. After SIGUSR1, the owner reports when its standby has all flows. */
#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <rte_arp.h>
#include <rte_eal.h>
#include <rte_ethdev.h>
#include <rte_hash.h>
#include <rte_ip.h>
#include <rte_random.h>
#include <rte_tcp.h>
#include <signal.h>
#include <starling/dpdk.h>
#include <starling/group.h>
#include <starling/members.h>
#include <starling/table.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SERVICE_PORT   80
#define NAT_PORT_MIN   1024
#define PORTS          65536
#define PORT_TRIES     256 /* bounds the work per SYN when the table is nearly full */
#define BACKENDS_MAX   16
#define BURST          32
#define SECOND_NS      1000000000ull
#define OPEN_IDLE_NS   (1800 * SECOND_NS)
#define CLOSED_IDLE_NS (2 * SECOND_NS) /* covers retransmissions of the last segments */
#define SCAN_PORTS     128             /* checked for a timeout in each iteration */
#define IDLE_SLEEP_US  500             /* lets the example share its cores */
#define FLOW_PREFIX    "f/"

/* Worker indexes, which are also their TX queues. */
enum { ENGINE, FORWARDER, WORKERS };
enum { CLIENT_FIN = 1, BACKEND_FIN = 2, CLOSED = CLIENT_FIN | BACKEND_FIN };

struct client {
    rte_be32_t ip;
    rte_be16_t port;
} __attribute__((packed));

/* A flow is stored as this key and value. Both instances must have the same byte order. */
struct flow_key {
    char prefix[sizeof(FLOW_PREFIX) - 1];
    uint16_t nat_port;
};

struct flow_value {
    rte_be32_t backend;
    struct client client;
    uint8_t fins;
} __attribute__((packed));

struct flow {
    struct flow_value value;
    bool exists;
    bool is_in_backlog;
    uint32_t generation; /* of the last snapshot that reported it */
    uint64_t used_ns;
};

static const char *const NAMES[] = {"primary", "backup"};

/* Constant after startup. */
static unsigned self, backend_count;
static rte_be32_t vip, backends[BACKENDS_MAX];
static bool replicates = true;
static struct rte_ether_addr own_mac;
static struct rte_mempool *mbufs;
static struct sl_dpdk *dpdk;
static struct sl_node *node;
static uint64_t table_id;

/* Used only by the forwarder. */
static struct flow flows[PORTS]; /* indexed by NAT port */
static struct rte_hash *flows_by_client;
static struct sl_write_queue *write_queue;
static struct sl_subscription *subscription;
static uint16_t backlog[PORTS], backlog_head, backlog_tail; /* a ring of flows to publish */
static uint64_t term;                                       /* the last in which it served */
static bool is_owner;
static uint32_t generation;
static uint64_t term_ns, now_ns;

static _Atomic bool has_left;                     /* from the engine to the forwarder */
static _Atomic bool should_leave, should_confirm; /* from the signal handler to the engine */

static uint64_t read_clock(void *context __rte_unused)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * SECOND_NS + (uint64_t)now.tv_nsec;
}

static struct sl_endpoint make_endpoint(rte_be32_t ip)
{
    return sl_endpoint_v4((const uint8_t *)&ip, SL_UDP_PORT);
}

/* Returns false, and starts ARP, if the MAC address is unknown. */
static bool resolve(rte_be32_t ip, struct rte_ether_addr *mac)
{
    const struct sl_endpoint to = make_endpoint(ip);
    return sl_dpdk_mac(dpdk, &to, mac->addr_bytes);
}

static void check(int result, const char *action)
{
    if (result < 0)
        rte_exit(1, "cannot %s: %s\n", action, strerror(-result));
}

static void sleep_briefly(uint16_t worker)
{
    sl_dpdk_pause(dpdk, worker);
    usleep(IDLE_SLEEP_US);
    sl_dpdk_resume(dpdk);
}

/* The forwarder's own flow table. */

static struct flow *find_flow(const struct client *client)
{
    void *flow;
    return rte_hash_lookup_data(flows_by_client, client, &flow) >= 0 ? flow : NULL;
}

static void remove_flow(struct flow *flow)
{
    if (flow->exists && find_flow(&flow->value.client) == flow)
        rte_hash_del_key(flows_by_client, &flow->value.client);
    flow->exists = false;
}

static void store_flow(struct flow *flow, const struct flow_value *value)
{
    remove_flow(flow);
    flow->value = *value;
    flow->exists = true;
    rte_hash_add_key_data(flows_by_client, &value->client, flow); /* has space for every port */
}

static struct flow *create_flow(struct client client)
{
    static unsigned next_backend;
    for (unsigned i = 0; i < PORT_TRIES; i++) {
        struct flow *flow = &flows[NAT_PORT_MIN + rte_rand_max(PORTS - NAT_PORT_MIN)];
        if (!flow->exists) {
            const rte_be32_t backend = backends[next_backend++ % backend_count];
            store_flow(flow, &(struct flow_value){.backend = backend, .client = client});
            return flow;
        }
    }
    return NULL;
}

/* Replication: the owner writes its flows to the group's table, and a standby mirrors that. */

static void mark_changed(struct flow *flow)
{
    if (replicates && !flow->is_in_backlog) {
        flow->is_in_backlog = true;
        backlog[backlog_tail++] = (uint16_t)(flow - flows);
    }
}

/* The flows that do not fit in the write queue stay in the backlog. */
static unsigned publish_flows(void)
{
    struct flow_key keys[BURST];
    struct sl_write writes[BURST];
    unsigned count = 0;
    for (uint16_t i = backlog_head; i != backlog_tail && count < BURST; i++, count++) {
        const struct flow *flow = &flows[backlog[i]];
        keys[count].nat_port = backlog[i];
        memcpy(keys[count].prefix, FLOW_PREFIX, sizeof(keys[count].prefix));
        writes[count] = (struct sl_write){.type = flow->exists ? SL_WRITE_SET : SL_WRITE_DELETE,
                                          .table_id = table_id,
                                          .term = term,
                                          .key = &keys[count],
                                          .key_bytes = sizeof(struct flow_key),
                                          .value = &flow->value,
                                          .value_bytes = sizeof(flow->value)};
    }
    count = sl_write_queue_enqueue_burst(write_queue, writes, count);
    for (unsigned i = 0; i < count; i++)
        flows[backlog[backlog_head++]].is_in_backlog = false;
    return count;
}

static struct flow *flow_by_key(const void *unaligned_key)
{
    struct flow_key key;
    memcpy(&key, unaligned_key, sizeof(key));
    return &flows[key.nat_port];
}

/* `value` is NULL if the table has no such flow. */
static void import_flow(struct flow *flow, const struct flow_value *value)
{
    if (value == NULL) {
        remove_flow(flow);
        return;
    }
    store_flow(flow, value);
    resolve(value->client.ip, &(struct rte_ether_addr){0}); /* ahead of a takeover */
}

/* Repeat a write that the standby had no time for. Undo one that came after the end of its term. */
static void handle_rejected(void *context __rte_unused, const struct sl_write *write, int error)
{
    if (error == -EAGAIN) {
        mark_changed(flow_by_key(write->key));
        return;
    }
    struct flow_value value;
    struct sl_lookup lookup = {.member_id = table_id,
                               .key = write->key,
                               .key_bytes = write->key_bytes,
                               .value = &value,
                               .capacity_bytes = sizeof(value)};
    import_flow(flow_by_key(write->key),
                sl_node_lookup_burst(node, &lookup, 1) == 1 ? &value : NULL);
}

static void remove_stale_flows(void)
{
    for (struct flow *flow = flows; flow < flows + PORTS; flow++) {
        if (flow->generation != generation)
            remove_flow(flow);
    }
}

/*
 * Adopt a flow that a returning instance has added to the table, unless its port or its client is
 * in use again. Then write this instance's flow, which also overrides any write that is on its way.
 */
static void merge_flow(struct flow *flow, const struct flow_value *value)
{
    if (flow->exists && memcmp(&flow->value, value, sizeof(*value)) == 0)
        return;
    if (!flow->exists && find_flow(&value->client) == NULL) {
        import_flow(flow, value);
        flow->used_ns = now_ns;
    }
    mark_changed(flow);
}

static void apply_key_change(const struct sl_change *change)
{
    struct flow *flow = flow_by_key(change->key);
    const struct flow_value *value = change->value_bytes == sizeof(*value) ? change->value : NULL;
    if (!is_owner)
        import_flow(flow, value);
    else if (value != NULL && !(change->flags & SL_CHANGE_OWN_WRITE))
        merge_flow(flow, value);
    flow->generation = generation;
}

static void apply_change(const struct sl_change *change)
{
    if (change->key_bytes == sizeof(struct flow_key)) {
        apply_key_change(change);
    } else if (change->type == SL_CHANGE_SNAPSHOT_BEGIN) {
        generation++;
    } else if (change->type == SL_CHANGE_SNAPSHOT_END && !is_owner) {
        remove_stale_flows();
    } else if (change->type == SL_CHANGE_TERM_BEGIN) {
        if (term == 0) /* it may replace the end of a first snapshot that has overflowed */
            remove_stale_flows();
        term = change->term;
        term_ns = now_ns;
    }
    is_owner = change->term != 0 && change->type != SL_CHANGE_TERM_END;
}

/* After a term, a read confirms its last writes, so it waits until they are published. */
static unsigned follow_table(void)
{
    struct sl_change changes[BURST];
    const bool has_ended = sl_group_term(node, 0) != term;
    const bool has_published = sl_write_queue_poll(write_queue) && backlog_head == backlog_tail;
    if (has_ended && !has_published)
        return 0;
    const int count = sl_subscription_read_burst(subscription, changes, BURST);
    for (int i = 0; i < count; i++)
        apply_change(&changes[i]);
    return count > 0 ? (unsigned)count : 0;
}

/* Only the owner sees traffic, so a takeover restarts all timeouts. */
static void expire_flows(void)
{
    static uint16_t next_port;
    for (unsigned i = 0; i < SCAN_PORTS; i++) {
        struct flow *flow = &flows[next_port++];
        const uint64_t idle_ns = flow->value.fins == CLOSED ? CLOSED_IDLE_NS : OPEN_IDLE_NS;
        if (flow->exists && now_ns > RTE_MAX(flow->used_ns, term_ns) + idle_ns) {
            remove_flow(flow);
            mark_changed(flow);
        }
    }
}

/* Forwarding. */

/* Returns the segment's flow, or NULL if it has none. */
static struct flow *track_connection(rte_be32_t source, const struct rte_tcp_hdr *tcp)
{
    const bool is_from_client = ntohs(tcp->dst_port) == SERVICE_PORT;
    const bool opens = is_from_client && tcp->tcp_flags & RTE_TCP_SYN_FLAG;
    const struct client client = {source, tcp->src_port};
    struct flow *flow = is_from_client ? find_flow(&client) : &flows[ntohs(tcp->dst_port)];
    if (flow == NULL || !flow->exists)
        flow = opens ? create_flow(client) : NULL;
    if (flow == NULL || (!is_from_client && source != flow->value.backend))
        return NULL;

    uint8_t fins = opens ? 0 : flow->value.fins;
    if (tcp->tcp_flags & RTE_TCP_FIN_FLAG)
        fins |= is_from_client ? CLIENT_FIN : BACKEND_FIN;
    if (tcp->tcp_flags & RTE_TCP_RST_FLAG)
        fins = CLOSED;
    if (opens || fins != flow->value.fins)
        mark_changed(flow);
    flow->value.fins = fins;
    flow->used_ns = now_ns;
    return flow;
}

/* Updates a checksum for a changed field (RFC 1624, equation 3). */
static uint16_t adjust_checksum(uint16_t checksum, uint32_t from, uint32_t to)
{
    uint64_t sum = (uint64_t)(uint16_t)~checksum + ~from + to;
    while (sum > UINT16_MAX)
        sum = (sum & UINT16_MAX) + (sum >> 16);
    return (uint16_t)~sum;
}

/* Translates client -> VIP:80 to VIP:NAT port -> backend:80, and the reverse. */
static bool translate(struct rte_ether_hdr *ether, size_t bytes)
{
    struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)(ether + 1);
    struct rte_tcp_hdr *tcp = (struct rte_tcp_hdr *)(ip + 1);
    if (bytes < sizeof(*ether) + sizeof(*ip) + sizeof(*tcp) ||
        ip->version_ihl != RTE_IPV4_VHL_DEF || ip->next_proto_id != IPPROTO_TCP ||
        ntohs(ip->fragment_offset) & ~RTE_IPV4_HDR_DF_FLAG || ip->dst_addr != vip)
        return false;
    const struct flow *flow = track_connection(ip->src_addr, tcp);
    if (flow == NULL)
        return false;

    const bool is_from_client = ntohs(tcp->dst_port) == SERVICE_PORT;
    const uint32_t old_ports = (uint32_t)tcp->src_port + tcp->dst_port;
    tcp->src_port = htons(is_from_client ? (uint16_t)(flow - flows) : SERVICE_PORT);
    tcp->dst_port = is_from_client ? htons(SERVICE_PORT) : flow->value.client.port;
    tcp->cksum = adjust_checksum(tcp->cksum, old_ports, (uint32_t)tcp->src_port + tcp->dst_port);
    /* The VIP only changes places, which does not affect the checksums. */
    ip->dst_addr = is_from_client ? flow->value.backend : flow->value.client.ip;
    tcp->cksum = adjust_checksum(tcp->cksum, ip->src_addr, ip->dst_addr);
    ip->hdr_checksum = adjust_checksum(ip->hdr_checksum, ip->src_addr, ip->dst_addr);
    ip->src_addr = vip;
    ether->src_addr = own_mac;
    return resolve(ip->dst_addr, &ether->dst_addr);
}

static void send_arp_reply(struct rte_ether_addr to_mac, rte_be32_t to_ip)
{
    struct rte_mbuf *m = rte_pktmbuf_alloc(mbufs);
    if (m == NULL)
        return;
    struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    struct rte_arp_hdr *arp = (struct rte_arp_hdr *)(ether + 1);
    *ether = (struct rte_ether_hdr){to_mac, own_mac, htons(RTE_ETHER_TYPE_ARP)};
    *arp = (struct rte_arp_hdr){.arp_hardware = htons(RTE_ARP_HRD_ETHER),
                                .arp_protocol = htons(RTE_ETHER_TYPE_IPV4),
                                .arp_hlen = sizeof(own_mac),
                                .arp_plen = sizeof(vip),
                                .arp_opcode = htons(RTE_ARP_OP_REPLY),
                                .arp_data = {own_mac, vip, to_ip == vip ? own_mac : to_mac, to_ip}};
    m->pkt_len = m->data_len = sizeof(*ether) + sizeof(*arp);
    if (rte_eth_tx_burst(0, FORWARDER, &m, 1) == 0)
        rte_pktmbuf_free(m);
}

/* Sends a gratuitous ARP at a takeover, and then every second in case one is lost. */
static void announce_vip(bool is_active)
{
    static uint64_t due_ns;
    if (!is_active) {
        due_ns = 0;
    } else if (now_ns >= due_ns) {
        send_arp_reply((struct rte_ether_addr){{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}}, vip);
        due_ns = now_ns + SECOND_NS;
    }
}

/* Keeps the backends resolved, so that no packet is dropped while it waits for ARP. */
static void resolve_backends(void)
{
    static uint64_t due_ns, next;
    if (now_ns >= due_ns) {
        resolve(backends[next++ % backend_count], &(struct rte_ether_addr){0});
        due_ns = now_ns + SECOND_NS / backend_count;
    }
}

/* Returns true if the packet is to be forwarded. */
static bool handle_packet(struct rte_mbuf *m)
{
    struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    const struct rte_arp_hdr *arp = (const struct rte_arp_hdr *)(ether + 1);
    if (m->data_len < sizeof(*ether) + sizeof(*arp))
        return false;
    if (ntohs(ether->ether_type) == RTE_ETHER_TYPE_ARP &&
        ntohs(arp->arp_opcode) == RTE_ARP_OP_REQUEST && arp->arp_data.arp_tip == vip)
        send_arp_reply(arp->arp_data.arp_sha, arp->arp_data.arp_sip);
    return ntohs(ether->ether_type) == RTE_ETHER_TYPE_IPV4 &&
           rte_is_same_ether_addr(&ether->dst_addr, &own_mac) && translate(ether, m->data_len);
}

static unsigned forward_burst(uint16_t rx_queue, const uint64_t *lease)
{
    struct rte_mbuf *packets[BURST];
    const uint16_t received = rte_eth_rx_burst(0, rx_queue, packets, BURST);
    const uint16_t count = sl_dpdk_rx(dpdk, FORWARDER, packets, received);
    now_ns = read_clock(NULL);
    const bool is_active =
        sl_group_may_serve(lease, now_ns) && is_owner && sl_group_term(node, 0) == term;
    announce_vip(is_active);
    if (is_active)
        expire_flows();
    uint16_t ready = 0;
    for (uint16_t i = 0; i < count; i++) {
        if (is_active && handle_packet(packets[i]))
            packets[ready++] = packets[i];
        else
            rte_pktmbuf_free(packets[i]);
    }
    while (publish_flows() > 0) /* before the lease can end */
        continue;
    const uint16_t sent = ready > 0 ? rte_eth_tx_burst(0, FORWARDER, packets, ready) : 0;
    rte_pktmbuf_free_bulk(packets + sent, ready - sent);
    return received;
}

static int run_forwarder(void *argument __rte_unused)
{
    check(sl_dpdk_begin(dpdk, FORWARDER), "start the forwarder");
    const uint64_t *lease = sl_group_deadline(node, 0);
    while (!has_left) {
        unsigned work = follow_table();
        for (uint16_t queue = 0; queue < WORKERS; queue++)
            work += forward_burst(queue, lease);
        resolve_backends();
        if (!sl_dpdk_poll(dpdk, FORWARDER) && work == 0)
            sleep_briefly(FORWARDER);
    }
    sl_dpdk_end(dpdk, FORWARDER);
    return 0;
}

/* The engine's lcore, which only reports what happens. */

static struct sl_table_status read_table_status(void)
{
    struct sl_table_status status = {.size_bytes = sizeof(status)};
    check(sl_table_get_status(node, 0, &status), "read the table's status");
    return status;
}

static void report_table(void)
{
    static uint64_t due_ns, keys;
    static bool is_ready;
    const struct sl_table_status status = read_table_status();
    if (!is_ready && status.copies[self].state == SL_COPY_VERIFIED) {
        is_ready = true;
        puts("ready");
    }
    if (status.keys != keys && read_clock(NULL) >= due_ns) {
        keys = status.keys;
        due_ns = read_clock(NULL) + SECOND_NS;
        printf("%" PRIu64 " flows\n", keys);
    }
}

static void confirm_replication(void)
{
    const struct sl_table_status status = read_table_status();
    if (status.term != 0 && status.acknowledged >= status.version) {
        should_confirm = false;
        puts("replicated");
    }
}

static void run_engine(void)
{
    struct sl_node_event event = {.size_bytes = sizeof(event)};
    while (!has_left) {
        while (sl_node_next_event(node, &event) == 0) {
            if (event.type == SL_EVENT_GROUP_ACQUIRED || event.type == SL_EVENT_GROUP_RELEASED)
                puts(event.type == SL_EVENT_GROUP_ACQUIRED ? "active" : "standby");
            has_left |= event.type == SL_EVENT_SELF_LEFT;
        }
        if (should_leave)
            sl_node_leave(node, 0);
        const bool is_asked = should_confirm; /* before the poll that applies the earlier writes */
        if (sl_dpdk_poll(dpdk, ENGINE))
            continue;
        if (is_asked)
            confirm_replication();
        report_table();
        sleep_briefly(ENGINE);
    }
}

/* Setup. */

static void open_port(void)
{
    mbufs =
        rte_pktmbuf_pool_create("mbufs", 8191, 128, 0, RTE_MBUF_DEFAULT_BUF_SIZE, SOCKET_ID_ANY);
    check(mbufs != NULL ? 0 : -rte_errno, "allocate mbufs");
    check(rte_eth_dev_configure(0, WORKERS, WORKERS, &(struct rte_eth_conf){0}), "set up port 0");
    for (uint16_t i = 0; i < WORKERS; i++) {
        check(rte_eth_rx_queue_setup(0, i, 1024, rte_socket_id(), NULL, mbufs), "set up RX");
        check(rte_eth_tx_queue_setup(0, i, 1024, rte_socket_id(), NULL), "set up TX");
    }
    check(rte_eth_dev_start(0), "start port 0");
    check(rte_eth_macaddr_get(0, &own_mac), "read the MAC address");
}

static void print_log(void *context __rte_unused, int level __rte_unused, const char *line)
{
    fprintf(stderr, "starling: %s\n", line);
}

static void handle_failure(void *context __rte_unused, const char *reason)
{
    rte_panic("the node is disabled: %s\n", reason);
}

static void attach_node(struct sl_endpoint address, const char *key_path)
{
    char keys[4096], errbuf[SL_ERRBUF_SIZE];
    FILE *file = fopen(key_path, "r");
    if (file == NULL)
        rte_exit(1, "cannot open the key file '%s': %s\n", key_path, strerror(errno));
    keys[fread(keys, 1, sizeof(keys) - 1, file)] = '\0';
    fclose(file);
    struct sl_group_config group = {.size_bytes = sizeof(group),
                                    .name = "vip",
                                    .quorum = SL_QUORUM_OPTIONAL,
                                    .preempt_delay_ns = SECOND_NS,
                                    .candidate_count = 2,
                                    .candidates = {{"primary", 2}, {"backup", 1}},
                                    .table = "flows",
                                    .table_max_keys = PORTS};
    memcpy(group.address4, &vip, sizeof(vip)); /* the node probes it before a takeover */
    const struct sl_failover_config failover = {
        .size_bytes = sizeof(failover),
        .voters = {.version = 1, .count = 2, .names = {"primary", "backup"}},
        .groups = &group,
        .group_count = 1,
        .read_clock = read_clock};
    const struct sl_node_options member = {.size_bytes = sizeof(member),
                                           .cluster = "balancer",
                                           .name = NAMES[self],
                                           .v4 = address,
                                           .keys = keys,
                                           .failed = handle_failure,
                                           .failover = &failover};
    const struct sl_dpdk_options options = {.size_bytes = sizeof(options),
                                            .node = &member,
                                            .v4.prefix_bits = 24,
                                            .packets = mbufs,
                                            .workers = WORKERS,
                                            .log = print_log};
    if (sl_dpdk_attach(&options, &dpdk, errbuf) != 0)
        rte_exit(1, "%s\n", errbuf);
    node = sl_dpdk_node(dpdk);
    table_id = read_table_status().id;
}

static rte_be32_t parse_ip(const char *text)
{
    rte_be32_t ip;
    if (inet_pton(AF_INET, text, &ip) != 1)
        rte_exit(2, "invalid address '%s': expected an IPv4 address\n", text);
    return ip;
}

static void handle_signal(int signal_number)
{
    if (signal_number == SIGUSR1)
        should_confirm = true;
    else
        should_leave = true;
}

int main(int argc, char **argv)
{
    setlinebuf(stdout);
    int first = rte_eal_init(argc, argv) + 1;
    check(first > 0 ? 0 : -rte_errno, "initialize the EAL");
    replicates = first == argc || strcmp(argv[first], "--no-replication") != 0;
    first += !replicates;
    argc -= first, argv += first;
    self = argc > 0 && strcmp(argv[0], "backup") == 0;
    if (argc < 6 || argc > 5 + BACKENDS_MAX || strcmp(argv[0], NAMES[self]) != 0 ||
        rte_lcore_count() != WORKERS)
        rte_exit(2, "usage: balancer [EAL options for two lcores] -- [--no-replication] "
                    "primary|backup IPV4 PEER VIP KEYS BACKEND...\n");
    const struct sl_endpoint seeds[] = {make_endpoint(parse_ip(argv[1])),
                                        make_endpoint(parse_ip(argv[2]))};
    vip = parse_ip(argv[3]);
    for (int i = 5; i < argc; i++)
        backends[backend_count++] = parse_ip(argv[i]);

    const struct rte_hash_parameters table = {.name = "flows",
                                              .entries = PORTS,
                                              .key_len = sizeof(struct client),
                                              .socket_id = SOCKET_ID_ANY,
                                              .extra_flag = RTE_HASH_EXTRA_FLAGS_EXT_TABLE};
    flows_by_client = rte_hash_create(&table);
    check(flows_by_client != NULL ? 0 : -rte_errno, "create the flow table");
    open_port();
    attach_node(seeds[0], argv[4]);
    check(sl_write_queue_create(dpdk, 0, handle_rejected, NULL, &write_queue), "create a queue");
    check(sl_dpdk_begin(dpdk, ENGINE), "start the engine");
    const struct sl_subscription_options selection = {.size_bytes = sizeof(selection),
                                                      .table_id = table_id,
                                                      .prefix = FLOW_PREFIX,
                                                      .prefix_bytes = strlen(FLOW_PREFIX),
                                                      .flags = SL_SUBSCRIBE_HANDOVERS};
    check(sl_subscription_create(node, &selection, &subscription), "subscribe");
    check(sl_node_join(node, 0, seeds, RTE_DIM(seeds)), "join");
    signal(SIGINT, handle_signal);
    signal(SIGTERM, handle_signal);
    signal(SIGUSR1, handle_signal);
    puts("joining");
    rte_eal_mp_remote_launch(run_forwarder, NULL, SKIP_MAIN);
    run_engine();
    sl_dpdk_end(dpdk, ENGINE);
    rte_eal_mp_wait_lcore();
    sl_subscription_destroy(subscription);
    sl_dpdk_detach(dpdk);
    return 0;
}
