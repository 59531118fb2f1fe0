/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Internal state of the VIP process. Times use CLOCK_BOOTTIME, except for the heartbeat in the
 * shared mailbox, which uses CLOCK_MONOTONIC.
 */
#include <poll.h>
#include <sys/types.h>

#include <linux/capability.h>

#include "dataplane/modules/lease/vip_proc/vip_proc.h"
#include "ports/modules/lease/fence/address.h"
#include "ports/modules/lease/fence/fence.h"
#include "ports/modules/lease/probe_table.h"
#include "ports/os/icmp/ping.h"
#include "ports/os/process.h"

#define SL_VIP_PROC_GROUP_LINKS  (1 + SL_GROUP_UPLINKS + SL_GROUP_VIPS)
#define SL_VIP_PROC_GROUP_CHECKS 2 /* one tracked address per family */
#define SL_VIP_PROC_LISTENERS    4 /* for claims and for echo replies, in each family */
#define SL_VIP_PROC_LINKS_MAX    (SL_GROUPS_MAX * SL_VIP_PROC_GROUP_LINKS / 2) /* since the start */
#define SL_VIP_PROC_CHECKS_MAX   (SL_GROUPS_MAX * SL_VIP_PROC_GROUP_CHECKS)
#define SL_VIP_PROC_NO_LEASE     (SL_FENCE_DEADLINES - 1) /* the index of a deadline that stays 0 */

struct sl_vip_proc_link {
    struct sl_vip_link info;
    bool needs_fence, has_fence;
    bool needs_ipv6, lacks_ipv6; /* this process adds an IPv6 VIP to it; it cannot */
    /*
     * Interface index on which this process added the clsact qdisc or enabled promote_secondaries,
     * or 0 if it did not. Used to undo the change at exit.
     */
    uint32_t added_qdisc_ifindex, enabled_promotion_ifindex;
    enum sl_vip_proc_problem problem;
    int error;
    uint64_t held_ns; /* the problem is reported at least until this time */
    uint64_t due_ns;  /* when to check the interface and its fence again */
};

/* Ping state of one track_ip address. Groups with equal tracking settings share it. */
struct sl_vip_proc_check {
    struct sl_endpoint gateway;
    const struct sl_vip_proc_link *link; /* interface of a link-local gateway, or NULL */
    uint64_t interval_ns, due_ns;
    uint32_t users;          /* 0 if the entry is free */
    uint32_t replies_needed; /* replies needed before a standby considers the address up */
    uint32_t failures;       /* consecutive lost pings */
    bool is_pending;         /* a ping is outstanding */
    bool has_come_up;        /* at any time since this process started */
    struct sl_ping ping;
};

/* A group's address probe. */
struct sl_vip_proc_probe {
    uint32_t request; /* the latest one that was sent */
    uint64_t due_ns;  /* when to publish its answer, or 0 if that has been done */
};

struct sl_vip_proc_group {
    struct sl_vip_spec spec;
    const struct sl_options_group *options; /* spec.host once that is installed, or else NULL */
    uint32_t link_count, check_count;
    /* In the order of sl_group_link_name(). A link can appear several times. */
    struct sl_vip_proc_link *links[SL_VIP_PROC_GROUP_LINKS];
    struct sl_vip_proc_check *checks[SL_VIP_PROC_GROUP_CHECKS];
    bool serves;
    uint64_t acquisitions;  /* lease acquisition count last read from the mailbox */
    uint32_t announcements; /* number sent in the current burst */
    uint64_t renew_ns, announce_ns;
    struct sl_vip_proc_probe probe;
    /* The next four fields apply only if another program adds the VIPs (manage_address = no). */
    uint64_t missed_ns;     /* deadline for the VIPs to appear, or 0 if they are present */
    uint64_t unassigned_ns; /* ownership is blocked until then, because the VIPs did not appear */
    uint32_t doublings;     /* backoff exponent for ASSIGN_NS */
    bool has_failed_vip;    /* a VIP has failed duplicate address detection */
    enum sl_vip_proc_problem problem; /* last address or state file error */
    uint8_t failed_link;              /* link of the last address error */
    int error;
    uint64_t held_ns; /* the problem is reported until this time */
};

struct sl_vip_proc_child {
    pid_t daemon_pid;
    struct sl_vip_proc node;
    struct sl_fence fence;
    bool guards_foreign_vips;                   /* it has had a group with manage_address = no */
    uint64_t wish_count, wanted[SL_GROUPS_MAX]; /* copied from the mailbox */
    int netlink, events, announcer;
    uint64_t now_ns;
    uint64_t next_ns;                     /* earliest wakeup requested during this iteration */
    int listeners[SL_VIP_PROC_LISTENERS]; /* sockets for the answers to probes, or -1 */
    struct sl_probe_table probes;
    uint32_t link_count, check_count;
    struct sl_vip_proc_link links[SL_VIP_PROC_LINKS_MAX];
    struct sl_vip_proc_check checks[SL_VIP_PROC_CHECKS_MAX];
    struct sl_vip_proc_group groups[SL_GROUPS_MAX];
};

static inline void sl_vip_proc_schedule_wakeup(struct sl_vip_proc_child *proc, uint64_t at_ns)
{
    if (at_ns < proc->next_ns)
        proc->next_ns = at_ns;
}

