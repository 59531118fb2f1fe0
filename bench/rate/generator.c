/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/generator.h"

#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <rte_cycles.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_launch.h>
#include <rte_malloc.h>
#include <rte_random.h>

#include "bench/rate/report.h"
#include "dataplane/datapath/packet_pool.h"
#include "lib/base/assert.h"
#include "lib/fastpath/backlog.h"
#include "lib/wire/record.h"
#include "lib/wire/record_prefix.h"
#include "ports/device/memif_socket.h"
#include "ports/net/address_guard.h"
#include "ports/net/link.h"
#include "ports/net/nd.h"
#include "ports/os/clocks.h"
#include "ports/os/plain_text.h"

#define MS      1000000ull
#define PACKETS 8191 /* mbufs per queue */

/* Senders differ in their UDP port, so that RSS spreads them over the node's workers. */
#define FIRST_PORT 20000
#define PORTS      4096

/*
 * The emulated member that sends control requests. It sends none of the load, because those PINGs
 * are sealed in advance with their TX counters.
 */
#define CONTROL_SENDER 1

/* ---- frames ---- */

/* Write a frame header, and the body of a PING, to an empty mbuf. Return the frame. */
static uint8_t *write_frame_header(const struct bench_generator *g, struct rte_mbuf *m,
                                   uint8_t type, uint32_t member, uint32_t probe)
{
    uint8_t *frame = rte_pktmbuf_mtod(m, uint8_t *);
    const struct sl_header header = {.type = type,
                                     .cluster_id = g->members.cluster.id,
                                     .sender_id = g->members.ids[member],
                                     .boot_salt = g->boot_salt,
                                     .counter = 1,
                                     .probe = probe,
                                     .unsettled = 1}; /* so the node skips comparing view hashes */
    sl_header_write(frame, &header);
    /*
     * Make the PING look relayed. It follows the same code path, but its ACK carries no rumors,
     * which a standalone node would otherwise repeat indefinitely.
     */
    if (type == SL_FRAME_PING)
        sl_probe_body_write(
            frame,
            &(struct sl_probe_body){g->target.id, g->members.ids[CONTROL_SENDER], g->target.word});
    return frame;
}

/* Seal the frame and prepend Ethernet, IP and UDP headers. `flow` selects the source port. */
static void seal_and_encapsulate(struct bench_generator *g, struct rte_mbuf *m, uint32_t member,
                                 uint32_t flow, uint32_t frame_bytes)
{
    struct sl_net net = g->net;
    net.udp_port = (uint16_t)(FIRST_PORT + flow % PORTS);
    if (g->config.key != NULL)
        bench_senders_seal_frame(&g->senders, member, rte_pktmbuf_mtod(m, uint8_t *), frame_bytes);
    sl_link_set_length(m, (uint16_t)frame_bytes);
    sl_net_encapsulate(&net, m, &g->config.to, &g->config.mac, 0);
}

static struct rte_mbuf *alloc_mbuf(struct bench_generator *g)
{
    struct rte_mbuf *m = rte_pktmbuf_alloc(g->queues[0].pool);
    SL_ASSERT(m != NULL);
    return m;
}

static void send_packet(struct bench_queue *q, struct rte_mbuf *m)
{
    if (rte_eth_tx_burst(q->generator->port.ethdev_id, q->number, &m, 1) == 0)
        rte_pktmbuf_free(m);
}

/*
 * Return the payload if the packet is a frame of this cluster; the caller then frees the mbuf.
 * Otherwise consume the packet, handling ARP and ND, and return NULL.
 */
static uint8_t *classify_packet(struct bench_queue *q, struct rte_mbuf *m)
{
    struct bench_generator *g = q->generator;
    uint8_t *frame = rte_pktmbuf_mtod_offset(m, uint8_t *, g->payload_at);
    struct sl_net_rx rx;
    if (m->data_len >= g->payload_at + SL_HEADER_BYTES + SL_PROBE_BODY_BYTES &&
        frame[AT_VERSION] == SL_WIRE_VERSION &&
        sl_be32_load(frame + AT_CLUSTER) == g->members.cluster.id)
        return frame;
    if (sl_net_classify(&g->net, m, &rx) != SL_NET_NEIGHBOR) {
        rte_pktmbuf_free(m);
        return NULL;
    }
    rte_spinlock_lock(&g->neighbors_lock);
    g->locker = q;
    sl_neighbor_input(g->neighbors, m, &rx.l3, sl_time_ns(CLOCK_MONOTONIC));
    g->locker = g->queues;
    rte_spinlock_unlock(&g->neighbors_lock);
    return NULL;
}

/* Polls each queue once. Returns a packet with a frame of the cluster, or NULL. */
static struct rte_mbuf *poll_queues(struct bench_generator *g)
{
    struct rte_mbuf *m;
    for (uint16_t i = 0; i < g->port.queues; i++)
        if (rte_eth_rx_burst(g->port.ethdev_id, i, &m, 1) == 1 &&
            classify_packet(&g->queues[i], m) != NULL)
            return m;
    return NULL;
}

/* ---- the link ---- */

#define LINK_MS 10000

