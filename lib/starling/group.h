/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Failover: choosing the one node that serves a group, such as a virtual IP address.
 *
 * A candidate owns a group while it holds a lease (Gray and Cheriton, SOSP 1989) from a majority of
 * the configured voters. With #SL_QUORUM_REQUIRED, there are never two owners, even after a
 * partition or a pause. lib/failover/lease/README.md describes the protocol and its assumptions.
 *
 * The node reports #SL_EVENT_GROUP_ACQUIRED, #SL_EVENT_GROUP_RELEASED, and #SL_EVENT_GROUP_MOVED,
 * with the group's name in `detail` and the name of an #sl_group_reason in `payload`. An owner
 * repeats #SL_EVENT_GROUP_ACQUIRED when a second owner has yielded to it.
 *
 * @warning Events can arrive late. Only sl_group_may_serve() or the `set_deadline` callback
 * determines whether this node may serve.
 *
 * @par Thread safety
 * Call the functions that take a non-const node from the node's thread. They return -ENOTSUP if the
 * node has no sl_node_options::failover, and can return the common errors in node.h. The other
 * functions are thread-safe.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <starling/sizes.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sl_node;

/** Maximum number of groups per node. A group with a table counts as two. */
#define SL_GROUPS_MAX           90
/** Maximum number of candidates per group, including those that are retiring. */
#define SL_GROUP_CANDIDATES_MAX 8
/** Maximum number of voters. */
#define SL_FAILOVER_VOTERS_MAX  7
/** Selects every group in sl_group_set_blocker(). */
#define SL_GROUP_ALL            UINT32_MAX
/** Makes sl_failover_set_groups() apply a change that it would refuse with -EBUSY. */
#define SL_SET_GROUPS_FORCE     1u

/** Minimum lease duration, in nanoseconds. */
#define SL_FAILOVER_LEASE_NS_MIN 100000000ull
/** Maximum lease duration, in nanoseconds. A voter also abstains for this long after it starts. */
#define SL_FAILOVER_LEASE_NS_MAX 4000000000ull

/**
 * The reason that this node does or does not serve a group.
 *
 * Values 16 to 31 are reserved for #sl_group_blocker. Later versions may add values.
 */
enum sl_group_reason {
    /** This node is not a candidate for the group. */
    SL_GROUP_REASON_NO_CANDIDATE = 0,
    /** Serving, with the votes of a majority. */
    SL_GROUP_REASON_MAJORITY = 1,
    /** Serving without a majority, because the quorum is optional. */
    SL_GROUP_REASON_UNOPPOSED = 2,
    /** Another candidate owns the group. */
    SL_GROUP_REASON_STANDBY = 3,
    /** No owner is known, and this node is requesting votes. */
    SL_GROUP_REASON_REQUESTING = 4,
    /** Most votes are unavailable, for example because the voters have just started. */
    SL_GROUP_REASON_WAITING = 5,
    /** Too few voters respond. */
    SL_GROUP_REASON_NO_QUORUM = 6,
    /** Voters reject this node's voter list, or do not list it as a candidate. */
    SL_GROUP_REASON_VOTER_MISMATCH = 7,
    /** In events only: another candidate requested the group. */
    SL_GROUP_REASON_MOVED = 8,
    /** In events only: the lease was not renewed in time. */
    SL_GROUP_REASON_EXPIRED = 9,
    /** This node is leaving the cluster. */
    SL_GROUP_REASON_LEAVING = 10,
    /** This node is draining or in maintenance. */
    SL_GROUP_REASON_NOT_SERVING = 11,
    /** This node is revoked. */
    SL_GROUP_REASON_REVOKED = 12,
    /** This node's certificate has expired. */
    SL_GROUP_REASON_CERT_EXPIRED = 13,
    /** An older node has this node's name. */
    SL_GROUP_REASON_NAME_CONFLICT = 14,
    /** Other members' probes do not reach this node. */
    SL_GROUP_REASON_UNREACHABLE = 15,
    /** This node has no majority, and every address of the group answers its pings. */
    SL_GROUP_REASON_ADDRESS_IN_USE = 32,
    /** No owner is known, and this node is fetching a better copy of the group's table. */
    SL_GROUP_REASON_FETCHING = 33,
    /** This node is listed as retiring, and no longer takes part in the group. */
    SL_GROUP_REASON_RETIRED = 34,
    /** In events only: a change of the group has ended the term. */
    SL_GROUP_REASON_RECONFIGURED = 35,
};

