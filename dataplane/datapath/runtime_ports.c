/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/runtime_ports.h"

#include <errno.h>

#include "lib/base/assert.h"

static struct sl_net *net_of(struct sl_runtime *r, uint32_t plane)
{
    return plane == 0 ? &r->net : &r->second_net;
}

static int open_one(struct sl_runtime *r, const struct sl_runtime_config *c,
                    const struct sl_runtime_port *given)
{
    const uint32_t plane = r->host.port_count++;
    struct sl_engine_port *p = &r->host.ports[plane];
    struct sl_net *net = net_of(r, plane);
    *net = *given->net;
    net->plane = (uint16_t)plane;
    net->is_sealed = c->sealing != NULL;
    net->takes_bfd = c->bfd != NULL;
    *p = (struct sl_engine_port){
        .host = &r->host,
        .port = plane == 0 ? &r->port : &r->second_port,
        .net = net,
        .pool = given->packets,
        .transmitter = sl_worker_transmitter(r->workers[0], plane),
        .resolve = given->resolve,
        .resolve_context = given->resolve_context,
    };
    *p->port = *given->port;
    const struct sl_neighbour_host host = sl_engine_port_neighbours(p);
    p->neighbours = sl_neighbours_create(net, &host);
    return p->neighbours != NULL ? 0 : -ENOMEM;
}

int sl_runtime_ports_open(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    const struct sl_runtime_port first = {
        c->net, c->port, c->packets, c->resolve, c->resolve_context, c->ping};
    SL_ASSERT(sl_endpoint_is_set(&c->config->second) == (c->second.net != NULL));
    const int rc = open_one(r, c, &first);
    r->neighbours = r->host.ports[0].neighbours;
    return rc == 0 && c->second.net != NULL ? open_one(r, c, &c->second) : rc;
}

/* Several workers cannot use doorbells: only frames ring them, not what workers hand to each other.
 * Nor can one worker, if an open port has none. */
static void give_doorbells(struct sl_runtime *r, struct sl_worker *w)
{
    uint32_t count = 0;
    bool are_enough = r->worker_count == 1;
    w->doorbell_fds[0] = w->doorbell_fds[1] = 0;
    for (uint32_t plane = 0; plane < r->host.port_count; plane++) {
        const struct sl_port *port = r->host.ports[plane].port;
        w->is_lost[plane] = port->is_lost;
        if (port->is_lost)
            continue;
        are_enough &= port->doorbell_fd != 0;
        w->doorbell_fds[count++] = port->doorbell_fd;
    }
    if (!are_enough)
        w->doorbell_fds[0] = 0;
}

/* Sets what a worker knows of the device. */
static void give_device(struct sl_runtime *r, unsigned index, uint32_t plane)
{
    struct sl_worker *w = r->workers[index];
    const struct sl_port *port = r->host.ports[plane].port;
    sl_transmitter_init(sl_worker_transmitter(w, plane), port->ethdev_id, (uint16_t)index,
                        port->tx_checksum_ipv4 || port->tx_checksum_udp, &w->counters);
    sl_worker_receiver(w, plane)->ethdev_id = port->ethdev_id;
    give_doorbells(r, w);
}

void sl_runtime_ports_give(struct sl_runtime *r, unsigned index)
{
    struct sl_worker *w = r->workers[index];
    w->has_planes = r->host.port_count > 1;
    for (uint32_t plane = 0; plane < r->host.port_count; plane++) {
        *sl_worker_receiver(w, plane) = (struct sl_receiver){
            .fast = sl_engine_fast(r->loop.engine),
            .net = net_of(r, plane),
            .neighbours = r->host.ports[plane].neighbours,
            .handoff = &r->handoff,
            .transmitter = sl_worker_transmitter(w, plane),
            .lane = &w->lane,
            .counters = &w->counters,
            .queue = (uint16_t)index,
        };
        give_device(r, index, plane);
    }
}

void sl_runtime_drop_packets(struct sl_runtime *r)
{
    SL_ASSERT(r->launched == 0);
    for (uint32_t plane = 0; plane < r->host.port_count; plane++)
        sl_neighbours_drop_held(r->host.ports[plane].neighbours);
    sl_handoff_drop_packets(&r->handoff);
}

void sl_runtime_lose_port(struct sl_runtime *r, uint32_t plane)
{
    struct sl_port *port = r->host.ports[plane].port;
    SL_ASSERT(r->launched == 0);
    port->missed_earlier = sl_port_counts(port).missed;
    port->is_lost = true;
    for (unsigned i = 0; i < r->worker_count; i++)
        give_doorbells(r, r->workers[i]);
}

void sl_runtime_use_port(struct sl_runtime *r, uint32_t plane, const struct sl_port *port,
                         const struct sl_net *net)
{
    struct sl_net *own = net_of(r, plane);
    const struct sl_net before = *own;
    SL_ASSERT(r->launched == 0 && port->queues == r->worker_count);
    *r->host.ports[plane].port = *port;
    *own = *net;
    own->plane = before.plane;
    own->served = before.served;
    own->is_sealed = before.is_sealed;
    own->takes_bfd = before.takes_bfd;
    for (unsigned i = 0; i < r->worker_count; i++)
        give_device(r, i, plane);
}

void sl_runtime_ports_close(struct sl_runtime *r)
{
    for (uint32_t plane = 0; plane < r->host.port_count; plane++) {
        if (r->host.ports[plane].neighbours != NULL)
            sl_neighbours_destroy(r->host.ports[plane].neighbours);
    }
}
