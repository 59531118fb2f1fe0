/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds and removes each group's VIPs and writes its state file. Runs in the VIP process. */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/modules/lease/fence/address.h"
#include "ports/os/clocks.h"
#include "ports/os/log.h"
#include "ports/os/process.h"

#define RENEW_NS      (SL_ADDRESS_LIFETIME_S * SL_SECOND_NS / 3)
#define ERROR_HOLD_NS (5 * SL_VIP_PROC_TICK_NS) /* how long an error blocks ownership */

/*
 * With manage_address = no, the time allowed for another program to add the VIPs, and the backoff
 * if it does not. The backoff must expire, because keepalived adds the VIPs only on the owner. Both
 * double with each consecutive failure.
 */
#define ASSIGN_NS            (10 * SL_VIP_PROC_TICK_NS)
#define ASSIGN_DOUBLINGS_MAX 2
/*
 * Polling interval while another program has yet to add a VIP. It is short, because the previous
 * owner's drain may be waiting for the VIP.
 */
#define ASSIGN_POLL_NS       (SL_VIP_PROC_TICK_NS / 5)

/*
 * Intervals between gratuitous ARP or ND announcements, which are repeated in case of loss. The
 * last interval repeats forever, because a host that missed the failover may cache the old MAC
 * address for hours.
 */
static const uint32_t ANNOUNCE_MS[] = {2, 10, 100, 1000, 4000};
#define ANNOUNCE_PAUSES SL_COUNT_OF(ANNOUNCE_MS)

/* ---- serving ---- */

static int open_state_file(const struct sl_vip_proc_group *g, int flags)
{
    /* Override the systemd unit's umask, which would make the file unreadable to other users. */
    const mode_t mask = umask(022);
    const int fd = sl_privilege_open_trusted_path(g->options->file, flags, SL_ANY_USER);
    umask(mask);
    return fd;
}

/* Overwrite before truncating, so that a reader never sees an emptied file. Return 0 or -errno. */
static int write_state_file(const struct sl_vip_proc_group *g)
{
    struct stat file;
    if (g->options->file[0] == '\0')
        return 0;
    const int fd = open_state_file(g, O_WRONLY | O_CREAT);
    if (fd < 0)
        return fd;
    errno = EMLINK; /* reject hard links, which could point to one of root's files */
    const bool is_written = fstat(fd, &file) == 0 && file.st_nlink <= 1 &&
                            write(fd, g->serves ? "1\n" : "0\n", 2) == 2 && ftruncate(fd, 2) == 0;
    const int error = is_written ? 0 : -errno;
    close(fd);
    return error;
}

/*
 * Repair the state file if another program changed or removed it. Do not rewrite a correct file,
 * which would wake its watchers. Return 0 or -errno.
 */
static int repair_state_file(const struct sl_vip_proc_group *g)
{
    char text[4] = "";
    const int fd = open_state_file(g, O_RDONLY);
    if (fd >= 0) {
        (void)!read(fd, text, sizeof(text) - 1);
        close(fd);
    }
    return strcmp(text, g->serves ? "1\n" : "0\n") == 0 ? 0 : write_state_file(g);
}

void sl_vip_proc_record_error(const struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g,
                              enum sl_vip_proc_problem problem, int error)
{
    if (error >= 0)
        return;
    g->problem = problem;
    g->error = -error;
    g->held_ns = proc->now_ns + ERROR_HOLD_NS;
}

/*
 * Add or renew the VIPs if this node owns the group, or remove them otherwise. Return true if one
 * was added.
 */
static bool add_or_remove_vips(const struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g)
{
    struct sl_link_address addresses[SL_GROUP_VIPS];
    const uint32_t count = g->options->assign ? sl_vip_proc_group_addresses(g, addresses) : 0;
    bool is_added = false;
    for (uint32_t i = 0; i < count; i++) {
        if (addresses[i].link == 0)
            continue;
        const int result =
            (g->serves ? sl_address_add : sl_address_remove)(proc->netlink, &addresses[i]);
        sl_vip_proc_record_error(proc, g, SL_VIP_PROC_ADDRESS_REFUSED, result);
        if (result < 0)
            g->failed_link = sl_vip_proc_vip_link_index(g, i);
        if (result > 0 && !g->options->vips.all[i].is_v6)
            sl_vip_link_protect_routes(sl_vip_proc_vip_link(g, i), proc->netlink, addresses[i].ip);
        is_added |= result > 0;
    }
    g->renew_ns = proc->now_ns + (g->options->assign ? RENEW_NS : ASSIGN_POLL_NS);
    return is_added;
}

