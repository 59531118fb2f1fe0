/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/peer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <rte_ip.h>
#include <rte_lcore.h>
#include <rte_udp.h>
#include <urcu/urcu-qsbr.h>

#include "bench/rate/load.h"
#include "lib/crypto/aead/aead.h"
#include "ports/os/clocks.h"
#include "ports/packet_io/device/udp_socket.h"

/* ---- client ---- */

#define WINDOW      256 /* PINGs in flight: several batches, but within the socket buffer */
#define BATCH       32
#define REPLY_BYTES 256
#define TIMEOUT_US  20000 /* pings in flight count as lost after this silence */

struct bench_cpus bench_cpus_select(void)
{
    struct bench_cpus layout = {.cpu = 0};
    sched_getaffinity(0, sizeof(layout.others), &layout.others);
    for (int cpu = 0; cpu < CPU_SETSIZE; cpu++)
        if (CPU_ISSET((size_t)cpu, &layout.others))
            layout.cpu = cpu;
    if (CPU_COUNT(&layout.others) > 1)
        CPU_CLR((size_t)layout.cpu, &layout.others);
    return layout;
}

void bench_pin_to_server_cpu(const struct bench_cpus *layout)
{
    cpu_set_t cpus;
    CPU_ZERO(&cpus);
    CPU_SET((size_t)layout->cpu, &cpus);
    sched_setaffinity(0, sizeof(cpus), &cpus);
}

void bench_pin_to_client_cpus(const struct bench_cpus *layout)
{
    sched_setaffinity(0, sizeof(layout->others), &layout->others);
}

/* Return 0, or -1 after printing an error. */
static int client_open(struct bench_client *client, uint16_t port, const uint8_t *ping,
                       uint32_t ping_bytes)
{
    struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval timeout = {0, TIMEOUT_US};
    *client = (struct bench_client){.ping = ping, .ping_bytes = ping_bytes};
    client->fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (client->fd >= 0 && connect(client->fd, (struct sockaddr *)&to, sizeof(to)) == 0 &&
        setsockopt(client->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) == 0)
        return 0;
    fprintf(stderr, "starling-bench: cannot connect to 127.0.0.1 port %u: %s\n", port,
            strerror(errno));
    return -1;
}

static void client_close(struct bench_client *client)
{
    if (client->fd >= 0)
        close(client->fd);
}

static unsigned send_batch(const struct bench_client *client, unsigned count)
{
    static uint8_t pings[BATCH][BENCH_FRAME_MAX];
    struct mmsghdr messages[BATCH];
    struct iovec parts[BATCH];
    memset(messages, 0, sizeof(messages));
    for (unsigned i = 0; i < count; i++) {
        parts[i] =
            (struct iovec){memcpy(pings[i], client->ping, client->ping_bytes), client->ping_bytes};
        if (client->senders != NULL)
            bench_senders_seal_frame(client->senders, client->member, pings[i], client->ping_bytes);
        messages[i].msg_hdr.msg_iov = &parts[i];
        messages[i].msg_hdr.msg_iovlen = 1;
    }
    int sent = sendmmsg(client->fd, messages, count, 0);
    return sent > 0 ? (unsigned)sent : 0;
}

static unsigned receive_batch(const struct bench_client *client)
{
    static uint8_t replies[BATCH][REPLY_BYTES];
    struct mmsghdr messages[BATCH];
    struct iovec parts[BATCH];
    memset(messages, 0, sizeof(messages));
    for (unsigned i = 0; i < BATCH; i++) {
        parts[i] = (struct iovec){replies[i], REPLY_BYTES};
        messages[i].msg_hdr.msg_iov = &parts[i];
        messages[i].msg_hdr.msg_iovlen = 1;
    }
    int received = recvmmsg(client->fd, messages, BATCH, MSG_WAITFORONE, NULL);
    return received > 0 ? (unsigned)received : 0;
}

/* Sends pings for `ms`. Returns the number of replies, and the time taken in *elapsed_ns. */
static uint64_t client_run(struct bench_client *client, uint32_t ms, uint64_t *elapsed_ns)
{
    uint64_t start = sl_time_ns(CLOCK_MONOTONIC), end = start + ms * 1000000ull, replies = 0;
    unsigned out = 0;
    while (sl_time_ns(CLOCK_MONOTONIC) < end) {
        while (out + BATCH <= WINDOW) {
            unsigned sent = send_batch(client, BATCH);
            out += sent;
            if (sent < BATCH)
                break;
        }
        unsigned received = receive_batch(client);
        replies += received;
        out = received == 0 || received > out ? 0 : out - received;
    }
    for (unsigned received; out > 0 && (received = receive_batch(client)) > 0;) {
        replies += received; /* count late replies, since their CPU time is included */
        out -= SL_MIN(received, out);
    }
    *elapsed_ns = sl_time_ns(CLOCK_MONOTONIC) - start;
    return replies;
}

