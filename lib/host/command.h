/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Engine commands: functions that the engine thread runs asynchronously on behalf of another
 * thread. Any sl_command_run_fn can be submitted.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;

#define SL_COMMAND_BYTES_MAX (SL_SEEDS_MAX * sizeof(struct sl_endpoint))

/*
 * A command function, which the engine thread calls between calls to sl_engine_step(). `arguments`
 * is 8-byte aligned. Return 0 or -errno.
 */
typedef int (*sl_command_run_fn)(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                                 uint32_t bytes);

/*
 * Completion callback, run on the submitter's thread. `result` is the command's return value, or
 * -ESHUTDOWN if the engine has stopped.
 */
typedef void (*sl_command_done_fn)(void *context, uint64_t token, int result);

/* sl_engine_leave() as a command, without arguments. */
int sl_command_leave(struct sl_engine *engine, uint64_t now_ns, const void *none, uint32_t bytes);

struct sl_command {
    sl_command_run_fn run;
    const void *arguments;   /* copied on submission */
    uint32_t bytes;          /* size of `arguments`, at most SL_COMMAND_BYTES_MAX */
    sl_command_done_fn done; /* completion callback; may be NULL */
    void *context;           /* must outlive the command */
    uint64_t token;          /* opaque value passed to `done` */
};

__END_DECLS
