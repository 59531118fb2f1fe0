/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/port_keeper.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "dataplane/cores/capture.h"
#include "dataplane/daemon/link_report.h"
#include "ports/device/interface.h"
#include "ports/device/kernel_address.h"
#include "ports/device/memif_socket.h"
#include "ports/loop/loop.h"
#include "ports/net/address_guard.h"
#include "ports/net/mac.h"
#include "ports/text/endpoint_text.h"
#include "ports/text/log.h"

#define SETTLE_LOOK_NS   5000000l
#define SETTLE_LOOKS_MAX 200

#define REOPEN_NS_MIN 1000000000ull
#define REOPEN_NS_MAX 30000000000ull

/* The time that a memif has for its handshake. */
#define HANDSHAKE_NS 1000000000ull
/* Time between two tries to reach a memif's server. A server that hangs stops this thread for half
 * of that time. */
#define REDIAL_NS    200000000ull

/* The machine's address is also polled, because the kernel does not report when it chooses another
 * source address. Looks are frequent after a change and without an address, because DHCP clients
 * and tunnels set their routes after the address. */
#define ADDRESS_NS_MIN     25000000ull
#define ADDRESS_NS_LACKING 250000000ull
#define ADDRESS_NS_MAX     5000000000ull

int sl_port_keeper_open(struct sl_port_keeper *k, struct sl_options *options,
                        struct sl_platform *platform, struct sl_runtime *runtime,
                        struct sl_troubles *troubles)
{
    *k = (struct sl_port_keeper){.options = options,
                                 .platform = platform,
                                 .runtime = runtime,
                                 .troubles = troubles,
                                 .redial_ns = sl_loop_now_ns() + HANDSHAKE_NS,
                                 .reported_link = SL_LINK_UP,
                                 .address_wait_ns = ADDRESS_NS_MIN,
                                 .interface = if_nametoindex(options->port.device)};
    int rc = sl_link_watch_open(&k->watch, &options->port);
    if (rc == 0)
        sl_link_watch_start(&k->watch, &runtime->port);
    return rc;
}

void sl_port_keeper_settle(const struct sl_port_keeper *k)
{
    const struct timespec pause = {0, SETTLE_LOOK_NS};
    for (unsigned i = 0; i < SETTLE_LOOKS_MAX; i++) {
        nanosleep(&pause, NULL);
        if (sl_neighbours_address(k->runtime->neighbours) != SL_ADDRESS_ASKING)
            return;
    }
}

bool sl_port_keeper_has_address(const struct sl_port_keeper *k)
{
    return sl_neighbours_address(k->runtime->neighbours) == SL_ADDRESS_HELD;
}

