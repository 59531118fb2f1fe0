/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/port_mgr.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <rte_random.h>
#include <unistd.h>

#include "dataplane/config/host_address.h"
#include "dataplane/config/options_check.h"
#include "dataplane/datapath/capture.h"
#include "lib/base/macros.h"
#include "lib/host/planes.h"
#include "ports/os/clocks.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"
#include "ports/os/plain_text.h"
#include "ports/packet_io/device/host_guard.h"
#include "ports/packet_io/device/interface.h"
#include "ports/packet_io/device/memif_socket.h"
#include "ports/packet_io/net/address_guard.h"
#include "ports/packet_io/net/mac.h"

/* ---- The link-down alarm ---- */

struct cause {
    char what[128];
    const char *advice;
};

static struct cause find_udp_down_cause(const struct sl_options *o, const struct sl_port *port)
{
    struct cause cause = {"the link is down", "check `ip link`, the cable, and the switch"};
    int send_error = sl_port_persistent_send_error(port);
    if (o->lacks_address) {
        snprintf(cause.what, sizeof(cause.what), "this host no longer has an IP address");
        cause.advice = "check `ip address`; the node resumes as soon as an IP address is available";
    } else if (send_error != 0) {
        snprintf(cause.what, sizeof(cause.what), "this host cannot send the node's packets: %s",
                 strerror(send_error));
        cause.advice = "check the outbound firewall rules (`nft list ruleset`) and the route to a "
                       "member (`ip route get ADDRESS`)";
    }
    return cause;
}

static struct cause find_down_cause(const struct sl_options *o, const struct sl_port *port)
{
    if (o->port.kind == SL_PORT_UDP)
        return find_udp_down_cause(o, port);
    if (o->port.kind == SL_PORT_MEMIF)
        return (struct cause){"the link is down",
                              "start the program at the other end of the memif socket"};
    if (o->port.kind == SL_PORT_VDEV)
        return (struct cause){"the link is down",
                              "check the program or the NICs behind the virtual device"};
    return (struct cause){"the link is down", o->port.kind == SL_PORT_PCI
                                                  ? "check the cable and the switch"
                                                  : "check `ip link`, the cable, and the switch"};
}

/* Return the alarm subject: the plane name, or "" with a single plane. */
static const char *link_alarm_subject(const struct sl_options *o)
{
    return sl_options_has_plane_b(o) ? sl_plane_name(o->plane) : "";
}

/* Describe the impact of this port's failure, for the alarm text. */
static const char *link_failure_impact_text(const struct sl_options *o)
{
    return sl_options_has_plane_b(o) ? "this node depends on its other plane"
                                     : "this node is isolated";
}

/* Raise or clear the link-down alarm after a link state change. */
static void update_link_alarm(struct sl_alarms *alarms, const struct sl_options *options,
                              const struct sl_port *port, enum sl_link link)
{
    const char *spec = options->port.text;
    if (link == SL_LINK_UP) {
        sl_alarms_clear(alarms, SL_ALARM_LINK_DOWN, link_alarm_subject(options));
        return;
    }
    if (link == SL_LINK_GONE && port->is_lost && options->lacks_address) {
        char missing[128];
        sl_host_address_describe_missing(options, missing, sizeof(missing));
        sl_alarms_raise(alarms, SL_ALARM_LINK_DOWN, link_alarm_subject(options), 0,
                        "the node opens the port as soon as the interface or address is available",
                        "port %s: this host does not yet have %s; %s", spec, missing,
                        link_failure_impact_text(options));
        return;
    }
    if (link == SL_LINK_GONE) {
        sl_alarms_raise(alarms, SL_ALARM_LINK_DOWN, link_alarm_subject(options), 0,
                        "the port reopens as soon as an interface with that name exists",
                        "port %s: interface %s %s; %s", spec, options->port.device,
                        port->is_lost ? "cannot be used yet" : "was deleted",
                        link_failure_impact_text(options));
        return;
    }
    const struct cause cause = find_down_cause(options, port);
    sl_alarms_raise(alarms, SL_ALARM_LINK_DOWN, link_alarm_subject(options), 0, cause.advice,
                    "port %s: %s; %s%s", spec, cause.what, link_failure_impact_text(options),
                    sl_options_has_plane_b(options) ? "" : " and has suspended failure detection");
}

