/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The names of the event types. The list is private so that programs do not compile it in. */
#include "lib/starling/event.h"

/* X(constant, name, description) */
#define SL_EVENTS(X)                                                                               \
    X(MEMBER_ALIVE, "alive",                                                                       \
      "A member was discovered, has restarted, or has refuted a suspicion.")                       \
    X(MEMBER_SUSPECT, "suspect",                                                                   \
      "A member did not respond to a probe and is suspected of having failed.")                    \
    X(MEMBER_DEAD, "dead", "A member was declared dead.")                                          \
    X(MEMBER_LEFT, "left", "A member left gracefully.")                                            \
    X(MEMBER_UPDATED, "updated", "A live member has a new address or incarnation.")                \
    X(MEMBER_REAPED, "reaped",                                                                     \
      "A dead or departed member was deleted at the end of the retention period.")                 \
    X(SELF_SUSPECTED, "self-suspected",                                                            \
      "This node was reported as suspect or dead and refuted the report.")                         \
    X(SELF_JOINED, "joined", "This node joined the cluster or bootstrapped a new one.")            \
    X(SELF_LEFT, "self-left", "This node finished leaving the cluster.")                           \
    X(NAME_CONFLICT, "name-conflict", "Another node is using this node's name.")                   \
    X(NAME_IN_USE, "name-in-use",                                                                  \
      "This node is waiting to join because another node is already using the same name.")         \
    X(MEMBER_LIMIT, "member-limit", "A new member was rejected because the member table is full.") \
    X(ZONE_UNREACHABLE, "zone-unreachable", "An entire zone stopped responding.")                  \
    X(ZONE_REACHABLE, "zone-reachable", "A previously unreachable zone is responding again.")      \
    X(LINK_DOWN, "link-down", "This node's link went down.")                                       \
    X(LINK_UP, "link-up", "This node's link came back up.")                                        \
    X(ADDRESS_CONFLICT, "address-conflict",                                                        \
      "Another host is using the address of this node or of a neighbor.")                          \
    X(PMTU_REDUCED, "pmtu-reduced",                                                                \
      "Large packets to a zone are being lost, so this node now sends smaller packets.")           \
    X(PMTU_RESTORED, "pmtu-restored", "Large packets reach a zone again.")                         \
    X(MEMBER_REMOVED, "removed", "An operator removed a dead or departed member.")                 \
    X(SERVICE_CHANGED, "service-changed",                                                          \
      "A member changed to serving, draining, maintenance, or unhealthy.")                         \
    X(USER, "user", "A member broadcast a user event.")                                            \
    X(KEY_REJECTED, "key-rejected",                                                                \
      "A node claimed a member's name with a different signing key.")                              \
    X(REVOKED, "revoked", "The authority revoked a member, possibly this node.")                   \
    X(UNREVOKED, "unrevoked", "The authority lifted a member's revocation.")                       \
    X(POLICY_STALE, "policy-stale", "No member has reached the policy store recently.")            \
    X(POLICY_FRESH, "policy-fresh", "A member reached the policy store again.")                    \
    X(NEIGHBOR_DOWN, "neighbor-down", "A neighbor stopped responding to fast probes.")             \
    X(NEIGHBOR_UP, "neighbor-up", "A neighbor started responding to fast probes.")                 \
    X(NEIGHBOR_DEGRADED, "neighbor-degraded",                                                      \
      "The path to a neighbor has high packet loss or latency.")                                   \
    X(NEIGHBOR_OK, "neighbor-ok", "A degraded path to a neighbor recovered.")                      \
    X(BFD_DOWN, "bfd-down", "A BFD session went down.")                                            \
    X(BFD_UP, "bfd-up", "A BFD session came up.")                                                  \
    X(ISOLATED, "isolated", "No other member responds to this node.")                              \
    X(RECONNECTED, "reconnected", "This node is no longer isolated.")                              \
    X(UP_SET_CHANGED, "up-set-changed",                                                            \
      "The set of members that should receive traffic changed, or the address or tags of one of "  \
      "those members changed.")                                                                    \
    X(GROUP_ACQUIRED, "group-acquired", "This node became the owner of a failover group.")         \
    X(GROUP_RELEASED, "group-released", "This node no longer owns a failover group.")              \
    X(GROUP_MOVED, "group-moved", "Another member became the owner of a failover group.")          \
    X(PLANE_DOWN, "plane-down",                                                                    \
      "A network plane lost its link, or many members stopped responding on that plane.")          \
    X(PLANE_UP, "plane-up", "A plane recovered.")                                                  \
    X(PATH_DOWN, "path-down", "A member responds on only one of the two network planes.")          \
    X(PATH_UP, "path-up", "A member is responding again on the plane where it was unreachable.")   \
    X(MEMBER_UP, "up", "A member became eligible to receive traffic.")                             \
    X(MEMBER_DOWN, "down", "A member is no longer eligible to receive traffic.")                   \
    X(MESSAGE, "message", "A member sent a direct message to this node.")                          \
    X(LOG, "log", "The node logged a message (embedded nodes only).")

#define SL_EVENT_PLUS_ONE(name, text, description) +1
#define SL_EVENT_COUNT                             (0 SL_EVENTS(SL_EVENT_PLUS_ONE))
