/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/port_keeper.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "dataplane/datapath/capture.h"
#include "dataplane/platform/link_report.h"
#include "ports/device/interface.h"
#include "ports/device/kernel_address.h"
#include "ports/device/memif_socket.h"
#include "ports/net/address_guard.h"
#include "ports/net/mac.h"
#include "ports/os/endpoint_text.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"

#define SETTLE_LOOK_NS   5000000l
#define SETTLE_LOOKS_MAX 200

int sl_port_keeper_open(struct sl_port_keeper *k, struct sl_options *options,
                        struct sl_config *config, struct sl_platform *platform,
                        struct sl_runtime *runtime, struct sl_troubles *troubles)
{
    *k = (struct sl_port_keeper){.options = options,
                                 .config = config,
                                 .platform = platform,
                                 .runtime = runtime,
                                 .own = &runtime->host.ports[options->plane],
                                 .troubles = troubles,
                                 .reported_link = SL_LINK_UP};
    sl_port_keeper_reopen_start(k);
    if (k->own->port->is_lost) {
        k->reported_link = SL_LINK_GONE;
        sl_link_report(troubles, options, k->own->port, SL_LINK_GONE);
    }
    int rc = sl_link_watch_open(&k->watch, &options->port);
    if (rc == 0)
        sl_link_watch_start(&k->watch, k->own->port);
    return rc;
}

void sl_port_keeper_settle(const struct sl_port_keeper *k)
{
    const struct timespec pause = {0, SETTLE_LOOK_NS};
    for (unsigned i = 0; i < SETTLE_LOOKS_MAX; i++) {
        nanosleep(&pause, NULL);
        if (sl_neighbours_address(k->own->neighbours) != SL_ADDRESS_ASKING)
            return;
    }
}

bool sl_port_keeper_has_address(const struct sl_port_keeper *k)
{
    return sl_neighbours_address(k->own->neighbours) == SL_ADDRESS_HELD;
}

static void keeper_report_rival(struct sl_port_keeper *k)
{
    struct rte_ether_addr mac;
    uint64_t rival = 0;
    char text[SL_MAC_TEXT_BYTES];
    if (sl_neighbours_rival(k->own->neighbours, &mac))
        rival = sl_mac_pack(&mac);
    /* The node probes its address now and then; until that succeeds, it waits. */
    bool waits = !sl_port_keeper_has_address(k);
    if (rival == k->reported_rival && waits == k->reported_taken)
        return;
    k->reported_rival = rival;
    k->reported_taken = waits;
    sl_mac_text(text, &mac);
    bool is_clone = rte_is_same_ether_addr(&mac, &k->platform->net.mac);
    const char *advice = is_clone ? "a cloned machine? give one of the two an address, a MAC "
                                    "address and a node.name of its own"
                                  : "give one of the two another (port.address)";
    if (rival == 0)
        sl_troubles_clear(k->troubles, SL_TROUBLE_ADDRESS_CONFLICT, sl_link_subject(k->options));
    else
        sl_troubles_raise(k->troubles, SL_TROUBLE_ADDRESS_CONFLICT, sl_link_subject(k->options), 0,
                          advice, "port %s: address conflict: the host with MAC address %s %s",
                          k->options->port.text, text,
                          waits
                              ? "uses this node's address already: this node waits until it is free"
                              : "claims or wants this node's address too");
}

int sl_port_keeper_fd(const struct sl_port_keeper *k)
{
    return k->watch.fd;
}

static bool has_kernel_addresses(const struct sl_port_keeper *k)
{
    enum sl_port_kind kind = k->options->port.kind;
    return kind == SL_PORT_AF_PACKET || kind == SL_PORT_AF_XDP;
}

static void keeper_report_addresses(struct sl_port_keeper *k)
{
    const struct sl_options *o = k->options;
    char address[INET6_ADDRSTRLEN];
    if (!k->watch.addresses_changed || !has_kernel_addresses(k))
        return;
    k->watch.addresses_changed = false;
    if (sl_kernel_has_address(k->watch.name, o->v4.set ? o->v4.address : NULL,
                              o->v6.set ? o->v6.address : NULL, address))
        sl_troubles_raise(k->troubles, SL_TROUBLE_KERNEL_ADDRESS, sl_link_subject(k->options), 0,
                          SL_OWN_ADDRESS,
                          "port %s: the kernel has this node's address %s on %s, and answers "
                          "beside it",
                          o->port.text, address, k->watch.name);
    else
        sl_troubles_clear(k->troubles, SL_TROUBLE_KERNEL_ADDRESS, sl_link_subject(k->options));
}

/* Frames that the kernel merged cannot be told apart any more. DPDK's other drivers get them before
 * they are merged. */
static void keeper_stop_merging(struct sl_port_keeper *k)
{
    const struct sl_port_spec *spec = &k->options->port;
    char advice[sizeof(((struct sl_trouble *)0)->advice)];
    if (!k->watch.features_changed || spec->kind != SL_PORT_AF_PACKET)
        return;
    k->watch.features_changed = false;
    int result = sl_interface_stop_merging(k->watch.name);
    snprintf(advice, sizeof(advice),
             "run `ethtool -K %s rx-udp-gro-forwarding off rx-gro-list off` as root",
             k->watch.name);
    if (result == 1)
        SL_LOG(SL_LOG_NOTICE,
               "port %s: %s merged UDP frames, as for a host that forwards them; this is switched "
               "off now (rx-udp-gro-forwarding, rx-gro-list), because the node needs each frame",
               spec->text, k->watch.name);
    else if (result == -EPERM)
        sl_troubles_raise(k->troubles, SL_TROUBLE_MERGED, sl_link_subject(k->options), 0, advice,
                          "port %s: the kernel merges UDP frames on %s, and merged ones are lost",
                          spec->text, k->watch.name);
    else
        sl_troubles_clear(k->troubles, SL_TROUBLE_MERGED, sl_link_subject(k->options));
}

static void keeper_report_link(struct sl_port_keeper *k)
{
    enum sl_link link = sl_port_link(k->own->port);
    if (link == k->reported_link || k->own->port->is_lost)
        return;
    k->reported_link = link;
    sl_link_report(k->troubles, k->options, k->own->port, link);
}

int sl_port_keeper_poll(struct sl_port_keeper *k, struct sl_joiner *joiner)
{
    sl_link_watch_run(&k->watch, k->own->port);
    keeper_report_link(k);
    keeper_report_rival(k);
    keeper_report_addresses(k);
    keeper_stop_merging(k);
    return sl_port_keeper_reopen(k, joiner);
}

void sl_port_keeper_close(struct sl_port_keeper *k)
{
    sl_link_watch_close(&k->watch);
}