/* ---- Reopening the port ---- */

#define REOPEN_NS_MIN SL_SECOND_NS
#define REOPEN_NS_MAX (30 * SL_SECOND_NS)

/* Time allowed for the memif handshake. */
#define HANDSHAKE_NS SL_SECOND_NS
/*
 * Interval between attempts to connect to a memif server. If the server hangs, each attempt blocks
 * the control thread for half of this interval.
 */
#define REDIAL_NS    (200 * SL_MILLISECOND_NS)

/*
 * Polling intervals for the host's address; the kernel does not report changes in source address
 * selection. Poll more often after a change or without an address, because DHCP clients and tunnels
 * add routes after the address.
 */
#define ADDRESS_NS_MIN     (25 * SL_MILLISECOND_NS)
#define ADDRESS_NS_LACKING 250000000ull
#define ADDRESS_NS_MAX     (5 * SL_SECOND_NS)
#define HOLDOFF_FACTOR     20 /* limits address checks to 1/20 of a CPU */

/* Address attempts logged at notice level. The first node of a cluster may keep trying for days. */
#define TRIES_SHOWN 8

/*
 * Return true if this port is a disconnected memif client whose server is listening again. A client
 * connects only when its port is opened, so the port must then be reopened.
 */
static bool should_reconnect_memif(struct sl_port_mgr *mgr)
{
    const struct sl_port_spec *spec = &mgr->options->port;
    uint64_t now_ns = sl_loop_now_ns();
    if (spec->kind != SL_PORT_MEMIF || sl_memif_is_server(spec))
        return false;
    if (mgr->reported_link == SL_LINK_UP || now_ns < mgr->redial_ns)
        return false;
    bool is_served = sl_memif_server_is_up(spec);
    mgr->redial_ns = now_ns + (is_served ? HANDSHAKE_NS : REDIAL_NS);
    return is_served;
}

static void update_seed_addresses(struct sl_port_mgr *mgr, const struct sl_joiner *joiner)
{
    static struct sl_seed_state states[SL_SEEDS_MAX]; /* too large for the stack */
    if (!sl_host_address_may_be_selected(mgr->options) || mgr->seed_results == joiner->results)
        return;
    mgr->seed_results = joiner->results;
    const uint32_t configured =
        sl_resolver_get_seed_states(joiner->resolver, states) - joiner->added_count;
    sl_host_address_record_seeds(&mgr->search, mgr->options, states + joiner->added_count,
                                 configured);
    mgr->address_ns = 0;
}

/*
 * Warn once if the interface's MTU is too small. The engine can detect the loss of large frames,
 * but not that the local MTU is the cause.
 */
static void report_small_mtu(struct sl_port_mgr *mgr)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    bool is_short = !sl_host_address_check_mtu(mgr->options, errbuf, sizeof(errbuf));
    if (is_short && !mgr->reported_small_mtu)
        SL_LOG(SL_LOG_WARNING, "port %s: %s", mgr->options->port.text, errbuf);
    mgr->reported_small_mtu = is_short;
}

/*
 * Give each address enough time for a reconnect attempt. Add jitter, because nodes that cycle
 * through addresses in lockstep might never meet.
 */
static void start_address_attempt(struct sl_port_mgr *mgr)
{
    const uint64_t min_ns = mgr->config->reconnect_interval_ns;
    mgr->attempt_end_ns = sl_loop_now_ns() + min_ns + rte_rand_max(min_ns);
}

