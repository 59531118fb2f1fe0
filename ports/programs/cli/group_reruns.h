/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Repeats the handler of `starling events --exec` for group events on which it has failed, until it
 * succeeds or the event is outdated.
 *
 * A group's next event outdates the earlier ones, except that group-released still holds after
 * group-moved. The handler then gets both again, so that the newest event is always its last.
 */
#include "ports/management/control/follower.h"
#include "ports/programs/cli/cli.h"

/* In a daemon's first follower, load the group-released events that the previous daemon left. */
void sl_group_reruns_restore(struct sl_follower *follower);

/*
 * Save the group-released events that the handler is running for, or has yet to get, because the
 * daemon may exit before it has finished.
 */
void sl_group_reruns_save_queued(struct sl_follower *follower, const struct sl_cli *cli);

/* Record the result of the handler's first run for an event. Return false if it is no group's. */
bool sl_group_reruns_record(struct sl_follower *follower, const json_t *event, bool has_failed);

/*
 * Repeat the events of the next group that has any, starting at the entry *cursor. Return true if
 * that group needs no further run.
 */
bool sl_group_reruns_run_next(struct sl_follower *follower, uint32_t *cursor,
                              const struct sl_cli *cli, const char *program);
