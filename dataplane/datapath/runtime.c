/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/runtime.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <rte_launch.h>
#include <rte_lcore.h>
#include <rte_malloc.h>
#include <rte_memory.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "ports/os/log.h"

/* ---- Ports ---- */

static struct sl_net *get_plane_net_config(struct sl_runtime *r, uint32_t plane)
{
    return plane == 0 ? &r->net : &r->second_net;
}

static int add_port(struct sl_runtime *r, const struct sl_runtime_config *c,
                    const struct sl_runtime_port *given)
{
    const uint32_t plane = r->host.port_count++;
    struct sl_engine_port *p = &r->host.ports[plane];
    struct sl_net *net = get_plane_net_config(r, plane);
    *net = *given->net;
    net->plane = (uint16_t)plane;
    net->is_sealed = c->sealing != NULL;
    net->accepts_bfd = c->bfd != NULL;
    *p = (struct sl_engine_port){
        .host = &r->host,
        .port = plane == 0 ? &r->port : &r->second_port,
        .net = net,
        .pool = given->packets,
        .transmitter = sl_worker_transmitter(r->workers[0], plane),
        .resolve = given->resolve,
        .resolve_context = given->resolve_context,
        .ping = given->ping,
        .echo_token = sl_random_next(&r->random),
    };
    *p->port = *given->port;
    const struct sl_neighbor_host host = sl_engine_port_neighbor_ops(p);
    p->neighbors = sl_neighbors_create(net, &host);
    return p->neighbors != NULL ? 0 : -ENOMEM;
}

/* Add the configured ports and create their neighbor tables. Return 0 or -ENOMEM. */
static int add_ports(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    const struct sl_runtime_port first = {
        c->net, c->port, c->packets, c->resolve, c->resolve_context, c->ping};
    SL_ASSERT(sl_endpoint_is_set(&c->config->second) == (c->second.net != NULL));
    const int rc = add_port(r, c, &first);
    r->neighbors = r->host.ports[0].neighbors;
    return rc == 0 && c->second.net != NULL ? add_port(r, c, &c->second) : rc;
}

/*
 * Choose the file descriptors on which an idle worker blocks until a packet arrives. Use them only
 * if there is a single worker and every open port has one, because a handoff from another worker
 * would not end the wait.
 */
static void assign_rx_wakeup_fds(struct sl_runtime *r, struct sl_worker *w)
{
    uint32_t count = 0;
    bool usable = r->worker_count == 1;
    w->doorbell_fds[0] = w->doorbell_fds[1] = 0;
    for (uint32_t plane = 0; plane < r->host.port_count; plane++) {
        const struct sl_port *port = r->host.ports[plane].port;
        w->is_lost[plane] = port->is_lost;
        if (port->is_lost)
            continue;
        usable &= port->doorbell_fd != 0;
        w->doorbell_fds[count++] = port->doorbell_fd;
    }
    if (!usable)
        w->doorbell_fds[0] = 0;
}

static void bind_worker_to_port(struct sl_runtime *r, unsigned index, uint32_t plane)
{
    struct sl_worker *w = r->workers[index];
    const struct sl_port *port = r->host.ports[plane].port;
    sl_transmitter_init(sl_worker_transmitter(w, plane), port->ethdev_id, (uint16_t)index,
                        port->tx_checksum_ipv4 || port->tx_checksum_udp, &w->counters);
    sl_worker_receiver(w, plane)->ethdev_id = port->ethdev_id;
    assign_rx_wakeup_fds(r, w);
}

/* Sets up the receivers and transmitters of a worker. */
static void init_worker_queues(struct sl_runtime *r, unsigned index)
{
    struct sl_worker *w = r->workers[index];
    w->has_planes = r->host.port_count > 1;
    for (uint32_t plane = 0; plane < r->host.port_count; plane++) {
        *sl_worker_receiver(w, plane) = (struct sl_receiver){
            .fast = sl_engine_fast_path_state(r->loop.engine),
            .net = get_plane_net_config(r, plane),
            .neighbors = r->host.ports[plane].neighbors,
            .handoff = &r->handoff,
            .transmitter = sl_worker_transmitter(w, plane),
            .lane = &w->lane,
            .counters = &w->counters,
            .queue = (uint16_t)index,
        };
        bind_worker_to_port(r, index, plane);
    }
}

