/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Memory that the node's hook shares with the process that follows events for it
 * (dataplane/daemon/hook.h, ports/cli/events.c). It outlives a follower, so that the next one
 * continues where the last one ended. Fields that are read concurrently use __atomic builtins. */
#include <stdint.h>

#define SL_FOLLOWER_VARIABLE "STARLING_FOLLOWER" /* environment variable with its descriptor */

struct sl_follower {
    /* Each follower passes these on to the next: */
    uint64_t last; /* sequence number of the last finished event; the node reads it, too */
    uint32_t life; /* the life of the node that numbered it (PROTOCOL.md); 0: none */
    /* The follower writes these, the hook and the node read them: */
    int32_t pid;       /* the follower's own */
    int32_t group;     /* process group of the program; 0: none runs; the hook clears it, too */
    int32_t error;     /* why the program could not be started: an errno value */
    uint32_t failures; /* with --up-set: how many runs of the program have failed in a row */
    uint32_t is_gone;  /* 1: the hook's last follower has ended, and no other is connected yet */
};
