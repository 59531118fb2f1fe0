/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Connects the engine's leases (lib/modules/lease/ownership.h) with the machine: deadlines go to
 * the fence and the mover, and the mover's obstacles go to the engine. Control thread, unless a
 * field says otherwise. */
#include "dataplane/datapath/runtime.h"
#include "dataplane/modules/lease/vip_proc/vip_proc.h"
#include "lib/modules/lease/node_owners.h"
#include "ports/device/address_lock.h"
#include "ports/modules/lease/served.h"
#include "ports/monitor/alarms.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

struct sl_owner_mgr {
    const struct sl_options *options;
    struct sl_runtime *runtime;
    struct sl_alarms *alarms;
    struct sl_address_lock lock;
    struct sl_vip_proc vip_proc;
    bool has_vip_proc_ended;
    struct sl_source source;
    struct sl_owner_voters witnesses;        /* the list that the engine uses */
    uint32_t obstacles[SL_OWNER_GROUPS_MAX]; /* as the engine has them */
    uint32_t commands;                       /* commands that the engine has not taken yet */
    uint64_t started_ns;                     /* CLOCK_BOOTTIME */
    int vm_clock;                            /* platform/machine.h; or -errno */
    uint64_t vm_generation;
    struct sl_options *const *planes;           /* each plane's options; NULL: there is one plane */
    uint64_t doubted_ns[SL_OWNER_GROUPS_MAX];   /* until then a standby counts its plane as down */
    uint64_t trusted_ns[SL_OWNER_GROUPS_MAX];   /* until then an owner ignores a failed plane */
    uint32_t restorations[SL_OWNER_GROUPS_MAX]; /* those on the board that have had their event */
    struct sl_served served;
    struct { /* the engine's core */
        uint32_t left;
        uint64_t next_ns;
    } announcements[SL_OWNER_GROUPS_MAX];
};

/* Closes the fence of an earlier life, or removes it if no group needs it, starts the mover, and
 * completes options->ownership. Call it before the process has threads or secrets, and after it has
 * forked its other children. 0, or -errno after logging one line; -EADDRINUSE: another node has the
 * fence or the files. */
int sl_owner_mgr_open(struct sl_owner_mgr *mgr, struct sl_options *options);

/* Call it before the workers start. 0 or -errno. */
int sl_owner_mgr_serve(struct sl_owner_mgr *mgr, struct sl_runtime *runtime, struct sl_loop *loop,
                       struct sl_alarms *alarms);

/* Call it after the workers have stopped, also if opening has failed. */
void sl_owner_mgr_close(struct sl_owner_mgr *mgr);

/* ---- what the node shows of its groups, and what is wrong with them ---- */

/* These two are the functions `owners` and `move` of struct sl_lease_access. */
int sl_owner_report_list(const struct sl_owner_mgr *mgr,
                         struct sl_node_owner out[SL_OWNER_GROUPS_MAX]);
int sl_owner_report_move(const struct sl_owner_mgr *mgr, const struct sl_node_move *move,
                         sl_command_done_fn done, void *done_context);

/* Sets `waits_for` and `needed_for`. */
void sl_owner_report_duties(const struct sl_owner_mgr *mgr, struct sl_node_info *info);

__END_DECLS