void sl_runtime_drop_packets(struct sl_runtime *r)
{
    SL_ASSERT(r->launched == 0);
    for (uint32_t plane = 0; plane < r->host.port_count; plane++)
        sl_neighbors_drop_queued_packets(r->host.ports[plane].neighbors);
    sl_handoff_drop_packets(&r->handoff);
}

void sl_runtime_detach_port(struct sl_runtime *r, uint32_t plane)
{
    struct sl_port *port = r->host.ports[plane].port;
    SL_ASSERT(r->launched == 0);
    port->missed_before_reopen = sl_port_counts(port).missed;
    port->is_lost = true;
    for (unsigned i = 0; i < r->worker_count; i++)
        assign_rx_wakeup_fds(r, r->workers[i]);
}

void sl_runtime_attach_port(struct sl_runtime *r, uint32_t plane, const struct sl_port *port,
                            const struct sl_net *net)
{
    struct sl_net *own = get_plane_net_config(r, plane);
    const struct sl_net before = *own;
    SL_ASSERT(r->launched == 0 && port->queues == r->worker_count);
    *r->host.ports[plane].port = *port;
    *own = *net;
    own->plane = before.plane;
    own->served = before.served;
    own->prober = before.prober;
    own->is_sealed = before.is_sealed;
    own->accepts_bfd = before.accepts_bfd;
    for (unsigned i = 0; i < r->worker_count; i++)
        bind_worker_to_port(r, i, plane);
}

static void destroy_neighbor_tables(struct sl_runtime *r)
{
    for (uint32_t plane = 0; plane < r->host.port_count; plane++) {
        if (r->host.ports[plane].neighbors != NULL)
            sl_neighbors_destroy(r->host.ports[plane].neighbors);
    }
}

/* ---- Per-member shared secrets ---- */

/*
 * Allocate the table of secrets that this node shares with each individual member, if both signing
 * and encryption are on. Call after creating the engine and before create_lane_cipher(). Return 0
 * or -ENOMEM.
 */
static int create_member_secret_table(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    struct sl_pairs *pairs, sizing_only;
    struct sl_arena arena = sl_arena_for_sizing();
    const uint64_t self_id = sl_engine_self_id(r->loop.engine);
    if (c->sealing == NULL || c->config->credentials == NULL)
        return 0;
    sl_arena_alloc(&arena, 1, sizeof(*pairs));
    (void)sl_pairs_create(&sizing_only, &arena, self_id, c->config->max_members);
    int rc = sl_secret_memory_alloc(&r->pairs, arena.used_bytes);
    if (rc != 0)
        return rc;
    arena = (struct sl_arena){r->pairs.addr, arena.used_bytes, 0};
    pairs = sl_arena_alloc(&arena, 1, sizeof(*pairs));
    SL_ASSERT(sl_pairs_create(pairs, &arena, self_id, c->config->max_members));
    c->sealing->pairs = pairs;
    r->checker.pairing = (struct sl_pairing){.pairs = pairs,
                                             .view = sl_engine_view(r->loop.engine),
                                             .agree = sl_ed25519_key_exchange,
                                             .own = c->node_key,
                                             .public_key = c->config->credentials->key};
    return 0;
}

/* ---- lcores ---- */

int sl_lcore_socket(unsigned lcore)
{
    if (lcore == LCORE_ID_ANY)
        return SOCKET_ID_ANY;
    rte_cpuset_t cpus = rte_lcore_cpuset(lcore);
    int socket = SOCKET_ID_ANY;
    for (unsigned cpu = 0; cpu < RTE_MAX_LCORE; cpu++) {
        if (!CPU_ISSET(cpu, &cpus))
            continue;
        /* The EAL indexes socket IDs by CPU number, even when lcores are remapped. */
        int cpu_socket = (int)rte_lcore_to_socket_id(cpu);
        if (socket != SOCKET_ID_ANY && socket != cpu_socket)
            return SOCKET_ID_ANY;
        socket = cpu_socket;
    }
    return socket;
}