/* Start a server thread on `cpu` and store its CPU-time clock in *clock. Return 0 or -errno. */
static int start_thread(void *(*serve)(void *), void *peer, int cpu, pthread_t *thread,
                        clockid_t *clock)
{
    pthread_attr_t attributes;
    cpu_set_t cpus;
    CPU_ZERO(&cpus);
    CPU_SET((size_t)cpu, &cpus);
    pthread_attr_init(&attributes);
    pthread_attr_setaffinity_np(&attributes, sizeof(cpus), &cpus);
    int error = pthread_create(thread, &attributes, serve, peer);
    pthread_attr_destroy(&attributes);
    return error == 0 ? -pthread_getcpuclockid(*thread, clock) : -error;
}

/* ---- a kernel socket ---- */

#define DATAGRAM_BYTES 2048
#define IDLE_POLL_US   50000 /* how often an idle server checks whether it should end */

struct bench_kernel_peer {
    struct bench_client client;
    pthread_t thread;
    clockid_t clock; /* measures the server's CPU time */
    int fd;
    uint32_t reply_bytes;
    bool stop; /* set by the client thread */
    uint8_t pings[BATCH][DATAGRAM_BYTES];
    uint8_t reply[DATAGRAM_BYTES];
};

/* Reply with a canned datagram, which is the minimum work for a socket-based server. */
static void *serve_canned_reply(void *argument)
{
    struct bench_kernel_peer *peer = argument;
    struct sockaddr_in from[BATCH];
    struct mmsghdr messages[BATCH];
    struct iovec in[BATCH], out = {peer->reply, peer->reply_bytes};
    while (!__atomic_load_n(&peer->stop, __ATOMIC_RELAXED)) {
        for (int i = 0; i < BATCH; i++) {
            in[i] = (struct iovec){peer->pings[i], DATAGRAM_BYTES};
            messages[i].msg_hdr = (struct msghdr){.msg_name = &from[i],
                                                  .msg_namelen = sizeof(from[i]),
                                                  .msg_iov = &in[i],
                                                  .msg_iovlen = 1};
        }
        int n = recvmmsg(peer->fd, messages, BATCH, MSG_WAITFORONE, NULL);
        for (int i = 0; i < n; i++)
            messages[i].msg_hdr.msg_iov = &out;
        for (int sent = 0, once; sent < n; sent += once) {
            once = sendmmsg(peer->fd, messages + sent, (unsigned)(n - sent), 0);
            if (once <= 0)
                break;
        }
    }
    return NULL;
}

static int open_server(struct bench_kernel_peer *peer, uint16_t *port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval timeout = {0, IDLE_POLL_US};
    socklen_t bytes = sizeof(at);
    peer->fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (peer->fd < 0 || bind(peer->fd, (struct sockaddr *)&at, sizeof(at)) != 0 ||
        setsockopt(peer->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) != 0 ||
        getsockname(peer->fd, (struct sockaddr *)&at, &bytes) != 0)
        return -errno;
    *port = ntohs(at.sin_port);
    return 0;
}

struct bench_kernel_peer *bench_kernel_peer_start(int cpu, const uint8_t *ping, uint32_t ping_bytes,
                                                  uint32_t reply_bytes)
{
    struct bench_kernel_peer *peer = calloc(1, sizeof(*peer));
    uint16_t port = 0;
    if (peer == NULL)
        return NULL;
    peer->reply_bytes = reply_bytes;
    memcpy(peer->reply, ping, SL_MIN(ping_bytes, reply_bytes));
    int error = open_server(peer, &port);
    if (error == 0)
        error = start_thread(serve_canned_reply, peer, cpu, &peer->thread, &peer->clock);
    if (error == 0) {
        if (client_open(&peer->client, port, ping, ping_bytes) == 0)
            return peer;
        bench_kernel_peer_stop(peer);
        return NULL;
    }
    fprintf(stderr, "starling-bench: cannot start a UDP server on 127.0.0.1: %s\n",
            strerror(-error));
    free(peer);
    return NULL;
}