/*
 * With manage_address = no, update g->has_failed_vip, and return true if the kernel lacks one of
 * the VIPs or does not use it.
 */
static bool read_external_addresses(const struct sl_vip_proc_child *proc,
                                    struct sl_vip_proc_group *g)
{
    struct sl_link_address addresses[SL_GROUP_VIPS];
    const uint32_t count = sl_vip_proc_group_addresses(g, addresses);
    bool is_missing = false;
    g->has_failed_vip = false;
    for (uint32_t i = 0; i < count; i++) {
        const int use = sl_address_get_foreign_use(proc->netlink, addresses[i].ip);
        is_missing |= use >= 0 && use != SL_ADDRESS_USE_ACTIVE;
        g->has_failed_vip |= use == SL_ADDRESS_USE_DAD_FAILED;
    }
    return is_missing;
}

/*
 * With manage_address = no, verify that an external program has added the VIPs. A VIP that
 * disappears gets a short grace period, in case that program is reloading.
 */
static void check_external_addresses(const struct sl_vip_proc_child *proc,
                                     struct sl_vip_proc_group *g)
{
    const bool is_missing = read_external_addresses(proc, g);
    if (!is_missing) {
        g->missed_ns = g->unassigned_ns = g->doublings = 0;
    } else if (g->missed_ns == 0) {
        g->missed_ns = proc->now_ns + SL_VIP_PROC_TICK_NS;
    } else if (proc->now_ns >= g->missed_ns && proc->now_ns >= g->unassigned_ns) {
        g->unassigned_ns = proc->now_ns + (ASSIGN_NS << g->doublings);
        g->doublings += g->doublings < ASSIGN_DOUBLINGS_MAX;
    }
    /* If the VIPs are present, wait for a netlink notification instead of polling. */
    g->renew_ns = is_missing ? proc->now_ns + ASSIGN_POLL_NS : UINT64_MAX;
}

/* A standby need not have the VIPs yet, but it could not serve one that has failed DAD. */
static void check_standby_addresses(struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g)
{
    if (proc->now_ns >= g->renew_ns) {
        (void)read_external_addresses(proc, g);
        g->renew_ns = UINT64_MAX; /* until the next netlink notification */
    }
    sl_vip_proc_schedule_wakeup(proc, g->renew_ns);
}

static void announce_vips(const struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g)
{
    struct sl_link_address addresses[SL_GROUP_VIPS];
    const bool is_periodic = g->announcements == ANNOUNCE_PAUSES;
    const bool is_skipped =
        is_periodic &&
        __atomic_load_n(&proc->node.mailbox->keeps_quiet[g - proc->groups], __ATOMIC_RELAXED);
    const uint32_t count = g->options->assign ? sl_vip_proc_group_addresses(g, addresses) : 0;
    for (uint32_t i = 0; i < count && !is_skipped; i++)
        sl_vip_link_announce(sl_vip_proc_vip_link(g, i), proc->announcer, addresses[i].ip);
    g->announcements += !is_periodic;
    g->announce_ns = proc->now_ns + ANNOUNCE_MS[g->announcements - 1] * SL_MILLISECOND_NS;
}

/*
 * Remove any existing copy of an IPv6 VIP. One added manually while another node owned it has
 * failed DAD, and stays unusable even if it is replaced.
 */
static void remove_existing_ipv6_vips(const struct sl_vip_proc_child *proc,
                                      const struct sl_vip_proc_group *g)
{
    struct sl_link_address addresses[SL_GROUP_VIPS];
    const uint32_t count = g->options->assign ? sl_vip_proc_group_addresses(g, addresses) : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (g->options->vips.all[i].is_v6)
            (void)sl_address_remove(proc->netlink, &addresses[i]);
    }
}

