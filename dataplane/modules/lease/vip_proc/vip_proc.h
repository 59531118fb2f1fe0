/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The mover: a small process that makes the machine follow the node's leases. It puts the fence on
 * the interfaces, adds and removes the groups' addresses, announces them, writes the groups' files,
 * and pings their tracked addresses. The node forks it before it enters the sandbox.
 *
 * The node can only write deadlines. What they stand for is in the mover's own copy of the
 * configuration, so a node that was taken over moves no other address, and keeps none for longer
 * than a promise after its end. The mover reads no frame. If the node hangs or is killed, the mover
 * removes each address at its deadline.
 */
#include "dataplane/config/options.h"
#include "lib/api/macros.h"

__BEGIN_DECLS

#define SL_VIP_PROC_TICK_NS   SL_SECOND_NS  /* longest time between two signs of life */
#define SL_VIP_PROC_SEARCH_NS 4000000000ull /* between two searches for other hosts */

/* Why a group has the obstacle SL_OWNER_NO_FENCE; only BEHIND is no obstacle. */
enum sl_vip_proc_problem {
    SL_VIP_PROC_FINE,
    SL_VIP_PROC_BEHIND, /* another program runs before the fence */
    SL_VIP_PROC_FENCE_LOST,
    SL_VIP_PROC_FENCE_REFUSED,
    SL_VIP_PROC_NOT_ETHERNET,
    SL_VIP_PROC_ADDRESS_REFUSED,
    SL_VIP_PROC_FILE_REFUSED,
};

union sl_vip_proc_state {
    uint64_t word; /* for atomic access */
    struct {
        uint32_t obstacles; /* as in struct sl_owner_group */
        uint16_t error;     /* the problem's errno, or 0 */
        uint8_t problem;    /* enum sl_vip_proc_problem */
        uint8_t link;       /* where the problem is: 0 is `interface`, 1 the first uplink */
    };
};

/* Memory that both processes share. */
struct sl_vip_proc_mailbox {
    /* The mover writes these. */
    uint64_t alive_ns; /* CLOCK_MONOTONIC */
    union sl_vip_proc_state groups[SL_OWNER_GROUPS_MAX];
    uint64_t confirmed[SL_OWNER_GROUPS_MAX];    /* the value of `openings` that is set up, or 0 */
    uint64_t conflicts[SL_OWNER_GROUPS_MAX];    /* MAC address of another host that answers, or 0 */
    uint32_t restorations[SL_OWNER_GROUPS_MAX]; /* times that a lost address was put back */
    bool lacks_gateway[SL_OWNER_GROUPS_MAX];    /* by the rule for an owner, also at a standby */
    /* The node writes these. */
    uint64_t is_ending;                     /* the node ends on purpose */
    uint64_t openings[SL_OWNER_GROUPS_MAX]; /* times that each group has opened */
};

struct sl_vip_proc {
    /* Each side sends a byte to wake the other, and learns of the other's end. -1: no process. */
    int socket;
    /* The end of each group's lease, by CLOCK_BOOTTIME. The engine's thread writes; the
     * kernel, the mover and workers read. */
    uint64_t *until_ns;
    struct sl_vip_proc_mailbox *mailbox;
};

bool sl_vip_proc_names_candidate(const struct sl_owner_group *group, const char *name);

/* Whether this node is one of the group's candidates. Only then does it act on the group. */
bool sl_vip_proc_is_candidate(const struct sl_options *options, uint32_t group);

/* Whether the group needs the mover. */
bool sl_vip_proc_has_group(const struct sl_options *options, uint32_t group);

/* Whether any group needs the fence. */
bool sl_vip_proc_has_fence(const struct sl_options *options);

/* The mark that this node's fence has in each life. */
uint32_t sl_vip_proc_mark(const struct sl_options *options);

/* Sets a group's deadline. It makes a system call only if the group opens or closes. Engine's
 * thread. Returns true if the group was closed, and is open now. */
bool sl_vip_proc_set_deadline(const struct sl_vip_proc *vip_proc, uint32_t group,
                              uint64_t until_ns);

/** Return true if the group's addresses and file are in place for its current lease. */
bool sl_vip_proc_is_confirmed(const struct sl_vip_proc *vip_proc, uint32_t group);

/* Reads what has woken the node. Returns false if the process has ended. */
bool sl_vip_proc_take_news(const struct sl_vip_proc *vip_proc);

/* Closes all groups, and waits until the process has removed their addresses and the fence. */
void sl_vip_proc_stop(struct sl_vip_proc *vip_proc);

__END_DECLS