int bench_kernel_peer_run(struct bench_kernel_peer *peer, uint32_t ms,
                          struct bench_peer_result *out)
{
    uint64_t elapsed_ns;
    uint64_t before_ns = sl_time_ns(peer->clock);
    uint64_t replies = client_run(&peer->client, ms, &elapsed_ns);
    if (replies == 0)
        return -1;
    out->acks_per_s = (double)replies * 1e9 / (double)elapsed_ns;
    out->cpu_ns_per_ack = (double)(sl_time_ns(peer->clock) - before_ns) / (double)replies;
    return 0;
}

void bench_kernel_peer_stop(struct bench_kernel_peer *peer)
{
    if (peer == NULL)
        return;
    __atomic_store_n(&peer->stop, true, __ATOMIC_RELAXED);
    pthread_join(peer->thread, NULL);
    client_close(&peer->client);
    close(peer->fd);
    free(peer);
}

/* ---- memberlist ---- */

/*
 * Path of the memberlist responder, relative to this program. It is built only if Go and the
 * memberlist package are installed.
 */
#define PROGRAM "bench/rate/starling-bench-memberlist"

struct bench_memberlist_peer {
    struct bench_client client;
    uint8_t sealed[64]; /* the encrypted PING, if encryption is on */
    pid_t pid;
    FILE *to, *from;
};

/* The smallest valid memberlist PING: type 0, then {"SeqNo": 1, "Node": "bench"} in MessagePack. */
static const uint8_t minimal_ping[] = {0,    0x82, 0xa5, 'S', 'e', 'q',  'N', 'o',
                                       0xce, 0,    0,    0,   1,   0xa4, 'N', 'o',
                                       'd',  'e',  0xa5, 'b', 'e', 'n',  'c', 'h'};

#define SECRET "0123456789abcdef"

/*
 * Encrypt the PING in memberlist's format: version 1, nonce, ciphertext and tag. Return its length,
 * or 0 if AES-128-GCM is unavailable.
 */
static uint32_t seal_ping(uint8_t *out)
{
    alignas(64) uint8_t key[SL_AEAD_PREPARED_BYTES_MAX];
    struct sl_aead aead;
    void *memory = aligned_alloc(64, sl_aead_memory_bytes());
    uint8_t *text = out + 1 + SL_AEAD_NONCE_BYTES;
    struct sl_aead_op one = {.key = (const struct sl_aead_key *)(void *)key,
                             .nonce = out + 1,
                             .aad = out,
                             .text = text,
                             .text_bytes = sizeof(minimal_ping),
                             .tag = text + sizeof(minimal_ping)};
    out[0] = 1;
    memcpy(text, minimal_ping, sizeof(minimal_ping));
    bool works = memory != NULL && sl_aead_init(&aead, SL_SUITE_AES_128_GCM, memory) == 0;
    if (works) {
        sl_aead_key_set(&aead, (struct sl_aead_key *)(void *)key, (const uint8_t *)SECRET);
        sl_aead_seal_burst(&aead, &one, 1);
    }
    free(memory);
    return works ? 1 + SL_AEAD_NONCE_BYTES + sizeof(minimal_ping) + SL_AEAD_TAG_BYTES : 0;
}

static int find_program(char *path, size_t path_bytes)
{
    char self[512];
    ssize_t length = readlink("/proc/self/exe", self, sizeof(self) - 1);
    if (length < 0)
        return -1;
    self[length] = '\0';
    snprintf(path, path_bytes, "%s/%s", dirname(self), PROGRAM);
    return access(path, X_OK);
}

static void run_program(const char *path, int cpu, bool is_sealed, const int to[2],
                        const int from[2])
{
    cpu_set_t cpus;
    CPU_ZERO(&cpus);
    CPU_SET((size_t)cpu, &cpus);
    sched_setaffinity(0, sizeof(cpus), &cpus);
    dup2(to[0], STDIN_FILENO);
    dup2(from[1], STDOUT_FILENO);
    close(to[1]);
    close(from[0]);
    execl(path, path, is_sealed ? "-secret=" SECRET : "-secret=", NULL);
    _exit(127);
}