/* ---- building, starting and stopping ---- */

/*
 * Sizes of the rings from the workers to the engine. The urgent ring is small, because it gets only
 * one input per probe reply or accusation. The ordinary ring holds a few milliseconds of work; a
 * larger one would only add latency.
 */
#define URGENT_INPUTS    256
#define ORDINARY_INPUTS  1024
#define PACKETS          256
/*
 * Size of the BFD ring, enough for 10,000 sessions at 50 ms intervals during a 20 ms engine stall.
 */
#define BFD_PACKETS      4095
/*
 * Size of the signature checker's ring. It holds the signed ALIVE records of about 10,000 members,
 * which take about a second to verify.
 */
#define UNCHECKED_INPUTS 2048

#define OTHER_MB 13 /* rings, caches, ethdev, events, and allocator overhead */

/* The reply latency histogram covers 1 ns to 1 s with 1% precision, in 24 KB per worker. */
static const struct sl_histogram_config latency = {1, SL_SECOND_NS, 2};

static bool needs_signature_checker(const struct sl_config *config)
{
    return config->credentials != NULL || config->authority != NULL;
}

static unsigned verification_ring_size(const struct sl_config *config)
{
    return needs_signature_checker(config) ? UNCHECKED_INPUTS : 0;
}

uint32_t sl_runtime_memory_mb(const struct sl_config *config, unsigned workers, unsigned packets,
                              unsigned payload_bytes)
{
    size_t bytes =
        sl_engine_arena_bytes(config, NULL) +
        (size_t)packets * sl_packet_pool_object_bytes(payload_bytes) +
        (URGENT_INPUTS + ORDINARY_INPUTS + verification_ring_size(config) + 64 * (size_t)workers) *
            (sl_input_bytes(config->frame_bytes) + 64) +
        workers * (sizeof(struct sl_worker) + sl_histogram_bytes(&latency));
    return OTHER_MB + (uint32_t)(bytes >> 20);
}

/* Allocate zeroed memory, preferably on the worker's NUMA node. */
static void *alloc_for_worker(const struct sl_runtime_config *c, unsigned worker, size_t bytes)
{
    int socket =
        sl_lcore_socket(c->first_lcore == LCORE_ID_ANY ? c->first_lcore : c->first_lcore + worker);
    void *memory = rte_zmalloc_socket("starling", bytes, SL_CACHE_LINE, socket);
    if (memory == NULL && socket != SOCKET_ID_ANY)
        memory = rte_zmalloc("starling", bytes, SL_CACHE_LINE);
    return memory;
}

/*
 * Without hugepages, DPDK memory is file-backed, so even reading a page allocates it. Most of the
 * engine's tables are never written, so use anonymous memory instead. An embedded node always uses
 * DPDK memory.
 */
static void *alloc_engine_arena(struct sl_runtime *r, const struct sl_runtime_config *c,
                                size_t bytes)
{
    if (rte_eal_has_hugepages() || c->first_lcore == LCORE_ID_ANY)
        return alloc_for_worker(c, 0, bytes);
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (at == MAP_FAILED)
        return NULL;
    madvise(at, bytes, MADV_NOHUGEPAGE);
    r->mapped_bytes = bytes;
    return at;
}

static int create_engine(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    struct sl_worker *first = r->workers[0];
    struct sl_host host = sl_engine_host(&r->host);
    struct sl_arena arena = {.size_bytes = sl_engine_arena_bytes(c->config, NULL)};
    r->host.lane = &first->lane;
    r->host.counters = &first->counters;
    r->host.feed = r->feed;
    r->host.handoff = &r->handoff;
    r->host.reclaim = &r->reclaim;
    r->host.node_key = c->node_key;
    r->host.frame_bytes = c->config->frame_bytes;
    r->host.now_ns = sl_clock_now(&r->clock);
    r->arena = alloc_engine_arena(r, c, arena.size_bytes);
    if (r->arena == NULL)
        return -ENOMEM;
    arena.base = r->arena;
    r->loop.engine = sl_engine_create(&arena, c->config, NULL, &host, sl_random_key(&r->random),
                                      c->wall_s, r->host.now_ns);
    SL_ASSERT(r->loop.engine != NULL);
    sl_engine_track_slices(r->loop.engine, &r->slices);
    r->commands.limits = sl_engine_limits(r->loop.engine);
    r->host.view = sl_engine_view(r->loop.engine);
    r->host.self_id = sl_engine_self_id(r->loop.engine);
    return 0;
}

