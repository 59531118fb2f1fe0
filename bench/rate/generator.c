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
#include "ports/os/clocks.h"
#include "ports/os/plain_text.h"
#include "ports/packet_io/device/memif_socket.h"
#include "ports/packet_io/net/address_guard.h"
#include "ports/packet_io/net/link.h"
#include "ports/packet_io/net/nd.h"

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
static uint8_t *write_frame_header(const struct bench_generator *gen, struct rte_mbuf *m,
                                   uint8_t type, uint32_t member, uint32_t probe)
{
    uint8_t *frame = rte_pktmbuf_mtod(m, uint8_t *);
    const struct sl_header header = {.type = type,
                                     .cluster_id = gen->members.cluster.id,
                                     .sender_id = gen->members.ids[member],
                                     .boot_salt = gen->boot_salt,
                                     .counter = 1,
                                     .probe = probe,
                                     .unsettled = 1}; /* so the node skips comparing view hashes */
    sl_header_write(frame, &header);
    /*
     * Name another member as the prober, so that the PING looks relayed. It follows the same code
     * path, but its ACK carries no piggybacked gossip, which a standalone node would otherwise
     * repeat indefinitely.
     */
    if (type == SL_FRAME_PING)
        sl_probe_body_write(frame, &(struct sl_probe_body){gen->target.id,
                                                           gen->members.ids[CONTROL_SENDER],
                                                           gen->target.word});
    return frame;
}

/* Seal the frame and prepend Ethernet, IP and UDP headers. `flow` selects the source port. */
static void seal_and_encapsulate(struct bench_generator *gen, struct rte_mbuf *m, uint32_t member,
                                 uint32_t flow, uint32_t frame_bytes)
{
    struct sl_net net = gen->net;
    net.udp_port = (uint16_t)(FIRST_PORT + flow % PORTS);
    if (gen->config.key != NULL)
        bench_senders_seal_frame(&gen->senders, member, rte_pktmbuf_mtod(m, uint8_t *),
                                 frame_bytes);
    sl_link_set_length(m, (uint16_t)frame_bytes);
    sl_net_encapsulate(&net, m, &gen->config.to, &gen->config.mac, 0);
}

static struct rte_mbuf *alloc_mbuf(struct bench_generator *gen)
{
    struct rte_mbuf *m = rte_pktmbuf_alloc(gen->queues[0].pool);
    SL_ASSERT(m != NULL);
    return m;
}

static void send_packet(struct bench_queue *queue, struct rte_mbuf *m)
{
    if (rte_eth_tx_burst(queue->generator->port.ethdev_id, queue->number, &m, 1) == 0)
        rte_pktmbuf_free(m);
}

/*
 * Return the payload if the packet is a frame of this cluster; the caller then frees the mbuf.
 * Otherwise consume the packet, handling ARP and ND, and return NULL.
 */
static uint8_t *classify_packet(struct bench_queue *queue, struct rte_mbuf *m)
{
    struct bench_generator *gen = queue->generator;
    uint8_t *frame = rte_pktmbuf_mtod_offset(m, uint8_t *, gen->payload_at);
    struct sl_net_rx rx;
    if (m->data_len >= gen->payload_at + SL_HEADER_BYTES + SL_PROBE_BODY_BYTES &&
        frame[AT_VERSION] == SL_WIRE_VERSION &&
        sl_be32_load(frame + AT_CLUSTER) == gen->members.cluster.id)
        return frame;
    if (sl_net_classify(&gen->net, m, &rx) != SL_NET_NEIGHBOR) {
        rte_pktmbuf_free(m);
        return NULL;
    }
    rte_spinlock_lock(&gen->neighbors_lock);
    gen->locker = queue;
    sl_neighbor_input(gen->neighbors, m, &rx.l3, sl_time_ns(CLOCK_MONOTONIC));
    gen->locker = gen->queues;
    rte_spinlock_unlock(&gen->neighbors_lock);
    return NULL;
}

/* Poll each RX queue once. Return the first packet that belongs to this cluster, or NULL. */
static struct rte_mbuf *poll_queues(struct bench_generator *gen)
{
    struct rte_mbuf *m;
    for (uint16_t i = 0; i < gen->port.queues; i++)
        if (rte_eth_rx_burst(gen->port.ethdev_id, i, &m, 1) == 1 &&
            classify_packet(&gen->queues[i], m) != NULL)
            return m;
    return NULL;
}

/* ---- link setup and address resolution ---- */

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
static void exit_if_interrupted(struct bench_generator *gen)
{
    if (!is_interrupted)
        return;
    sl_port_close(&gen->port);
    signal(is_interrupted, SIG_DFL);
    raise(is_interrupted);
    /* Exit explicitly, because the signal does not terminate PID 1 of a container. */
    _Exit(1);
}