/* Return the number of VIPs that the group has on kernel interfaces of this node. */
static inline uint32_t sl_vip_proc_vip_count(const struct sl_vip_proc_group *g)
{
    return g->link_count > 0 ? g->options->vips.count : 0;
}

/* Return the index in g->links of a VIP's interface. */
static inline uint8_t sl_vip_proc_vip_link_index(const struct sl_vip_proc_group *g, uint32_t vip)
{
    return (uint8_t)(1 + g->options->uplinks.count + vip);
}

static inline bool sl_vip_proc_adds_ipv6_vip(const struct sl_vip_proc_group *g, uint32_t vip)
{
    return g->options->assign && g->options->vips.all[vip].is_v6;
}

static inline const struct sl_vip_link *sl_vip_proc_vip_link(const struct sl_vip_proc_group *g,
                                                             uint32_t vip)
{
    return &g->links[sl_vip_proc_vip_link_index(g, vip)]->info;
}

/* vip_proc.c */
void sl_vip_proc_wake_peer(const struct sl_vip_proc *vip_proc);
int sl_vip_proc_log_fence_error(int error); /* logs and returns `error` */
/* Store the group's kernel VIPs in `out`, and return their number. */
uint32_t sl_vip_proc_group_addresses(const struct sl_vip_proc_group *g,
                                     struct sl_link_address out[SL_GROUP_VIPS]);

/* Entry point of the process. `deadlines` is the fence's BPF map, or -1 if there is no fence. */
void sl_vip_proc_run(const struct sl_vip_proc *node, const struct sl_options *options,
                     int deadlines) __attribute__((noreturn));

/* links.c */
struct sl_vip_proc_link *sl_vip_proc_links_add(struct sl_vip_proc_child *proc, const char *name,
                                               bool needs_fence);
/*
 * Attach the fence to all existing links, and clean up after a previous run. Return 0, or log the
 * error and return -errno.
 */
int sl_vip_proc_links_start(struct sl_vip_proc_child *proc);
/* Attach the fence to the links of a group that has just been installed. */
void sl_vip_proc_links_prepare(struct sl_vip_proc_child *proc, const struct sl_vip_proc_group *g);
void sl_vip_proc_links_read_events(struct sl_vip_proc_child *proc);
void sl_vip_proc_links_poll(struct sl_vip_proc_child *proc);
/** Undo the changes that @p proc made to interface settings. The VIPs must have been removed. */
void sl_vip_proc_links_restore(const struct sl_vip_proc_child *proc);

/* checks.c */
struct sl_vip_proc_check *sl_vip_proc_add_tracked_ip(struct sl_vip_proc_child *proc,
                                                     const struct sl_vip_proc_group *group,
                                                     const struct sl_endpoint *gateway);
void sl_vip_proc_release_tracked_ip(struct sl_vip_proc_check *check);
/* Fill `fds` with the sockets that have a ping outstanding, and return their number. */
uint32_t sl_vip_proc_get_ping_fds(const struct sl_vip_proc_child *proc, struct pollfd *fds);
void sl_vip_proc_poll_tracked_ips(struct sl_vip_proc_child *proc);
bool sl_vip_proc_is_tracked_ip_down(const struct sl_vip_proc_check *check, bool is_owner);

/* conflicts.c */
void sl_vip_proc_conflicts_init(struct sl_vip_proc_child *proc);
/* Call this when the probed addresses have changed. Return 0 or -errno. */
int sl_vip_proc_conflicts_update_listeners(struct sl_vip_proc_child *proc);
/* Take over the current state of the interfaces, and of this host's addresses. */
void sl_vip_proc_conflicts_update_links(struct sl_vip_proc_child *proc);
void sl_vip_proc_conflicts_poll(struct sl_vip_proc_child *proc);

/* slots.c */
/*
 * Initialize the groups and add their VIPs to the fence. Return 0, or log the error and return
 * -errno.
 */
int sl_vip_proc_slots_open(struct sl_vip_proc_child *proc, const struct sl_options *options);
/* Return true if a group can be installed or removed, which the next function does. */
bool sl_vip_proc_slots_are_due(struct sl_vip_proc_child *proc);
void sl_vip_proc_slots_update(struct sl_vip_proc_child *proc);

/* groups.c */
/* Block the group for a while, unless `error` is 0 or more. */
void sl_vip_proc_record_error(const struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g,
                              enum sl_vip_proc_problem problem, int error);
void sl_vip_proc_set_serving(const struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g,
                             bool serves);
/*
 * Remove leftover VIPs and initialize the state files. Return 0, or log the error and return
 * -errno.
 */
int sl_vip_proc_groups_start(struct sl_vip_proc_child *proc);
/*
 * Update the VIPs and state files from the lease deadlines. Unless `may_add` is set, only release
 * groups. Return the number of groups still served.
 */
uint32_t sl_vip_proc_groups_poll(struct sl_vip_proc_child *proc, bool may_add);
union sl_vip_proc_state sl_vip_proc_group_state(const struct sl_vip_proc_child *proc,
                                                const struct sl_vip_proc_group *group);
