/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Internal interface to failover leases. The public types are in lib/starling/group.h. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "lib/host/limits.h"
#include "lib/host/tables.h"
#include "lib/starling/group.h"

__BEGIN_DECLS

struct sl_engine;

/* sl_engine_member_is_up_and_live(), for the lease. Defined in engine/upcalls.c. */
extern bool (*const sl_lease_is_member_up)(const struct sl_engine *e, uint64_t id);

/* ---- configuration: `failover` of struct sl_config ---- */

/*
 * Return the default lease duration, which lets an owner survive a pause of `max_pause_ns`: 300 ms
 * for the fast profile, 1 s for lan, and 4 s for wan.
 */
uint64_t sl_ownership_default_lease_ns(uint64_t max_pause_ns);

static inline bool sl_group_is_vacant(const struct sl_group_config *group)
{
    return group->name[0] == '\0';
}

/* Return the index of a candidate, which may be retiring, or SL_GROUP_CANDIDATES_MAX. */
static inline uint32_t sl_group_config_find(const struct sl_group_config *group, const char *name)
{
    for (uint32_t i = 0; i < group->candidate_count; i++) {
        if (strcmp(group->candidates[i].name, name) == 0)
            return i;
    }
    return SL_GROUP_CANDIDATES_MAX;
}

/* Validate everything except the callbacks. Return 0, or -EINVAL with a message in `errbuf`. */
int sl_ownership_check(const struct sl_failover_config *config, uint32_t frame_bytes, char *errbuf,
                       size_t errbuf_size);

/* Return the size of a frame whose ASK lists `id_count` groups, aliases, and tables. */
uint32_t sl_ask_frame_bytes(uint32_t id_count);

/** Return true if the host has set up the group, such as its address, for the current lease. */
typedef bool (*sl_owner_confirm_fn)(void *context, uint32_t group);

/**
 * Make the drains of other candidates wait until this host confirms each group that it acquires.
 *
 * @param engine
 *   An engine with `failover` that no other thread is running.
 * @param is_confirmed
 *   Called on the engine's thread with the `context` of `failover`. It must not block.
 */
void sl_ownership_require_confirmation(struct sl_engine *engine, sl_owner_confirm_fn is_confirmed);

/*
 * Make the engine set a group's SL_GROUP_BLOCKER_NO_PLANE blocker while any of `planes`, a set of
 * planes (plane_table.h), is down. Call it for a new or reset group. A single-plane node ignores
 * it.
 */
void sl_ownership_set_planes(struct sl_engine *engine, uint32_t group, uint32_t planes);

/*
 * Set the longest time that the host takes to set SL_GROUP_BLOCKER_NO_GATEWAY after the tracked
 * address has fallen silent. Call it for a new or reset group.
 */
void sl_ownership_set_tracking_delay(struct sl_engine *engine, uint32_t group, uint64_t delay_ns);

/* ---- commands (command.h); each returns -ENOTSUP if the node has no `failover` ---- */

#define SL_LEASE_PATH_FAULTS                                               \
    (1u << SL_GROUP_BLOCKER_NO_GATEWAY | 1u << SL_GROUP_BLOCKER_NO_PLANE | \
     1u << SL_GROUP_REASON_UNREACHABLE)
/*
 * Faults that make a candidate less preferred but still let it own a group. They can affect all
 * candidates at once, and an impaired owner is better than none.
 */
#define SL_LEASE_IMPAIRMENTS \
    (SL_LEASE_PATH_FAULTS | 1u << SL_GROUP_BLOCKER_NOT_ASSIGNED | 1u << SL_GROUP_BLOCKER_DEGRADED)

struct sl_owner_blocker {
    uint32_t group;      /* group index, or SL_GROUP_ALL */
    uint32_t reason;     /* enum sl_group_blocker */
    uint32_t is_present; /* 0 clears the blocker */
};

/*
 * Implements sl_group_set_blocker(). The argument is a struct sl_owner_blocker. Leaving, draining,
 * and maintenance block ownership automatically.
 */
int sl_ownership_set_blocker(struct sl_engine *engine, uint64_t now_ns, const void *blocker,
                             uint32_t bytes);

struct sl_owner_move {
    uint32_t group;
    char to[SL_NAME_BYTES_MAX + 1];
};

/*
 * Start a handover, given a struct sl_owner_move. The owner keeps serving until the target confirms
 * that it is eligible. The group's report shows the outcome. Return 0 or:
 * - -EALREADY: The target already owns the group.
 * - -EINVAL: The group does not exist.
 * - -ENOENT: The target is not a candidate, or is retiring.
 * - -EHOSTUNREACH: The target is not alive.
 * - -ENODATA: The target has no verified copy of the group's table.
 * - -EPERM: This node is neither a voter nor a candidate of any group.
 */