static int start_program(struct bench_memberlist_peer *peer, int cpu, bool is_sealed)
{
    char path[640], line[64];
    int to[2], from[2];
    if (find_program(path, sizeof(path)) != 0) {
        fprintf(stderr,
                "starling-bench: memberlist skipped: no %s in this program's directory; in the "
                "source tree, run `scripts/install-deps --optional`, `meson setup --reconfigure "
                "build` and `ninja -C build programs`, then build/starling-bench\n",
                PROGRAM);
        return -1;
    }
    if (pipe2(to, O_CLOEXEC) != 0 || pipe2(from, O_CLOEXEC) != 0)
        return -1;
    peer->pid = fork();
    if (peer->pid == 0)
        run_program(path, cpu, is_sealed, to, from);
    close(to[0]);
    close(from[1]);
    peer->to = fdopen(to[1], "w");
    peer->from = fdopen(from[0], "r");
    if (peer->pid > 0 && peer->to != NULL && peer->from != NULL &&
        fgets(line, sizeof(line), peer->from) != NULL)
        return client_open(&peer->client, (uint16_t)atoi(line),
                           is_sealed ? peer->sealed : minimal_ping,
                           is_sealed ? seal_ping(peer->sealed) : (uint32_t)sizeof(minimal_ping));
    fprintf(stderr, "starling-bench: memberlist skipped: %s failed to start\n", path);
    return -1;
}

struct bench_memberlist_peer *bench_memberlist_peer_start(int cpu, bool is_sealed)
{
    struct bench_memberlist_peer *peer = calloc(1, sizeof(*peer));
    if (peer == NULL)
        return NULL;
    peer->client.fd = -1;
    if (start_program(peer, cpu, is_sealed) == 0)
        return peer;
    bench_memberlist_peer_stop(peer);
    return NULL;
}

static double query_memberlist_cpu_ns(struct bench_memberlist_peer *peer)
{
    char line[64];
    fputs("\n", peer->to);
    fflush(peer->to);
    return fgets(line, sizeof(line), peer->from) != NULL ? strtod(line, NULL) : 0;
}

int bench_memberlist_peer_run(struct bench_memberlist_peer *peer, uint32_t ms,
                              struct bench_peer_result *out)
{
    uint64_t elapsed_ns;
    double before = query_memberlist_cpu_ns(peer);
    uint64_t replies = client_run(&peer->client, ms, &elapsed_ns);
    double used = query_memberlist_cpu_ns(peer) - before;
    if (replies == 0 || used <= 0)
        return -1;
    out->acks_per_s = (double)replies * 1e9 / (double)elapsed_ns;
    out->cpu_ns_per_ack = used / (double)replies;
    return 0;
}

void bench_memberlist_peer_stop(struct bench_memberlist_peer *peer)
{
    if (peer == NULL)
        return;
    if (peer->to != NULL)
        fclose(peer->to); /* the memberlist process exits when its stdin is closed */
    if (peer->from != NULL)
        fclose(peer->from);
    if (peer->pid > 0)
        waitpid(peer->pid, NULL, 0);
    client_close(&peer->client);
    free(peer);
}

/* ---- the node under test behind the kernel's UDP sockets, as with port.device = udp ---- */

#define IDLE_POLL_MS 50 /* how often an idle server checks whether it should end */

struct bench_node_peer {
    struct bench_client client;
    struct bench_node *node;
    struct sl_udp_socket *socket;
    struct sl_endpoint member; /* source address that is presented to the node */
    /* The client's real address, which is rewritten because the node rejects loopback sources. */
    rte_be32_t client_ip;
    rte_be16_t client_port;
    pthread_t thread;
    clockid_t clock; /* measures the server's CPU time */
    bool stop;       /* set by the client thread */
};

static struct rte_ipv4_hdr *ipv4_header(struct rte_mbuf *m)
{
    return rte_pktmbuf_mtod_offset(m, struct rte_ipv4_hdr *, sizeof(struct rte_ether_hdr));
}

/* Rewrite the IP and UDP headers so that the loopback packet appears to come from the member. */
static void rewrite_as_member(struct bench_node_peer *peer, struct rte_mbuf *m)
{
    struct rte_ipv4_hdr *ip = ipv4_header(m);
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
    peer->client_ip = ip->src_addr;
    peer->client_port = udp->src_port;
    memcpy(&ip->src_addr, peer->member.ip + sizeof(SL_V4_PREFIX), sizeof(ip->src_addr));
    memcpy(&ip->dst_addr, peer->node->net.v4.address, sizeof(ip->dst_addr));
    udp->src_port = rte_cpu_to_be_16(peer->member.port);
    udp->dst_port = rte_cpu_to_be_16(peer->node->net.udp_port);
    udp->dgram_cksum = 0; /* no UDP checksum */
    ip->hdr_checksum = 0;
    ip->hdr_checksum = rte_ipv4_cksum(ip); /* the node's ring port has no checksum offload */
}

