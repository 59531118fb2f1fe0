/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keeps on disk what this node needs to know of itself at its next start, and gives
 * it back to the engine before the node joins. The file is in the service's state directory, which
 * systemd names in STATE_DIRECTORY, or else beside the key file. Control thread; the file is
 * written in a thread of its own.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "dataplane/config/options.h"
#include "lib/api/command.h"
#include "lib/api/ip_address.h"
#include "lib/api/limits.h"
#include "lib/api/node_access.h"
#include "lib/api/service.h"
#include "ports/monitor/alarms.h"
#include "ports/os/disk_thread.h"

__BEGIN_DECLS

/*
 * What a node keeps for its next start, as text: what an operator announced by `starling health`,
 * and addresses of members, by which the node finds its cluster again.
 *
 *     service maintenance 600 1797570824    for 600 seconds, until then (seconds since 1970)
 *     member 192.0.2.1:7947
 *     members none                          in place of the members, if all of them have left
 *     left                                  likewise, after `starling leave`
 */
struct sl_self_kept {
    uint32_t service; /* enum sl_service */
    uint64_t for_s;   /* the announced time; 0: without an end */
    uint64_t until_s; /* its end, in seconds since 1970 */
    bool had_peers, has_left;
    uint32_t member_count;
    struct sl_endpoint members[SL_FORMER_MAX];
};

#define SL_SELF_TEXT_BYTES (64 + SL_FORMER_MAX * 64)

struct sl_self_saver {
    const struct sl_node_access *node;
    struct sl_alarms *alarms;
    char path[PATH_MAX];
    int fd;                             /* or -errno */
    int error;                          /* error of the last write */
    struct sl_self_kept kept, saved;    /* what is to be in the file, and what is in it */
    bool has_forgotten;                 /* no members are saved any more */
    bool has_v4, has_v6;                /* this node's addresses */
    uint64_t member_ids[SL_FORMER_MAX]; /* 0: known from the last life only */
    uint64_t due_ns;                    /* before this time, only announcements are saved */
    struct sl_disk_thread disk;
    struct sl_self_kept writing;     /* what `disk` writes */
    bool is_behind;                  /* `kept` has changed since that write began */
    struct sl_announcement *waiting; /* announcements whose callers wait for the file */
};

/* Reads the file, and has the engine announce what is still in force. All arguments must outlive
 * the saver. wake: called when sl_self_saver_finish() has work. 0 or -errno. */
int sl_self_saver_open(struct sl_self_saver *saver, const struct sl_options *options,
                       const struct sl_node_access *node, struct sl_alarms *alarms,
                       struct sl_wake *wake);

/* Announces a service, keeps it for the next start, and then calls `done` with a result of
 * sl_service_announce(). If it cannot be kept, or the disk is late, that is an alarm. 0; -EAGAIN:
 * too many commands wait; -ENOMEM. */
int sl_self_saver_announce(struct sl_self_saver *saver, const struct sl_service_command *command,
                           sl_command_done_fn done, void *context);

/* Call it once a second. It saves members' addresses if better ones are known, and what could not
 * be saved before. */
void sl_self_saver_poll(struct sl_self_saver *saver);

/** Erase the saved members and save no others, so that the next start joins only through seeds. */
void sl_self_saver_forget_members(struct sl_self_saver *saver);

/* Takes the result of a write, and answers those who wait for it. Call it after each wake, and
 * several times a second. */
void sl_self_saver_finish(struct sl_self_saver *saver);

/* Waits until all is written. */
void sl_self_saver_close(struct sl_self_saver *saver);

__END_DECLS
