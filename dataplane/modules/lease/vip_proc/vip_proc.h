/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The VIP process (starling-vip), a privileged child that applies the node's leases to the host.
 * It attaches the fence, adds, removes, and announces VIPs, writes state files, and pings tracked
 * addresses. The daemon forks it before entering the sandbox.
 *
 * The daemon supplies only lease deadlines, requests for address probes, and the time at which a
 * reloaded group takes effect. The process has its own copy of the configuration, which the loader
 * renews, so a compromised daemon cannot add other addresses or keep a VIP for
 * much longer than one lease after it exits. The process never parses gossip packets. If the daemon
 * hangs or is killed, it removes each VIP at its deadline.
 */
#include "dataplane/modules/lease/groups.h"
#include "lib/base/macros.h"
#include "lib/failover/lease/address_probe.h"
#include "ports/os/mailbox.h"

__BEGIN_DECLS

#define SL_VIP_PROC_TICK_NS SL_SECOND_NS /* maximum interval between heartbeats */

/*
 * Problems in order of increasing priority. All after SL_VIP_PROC_FENCE_NOT_FIRST set the
 * SL_GROUP_BLOCKER_NO_FENCE blocker.
 */
enum sl_vip_proc_problem {
    SL_VIP_PROC_OK,
    SL_VIP_PROC_FENCE_NOT_FIRST, /* another packet filter runs before the fence */
    SL_VIP_PROC_FENCE_LOST,
    SL_VIP_PROC_FENCE_REFUSED,
    SL_VIP_PROC_NOT_ETHERNET,
    SL_VIP_PROC_ADDRESS_REFUSED,
    SL_VIP_PROC_IPV6_DISABLED,
    SL_VIP_PROC_FILE_REFUSED,
    SL_VIP_PROC_INSTALL_FAILED,
    SL_VIP_PROC_GROUP_UNKNOWN, /* the loader's latest post does not have it */
};

/* All that the process knows about a group. */
struct sl_vip_spec {
    uint64_t fingerprint; /* of `host` and `quorum`, or 0 if the group does not need the process */
    struct sl_options_group host;
    uint32_t quorum;
    char name[SL_NAME_BYTES_MAX + 1]; /* for the log */
};

/* The groups of the latest reload, in any order. */
struct sl_vip_post {
    struct sl_vip_spec all[SL_GROUPS_MAX];
};

union sl_vip_proc_state {
    uint64_t word; /* all fields as one value, for atomic access */
    struct {
        uint32_t blockers; /* bitmask of reasons why this node should not own the group */
        uint16_t error;    /* the problem's errno, or 0 */
        uint8_t problem;   /* enum sl_vip_proc_problem */
        uint8_t link;      /* affected link, as in sl_group_link_name() */
    };
};

/* A request to probe a group's addresses is a serial number, which may have this flag. */
#define SL_VIP_PROC_FIRST_PROBE (1u << 31)

/* Memory shared between the daemon and the VIP process. */
struct sl_vip_proc_mailbox {
    /* Written by the VIP process. */
    uint64_t alive_ns; /* heartbeat, by CLOCK_MONOTONIC */
    union sl_vip_proc_state groups[SL_GROUPS_MAX];
    uint64_t installed[SL_GROUPS_MAX]; /* fingerprints; each publishes the group's state */
    /*
     * Per group, the value of `acquisitions` for which the VIPs and state file are in place, or 0.
     */
    uint64_t confirmed[SL_GROUPS_MAX];
    /* Per group, the latest probe request that was completed. It publishes `answers`. */
    uint32_t completed_probes[SL_GROUPS_MAX];
    struct sl_address_answer answers[SL_GROUPS_MAX];
    uint32_t restorations[SL_GROUPS_MAX]; /* times that a removed VIP was restored */
    /*
     * Per group, true if a track_ip address has missed enough pings for an owner to give up the
     * VIP.
     */
    bool lacks_gateway[SL_GROUPS_MAX];
    /* Written by the daemon. */
    uint64_t is_ending;                   /* nonzero once the daemon is shutting down gracefully */
    uint64_t wanted[SL_GROUPS_MAX];       /* fingerprints */
    uint64_t wish_count;                  /* rises after each change of `wanted` */
    uint64_t acquisitions[SL_GROUPS_MAX]; /* times that each lease was acquired */
    uint32_t probe_requests[SL_GROUPS_MAX];
    bool keeps_quiet[SL_GROUPS_MAX]; /* see sl_ownership_should_keep_quiet() */
};