static int await_link(struct bench_generator *gen)
{
    const uint64_t end_ns = sl_time_ns(CLOCK_MONOTONIC) + LINK_MS * SL_MILLISECOND_NS;
    for (; sl_time_ns(CLOCK_MONOTONIC) < end_ns; rte_delay_us_sleep(1000)) {
        exit_if_interrupted(gen);
        if (sl_port_effective_link_state(&gen->port) == SL_LINK_UP)
            return 0;
    }
    warnx("the link of %s is down; %s", gen->config.spec.text,
          gen->config.spec.kind == SL_PORT_MEMIF ? SL_MEMIF_REFUSED_ADVICE
                                                 : "check the cable, and that the node is running");
    return -1;
}

/* Run duplicate address detection, and resolve the node's MAC address if it was not given. */
static int resolve_addresses(struct bench_generator *gen)
{
    const struct sl_neighbor_host host = {gen, neighbor_allocate, neighbor_transmit,
                                          on_address_conflict, NULL};
    uint64_t now_ns = sl_time_ns(CLOCK_MONOTONIC);
    const uint64_t end_ns = now_ns + LINK_MS * SL_MILLISECOND_NS;
    gen->neighbors = sl_neighbors_create(&gen->net, &host);
    SL_ASSERT(gen->neighbors != NULL);
    sl_neighbor_start_address_guard(gen->neighbors, now_ns);
    for (; now_ns < end_ns; now_ns = sl_time_ns(CLOCK_MONOTONIC)) {
        exit_if_interrupted(gen);
        rte_pktmbuf_free(poll_queues(gen));
        sl_neighbor_tick(gen->neighbors, now_ns);
        if (sl_neighbors_address_state(gen->neighbors) == SL_ADDRESS_DUPLICATE) {
            warnx("another host has the address of %s; specify a free one with --from",
                  sl_endpoint_text(&gen->config.from).text);
            return -1;
        }
        if (sl_neighbors_address_state(gen->neighbors) == SL_ADDRESS_PROBING)
            continue;
        if (!rte_is_zero_ether_addr(&gen->config.mac) ||
            sl_neighbor_find(gen->neighbors, gen->config.to.ip, &gen->config.mac))
            return 0;
        sl_neighbor_resolve(gen->neighbors, gen->config.to.ip, now_ns);
    }
    warnx("%s does not reply to ARP or neighbor discovery on %s; check that the node is running on "
          "that link with that address",
          sl_endpoint_text(&gen->config.to).text, gen->config.spec.text);
    return -1;
}

