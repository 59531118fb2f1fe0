/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The state of the mover's process. All times are of CLOCK_BOOTTIME. */
#include <poll.h>
#include <sys/types.h>

#include <linux/capability.h>

#include "dataplane/modules/lease/vip_proc/vip_proc.h"
#include "ports/device/ping.h"
#include "ports/modules/lease/fence/address.h"
#include "ports/modules/lease/fence/fence.h"
#include "ports/os/process.h"

#define SL_VIP_PROC_GROUP_LINKS  (1 + SL_GROUP_UPLINKS)
#define SL_VIP_PROC_GROUP_CHECKS 2 /* one tracked address per family */
#define SL_VIP_PROC_LINKS_MAX    (SL_OWNER_GROUPS_MAX * SL_VIP_PROC_GROUP_LINKS)
#define SL_VIP_PROC_CHECKS_MAX   (SL_OWNER_GROUPS_MAX * SL_VIP_PROC_GROUP_CHECKS)

struct sl_vip_proc_link {
    struct sl_served_link is;
    bool needs_fence, has_fence;
    /* Index of the interface on which this process made the change, or 0. */
    uint32_t added_qdisc_on, enabled_promotion_on;
    enum sl_vip_proc_problem problem;
    int error;
    uint64_t held_ns; /* the problem stands until then, and nothing is tried again */
    uint64_t due_ns;  /* when to look at the link again */
};

/* Groups with equal settings share a check. */
struct sl_vip_proc_check {
    struct sl_endpoint gateway;
    const struct sl_vip_proc_link *link; /* where a link-local gateway is; or NULL */
    uint64_t interval_ns, due_ns;
    uint32_t owed;                   /* answers of the gateway that a standby still waits for */
    uint32_t failures, failures_max; /* in a row */
    bool is_open;                    /* the last ping has no result yet */
    struct sl_ping ping;
};

struct sl_vip_proc_group {
    const struct sl_options_group *options; /* NULL: the mover has nothing to do with it */
    uint32_t link_count, check_count;
    struct sl_vip_proc_link *links[SL_VIP_PROC_GROUP_LINKS]; /* `interface` comes first */
    struct sl_vip_proc_check *checks[SL_VIP_PROC_GROUP_CHECKS];
    bool serves;
    uint64_t openings;      /* as last seen on the board */
    uint32_t announcements; /* since it serves, until the pauses stop growing */
    uint64_t renew_ns, announce_ns;
    /* Only with manage_address = no: */
    uint64_t missed_ns;               /* the addresses must be there by then; 0: they are there */
    uint64_t unassigned_ns;           /* the obstacle NOT_ASSIGNED stands until then */
    uint32_t doublings;               /* of ASSIGN_NS */
    enum sl_vip_proc_problem problem; /* with its address or file */
    int error;
    uint64_t held_ns; /* the problem stands until then */
};

struct sl_vip_proc_child {
    struct sl_vip_proc node;
    const struct sl_options *options;
    struct sl_fence fence;
    int netlink, news, announcer;
    uint64_t now_ns;
    uint64_t next_ns; /* the earliest time at which a part of this turn wants the next */
    struct {
        int listeners[2]; /* for IPv4 and IPv6, if a group has such an address */
        uint32_t group;
        uint64_t opening; /* of `group` when its hosts were asked; 0: they were not */
        uint64_t due_ns;
    } search;
    uint32_t link_count, check_count;
    struct sl_vip_proc_link links[SL_VIP_PROC_LINKS_MAX];
    struct sl_vip_proc_check checks[SL_VIP_PROC_CHECKS_MAX];
    struct sl_vip_proc_group groups[SL_OWNER_GROUPS_MAX];
};

static inline void sl_vip_proc_wake_at(struct sl_vip_proc_child *p, uint64_t at_ns)
{
    if (at_ns < p->next_ns)
        p->next_ns = at_ns;
}

/* vip_proc.c */
void sl_vip_proc_ring(const struct sl_vip_proc *vip_proc);
int sl_vip_proc_refuse_fence(int error); /* logs one line, and returns `error` */
/* Writes the group's addresses in the kernel, IPv4 first, and returns how many. */
uint32_t sl_vip_proc_group_addresses(const struct sl_vip_proc_group *g,
                                     struct sl_link_address out[2]);

/* process.c. deadlines: the fence's map; -1: no group needs the fence. */
void sl_vip_proc_run(const struct sl_vip_proc *node, const struct sl_options *options,
                     int deadlines) __attribute__((noreturn));

/* links.c */
struct sl_vip_proc_link *sl_vip_proc_links_add(struct sl_vip_proc_child *p, const char *name,
                                               bool needs_fence);
/* Puts the fence on all links that exist, and removes what an earlier life has left. 0, or -errno
 * after logging one line. */
int sl_vip_proc_links_start(struct sl_vip_proc_child *p);
void sl_vip_proc_links_take_news(struct sl_vip_proc_child *p);
void sl_vip_proc_links_turn(struct sl_vip_proc_child *p);
/** Undo the changes that @p p made to interface settings. The VIPs must have been removed. */
void sl_vip_proc_links_restore(const struct sl_vip_proc_child *p);

/* checks.c */
struct sl_vip_proc_check *sl_vip_proc_checks_add(struct sl_vip_proc_child *p,
                                                 const struct sl_vip_proc_group *group,
                                                 const struct sl_endpoint *gateway);
/* Writes the descriptors on which replies are awaited, and returns how many. */
uint32_t sl_vip_proc_checks_fds(const struct sl_vip_proc_child *p, struct pollfd *fds);
void sl_vip_proc_checks_turn(struct sl_vip_proc_child *p);
bool sl_vip_proc_check_fails(const struct sl_vip_proc_check *check, bool is_owner);

/* conflicts.c */
int sl_vip_proc_conflicts_open(struct sl_vip_proc_child *p); /* 0 or -errno */
void sl_vip_proc_conflicts_turn(struct sl_vip_proc_child *p);

/* groups.c */
/* Reads the groups, and gives their addresses to the fence. 0, or -errno after logging one line. */
int sl_vip_proc_groups_open(struct sl_vip_proc_child *p);
/* Removes the addresses of an earlier life, and writes the files. Returns like the above. */
int sl_vip_proc_groups_start(struct sl_vip_proc_child *p);
/* Makes addresses and files follow the deadlines. Without `may_add` it only removes addresses.
 * Returns the number of groups that are served. */
uint32_t sl_vip_proc_groups_turn(struct sl_vip_proc_child *p, bool may_add);
union sl_vip_proc_state sl_vip_proc_group_state(const struct sl_vip_proc_child *p,
                                                const struct sl_vip_proc_group *group);