/**
 * A condition that the host sets with sl_group_set_blocker(). Reports and events give it as their
 * reason, so its values differ from those of #sl_group_reason.
 */
enum sl_group_blocker {
    /** The group's interface has no carrier. */
    SL_GROUP_BLOCKER_NO_CARRIER = 16,
    /** The tracked gateway does not respond. */
    SL_GROUP_BLOCKER_NO_GATEWAY = 17,
    /** A health check is failing. */
    SL_GROUP_BLOCKER_CHECK_FAILED = 18,
    /** The plane of the group's address is down. */
    SL_GROUP_BLOCKER_NO_PLANE = 19,
    /** The program that manages the address has not assigned it. */
    SL_GROUP_BLOCKER_NOT_ASSIGNED = 20,
    /** The host cannot enforce deadlines or cannot assign the address. */
    SL_GROUP_BLOCKER_NO_FENCE = 21,
    /** A health check is failing, but this node should serve if no other is better. */
    SL_GROUP_BLOCKER_DEGRADED = 22,
    /** The host has lost the address with which this node gossips. */
    SL_GROUP_BLOCKER_NO_OWN_ADDRESS = 23,
    /** The application cannot serve, for a reason of its own. */
    SL_GROUP_BLOCKER_APPLICATION = 24,
};

/**
 * Get the name of a reason.
 *
 * @param reason
 *   A value of #sl_group_reason or #sl_group_blocker.
 * @return
 *   A static string such as "standby", or "unknown" if @p reason is not recognized.
 */
const char *sl_group_reason_name(uint64_t reason);

/** What a group does when no majority of the voters is reachable. */
enum sl_group_quorum {
    /** The group has no owner. This mode requires at least three voters. */
    SL_QUORUM_REQUIRED,
    /**
     * A candidate serves anyway, so each side of a partition can have an owner. A DPDK node first
     * pings the group's addresses, if one of them is in the subnet of one of its ports, and waits
     * while all of them reply. Answer ARP, ND, and pings while you may serve, and only then.
     */
    SL_QUORUM_OPTIONAL,
};

/** A node that can own a group. This layout will never change. */
struct sl_group_candidate {
    /** Member name. */
    char name[SL_NAME_BYTES_MAX + 1];
    /**
     * The candidate with the highest priority requests the group first. Ties go to the lowest name
     * by strcmp().
     */
    uint32_t priority;
};

/**
 * A failover group.
 *
 * Groups that share a name, an address, or a table are mutually exclusive across nodes, so you can
 * rename or renumber a group one node at a time.
 */
struct sl_group_config {
    /** Set to `sizeof(struct sl_group_config)`; see version.h. */
    size_t size_bytes;
    /** Group name. An empty one leaves the group's index vacant. */
    char name[SL_NAME_BYTES_MAX + 1];
    /** A value of #sl_group_quorum. */
    uint32_t quorum;
    /** Initial blockers, as a mask of `1 << blocker`; see sl_group_set_blocker(). */
    uint32_t blockers;
    /**
     * How long a candidate must be eligible before it preempts an owner with a lower priority, in
     * nanoseconds. If 0, it never preempts.
     */
    uint64_t preempt_delay_ns;
    /** Number of candidates. At least one must not be retiring. */
    uint32_t candidate_count;
    /** The candidates. */
    struct sl_group_candidate candidates[SL_GROUP_CANDIDATES_MAX];
    /** The group's IPv4 address, in network byte order, or all zeros for none. */
    uint8_t address4[4];
    /** The group's IPv6 address, in network byte order, or all zeros for none. */
    uint8_t address6[16];
    /**
     * Name of the group's table (table.h), or empty for none. It must be the same on all
     * candidates, and stays valid if you rename the group.
     */
    char table[SL_NAME_BYTES_MAX + 1];
    /** The table's quota of keys, up to 16,777,216. Defaults to 65,536 if 0. */
    uint32_t table_max_keys;
    /** Its quota for the size of all keys and values, up to 2 GiB. Defaults to 128 per key if 0. */
    uint64_t table_max_bytes;
    /**
     * Bit `i` is set if candidate `i` is leaving the group; see sl_failover_set_groups(). A node
     * that starts as retiring takes no part in the group.
     */
    uint64_t retiring;
};

