/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Shared memory between the daemon's event hook and the follower, the process that reads events for
 * it (dataplane/daemon/hook.h, ports/programs/cli/commands/events.c). A restarted follower uses it
 * to resume where its predecessor stopped. Fields that are read concurrently use __atomic builtins.
 */
#include <limits.h>
#include <stdint.h>

#include "lib/starling/group.h"
#include "lib/starling/sizes.h"

/* Environment variable that holds the descriptor number of the shared memory. */
#define SL_FOLLOWER_VARIABLE "STARLING_FOLLOWER"

/* Space for a group's event as JSON, even if every character of its names is escaped. */
#define SL_FOLLOWER_EVENT_BYTES 1024

/* The events of one group for which the handler must run again. Each is JSON text, or empty. */
struct sl_group_reruns {
    char group[SL_NAME_BYTES_MAX + 1];      /* empty if the entry is free */
    char released[SL_FOLLOWER_EVENT_BYTES]; /* a group-released event */
    char owner[SL_FOLLOWER_EVENT_BYTES];    /* a later group-acquired or group-moved event */
    /* A group-released event whose first run has not finished. It is only saved, not repeated. */
    char queued[SL_FOLLOWER_EVENT_BYTES];
    uint64_t queued_sequence;
};

struct sl_follower {
    /* Resume position, preserved across follower restarts: */
    uint64_t last;        /* sequence number of the last handled event; also read by the node */
    uint32_t instance_id; /* daemon instance that assigned the sequence number, or 0 */
    /* Written by the follower, and read by the hook and the node: */
    int32_t pid;
    int32_t group;     /* process group of the running handler, or 0; also cleared by the hook */
    int32_t error;     /* errno if the handler failed to start */
    uint32_t failures; /* consecutive failures of runs that will be repeated */
    uint32_t is_gone;  /* nonzero from the exit of one follower until the next connects */
    uint32_t failed_groups;   /* entries of `reruns` that have an event to repeat */
    uint32_t failed_releases; /* those of them that have a group-released event */
    /* Used only by the follower, and preserved across its restarts: */
    struct sl_group_reruns reruns[SL_GROUPS_MAX];
    uint64_t last_scanned; /* sequence number up to which `queued` events have been looked for */
    /* Written by the hook: where group-released events outlast the daemon, or empty if nowhere. */
    char released_path[PATH_MAX];
};
