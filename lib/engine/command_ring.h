/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Lock-free ring that carries commands from one submitter thread to the engine thread, and their
 * results back. A slot stays in use until its result is delivered, so the submitter must collect
 * results to keep submitting.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/wake.h"
#include "lib/host/command.h"
#include "lib/host/limit_stats.h"

__BEGIN_DECLS

#define SL_COMMANDS_MAX 128 /* maximum commands awaiting result delivery; a power of two */

struct sl_command_slot {
    sl_command_run_fn run;
    sl_command_done_fn done;
    void *context;
    uint64_t token;
    int result;
    uint32_t bytes;
    uint64_t arguments[SL_COMMAND_BYTES_MAX / 8];
};

struct sl_command_ring {
    struct sl_wake *wake;          /* signals a result; NULL if the submitter polls */
    struct sl_wake *wake_engine;   /* signals a command; NULL if the engine polls */
    struct sl_limit_stats *limits; /* counts refusals; may be NULL */
    uint64_t submitted;            /* commands enqueued; written by the submitter */
    uint64_t delivered;            /* results delivered; private to the submitter */
    /* Number of completed commands. The engine writes it, except in sl_command_ring_shutdown(). */
    uint64_t finished __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_command_slot slots[SL_COMMANDS_MAX];
};

/* Enqueue a command. Return 0, or -EAGAIN if the ring is full. Submitter thread only. */
int sl_command_submit(struct sl_command_ring *ring, const struct sl_command *command);

/* Run the oldest queued command, or return false if there is none. Engine thread only. */
bool sl_command_run_next(struct sl_command_ring *ring, struct sl_engine *engine, uint64_t now_ns);

/* Invoke the callbacks of finished commands, which may submit more. Submitter thread only. */
void sl_command_deliver_results(struct sl_command_ring *ring);

/*
 * Fail all queued commands with -ESHUTDOWN. Invoke all outstanding callbacks. The submitter calls
 * this after the engine has stopped.
 */
void sl_command_ring_shutdown(struct sl_command_ring *ring);

__END_DECLS