static void create_net(struct bench_generator *gen)
{
    const bool is_v4 = sl_endpoint_is_v4(&gen->config.to);
    struct sl_net_family *family = is_v4 ? &gen->net.v4 : &gen->net.v6;
    gen->net = (struct sl_net){.mac = gen->port.mac,
                               .vlan_id = gen->config.vlan_id,
                               .dscp = 48,
                               .hop_limit = 64,
                               .mtu = gen->port.mtu};
    family->set = true; /* prefix length 0 makes every address on-link */
    memcpy(family->address, gen->config.from.ip + (is_v4 ? 12 : 0), is_v4 ? 4 : 16);
    sl_nd_derive_link_local(gen->net.link_local, &gen->port.mac);
    gen->payload_at =
        sl_link_header_bytes(&gen->net) + bench_header_bytes(!is_v4) - BENCH_ETHER_BYTES;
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

/*
 * Consume the packet. Return true if it is the reply, which then overwrites `request`, or an echo
 * of the request.
 */
static bool match_reply(struct bench_generator *gen, struct rte_mbuf *m, uint32_t probe,
                        struct request *request)
{
    uint8_t *frame = rte_pktmbuf_mtod_offset(m, uint8_t *, gen->payload_at);
    const uint32_t bytes = m->data_len - gen->payload_at;
    const bool is_for_probe =
        sl_be32_load(frame + SL_HEADER_PROBE_AT) == probe && bytes <= sizeof(request->frame);
    gen->target.is_echo |= is_for_probe && frame[SL_HEADER_TYPE_AT] == request->type;
    const bool is_reply =
        is_for_probe && frame[SL_HEADER_TYPE_AT] == request->reply_type &&
        bytes >= sl_frame_records_offset(request->reply_type) &&
        (gen->config.key == NULL || bench_senders_open_frame(&gen->senders, frame, bytes));
    if (is_reply)
        memcpy(request->frame, frame, request->bytes = bytes);
    rte_pktmbuf_free(m);
    return is_reply || (is_for_probe && gen->target.is_echo);
}

/* Send a request until it gets a reply. Return false after `tries` timeouts. */
static bool send_request(struct bench_generator *gen, struct request *request, int tries)
{
    while (tries-- > 0) {
        const uint32_t probe =
            SL_PROBE_HAS_PAIR_KEY - 1 - (uint32_t)rte_rand_max(1u << BENCH_AHEAD_BITS);
        const uint32_t at = request->type == SL_FRAME_PING ? sl_frame_records_offset(request->type)
                                                           : SL_HEADER_BYTES;
        struct rte_mbuf *m = alloc_mbuf(gen);
        memcpy(write_frame_header(gen, m, request->type, CONTROL_SENDER, probe) + at,
               request->frame + at, request->bytes - at);
        seal_and_encapsulate(gen, m, CONTROL_SENDER, CONTROL_SENDER, request->bytes);
        send_packet(gen->queues, m);
        for (const uint64_t end_ns =
                 sl_time_ns(CLOCK_MONOTONIC) + REQUEST_TIMEOUT_MS * SL_MILLISECOND_NS;
             sl_time_ns(CLOCK_MONOTONIC) < end_ns;)
            if ((m = poll_queues(gen)) != NULL && match_reply(gen, m, probe, request))
                return true;
    }
    return false;
}

/*
 * Request the records in an ID range and update the live member count. The request is padded,
 * because a reply to an unvalidated address cannot be larger than the request.
 */
static bool request_sync(struct bench_generator *gen, uint64_t first_id, uint64_t last_id,
                         struct request *request)
{
    const uint32_t at = sl_frame_records_offset(SL_FRAME_SYNC_REQUEST);
    *request = (struct request){SL_FRAME_SYNC_REQUEST, SL_FRAME_SYNC, SL_FRAME_BYTES_MIN, {0}};
    struct sl_sync_body body = {.first_id = first_id, .last_id = last_id};
    sl_sync_body_write(request->frame, &body);
    sl_record_write_pad(request->frame + at, request->bytes - at);
    if (!send_request(gen, request, REQUEST_TRIES))
        return false;
    sl_sync_body_read(request->frame, &body);
    gen->target.live_count = body.live_count;
    return true;
}

/* Find a record of the given type in a SYNC reply. */
static bool find_record(const struct request *request, uint8_t type, struct sl_record *record)
{
    struct sl_record_cursor cursor = {request->frame + sl_frame_records_offset(SL_FRAME_SYNC),
                                      request->frame + request->bytes};
    enum sl_wire_error error;
    while (sl_record_next(&cursor, record, &error))
        if (record->type == type)
            return true;
    return false;
}

/* A node silently drops frames that it cannot decrypt, so list all likely causes. */
static int report_no_reply(const struct bench_generator *gen)
{
    char sealed[48] = "unencrypted";
    if (gen->config.key != NULL)
        snprintf(sealed, sizeof(sealed), "encrypted with key %04x", gen->config.key->id);
    warnx("%s does not reply to packets for cluster '%s' that are %s. It has stopped, or uses a "
          "different primary key, cluster, UDP port or MAC address: check `starling info` on the "
          "node. Pass a copy of its configuration with --config, or use --keys, --cluster and --to",
          sl_endpoint_text(&gen->config.to).text, gen->config.cluster, sealed);
    return -1;
}

static int identify_node(struct bench_generator *gen)
{
    struct bench_target *target = &gen->target;
    struct request request;
    struct sl_record own;
    if (!request_sync(gen, 1, UINT64_MAX, &request))
        return report_no_reply(gen);
    if (target->is_echo) {
        target->id = gen->members.ids[0];
        snprintf(target->name, sizeof(target->name), "an echo");
        return 0;
    }
    target->id = sl_be64_load(request.frame + SL_HEADER_SENDER_AT);
    target->is_in_use =
        target->live_count > 1 || find_record(&request, SL_RECORD_DEAD, &own) ||
        (sl_be32_load(request.frame + SL_HEADER_SUMMARY_AT + 4) & SL_UNSETTLED_JOINING) != 0;
    if (!request_sync(gen, target->id, target->id, &request) ||
        !find_record(&request, SL_RECORD_ALIVE, &own)) {
        warnx("the node did not return its own record; try again once it has joined");
        return -1;
    }
    target->word = own.word;
    for (uint32_t i = 0; i < own.identity.name_bytes; i++)
        target->name[i] = isprint((unsigned char)own.identity.name[i]) ? own.identity.name[i] : '?';
    return 0;
}

int bench_generator_check_no_restart(struct bench_generator *gen)
{
    const uint64_t generation = sl_word_generation(gen->target.word);
    if (identify_node(gen) != 0)
        return -1;
    if (sl_word_generation(gen->target.word) == generation)
        return 0;
    warnx("%s restarted during the test; measure again", gen->target.name);
    return -1;
}

/* Sends one PING and waits for its reply, so that the node is awake. */
static void wake_node(struct bench_generator *gen)
{
    struct request request = {
        SL_FRAME_PING, SL_FRAME_ACK, sl_frame_records_offset(SL_FRAME_PING), {0}};
    (void)send_request(gen, &request, 1);
}

/* ---- adding emulated members to the node's member table ---- */

#define BATCH          16 /* members that are alive at once */
#define BATCH_TRIES    20
#define BATCH_PAUSE_MS 10

/*
 * Send a member's ALIVE record in its own name, because a node limits the members that it learns
 * from others. All members use one UDP flow, so that one worker receives the joins, leaves and sync
 * request in order.
 */
static void send_join(struct bench_generator *gen, uint32_t number)
{
    char name[BENCH_NAME_BYTES];
    struct sl_identity identity = bench_member_identity(&gen->members, number, name);
    struct rte_mbuf *m = alloc_mbuf(gen);
    identity.v4 = (struct sl_endpoint){0};
    *(sl_endpoint_is_v4(&gen->config.from) ? &identity.v4 : &identity.v6) = gen->config.from;
    const uint32_t timestamp_s = (uint32_t)(sl_time_ns(CLOCK_REALTIME) / SL_SECOND_NS);
    uint8_t *records =
        write_frame_header(gen, m, SL_FRAME_GOSSIP, number, timestamp_s) + SL_HEADER_BYTES;
    const uint32_t bytes = sl_record_write_alive(records, SL_FRAME_BYTES, gen->members.ids[number],
                                                 gen->members.words[number], &identity);
    seal_and_encapsulate(gen, m, number, CONTROL_SENDER, SL_HEADER_BYTES + bytes);
    send_packet(gen->queues, m);
}

static void send_leaves(struct bench_generator *gen, uint32_t first, uint32_t end)
{
    struct rte_mbuf *m = alloc_mbuf(gen);
    uint8_t *frame = write_frame_header(gen, m, SL_FRAME_GOSSIP, CONTROL_SENDER, 0);
    uint32_t bytes = SL_HEADER_BYTES;
    for (uint32_t number = first; number < end; number++)
        bytes +=
            sl_record_write_left(frame + bytes, SL_FRAME_BYTES - bytes, gen->members.ids[number],
                                 sl_word_with_status(gen->members.words[number], SL_LEFT));
    seal_and_encapsulate(gen, m, CONTROL_SENDER, CONTROL_SENDER, bytes);
    send_packet(gen->queues, m);
}

/*
 * Make a batch of members join and leave. Retry until the node lists the last one as left and has
 * no other live members, because it ignores a LEFT that it processes before the member's ALIVE.
 */
static bool join_and_leave_batch(struct bench_generator *gen, uint32_t first, uint32_t end)
{
    struct request request;
    struct sl_record last;
    for (int try = 0; try < BATCH_TRIES; try++) {
        for (uint32_t number = first; number < end; number++)
            send_join(gen, number);
        wake_node(gen);
        send_leaves(gen, first, end);
        wake_node(gen);
        if (!request_sync(gen, gen->members.ids[end - 1], gen->members.ids[end - 1], &request))
            return false;
        if (find_record(&request, SL_RECORD_LEFT, &last) && gen->target.live_count == 1)
            return true;
        rte_delay_us_sleep(BATCH_PAUSE_MS * 1000);
    }
    return false;
}

int bench_generator_join_members(struct bench_generator *gen)
{
    const struct bench_target *target = &gen->target;
    const uint32_t count = gen->members.count;
    bool is_done = !target->is_in_use;
    /* The node treats an old generation as a possible replay. Add a day to allow for clock skew. */
    const uint64_t generation =
        RTE_MAX(sl_word_generation(target->word), (uint64_t)time(NULL)) + 86400;
    for (uint32_t i = 0; !target->is_echo && i < count; i++)
        gen->members.words[i] = sl_word(generation, 1, SL_ALIVE);
    gen->senders.gap = 1; /* keep the TX counter from running ahead of the clock */
    /* Stop for a signal only between batches, so that no emulated member is left alive. */
    for (uint32_t first = 1; is_done && !is_interrupted && !target->is_echo && first < count;
         first += BATCH) {
        bench_progress("introducing member %u of %u", first, count);
        is_done = join_and_leave_batch(gen, first, SL_MIN(first + BATCH, count));
    }
    gen->senders.gap = count;
    bench_progress_end();
    if (target->is_in_use || target->live_count > 1)
        warnx("%s has other members; use --records 0, which adds no emulated members",
              target->name);
    else if (!is_done)
        warnx("%s did not accept %u emulated members: its protocol.max_members is too low, its "
              "clock differs from this host's by over 3 s, or it accepts only signed claims; use "
              "fewer --members, or --records 0",
              target->name, count);
    return is_done && !is_interrupted ? 0 : -1;
}

/* ---- opening and closing the generator ---- */

static int open_queue(struct bench_generator *gen, uint16_t number)
{
    struct bench_queue *queue = &gen->queues[number];
    char name[RTE_MEMPOOL_NAMESIZE];
    snprintf(name, sizeof(name), "queue%u", number);
    *queue = (struct bench_queue){.generator = gen, .number = number, .random.state = number + 1u};
    queue->pool = sl_packet_pool_create(name, PACKETS, BENCH_FRAME_MAX, SOCKET_ID_ANY);
    if (queue->pool == NULL) {
        warnx("cannot allocate packet buffers: %s", rte_strerror(rte_errno));
        return -1;
    }
    return 0;
}

/* Derive TX counters from the clock, because the node rejects those below an earlier run's. */
static int open_senders(struct bench_generator *gen)
{
    const double counter = (double)sl_time_ns(CLOCK_REALTIME) / 1e9 * (1u << SL_KEY_FRAMES_BITS);
    if (bench_sealing_create(&gen->sealing, gen->config.key) != 0)
        return -1;
    return bench_senders_create(&gen->senders, &gen->sealing, gen->members.count,
                                (uint64_t)counter);
}

int bench_generator_open(struct bench_generator *gen, const struct bench_generator_config *config)
{
    struct sl_port_config port = {
        .spec = config->spec, .queues = (uint16_t)config->load.workers, .udp_port = FIRST_PORT};
    *gen =
        (struct bench_generator){.config = *config, .boot_salt = rte_rand(), .locker = gen->queues};
    if (bench_members_create(&gen->members, config->cluster, config->load.members, false) != 0 ||
        (config->key != NULL && open_senders(gen) != 0))
        return -1;
    for (uint16_t i = 0; i < port.queues; i++) {
        if (open_queue(gen, i) != 0)
            return -1;
        port.pool[i] = gen->queues[i].pool;
    }
    port.v6.set = !sl_endpoint_is_v4(&config->from);
    memcpy(port.v6.ip, config->from.ip, sizeof(port.v6.ip));
    defer_signals();
    if (sl_port_open(&gen->port, &port) != 0 || await_link(gen) != 0)
        return -1;
    create_net(gen);
    return resolve_addresses(gen) != 0 ? -1 : identify_node(gen);
}

void bench_generator_close(struct bench_generator *gen)
{
    exit_if_interrupted(gen);
    if (gen->neighbors != NULL)
        sl_neighbors_destroy(gen->neighbors);
    sl_port_close(&gen->port);
    for (struct bench_queue *queue = gen->queues; queue < gen->queues + BENCH_QUEUES_MAX; queue++) {
        free(queue->frames);
        free(queue->due_tsc);
    }
    bench_senders_destroy(&gen->senders);
    bench_sealing_destroy(&gen->sealing);
    bench_members_destroy(&gen->members);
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

static uint32_t next_sender(struct bench_queue *queue)
{
    const struct bench_load *load = &queue->generator->config.load;
    queue->sender += load->workers;
    if (queue->sender < FIRST_SENDER + load->workers || queue->sender >= load->members)
        queue->sender = FIRST_SENDER + queue->number;
    return queue->sender;
}

static void write_ping(struct bench_queue *queue, struct rte_mbuf *m, uint32_t slot)
{
    struct bench_generator *gen = queue->generator;
    const uint32_t sender = next_sender(queue), bytes = gen->frame_bytes - gen->payload_at;
    uint32_t at = sl_frame_records_offset(SL_FRAME_PING);
    rte_pktmbuf_reset(m);
    uint8_t *frame = write_frame_header(gen, m, SL_FRAME_PING, sender,
                                        ((uint32_t)queue->number << BENCH_AHEAD_BITS | slot) + 1);
    for (uint32_t i = 0; i < gen->config.load.records; i++)
        at += bench_member_write_refuted_accusation(
            &gen->members, bench_random_member(&gen->members, &queue->random), frame + at,
            bytes - at);
    if (at < bytes)
        sl_record_write_pad(frame + at, bytes - at);
    seal_and_encapsulate(gen, m, sender, sender, bytes);
}

/* Prepare enough PINGs for the rest of the trial, up to the ring size. */
static int refill_ring(void *queue)
{
    struct bench_queue *q = queue;
    const struct bench_generator *gen = q->generator;
    const double seconds = tsc_to_seconds(gen->end_tsc - gen->start_tsc);
    const double pps = gen->pace.pps > 0 ? gen->pace.pps / gen->port.queues : 1e9;
    const uint64_t wanted =
        SL_MIN((uint64_t)(pps * seconds) + BENCH_BURST, (uint64_t)gen->config.ahead);
    struct rte_mbuf *m = rte_pktmbuf_alloc(q->pool);
    SL_ASSERT(m != NULL);
    for (; q->prepared - q->used < wanted; q->prepared++) {
        const uint32_t slot = (uint32_t)(q->prepared % gen->config.ahead);
        write_ping(q, m, slot);
        memcpy(q->frames + (size_t)slot * gen->frame_bytes, rte_pktmbuf_mtod(m, void *),
               gen->frame_bytes);
    }
    rte_pktmbuf_free(m);
    return 0;
}

/*
 * Sealing a PING costs about as much as replying to it, so PINGs are sealed in advance. A trial is
 * split into parts, and the rings are refilled between them.
 */
int bench_generator_prepare_pings(struct bench_generator *gen)
{
    const struct bench_load *load = &gen->config.load;
    const uint32_t min = gen->payload_at + sl_frame_records_offset(SL_FRAME_PING) +
                         load->records * SL_RECORD_ACCUSATION_BYTES;
    gen->frame_bytes = load->frame_bytes == 0 ? min : load->frame_bytes - BENCH_FCS_BYTES;
    if (gen->frame_bytes != min && gen->frame_bytes < min + SL_RECORD_HEAD_BYTES) {
        warnx("--frame-bytes %u: a PING with %u records takes %u bytes, or with "
              "padding %u or more",
              load->frame_bytes, load->records, min + BENCH_FCS_BYTES,
              min + BENCH_FCS_BYTES + SL_RECORD_HEAD_BYTES);
        return -1;
    }
    const uint32_t max = gen->port.mtu + sl_link_header_bytes(&gen->net);
    if (gen->frame_bytes > max) {
        warnx("port %s: its MTU of %u allows Ethernet frames of %u bytes, not %u; lower "
              "--frame-bytes or --records",
              gen->config.spec.text, gen->port.mtu, max + BENCH_FCS_BYTES,
              gen->frame_bytes + BENCH_FCS_BYTES);
        return -1;
    }
    for (struct bench_queue *queue = gen->queues; queue < gen->queues + gen->port.queues; queue++) {
        queue->frames = malloc((size_t)gen->config.ahead * gen->frame_bytes);
        queue->due_tsc = calloc(gen->config.ahead, sizeof(*queue->due_tsc));
        if (queue->frames == NULL || queue->due_tsc == NULL) {
            warnx("--ahead %u: not enough memory for that many packets", gen->config.ahead);
            return -1;
        }
    }
    return 0;
}

/* ---- sending and receiving ---- */

static uint64_t trial_part_end_tsc(const struct bench_generator *gen)
{
    return is_interrupted ? 0 : __atomic_load_n(&gen->end_tsc, __ATOMIC_RELAXED);
}

/*
 * Match replies by their plaintext type and probe number, without decrypting them. RSS may deliver
 * a reply to any queue. Return true if any reply matched.
 */
static bool receive_replies(struct bench_queue *q)
{
    struct bench_generator *gen = q->generator;
    struct rte_mbuf *burst[BENCH_BURST];
    const uint8_t reply_type = gen->target.is_echo ? SL_FRAME_PING : SL_FRAME_ACK;
    const uint16_t count = rte_eth_rx_burst(gen->port.ethdev_id, q->number, burst, BENCH_BURST);
    const uint64_t now_tsc = rte_rdtsc();
    const uint64_t part_tsc = RTE_MIN(now_tsc, trial_part_end_tsc(gen) - 1);
    const uint64_t trial_tsc = gen->done_tsc + SL_MAX(part_tsc, gen->start_tsc) - gen->start_tsc;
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
        if (frame[SL_HEADER_TYPE_AT] != reply_type || queue >= gen->port.queues ||
            slot >= gen->config.ahead)
            continue;
        uint64_t *due = &gen->queues[queue].due_tsc[slot];
        const uint64_t due_tsc = __atomic_load_n(due, __ATOMIC_RELAXED);
        /* Ignore duplicate replies, and replies to PINGs from an earlier part of the trial. */
        if (due_tsc < gen->start_tsc)
            continue;
        __atomic_store_n(due, 0, __ATOMIC_RELAXED);
        replies[queue]++;
        q->reply_tsc = now_tsc;
        sl_histogram_record(latency_ns,
                            (uint64_t)((double)(now_tsc - SL_MIN(due_tsc, now_tsc)) * ns_per_tsc));
    }
    for (uint16_t i = 0; done > 0 && i < gen->port.queues; i++) /* one atomic add per burst */
        __atomic_fetch_add(&gen->queues[i].replied, replies[i], __ATOMIC_RELAXED);
    rte_pktmbuf_free_bulk(burst, done);
    return q->reply_tsc == now_tsc;
}

static uint64_t reply_count(const struct bench_queue *queue)
{
    return __atomic_load_n(&queue->replied, __ATOMIC_RELAXED);
}

/*
 * Send up to one burst of PINGs. The first is due at `due_tsc`, and the others follow `interval`
 * TSC cycles apart. Return how many the TX queue accepted.
 */
static uint32_t send_pings(struct bench_queue *queue, uint32_t count, double due_tsc,
                           double interval)
{
    struct bench_generator *gen = queue->generator;
    struct rte_mbuf *burst[BENCH_BURST];
    if (queue->prepared - queue->used < count) {
        __atomic_store_n(&gen->end_tsc, RTE_MIN(rte_rdtsc(), trial_part_end_tsc(gen)),
                         __ATOMIC_RELAXED);
        return 0;
    }
    if (rte_pktmbuf_alloc_bulk(queue->pool, burst, count) != 0)
        return 0;
    for (uint32_t i = 0, slot = (uint32_t)(queue->used % gen->config.ahead); i < count; i++) {
        memcpy(rte_pktmbuf_append(burst[i], (uint16_t)gen->frame_bytes),
               queue->frames + (size_t)slot * gen->frame_bytes, gen->frame_bytes);
        __atomic_store_n(&queue->due_tsc[slot], (uint64_t)(due_tsc + i * interval),
                         __ATOMIC_RELAXED);
        slot = slot + 1 < gen->config.ahead ? slot + 1 : 0;
    }
    const uint32_t sent =
        rte_eth_tx_burst(gen->port.ethdev_id, queue->number, burst, (uint16_t)count);
    rte_pktmbuf_free_bulk(burst + sent, count - sent);
    queue->used += sent;
    return sent;
}

/*
 * Open loop: send PINGs at a fixed rate. Latency counts from when a PING was due, so there is no
 * coordinated omission. Both loops send at least once, even if the thread had no CPU until the end.
 */
static void send_open_loop(struct bench_queue *queue)
{
    const struct bench_generator *gen = queue->generator;
    const double interval = (double)rte_get_tsc_hz() * gen->port.queues / gen->pace.pps;
    const double start = (double)gen->start_tsc + interval * queue->number / gen->port.queues;
    const double late_tsc = (double)ms_to_tsc(LATE_MS);
    uint64_t done = 0, now_tsc = rte_rdtsc();
    do {
        const double elapsed = (double)RTE_MIN(now_tsc, trial_part_end_tsc(gen)) - start;
        const uint64_t due = elapsed < 0 ? 0 : 1 + (uint64_t)(elapsed / interval);
        const uint32_t count = (uint32_t)SL_MIN(due - done, (uint64_t)BENCH_BURST);
        const double due_tsc = start + (double)done * interval;
        const uint32_t sent = count > 0 ? send_pings(queue, count, due_tsc, interval) : 0;
        for (uint32_t i = 0; i < sent && due_tsc + i * interval + late_tsc < (double)now_tsc; i++)
            queue->late++;
        /* End this part of the trial early if the prepared PINGs have run out. */
        if (sent == 0 && queue->prepared - queue->used < count)
            break;
        queue->offered += sent;
        queue->unsent += count - sent;
        done += count;
        receive_replies(queue);
    } while ((now_tsc = rte_rdtsc()) < trial_part_end_tsc(gen));
    const double behind =
        ((double)trial_part_end_tsc(gen) - late_tsc - start) / interval - (double)done;
    queue->unsent += behind > 0 ? (uint64_t)behind : 0;
}

/* Closed loop: keep the window full. Outstanding PINGs leave it after LINGER_MS without a reply. */
static void send_closed_loop(struct bench_queue *queue)
{
    const struct bench_generator *gen = queue->generator;
    uint64_t replied = reply_count(queue), lost = queue->offered - replied,
             since_tsc = gen->start_tsc, now_tsc = rte_rdtsc();
    do {
        if (queue->offered + BENCH_BURST <= replied + lost + gen->pace.window)
            queue->offered += send_pings(queue, BENCH_BURST, (double)now_tsc, 0);
        receive_replies(queue);
        if (replied == reply_count(queue) && now_tsc - since_tsc <= ms_to_tsc(LINGER_MS))
            continue;
        if (replied == reply_count(queue))
            lost = queue->offered - replied;
        if (replied < gen->pace.window)
            queue->ramp_tsc = now_tsc;
        replied = reply_count(queue);
        since_tsc = now_tsc;
    } while ((now_tsc = rte_rdtsc()) < trial_part_end_tsc(gen));
}

static int run_trial_part(void *queue)
{
    struct bench_queue *q = queue;
    const struct bench_generator *gen = q->generator;
    while (rte_rdtsc() < gen->start_tsc)
        receive_replies(q);
    (gen->pace.pps > 0 ? send_open_loop : send_closed_loop)(q);
    return 0;
}

/* ---- trials ---- */

static void run_on_queues(struct bench_generator *gen, lcore_function_t *run)
{
    for (unsigned i = 1; i < gen->port.queues; i++)
        rte_eal_remote_launch(run, &gen->queues[i], i);
    run(gen->queues);
    rte_eal_mp_wait_lcore();
    exit_if_interrupted(gen);
}

/* Wait for the outstanding replies of this part of the trial, and add its counts to `flow`. */
static void finish_trial_part(struct bench_generator *gen, struct bench_flow *flow)
{
    const uint64_t limit_tsc =
        gen->end_tsc + ms_to_tsc(gen->pace.has_long_drain ? LONG_DRAIN_MS : LINGER_MS);
    uint64_t last_tsc = gen->end_tsc, awaited;
    const uint64_t window = gen->pace.window;
    double seconds = 0;
    bool keep_waiting;
    do {
        keep_waiting = rte_rdtsc() < limit_tsc;
        awaited = 0;
        for (struct bench_queue *queue = gen->queues; queue < gen->queues + gen->port.queues;
             queue++) {
            keep_waiting |= receive_replies(queue);
            awaited += queue->offered - queue->replied;
        }
    } while (keep_waiting && awaited > 0);
    for (struct bench_queue *queue = gen->queues; queue < gen->queues + gen->port.queues; queue++) {
        last_tsc = SL_MAX(last_tsc, queue->reply_tsc);
        /*
         * A traffic shaper's burst credit speeds up the first window of PINGs, so extrapolate the
         * duration from the later ones.
         */
        if (gen->pace.pps == 0 && queue->replied > 2 * window && queue->ramp_tsc > gen->start_tsc)
            seconds =
                RTE_MAX(seconds, tsc_to_seconds(last_tsc - queue->ramp_tsc) *
                                     (double)queue->replied / (double)(queue->replied - window));
        flow->offered += queue->offered;
        flow->replied += queue->replied;
        flow->unsent += queue->unsent;
        flow->late += queue->late;
        queue->offered = queue->replied = queue->unsent = queue->late = 0;
    }
    flow->seconds += RTE_MAX(seconds, tsc_to_seconds(last_tsc - gen->start_tsc));
}

static void alloc_histograms(struct bench_generator *gen, uint32_t seconds)
{
    for (struct bench_queue *queue = gen->queues; queue < gen->queues + gen->port.queues; queue++) {
        queue->latency_ns = calloc(seconds, sizeof(*queue->latency_ns));
        SL_ASSERT(queue->latency_ns != NULL);
        for (uint32_t i = 0; i < seconds; i++)
            queue->latency_ns[i] = bench_histogram_create();
    }
}

/*
 * Merge all queues' histograms for one second of the trial into `latency`, or discard them if it is
 * NULL.
 */
static void merge_interval_histograms(struct bench_generator *gen, uint32_t second,
                                      uint64_t from_tsc, uint64_t to_tsc,
                                      struct bench_latency *latency)
{
    struct sl_histogram *sum = gen->queues[0].latency_ns[second];
    for (uint16_t i = 1; i < gen->port.queues; i++) {
        sl_histogram_merge(sum, gen->queues[i].latency_ns[second]);
        free(gen->queues[i].latency_ns[second]);
    }
    if (latency != NULL)
        sl_histogram_merge(latency->all_ns, sum);
    if (latency == NULL || !latency->wants_intervals) {
        free(sum);
        return;
    }
    latency->intervals =
        reallocarray(latency->intervals, latency->count + 1, sizeof(*latency->intervals));
    SL_ASSERT(latency->intervals != NULL);
    latency->intervals[latency->count++] =
        (struct sl_hdr_entry){"starling", sum, tsc_to_seconds(from_tsc - latency->start_tsc),
                              tsc_to_seconds(to_tsc - from_tsc)};
}

struct bench_flow bench_generator_run(struct bench_generator *gen, const struct bench_pace *pace,
                                      uint32_t ms, struct bench_latency *latency)
{
    const uint64_t missed = sl_port_counts(&gen->port).missed, trial_tsc = ms_to_tsc(ms);
    struct bench_flow flow = {0};
    uint64_t from_tsc = 0;
    uint32_t second = 0;
    gen->pace = *pace;
    alloc_histograms(gen, (ms + 999) / 1000);
    for (gen->done_tsc = 0; gen->done_tsc < trial_tsc;
         gen->done_tsc += gen->end_tsc - gen->start_tsc) {
        gen->end_tsc = gen->start_tsc + trial_tsc - gen->done_tsc;
        run_on_queues(gen, refill_ring);
        /*
         * Wake the node first, because after an idle period it treats the first PINGs as stale
         * backlog and drops most of them.
         */
        wake_node(gen);
        gen->start_tsc = rte_rdtsc() + ms_to_tsc(2 * SL_BACKLOG_NS / SL_MILLISECOND_NS);
        gen->end_tsc = gen->start_tsc + trial_tsc - gen->done_tsc;
        run_on_queues(gen, run_trial_part);
        finish_trial_part(gen, &flow);
        if (gen->done_tsc == 0)
            from_tsc = gen->start_tsc;
        for (; second * 1000 < ms; second++) {
            const uint64_t to_tsc =
                gen->start_tsc + ms_to_tsc(SL_MIN(ms, (second + 1) * 1000)) - gen->done_tsc;
            if (to_tsc > gen->end_tsc)
                break;
            merge_interval_histograms(gen, second, from_tsc, to_tsc, latency);
            from_tsc = to_tsc;
        }
    }
    for (uint16_t i = 0; i < gen->port.queues; i++)
        free(gen->queues[i].latency_ns);
    flow.missed = RTE_MIN(sl_port_counts(&gen->port).missed - missed, flow.offered - flow.replied);
    flow.lost = flow.offered - flow.replied - flow.missed;
    gen->was_slow |= flow.unsent + flow.missed > flow.lost;
    return flow;
}

/* ---- pcap output ---- */

int bench_generator_write_pcap(struct bench_generator *gen, const char *path)
{
    const struct {
        uint32_t magic;
        uint16_t major, minor;
        uint32_t reserved[2], longest_bytes, link_type;
    } head = {0xa1b2c3d4, 2, 4, {0}, BENCH_FRAME_MAX, 1}; /* host byte order; link type Ethernet */
    struct rte_mbuf *m = rte_pktmbuf_alloc(gen->queues[0].pool);
    FILE *out = fopen(path, "we");
    bool is_written = out != NULL && fwrite(&head, sizeof(head), 1, out) == 1;
    for (uint32_t i = 0; is_written && !is_interrupted && i < gen->config.ahead; i++) {
        /* Timestamps are 1 us apart. */
        const uint32_t packet[] = {i / 1000000, i % 1000000, gen->frame_bytes, gen->frame_bytes};
        write_ping(&gen->queues[i % gen->port.queues], m, i);
        is_written = fwrite(packet, sizeof(packet), 1, out) == 1 &&
                     fwrite(rte_pktmbuf_mtod(m, void *), gen->frame_bytes, 1, out) == 1;
    }
    rte_pktmbuf_free(m);
    if (out != NULL && fclose(out) == 0 && is_written)
        return 0;
    warnx("--pcap %s: %s", path, strerror(errno));
    return -1;
}
