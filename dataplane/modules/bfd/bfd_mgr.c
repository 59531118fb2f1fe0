/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_mgr.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "dataplane/modules/bfd/inspection_bfd.h"
#include "ports/modules/bfd/bfd.h"
#include "ports/modules/bfd/registry.h"
#include "ports/os/allocate.h"
#include "ports/os/broker.h"
#include "ports/os/files/text_file.h"
#include "ports/os/log.h"
#include "ports/os/plain_text.h"

/* ---- Rejected sessions ---- */

static uint32_t find_refused_session(const struct sl_bfd_refusals *refusals, uint32_t discriminator)
{
    uint32_t i = 0;
    while (i < refusals->count && refusals->all[i].discriminator != discriminator)
        i++;
    return i;
}

static void forget_refused_session(struct sl_bfd_refusals *refusals, uint32_t discriminator)
{
    uint32_t at = find_refused_session(refusals, discriminator);
    if (at == refusals->count)
        return;
    refusals->count--;
    memmove(&refusals->all[at], &refusals->all[at + 1],
            (refusals->count - at) * sizeof(refusals->all[0]));
}

static void record_refused_session(struct sl_bfd_refusals *refusals,
                                   const struct sl_bfd_config *request, int error)
{
    const uint32_t at = find_refused_session(refusals, request->discriminator);
    if (at == SL_BFD_REFUSALS_MAX)
        return;
    refusals->count += at == refusals->count;
    refusals->all[at] = (struct sl_bfd_refusal){request->discriminator, request->path, error};
}

/*
 * Return true, and set `name`, if `index` is an upper interface of `device`, such as a bridge or
 * VLAN.
 */
static bool find_upper_interface(const char *device, uint32_t index, char name[IF_NAMESIZE])
{
    char path[160];
    if (if_indextoname(index, name) == NULL)
        return false;
    snprintf(path, sizeof(path), "/sys/class/net/%s/upper_%s", device, name);
    return access(path, F_OK) == 0;
}

/* Raise the alarm and return true if `interface` is another link on the device of this plane. */
static bool report_related_interface(const struct sl_options *o, uint32_t plane, uint32_t interface,
                                     const char *peer, struct sl_alarms *alarms)
{
    const struct sl_port_spec *port = plane == 0 ? &o->port : &o->second.port;
    const uint32_t vlan = plane == 0 ? o->vlan : o->second.vlan;
    const char *section = plane == 0 ? "port" : "port.b";
    char upper[IF_NAMESIZE], advice[128];
    if (vlan != 0 && interface == if_nametoindex(port->device)) {
        snprintf(advice, sizeof(advice), "set %s.vlan = 0, and restart starlingd", section);
        sl_alarms_raise(
            alarms, SL_ALARM_BFD_REJECTED, "", 0, advice,
            "bfdd peer %s has no BFD session because it is untagged, but port %s uses VLAN %u",
            peer, port->text, vlan);
        return true;
    }
    if (!find_upper_interface(port->device, interface, upper))
        return false;
    snprintf(advice, sizeof(advice), "set %s.device = af_packet:%s%s, and restart starlingd",
             section, upper, vlan != 0 ? " and vlan = 0" : "");
    sl_alarms_raise(
        alarms, SL_ALARM_BFD_REJECTED, "", 0, advice,
        "bfdd peer %s has no BFD session because it is on %s, an interface stacked on port %s",
        peer, upper, port->text);
    return true;
}

/* `peer` is the first rejected peer's address, followed by the number of others. */
static void report_wrong_interface(const struct sl_options *o, uint32_t interface, const char *peer,
                                   struct sl_alarms *alarms)
{
    const bool has_plane_b = sl_options_has_plane_b(o);
    if (report_related_interface(o, 0, interface, peer, alarms) ||
        (has_plane_b && report_related_interface(o, 1, interface, peer, alarms)))
        return;
    sl_alarms_raise(alarms, SL_ALARM_BFD_REJECTED, "", 0,
                    "put a port on the peer's interface, disable BFD for this peer, or start bfdd "
                    "without --dplaneaddr",
                    "bfdd peer %s has no BFD session because it is not on the interface of %s %s",
                    peer, has_plane_b ? "a poll-mode port, such as" : "port",
                    o->port.kind == SL_PORT_UDP ? o->second.port.text : o->port.text);
}