static struct rte_mbuf *neighbor_allocate(void *context)
{
    return rte_pktmbuf_alloc(((struct bench_generator *)context)->locker->pool);
}

static void neighbor_transmit(void *context, struct rte_mbuf *m)
{
    send_packet(((struct bench_generator *)context)->locker, m);
}

static void on_address_conflict(void *context, const struct sl_address_conflict *conflict)
{
    /* Ignore the callback, because resolve_addresses() polls the address state for conflicts. */
    (void)context, (void)conflict;
}

static volatile sig_atomic_t is_interrupted; /* number of the received signal, or 0 */

static void handle_signal(int number)
{
    is_interrupted = number;
}

/* Defers termination until the port is closed, which restores the interface. */
static void defer_signals(void)
{
    const struct sigaction action = {.sa_handler = handle_signal};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    /* Leave SIGHUP ignored if it already is, as under nohup. */
    if (signal(SIGHUP, SIG_IGN) != SIG_IGN)
        sigaction(SIGHUP, &action, NULL);
}

/* After a signal, close the port and terminate. No other lcore may be using the port. */
static void exit_if_interrupted(struct bench_generator *g)
{
    if (!is_interrupted)
        return;
    sl_port_close(&g->port);
    signal(is_interrupted, SIG_DFL);
    raise(is_interrupted);
    /* Exit explicitly, because the signal does not terminate PID 1 of a container. */
    _Exit(1);
}

static int await_link(struct bench_generator *g)
{
    const uint64_t end_ns = sl_time_ns(CLOCK_MONOTONIC) + LINK_MS * MS;
    for (; sl_time_ns(CLOCK_MONOTONIC) < end_ns; rte_delay_us_sleep(1000)) {
        exit_if_interrupted(g);
        if (sl_port_effective_link_state(&g->port) == SL_LINK_UP)
            return 0;
    }
    warnx("the link of %s is down; %s", g->config.spec.text,
          g->config.spec.kind == SL_PORT_MEMIF ? SL_MEMIF_REFUSED_ADVICE
                                               : "check the cable, and that the node is running");
    return -1;
}

/* Run duplicate address detection, and resolve the node's MAC address if it was not given. */
static int resolve_addresses(struct bench_generator *g)
{
    const struct sl_neighbor_host host = {g, neighbor_allocate, neighbor_transmit,
                                          on_address_conflict, NULL};
    uint64_t now_ns = sl_time_ns(CLOCK_MONOTONIC);
    const uint64_t end_ns = now_ns + LINK_MS * MS;
    g->neighbors = sl_neighbors_create(&g->net, &host);
    SL_ASSERT(g->neighbors != NULL);
    sl_neighbor_start_address_guard(g->neighbors, now_ns);
    for (; now_ns < end_ns; now_ns = sl_time_ns(CLOCK_MONOTONIC)) {
        exit_if_interrupted(g);
        rte_pktmbuf_free(poll_queues(g));
        sl_neighbor_tick(g->neighbors, now_ns);
        if (sl_neighbors_address_state(g->neighbors) == SL_ADDRESS_DUPLICATE) {
            warnx("another host has the address of %s; specify a free one with --from",
                  sl_endpoint_text(&g->config.from).text);
            return -1;
        }
        if (sl_neighbors_address_state(g->neighbors) == SL_ADDRESS_PROBING)
            continue;
        if (!rte_is_zero_ether_addr(&g->config.mac) ||
            sl_neighbor_find(g->neighbors, g->config.to.ip, &g->config.mac))
            return 0;
        sl_neighbor_resolve(g->neighbors, g->config.to.ip, now_ns);
    }
    warnx("%s does not reply to ARP or neighbor discovery on %s; check that the node is running on "
          "that link with that address",
          sl_endpoint_text(&g->config.to).text, g->config.spec.text);
    return -1;
}

static void create_net(struct bench_generator *g)
{
    const bool is_v4 = sl_endpoint_is_v4(&g->config.to);
    struct sl_net_family *family = is_v4 ? &g->net.v4 : &g->net.v6;
    g->net = (struct sl_net){.mac = g->port.mac,
                             .vlan_id = g->config.vlan_id,
                             .dscp = 48,
                             .hop_limit = 64,
                             .mtu = g->port.mtu};
    family->set = true; /* prefix length 0 makes every address on-link */
    memcpy(family->address, g->config.from.ip + (is_v4 ? 12 : 0), is_v4 ? 4 : 16);
    sl_nd_link_local(g->net.link_local, &g->port.mac);
    g->payload_at = sl_link_header_bytes(&g->net) + bench_header_bytes(!is_v4) - BENCH_ETHER_BYTES;
}

/* ---- control requests ---- */

#define REQUEST_TRIES      15
#define REQUEST_TIMEOUT_MS 100

/* A request whose header is filled in when it is sent. The reply overwrites it. */
struct request {
    uint8_t type, reply_type;
    uint32_t bytes;
    uint8_t frame[SL_FRAME_BYTES];
};