static void init_isolation_check(struct sl_runtime *r, uint32_t plane)
{
    const struct sl_engine_port *p = &r->host.ports[plane];
    /*
     * Disable the check if it cannot probe: another network stack handles ARP and ND, and there is
     * no ping socket.
     */
    if (p->resolve != NULL && p->ping == NULL)
        return;
    r->loop.isolation_checks[plane] = (struct sl_isolation_check){
        .engine = r->loop.engine,
        .plane = plane,
        .ops = p->ping != NULL ? &sl_isolation_ping_ops : &sl_isolation_neighbor_ops,
        .neighbors = p->neighbors,
        .net = p->net,
        .ping = p->ping,
        .port = p->port,
        .wait_ns = 2 * r->loop.watch.every_ns};
}

static void init_local_fault_detection(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    struct sl_self_watch *watch = &r->loop.watch;
    watch->engine = r->loop.engine;
    watch->host = &r->host;
    watch->worker_count = r->worker_count;
    watch->every_ns = sl_self_watch_interval_ns(c->config);
    for (unsigned i = 0; i < r->worker_count; i++) {
        watch->counters[i] = &r->workers[i]->counters;
        watch->loads[i] = &r->workers[i]->load;
        for (uint32_t plane = 0; plane < r->host.port_count; plane++)
            watch->received[plane][i] = &sl_worker_receiver(r->workers[i], plane)->received_packets;
    }
    for (uint32_t plane = 0; plane < r->host.port_count; plane++)
        init_isolation_check(r, plane);
}

static void init_signature_checker(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    struct sl_sign_check *check = &r->checker.check;
    check->cluster = sl_cluster_from_name(c->config->cluster_name);
    check->view = sl_engine_view(r->loop.engine);
    check->credentials = c->config->credentials;
    check->is_permissive = c->config->unsigned_for_ns != 0;
    check->verify = sl_ed25519_verify;
    check->authority = c->config->authority;
    r->checker.handoff = &r->handoff;
    check->secret = sl_random_key(&r->random);
}

static int create_bfd_speaker(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    if (c->bfd == NULL)
        return 0;
    r->loop.bfd = &r->bfd;
    int rc = sl_bfd_speaker_create(&r->bfd, c->bfd, c->bfd_sessions, &r->host,
                                   sl_random_key(&r->random));
    if (rc == 0)
        r->handoff.bfd_filter = sl_bfd_filter(r->bfd.sessions);
    /*
     * Let the BFD speaker track each worker's progress. A single worker needs no tracking, because
     * it drains its BFD packets in the same iteration.
     */
    for (unsigned i = 0; r->worker_count > 1 && i < r->worker_count; i++)
        r->bfd.sources[r->bfd.source_count++] =
            (struct sl_bfd_source){.load = &r->workers[i]->load};
    return rc;
}

static void init_engine_loop(struct sl_runtime *r)
{
    r->loop.clock = &r->clock;
    r->loop.host = &r->host;
    r->loop.handoff = &r->handoff;
    r->loop.commands = &r->commands;
    r->loop.worker_count = r->worker_count;
    for (unsigned i = 0; i < r->worker_count; i++) {
        r->loop.workers[i] = &r->workers[i]->counters;
        sl_engine_add_lane(r->loop.engine, &r->workers[i]->counters);
    }
    r->workers[0]->loop = &r->loop;
}

