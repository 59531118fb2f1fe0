/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What hosts of our own use of ownership, besides the types of lib/starling/owner.h. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"
#include "lib/starling/owner.h"

__BEGIN_DECLS

struct sl_engine;

/* ---- configuration: `ownership` of struct sl_config ---- */

/* The promise with which an owner survives a pause of max_pause_ns: 300 ms for the profile fast,
 * 1 s for lan, 4 s for wan. */
uint64_t sl_ownership_usual_lease_duration_ns(uint64_t max_pause_ns);

/* Checks all but the functions; sl_config_check() calls it. 0; -EINVAL, and a sentence in `errbuf`.
 */
int sl_ownership_check(const struct sl_ownership_config *config, uint32_t frame_bytes, char *errbuf,
                       size_t why_bytes);

/** Return true if the host has set up the group, such as its address, for the current lease. */
typedef bool (*sl_owner_confirm_fn)(void *context, uint32_t group);

/**
 * Make the drains of other candidates wait until this host confirms each group that it acquires.
 *
 * @param engine
 *   An engine with `ownership` that no other thread is running.
 * @param is_confirmed
 *   Called on the engine's thread with the `context` of `ownership`. It must not block.
 */
void sl_ownership_require_confirmation(struct sl_engine *engine, sl_owner_confirm_fn is_confirmed);

/* ---- commands (command.h); each returns -ENOTSUP if the node has no `ownership` ---- */

struct sl_owner_blocker {
    uint32_t group;      /* or SL_OWNER_ALL_GROUPS */
    uint32_t why;     /* SL_OWNER_NO_CARRIER to SL_OWNER_NO_FENCE */
    uint32_t is_present; /* 0: the obstacle is gone */
};

/* Does sl_owner_set_blocker(), with a struct sl_owner_blocker. A leave, draining and maintenance
 * are obstacles by themselves. */
int sl_ownership_set_blocker(struct sl_engine *engine, uint64_t now_ns, const void *obstacle,
                             uint32_t bytes);

struct sl_owner_move {
    uint32_t group;
    char to[SL_NAME_BYTES_MAX + 1];
};

/* Invites a candidate to take a group over. The owner serves on until that candidate has answered
 * that it is eligible. Takes a struct sl_owner_move. 0: begun, and the report shows the result;
 * -EALREADY: `to` has the group; -EINVAL: no such group; -ENOENT: `to` is no candidate;
 * -EHOSTUNREACH: `to` is not alive; -EPERM: this node is neither candidate nor witness. */
int sl_ownership_move(struct sl_engine *engine, uint64_t now_ns, const void *move, uint32_t bytes);

/* Does sl_owner_set_voters(), with a struct sl_owner_voters. 0 also for the list in use. */
int sl_ownership_set_voters(struct sl_engine *engine, uint64_t now_ns, const void *witnesses,
                            uint32_t bytes);

/** Like sl_ownership_set_voters(), but first discard the replies to earlier attempts. */
int sl_ownership_propose_voters(struct sl_engine *engine, uint64_t now_ns, const void *witnesses,
                                uint32_t bytes);

/* Reports that the machine may have been put back to a snapshot. The node stops serving, asks anew,
 * and promises nothing for 4 s. No arguments. 0. */
int sl_ownership_note_snapshot(struct sl_engine *engine, uint64_t now_ns, const void *none,
                               uint32_t bytes);

/* Repeats the event VIP_ACQUIRED if this node serves the group, whose index is the uint32_t. 0. */
int sl_ownership_repeat_taken(struct sl_engine *engine, uint64_t now_ns, const void *group,
                              uint32_t bytes);

/* ---- reports; any thread ---- */

/* Writes the reports of all configured groups, in their order, and returns how many. */
uint32_t sl_ownership_list(const struct sl_engine *engine,
                           struct sl_owner_report out[SL_OWNER_GROUPS_MAX]);

struct sl_owner_voter_report {
    uint64_t id;
    uint64_t answered_ns; /* its last answer; 0: none. Only candidates ask */
    uint64_t round_trip_ns;
    uint64_t version; /* of its list of witnesses; 0: not known */
};

/* Writes the reports of the witnesses, in the order of the list in use, and returns how many. */
uint32_t sl_ownership_voters(const struct sl_engine *engine,
                             struct sl_owner_voter_report out[SL_OWNER_VOTERS_MAX]);

/** Return the group that the latest guarded drain waited for last, or NULL if there was none. */
const struct sl_owner_group *sl_ownership_drain_blocker(const struct sl_engine *engine);

/* Where the engine keeps the group's last argument of `set_deadline`. Load it with acquire. */
const uint64_t *sl_ownership_deadline(const struct sl_engine *engine, uint32_t group);

__END_DECLS