/* Consume the packet. Return true if it is the reply, which is copied to `q`, or an echo. */
static bool match_reply(struct bench_generator *g, struct rte_mbuf *m, uint32_t probe,
                        struct request *q)
{
    uint8_t *frame = rte_pktmbuf_mtod_offset(m, uint8_t *, g->payload_at);
    const uint32_t bytes = m->data_len - g->payload_at;
    const bool is_for_probe =
        sl_be32_load(frame + SL_HEADER_PROBE_AT) == probe && bytes <= sizeof(q->frame);
    g->target.is_echo |= is_for_probe && frame[SL_HEADER_TYPE_AT] == q->type;
    const bool is_reply =
        is_for_probe && frame[SL_HEADER_TYPE_AT] == q->reply_type &&
        bytes >= sl_frame_records_offset(q->reply_type) &&
        (g->config.key == NULL || bench_senders_open_frame(&g->senders, frame, bytes));
    if (is_reply)
        memcpy(q->frame, frame, q->bytes = bytes);
    rte_pktmbuf_free(m);
    return is_reply || (is_for_probe && g->target.is_echo);
}

/* Send a request until it gets a reply. Return false after `tries` timeouts. */
static bool send_request(struct bench_generator *g, struct request *q, int tries)
{
    while (tries-- > 0) {
        const uint32_t probe =
            SL_PROBE_HAS_PAIR_KEY - 1 - (uint32_t)rte_rand_max(1u << BENCH_AHEAD_BITS);
        const uint32_t at =
            q->type == SL_FRAME_PING ? sl_frame_records_offset(q->type) : SL_HEADER_BYTES;
        struct rte_mbuf *m = alloc_mbuf(g);
        memcpy(write_frame_header(g, m, q->type, CONTROL_SENDER, probe) + at, q->frame + at,
               q->bytes - at);
        seal_and_encapsulate(g, m, CONTROL_SENDER, CONTROL_SENDER, q->bytes);
        send_packet(g->queues, m);
        for (const uint64_t end_ns = sl_time_ns(CLOCK_MONOTONIC) + REQUEST_TIMEOUT_MS * MS;
             sl_time_ns(CLOCK_MONOTONIC) < end_ns;)
            if ((m = poll_queues(g)) != NULL && match_reply(g, m, probe, q))
                return true;
    }
    return false;
}

/*
 * Request the records in an ID range and update the live member count. The request is padded,
 * because a reply to an unvalidated address cannot be larger than the request.
 */
static bool request_sync(struct bench_generator *g, uint64_t first_id, uint64_t last_id,
                         struct request *q)
{
    const uint32_t at = sl_frame_records_offset(SL_FRAME_SYNC_REQUEST);
    *q = (struct request){SL_FRAME_SYNC_REQUEST, SL_FRAME_SYNC, SL_FRAME_BYTES_MIN, {0}};
    struct sl_sync_body body = {.first_id = first_id, .last_id = last_id};
    sl_sync_body_write(q->frame, &body);
    sl_record_write_pad(q->frame + at, q->bytes - at);
    if (!send_request(g, q, REQUEST_TRIES))
        return false;
    sl_sync_body_read(q->frame, &body);
    g->target.live_count = body.live_count;
    return true;
}

/* Find a record of the given type in a SYNC reply. */
static bool find_record(const struct request *q, uint8_t type, struct sl_record *record)
{
    struct sl_record_cursor cursor = {q->frame + sl_frame_records_offset(SL_FRAME_SYNC),
                                      q->frame + q->bytes};
    enum sl_wire_error error;
    while (sl_record_next(&cursor, record, &error))
        if (record->type == type)
            return true;
    return false;
}

/* A node silently drops frames that it cannot decrypt, so list all likely causes. */
static int report_no_reply(const struct bench_generator *g)
{
    char sealed[48] = "unencrypted";
    if (g->config.key != NULL)
        snprintf(sealed, sizeof(sealed), "encrypted with key %04x", g->config.key->id);
    warnx("%s does not reply to packets for cluster '%s' that are %s. It has stopped, or uses a "
          "different primary key, cluster, UDP port or MAC address: check `starling info` on the "
          "node. Pass a copy of its configuration with --config, or use --keys, --cluster and --to",
          sl_endpoint_text(&g->config.to).text, g->config.cluster, sealed);
    return -1;
}

static int identify_node(struct bench_generator *g)
{
    struct bench_target *t = &g->target;
    struct request q;
    struct sl_record own;
    if (!request_sync(g, 1, UINT64_MAX, &q))
        return report_no_reply(g);
    if (t->is_echo) {
        t->id = g->members.ids[0];
        snprintf(t->name, sizeof(t->name), "an echo");
        return 0;
    }
    t->id = sl_be64_load(q.frame + SL_HEADER_SENDER_AT);
    t->is_in_use = t->live_count > 1 || find_record(&q, SL_RECORD_DEAD, &own) ||
                   (sl_be32_load(q.frame + SL_HEADER_SUMMARY_AT + 4) & SL_UNSETTLED_JOINING) != 0;
    if (!request_sync(g, t->id, t->id, &q) || !find_record(&q, SL_RECORD_ALIVE, &own)) {
        warnx("the node did not return its own record; try again once it has joined");
        return -1;
    }
    t->word = own.word;
    for (uint32_t i = 0; i < own.identity.name_bytes; i++)
        t->name[i] = isprint((unsigned char)own.identity.name[i]) ? own.identity.name[i] : '?';
    return 0;
}

