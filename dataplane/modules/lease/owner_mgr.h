/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Connects the engine's leases (lib/host/ownership.h) to the host. Lease deadlines go to
 * the fence and the VIP process. Blockers, such as a lost carrier, go to the engine. Runs on the
 * control thread unless noted otherwise.
 */
#include "dataplane/datapath/runtime.h"
#include "dataplane/modules/lease/vip_proc/vip_proc.h"
#include "dataplane/platform/platform.h"
#include "lib/failover/lease/node_owners.h"
#include "ports/management/alarms/alarms.h"
#include "ports/modules/lease/port_prober.h"
#include "ports/modules/lease/responder.h"
#include "ports/os/loop.h"
#include "ports/packet_io/device/address_lock.h"

__BEGIN_DECLS

struct sl_owner_mgr {
    const struct sl_options *options;
    struct sl_options *const *planes; /* the options of each port, with its current address */
    struct sl_platform *platform;     /* of the first port */
    struct sl_runtime *runtime;
    struct sl_alarms *alarms;
    struct sl_address_lock lock;
    struct sl_vip_proc vip_proc;
    bool has_vip_proc_ended;
    struct sl_source source;
    struct sl_failover_voters voters; /* the voter list currently in effect in the engine */
    /* Per group, a bitmask of the reasons why this node cannot own it, as sent to the engine. */
    uint32_t blockers[SL_GROUPS_MAX];
    bool is_regrouping;  /* the engine may already have other groups than `options` */
    uint32_t commands;   /* engine commands submitted but not yet completed */
    uint64_t started_ns; /* the manager's start time, by CLOCK_BOOTTIME */
    int vm_clock;        /* descriptor from sl_vm_clock_open(), or -errno */
    uint64_t vm_generation;
    uint32_t restorations[SL_GROUPS_MAX]; /* VIP restorations already reported */
    struct sl_vip_responder served;
    struct sl_port_prober port_prober;
    struct { /* gratuitous ARP and ND schedule; private to the engine core */
        uint32_t left;
        uint64_t next_ns;
    } announcements[SL_GROUPS_MAX];
};

/*
 * Start the VIP process and set the callbacks in options->failover. A fence left by a previous run
 * is replaced, or removed if no group needs it. Call before any threads or secrets exist, but after
 * forking all other children. Return 0, or log the error and return -errno; -EADDRINUSE means that
 * another node holds the fence or state files.
 */
int sl_owner_mgr_open(struct sl_owner_mgr *mgr, struct sl_options *options);

/* Attach to the runtime and event loop. Call before the workers start. Return 0 or -errno. */
int sl_owner_mgr_start(struct sl_owner_mgr *mgr, struct sl_runtime *runtime, struct sl_loop *loop,
                       struct sl_alarms *alarms);

/* Call after the workers have stopped, even if sl_owner_mgr_open() failed. */
void sl_owner_mgr_close(struct sl_owner_mgr *mgr);

/* ---- Control socket ---- */

/* Implements `owners` in struct sl_lease_access. */
int sl_owner_mgr_list_groups(const struct sl_owner_mgr *mgr,
                             struct sl_node_owner out[SL_GROUPS_MAX]);

/*
 * Like sl_ownership_fill_info(), but a fault of the host also keeps a candidate from being ready.
 */
void sl_owner_mgr_fill_info(const struct sl_owner_mgr *mgr, struct sl_node_info *info);

__END_DECLS