void sl_vip_proc_set_serving(const struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g,
                             bool serves)
{
    if (serves && !g->serves)
        remove_existing_ipv6_vips(proc, g);
    g->serves = serves;
    g->missed_ns = proc->now_ns + (ASSIGN_NS << g->doublings);
    g->announcements = 0;
    add_or_remove_vips(proc, g);
    if (serves)
        announce_vips(proc, g);
    sl_vip_proc_record_error(proc, g, SL_VIP_PROC_FILE_REFUSED, write_state_file(g));
}

static int describe_state_file_error(const struct sl_vip_spec *spec, int error,
                                     char errbuf[SL_OPTIONS_ERRBUF_SIZE])
{
    snprintf(errbuf, SL_OPTIONS_ERRBUF_SIZE,
             "[group %s] state_file: cannot write %s: %s; choose a file in /run", spec->name,
             spec->host.file,
             error == -ELOOP ? "another user controls a symbolic link in the path"
                             : strerror(-error));
    return error;
}

/* Predict the result of write_state_file(), without creating the file or waking its watchers. */
static int probe_state_file(const char *path)
{
    char copy[PATH_MAX];
    const int fd = sl_privilege_open_trusted_path(path, O_RDONLY, SL_ANY_USER);
    if (fd >= 0)
        close(fd);
    else if (fd != -ENOENT)
        return fd;
    snprintf(copy, sizeof(copy), "%s", path);
    return faccessat(AT_FDCWD, fd >= 0 ? path : dirname(copy), W_OK, AT_EACCESS) == 0 ? 0 : -errno;
}

int sl_vip_spec_check_state_file(const struct sl_vip_spec *spec,
                                 char errbuf[SL_OPTIONS_ERRBUF_SIZE])
{
    const int error = spec->host.file[0] != '\0' ? probe_state_file(spec->host.file) : 0;
    return error != 0 ? describe_state_file_error(spec, error, errbuf) : 0;
}

int sl_vip_proc_groups_start(struct sl_vip_proc_child *proc)
{
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        struct sl_vip_proc_group *g = &proc->groups[i];
        if (g->options != NULL)
            sl_vip_proc_set_serving(proc, g, false);
        if (g->problem != SL_VIP_PROC_FILE_REFUSED)
            continue;
        char errbuf[SL_OPTIONS_ERRBUF_SIZE];
        (void)describe_state_file_error(&g->spec, -g->error, errbuf);
        SL_LOG(SL_LOG_ERROR, "%s", errbuf);
        return -g->error;
    }
    return 0;
}

static void refresh_vips(struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g)
{
    if (proc->now_ns >= g->renew_ns && !g->options->assign)
        check_external_addresses(proc, g);
    else if (proc->now_ns >= g->renew_ns && add_or_remove_vips(proc, g))
        __atomic_fetch_add(&proc->node.mailbox->restorations[g - proc->groups], 1,
                           __ATOMIC_RELAXED);
    if (proc->now_ns >= g->announce_ns)
        announce_vips(proc, g);
    sl_vip_proc_schedule_wakeup(proc, g->renew_ns);
    sl_vip_proc_schedule_wakeup(proc, g->announce_ns);
}

/*
 * Return the group's lease deadline. Reset one that is too far ahead to be valid, or the fence
 * would later accept it and let the VIP's traffic through.
 */