static void log_address(const struct sl_port_mgr *mgr, const char *suffix)
{
    const struct sl_options *o = mgr->options;
    const struct sl_config *c = &o->config;
    const bool has_v4 = sl_endpoint_is_set(&c->v4), has_v6 = sl_endpoint_is_set(&c->v6);
    SL_LOG(mgr->tries <= TRIES_SHOWN ? SL_LOG_NOTICE : SL_LOG_INFO,
           "port %s: %susing this host's address %s%s%s, because %s%s", o->port.text,
           mgr->tries > 0 ? "no member replied to the previous address; " : "",
           has_v4 ? sl_endpoint_text(&c->v4).text : "", has_v4 && has_v6 ? " and " : "",
           has_v6 ? sl_endpoint_text(&c->v6).text : "",
           o->address_reason[0] != '\0' ? o->address_reason : "it is configured", suffix);
}

static void init_reopen_state(struct sl_port_mgr *mgr)
{
    mgr->redial_ns = sl_loop_now_ns() + HANDSHAKE_NS;
    mgr->address_wait_ns = ADDRESS_NS_MIN;
    mgr->interface = if_nametoindex(mgr->options->port.device);
    start_address_attempt(mgr);
    if (mgr->options->address_reason[0] != '\0' && !mgr->options->lacks_address)
        log_address(mgr, "");
}

/*
 * Keep an address once members reply to it, and try others until then. Return true if the address
 * changed.
 */
static bool select_address(struct sl_port_mgr *mgr)
{
    struct sl_address_search *search = &mgr->search;
    const struct sl_probe_counts counts = sl_engine_probe_counts(mgr->runtime->loop.engine);
    if (counts.acked > search->counts_at_change.acked && !mgr->plane->port->is_lost)
        search->is_confirmed[0] = search->is_confirmed[1] = true;
    search->seen = counts;
    if (sl_host_address_update(mgr->options, search))
        return true;
    if (mgr->tries > 0 && counts.acked > 0) {
        mgr->tries = 0;
        log_address(mgr, "");
    }
    if (sl_loop_now_ns() < mgr->attempt_end_ns)
        return false;
    start_address_attempt(mgr);
    const bool has_moved = sl_host_address_try_next_candidate(mgr->options, search);
    mgr->tries += has_moved;
    return has_moved;
}

/*
 * Track changes to the host's address, such as from DHCP or a VM migration. Return true if the UDP
 * sockets must be reopened.
 */
static bool poll_host_address(struct sl_port_mgr *mgr)
{
    struct sl_options *o = mgr->options;
    uint64_t now_ns = sl_loop_now_ns();
    bool is_lost = mgr->plane->port->is_lost; /* the port could not be opened last time */
    if (o->port.kind != SL_PORT_UDP || now_ns < mgr->holdoff_ns ||
        (!is_lost && !mgr->watch.addresses_changed &&
         now_ns < SL_MIN(mgr->address_ns, mgr->attempt_end_ns)))
        return false;
    const uint64_t cpu_ns = sl_time_ns(CLOCK_THREAD_CPUTIME_ID);
    bool has_moved = select_address(mgr) || if_nametoindex(o->port.device) != mgr->interface;
    mgr->address_wait_ns = mgr->watch.addresses_changed
                               ? ADDRESS_NS_MIN
                               : SL_MIN(2 * mgr->address_wait_ns,
                                        o->lacks_address ? ADDRESS_NS_LACKING : ADDRESS_NS_MAX);
    mgr->address_ns = now_ns + mgr->address_wait_ns;
    report_small_mtu(mgr);
    mgr->watch.addresses_changed = false;
    __atomic_store_n(&mgr->plane->port->kernel_link,
                     sl_host_address_has_link(o) ? SL_LINK_UP : SL_LINK_DOWN, __ATOMIC_RELAXED);
    /*
     * Rate-limit by CPU time: a check lists the host's addresses several times, and there may be
     * thousands.
     */
    const uint64_t elapsed_ns = sl_time_ns(CLOCK_THREAD_CPUTIME_ID) - cpu_ns;
    mgr->holdoff_ns = now_ns + SL_MIN(HOLDOFF_FACTOR * elapsed_ns, ADDRESS_NS_MAX);
    return (has_moved || is_lost) && !o->lacks_address;
}