int bench_generator_check_no_restart(struct bench_generator *g)
{
    const uint64_t generation = sl_word_generation(g->target.word);
    if (identify_node(g) != 0)
        return -1;
    if (sl_word_generation(g->target.word) == generation)
        return 0;
    warnx("%s restarted during the test; measure again", g->target.name);
    return -1;
}

/* Sends one PING and waits for its reply, so that the node is awake. */
static void wake_node(struct bench_generator *g)
{
    struct request q = {SL_FRAME_PING, SL_FRAME_ACK, sl_frame_records_offset(SL_FRAME_PING), {0}};
    (void)send_request(g, &q, 1);
}

/* ---- introducing members ---- */

#define BATCH          16 /* members that are alive at once */
#define BATCH_TRIES    20
#define BATCH_PAUSE_MS 10

/*
 * Send a member's ALIVE record in its own name, because a node limits the members that it learns
 * from others. All members use one UDP flow, so that one worker receives the joins, leaves and sync
 * request in order.
 */
static void send_join(struct bench_generator *g, uint32_t number)
{
    char name[BENCH_NAME_BYTES];
    struct sl_identity identity = bench_member_identity(&g->members, number, name);
    struct rte_mbuf *m = alloc_mbuf(g);
    identity.v4 = (struct sl_endpoint){0};
    *(sl_endpoint_is_v4(&g->config.from) ? &identity.v4 : &identity.v6) = g->config.from;
    uint8_t *records = write_frame_header(g, m, SL_FRAME_GOSSIP, number, 0) + SL_HEADER_BYTES;
    const uint32_t bytes = sl_record_write_alive(records, SL_FRAME_BYTES, g->members.ids[number],
                                                 g->members.words[number], &identity);
    seal_and_encapsulate(g, m, number, CONTROL_SENDER, SL_HEADER_BYTES + bytes);
    send_packet(g->queues, m);
}

static void send_leaves(struct bench_generator *g, uint32_t first, uint32_t end)
{
    struct rte_mbuf *m = alloc_mbuf(g);
    uint8_t *frame = write_frame_header(g, m, SL_FRAME_GOSSIP, CONTROL_SENDER, 0);
    uint32_t bytes = SL_HEADER_BYTES;
    for (uint32_t number = first; number < end; number++)
        bytes += sl_record_write_left(frame + bytes, SL_FRAME_BYTES - bytes, g->members.ids[number],
                                      sl_word_with_status(g->members.words[number], SL_LEFT));
    seal_and_encapsulate(g, m, CONTROL_SENDER, CONTROL_SENDER, bytes);
    send_packet(g->queues, m);
}

/*
 * Make a batch of members join and leave. Retry until the node lists the last one as left and has
 * no other live members, because it ignores a LEFT that it processes before the member's ALIVE.
 */
static bool join_and_leave_batch(struct bench_generator *g, uint32_t first, uint32_t end)
{
    struct request q;
    struct sl_record last;
    for (int try = 0; try < BATCH_TRIES; try++) {
        for (uint32_t number = first; number < end; number++)
            send_join(g, number);
        wake_node(g);
        send_leaves(g, first, end);
        wake_node(g);
        if (!request_sync(g, g->members.ids[end - 1], g->members.ids[end - 1], &q))
            return false;
        if (find_record(&q, SL_RECORD_LEFT, &last) && g->target.live_count == 1)
            return true;
        rte_delay_us_sleep(BATCH_PAUSE_MS * 1000);
    }
    return false;
}

int bench_generator_join_members(struct bench_generator *g)
{
    const struct bench_target *t = &g->target;
    const uint32_t count = g->members.count;
    bool is_done = !t->is_in_use;
    /* Use the node's own generation, because it could mistake an older one for a replay. */
    for (uint32_t i = 0; !t->is_echo && i < count; i++)
        g->members.words[i] = sl_word(sl_word_generation(t->word), 1, SL_ALIVE);
    g->senders.gap = 1; /* keep the TX counter from running ahead of the clock */
    /* Stop for a signal only between batches, so that no emulated member is left alive. */
    for (uint32_t first = 1; is_done && !is_interrupted && !t->is_echo && first < count;
         first += BATCH) {
        bench_progress("introducing member %u of %u", first, count);
        is_done = join_and_leave_batch(g, first, RTE_MIN(first + BATCH, count));
    }
    g->senders.gap = count;
    bench_progress_end();
    if (t->is_in_use || t->live_count > 1)
        warnx("%s has other members; use --records 0, which adds no emulated members", t->name);
    else if (!is_done)
        warnx("%s did not accept %u emulated members: its protocol.max_members is too low, or it "
              "accepts only signed claims; use fewer --members, or --records 0",
              t->name, count);
    return is_done && !is_interrupted ? 0 : -1;
}

/* ---- opening ---- */

