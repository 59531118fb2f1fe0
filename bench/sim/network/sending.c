/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/sending.h"

#include <err.h>
#include <netinet/in.h>
#include <string.h>

#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/base/bytes.h"
#include "lib/base/macros.h"

/* Copy the frame into a packet that arrives at node `to` after delay_ns. */
static struct sim_packet *schedule_arrival(struct sim_world *world, uint32_t from, uint32_t to,
                                           const uint8_t *bytes, uint32_t length_bytes,
                                           uint64_t delay_ns)
{
    struct sim_packet *packet = sim_packet_alloc(&world->pool);
    packet->from = from;
    packet->sent_ns = world->now_ns;
    packet->length_bytes = length_bytes;
    packet->side = SIM_SIDE_NONE;
    packet->plane = 0;
    packet->flow = (uint8_t)world->flow;
    packet->timer = (struct sim_timer){.kind = SIM_TIMER_PACKET, .owner = to};
    memcpy(packet->bytes, bytes, length_bytes);
    sim_wheel_arm_timer(&world->wheel, &packet->timer, sim_ns_to_tick(world->now_ns + delay_ns));
    return packet;
}

/* Delay of frames from outside the cluster. */
#define SIM_OUTSIDER_DELAY_NS 1000000u

uint32_t sim_find_node_by_address(const struct sim_world *world, const struct sl_endpoint *endpoint)
{
    uint8_t moves;
    uint32_t node = sim_decode_endpoint(endpoint, &moves);
    return node < world->scenario->node_count && world->nodes[node].moves == moves ? node
                                                                                   : SIM_NODE_NONE;
}

struct sl_endpoint sim_world_node_endpoint(const struct sim_world *world, uint32_t node)
{
    return sim_make_endpoint(node,
                             node < world->scenario->node_count ? world->nodes[node].moves : 0);
}

static bool has_link_outage(const struct sim_world *world, uint32_t node)
{
    const struct sim_node *n = &world->nodes[node];
    return world->now_ns >= n->clog_from_ns && world->now_ns < n->clog_until_ns;
}

/*
 * BFD packets use a network plane number of their own, so that blocking plane a or b spares them.
 */
#define BFD_PLANE SL_PLANES

static bool is_unplugged(const struct sim_world *world, uint32_t from, uint32_t to, uint32_t plane)
{
    return ((world->nodes[from].unplugged | world->nodes[to].unplugged) >> plane & 1) != 0;
}

static bool are_links_up(const struct sim_world *world, uint32_t from, uint32_t to, uint32_t plane)
{
    return to < world->scenario->node_count && !has_link_outage(world, from) &&
           !has_link_outage(world, to) && !is_unplugged(world, from, to, plane);
}

static struct sim_delivery plan_delivery(struct sim_world *world, uint32_t from, uint32_t to,
                                         uint32_t plane, uint32_t length_bytes)
{
    struct sim_delivery delivery = {.copies = 0};
    struct sim_packet_info info = {
        .now_ns = world->now_ns, .from = from, .to = to, .plane = plane, .flow = world->flow};
    sim_metric_add(world, SIM_METRIC_frames_sent, 1);
    info.length_bytes = length_bytes;
    if (are_links_up(world, from, to, plane))
        delivery = sim_network_plan_delivery(&world->network, &info);
    if (delivery.copies == 0)
        sim_metric_add(world, SIM_METRIC_frames_lost, 1);
    return delivery;
}

void sim_world_send(struct sim_world *world, uint32_t from, const struct sl_endpoint *endpoint,
                    const uint8_t *bytes, uint32_t length_bytes)
{
    const bool has_state_limit = sim_has_state_limit(&world->nodes[from], bytes);
    sim_node_count_bytes(&world->nodes[from], length_bytes, has_state_limit);
    if (has_state_limit)
        sim_node_count_log_bytes(&world->nodes[from], length_bytes);
    const uint32_t to = sim_find_node_by_address(world, endpoint);
    sim_overhead_count_tx(&world->nodes[from], to, bytes, length_bytes);
    sim_tap_capture_frame(&world->adversaries.tap, from, to, bytes, length_bytes);
    sim_world_send_unmetered(world, from, endpoint, bytes, length_bytes);
}

void sim_world_send_unmetered(struct sim_world *world, uint32_t from,
                              const struct sl_endpoint *endpoint, const uint8_t *bytes,
                              uint32_t length_bytes)
{
    uint32_t to = sim_find_node_by_address(world, endpoint);
    struct sim_delivery delivery = plan_delivery(world, from, to, endpoint->plane, length_bytes);
    for (uint32_t i = 0; i < delivery.copies; i++)
        schedule_arrival(world, from, to, bytes, length_bytes, delivery.delay_ns[i])->plane =
            (uint8_t)endpoint->plane;
    if (!delivery.is_replayed)
        return;
    struct sim_replay_entry old = {world->now_ns + delivery.replay_delay_ns, from, to, length_bytes,
                                   endpoint->plane};
    sim_replay_add(&world->replay, &old, bytes);
}