static bool is_xdp_program_missing(const struct sl_port_mgr *mgr)
{
    return mgr->options->port.kind == SL_PORT_AF_XDP && mgr->watch.own_program != 0 &&
           mgr->watch.program == 0;
}

/* Return true if the port needs to be reopened and its device is ready. */
static bool should_reopen_port(struct sl_port_mgr *mgr)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    if (sl_loop_now_ns() < mgr->reopen_ns)
        return false;
    if (should_reconnect_memif(mgr) || poll_host_address(mgr))
        return true;
    const enum sl_port_kind kind = mgr->options->port.kind;
    if (kind == SL_PORT_AF_XDP)
        return mgr->watch.replaced || is_xdp_program_missing(mgr);
    const bool is_awaited =
        mgr->plane->port->is_lost && kind != SL_PORT_UDP && kind != SL_PORT_MEMIF;
    if (!is_awaited && !mgr->watch.replaced)
        return false;
    return sl_port_spec_check(&mgr->options->port, errbuf, sizeof(errbuf)) == 0;
}

/* Retry with exponential backoff. The interface may have been deleted again or may not be ready. */
static void schedule_reopen(struct sl_port_mgr *mgr, int error)
{
    mgr->reported_link = SL_LINK_GONE;
    mgr->reopen_wait_ns =
        mgr->reopen_wait_ns == 0 ? REOPEN_NS_MIN : SL_MIN(2 * mgr->reopen_wait_ns, REOPEN_NS_MAX);
    mgr->reopen_ns = sl_loop_now_ns() + mgr->reopen_wait_ns;
    sl_alarms_raise(mgr->alarms, SL_ALARM_LINK_DOWN, link_alarm_subject(mgr->options), 0,
                    "see the previous log message for how to fix this; the node keeps retrying",
                    "port %s: cannot be reopened: %s; %s", mgr->options->port.text,
                    strerror(-error), link_failure_impact_text(mgr->options));
}

/* Engine command that applies one plane's new addresses. */
static int apply_addresses(struct sl_engine *engine, uint64_t now_ns, const void *context,
                           uint32_t bytes)
{
    const struct sl_port_mgr *mgr = context;
    struct sl_config *c = mgr->config;
    (void)bytes;
    sl_options_copy_plane_b_endpoints(mgr->options, c);
    const struct sl_engine_addresses addresses = {c->v4,       c->v6,     c->bound_v4,
                                                  c->bound_v6, c->second, c->bound_second};
    return sl_engine_set_addresses(engine, now_ns, &addresses, sizeof(addresses));
}

/* Advertise the host's new address. The workers must be stopped. */
static void advertise_new_address(struct sl_port_mgr *mgr, struct sl_joiner *joiner)
{
    int error = sl_engine_loop_run_command(&mgr->runtime->loop, apply_addresses, mgr, sizeof(*mgr));
    log_address(mgr, error == 0 ? "" : ", but cannot announce it yet");
    mgr->search.counts_at_change = sl_engine_probe_counts(mgr->runtime->loop.engine);
    start_address_attempt(mgr);
    sl_joiner_handle_address_change(joiner);
}

static int start_link_monitoring(struct sl_port_mgr *mgr)
{
    sl_link_watch_start(&mgr->watch, mgr->plane->port);
    const int rc = sl_self_watch_start_port_sampler(&mgr->runtime->loop.watch, mgr->options->plane,
                                                    &mgr->sampler);
    if (rc != 0)
        SL_LOG(SL_LOG_ERROR,
               "port %s: cannot start its statistics thread: %s; raise the thread limit (ulimit "
               "-u, or TasksMax= in systemd)",
               mgr->options->port.text, strerror(-rc));
    return rc;
}

/*
 * Stop the workers and detach the port from them. If the node has a second port, restart the
 * workers on it, because reopening can take long enough for other members to declare this node
 * dead.
 */