static void keeper_report_rival(struct sl_port_keeper *k)
{
    struct rte_ether_addr mac;
    uint64_t rival = 0;
    char text[SL_MAC_TEXT_BYTES];
    if (sl_neighbours_rival(k->runtime->neighbours, &mac))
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
        sl_troubles_clear(k->troubles, SL_TROUBLE_ADDRESS_CONFLICT, "");
    else
        sl_troubles_raise(k->troubles, SL_TROUBLE_ADDRESS_CONFLICT, "", 0, advice,
                          "port %s: address conflict: the host with MAC address %s %s",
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
    enum sl_port_kind kind = k->options->port.kind; /* a tap's other end is the kernel's own */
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
        sl_troubles_raise(k->troubles, SL_TROUBLE_KERNEL_ADDRESS, "", 0, SL_OWN_ADDRESS,
                          "port %s: the kernel has this node's address %s on %s, and answers "
                          "beside it",
                          o->port.text, address, k->watch.name);
    else
        sl_troubles_clear(k->troubles, SL_TROUBLE_KERNEL_ADDRESS, "");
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
        sl_troubles_raise(k->troubles, SL_TROUBLE_MERGED, "", 0, advice,
                          "port %s: the kernel merges UDP frames on %s, and merged ones are lost",
                          spec->text, k->watch.name);
    else
        sl_troubles_clear(k->troubles, SL_TROUBLE_MERGED, "");
}

static void keeper_report_link(struct sl_port_keeper *k)
{
    enum sl_link link = sl_port_link(&k->runtime->port);
    if (link == k->reported_link || k->runtime->port.is_lost)
        return;
    k->reported_link = link;
    sl_link_report(k->troubles, k->options, &k->runtime->port, link);
}

/* A client of memif connects only when its port opens, so the port must open again once the server
 * is back. A server accepts its clients by itself. */
static bool keeper_can_redial(struct sl_port_keeper *k)
{
    const struct sl_port_spec *spec = &k->options->port;
    uint64_t now_ns = sl_loop_now_ns();
    if (spec->kind != SL_PORT_MEMIF || sl_memif_is_server(spec))
        return false;
    if (k->reported_link == SL_LINK_UP || now_ns < k->redial_ns)
        return false;
    bool is_served = sl_memif_is_served(spec);
    k->redial_ns = now_ns + (is_served ? HANDSHAKE_NS : REDIAL_NS);
    return is_served;
}

static void keeper_note_seeds(struct sl_port_keeper *k, const struct sl_joiner *joiner)
{
    static struct sl_seed_state states[SL_SEEDS_MAX]; /* larger than a stack should hold */
    if (!k->options->finds_address || k->seed_results == joiner->results)
        return;
    k->seed_results = joiner->results;
    sl_machine_address_note_seeds(&k->seeds, k->options, states,
                                  sl_resolver_states(joiner->resolver, states));
    k->address_ns = 0;
}

/* The engine notices that long frames are lost, but not where. */
static void keeper_report_mtu(struct sl_port_keeper *k)
{
    char why[SL_OPTIONS_WHY];
    bool is_short = !sl_machine_address_fits_frames(k->options, why, sizeof(why));
    if (is_short && !k->reported_short)
        SL_LOG(SL_LOG_WARNING, "port %s: %s", k->options->port.text, why);
    k->reported_short = is_short;
}

/* A node on the machine's own address goes where that goes (DHCP, a moved virtual machine), unless
 * one is configured. */
static bool keeper_has_moved(struct sl_port_keeper *k)
{
    struct sl_options *o = k->options;
    uint64_t now_ns = sl_loop_now_ns();
    bool is_lost = k->runtime->port.is_lost; /* the last attempt failed */
    if (o->port.kind != SL_PORT_UDP ||
        (!is_lost && !k->watch.addresses_changed && now_ns < k->address_ns))
        return false;
    bool has_moved =
        sl_machine_address_take(o, &k->seeds) || if_nametoindex(o->port.device) != k->interface;
    k->address_wait_ns = k->watch.addresses_changed
                             ? ADDRESS_NS_MIN
                             : RTE_MIN(2 * k->address_wait_ns,
                                       o->lacks_address ? ADDRESS_NS_LACKING : ADDRESS_NS_MAX);
    k->address_ns = now_ns + k->address_wait_ns;
    keeper_report_mtu(k);
    k->watch.addresses_changed = false;
    __atomic_store_n(&k->runtime->port.kernel_link,
                     sl_machine_address_has_link(o) ? SL_LINK_UP : SL_LINK_DOWN, __ATOMIC_RELAXED);
    return (has_moved || is_lost) && !o->lacks_address;
}

/* A tap exists only while it is open; any other interface must be there and up first. */
static bool keeper_can_reopen(struct sl_port_keeper *k)
{
    char why[SL_OPTIONS_WHY];
    if (sl_loop_now_ns() < k->reopen_ns)
        return false;
    if (keeper_can_redial(k) || keeper_has_moved(k))
        return true;
    if (!k->watch.replaced && !(k->watch.gone && k->options->port.kind == SL_PORT_TAP))
        return false;
    return sl_port_spec_check(&k->options->port, why, sizeof(why)) == 0;
}

/* The interface may have been deleted again meanwhile, or is not yet as the node needs it. */
static void keeper_try_later(struct sl_port_keeper *k, int error, uint64_t missed)
{
    const char *port = k->options->port.text;
    k->runtime->port.is_lost = true;
    k->runtime->port.missed_earlier = missed;
    k->reported_link = SL_LINK_GONE;
    k->reopen_wait_ns =
        k->reopen_wait_ns == 0 ? REOPEN_NS_MIN : RTE_MIN(2 * k->reopen_wait_ns, REOPEN_NS_MAX);
    k->reopen_ns = sl_loop_now_ns() + k->reopen_wait_ns;
    sl_troubles_raise(k->troubles, SL_TROUBLE_LINK, "", 0,
                      "the log's line before this one says what to do; the node tries again",
                      "port %s: cannot be opened again: %s; this node is cut off", port,
                      strerror(-error));
}

/* Moves the node to the machine's new address, and starts the stopped workers again. */
static int keeper_move(struct sl_port_keeper *k, struct sl_joiner *joiner)
{
    const struct sl_config *c = &k->options->config;
    const struct sl_engine_place place = {c->v4, c->v6, c->bound_v4, c->bound_v6};
    int error = sl_engine_loop_run(&k->runtime->loop, sl_engine_move, &place, sizeof(place));
    SL_LOG(SL_LOG_NOTICE, "port %s: the node is at this machine's address %s now%s",
           k->options->port.text,
           sl_endpoint_text(sl_endpoint_is_set(&c->v4) ? &c->v4 : &c->v6).text,
           error == 0 ? "" : ", but cannot announce it yet");
    sl_joiner_note_move(joiner);
    return sl_runtime_launch(k->runtime);
}

static int keeper_reopen(struct sl_port_keeper *k, struct sl_joiner *joiner)
{
    sl_runtime_stop(k->runtime);
    sl_runtime_drop_packets(k->runtime);
    struct sl_capture *capture = k->runtime->capture;
    if (capture != NULL)
        sl_capture_detach(capture);
    uint64_t missed = sl_port_counts(&k->runtime->port).missed;
    int rc = sl_platform_reopen(k->platform, k->options, missed);
    if (rc != 0) {
        keeper_try_later(k, rc, missed);
        return 0;
    }
    k->reopen_wait_ns = 0;
    k->interface = if_nametoindex(k->options->port.device);
    sl_runtime_use_port(k->runtime, &k->platform->port, &k->platform->net);
    if (capture != NULL && sl_capture_attach(capture, &k->runtime->port) != 0)
        SL_LOG(SL_LOG_WARNING, "port %s: no memory to capture its packets; capture them anew",
               k->options->port.text);
    sl_link_watch_start(&k->watch, &k->runtime->port);
    if (k->options->port.kind == SL_PORT_UDP)
        return keeper_move(k, joiner);
    if (k->options->port.kind == SL_PORT_MEMIF)
        SL_LOG(SL_LOG_NOTICE, "port %s: opened again, because there is a server at its socket",
               k->options->port.text);
    else
        SL_LOG(SL_LOG_NOTICE, "port %s: opened again, on interface %s with index %u",
               k->options->port.text, k->options->port.device, k->watch.index);
    return sl_runtime_launch(k->runtime);
}

int sl_port_keeper_poll(struct sl_port_keeper *k, struct sl_joiner *joiner)
{
    sl_link_watch_run(&k->watch, &k->runtime->port);
    keeper_report_link(k);
    keeper_report_rival(k);
    keeper_report_addresses(k);
    keeper_stop_merging(k);
    keeper_note_seeds(k, joiner);
    return keeper_can_reopen(k) ? keeper_reopen(k, joiner) : 0;
}

void sl_port_keeper_close(struct sl_port_keeper *k)
{
    sl_link_watch_close(&k->watch);
}
