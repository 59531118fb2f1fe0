/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Events that a node reports about the cluster and itself.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <starling/endpoint.h>
#include <starling/sizes.h>
#include <starling/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Event types. Later versions may append more, so ignore those that you do not know.
 *
 * Link, address conflict, and BFD events require libstarling-dpdk.
 */
enum sl_event_type {
    /** A member was discovered, came back, or refuted a suspicion. */
    SL_EVENT_MEMBER_ALIVE,
    /** A member is suspected of having failed. */
    SL_EVENT_MEMBER_SUSPECT,
    /** A member was declared dead. */
    SL_EVENT_MEMBER_DEAD,
    /** A member left gracefully. */
    SL_EVENT_MEMBER_LEFT,
    /** A live member has a new address or incarnation. */
    SL_EVENT_MEMBER_UPDATED,
    /** A dead or departed member was deleted at the end of the retention period. */
    SL_EVENT_MEMBER_REAPED,
    /** This node was reported as suspect or dead. It refutes the report immediately. */
    SL_EVENT_SELF_SUSPECTED,
    /**
     * This node has joined and knows the cluster's members. The event follows the initial
     * #SL_EVENT_MEMBER_UP events. `endpoint` is the seed that replied; `detail` is "bootstrapped"
     * if the node started a new cluster.
     */
    SL_EVENT_SELF_JOINED,
    /** This node has finished leaving. */
    SL_EVENT_SELF_LEFT,
    /** Another node, at `endpoint`, uses this node's name. */
    SL_EVENT_NAME_CONFLICT,
    /** This node cannot join yet, because the node at `endpoint` already uses its name. */
    SL_EVENT_NAME_IN_USE,
    /** The member table is full, so a member was rejected. Reported at most once per second. */
    SL_EVENT_MEMBER_LIMIT,
    /** The zone `name` is unreachable as a whole. */
    SL_EVENT_ZONE_UNREACHABLE,
    /** The zone `name` is reachable again. */
    SL_EVENT_ZONE_REACHABLE,
    /** This node's link is down. It reports no member as failed until the link returns. */
    SL_EVENT_LINK_DOWN,
    /** This node's link is up again. */
    SL_EVENT_LINK_UP,
    /**
     * Another host also uses `endpoint`, an address of this node or of a neighbor. `name` is that
     * host's MAC address.
     */
    SL_EVENT_ADDRESS_CONFLICT,
    /** Large frames to the zone `name` are lost, so the node sends smaller ones. */
    SL_EVENT_PMTU_REDUCED,
    /** Large frames reach the zone `name` again. */
    SL_EVENT_PMTU_RESTORED,
    /** An operator removed a dead or departed member. */
    SL_EVENT_MEMBER_REMOVED,
    /** A member's service state changed to `detail`, such as "draining". */
    SL_EVENT_SERVICE_CHANGED,
    /** A member called sl_node_send_event(). `detail` is the event's name. */
    SL_EVENT_USER,
    /** The node at `endpoint` claimed a member's name with a different signing key. */
    SL_EVENT_KEY_REJECTED,
    /** The authority revoked a member, possibly this node. */
    SL_EVENT_REVOKED,
    /** The authority lifted a revocation. */
    SL_EVENT_UNREVOKED,
    /** No node has reached the authority's store recently. */
    SL_EVENT_POLICY_STALE,
    /** A node has reached the authority's store again. */
    SL_EVENT_POLICY_FRESH,
    /** A member stopped responding to fast probes. */
    SL_EVENT_NEIGHBOR_DOWN,
    /** A member responds to fast probes. */
    SL_EVENT_NEIGHBOR_UP,
    /** Fast probes found a degraded path. `detail` is "loss" or "round trip". */
    SL_EVENT_NEIGHBOR_DEGRADED,
    /** A degraded path has recovered. */
    SL_EVENT_NEIGHBOR_OK,
    /** The BFD session with `endpoint` went down. `detail` is the reason. */
    SL_EVENT_BFD_DOWN,
    /** The BFD session with `endpoint` came up. */
    SL_EVENT_BFD_UP,
    /** No member responds to this node, so it postpones reporting them as failed. */
    SL_EVENT_ISOLATED,
    /** This node is no longer isolated. */
    SL_EVENT_RECONNECTED,
    /** The set of members or addresses that should receive traffic has changed. */
    SL_EVENT_UP_SET_CHANGED,
    /** This node now owns the failover group `detail`. `payload` is the reason; see group.h. */
    SL_EVENT_GROUP_ACQUIRED,
    /** This node no longer owns the failover group `detail`. */
    SL_EVENT_GROUP_RELEASED,
    /** The member `name` now owns the failover group `detail`. */
    SL_EVENT_GROUP_MOVED,
    /** The plane `detail` has no link, or many members do not respond in it. */
    SL_EVENT_PLANE_DOWN,
    /** The plane `detail` has recovered. */
    SL_EVENT_PLANE_UP,
    /** A member responds in the other plane, but not in the plane `detail`. */
    SL_EVENT_PATH_DOWN,
    /** A member responds in the plane `detail` again. */
    SL_EVENT_PATH_UP,
    /** A member, possibly this node, should now receive traffic; see sl_node_is_up(). */
    SL_EVENT_MEMBER_UP,
    /** A member should no longer receive traffic, for any reason. */
    SL_EVENT_MEMBER_DOWN,
    /** A member sent `payload` to this node with sl_node_send(). */
    SL_EVENT_MESSAGE,
    /** `payload` is a log message, and `detail` is "error", "warning", or "notice". */
    SL_EVENT_LOG,
};