static int detach_port(struct sl_port_mgr *mgr)
{
    if (mgr->plane->port->is_lost)
        return 0;
    /* Stop the sampler first, so that the workers keep running if this call blocks. */
    sl_port_sampler_stop(&mgr->sampler);
    sl_runtime_stop(mgr->runtime);
    sl_runtime_drop_packets(mgr->runtime);
    if (mgr->runtime->capture != NULL)
        sl_capture_detach(mgr->runtime->capture, mgr->options->plane);
    sl_runtime_detach_port(mgr->runtime, mgr->options->plane);
    return sl_options_has_plane_b(mgr->options) ? sl_runtime_launch_workers(mgr->runtime) : 0;
}

static int reattach_port(struct sl_port_mgr *mgr, struct sl_joiner *joiner)
{
    const struct sl_port_spec *spec = &mgr->options->port;
    mgr->reopen_wait_ns = 0;
    mgr->was_up = false;
    mgr->interface = if_nametoindex(spec->device);
    sl_runtime_stop(mgr->runtime);
    sl_runtime_attach_port(mgr->runtime, mgr->options->plane, &mgr->platform->port,
                           &mgr->platform->net);
    if (mgr->runtime->capture != NULL &&
        sl_capture_attach(mgr->runtime->capture, mgr->options->plane, mgr->plane->port) != 0)
        SL_LOG(SL_LOG_WARNING,
               "port %s: out of memory while resuming the packet capture; restart the capture",
               spec->text);
    const int rc = start_link_monitoring(mgr);
    if (rc != 0)
        return rc;
    if (spec->kind == SL_PORT_UDP)
        advertise_new_address(mgr, joiner);
    else if (spec->kind == SL_PORT_MEMIF)
        SL_LOG(SL_LOG_NOTICE, "port %s: reopened, because its memif server is available",
               spec->text);
    else if (sl_port_spec_is_generic(spec))
        SL_LOG(SL_LOG_NOTICE, "port %s: restarted the device", spec->text);
    else
        SL_LOG(SL_LOG_NOTICE, "port %s: reopened on interface %s with index %u", spec->text,
               spec->device, mgr->watch.index);
    return sl_runtime_launch_workers(mgr->runtime);
}

/*
 * Return true if opening the port needs privileges that the sandbox drops: CAP_SYS_ADMIN or access
 * to root's files.
 */
static bool reopen_needs_restart(const struct sl_port_spec *spec)
{
    return spec->kind == SL_PORT_AF_XDP || sl_port_spec_is_generic(spec) ||
           (spec->kind == SL_PORT_MEMIF && !sl_memif_has_socket_permission(spec));
}

static int reopen_port_if_needed(struct sl_port_mgr *mgr, struct sl_joiner *joiner)
{
    update_seed_addresses(mgr, joiner);
    if (!should_reopen_port(mgr))
        return 0;
    const char *reason = is_xdp_program_missing(mgr) ? "its XDP program was removed"
                                                     : "its device or server was recreated";
    if (mgr->options->port.kind == SL_PORT_MEMIF && !mgr->was_up && !mgr->plane->port->is_lost) {
        reason = "its server refused the connection";
        sl_alarms_raise(mgr->alarms, SL_ALARM_LINK_DOWN, link_alarm_subject(mgr->options), 0,
                        SL_MEMIF_REFUSED_ADVICE, "port %s: %s", mgr->options->port.text, reason);
    }
    if (reopen_needs_restart(&mgr->options->port)) {
        SL_LOG(SL_LOG_ERROR,
               "port %s: %s, and reopening it requires a restart; exiting so that the service "
               "manager can restart the node",
               mgr->options->port.text, reason);
        return -ENODEV;
    }
    int rc = detach_port(mgr);
    if (rc != 0)
        return rc;
    rc = sl_platform_reopen(mgr->platform, mgr->plane->port->missed_before_reopen);
    if (rc == 0)
        return reattach_port(mgr, joiner);
    schedule_reopen(mgr, rc);
    return 0;
}

/* ---- device reset and removal ---- */