int sl_ownership_move(struct sl_engine *engine, uint64_t now_ns, const void *move, uint32_t bytes);

struct sl_owner_named_move {
    char group[SL_NAME_BYTES_MAX + 1], to[SL_NAME_BYTES_MAX + 1];
};

/* Like sl_ownership_move(). If this node does not have the group, invite the target once. */
int sl_ownership_move_by_name(struct sl_engine *engine, uint64_t now_ns, const void *move,
                              uint32_t bytes);

/*
 * Implements sl_failover_set_voters(). The argument is a struct sl_failover_voters. Setting the
 * current list succeeds.
 */
int sl_ownership_set_voters(struct sl_engine *engine, uint64_t now_ns, const void *voters,
                            uint32_t bytes);

/** Like sl_ownership_set_voters(), but first discard the replies to earlier attempts. */
int sl_ownership_propose_voters(struct sl_engine *engine, uint64_t now_ns, const void *voters,
                                uint32_t bytes);

/*
 * Report that the host may have been restored from a snapshot. The node stops serving, starts a new
 * instance, and grants no votes for 4 s. Takes no arguments.
 */
int sl_ownership_report_snapshot(struct sl_engine *engine, uint64_t now_ns, const void *none,
                                 uint32_t bytes);

/* Announce the group and emit GROUP_ACQUIRED again, if this node serves it. The argument is a
 * uint32_t group index. */
int sl_ownership_reemit_acquired(struct sl_engine *engine, uint64_t now_ns, const void *group,
                                 uint32_t bytes);

/* ---- reports; any thread ---- */

static inline bool sl_group_reason_takes_part(uint64_t reason)
{
    return reason != SL_GROUP_REASON_NO_CANDIDATE && reason != SL_GROUP_REASON_RETIRED;
}

/* Return the number of indexes that groups and vacancies take. */
uint32_t sl_ownership_count(const struct sl_engine *engine);

/* Copy a group's current configuration. The `groups` of sl_config are only those of the start. */
void sl_ownership_read_group(const struct sl_engine *engine, uint32_t group,
                             struct sl_group_config *out);

/* Return the index of the group with this name, or -ESRCH. */
int sl_ownership_find_group(const struct sl_engine *engine, const char *name);

/* Writes the reports of all configured groups, in their order, and returns how many. */
uint32_t sl_ownership_list(const struct sl_engine *engine,
                           struct sl_group_report out[SL_GROUPS_MAX]);

struct sl_owner_voter_report {
    uint64_t id;
    uint64_t last_reply_ns; /* 0 if it has not replied or this node is not a candidate */
    uint64_t round_trip_ns;
    uint64_t version; /* version of its voter list, or 0 if unknown */
};

/* Copy the voters' reports in list order and return how many. */
uint32_t sl_ownership_voters(const struct sl_engine *engine,
                             struct sl_owner_voter_report out[SL_FAILOVER_VOTERS_MAX]);

/*
 * Return true if a leaving node has the only current copy of a table, which another candidate is
 * still to receive. The result outlasts the leave. Any thread.
 */
bool sl_ownership_owes_copy(const struct sl_engine *engine);

/* Return true if this node has just started, and a plane of the group is still being tested. */
bool sl_ownership_awaits_plane(const struct sl_engine *engine, uint32_t group);

/*
 * Return true if this candidate could win a vote for the group, even after its owner has failed.
 * Voters that fall silent do not change the result, because that affects every candidate alike.
 */
bool sl_ownership_is_electable(const struct sl_engine *engine, uint32_t group);

/* Return true if the group has an owner that is not known to lack an address, or to be deaf. */
bool sl_ownership_is_served(const struct sl_engine *engine, uint32_t group);

/* If the group is not served, return a member that has votes for it but is no candidate, or 0. */
uint64_t sl_ownership_outsider(const struct sl_engine *engine, uint32_t group);

/* Return the group's table, or NULL if it has none or this node is not a candidate. */
const struct sl_table *sl_ownership_table(const struct sl_engine *engine, uint32_t group);

/* Return false if the group has a table, and this node's copy may lack what the owner has. */
bool sl_ownership_has_copy(const struct sl_engine *engine, uint32_t group);

/* Implements sl_group_term(). */
uint64_t sl_ownership_term(const struct sl_engine *engine, uint32_t group);

/* Return a pointer to the time until which this node may serve the group. Use an acquire load. */
const uint64_t *sl_ownership_deadline(const struct sl_engine *engine, uint32_t group);

__END_DECLS
