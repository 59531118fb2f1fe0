/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The memory that a member shares with its companion, which gets it as standard input. */
#include <pthread.h>

#include "lib/host/crash_notice.h"

/* Change this with the layout, because a statically linked member can meet a newer companion. */
#define SL_NOTICE_LAYOUT 0x534c4e01u

struct sl_notice_shared {
    uint32_t layout;
    uint32_t dscp;
    uint32_t has_started; /* set by the companion */
    /*
     * Number of notices stored so far, which selects the current one. The member writes the other
     * one and then increments this, so it may die at any point.
     */
    uint32_t sequence;
    struct sl_crash_notice notices[2];
    /*
     * A robust mutex that one of the member's threads holds for as long as the node exists. Unlike
     * a pipe, it cannot be closed or inherited. Unlike a pidfd, it also reports an exec, and does
     * not wait until the kernel has freed the member's memory.
     */
    pthread_mutex_t alive;
};