static uint64_t read_lease_deadline(const struct sl_vip_proc_child *proc, uint32_t group)
{
    uint64_t *shared = &proc->node.until_ns[group];
    uint64_t until_ns = __atomic_load_n(shared, __ATOMIC_SEQ_CST);
    if (until_ns < sl_time_ns(CLOCK_BOOTTIME) + SL_FENCE_AHEAD_NS)
        return until_ns;
    __atomic_compare_exchange_n(shared, &until_ns, 0, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
    return 0;
}

/* Return true if this node serves the group. */
static bool poll_group(struct sl_vip_proc_child *proc, uint32_t index, bool may_add)
{
    struct sl_vip_proc_group *g = &proc->groups[index];
    const uint64_t until_ns = read_lease_deadline(proc, index);
    const bool serves = until_ns > proc->now_ns && (may_add || g->serves) &&
                        sl_vip_proc_group_state(proc, g).problem <= SL_VIP_PROC_FENCE_NOT_FIRST;
    /*
     * Announce every new acquisition, because another node may have owned the group between
     * polls.
     */
    const uint64_t acquisition_count =
        __atomic_load_n(&proc->node.mailbox->acquisitions[index], __ATOMIC_ACQUIRE);
    const bool is_reacquired = serves && may_add && acquisition_count != g->acquisitions;
    if (serves != g->serves || is_reacquired)
        sl_vip_proc_set_serving(proc, g, serves);
    g->acquisitions = acquisition_count;
    if (serves && may_add)
        refresh_vips(proc, g);
    else if (may_add && !g->options->assign)
        check_standby_addresses(proc, g);
    if (may_add)
        sl_vip_proc_record_error(proc, g, SL_VIP_PROC_FILE_REFUSED, repair_state_file(g));
    if (serves)
        sl_vip_proc_schedule_wakeup(proc, until_ns);
    return serves;
}

uint32_t sl_vip_proc_groups_poll(struct sl_vip_proc_child *proc, bool may_add)
{
    uint32_t served = 0;
    __atomic_store_n(&proc->node.until_ns[SL_VIP_PROC_NO_LEASE], 0, __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        if (proc->groups[i].options != NULL)
            served += poll_group(proc, i, may_add);
    }
    return served;
}

/* ---- Conditions that prevent this node from owning a group ---- */

/* One uplink is enough, but all other links must have carrier. */
static bool has_carrier(const struct sl_vip_proc_group *g)
{
    const uint32_t uplinks = g->options->uplinks.count;
    bool has_uplink = uplinks == 0;
    for (uint32_t i = 0; i < g->link_count; i++) {
        if (i >= 1 && i <= uplinks)
            has_uplink |= g->links[i]->info.has_carrier;
        else if (!g->links[i]->info.has_carrier)
            return false;
    }
    return has_uplink;
}

union sl_vip_proc_state sl_vip_proc_group_state(const struct sl_vip_proc_child *proc,
                                                const struct sl_vip_proc_group *g)
{
    union sl_vip_proc_state state = {.word = 0};
    if (proc->now_ns < g->held_ns) {
        state.problem = (uint8_t)g->problem;
        state.error = (uint16_t)g->error;
        state.link = g->failed_link;
    }
    if (g->options == NULL)
        return state;
    for (uint32_t i = 0; i < g->link_count && sl_group_is_fenced(g->options); i++) {
        if (g->links[i]->problem <= state.problem)
            continue;
        state.problem = (uint8_t)g->links[i]->problem;
        state.error = (uint16_t)g->links[i]->error;
        state.link = (uint8_t)i;
    }
    for (uint32_t i = 0; i < sl_vip_proc_vip_count(g); i++) {
        if (!sl_vip_proc_adds_ipv6_vip(g, i) ||
            !g->links[sl_vip_proc_vip_link_index(g, i)]->lacks_ipv6)
            continue;
        state.problem = SL_VIP_PROC_IPV6_DISABLED;
        state.error = 0;
        state.link = sl_vip_proc_vip_link_index(g, i);
    }
    if (state.problem > SL_VIP_PROC_FENCE_NOT_FIRST)
        state.blockers |= 1u << SL_GROUP_BLOCKER_NO_FENCE;
    if (proc->now_ns < g->unassigned_ns || g->has_failed_vip)
        state.blockers |= 1u << SL_GROUP_BLOCKER_NOT_ASSIGNED;
    if (!has_carrier(g))
        state.blockers |= 1u << SL_GROUP_BLOCKER_NO_CARRIER;
    for (uint32_t i = 0; i < g->check_count; i++) {
        const struct sl_vip_proc_check *check = g->checks[i];
        if (sl_vip_proc_is_tracked_ip_down(check, g->serves))
            state.blockers |= 1u << SL_GROUP_BLOCKER_NO_GATEWAY;
    }
    return state;
}
