/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/icmp.h"

#include <err.h>
#include <stdlib.h>

#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/base/macros.h"

/* Linux's default limit on the ICMP errors to one IPv4 peer. */
#define ERROR_BURST       6
#define ERROR_INTERVAL_NS SL_SECOND_NS

/* The only byte of a simulated ICMP packet. */
enum icmp_type { ECHO_REQUEST, ECHO_REPLY, PORT_UNREACHABLE };

static void send_echo(void *context, const struct sl_endpoint *to)
{
    const struct sim_node *node = context;
    sim_world_send_icmp(node->world, node->number, sim_find_node_by_address(node->world, to),
                        to->plane, ECHO_REQUEST);
}

static enum sl_icmp_status get_status(void *context, const struct sl_endpoint *at,
                                      uint64_t since_ns)
{
    const struct sim_node *node = context;
    return sl_icmp_log_get_status(&node->kernel.log, at, since_ns, sim_node_now_ns(node));
}

static void forget_closed_port(void *context, const struct sl_endpoint *at)
{
    struct sim_node *node = context;
    sl_icmp_log_forget_closed_port(&node->kernel.log, at);
}

const struct sl_icmp_ops sim_icmp_ops = {send_echo, get_status, forget_closed_port};

static void handle_packet(struct sim_node *node, const struct sim_packet *packet)
{
    const uint8_t moves = node->world->nodes[packet->from].moves;
    const struct sl_endpoint from = packet->plane == 0
                                        ? sim_make_endpoint(packet->from, moves)
                                        : sim_make_plane_b_endpoint(packet->from, moves);
    if (packet->bytes[0] == ECHO_REQUEST)
        sim_world_send_icmp(node->world, node->number, packet->from, packet->plane, ECHO_REPLY);
    else if (packet->bytes[0] == ECHO_REPLY)
        sl_icmp_log_add_echo_reply(&node->kernel.log, &from, sim_node_now_ns(node));
    else
        sl_icmp_log_add_closed_port(&node->kernel.log, &from, sim_node_now_ns(node));
}

void sim_icmp_receive(struct sim_node *node, struct sim_packet *packet)
{
    if (node->state == SIM_NODE_UP || node->kernel.outlives_process)
        handle_packet(node, packet);
    sim_packet_free(&node->world->pool, packet);
}

void sim_icmp_refuse(struct sim_node *node, const struct sim_packet *packet)
{
    struct sim_world *world = node->world;
    struct sim_kernel *kernel = &node->kernel;
    if (!kernel->outlives_process || packet->from >= world->scenario->node_count)
        return;
    if (kernel->error_limiters == NULL)
        kernel->error_limiters =
            calloc(world->scenario->node_count, sizeof(*kernel->error_limiters));
    if (kernel->error_limiters == NULL)
        errx(1, "out of memory while tracking the ICMP rate limits of n%u", node->number + 1);
    if (sl_rate_admit(&kernel->error_limiters[packet->from], world->now_ns, ERROR_INTERVAL_NS,
                      (ERROR_BURST - 1) * ERROR_INTERVAL_NS))
        sim_world_send_icmp(world, node->number, packet->from, packet->plane, PORT_UNREACHABLE);
}