void sl_bfd_report_refused_sessions(const struct sl_bfd_refusals *refusals,
                                    const struct sl_options *options, struct sl_alarms *alarms)
{
    const struct sl_bfd_refusal *first = &refusals->all[0];
    char peer[96];
    if (refusals->count == 0) {
        sl_alarms_clear(alarms, SL_ALARM_BFD_REJECTED, "");
        return;
    }
    const struct sl_endpoint remote = sl_bfd_remote_endpoint(&first->path);
    int used = snprintf(peer, sizeof(peer), "%s", sl_endpoint_text(&remote).text);
    if (refusals->count > 1)
        snprintf(peer + used, sizeof(peer) - (size_t)used, " (and %u more)", refusals->count - 1);
    if (first->error == -ENOTUNIQ && first->path.is_multihop)
        sl_alarms_raise(alarms, SL_ALARM_BFD_REJECTED, "", 0,
                        "set bfd.plane, and restart starlingd",
                        "bfdd peer %s has no BFD session because it matches both planes", peer);
    else if (first->error == -ENOTUNIQ)
        sl_alarms_raise(alarms, SL_ALARM_BFD_REJECTED, "", 0,
                        "disable and re-enable BFD for this peer in FRR; to prevent this, give "
                        "the session a local address that only one interface has",
                        "bfdd peer %s has no BFD session because bfdd did not name its interface, "
                        "and several interfaces match",
                        peer);
    else if (first->error == -ENODEV)
        report_wrong_interface(options, first->path.interface, peer, alarms);
    else
        sl_alarms_raise(
            alarms, SL_ALARM_BFD_REJECTED, "", 0,
            "set address or address6 for the port on the peer's link, and restart starlingd",
            "bfdd peer %s has no BFD session because its port has no address in the "
            "peer's address family",
            peer);
}

/* ---- the password ---- */

/* BFD authentication types, indexed by the value of bfd.auth. */
static const uint8_t auth_types[] = {SL_BFD_AUTH_NONE, SL_BFD_AUTH_SHA1,
                                     SL_BFD_AUTH_METICULOUS_SHA1};

int sl_bfd_password_read(const struct sl_options_bfd *options, struct sl_bfd_auth *out)
{
    struct sl_bfd_auth auth = {.type = auth_types[options->auth],
                               .key_id = (uint8_t)options->key_id};
    char reason[SL_TEXT_FILE_ERRBUF_SIZE];
    const int rc = auth.type == SL_BFD_AUTH_NONE
                       ? 0
                       : sl_password_file_read(options->password_file, auth.key,
                                               SL_BFD_KEY_BYTES_MAX, reason, sizeof(reason));
    if (rc >= 0)
        *out = auth;
    else
        SL_LOG(SL_LOG_ERROR, "bfd.password_file: %s: %s", options->password_file, reason);
    explicit_bzero(&auth, sizeof(auth));
    return SL_MIN(rc, 0);
}

/* ---- opening and closing ---- */

static int create_mailbox(struct sl_bfd_mgr *mgr, struct sl_wake *wake)
{
    struct sl_arena arena = sl_arena_for_sizing();
    (void)sl_bfd_mailbox_create(&arena, mgr->capacity, wake);
    mgr->mailbox_memory = sl_arena_allocate(&arena);
    mgr->mailbox = sl_bfd_mailbox_create(&arena, mgr->capacity, wake);
    if (mgr->mailbox != NULL)
        return 0;
    SL_LOG(SL_LOG_ERROR, "cannot allocate memory for %u BFD sessions", mgr->capacity);
    return -ENOMEM;
}

int sl_bfd_mgr_open(struct sl_bfd_mgr *mgr, const struct sl_options *options, struct sl_wake *wake)
{
    bool has_bfdd = options->bfd.bfdd[0] != '\0';
    uint32_t capacity = has_bfdd || options->bfd.peers.count > 0 ? SL_BFD_ADDRESSES_MAX : 0;
    if (has_bfdd)
        capacity += SL_BFD_REGISTRY_MAX;
    *mgr = (struct sl_bfd_mgr){.options = options, .capacity = capacity, .bfdd_fd = -1};
    if (has_bfdd)
        mgr->bfdd_fd = sl_bfdd_connect(options->bfd.bfdd);
    return capacity == 0 ? 0 : create_mailbox(mgr, wake);
}

