/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Persists this node's service state (serving, draining, or maintenance) and some member addresses,
 * and restores them before the node joins. The file is in the state directory. Runs on the control
 * thread; a background thread does the writes.
 */
#include <stddef.h>
#include <stdint.h>

#include "dataplane/config/options.h"
#include "lib/host/command.h"
#include "lib/host/expiry_span.h"
#include "lib/host/limits.h"
#include "lib/host/node_access.h"
#include "lib/host/service.h"
#include "ports/management/alarms/alarms.h"
#include "ports/os/files/disk_thread.h"

__BEGIN_DECLS

/* A drain or a maintenance window. */
struct sl_saved_period {
    bool is_set;
    uint64_t for_s;   /* duration, or 0 if indefinite */
    uint64_t until_s; /* Unix time at which it ends */
};

/*
 * Persistent state: the service state set by the operator, and member addresses for rejoining the
 * cluster. The file contains these kinds of lines:
 *
 *   service draining                      continues beneath a maintenance window that follows
 *   service maintenance 600 1797570824    duration in seconds, and end as Unix time
 *   spared 1797570000 1797570599          expiry times of the certificates that stay in service
 *   member 192.0.2.1:7947
 *   members none                          all saved members have left
 *   left                                  this node left with `starling leave`
 */
struct sl_self_state {
    struct sl_saved_period drain, window;
    struct sl_expiry_span spared;
    bool had_peers, has_left;
    uint32_t member_count;
    struct sl_endpoint members[SL_FORMER_PEERS_MAX];
};

#define SL_SELF_TEXT_BYTES (224 + SL_FORMER_PEERS_MAX * 64)

struct sl_self_saver {
    const struct sl_node_access *node;
    struct sl_alarms *alarms;
    char path[PATH_MAX];
    int fd;                              /* the open state file, or -errno if opening it failed */
    int error;                           /* error of the last write */
    struct sl_self_state current, saved; /* in-memory state; state on disk */
    bool members_erased;                 /* sl_self_saver_forget_members() was called */
    bool has_v4, has_v6;                 /* address families that this node has */
    /*
     * Member ID for each entry of current.members, or 0 if the address was restored from the file.
     */
    uint64_t member_ids[SL_FORMER_PEERS_MAX];
    bool has_member_left[SL_FORMER_PEERS_MAX]; /* as of the last time that it was in the view */
    uint64_t due_ns; /* member refreshes and write retries are postponed until this time */
    struct sl_disk_thread disk;
    struct sl_self_state writing;    /* snapshot that the disk thread is writing */
    bool is_dirty;                   /* `current` has changed since the write in progress began */
    struct sl_announcement *waiting; /* service state changes waiting for the disk write */
};

/*
 * Read the file and restore its unexpired state to the engine. All arguments must outlive the
 * saver. `wake` is signaled when sl_self_saver_collect_write_result() has work. Return 0 or -errno.
 */
int sl_self_saver_open(struct sl_self_saver *saver, const struct sl_options *options,
                       const struct sl_node_access *node, struct sl_alarms *alarms,
                       struct sl_wake *wake);

/*
 * Announce and persist a service state, then call `done` with the result of sl_service_announce().
 * A failed or slow write raises an alarm. Return 0, -EAGAIN if the command ring is full, or
 * -ENOMEM.
 */
int sl_self_saver_announce_service_state(struct sl_self_saver *saver,
                                         const struct sl_service_command *command,
                                         sl_command_done_fn done, void *context);

/* Refresh the saved member addresses and retry failed writes. Call once per second. */
void sl_self_saver_poll(struct sl_self_saver *saver);

/* Save sl_certificate_status::spared, if it has changed. */
void sl_self_saver_set_spared(struct sl_self_saver *saver, struct sl_expiry_span spared);

/** Erase the saved members and save no others, so that the next start joins only through seeds. */
void sl_self_saver_forget_members(struct sl_self_saver *saver);

/*
 * Collect the result of a write and complete the announcements waiting for it. Call after each
 * wakeup, and several times per second.
 */
void sl_self_saver_collect_write_result(struct sl_self_saver *saver);

/* Flush pending writes and close the file. */
void sl_self_saver_close(struct sl_self_saver *saver);

__END_DECLS