/** The voter list, which all groups share. This layout will never change. */
struct sl_failover_voters {
    /** Version of the list, from 1 to 65,535. Each version adds or removes one name. */
    uint32_t version;
    /** Number of voters. Must be at least 1. */
    uint32_t count;
    /** Member names of the voters. */
    char names[SL_FAILOVER_VOTERS_MAX][SL_NAME_BYTES_MAX + 1];
};

/**
 * Failover configuration for sl_node_options::failover. The node copies it, including the groups.
 *
 * Both candidates and voters need one. A voter needs no groups; if it has a group, it votes only
 * for that group's candidates. The callbacks run on the node's thread and must not call the node.
 */
struct sl_failover_config {
    /** Set to `sizeof(struct sl_failover_config)`; see version.h. */
    size_t size_bytes;
    /**
     * Lease duration, in nanoseconds. Must be a multiple of 1 ms. If 0, defaults to twice
     * `max_pause`, limited to between 300 ms and 4 s. That is 300 ms with the "fast" profile, 1 s
     * with "lan", and 4 s with "wan".
     */
    uint64_t lease_duration_ns;
    /** Initial voter list. */
    struct sl_failover_voters voters;
    /** Array of groups. The API identifies a group by its index in this array. */
    const struct sl_group_config *groups;
    /** Number of groups, up to #SL_GROUPS_MAX. */
    uint32_t group_count;

    /** First argument of both callbacks. */
    void *context;
    /**
     * Read the lease clock, in nanoseconds. Required. This clock can differ from the node's, and
     * must advance while the host is suspended, as CLOCK_BOOTTIME does. Do not return a cached
     * time. The thread of a control socket also calls this function.
     */
    uint64_t (*read_clock)(void *context);
    /**
     * Allow the group to be served until the lease clock reaches `until_ns`. Called at every
     * renewal, and before the event for a change. If `until_ns` is 0, stop serving before you
     * return, because another candidate can acquire the group immediately. If it equals the
     * previous deadline, announce the address again, because another node may have served it too.
     * May be NULL if you use sl_group_may_serve().
     */
    void (*set_deadline)(void *context, uint32_t group, uint64_t until_ns);
};

/**
 * The state of a group. Times are in nanoseconds on the lease clock.
 *
 * A node that is only a voter reports its own vote. One that is neither a voter nor a candidate
 * reports the member with the tag `starling/owner=GROUP`. The fields are not read atomically as a
 * whole.
 */
struct sl_group_report {
    /** Set to `sizeof(struct sl_group_report)`; see version.h. */
    size_t size_bytes;
    /** A value of #sl_group_reason or #sl_group_blocker. */
    uint64_t reason;
    /** Member ID of the owner, possibly this node, or 0 if no owner is known. */
    uint64_t owner_id;
    /** Index of the owner among the candidates, or #SL_GROUP_CANDIDATES_MAX for none. */
    uint64_t owner;
    /** When this node learned of the current owner, or that there is none. */
    uint64_t since_ns;
    /** Expiry of this node's lease, or of the votes for another owner. */
    uint64_t until_ns;
    /** Number of votes for the owner. */
    uint64_t votes;
    /** Number of times that `owner_id` has changed. */
    uint64_t changes;
    /** On the owner, the number of other candidates that report being eligible. */
    uint64_t standbys;
    /**
     * Bit `i` is set if candidate `i` has last reported that it cannot take over, because it has a
     * blocker, is drained, or lacks votes. Reports from before this node's latest sl_group_move()
     * do not count.
     */
    uint64_t ineligible;
    /** MAC address, as a 48-bit number, of another host that answers for the group, or 0. */
    uint64_t other_mac;
    /** The owner's term, or 0 if it is not known; see sl_group_term(). */
    uint64_t term;
    /**
     * Bit `i` is set if candidate `i` is listed as retiring and still takes part. Only voters and
     * candidates know this. Once it is 0 on them, you can remove the retiring names.
     */
    uint64_t retiring;
    /** While this node is retiring, bit `i` is set if it is waiting for candidate `i`. */
    uint64_t awaited;
};