void sl_bfd_mgr_close(struct sl_bfd_mgr *mgr)
{
    free(mgr->mailbox_memory);
    free(mgr->interfaces.all);
    explicit_bzero(&mgr->auth, sizeof(mgr->auth));
    if (mgr->bfdd_fd >= 0)
        close(mgr->bfdd_fd);
}

/* ---- Static sessions ---- */

static bool is_static_session(const struct sl_bfd_mgr *mgr, uint32_t discriminator)
{
    uint32_t i = 0;
    while (i < mgr->options->bfd.peers.count && mgr->discriminators[i] != discriminator)
        i++;
    return i < mgr->options->bfd.peers.count;
}

/*
 * Return a random discriminator that an off-path attacker cannot guess (RFC 5880, section 6.8.1),
 * or 0 if getrandom() fails.
 */
static uint32_t new_discriminator(const struct sl_bfd_mgr *mgr)
{
    uint32_t number;
    do {
        if (getrandom(&number, sizeof(number), 0) != (ssize_t)sizeof(number))
            return 0;
    } while (number == 0 || is_static_session(mgr, number));
    return number;
}

/* Select the local address that matches the peer's family and scope. */
static void set_local_address(const struct sl_net *net, struct sl_bfd_path *path)
{
    const struct sl_endpoint remote = sl_endpoint_v6(path->remote, 0);
    const struct sl_endpoint v4 = sl_endpoint_v4(net->v4.address, 0);
    const uint8_t *v6 = sl_ip_is_link_local(remote.ip) ? net->link_local : net->v6.address;
    memcpy(path->local, sl_endpoint_is_v4(&remote) ? v4.ip : v6, sizeof(path->local));
}

static struct sl_bfd_config static_session_config(const struct sl_options_bfd *bfd,
                                                  const uint8_t remote[16])
{
    const uint32_t interval_us = (uint32_t)(bfd->interval_ns / 1000);
    const uint32_t echo_us = (uint32_t)(bfd->echo_interval_ns / 1000);
    struct sl_bfd_config config = {
        .min_tx_us = interval_us,
        .min_rx_us = interval_us,
        .echo_tx_us = echo_us,
        .min_echo_rx_us = echo_us,
        .detect_multiplier = (uint8_t)bfd->multiplier,
        .min_ttl = SL_BFD_TTL_DIRECT,
    };
    memcpy(config.path.remote, remote, sizeof(config.path.remote));
    return config;
}

static uint32_t plane_interface_id(const struct sl_bfd_mgr *mgr, uint32_t plane)
{
    return sl_options_has_plane_b(mgr->options) ? sl_net_bfd_plane_to_interface(plane) : 0;
}

/* Return the session configuration for entry `i` of bfd.peers. */
static struct sl_bfd_config peer_config(const struct sl_bfd_mgr *mgr, uint32_t i)
{
    const struct sl_options_bfd *bfd = &mgr->options->bfd;
    struct sl_bfd_config config = static_session_config(bfd, bfd->peers.all[i]);
    config.discriminator = mgr->discriminators[i];
    config.auth = mgr->auth;
    const uint32_t plane = sl_bfd_static_peer_plane(mgr->options, config.path.remote) == 1;
    config.path.interface = plane_interface_id(mgr, plane);
    set_local_address(plane == 0 ? &mgr->runtime->net : mgr->runtime->host.ports[plane].net,
                      &config.path);
    return config;
}

/*
 * Keep a static session's discriminator across a restart, because the peer's packets still carry
 * it. This reads the session table, so the workers must not be running yet.
 */