/* Create the lane's cipher state. It contains keys, so it is allocated from secret memory. */
static int create_lane_cipher(struct sl_runtime *r, unsigned index,
                              const struct sl_runtime_config *c)
{
    struct sl_seal sizing_only;
    struct sl_arena arena = sl_arena_for_sizing();
    c->sealing->has_two_planes = sl_endpoint_is_set(&c->config->second);
    sl_arena_alloc(&arena, 1, sizeof(struct sl_seal));
    (void)sl_seal_create(&sizing_only, &arena, c->sealing, c->config->max_members, 0);
    int rc = sl_secret_memory_alloc(&r->secrets[index], arena.used_bytes);
    if (rc != 0)
        return rc;
    arena = (struct sl_arena){r->secrets[index].addr, arena.used_bytes, 0};
    struct sl_seal *seal = sl_arena_alloc(&arena, 1, sizeof(*seal));
    SL_ASSERT(sl_seal_create(seal, &arena, c->sealing, c->config->max_members, (uint8_t)index));
    r->workers[index]->lane.seal = seal;
    return 0;
}

static void init_worker(struct sl_runtime *r, unsigned index, const struct sl_runtime_config *c)
{
    struct sl_worker *w = r->workers[index];
    w->clock = &r->clock;
    w->busy = c->busy;
    sl_lane_init(&w->lane, (uint8_t)index, (uint8_t)c->workers, &w->counters);
    init_worker_queues(r, index);
}

/* Link checks that are due less often than this can wait for the next probe to wake the worker. */
#define FREQUENT_LINK_CHECK_NS (SL_SECOND_NS / 20)

/*
 * Worker 0 must keep polling if work can arrive without a wakeup (from other workers, key
 * agreement, BFD, leases, or a second link), or if the profile needs frequent link checks.
 */
static int init_engine_wakeup(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    if (c->first_lcore == LCORE_ID_ANY)
        return 0;
    r->workers[0]->bell = &r->bell;
    r->commands.wake_engine = &r->bell.wake;
    r->checker.wake_engine = &r->bell.wake;
    const int rc = sl_idle_wakeup_open(&r->bell);
    r->bell.must_poll = c->workers > 1 || needs_signature_checker(c->config) || c->bfd != NULL ||
                        c->config->failover != NULL || c->second.net != NULL ||
                        r->loop.watch.every_ns < FREQUENT_LINK_CHECK_NS;
    return rc;
}

/* Only an engine core that may sleep can afford the system call that wakes the checker. */
static int init_checker_wakeup(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    if (c->first_lcore == LCORE_ID_ANY || c->busy || !needs_signature_checker(c->config))
        return 0;
    r->handoff.wake_checker = &r->checker.bell.wake;
    return sl_idle_wakeup_open(&r->checker.bell);
}

static int create_handoff(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    /*
     * A single worker on a single port drains its inputs in every iteration, so small rings
     * suffice.
     */
    const bool has_backlog = c->first_lcore == LCORE_ID_ANY || c->workers > 1 ||
                             c->second.net != NULL || needs_signature_checker(c->config);
    static_assert(SL_POLL_INPUTS_MAX >= SL_BURST, "one iteration must drain a burst");
    struct sl_handoff_config handoff = {
        .name = c->name,
        .frame_bytes = c->config->frame_bytes,
        .workers = c->workers,
        .urgent_inputs = has_backlog ? URGENT_INPUTS : 2 * SL_BURST,
        .ordinary_inputs = has_backlog ? ORDINARY_INPUTS : 2 * SL_BURST,
        .packets = PACKETS,
        .unchecked_inputs = verification_ring_size(c->config),
        .bfd_packets = c->bfd != NULL ? BFD_PACKETS : 0,
    };
    return sl_handoff_create(&r->handoff, &handoff);
}