/**
 * Get the location of a group's deadline, for use with sl_group_may_serve().
 *
 * @param node
 *   Node handle.
 * @param group
 *   Group index.
 * @return
 *   A pointer that is valid until the node is destroyed. It is never NULL: an invalid node or group
 *   has a deadline that is always 0, and that of a vacant index is 0 until it gets a group.
 */
const uint64_t *sl_group_deadline(const struct sl_node *node, uint32_t group);

/**
 * Check whether this node may serve a group.
 *
 * @param deadline
 *   Result of sl_group_deadline().
 * @param now_ns
 *   Time on the lease clock, in nanoseconds. Read it for each burst, after the packets have
 *   arrived.
 * @return
 *   True if this node holds the lease.
 */
static inline bool sl_group_may_serve(const uint64_t *deadline, uint64_t now_ns)
{
    return now_ns < __atomic_load_n(deadline, __ATOMIC_ACQUIRE);
}

/**
 * Get the number of this node's term: the period for which it has owned a group without
 * interruption.
 *
 * A write to a table names its term, and fails with -ESTALE in any other, so a thread that has
 * stalled cannot undo what another owner has done meanwhile. When a term begins, the changes of the
 * previous owners are already queued for every subscription. Writes that are in a write queue when
 * it ends are still applied.
 *
 * With #SL_QUORUM_REQUIRED, each term of a group has a higher number than all before it, so an
 * external store can reject a former owner. If a voter has restarted or been replaced since the
 * previous term began, that also requires that the nodes' wall clocks have never been set back, and
 * have always agreed to within 3.6 seconds minus 0.9 lease durations. With #SL_QUORUM_OPTIONAL, a
 * term fences nothing.
 *
 * @param node
 *   Node handle.
 * @param group
 *   Group index.
 * @return
 *   The number, which is less than 2^53, or 0 if this node does not own the group. Like an event,
 *   it can outlast the lease; see sl_group_may_serve().
 */
uint64_t sl_group_term(const struct sl_node *node, uint32_t group);

/**
 * Get the state of the groups, in the order of their indexes. A vacant index has no owner.
 *
 * @param node
 *   Node handle.
 * @param[in,out] reports
 *   Receives the reports; see "Lists" in node.h.
 * @param capacity
 *   Number of elements in the output array.
 * @return
 *   The number of reports, or a negative errno value.
 */
int sl_group_list(const struct sl_node *node, struct sl_group_report *reports, unsigned capacity);

/**
 * Set or clear a blocker. While a group has one, this node hands it over and does not request it.
 *
 * Some blockers can affect all candidates at once, so they only impair this node: the group moves
 * only to a candidate that is better off. From mildest to worst, they are
 * #SL_GROUP_BLOCKER_DEGRADED, #SL_GROUP_BLOCKER_NO_GATEWAY or #SL_GROUP_BLOCKER_NO_PLANE, and
 * #SL_GROUP_BLOCKER_NOT_ASSIGNED. A node without a majority does not serve with
 * #SL_GROUP_BLOCKER_NO_GATEWAY, unless a candidate has replied since you set it, or the other
 * candidates had left or been silent for 5 seconds by then.
 *
 * Another candidate's drain or stop completes as soon as this node has the lease. Keep a blocker
 * set whenever you could not serve immediately, but do not wait for the table: its subscription
 * tells the owner when you are ready.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param group
 *   Group index, or #SL_GROUP_ALL.
 * @param blocker
 *   A value of #sl_group_blocker.
 * @param is_present
 *   True to set the blocker, or false to clear it.
 * @return
 *   0 on success, or -EINVAL if @p group or @p blocker is invalid.
 */