static uint32_t initial_discriminator(const struct sl_bfd_mgr *mgr, uint32_t i)
{
    const struct sl_bfd_path path = peer_config(mgr, i).path;
    const struct sl_bfd_speaker *speaker = mgr->runtime->loop.bfd;
    const struct sl_bfd_saved_session *saved =
        speaker != NULL ? sl_bfd_find_saved_session(speaker->sessions, &path) : NULL;
    /* A session that was shared with bfdd may have bfdd's discriminator, which bfdd will reuse. */
    if (saved == NULL || !saved->is_static || is_static_session(mgr, saved->discriminator))
        return new_discriminator(mgr);
    return saved->discriminator;
}

/* Create or update the session for entry `i` of bfd.peers. */
static int set_static_session(struct sl_bfd_mgr *mgr, uint32_t i)
{
    const struct sl_bfd_config config = peer_config(mgr, i);
    int error = sl_bfd_mailbox_set_session(mgr->mailbox, &config);
    if (error != 0)
        SL_LOG(SL_LOG_ERROR, "cannot start BFD session %u: %s", i + 1, strerror(-error));
    return error;
}

int sl_bfd_mgr_start(struct sl_bfd_mgr *mgr, struct sl_runtime *runtime)
{
    mgr->runtime = runtime;
    int error = sl_bfd_password_read(&mgr->options->bfd, &mgr->auth);
    for (uint32_t i = 0; i < mgr->options->bfd.peers.count && error == 0; i++) {
        mgr->discriminators[i] = initial_discriminator(mgr, i);
        error = set_static_session(mgr, i);
    }
    return error;
}

/* ---- Reload ---- */

static uint32_t find_peer(const struct sl_bfd_addresses *peers, const uint8_t peer[16])
{
    uint32_t i = 0;
    while (i < peers->count && memcmp(peers->all[i], peer, 16) != 0)
        i++;
    return i;
}

/* Unchanged peers keep their discriminators, so their sessions are not interrupted. */
static void update_static_peers(struct sl_bfd_mgr *mgr, const struct sl_bfd_addresses *fresh)
{
    const struct sl_bfd_addresses *before = &mgr->options->bfd.peers;
    uint32_t own[SL_BFD_ADDRESSES_MAX];
    for (uint32_t i = 0; i < fresh->count; i++) {
        uint32_t at = find_peer(before, fresh->all[i]);
        own[i] = at < before->count ? mgr->discriminators[at] : new_discriminator(mgr);
    }
    for (uint32_t i = 0; i < before->count; i++) {
        if (find_peer(fresh, before->all[i]) == fresh->count)
            sl_bfd_mailbox_remove_session(mgr->mailbox, mgr->discriminators[i]);
    }
    memcpy(mgr->discriminators, own, fresh->count * sizeof(own[0]));
}

void sl_bfd_mgr_reload(struct sl_bfd_mgr *mgr, struct sl_options_bfd *running,
                       const struct sl_options_bfd *fresh)
{
    running->auth = fresh->auth;
    running->key_id = fresh->key_id;
    memcpy(running->password_file, fresh->password_file, sizeof(running->password_file));
    update_static_peers(mgr, &fresh->peers);
    running->peers = fresh->peers;
    running->interval_ns = fresh->interval_ns;
    running->multiplier = fresh->multiplier;
    running->echo_interval_ns = fresh->echo_interval_ns;
    for (uint32_t i = 0; i < running->peers.count; i++)
        (void)set_static_session(mgr, i);
}

/* ---- bfdd sessions ---- */

static int set_session(void *context, const struct sl_bfd_config *request)
{
    struct sl_bfd_mgr *mgr = context;
    struct sl_bfd_config config = *request;
    if (is_static_session(mgr, request->discriminator))
        return -EEXIST;
    const int plane = sl_bfd_select_plane(&mgr->interfaces, mgr->options, &config.path);
    if (plane < 0) {
        record_refused_session(&mgr->refusals, &config, plane);
        return plane;
    }
    forget_refused_session(&mgr->refusals, config.discriminator);
    config.path.interface = plane_interface_id(mgr, (uint32_t)plane);
    return sl_bfd_mailbox_set_session(mgr->mailbox, &config);
}

static void remove_session(void *context, uint32_t discriminator)
{
    struct sl_bfd_mgr *mgr = context;
    forget_refused_session(&mgr->refusals, discriminator);
    if (!is_static_session(mgr, discriminator))
        sl_bfd_mailbox_remove_session(mgr->mailbox, discriminator);
}