static enum sl_port_fault detect_device_fault(struct sl_port_mgr *mgr)
{
    const struct sl_port_spec *spec = &mgr->options->port;
    char path[128];
    /* UIO has no removal event, so check sysfs. */
    if (spec->kind == SL_PORT_PCI && !mgr->plane->port->is_lost) {
        snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s/driver", spec->device);
        if (access(path, F_OK) != 0 && errno == ENOENT)
            return SL_PORT_FAULT_REMOVED;
    }
    return sl_port_fault_poll(mgr->plane->port);
}

static bool other_plane_is_up(const struct sl_port_mgr *mgr)
{
    return sl_options_has_plane_b(mgr->options) &&
           sl_port_is_up(mgr->runtime->host.ports[1 - mgr->options->plane].port);
}

/*
 * Handle a device reset or removal. Only a restart can reinitialize the device, because the sandbox
 * has dropped the necessary privileges. A restart would move the groups, so keep running with an
 * alarm while the other plane is up.
 */
static int handle_device_fault(struct sl_port_mgr *mgr)
{
    const struct sl_port_spec *spec = &mgr->options->port;
    /* Skip the mbuf leak check at close, because the driver may fail to stop its queues. */
    mgr->platform->port.keeps_mbufs = true;
    if (mgr->is_exiting)
        return 0;
    if (!other_plane_is_up(mgr)) {
        mgr->is_exiting = true;
        SL_LOG(SL_LOG_ERROR,
               "port %s: %s, and no other plane is up; releasing VIPs and exiting, because only a "
               "restart can initialize the device",
               spec->text, sl_port_fault_text(mgr->fault));
        return -ENETRESET;
    }
    if (!mgr->platform->port.is_open)
        return 0;
    sl_alarms_clear(mgr->alarms, SL_ALARM_LINK_DOWN, link_alarm_subject(mgr->options));
    sl_alarms_raise(mgr->alarms, SL_ALARM_LINK_DOWN, link_alarm_subject(mgr->options), 0,
                    "check `dmesg`, and restart starlingd when the device is available",
                    "port %s: %s; %s", spec->text, sl_port_fault_text(mgr->fault),
                    link_failure_impact_text(mgr->options));
    const int rc = detach_port(mgr);
    sl_port_close_and_unplug(&mgr->platform->port, spec);
    return rc;
}

/*
 * Restart a deaf device in place, which is cheap enough to be done on a suspicion. If that fails,
 * treat the device as reset.
 */
static int restart_deaf_port(struct sl_port_mgr *mgr, struct sl_joiner *joiner)
{
    SL_LOG(SL_LOG_WARNING,
           "port %s: %s; restarting it; if this repeats, check `dmesg` and the switch",
           mgr->options->port.text, sl_port_fault_text(mgr->fault));
    mgr->fault = SL_PORT_FAULT_NONE;
    int rc = detach_port(mgr);
    if (rc != 0)
        return rc;
    if (sl_platform_restart_port(mgr->platform) == 0)
        return reattach_port(mgr, joiner);
    mgr->fault = SL_PORT_FAULT_HUNG;
    /* Without a second plane, the workers were left stopped, but a graceful exit needs them. */
    if (!sl_options_has_plane_b(mgr->options))
        rc = sl_runtime_launch_workers(mgr->runtime);
    return rc != 0 ? rc : handle_device_fault(mgr);
}

/* ---- watching the link and the interface ---- */

#define DAD_POLL_NS   5000000l
#define DAD_POLLS_MAX 200
/* Polling interval for an AF_XDP port, needed because rtnetlink does not report queue changes. */
#define XDP_POLL_NS   (2 * SL_SECOND_NS)

int sl_port_mgr_open(struct sl_port_mgr *mgr, struct sl_options *options, struct sl_config *config,
                     struct sl_platform *platform, struct sl_runtime *runtime,
                     struct sl_alarms *alarms)
{
    *mgr = (struct sl_port_mgr){.options = options,
                                .config = config,
                                .platform = platform,
                                .runtime = runtime,
                                .plane = &runtime->host.ports[options->plane],
                                .alarms = alarms,
                                .reported_link = SL_LINK_UP};
    init_reopen_state(mgr);
    if (mgr->plane->port->is_lost) {
        mgr->reported_link = SL_LINK_GONE;
        update_link_alarm(alarms, options, mgr->plane->port, SL_LINK_GONE);
    }
    int rc = sl_link_watch_open(&mgr->watch, &options->port);
    return rc != 0 ? rc : start_link_monitoring(mgr);
}