static int create_runtime_components(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    void *feed = alloc_for_worker(c, 0, sl_feed_bytes(SL_FEED_BITS, SL_FEED_MESSAGE_BITS));
    if (feed == NULL)
        return -ENOMEM;
    r->feed = sl_feed_init(feed, SL_FEED_BITS, SL_FEED_MESSAGE_BITS, c->wake);
    r->commands.wake = c->wake;
    r->random.key = c->secret;
    for (unsigned i = 0; i < c->workers; i++) {
        const size_t bytes = sl_histogram_bytes(&latency);
        r->workers[i] = alloc_for_worker(c, i, sizeof(*r->workers[i]) + bytes);
        if (r->workers[i] == NULL)
            return -ENOMEM;
        struct sl_arena arena = {(uint8_t *)(r->workers[i] + 1), bytes, 0};
        r->workers[i]->latency_ns = sl_histogram_create(&arena, &latency);
    }
    int rc = create_handoff(r, c);
    if (rc == 0)
        rc = sl_reclaim_start(&r->reclaim, c->busy);
    if (rc == 0)
        rc = create_engine(r, c);
    if (rc == 0)
        rc = add_ports(r, c);
    if (rc != 0)
        return rc;
    init_signature_checker(r, c);
    rc = create_member_secret_table(r, c);
    if (rc == 0)
        rc = create_bfd_speaker(r, c);
    if (rc != 0)
        return rc;
    init_engine_loop(r);
    init_local_fault_detection(r, c);
    rc = init_engine_wakeup(r, c);
    if (rc == 0)
        rc = init_checker_wakeup(r, c);
    for (unsigned i = 0; i < c->workers && rc == 0; i++) {
        init_worker(r, i, c);
        if (c->sealing != NULL)
            rc = create_lane_cipher(r, i, c);
    }
    return rc;
}

int sl_runtime_open(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    SL_ASSERT(c->workers >= 1 && c->workers <= SL_WORKERS_MAX);
    memset(r, 0, sizeof(*r));
    r->clock = sl_clock_start();
    r->first_lcore = c->first_lcore;
    r->worker_count = c->workers;
    int rc = create_runtime_components(r, c);
    if (rc != 0)
        sl_runtime_close(r);
    return rc;
}

int sl_runtime_start_signature_checker(struct sl_runtime *r)
{
    const struct sl_sign_check *check = &r->checker.check;
    bool has_work = check->credentials != NULL || check->authority != NULL;
    return has_work ? sl_checker_start(&r->checker) : 0;
}

int sl_runtime_launch_workers(struct sl_runtime *r)
{
    int error = sl_runtime_start_signature_checker(r);
    if (error != 0) {
        SL_LOG(SL_LOG_ERROR, "cannot start the signature verification thread: %s",
               strerror(-error));
        return error;
    }
    for (unsigned i = 0; i < r->worker_count; i++) {
        unsigned lcore = r->first_lcore + i;
        r->workers[i]->stop = false;
        int rc = rte_eal_remote_launch(sl_worker_main, r->workers[i], lcore);
        if (rc != 0) {
            SL_LOG(SL_LOG_ERROR, "cannot start worker %u on lcore %u: %s", i, lcore, strerror(-rc));
            return rc;
        }
        r->launched++;
    }
    return 0;
}

void sl_runtime_stop(struct sl_runtime *r)
{
    for (unsigned i = 0; i < r->launched; i++)
        sl_worker_stop(r->workers[i]);
    sl_wake_signal(r->commands.wake_engine);
    for (unsigned i = 0; i < r->launched; i++)
        SL_ASSERT(rte_eal_wait_lcore(r->first_lcore + i) == 0);
    r->launched = 0;
    sl_checker_stop(&r->checker);
}

void sl_runtime_close(struct sl_runtime *r)
{
    SL_ASSERT(r->launched == 0);
    sl_reclaim_stop(&r->reclaim);
    destroy_neighbor_tables(r);
    sl_handoff_destroy(&r->handoff);
    sl_bfd_speaker_destroy(&r->bfd);
    for (unsigned i = 0; i < r->worker_count; i++) {
        rte_free(r->workers[i]);
        sl_secret_memory_free(&r->secrets[i]);
    }
    sl_secret_memory_free(&r->pairs);
    if (r->mapped_bytes != 0)
        munmap(r->arena, r->mapped_bytes);
    else
        rte_free(r->arena);
    if (r->bell.fd != 0)
        close(r->bell.fd);
    if (r->checker.bell.fd != 0)
        close(r->checker.bell.fd);
    rte_free(r->feed);
    memset(r, 0, sizeof(*r));
}