static int open_queue(struct bench_generator *g, uint16_t number)
{
    struct bench_queue *q = &g->queues[number];
    char name[RTE_MEMPOOL_NAMESIZE];
    snprintf(name, sizeof(name), "queue%u", number);
    *q = (struct bench_queue){.generator = g, .number = number, .random.state = number + 1u};
    q->pool = sl_packet_pool_create(name, PACKETS, BENCH_FRAME_MAX, SOCKET_ID_ANY);
    if (q->pool == NULL) {
        warnx("cannot allocate packet buffers: %s", rte_strerror(rte_errno));
        return -1;
    }
    return 0;
}

/* Derive TX counters from the clock, because the node rejects those below an earlier run's. */
static int open_senders(struct bench_generator *g)
{
    const double counter = (double)sl_time_ns(CLOCK_REALTIME) / 1e9 * (1u << SL_KEY_FRAMES_BITS);
    if (bench_sealing_create(&g->sealing, g->config.key) != 0)
        return -1;
    return bench_senders_create(&g->senders, &g->sealing, g->members.count, (uint64_t)counter);
}

int bench_generator_open(struct bench_generator *g, const struct bench_generator_config *c)
{
    struct sl_port_config port = {
        .spec = c->spec, .queues = (uint16_t)c->load.workers, .udp_port = FIRST_PORT};
    *g = (struct bench_generator){.config = *c, .boot_salt = rte_rand(), .locker = g->queues};
    if (bench_members_create(&g->members, c->cluster, c->load.members, false) != 0 ||
        (c->key != NULL && open_senders(g) != 0))
        return -1;
    for (uint16_t i = 0; i < port.queues; i++) {
        if (open_queue(g, i) != 0)
            return -1;
        port.pool[i] = g->queues[i].pool;
    }
    port.v6.set = !sl_endpoint_is_v4(&c->from);
    memcpy(port.v6.ip, c->from.ip, sizeof(port.v6.ip));
    defer_signals();
    if (sl_port_open(&g->port, &port) != 0 || await_link(g) != 0)
        return -1;
    create_net(g);
    return resolve_addresses(g) != 0 ? -1 : identify_node(g);
}

void bench_generator_close(struct bench_generator *g)
{
    exit_if_interrupted(g);
    if (g->neighbors != NULL)
        sl_neighbors_destroy(g->neighbors);
    sl_port_close(&g->port);
    for (struct bench_queue *q = g->queues; q < g->queues + BENCH_QUEUES_MAX; q++) {
        free(q->frames);
        free(q->due_tsc);
    }
    bench_senders_destroy(&g->senders);
    bench_sealing_destroy(&g->sealing);
    bench_members_destroy(&g->members);
}

/* ---- preparing PINGs ---- */

#define FIRST_SENDER  2
#define LINGER_MS     50 /* reply timeout */
#define LONG_DRAIN_MS 2000
#define LATE_MS       1

static uint64_t ms_to_tsc(uint64_t ms)
{
    return rte_get_tsc_hz() / 1000 * ms;
}

static double tsc_to_seconds(uint64_t tsc)
{
    return (double)tsc / (double)rte_get_tsc_hz();
}

static uint32_t next_sender(struct bench_queue *q)
{
    const struct bench_load *load = &q->generator->config.load;
    q->sender += load->workers;
    if (q->sender < FIRST_SENDER + load->workers || q->sender >= load->members)
        q->sender = FIRST_SENDER + q->number;
    return q->sender;
}

static void write_ping(struct bench_queue *q, struct rte_mbuf *m, uint32_t slot)
{
    struct bench_generator *g = q->generator;
    const uint32_t sender = next_sender(q), bytes = g->frame_bytes - g->payload_at;
    uint32_t at = sl_frame_records_offset(SL_FRAME_PING);
    rte_pktmbuf_reset(m);
    uint8_t *frame = write_frame_header(g, m, SL_FRAME_PING, sender,
                                        ((uint32_t)q->number << BENCH_AHEAD_BITS | slot) + 1);
    for (uint32_t i = 0; i < g->config.load.records; i++)
        at += bench_member_put_refuted_accusation(
            &g->members, bench_random_member(&g->members, &q->random), frame + at, bytes - at);
    if (at < bytes)
        sl_record_write_pad(frame + at, bytes - at);
    seal_and_encapsulate(g, m, sender, sender, bytes);
}

/* Prepare enough PINGs for the rest of the trial, up to the ring size. */
static int refill_ring(void *queue)
{
    struct bench_queue *q = queue;
    const struct bench_generator *g = q->generator;
    const double seconds = tsc_to_seconds(g->end_tsc - g->start_tsc);
    const double pps = g->pace.pps > 0 ? g->pace.pps / g->port.queues : 1e9;
    const uint64_t wanted =
        RTE_MIN((uint64_t)(pps * seconds) + BENCH_BURST, (uint64_t)g->config.ahead);
    struct rte_mbuf *m = rte_pktmbuf_alloc(q->pool);
    SL_ASSERT(m != NULL);
    for (; q->prepared - q->used < wanted; q->prepared++) {
        const uint32_t slot = (uint32_t)(q->prepared % g->config.ahead);
        write_ping(q, m, slot);
        memcpy(q->frames + (size_t)slot * g->frame_bytes, rte_pktmbuf_mtod(m, void *),
               g->frame_bytes);
    }
    rte_pktmbuf_free(m);
    return 0;
}

