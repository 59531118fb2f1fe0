/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_peers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/base/random.h"
#include "lib/libstarling/node_options.h"
#include "lib/libstarling/sized.h"
#include "ports/modules/bfd/bfd.h"
#include "ports/os/allocate.h"

#define INTERVAL_NS     50000000
#define INTERVAL_NS_MIN 1000000
#define INTERVAL_NS_MAX (10 * SL_SECOND_NS)
#define MULTIPLIER      3

/* Reject a peer for which this node has no source address; its session would silently stay down. */
static int check_source_address(const struct sl_node_options *node,
                                const struct sl_dpdk_bfd_peer *peer, char *errbuf)
{
    char message[SL_ERRBUF_SIZE];
    const bool is_v4 = sl_endpoint_is_v4(&peer->address);
    const struct sl_endpoint *source = is_v4 ? &node->v4 : &node->v6;
    if (peer->address.plane != 0)
        source = &node->second;
    if (sl_endpoint_is_set(source) && sl_endpoint_is_v4(source) == is_v4)
        return 0;
    snprintf(message, sizeof(message),
             "BFD peer '%.63s' needs a local IPv%d address in plane %d; add one to options.node",
             peer->name, is_v4 ? 4 : 6, peer->address.plane != 0);
    return sl_node_fail_einval(errbuf, message);
}

static int load_peers(const struct sl_dpdk_options *o, struct sl_dpdk_bfd_peer *peers, char *errbuf)
{
    if (o->bfd_peer_count > SL_DPDK_BFD_PEERS_MAX || o->bfd_peers == NULL)
        return sl_node_fail_einval(errbuf, "options.bfd_peers is NULL or has more than 64 peers");
    if (o->bfd_multiplier > UINT8_MAX)
        return sl_node_fail_einval(errbuf, "options.bfd_multiplier must not exceed 255");
    if (o->bfd_interval_ns != 0 &&
        (o->bfd_interval_ns < INTERVAL_NS_MIN || o->bfd_interval_ns > INTERVAL_NS_MAX))
        return sl_node_fail_einval(errbuf, "options.bfd_interval_ns must be between 1 ms and 10 s");
    for (uint32_t i = 0; i < o->bfd_peer_count; i++) {
        if (!SL_SIZED_LOAD_PADDED(&peers[i], o->bfd_peers, i, address))
            return sl_node_fail_einval(
                errbuf, SL_PADDED_ERROR("options.bfd_peers[0].", "sl_dpdk_bfd_peer"));
        if (peers[i].name == NULL)
            return sl_node_fail_einval(errbuf, "every peer in options.bfd_peers must have a name");
        if (check_source_address(o->node, &peers[i], errbuf) != 0)
            return -EINVAL;
    }
    return 0;
}

/*
 * The low bits of the discriminator are the peer's index. The rest are random, so that an off-path
 * attacker cannot guess it (RFC 5880, section 6.8.1).
 */
static struct sl_bfd_config make_session_config(const struct sl_dpdk_options *o,
                                                const struct sl_dpdk_bfd_peer *peers, uint32_t i,
                                                struct sl_random *random)
{
    const uint32_t interval_us =
        (uint32_t)((o->bfd_interval_ns != 0 ? o->bfd_interval_ns : INTERVAL_NS) / 1000);
    struct sl_bfd_config config = {
        .discriminator = ((uint32_t)sl_random_next(random) | 1) * SL_DPDK_BFD_PEERS_MAX + i,
        .min_tx_us = interval_us,
        .min_rx_us = interval_us,
        .detect_multiplier = (uint8_t)(o->bfd_multiplier != 0 ? o->bfd_multiplier : MULTIPLIER),
        .min_ttl = SL_BFD_TTL_DIRECT,
    };
    memcpy(config.path.remote, peers[i].address.ip, sizeof(config.path.remote));
    if (o->second != NULL)
        config.path.interface = sl_net_bfd_plane_to_interface(peers[i].address.plane != 0);
    return config;
}

int sl_bfd_peers_create(struct sl_bfd_peers *p, const struct sl_dpdk_options *o,
                        const struct sl_cluster *cluster, struct sl_hash_key secret, char *errbuf)
{
    struct sl_random random = {.key = secret};
    struct sl_arena arena = sl_arena_for_sizing();
    struct sl_dpdk_bfd_peer peers[SL_DPDK_BFD_PEERS_MAX];
    int rc = o->bfd_peer_count > 0 ? load_peers(o, peers, errbuf) : 0;
    if (rc != 0 || o->bfd_peer_count == 0)
        return rc;
    (void)sl_bfd_mailbox_create(&arena, o->bfd_peer_count, NULL);
    p->memory = sl_arena_allocate(&arena);
    p->mailbox = sl_bfd_mailbox_create(&arena, o->bfd_peer_count, NULL);
    if (p->mailbox == NULL)
        return -ENOMEM;
    for (; p->count < o->bfd_peer_count && rc == 0; p->count++) {
        const struct sl_bfd_config config = make_session_config(o, peers, p->count, &random);
        const char *name = peers[p->count].name;
        p->ids[p->count] = sl_member_id(cluster, name, strlen(name));
        rc = sl_bfd_mailbox_set_session(p->mailbox, &config);
    }
    return rc;
}

void sl_bfd_peers_destroy(struct sl_bfd_peers *p)
{
    free(p->memory);
}

bool sl_bfd_peers_poll(struct sl_bfd_peers *p)
{
    struct sl_bfd_report report;
    uint32_t discriminator;
    uint64_t up = p->up;
    while (sl_bfd_mailbox_next_changed(p->mailbox, &discriminator)) {
        const uint64_t bit = 1ull << discriminator % SL_DPDK_BFD_PEERS_MAX;
        const bool is_up = sl_bfd_mailbox_read_report(p->mailbox, discriminator, &report) &&
                           report.status.state == SL_BFD_UP;
        up = is_up ? up | bit : up & ~bit;
    }
    if (up == p->up)
        return false;
    __atomic_store_n(&p->up, up, __ATOMIC_RELAXED);
    return true;
}

bool sl_bfd_peers_is_up(const struct sl_bfd_peers *p, uint64_t id)
{
    const uint64_t up = __atomic_load_n(&p->up, __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->ids[i] == id && (up >> i & 1) != 0)
            return true;
    }
    return false;
}