/* BFD packets are not replayed, because unauthenticated sessions have no replay protection. */
struct sim_delivery sim_world_send_bfd(struct sim_world *world, uint32_t from, uint32_t side,
                                       const uint8_t *bytes, uint32_t length_bytes)
{
    uint32_t to = world->sessions.sides[side].node;
    world->flow = 0;
    struct sim_delivery delivery = plan_delivery(world, from, to, BFD_PLANE, length_bytes);
    for (uint32_t i = 0; i < delivery.copies; i++)
        schedule_arrival(world, from, to, bytes, length_bytes, delivery.delay_ns[i])->side = side;
    return delivery;
}

void sim_world_send_icmp(struct sim_world *world, uint32_t from, uint32_t to, uint32_t plane,
                         uint8_t type)
{
    if (!are_links_up(world, from, to, plane))
        return;
    /* Use separate random numbers, so that runs with and without ICMP are comparable. */
    struct sim_network network = world->network;
    network.prng.state ^= sl_prng_next(&world->network.icmp_prng);
    const struct sim_packet_info info = {
        .now_ns = world->now_ns, .from = from, .to = to, .plane = plane};
    const struct sim_delivery delivery = sim_network_plan_delivery(&network, &info);
    for (uint32_t i = 0; i < delivery.copies; i++) {
        struct sim_packet *packet =
            schedule_arrival(world, from, to, &type, sizeof(type), delivery.delay_ns[i]);
        packet->timer.kind = SIM_TIMER_ICMP;
        packet->plane = (uint8_t)plane;
    }
}

void sim_world_send_from_outside(struct sim_world *world, uint32_t to, const uint8_t *bytes,
                                 uint32_t length_bytes)
{
    schedule_arrival(world, world->scenario->node_count, to, bytes, length_bytes,
                     SIM_OUTSIDER_DELAY_NS);
}

void sim_world_replay_due_packets(struct sim_world *world)
{
    const struct sim_replay_entry *old;
    while ((old = sim_replay_peek_due(&world->replay, world->now_ns)) != NULL) {
        sim_metric_add(world, SIM_METRIC_replayed, 1);
        world->replayed_ns = world->now_ns;
        sim_metric_add(world, SIM_METRIC_resurrection_chances, 1);
        schedule_arrival(world, old->from, old->to, old->bytes, old->length_bytes, 0)->plane =
            (uint8_t)old->plane;
        sim_replay_drop(&world->replay);
    }
}

/* ---- capture to a pcap file ---- */

#define PCAP_MAGIC_NS 0xa1b23c4du
#define PCAP_RAW_IP   101

struct pcap_header {
    uint32_t magic;
    uint16_t major, minor;
    uint32_t zone, accuracy, snaplen, link;
};

struct pcap_packet {
    uint32_t s, ns, kept_bytes, bytes;
};

static void write_packet(struct sim_capture *capture, uint64_t at_ns,
                         const struct sl_endpoint *from, const struct sl_endpoint *to,
                         const uint8_t *bytes, uint32_t length_bytes)
{
    const uint32_t all = SIM_IP_UDP_BYTES + length_bytes;
    struct pcap_packet packet = {(uint32_t)(at_ns / SL_SECOND_NS), (uint32_t)(at_ns % SL_SECOND_NS),
                                 all, all};
    uint8_t headers[SIM_IP_UDP_BYTES] = {0x45, [8] = 64, [9] = IPPROTO_UDP};
    sl_be16_store(headers + 2, (uint16_t)all);
    memcpy(headers + 12, from->ip + 12, 4);
    memcpy(headers + 16, to->ip + 12, 4);
    sl_be16_store(headers + 20, from->port);
    sl_be16_store(headers + 22, to->port);
    sl_be16_store(headers + 24, (uint16_t)(length_bytes + 8));
    fwrite(&packet, sizeof(packet), 1, capture->file);
    fwrite(headers, sizeof(headers), 1, capture->file);
    fwrite(bytes, length_bytes, 1, capture->file);
}

void sim_capture_open(struct sim_capture *capture, const char *path, struct sim_world *world,
                      uint32_t node)
{
    struct pcap_header header = {PCAP_MAGIC_NS, 2, 4, 0, 0, UINT16_MAX, PCAP_RAW_IP};
    *capture = (struct sim_capture){fopen(path, "we"), node};
    if (capture->file == NULL)
        err(2, "--capture %s", path);
    fwrite(&header, sizeof(header), 1, capture->file);
    world->capture = capture;
}

void sim_capture_close(struct sim_capture *capture, const char *path)
{
    bool failed = ferror(capture->file) != 0;
    if (fclose(capture->file) != 0 || failed)
        errx(1, "--capture %s: the file is incomplete", path);
}

void sim_capture_frame(struct sim_capture *capture, const struct sim_world *world, uint32_t to,
                       const struct sl_endpoint *from, const uint8_t *bytes, uint32_t length_bytes)
{
    const struct sl_endpoint self = sim_world_node_endpoint(world, to);
    if (to == capture->node && world->nodes[to].start_count == 1)
        write_packet(capture, sim_world_elapsed_ns(world), from, &self, bytes, length_bytes);
}