/** An event. It contains no pointers, and fields that do not apply to its type are zero. */
struct sl_node_event {
    /** Set to `sizeof(struct sl_node_event)`; see version.h. */
    size_t size_bytes;
    /** Sequence number, starting at 1. A gap means that the event queue overflowed. */
    uint64_t sequence;
    /** Time of the event, in nanoseconds of CLOCK_REALTIME. */
    uint64_t time_ns;
    /** ID of the member that the event is about, or an opaque ID of the zone or BFD peer. */
    uint64_t id;
    /** The member's sl_member::generation, if `status` is known. */
    uint64_t generation;
    /** ID of the node that suspected the member, declared it dead, or removed it. After a crash
     * notice, it equals `id`. */
    uint64_t accuser_id;
    /** For BFD events, the time that the session spent in its previous state, in nanoseconds. For
     * #SL_EVENT_SELF_SUSPECTED, the length of the stall from which this node has just resumed, or
     * 0. */
    uint64_t lasted_ns;
    /**
     * For #SL_EVENT_USER, a Lamport timestamp: it exceeds those of the user events that the sender
     * had seen since it started. The exception is an implausibly high timestamp, which the sender
     * clamps so that a forged event cannot exhaust its Lamport clock.
     */
    uint64_t lamport_time;
    /** For #SL_EVENT_GROUP_ACQUIRED and #SL_EVENT_GROUP_RELEASED, the term; see sl_group_term(). */
    uint64_t term;
    /** A value of #sl_event_type. */
    uint32_t type;
    /** The member's #sl_liveness after the event. */
    uint32_t status;
    /** The member's #sl_liveness before a change of status. */
    uint32_t previous_status;
    /** The member's address, unless the event type specifies another. */
    struct sl_endpoint endpoint;
    /** Length of `payload`, in bytes. */
    uint32_t payload_bytes;
    /** True if the event is about this node. `id` and `name` are then its own. */
    bool is_self;
    /** For #SL_EVENT_MESSAGE, true if no other member could have sent it; see sl_node_send(). */
    bool is_sender_verified;
    /** Padding. */
    uint8_t reserved[2];
    /** The member's name, unless the event type specifies another. Empty if unknown. */
    char name[SL_NAME_BYTES_MAX + 1];
    /** Name of `accuser_id`. Empty if unknown. */
    char accuser[SL_NAME_BYTES_MAX + 1];
    /** A string whose meaning depends on the event type. */
    char detail[SL_NAME_BYTES_MAX + 1];
    /** Payload, followed by a NUL so that text can be used as a string. */
    uint8_t payload[SL_USER_EVENT_BYTES_MAX + 8];
};

/**
 * Get the name of an event type, as `starling events` prints it. Thread-safe.
 *
 * @param type
 *   A value of #sl_event_type.
 * @return
 *   A static string, or "unknown" if @p type is not recognized.
 */
const char *sl_event_name(uint32_t type);

#ifdef __cplusplus
}
#endif
