/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Tables: keys that belong to a failover group, such as the sessions of a load balancer.
 *
 * Only the group's owner writes its table, and only its candidates store it. The next owner
 * continues from the best copy that it can reach, and adds what other copies have as they return.
 * Enable one with sl_group_config::table. The
 * functions of burst.h do the rest: write with the table's ID and term, and look keys up or follow
 * them with its ID in place of a member ID. The functions of state.h that read values accept it
 * too.
 *
 * @par Thread safety
 * Any thread can call these functions. They do not block.
 */
#include <starling/group.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Maximum number of tables that a node stores. */
#define SL_TABLES_MAX 32

/** The state of one candidate's copy of a table. Later versions may add values. */
enum sl_copy_state {
    /** Nothing recent is known about the copy, or it has no contact with the owner. */
    SL_COPY_UNKNOWN,
    /** The copy is being transferred, or lacks keys that another candidate has. */
    SL_COPY_INCOMPLETE,
    /** The candidate has no space for all keys. */
    SL_COPY_NO_SPACE,
    /** The copy lacks a change that is more than a second old. */
    SL_COPY_BEHIND,
    /** The copy is less than a second behind the owner's, or no candidate has anything more. */
    SL_COPY_VERIFIED,
    /** The path from the owner drops packets of 1,280 bytes, so the copy makes no progress. */
    SL_COPY_SMALL_MTU,
};

/**
 * Get the name of a copy's state.
 *
 * @param state
 *   A value of #sl_copy_state.
 * @return
 *   A static string such as "behind", or "unknown" if @p state is not recognized.
 */
const char *sl_copy_state_name(uint64_t state);

/** One candidate's copy of a table. This layout will never change. */
struct sl_table_copy {
    /** A value of #sl_copy_state. */
    uint64_t state;
    /** The copy has the effect of all writes up to this version. */
    uint64_t acknowledged;
    /** The age of the oldest change that the copy is waiting for, in nanoseconds. */
    uint64_t lag_ns;
};

/** The state of a table. The fields are not read atomically as a whole. */
struct sl_table_status {
    /** Set to `sizeof(struct sl_table_status)`; see version.h. */
    size_t size_bytes;
    /** The table's ID, for writes, and in place of a member ID in lookups. It depends only on the
     * names of the table and the cluster. */
    uint64_t id;
    /** The result of sl_group_term(), to which `version` and `acknowledged` belong. */
    uint64_t term;
    /**
     * The version of the latest change that this node has. Versions increase during a term. Changes
     * that are less than a microsecond apart can share one, and a standby shows it once it has all.
     */
    uint64_t version;
    /**
     * On the owner, the version up to which at least one standby has all changes. It falls to 0
     * while none has a whole copy. To know that a write is safe, read `version` after it is
     * applied, and wait until this field reaches that value in the same term, as sl_agent_sync()
     * does. No standby runs if all other `copies` are #SL_COPY_UNKNOWN.
     */
    uint64_t acknowledged;
    /** Number of keys. */
    uint64_t keys;
    /** The quota of keys. */
    uint64_t max_keys;
    /** Total size of the keys and values, in bytes. */
    uint64_t bytes;
    /** The quota of bytes. */
    uint64_t max_bytes;
    /** Number of terms that this node began without a verified copy, so that keys may be lost. */
    uint64_t unverified_terms;
    /** Number of keys that it had when the last of those began. */
    uint64_t unverified_keys;
    /** Number of keys that this node, as the owner, has added from copies that returned. */
    uint64_t merged_keys;
    /** Number of such keys that were lost instead, because the table was full. */
    uint64_t dropped_keys;
    /** Number of writes that failed with -EDQUOT. */
    uint64_t rejected_writes;
    /** Number of times that writes began to wait or to get -EAGAIN, because no standby kept up. */
    uint64_t throttled_writes;
    /** The copies, in the order of the candidates. A standby knows only its own. */
    struct sl_table_copy copies[SL_GROUP_CANDIDATES_MAX];
};

/**
 * Get the state of a group's table.
 *
 * @param node
 *   Node handle.
 * @param group
 *   Group index.
 * @param[in,out] status
 *   Receives the state. Set its `size_bytes` first.
 * @return
 *   0 on success, or a negative errno value:
 *   - -ENOENT: The group has no table, or this node is not one of its candidates or has retired.
 *   - -EINVAL: `size_bytes` is invalid.
 */
int sl_table_get_status(const struct sl_node *node, uint32_t group, struct sl_table_status *status);

#ifdef __cplusplus
}
#endif
