/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's interface to the VIP process, and helpers that both sides use. */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <net/if.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/hash.h"
#include "ports/os/clocks.h"
#include "ports/os/log.h"

#define STOP_MS 2000

static_assert(SL_GROUP_VIPS <= SL_PROBE_GROUP_ADDRESSES, "every VIP is probed");
static_assert(SL_GROUPS_MAX <= SL_VIP_PROC_NO_LEASE, "the fence has a deadline for each group");
static_assert(SL_FAILOVER_LEASE_NS_MAX < SL_FENCE_AHEAD_NS,
              "the fence must accept every valid lease");

bool sl_vip_proc_is_candidate(const struct sl_options *o, uint32_t group)
{
    return sl_vip_group_has_candidate(&o->leases[group], o->config.name);
}

static bool needs_process(const struct sl_options *o, uint32_t group)
{
    const struct sl_options_group *g = &o->groups[group];
    return sl_vip_proc_is_candidate(o, group) &&
           (g->interface[0] != '\0' || g->file[0] != '\0' || sl_group_has_tracked_ip(g));
}

bool sl_vip_proc_is_needed(const struct sl_options *o)
{
    bool is_needed = false;
    for (uint32_t i = 0; i < o->failover.group_count; i++)
        is_needed |= needs_process(o, i);
    return is_needed;
}

void sl_vip_spec_init(struct sl_vip_spec *spec, const struct sl_options *o, uint32_t group)
{
    const struct sl_options_group *g = &o->groups[group];
    memset(spec, 0, sizeof(*spec));
    if (!needs_process(o, group))
        return;
    spec->host.vips = g->vips;
    spec->host.track_v4 = g->track_v4;
    spec->host.track_v6 = g->track_v6;
    spec->host.track_interval_ns = g->track_interval_ns;
    spec->host.uplinks = g->uplinks;
    spec->host.assign = g->assign;
    strcpy(spec->host.interface, g->interface);
    strcpy(spec->host.file, g->file);
    spec->quorum = o->leases[group].quorum;
    spec->fingerprint = sl_hash(&(struct sl_hash_key){0}, spec, sizeof(*spec)) | 1;
    strcpy(spec->name, o->leases[group].name);
}

int sl_vip_spec_check_addresses(const struct sl_vip_spec *spec, int netlink,
                                char errbuf[SL_OPTIONS_ERRBUF_SIZE])
{
    const struct sl_options_group *g = &spec->host;
    char name[IF_NAMESIZE] = "?";
    int link = 0;
    for (uint32_t i = 0; i < g->vips.count && g->assign && sl_group_is_fenced(g) && link == 0; i++)
        link = sl_address_find_foreign(
            netlink, sl_options_make_endpoint(g->vips.all[i].address, g->vips.all[i].is_v6).ip);
    if (link < 0)
        snprintf(errbuf, SL_OPTIONS_ERRBUF_SIZE,
                 "[group %s]: cannot list this host's addresses: %s; try again when `ip monitor "
                 "address` shows that the addresses have stopped changing",
                 spec->name, strerror(-link));
    if (link <= 0)
        return link;
    if_indextoname((unsigned)link, name);
    snprintf(
        errbuf, SL_OPTIONS_ERRBUF_SIZE,
        "[group %s]: interface %s already has the VIP, and this node did not add it; delete it "
        "if you added it manually, choose an unused address, or set manage_address = no if "
        "another program manages it",
        spec->name, name);
    return -EEXIST;
}

void sl_vip_proc_request_groups(const struct sl_vip_proc *proc,
                                const uint64_t fingerprints[SL_GROUPS_MAX])
{
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++)
        __atomic_store_n(&proc->mailbox->wanted[i], fingerprints[i], __ATOMIC_RELAXED);
    __atomic_fetch_add(&proc->mailbox->wish_count, 1, __ATOMIC_RELEASE);
    sl_vip_proc_wake_peer(proc);
}

bool sl_vip_proc_manages_group(const struct sl_vip_proc *proc, uint32_t group)
{
    return __atomic_load_n(&proc->mailbox->wanted[group], __ATOMIC_RELAXED) != 0;
}

uint32_t sl_vip_proc_read_blockers(const struct sl_vip_proc *proc, uint32_t group)
{
    const struct sl_vip_proc_mailbox *mailbox = proc->mailbox;
    const uint64_t installed = __atomic_load_n(&mailbox->installed[group], __ATOMIC_ACQUIRE);
    const union sl_vip_proc_state state = {
        .word = __atomic_load_n(&mailbox->groups[group].word, __ATOMIC_ACQUIRE)};
    return installed == __atomic_load_n(&mailbox->wanted[group], __ATOMIC_RELAXED)
               ? state.blockers
               : 1u << SL_GROUP_BLOCKER_NO_FENCE;
}

bool sl_vip_proc_needs_fence(const struct sl_options *o)
{
    bool has = false;
    for (uint32_t i = 0; i < o->failover.group_count; i++)
        has |= sl_vip_proc_is_candidate(o, i) && sl_group_is_fenced(&o->groups[i]);
    return has;
}

