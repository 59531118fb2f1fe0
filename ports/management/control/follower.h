/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Shared memory between the daemon's event hook and the follower, the process that reads events for
 * it (dataplane/daemon/hook.h, ports/programs/cli/commands/events.c). A restarted follower uses it
 * to resume where its predecessor stopped. Fields that are read concurrently use __atomic builtins.
 */
#include <stdint.h>

/* Environment variable that holds the descriptor number of the shared memory. */
#define SL_FOLLOWER_VARIABLE "STARLING_FOLLOWER"

struct sl_follower {
    /* Resume position, preserved across follower restarts: */
    uint64_t last;        /* sequence number of the last handled event; also read by the node */
    uint32_t instance_id; /* daemon instance that assigned the sequence number, or 0 */
    /* Written by the follower, and read by the hook and the node: */
    int32_t pid;
    int32_t group;     /* process group of the running handler, or 0; also cleared by the hook */
    int32_t error;     /* errno if the handler failed to start */
    uint32_t failures; /* consecutive handler failures, with --up-set */
    uint32_t is_gone;  /* nonzero from the exit of one follower until the next connects */
};
