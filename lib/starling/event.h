/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What a node reports about members and itself. Later versions may add types at the end. Some types
 * need starlingd or libstarling-dpdk: those of links, neighbours, BFD and traffic. */
#include <stdint.h>

#include <starling/endpoint.h>
#include <starling/sizes.h>

#define SL_EVENTS(X)                                                                               \
    X(MEMBER_ALIVE,                                                                                \
      "alive") /* newly known, back with a higher incarnation, or suspicion refuted */             \
    X(MEMBER_SUSPECT, "suspect")                                                                   \
    X(MEMBER_DEAD, "dead")                                                                         \
    X(MEMBER_LEFT, "left")                                                                         \
    X(MEMBER_UPDATED, "updated")     /* a live member has a new address or incarnation */          \
    X(MEMBER_FORGOTTEN, "forgotten") /* dead or left for longer than the retention */              \
    X(SELF_ACCUSED, "accused") /* this node was called suspect or dead; it refutes at once */      \
    X(SELF_JOINED, "joined")   /* the view is complete; follows the members' `up` events. `detail` \
                                  is "bootstrapped" if this node started a cluster alone */        \
    X(SELF_LEFT, "self-left")  /* this node's leave was spread */                                  \
    X(CONFLICT, "conflict")    /* another node, at `endpoint`, has this node's name */             \
    X(CONFLICT_YIELD, "conflict-yield")     /* this node waits: the other had the name first */    \
    X(MEMBERS_FULL, "members-full")         /* a member was refused; at most once a second */      \
    X(ZONE_UNREACHABLE, "zone-unreachable") /* nobody in the zone `name` answers */                \
    X(ZONE_REACHABLE, "zone-reachable")     /* a member of that zone answers again */              \
    X(LINK_DOWN, "link-down")               /* this node's link; it accuses nobody meanwhile */    \
    X(LINK_UP, "link-up")                                                                          \
    X(ADDRESS_CONFLICT, "address-conflict") /* the MAC address `name` has `endpoint`, too: an      \
                                               address of this node or of a neighbour */           \
    X(PMTU_SHORT, "pmtu-short") /* long frames to that zone are lost: short ones are sent there */ \
    X(PMTU_LONG, "pmtu-long")   /* long frames to that zone arrive again */                        \
    X(MEMBER_REMOVED, "removed")          /* dead or left, and removed by an operator */           \
    X(SERVICE, "service")                 /* a member is `detail` now, such as "draining" */       \
    X(USER, "user")                       /* the member `name` called sl_node_announce() */        \
    X(KEY_REFUSED, "key-refused")         /* `endpoint` claims a member's name with another key */ \
    X(REVOKED, "revoked")                 /* the authority revoked a member, maybe this node */    \
    X(ALLOWED, "allowed")                 /* no longer revoked */                                  \
    X(AUTHORITY_STALE, "authority-stale") /* no node has reached the authority's store lately */   \
    X(AUTHORITY_FRESH, "authority-fresh") /* a node has reached that store again */                \
    X(NEIGHBOUR_DOWN, "neighbour-down")   /* a fast neighbour does not answer */                   \
    X(NEIGHBOUR_UP, "neighbour-up")       /* a fast neighbour answers */                           \
    X(NEIGHBOUR_DEGRADED,                                                                          \
      "neighbour-degraded")         /* its path is bad: `detail` is "loss" or "round trip" */      \
    X(NEIGHBOUR_OK, "neighbour-ok") /* the path is good again */                                   \
    X(BFD_DOWN, "bfd-down")         /* the session with `endpoint` is down; `detail` says why */   \
    X(BFD_UP, "bfd-up")                                                                            \
    X(CUT_OFF, "cut-off")   /* no other member answers this node; it accuses nobody at first */    \
    X(IN_REACH, "in-reach") /* a member answers this node again */                                 \
    X(TRAFFIC, "traffic")   /* traffic may now go to other members or addresses */                 \
    X(OWNER_TAKEN, "owner-taken") /* this node serves the group `detail`; `payload` says why */    \
    X(OWNER_GIVEN, "owner-given") /* this node no longer serves that group */                      \
    X(OWNER_OTHER, "owner-other") /* the member `name` has the group `detail` now */               \
    X(PLANE_DOWN,                                                                                  \
      "plane-down") /* the plane `detail` has no link, or is silent for many members */            \
    X(PLANE_UP, "plane-up")                                                                        \
    X(PATH_DOWN, "path-down") /* a member answers in one plane, but not in the plane `detail` */   \
    X(PATH_UP, "path-up")                                                                          \
    X(MEMBER_UP, "up")     /* the member, maybe this node, may get traffic now */                  \
    X(MEMBER_DOWN, "down") /* the member may get no traffic any more, for whatever reason */       \
    X(MESSAGE, "message")  /* the member `name` has sent `payload` to this node alone */           \
    X(VALUE, "value") /* the member's key `detail` was set or is gone; see the option `watch` */   \
    X(LOG, "log")     /* an agent's line `payload`; `detail` is "error", "warning" or "notice" */

enum sl_event_type {
#define SL_EVENT_ENUM(name, text) SL_EVENT_##name,
    SL_EVENTS(SL_EVENT_ENUM)
#undef SL_EVENT_ENUM
        SL_EVENT_COUNT
};

struct sl_node_event {
    uint64_t sequence; /* from 1, without gaps unless the reader was too slow */
    uint64_t time_ns;  /* CLOCK_REALTIME */
    uint32_t type;     /* enum sl_event_type */
    uint32_t reserved;
    uint64_t id, word, previous_word, accuser_id; /* the member's, unless the type says something
                                                     else; previous_word 0: it was not known */
    struct sl_endpoint endpoint;
    char name[SL_NAME_BYTES_MAX + 1];    /* empty: this node */
    char accuser[SL_NAME_BYTES_MAX + 1]; /* empty: none, or its name was not known */
    uint32_t reserved2;
    uint64_t lasted_ns;    /* BFD: how long the session was down or up before this change */
    uint64_t lamport_time; /* USER: greater than those of events that its sender had seen */
    char detail[SL_NAME_BYTES_MAX + 1];           /* USER: the event's name */
    uint16_t payload_bytes;                       /* USER, MESSAGE, LOG */
    uint8_t payload[SL_USER_EVENT_BYTES_MAX + 6]; /* zeros follow it */
};

/* "unknown": a type of a later version. */
SL_INLINE const char *sl_event_name(uint32_t type)
{
    static const char *const names[] = {
#define SL_EVENT_NAME(name, text) text,
        SL_EVENTS(SL_EVENT_NAME)
#undef SL_EVENT_NAME
    };
    return type < SL_EVENT_COUNT ? names[type] : "unknown";
}