/*
 * Sealing a PING costs about as much as replying to it, so PINGs are sealed in advance. A trial is
 * split into parts, and the rings are refilled between them.
 */
int bench_generator_prepare_pings(struct bench_generator *g)
{
    const struct bench_load *load = &g->config.load;
    const uint32_t min = g->payload_at + sl_frame_records_offset(SL_FRAME_PING) +
                         load->records * SL_RECORD_ACCUSATION_BYTES;
    g->frame_bytes = load->frame_bytes == 0 ? min : load->frame_bytes - BENCH_FCS_BYTES;
    if (g->frame_bytes != min && g->frame_bytes < min + SL_RECORD_HEAD_BYTES) {
        warnx("--frame-bytes %u: a PING with %u records takes %u bytes, or with "
              "padding %u or more",
              load->frame_bytes, load->records, min + BENCH_FCS_BYTES,
              min + BENCH_FCS_BYTES + SL_RECORD_HEAD_BYTES);
        return -1;
    }
    const uint32_t max = g->port.mtu + sl_link_header_bytes(&g->net);
    if (g->frame_bytes > max) {
        warnx("port %s: its MTU of %u allows Ethernet frames of %u bytes, not %u; lower "
              "--frame-bytes or --records",
              g->config.spec.text, g->port.mtu, max + BENCH_FCS_BYTES,
              g->frame_bytes + BENCH_FCS_BYTES);
        return -1;
    }
    for (struct bench_queue *q = g->queues; q < g->queues + g->port.queues; q++) {
        q->frames = malloc((size_t)g->config.ahead * g->frame_bytes);
        q->due_tsc = calloc(g->config.ahead, sizeof(*q->due_tsc));
        if (q->frames == NULL || q->due_tsc == NULL) {
            warnx("--ahead %u: not enough memory for that many packets", g->config.ahead);
            return -1;
        }
    }
    return 0;
}

/* ---- sending and receiving ---- */

static uint64_t part_end_tsc(const struct bench_generator *g)
{
    return is_interrupted ? 0 : __atomic_load_n(&g->end_tsc, __ATOMIC_RELAXED);
}

/*
 * Match replies by their plaintext type and probe number, without decrypting them. RSS may deliver
 * a reply to any queue. Return true if any reply matched.
 */
static bool receive_replies(struct bench_queue *q)
{
    struct bench_generator *g = q->generator;
    struct rte_mbuf *burst[BENCH_BURST];
    const uint8_t reply_type = g->target.is_echo ? SL_FRAME_PING : SL_FRAME_ACK;
    const uint16_t count = rte_eth_rx_burst(g->port.ethdev_id, q->number, burst, BENCH_BURST);
    const uint64_t now_tsc = rte_rdtsc();
    const uint64_t part_tsc = RTE_MIN(now_tsc, part_end_tsc(g) - 1);
    const uint64_t trial_tsc = g->done_tsc + RTE_MAX(part_tsc, g->start_tsc) - g->start_tsc;
    struct sl_histogram *latency_ns = q->latency_ns[trial_tsc / ms_to_tsc(1000)];
    const double ns_per_tsc = 1e9 / (double)rte_get_tsc_hz();
    uint32_t done = 0, replies[BENCH_QUEUES_MAX] = {0};
    for (uint16_t i = 0; i < count; i++) {
        const uint8_t *frame = classify_packet(q, burst[i]);
        if (frame == NULL)
            continue;
        burst[done++] = burst[i];
        const uint32_t probe = sl_be32_load(frame + SL_HEADER_PROBE_AT) - 1;
        const uint32_t queue = probe >> BENCH_AHEAD_BITS, slot = probe % (1u << BENCH_AHEAD_BITS);
        if (frame[SL_HEADER_TYPE_AT] != reply_type || queue >= g->port.queues ||
            slot >= g->config.ahead)
            continue;
        uint64_t *due = &g->queues[queue].due_tsc[slot];
        const uint64_t due_tsc = __atomic_load_n(due, __ATOMIC_RELAXED);
        /* Ignore duplicate replies, and replies to PINGs from an earlier part of the trial. */
        if (due_tsc < g->start_tsc)
            continue;
        __atomic_store_n(due, 0, __ATOMIC_RELAXED);
        replies[queue]++;
        q->reply_tsc = now_tsc;
        sl_histogram_record(latency_ns,
                            (uint64_t)((double)(now_tsc - RTE_MIN(due_tsc, now_tsc)) * ns_per_tsc));
    }
    for (uint16_t i = 0; done > 0 && i < g->port.queues; i++) /* one atomic add per burst */
        __atomic_fetch_add(&g->queues[i].replied, replies[i], __ATOMIC_RELAXED);
    rte_pktmbuf_free_bulk(burst, done);
    return q->reply_tsc == now_tsc;
}

static uint64_t reply_count(const struct bench_queue *q)
{
    return __atomic_load_n(&q->replied, __ATOMIC_RELAXED);
}

/* Sends up to a burst. The first PING is due at `due_tsc`, the next ones `interval` ticks apart.
 * Returns how many the port took. */