uint32_t sl_vip_proc_fence_mark(const struct sl_options *o)
{
    const struct sl_cluster cluster = sl_cluster_from_name(o->config.cluster_name);
    return (uint32_t)sl_member_id(&cluster, o->config.name, strlen(o->config.name)) &
           SL_FENCE_MARKS;
}

uint32_t sl_vip_proc_group_addresses(const struct sl_vip_proc_group *g,
                                     struct sl_link_address out[SL_GROUP_VIPS])
{
    const uint32_t count = sl_vip_proc_vip_count(g);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_options_vip *vip = &g->options->vips.all[i];
        const struct sl_endpoint at = sl_options_make_endpoint(vip->address, vip->is_v6);
        out[i] = (struct sl_link_address){.prefix_bits = vip->prefix_bits,
                                          .link = sl_vip_proc_vip_link(g, i)->index};
        memcpy(out[i].ip, at.ip, sizeof(at.ip));
    }
    return count;
}

int sl_vip_proc_log_fence_error(int error)
{
    SL_LOG(SL_LOG_ERROR,
           "[group]: the kernel rejected the VIP fence: %s; the fence requires Linux 5.8 or later, "
           "and either root or CAP_BPF, CAP_NET_ADMIN and CAP_NET_RAW",
           strerror(-error));
    return error;
}

/* Ignore EAGAIN, because a full socket already has a wakeup pending. */
void sl_vip_proc_wake_peer(const struct sl_vip_proc *proc)
{
    if (proc->socket >= 0)
        (void)send(proc->socket, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/*
 * Read the clock after storing the deadline. That way, if the VIP process saw the old deadline
 * expire, this function also sees it as expired and counts a new acquisition. So does a repeated
 * deadline, with which the engine requests new announcements.
 */
bool sl_vip_proc_set_deadline(const struct sl_vip_proc *proc, uint32_t group, uint64_t until_ns)
{
    const uint64_t before_ns =
        __atomic_exchange_n(&proc->until_ns[group], until_ns, __ATOMIC_SEQ_CST);
    const uint64_t now_ns = sl_time_ns(CLOCK_BOOTTIME);
    const bool is_acquired = (before_ns <= now_ns || before_ns == until_ns) && until_ns > now_ns;
    if (is_acquired)
        __atomic_fetch_add(&proc->mailbox->acquisitions[group], 1, __ATOMIC_RELEASE);
    if (is_acquired || until_ns < before_ns)
        sl_vip_proc_wake_peer(proc);
    return is_acquired;
}

bool sl_vip_proc_is_acquisition_confirmed(const struct sl_vip_proc *proc, uint32_t group)
{
    const uint64_t confirmed = __atomic_load_n(&proc->mailbox->confirmed[group], __ATOMIC_ACQUIRE);
    return confirmed != 0 &&
           confirmed == __atomic_load_n(&proc->mailbox->acquisitions[group], __ATOMIC_RELAXED);
}

static void request_probe(void *context, uint32_t group, bool is_first)
{
    const struct sl_vip_proc *proc = context;
    uint32_t *request = &proc->mailbox->probe_requests[group];
    const uint32_t serial = (*request + 1) & ~SL_VIP_PROC_FIRST_PROBE;
    __atomic_store_n(request, serial | (is_first ? SL_VIP_PROC_FIRST_PROBE : 0), __ATOMIC_RELEASE);
    sl_vip_proc_wake_peer(proc);
}

static bool collect_answer(void *context, uint32_t group, struct sl_address_answer *out)
{
    const struct sl_vip_proc *proc = context;
    const struct sl_vip_proc_mailbox *mailbox = proc->mailbox;
    if (__atomic_load_n(&mailbox->completed_probes[group], __ATOMIC_ACQUIRE) !=
        mailbox->probe_requests[group])
        return false;
    *out = mailbox->answers[group];
    return true;
}

struct sl_address_prober sl_vip_proc_prober(struct sl_vip_proc *proc)
{
    return (struct sl_address_prober){proc, request_probe, collect_answer};
}

bool sl_vip_proc_drain_wakeups(const struct sl_vip_proc *proc)
{
    char bytes[256];
    ssize_t got;
    while ((got = recv(proc->socket, bytes, sizeof(bytes), MSG_DONTWAIT)) > 0)
        continue;
    return got < 0 && (errno == EAGAIN || errno == EINTR);
}

void sl_vip_proc_stop(struct sl_vip_proc *proc)
{
    struct pollfd ended = {.fd = proc->socket, .events = POLLIN};
    if (proc->socket < 0)
        return;
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++)
        __atomic_store_n(&proc->until_ns[i], 0, __ATOMIC_SEQ_CST);
    __atomic_store_n(&proc->mailbox->is_ending, 1, __ATOMIC_RELEASE);
    shutdown(proc->socket, SHUT_WR);
    while (poll(&ended, 1, STOP_MS) > 0 && sl_vip_proc_drain_wakeups(proc))
        continue;
    close(proc->socket);
    proc->socket = -1;
}
