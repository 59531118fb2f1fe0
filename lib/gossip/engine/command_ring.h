/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Commands on their way from one thread, the submitter, to the engine's, and their results on the
 * way back. Neither thread waits for the other. A command keeps its place until its result was
 * delivered, so a submitter that does not collect results is refused new commands.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/command.h"
#include "lib/api/wake.h"

__BEGIN_DECLS

#define SL_COMMANDS_MAX 128 /* submitted and not yet delivered; a power of two */

struct sl_command_place {
    sl_command_run_fn run;
    sl_command_done_fn done;
    void *context;
    uint64_t token;
    int result;
    uint32_t bytes;
    uint64_t arguments[SL_COMMAND_BYTES_MAX / 8];
};

struct sl_command_ring {
    struct sl_wake *wake;        /* called when a result is there; NULL: the submitter polls */
    struct sl_wake *wake_engine; /* called when a command is there; NULL: the engine polls */
    uint64_t submitted;          /* writer: the submitter */
    uint64_t delivered;          /* the submitter's alone */
    uint64_t finished __attribute__((aligned(SL_CACHE_LINE))); /* writer: the engine's thread */
    struct sl_command_place places[SL_COMMANDS_MAX];
};

/* Submitter. 0; -EAGAIN: the ring is full, and nothing will be run. */
int sl_command_submit(struct sl_command_ring *ring, const struct sl_command *command);

/* Engine's thread: runs the oldest command that waits; false: there is none. */
bool sl_command_run_next(struct sl_command_ring *ring, struct sl_engine *engine, uint64_t now_ns);

/* Submitter: delivers the results that have come. Their functions may submit again. */
void sl_command_deliver(struct sl_command_ring *ring);

/* Submitter, after the engine's thread has ended: commands that wait end with -ESHUTDOWN. */
void sl_command_ring_end(struct sl_command_ring *ring);

__END_DECLS