void sl_port_mgr_wait_for_dad(const struct sl_port_mgr *mgr)
{
    const struct timespec pause = {0, DAD_POLL_NS};
    for (unsigned i = 0; i < DAD_POLLS_MAX; i++) {
        nanosleep(&pause, NULL);
        if (sl_neighbors_address_state(mgr->plane->neighbors) != SL_ADDRESS_PROBING)
            return;
    }
}

bool sl_port_mgr_has_address(const struct sl_port_mgr *mgr)
{
    return sl_neighbors_address_state(mgr->plane->neighbors) == SL_ADDRESS_HELD;
}

static void report_address_conflict(struct sl_port_mgr *mgr)
{
    struct rte_ether_addr mac;
    uint64_t conflict = 0;
    char text[SL_MAC_TEXT_BYTES];
    if (sl_neighbors_get_conflict(mgr->plane->neighbors, &mac))
        conflict = sl_mac_pack(&mac);
    /* During a conflict, the node waits and periodically probes its address again. */
    bool waits = !sl_port_mgr_has_address(mgr);
    if (conflict == mgr->reported_conflict && waits == mgr->reported_waiting)
        return;
    mgr->reported_conflict = conflict;
    mgr->reported_waiting = waits;
    sl_mac_format(text, &mac);
    bool is_clone = rte_is_same_ether_addr(&mac, &mgr->platform->net.mac);
    const char *advice = is_clone ? "if one host is a clone of the other, give it a unique IP "
                                    "address, MAC address, and node.name"
                                  : "assign a different address to one of the hosts (port.address)";
    if (conflict == 0)
        sl_alarms_clear(mgr->alarms, SL_ALARM_ADDRESS_CONFLICT, link_alarm_subject(mgr->options));
    else
        sl_alarms_raise(mgr->alarms, SL_ALARM_ADDRESS_CONFLICT, link_alarm_subject(mgr->options), 0,
                        advice, "port %s: address conflict: the host with MAC address %s %s",
                        mgr->options->port.text, text,
                        waits ? "is already using this node's address; waiting until it is free"
                              : "is also claiming or probing for this node's address");
}

int sl_port_mgr_fd(const struct sl_port_mgr *mgr)
{
    return mgr->watch.fd;
}

static bool uses_kernel_interface(const struct sl_port_mgr *mgr)
{
    enum sl_port_kind kind = mgr->options->port.kind;
    return kind == SL_PORT_AF_PACKET || kind == SL_PORT_AF_XDP;
}

static void report_kernel_address_conflict(struct sl_port_mgr *mgr)
{
    const struct sl_options *o = mgr->options;
    char address[SL_HOST_USE_SIZE];
    if (!mgr->watch.addresses_changed || !uses_kernel_interface(mgr))
        return;
    mgr->watch.addresses_changed = false;
    if (sl_kernel_has_address(mgr->watch.name, sl_family_address(&o->v4), sl_family_address(&o->v6),
                              address))
        sl_alarms_raise(
            mgr->alarms, SL_ALARM_KERNEL_ADDRESS_CONFLICT, link_alarm_subject(mgr->options), 0,
            SL_KERNEL_ADDRESS_ADVICE,
            "port %s: the kernel also has this node's address %s and responds to its packets",
            o->port.text, address);
    else
        sl_alarms_clear(mgr->alarms, SL_ALARM_KERNEL_ADDRESS_CONFLICT,
                        link_alarm_subject(mgr->options));
}

/*
 * Disable UDP GRO, because coalesced packets cannot be split again. Only AF_PACKET is affected; the
 * other PMDs receive packets before GRO.
 */