int sl_group_set_blocker(struct sl_node *node, uint64_t now_ns, uint32_t group, uint32_t blocker,
                         bool is_present);

/**
 * Start moving a group. The owner keeps serving until the target confirms that it is eligible, and
 * has caught up with the group's table. The move is abandoned if that takes more than 4 s.
 *
 * Poll sl_group_list() for the outcome: the target becomes the `owner`, or its bit is set in
 * `ineligible` after one round trip. A subscription that has never been read sets it 100 ms later.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param group
 *   Group index.
 * @param to
 *   Member name of the target.
 * @return
 *   0 if the handover has started, or a negative errno value:
 *   - -EALREADY: The target already owns the group.
 *   - -EINVAL: The group does not exist.
 *   - -ENOENT: The target is not a candidate, or is retiring.
 *   - -EHOSTUNREACH: The target is not alive.
 *   - -ENODATA: The target has no verified copy of the group's table.
 *   - -EPERM: This node is neither a voter nor a candidate of any group.
 */
int sl_group_move(struct sl_node *node, uint64_t now_ns, uint32_t group, const char *to);

/**
 * Install the next version of the voter list. You can update the nodes in any order.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param voters
 *   The new list, which is copied.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The list is not the next version, or does not add or remove exactly one name.
 *   - -EAGAIN: Other nodes have had the current list for less than 4 seconds.
 *   - -EHOSTUNREACH: No majority of the new list has replied yet. The first call queries the voters
 *     and always returns this, so repeat it, for example every 100 ms. Replies count for 2 seconds
 *     from the first call; a later call starts over.
 */
int sl_failover_set_voters(struct sl_node *node, uint64_t now_ns,
                           const struct sl_failover_voters *voters);

/**
 * Replace this node's groups. You can update the nodes in any order. The call applies the whole
 * change or nothing, and a group that has not changed notices nothing.
 *
 * Each group must keep its index. To delete one, leave its name empty, or shorten the array. The
 * `blockers` of a group apply only if it is new.
 *
 * Candidates, priorities, and quotas change within a term. A new name, address, table, or quorum
 * mode ends this node's term, and it then requests the group again. A table that gets a higher
 * quota is copied in the background, and reports the new quota afterward. When this node ceases to
 * store a table, its subscriptions return -ENOENT, lookups miss, and writes fail with -ESTALE.
 *
 * To remove a candidate that is running, keep it in the list and set its bit in
 * sl_group_config::retiring, on all nodes. It hands the group to another candidate, and frees its
 * copy once two others have all of it, or one if only one is left. sl_group_report::retiring tells
 * when you can remove its name.
 *
 * The call allocates the memory of new tables with sl_node_options::allocate, which the node later
 * returns with `release`. A DPDK node uses calloc(), so do not call this on a forwarding lcore.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param groups
 *   All groups, which are copied. May be NULL if @p count is 0.
 * @param count
 *   Number of elements in @p groups, up to #SL_GROUPS_MAX.
 * @param flags
 *   0, or #SL_SET_GROUPS_FORCE.
 * @param[out] errbuf
 *   Receives the cause of a failure, and its remedy. May be NULL.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: A group is invalid, has changed its index, or has a lower quota, or the groups
 * exceed a limit.
 *   - -EBUSY: The change would drop a candidate that still takes part, or discard a table with
 * keys.
 *   - -EAGAIN: A drain or an earlier change is still in progress. Call again, for example after
 *     100 ms.
 *   - -ENOMEM: There is no memory for a table.
 *   - -ESHUTDOWN: The node is leaving.
 */
int sl_failover_set_groups(struct sl_node *node, uint64_t now_ns,
                           const struct sl_group_config *groups, uint32_t count, uint32_t flags,
                           char errbuf[SL_ERRBUF_SIZE]);

/**
 * Report that the host may have been restored from a snapshot.
 *
 * The node stops serving, requests its groups again, and does not vote for 4 seconds.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @return
 *   0 on success, or a negative errno value.
 */
int sl_failover_report_snapshot(struct sl_node *node, uint64_t now_ns);

#ifdef __cplusplus
}
#endif