static uint32_t send_pings(struct bench_queue *q, uint32_t count, double due_tsc, double interval)
{
    struct bench_generator *g = q->generator;
    struct rte_mbuf *burst[BENCH_BURST];
    if (q->prepared - q->used < count) {
        __atomic_store_n(&g->end_tsc, RTE_MIN(rte_rdtsc(), part_end_tsc(g)), __ATOMIC_RELAXED);
        return 0;
    }
    if (rte_pktmbuf_alloc_bulk(q->pool, burst, count) != 0)
        return 0;
    for (uint32_t i = 0, slot = (uint32_t)(q->used % g->config.ahead); i < count; i++) {
        memcpy(rte_pktmbuf_append(burst[i], (uint16_t)g->frame_bytes),
               q->frames + (size_t)slot * g->frame_bytes, g->frame_bytes);
        __atomic_store_n(&q->due_tsc[slot], (uint64_t)(due_tsc + i * interval), __ATOMIC_RELAXED);
        slot = slot + 1 < g->config.ahead ? slot + 1 : 0;
    }
    const uint32_t sent = rte_eth_tx_burst(g->port.ethdev_id, q->number, burst, (uint16_t)count);
    rte_pktmbuf_free_bulk(burst + sent, count - sent);
    q->used += sent;
    return sent;
}

/*
 * Open loop: send PINGs at a fixed rate. Latency counts from when a PING was due, so there is no
 * coordinated omission.
 */
static void send_at_rate(struct bench_queue *q)
{
    const struct bench_generator *g = q->generator;
    const double interval = (double)rte_get_tsc_hz() * g->port.queues / g->pace.pps;
    const double start = (double)g->start_tsc + interval * q->number / g->port.queues;
    const double late_tsc = (double)ms_to_tsc(LATE_MS);
    uint64_t done = 0, now_tsc;
    while ((now_tsc = rte_rdtsc()) < part_end_tsc(g)) {
        const uint64_t due =
            (double)now_tsc < start ? 0 : 1 + (uint64_t)(((double)now_tsc - start) / interval);
        const uint32_t count = (uint32_t)RTE_MIN(due - done, (uint64_t)BENCH_BURST);
        const double due_tsc = start + (double)done * interval;
        const uint32_t sent = count > 0 ? send_pings(q, count, due_tsc, interval) : 0;
        for (uint32_t i = 0; i < sent && due_tsc + i * interval + late_tsc < (double)now_tsc; i++)
            q->late++;
        /* End this part of the trial early if the prepared PINGs have run out. */
        if (sent == 0 && q->prepared - q->used < count)
            break;
        q->offered += sent;
        q->unsent += count - sent;
        done += count;
        receive_replies(q);
    }
    const double behind = ((double)part_end_tsc(g) - late_tsc - start) / interval - (double)done;
    q->unsent += behind > 0 ? (uint64_t)behind : 0;
}

/* Closed loop: keep the window full. Outstanding PINGs are written off after LINGER_MS. */
static void send_in_window(struct bench_queue *q)
{
    const struct bench_generator *g = q->generator;
    uint64_t replied = reply_count(q), lost = q->offered - replied, since_tsc = g->start_tsc;
    for (uint64_t now_tsc; (now_tsc = rte_rdtsc()) < part_end_tsc(g);) {
        if (q->offered + BENCH_BURST <= replied + lost + g->pace.window)
            q->offered += send_pings(q, BENCH_BURST, (double)now_tsc, 0);
        receive_replies(q);
        if (replied == reply_count(q) && now_tsc - since_tsc <= ms_to_tsc(LINGER_MS))
            continue;
        if (replied == reply_count(q))
            lost = q->offered - replied;
        if (replied < g->pace.window)
            q->ramp_tsc = now_tsc;
        replied = reply_count(q);
        since_tsc = now_tsc;
    }
}

static int run_trial_part(void *queue)
{
    struct bench_queue *q = queue;
    const struct bench_generator *g = q->generator;
    while (rte_rdtsc() < g->start_tsc)
        receive_replies(q);
    (g->pace.pps > 0 ? send_at_rate : send_in_window)(q);
    return 0;
}

/* ---- trials ---- */

static void run_on_queues(struct bench_generator *g, lcore_function_t *run)
{
    for (unsigned i = 1; i < g->port.queues; i++)
        rte_eal_remote_launch(run, &g->queues[i], i);
    run(g->queues);
    rte_eal_mp_wait_lcore();
    exit_if_interrupted(g);
}