struct sl_vip_proc {
    /* Socket for wakeups and exit detection in both directions, or -1 if there is no process. */
    int socket;
    /*
     * Lease deadline of each group, by CLOCK_BOOTTIME. Written by the engine thread; read by the
     * fence, the VIP process, and the workers.
     */
    uint64_t *until_ns;
    struct sl_vip_proc_mailbox *mailbox;
    const struct sl_mailbox *posts; /* from the loader; only the VIP process can read it */
    bool has_fence;
};

/* Return true if this node is a candidate for the group. */
bool sl_vip_proc_is_candidate(const struct sl_options *options, uint32_t group);

/* Return true if any group needs the VIP process on this node. */
bool sl_vip_proc_is_needed(const struct sl_options *options);

void sl_vip_spec_init(struct sl_vip_spec *spec, const struct sl_options *options, uint32_t group);

/* Return 0, or -errno with a message if the host already has a VIP that the process would add. */
int sl_vip_spec_check_addresses(const struct sl_vip_spec *spec, int netlink,
                                char errbuf[SL_OPTIONS_ERRBUF_SIZE]);

/* Return 0, or -errno with a message if the state file cannot be written. Changes nothing. */
int sl_vip_spec_check_state_file(const struct sl_vip_spec *spec,
                                 char errbuf[SL_OPTIONS_ERRBUF_SIZE]);

/* Ask for these groups, from the engine thread. Those that change must have no lease. */
void sl_vip_proc_request_groups(const struct sl_vip_proc *vip_proc,
                                const uint64_t fingerprints[SL_GROUPS_MAX]);

/* Return true if the group needs the process. Any thread. */
bool sl_vip_proc_manages_group(const struct sl_vip_proc *vip_proc, uint32_t group);

/* Return the blockers that the process reports, or NO_FENCE until it has installed the group. */
uint32_t sl_vip_proc_read_blockers(const struct sl_vip_proc *vip_proc, uint32_t group);

/* Return the longest time from the last reply of a tracked address until an owner is told. */
uint64_t sl_vip_proc_tracking_delay_ns(const struct sl_options_group *group);

/* Return true if any group needs the fence. */
bool sl_vip_proc_needs_fence(const struct sl_options *options);

/* Return the mark that identifies this node's fence across restarts. */
uint32_t sl_vip_proc_fence_mark(const struct sl_options *options);

/*
 * Set a group's lease deadline from the engine thread. The process is woken only if the lease is
 * new or shortened. Return true if the lease is newly acquired.
 */
bool sl_vip_proc_set_deadline(const struct sl_vip_proc *vip_proc, uint32_t group,
                              uint64_t until_ns);

/** Return true if the group's addresses and file are in place for its current lease. */
bool sl_vip_proc_is_acquisition_confirmed(const struct sl_vip_proc *vip_proc, uint32_t group);

/* Return the prober for groups whose VIPs are on kernel interfaces. */
struct sl_address_prober sl_vip_proc_prober(struct sl_vip_proc *vip_proc);

/* Discard pending wakeups. Return false if the other process has exited. */
bool sl_vip_proc_drain_wakeups(const struct sl_vip_proc *vip_proc);

/*
 * Expire all leases, and wait for the VIP process to clean up and exit. Give up if it is silent for
 * 2 s. Do nothing if there is no such process.
 */
void sl_vip_proc_stop(struct sl_vip_proc *vip_proc);

__END_DECLS
