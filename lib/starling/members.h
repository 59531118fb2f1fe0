/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * The local node's view of the cluster's members.
 *
 * @par Thread safety
 * Any reader thread (see node.h) can call these functions. They return copies, and are lock-free.
 * Those that cannot return an error return 0 or false if an argument is invalid.
 */
#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A snapshot of one member. */
struct sl_member {
    /** Set to `sizeof(struct sl_member)`; see version.h. */
    size_t size_bytes;
    /** Member ID; see sl_node_member_id(). */
    uint64_t id;
    /** Identifies one run of the member. Increases on restart, unless in the same second. */
    uint64_t generation;
    /** A value of #sl_liveness. */
    uint32_t status;
    /**
     * IPv4 address, if any. If the member has an address only on plane b, that address is reported
     * both in `second` and in `v4` or `v6`, according to its family.
     */
    struct sl_endpoint v4;
    /** IPv6 address, if any. */
    struct sl_endpoint v6;
    /** Address on the member's second network (plane b), if any. */
    struct sl_endpoint second;
    /** Member name. */
    char name[SL_NAME_BYTES_MAX + 1];
    /** Zone name. */
    char zone[SL_ZONE_BYTES_MAX + 1];
    /** Result of sl_node_is_up(). It stays true while a daemon has left for a planned restart. */
    bool is_up;
    /** Result of sl_node_is_revoked(). */
    bool is_revoked;
    /** True for the local node. */
    bool is_self;
    /** Result of sl_node_is_up_in_plane() for each plane. */
    bool is_up_in[SL_PLANES];
    /** Padding. */
    uint8_t reserved[3];
    /**
     * Smoothed round-trip time of this node's direct probes. It is 0 for this node, and for a
     * member that is dead, has left, or is not measured yet. A change does not advance
     * sl_node_view_version().
     */
    uint64_t rtt_ns;
};

/**
 * Compute the ID for a member name, whether or not that member exists.
 *
 * The ID is a hash of the cluster and member names, so it is the same on all nodes and you can
 * cache it.
 *
 * @param node
 *   Node handle.
 * @param name
 *   Member name.
 * @return
 *   The member ID.
 */
uint64_t sl_node_member_id(const struct sl_node *node, const char *name);

/**
 * Check whether a member should receive traffic.
 *
 * A member is up if it is alive or only suspected, is reachable from this node, is not revoked,
 * draining, in maintenance, or failing a health check, and its configured tags have arrived. A
 * member that is excluded for an expired certificate, or reports that probes do not reach it, is
 * not up. While this node is joining, no other member comes up, because it does not yet know which
 * ones are draining. Pools and `starling members --up` use the same rule.
 *
 * On a node embedded in a DPDK application, the ID of a BFD peer that is up also yields true.
 *
 * @param node
 *   Node handle.
 * @param id
 *   Member ID.
 * @return
 *   True if the member is up.
 */
bool sl_node_is_up(const struct sl_node *node, uint64_t id);

/**
 * Check whether a member should receive traffic in one plane.
 *
 * With fast probes, a path failure is detected within a few probe intervals. Otherwise, it is
 * detected when the member is next probed. A path counts as working until its first probe.
 *
 * @param node
 *   Node handle.
 * @param id
 *   Member ID.
 * @param plane
 *   0 for the member's `v4` and `v6` addresses, or 1 for `second`.
 * @return
 *   True if the member is up, both nodes are in the plane, and neither the plane nor the path is
 *   down.
 */
bool sl_node_is_up_in_plane(const struct sl_node *node, uint64_t id, unsigned plane);

/**
 * Check whether the cluster's authority has revoked a member.
 *
 * @param node
 *   Node handle.
 * @param id
 *   Member ID.
 * @return
 *   True if the member is revoked.
 */
bool sl_node_is_revoked(const struct sl_node *node, uint64_t id);

/**
 * Look up a member.
 *
 * @param node
 *   Node handle.
 * @param id
 *   Member ID.
 * @param[in,out] member
 *   Receives the member. Set its `size_bytes` first.
 * @return
 *   True if the member is known.
 */
bool sl_node_member(const struct sl_node *node, uint64_t id, struct sl_member *member);

/**
 * List members in ascending order of ID, including this node and members that are dead or have
 * left.
 *
 * @param node
 *   Node handle.
 * @param after_id
 *   0 to start, or the last ID of the previous page to continue.
 * @param[in,out] members
 *   Receives the members; see "Lists" in node.h.
 * @param capacity
 *   Number of elements in the output array.
 * @return
 *   The number of members, or a negative errno value.
 */
int sl_node_members(const struct sl_node *node, uint64_t after_id, struct sl_member *members,
                    unsigned capacity);

/**
 * Get the version of the node's view, to find out whether your own tables need rebuilding.
 *
 * Read the version before you read the members.
 *
 * @param node
 *   Node handle.
 * @return
 *   A number that increases whenever a member may have appeared, disappeared, moved, gone up or
 *   down, or changed its tags, even if no event reports the change.
 */
uint64_t sl_node_view_version(const struct sl_node *node);

#ifdef __cplusplus
}
#endif
