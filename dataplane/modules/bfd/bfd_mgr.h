/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Control-thread management of BFD sessions: static sessions from the configuration, and sessions
 * requested by FRR's bfdd (ports/modules/bfd/bfdd.h). The speaker in bfd_speaker.h runs them.
 */
#include <stdint.h>

#include "dataplane/config/options.h"
#include "dataplane/datapath/runtime.h"
#include "dataplane/modules/bfd/bfd_interfaces.h"
#include "lib/modules/bfd/mailbox.h"
#include "lib/modules/bfd/node_bfd.h"
#include "lib/modules/bfd/packet.h"
#include "lib/modules/bfd/restart.h"
#include "lib/modules/bfd/session.h"
#include "ports/management/alarms/alarms.h"
#include "ports/modules/bfd/bfdd.h"

__BEGIN_DECLS

#define SL_BFD_REFUSALS_MAX 64 /* maximum number of rejected bfdd sessions that are tracked */

struct sl_bfd_refusal {
    uint32_t discriminator;
    struct sl_bfd_path path;
    int error; /* from sl_bfd_select_plane() */
};

/*
 * Sessions requested by bfdd that this node's ports cannot serve. bfdd delegates every session to
 * its data plane, so nothing runs these. They raise an alarm until bfdd removes them.
 */
struct sl_bfd_refusals {
    uint32_t count;
    struct sl_bfd_refusal all[SL_BFD_REFUSALS_MAX]; /* the oldest first */
};

/* Raise or clear the alarm. */
void sl_bfd_report_refused_sessions(const struct sl_bfd_refusals *refusals,
                                    const struct sl_options *options, struct sl_alarms *alarms);

struct sl_bfd_mgr {
    const struct sl_options *options;
    struct sl_runtime *runtime;
    struct sl_bfd_mailbox *mailbox; /* NULL without BFD */
    void *mailbox_memory;
    uint32_t capacity;           /* maximum number of sessions */
    struct sl_bfdd_ops bfdd_ops; /* callbacks for the bfdd connection */
    struct sl_bfdd *bfdd;
    struct sl_bfd_refusals refusals; /* sessions of bfdd that the port cannot serve */
    int bfdd_fd;                     /* socket to bfdd until sl_bfd_mgr_serve_bfdd(), or negative */
    struct sl_bfd_auth auth;         /* authentication settings of the static sessions */
    uint32_t discriminators[SL_BFD_ADDRESSES_MAX]; /* discriminators of the static sessions */
    struct sl_bfd_interfaces interfaces;
};

/* starlingd's instance, defined in module.c. */
extern struct sl_bfd_mgr sl_daemon_bfd;

/*
 * Create the mailbox, and connect to bfdd if it is listening. Call before opening the runtime.
 * Return 0, or log the error and return -errno.
 */
int sl_bfd_mgr_open(struct sl_bfd_mgr *mgr, const struct sl_options *options, struct sl_wake *wake);
void sl_bfd_mgr_close(struct sl_bfd_mgr *mgr);

/* Start the static sessions. Return 0, or log the error and return -errno. */
int sl_bfd_mgr_start(struct sl_bfd_mgr *mgr, struct sl_runtime *runtime);

/*
 * Copy the reloadable options to `running`, and apply them and `mgr->auth` to the sessions.
 * Sessions with unchanged peers are not interrupted.
 */
void sl_bfd_mgr_reload(struct sl_bfd_mgr *mgr, struct sl_options_bfd *running,
                       const struct sl_options_bfd *fresh);

/* Start serving bfdd, if configured. Return 0, or log the error and return -errno. */
int sl_bfd_mgr_serve_bfdd(struct sl_bfd_mgr *mgr, struct sl_loop *loop);

/* Discard the session state changes if there is no bfdd to consume them. Call on every wakeup. */
void sl_bfd_mgr_poll(struct sl_bfd_mgr *mgr);

/*
 * Set the static sessions to AdminDown before a graceful shutdown. Leave bfdd's sessions unchanged:
 * the node resumes them if it restarts in time, and otherwise bfdd takes them over.
 */
void sl_bfd_mgr_shut_down_static_sessions(struct sl_bfd_mgr *mgr);

/* Like sl_bfd_save_sessions(), but also set `is_static`. The workers must have stopped. */
uint32_t sl_bfd_mgr_save(const struct sl_bfd_mgr *mgr, struct sl_bfd_saved_session *out);

/* Copy up to `count` sessions and return their number. `*after` is a cursor that starts at 0. */
uint32_t sl_bfd_mgr_list_sessions(const struct sl_bfd_mgr *mgr, uint64_t *after,
                                  struct sl_node_bfd *out, uint32_t count);

/*
 * Read the password if authentication is enabled. On failure, log the error, leave `out` unchanged,
 * and return -errno.
 */
int sl_bfd_password_read(const struct sl_options_bfd *options, struct sl_bfd_auth *out);

__END_DECLS