static uint16_t transmit_to_client(void *context, uint16_t queue, struct rte_mbuf **packets,
                                   uint16_t count)
{
    struct bench_node_peer *peer = context;
    (void)queue;
    for (uint16_t i = 0; i < count; i++) {
        struct rte_ipv4_hdr *ip = ipv4_header(packets[i]);
        ip->dst_addr = peer->client_ip;
        ((struct rte_udp_hdr *)(ip + 1))->dst_port = peer->client_port;
    }
    uint16_t sent = sl_udp_socket_send(peer->socket, packets, count);
    rte_pktmbuf_free_bulk(packets, sent);
    return sent;
}

static void *serve_as_node(void *argument)
{
    struct bench_node_peer *peer = argument;
    struct sl_worker *core = peer->node->workers[0].core;
    struct pollfd readable = {.fd = sl_udp_socket_poll_fd(peer->socket), .events = POLLIN};
    rte_thread_register(); /* enables the per-lcore mempool cache */
    urcu_qsbr_register_thread();
    while (!__atomic_load_n(&peer->stop, __ATOMIC_RELAXED)) {
        struct rte_mbuf *packets[SL_BURST];
        uint16_t count = sl_udp_socket_receive(peer->socket, packets, SL_BURST);
        for (uint16_t i = 0; i < count; i++)
            rewrite_as_member(peer, packets[i]);
        sl_receiver_process(&core->receiver, packets, count, sl_clock_now(core->clock));
        sl_transmitter_flush(&core->transmitter);
        urcu_qsbr_thread_offline();
        if (count == 0)
            poll(&readable, 1, IDLE_POLL_MS);
        urcu_qsbr_thread_online();
    }
    urcu_qsbr_unregister_thread();
    rte_thread_unregister();
    return NULL;
}

static int open_socket(struct bench_node_peer *peer, uint16_t port)
{
    struct sl_udp_config udp = {.port = port,
                                .mac = peer->node->net.mac,
                                .pool = peer->node->packets,
                                .v4 = {.ip = {127, 0, 0, 1}, .set = true}};
    return sl_udp_socket_open(&peer->socket, &udp);
}

int bench_node_peer_run(struct bench_node *node, const struct bench_node_ping *ping, int cpu,
                        uint32_t ms, struct bench_peer_result *out)
{
    static struct bench_node_peer peer; /* static, so only one measurement can run at a time */
    struct sl_transmitter *t = &node->workers[0].core->transmitter;
    uint64_t elapsed_ns = 0, replies = 0;
    peer = (struct bench_node_peer){.node = node, .member = ping->from};
    int error = open_socket(&peer, BENCH_NODE_PEER_PORT);
    if (error == 0)
        error = client_open(&peer.client, BENCH_NODE_PEER_PORT, ping->frame, ping->bytes);
    peer.client.senders = node->workers[0].frames.senders;
    peer.client.member = bench_member_from_ip(ping->from.ip + sizeof(SL_V4_PREFIX));
    t->transmit = transmit_to_client;
    t->context = &peer;
    if (error == 0)
        error = start_thread(serve_as_node, &peer, cpu, &peer.thread, &peer.clock);
    if (error != 0) {
        fprintf(stderr, "starling-bench: cannot start a node on 127.0.0.1: %s\n", strerror(-error));
        return -1;
    }
    uint64_t before_ns = sl_time_ns(peer.clock);
    replies = client_run(&peer.client, ms, &elapsed_ns);
    uint64_t cpu_ns = sl_time_ns(peer.clock) - before_ns;
    __atomic_store_n(&peer.stop, true, __ATOMIC_RELAXED);
    pthread_join(peer.thread, NULL);
    t->transmit = NULL;
    client_close(&peer.client);
    sl_udp_socket_close(peer.socket);
    if (replies == 0)
        return -1;
    out->acks_per_s = (double)replies * 1e9 / (double)elapsed_ns;
    out->cpu_ns_per_ack = (double)cpu_ns / (double)replies;
    return 0;
}
