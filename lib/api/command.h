/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A command: a function that the engine's thread runs for another thread, which does not wait, but
 * gets the result later. To add one, write its function.
 */
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

#define SL_COMMAND_BYTES_MAX (SL_SEEDS_MAX * sizeof(struct sl_endpoint))

/* Runs in the engine's thread, between two steps. The arguments are aligned to 8. Returns 0 or
 * -errno. */
typedef int (*sl_command_run_fn)(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                                 uint32_t bytes);

/* Runs in the submitter's thread, later. result: what `run` returned; -ESHUTDOWN: the engine has
 * ended. */
typedef void (*sl_command_done_fn)(void *context, uint64_t token, int result);

/* sl_engine_leave() as a command, without arguments. */
int sl_command_leave(struct sl_engine *engine, uint64_t now_ns, const void *none, uint32_t bytes);

struct sl_command {
    sl_command_run_fn run;
    const void *arguments;   /* copied */
    uint32_t bytes;          /* SL_COMMAND_BYTES_MAX at most */
    sl_command_done_fn done; /* NULL: the result is not needed */
    void *context;           /* must outlive the command */
    uint64_t token;          /* chosen by the submitter, to recognise the result */
};

__END_DECLS
