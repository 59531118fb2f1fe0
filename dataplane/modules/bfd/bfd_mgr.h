/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * BFD as the control thread sees it: sessions that the configuration names, and those of FRR's bfdd
 * (ports/modules/bfd/bfdd.h). The engine's core has them (modules/bfd/bfd_speaker.h).
 */
#include <stdint.h>

#include "dataplane/config/options.h"
#include "dataplane/datapath/runtime.h"
#include "dataplane/modules/bfd/bfd_providers.h"
#include "lib/modules/bfd/node_bfd.h"
#include "lib/modules/bfd/packet.h"
#include "lib/modules/bfd/provider.h"
#include "lib/modules/bfd/session.h"
#include "ports/modules/bfd/bfdd.h"
#include "ports/monitor/alarms.h"

__BEGIN_DECLS

#define SL_BFD_REFUSALS_MAX 64 /* further refusals are not counted */

/* Sessions of FRR's bfdd that this node cannot have: bfdd leaves all to its data plane, which has
 * one port. They raise an alarm as long as bfdd wants them. */
struct sl_bfd_refusals {
    uint32_t count;
    struct sl_bfd_config all[SL_BFD_REFUSALS_MAX]; /* the oldest first */
};

/* Raises or clears the alarm. Call it once a second, because an interface may have a new index.
 */
void sl_bfd_refusals_report(const struct sl_bfd_refusals *refusals,
                            const struct sl_options *options, struct sl_alarms *alarms);

struct sl_bfd_mgr {
    const struct sl_options *options;
    struct sl_runtime *runtime;
    struct sl_bfd_providers judges;
    struct sl_bfd_provider judge; /* the judge that bfdd uses */
    struct sl_bfdd *bfdd;
    struct sl_bfd_refusals refusals; /* sessions of bfdd that the port cannot serve */
    int dialled;                     /* connection to bfdd until `bfdd` is there; negative: none */
    struct sl_bfd_auth auth;         /* authentication with the configuration's neighbors */
    uint32_t own[SL_PREFIXES_MAX];   /* discriminators of the configuration's neighbors */
};

/* The one of starlingd (module.c). */
extern struct sl_bfd_mgr sl_daemon_bfd;

/* Connects to bfdd, if it listens. Before the runtime opens, which gets `judges.packets` and
 * `judges.capacity`. 0, or -errno after logging one line.
 */
int sl_bfd_mgr_open(struct sl_bfd_mgr *k, const struct sl_options *options, struct sl_wake *wake);
void sl_bfd_mgr_close(struct sl_bfd_mgr *k);

/* Begins the sessions of the configuration. 0, or -errno after logging one line. */
int sl_bfd_mgr_start(struct sl_bfd_mgr *k, struct sl_runtime *runtime);

/* Takes over a new configuration, except for bfdd's socket. running: the [bfd] part of `options`.
 * Call it only if `judges.packets` is set. 0, or -errno after logging one line: the former password
 * stays. */
int sl_bfd_mgr_reload(struct sl_bfd_mgr *k, struct sl_options_bfd *running,
                      const struct sl_options_bfd *fresh);

/* Connects to bfdd, if the configuration names one. 0, or -errno after
 * logging one line. */
int sl_bfd_mgr_serve(struct sl_bfd_mgr *k, struct sl_loop *loop);

/* Call it for news, and once a second. */
void sl_bfd_mgr_poll(struct sl_bfd_mgr *k);

/* Sets the configured sessions to AdminDown before an orderly end, which notifies their neighbors.
 * Sessions of bfdd get no notice: a node that restarts in time resumes them, and otherwise bfdd
 * takes them over. */
void sl_bfd_mgr_leave(struct sl_bfd_mgr *k);

/* Copies up to `count` sessions; *after: 0, and then what the last call left there. Returns how
 * many. */
uint32_t sl_bfd_mgr_list(const struct sl_bfd_mgr *k, uint64_t *after, struct sl_node_bfd *out,
                         uint32_t count);

/* Names the key that authenticates BFD packets between this node and its configured neighbors. */
#define SL_BFD_PASSWORD_KEY "bfd.password_file"

/* The opener's job (ports/os/broker.h) for SL_BFD_PASSWORD_KEY. arguments: those of starlingd. */
int sl_bfd_password_open(const char *key, const void *arguments);

/* Reads the password's file, if there is to be authentication. 0, or -errno after logging one line
 * that says what to do; `out` is then as before. */
int sl_bfd_password_read(const struct sl_options_bfd *options, struct sl_bfd_auth *out);

__END_DECLS
