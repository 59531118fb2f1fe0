/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The names of the event types. The list is private so that programs do not compile it in. */
#include "lib/starling/event.h"

#define SL_EVENTS(X)                           \
    X(MEMBER_ALIVE, "alive")                   \
    X(MEMBER_SUSPECT, "suspect")               \
    X(MEMBER_DEAD, "dead")                     \
    X(MEMBER_LEFT, "left")                     \
    X(MEMBER_UPDATED, "updated")               \
    X(MEMBER_REAPED, "forgotten")              \
    X(SELF_ACCUSED, "accused")                 \
    X(SELF_JOINED, "joined")                   \
    X(SELF_LEFT, "self-left")                  \
    X(CONFLICT, "conflict")                    \
    X(CONFLICT_YIELD, "conflict-yield")        \
    X(MEMBERS_FULL, "members-full")            \
    X(ZONE_UNREACHABLE, "zone-unreachable")    \
    X(ZONE_REACHABLE, "zone-reachable")        \
    X(LINK_DOWN, "link-down")                  \
    X(LINK_UP, "link-up")                      \
    X(ADDRESS_CONFLICT, "address-conflict")    \
    X(PMTU_SHORT, "pmtu-short")                \
    X(PMTU_LONG, "pmtu-long")                  \
    X(MEMBER_REMOVED, "removed")               \
    X(SERVICE, "service")                      \
    X(USER, "user")                            \
    X(KEY_REFUSED, "key-refused")              \
    X(REVOKED, "revoked")                      \
    X(ALLOWED, "allowed")                      \
    X(AUTHORITY_STALE, "authority-stale")      \
    X(AUTHORITY_FRESH, "authority-fresh")      \
    X(NEIGHBOR_DOWN, "neighbour-down")         \
    X(NEIGHBOR_UP, "neighbour-up")             \
    X(NEIGHBOR_DEGRADED, "neighbour-degraded") \
    X(NEIGHBOR_OK, "neighbour-ok")             \
    X(BFD_DOWN, "bfd-down")                    \
    X(BFD_UP, "bfd-up")                        \
    X(ISOLATED, "cut-off")                     \
    X(RECONNECTED, "in-reach")                 \
    X(TRAFFIC, "traffic")                      \
    X(VIP_ACQUIRED, "owner-taken")             \
    X(VIP_RELEASED, "owner-given")             \
    X(VIP_MOVED, "owner-other")                \
    X(PLANE_DOWN, "plane-down")                \
    X(PLANE_UP, "plane-up")                    \
    X(PATH_DOWN, "path-down")                  \
    X(PATH_UP, "path-up")                      \
    X(MEMBER_UP, "up")                         \
    X(MEMBER_DOWN, "down")                     \
    X(MESSAGE, "message")                      \
    X(VALUE, "value")                          \
    X(LOG, "log")

#define SL_EVENT_PLUS_ONE(name, text) +1
#define SL_EVENT_COUNT                (0 SL_EVENTS(SL_EVENT_PLUS_ONE))
