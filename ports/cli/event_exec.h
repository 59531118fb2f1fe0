/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Runs a program for an event: `starling events --exec PROGRAM`. The program reads the event as a
 * line of JSON on its standard input, as `starling --json events` shows it. Its environment has the
 * parts that scripts need: STARLING_EVENT (the type), STARLING_NAME, STARLING_STATUS,
 * STARLING_ADDRESS, STARLING_UP (yes or no: may traffic go to the member now), and STARLING_MISSED,
 * how many events before this one were lost. What does not apply is empty. A `starling` that it
 * calls asks the same node.
 */
#include "ports/cli/cli.h"
#include "ports/control/follower.h"

#define SL_EVENT_EXEC_SECONDS 10 /* the program is killed after this time */

/* Call it before the first event. A signal that ends this process then also kills the program and
 * its children. Returns the position that the previous follower reached, if there was one. */
struct sl_follower *sl_event_exec_prepare(const struct sl_cli *cli);

/* Waits until the program has ended. A program that fails is reported.
 * Sets *has_failed if the program ran. SL_CLI_OK, or an exit code after printing why the program
 * cannot be started. */
int sl_event_exec(const struct sl_cli *cli, const char *program, const json_t *event,
                  uint64_t missed, bool *has_failed);

/* Runs the program for the synthetic event "compare", which means that the program's list of
 * members may differ from the node's. Does nothing until the node has joined. Uses its own
 * connection, and returns like sl_event_exec(). */
int sl_event_exec_compare(const struct sl_cli *cli, const char *program, bool *has_failed);