static void disable_gro(struct sl_port_mgr *mgr)
{
    const struct sl_port_spec *spec = &mgr->options->port;
    char advice[sizeof(((struct sl_alarm *)0)->advice)];
    if (!mgr->watch.features_changed || spec->kind != SL_PORT_AF_PACKET)
        return;
    mgr->watch.features_changed = false;
    int result = sl_interface_changes_disable_gro(&mgr->platform->port.changes);
    snprintf(advice, sizeof(advice),
             "run `ethtool -K %s rx-udp-gro-forwarding off rx-gro-list off` as root",
             mgr->watch.name);
    if (result == 1)
        SL_LOG(SL_LOG_NOTICE,
               "port %s: disabled UDP GRO on %s (rx-udp-gro-forwarding, rx-gro-list), because the "
               "node cannot process coalesced packets",
               spec->text, mgr->watch.name);
    else if (result == -EPERM)
        sl_alarms_raise(
            mgr->alarms, SL_ALARM_GRO_ENABLED, link_alarm_subject(mgr->options), 0, advice,
            "port %s: GRO is coalescing UDP packets on %s, and the node drops coalesced packets",
            spec->text, mgr->watch.name);
    else
        sl_alarms_clear(mgr->alarms, SL_ALARM_GRO_ENABLED, link_alarm_subject(mgr->options));
}

/*
 * Raise an alarm if packets can bypass the AF_XDP port. Do not exit if another XDP program replaced
 * ours, because the restart would fail.
 */
static void report_xdp_bypass(struct sl_port_mgr *mgr)
{
    const struct sl_options *o = mgr->options;
    if (o->port.kind != SL_PORT_AF_XDP || mgr->plane->port->is_lost ||
        sl_loop_now_ns() < mgr->xdp_ns)
        return;
    mgr->xdp_ns = sl_loop_now_ns() + XDP_POLL_NS;
    if (mgr->watch.program != 0 && mgr->watch.program != mgr->watch.own_program)
        sl_alarms_raise(mgr->alarms, SL_ALARM_XDP_BYPASSED, link_alarm_subject(o), 0,
                        "configure the software that attached the other XDP program (see `ip "
                        "link`) to skip this interface, or set port.device to an af_packet device",
                        "port %s: another XDP program has replaced the node's own program",
                        o->port.text);
    else if (sl_interface_has_unpolled_queues(mgr->watch.name, o->workers))
        sl_alarms_raise(
            mgr->alarms, SL_ALARM_XDP_BYPASSED, link_alarm_subject(o), 0,
            sl_interface_unpolled_queues_advice(mgr->watch.name),
            "port %s: the node reads only %u of the receive queues, so packets are lost",
            o->port.text, o->workers);
    else
        sl_alarms_clear(mgr->alarms, SL_ALARM_XDP_BYPASSED, link_alarm_subject(o));
}

static void report_link_state(struct sl_port_mgr *mgr)
{
    enum sl_link link = sl_port_effective_link_state(mgr->plane->port);
    mgr->was_up |= link == SL_LINK_UP;
    if (link == mgr->reported_link || mgr->plane->port->is_lost)
        return;
    mgr->reported_link = link;
    update_link_alarm(mgr->alarms, mgr->options, mgr->plane->port, link);
}

int sl_port_mgr_poll(struct sl_port_mgr *mgr, struct sl_joiner *joiner)
{
    sl_link_watch_run(&mgr->watch, mgr->plane->port);
    if (mgr->fault == SL_PORT_FAULT_NONE)
        mgr->fault = detect_device_fault(mgr);
    if (mgr->fault == SL_PORT_FAULT_DEAF)
        return restart_deaf_port(mgr, joiner);
    if (mgr->fault != SL_PORT_FAULT_NONE)
        return handle_device_fault(mgr);
    report_link_state(mgr);
    report_address_conflict(mgr);
    report_kernel_address_conflict(mgr);
    disable_gro(mgr);
    report_xdp_bypass(mgr);
    return reopen_port_if_needed(mgr, joiner);
}

void sl_port_mgr_close(struct sl_port_mgr *mgr)
{
    sl_port_sampler_stop(&mgr->sampler);
    sl_link_watch_close(&mgr->watch);
}