static bool get_session_status(void *context, uint32_t discriminator, struct sl_bfd_status *out)
{
    const struct sl_bfd_mgr *mgr = context;
    struct sl_bfd_report report;
    if (!sl_bfd_mailbox_read_report(mgr->mailbox, discriminator, &report))
        return false;
    *out = report.status;
    return true;
}

static bool next_changed_session(void *context, uint32_t *discriminator)
{
    struct sl_bfd_mgr *mgr = context;
    while (sl_bfd_mailbox_next_changed(mgr->mailbox, discriminator)) {
        if (!is_static_session(mgr, *discriminator))
            return true;
    }
    return false;
}

int sl_bfd_mgr_serve_bfdd(struct sl_bfd_mgr *mgr, struct sl_loop *loop)
{
    const char *path = mgr->options->bfd.bfdd;
    mgr->bfdd_ops = (struct sl_bfdd_ops){.context = mgr,
                                         .set = set_session,
                                         .remove = remove_session,
                                         .status = get_session_status,
                                         .next_changed = next_changed_session};
    int error = 0;
    if (path[0] != '\0')
        error = sl_bfdd_open(&mgr->bfdd, loop, path, mgr->bfdd_fd, &mgr->bfdd_ops);
    if (error != 0)
        SL_LOG(SL_LOG_ERROR, "bfdd at %s: %s", path, strerror(-error));
    else
        mgr->bfdd_fd = -1; /* mgr->bfdd owns the connection now */
    return error;
}

void sl_bfd_mgr_poll(struct sl_bfd_mgr *mgr)
{
    uint32_t discriminator;
    while (mgr->mailbox != NULL && mgr->bfdd == NULL && next_changed_session(mgr, &discriminator))
        continue;
}

/* Copy the next session's configuration and advance the cursor, which starts at 0. */
static bool next_session(const struct sl_bfd_mgr *mgr, uint64_t *after, struct sl_bfd_config *out)
{
    if (*after >= mgr->capacity || !sl_bfd_mailbox_next_config(mgr->mailbox, (uint32_t)*after, out))
        return false;
    *after = out->slot + 1ull;
    return true;
}

void sl_bfd_mgr_shut_down_static_sessions(struct sl_bfd_mgr *mgr)
{
    struct sl_bfd_config config;
    for (uint64_t after = 0; next_session(mgr, &after, &config);) {
        config.is_admin_down = true;
        if (is_static_session(mgr, config.discriminator))
            /* Updating an existing session cannot run out of mailbox slots. */
            (void)sl_bfd_mailbox_set_session(mgr->mailbox, &config);
    }
}

uint32_t sl_bfd_mgr_save(const struct sl_bfd_mgr *mgr, struct sl_bfd_saved_session *out)
{
    const uint32_t count = sl_bfd_save_sessions(mgr->runtime->bfd.sessions, out);
    for (uint32_t i = 0; i < count; i++)
        out[i].is_static = is_static_session(mgr, out[i].discriminator);
    return count;
}

/* ---- Inspection ---- */

static struct sl_node_bfd describe_session(const struct sl_bfd_mgr *mgr,
                                           const struct sl_bfd_config *config)
{
    struct sl_bfd_report report;
    if (!sl_bfd_mailbox_read_report(mgr->mailbox, config->discriminator, &report))
        report = (struct sl_bfd_report){.status = {.state = SL_BFD_DOWN}};
    struct sl_node_bfd out =
        sl_inspection_describe_bfd_session(config, &report, sl_clock_now(&mgr->runtime->clock));
    out.is_bfdd = !is_static_session(mgr, config->discriminator);
    return out;
}

uint32_t sl_bfd_mgr_list_sessions(const struct sl_bfd_mgr *mgr, uint64_t *after,
                                  struct sl_node_bfd *out, uint32_t count)
{
    struct sl_bfd_config config;
    uint32_t found = 0;
    while (found < count && next_session(mgr, after, &config))
        out[found++] = describe_session(mgr, &config);
    return found;
}
