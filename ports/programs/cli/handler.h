/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Execution of the program of `starling events --exec`. */
#include "ports/management/control/follower.h"
#include "ports/programs/cli/cli.h"

/* Send a request on a new connection, because the main one may be streaming events. */
int sl_cli_request_separately(const struct sl_cli *cli, const char *request, json_t *arguments,
                              json_t **line);

/*
 * Prepare to run handlers, and make termination signals also kill the handler's process group.
 * Returns the progress record, which holds the last event handled by a previous hook process, if
 * any. While handlers run for events, `on_tick` is called about once per second.
 */
typedef void sl_handler_tick_fn(struct sl_follower *follower, const struct sl_cli *cli);
struct sl_follower *sl_handler_prepare(const struct sl_cli *cli, sl_handler_tick_fn *on_tick);

/*
 * Run the handler for one event and wait for it to exit. It receives the event as a line of JSON on
 * standard input, and the main fields in the environment (see set_handler_environment()). `missed`
 * is the number of events lost before this one.
 *
 * Returns SL_CLI_OK and sets *has_failed if the handler ran. If it could not be started, prints an
 * error and returns an exit code.
 */
int sl_handler_run_event(const struct sl_cli *cli, const char *program, const json_t *event,
                         uint64_t missed, bool *has_failed);

/* Runs the program for the synthetic event "resync", which means that the program's list of
 * members may differ from the node's. Does nothing until the node has joined. Uses its own
 * connection, and returns like sl_handler_run_event(). */
int sl_handler_run_resync(const struct sl_cli *cli, const char *program, bool *has_failed);

/*
 * Run the program for each query that is listed in `names`, across restarts of the daemon. Returns
 * only on an error.
 */
int sl_handler_answer_queries(struct sl_cli *cli, const char *program, const char *names);