/* Receives the last replies of a part, and adds the part's counts to `flow`. */
static void finish_trial_part(struct bench_generator *g, struct bench_flow *flow)
{
    const uint64_t limit_tsc =
        g->end_tsc + ms_to_tsc(g->pace.has_long_drain ? LONG_DRAIN_MS : LINGER_MS);
    uint64_t last_tsc = g->end_tsc, awaited;
    const uint64_t window = g->pace.window;
    double seconds = 0;
    bool goes_on;
    do {
        goes_on = rte_rdtsc() < limit_tsc;
        awaited = 0;
        for (struct bench_queue *q = g->queues; q < g->queues + g->port.queues; q++) {
            goes_on |= receive_replies(q);
            awaited += q->offered - q->replied;
        }
    } while (goes_on && awaited > 0);
    for (struct bench_queue *q = g->queues; q < g->queues + g->port.queues; q++) {
        last_tsc = RTE_MAX(last_tsc, q->reply_tsc);
        /*
         * A traffic shaper's burst credit speeds up the first window of PINGs, so extrapolate the
         * duration from the later ones.
         */
        if (g->pace.pps == 0 && q->replied > 2 * window && q->ramp_tsc > g->start_tsc)
            seconds = RTE_MAX(seconds, tsc_to_seconds(last_tsc - q->ramp_tsc) * (double)q->replied /
                                           (double)(q->replied - window));
        flow->offered += q->offered;
        flow->replied += q->replied;
        flow->unsent += q->unsent;
        flow->late += q->late;
        q->offered = q->replied = q->unsent = q->late = 0;
    }
    flow->seconds += RTE_MAX(seconds, tsc_to_seconds(last_tsc - g->start_tsc));
}

static void alloc_histograms(struct bench_generator *g, uint32_t seconds)
{
    for (struct bench_queue *q = g->queues; q < g->queues + g->port.queues; q++) {
        q->latency_ns = calloc(seconds, sizeof(*q->latency_ns));
        SL_ASSERT(q->latency_ns != NULL);
        for (uint32_t i = 0; i < seconds; i++)
            q->latency_ns[i] = bench_histogram_create();
    }
}

/* Moves the queues' latencies of one second of the trial to `l`, which may be NULL. */
static void merge_interval_histograms(struct bench_generator *g, uint32_t second, uint64_t from_tsc,
                                      uint64_t to_tsc, struct bench_latency *l)
{
    struct sl_histogram *sum = g->queues[0].latency_ns[second];
    for (uint16_t i = 1; i < g->port.queues; i++) {
        sl_histogram_merge(sum, g->queues[i].latency_ns[second]);
        free(g->queues[i].latency_ns[second]);
    }
    if (l != NULL)
        sl_histogram_merge(l->all_ns, sum);
    if (l == NULL || !l->wants_intervals) {
        free(sum);
        return;
    }
    l->intervals = reallocarray(l->intervals, l->count + 1, sizeof(*l->intervals));
    SL_ASSERT(l->intervals != NULL);
    l->intervals[l->count++] =
        (struct sl_hdr_entry){"starling", sum, tsc_to_seconds(from_tsc - l->start_tsc),
                              tsc_to_seconds(to_tsc - from_tsc)};
}

struct bench_flow bench_generator_run(struct bench_generator *g, const struct bench_pace *pace,
                                      uint32_t ms, struct bench_latency *latency)
{
    const uint64_t missed = sl_port_counts(&g->port).missed, trial_tsc = ms_to_tsc(ms);
    struct bench_flow flow = {0};
    uint64_t from_tsc = 0;
    uint32_t second = 0;
    g->pace = *pace;
    alloc_histograms(g, (ms + 999) / 1000);
    for (g->done_tsc = 0; g->done_tsc < trial_tsc; g->done_tsc += g->end_tsc - g->start_tsc) {
        g->end_tsc = g->start_tsc + trial_tsc - g->done_tsc;
        run_on_queues(g, refill_ring);
        /*
         * Wake the node first, because after an idle period it treats the first PINGs as stale
         * backlog and drops most of them.
         */
        wake_node(g);
        g->start_tsc = rte_rdtsc() + ms_to_tsc(2 * SL_BACKLOG_NS / 1000000);
        g->end_tsc = g->start_tsc + trial_tsc - g->done_tsc;
        run_on_queues(g, run_trial_part);
        finish_trial_part(g, &flow);
        if (g->done_tsc == 0)
            from_tsc = g->start_tsc;
        for (; second * 1000 < ms; second++) {
            const uint64_t to_tsc =
                g->start_tsc + ms_to_tsc(RTE_MIN(ms, (second + 1) * 1000)) - g->done_tsc;
            if (to_tsc > g->end_tsc)
                break;
            merge_interval_histograms(g, second, from_tsc, to_tsc, latency);
            from_tsc = to_tsc;
        }
    }
    for (uint16_t i = 0; i < g->port.queues; i++)
        free(g->queues[i].latency_ns);
    flow.missed = RTE_MIN(sl_port_counts(&g->port).missed - missed, flow.offered - flow.replied);
    flow.lost = flow.offered - flow.replied - flow.missed;
    g->was_slow |= flow.unsent + flow.missed > flow.lost;
    return flow;
}

/* ---- captures ---- */

int bench_generator_write_pcap(struct bench_generator *g, const char *path)
{
    const struct {
        uint32_t magic;
        uint16_t major, minor;
        uint32_t reserved[2], longest_bytes, link_type;
    } head = {0xa1b2c3d4, 2, 4, {0}, BENCH_FRAME_MAX, 1}; /* host byte order; link type Ethernet */
    struct rte_mbuf *m = rte_pktmbuf_alloc(g->queues[0].pool);
    FILE *out = fopen(path, "we");
    bool is_written = out != NULL && fwrite(&head, sizeof(head), 1, out) == 1;
    for (uint32_t i = 0; is_written && !is_interrupted && i < g->config.ahead; i++) {
        /* Timestamps are 1 us apart. */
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
