/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Events that the engine reports to its host (host.h), on the engine's thread, during a step or
 * command. The host copies what it keeps. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/event_types.h"
#include "lib/api/ip_address.h"

struct sl_cold; /* lib/store/view/cold.h */

/* A user event that a member sent. Valid during the call only. */
struct sl_event_of_user {
    uint64_t event_id; /* equal at all members */
    uint64_t lamport_time;
    const char *name; /* the event's, or the service's; not terminated */
    const void *payload;
    uint16_t payload_bytes;
    uint8_t name_bytes;
    bool
        is_pair_key_required; /* MESSAGE: one sealed with the cluster key would have been dropped */
};

struct sl_event {
    enum sl_event_type type;
    uint64_t id;            /* zone events: the hash of the zone's name; BFD events: the hash of the
                               neighbor's address, unless it is a member */
    uint64_t word;          /* after the change; zone events: 0 */
    uint64_t previous_word; /* before it; 0 = was not known */
    uint64_t accuser_id;    /* SUSPECT and DEAD; REMOVED: the operator's node */
    struct sl_endpoint endpoint; /* CONFLICT: the other node; SELF_JOINED: the seed that answered,
                                    unset without seeds; else unset */
    const struct sl_cold *cold;  /* name and more; zone events: of a member of that zone; NULL for
                                    this node; valid during the call only */
    const char *text; /* a name without a cold record, or NULL; valid as long as `cold` */
    const struct sl_cold
        *accuser; /* the accuser's cold record; NULL if it is not known; valid as long as `cold` */
    uint64_t lasted_ns; /* BFD events: how long the session was down or up before this change */
    struct sl_event_of_user user; /* USER; `id` and `cold` are the sender's */
};

/* A self-contained copy of an event, as read from the feed. lib/embed/events.c converts it to the
 * public type. */
struct sl_feed_event {
    uint64_t sequence;         /* from 1, without gaps unless the reader was too slow */
    uint64_t time_ns;          /* CLOCK_REALTIME */
    uint32_t type;             /* enum sl_event_type */
    bool is_pair_key_required; /* as in struct sl_event_of_user */
    uint64_t id, word, previous_word, accuser_id; /* the member's, unless the type says something
                                                     else; previous_word 0: it was not known */
    struct sl_endpoint endpoint;
    char name[SL_NAME_BYTES_MAX + 1];    /* empty: this node */
    char accuser[SL_NAME_BYTES_MAX + 1]; /* empty: none, or its name was not known */
    uint64_t lasted_ns;    /* BFD: how long the session was down or up before this change */
    uint64_t lamport_time; /* USER: greater than those of events that its sender had seen */
    char detail[SL_NAME_BYTES_MAX + 1];           /* USER: the event's name */
    uint16_t payload_bytes;                       /* USER, MESSAGE, LOG */
    uint8_t payload[SL_USER_EVENT_BYTES_MAX + 6]; /* zeros follow it */
};

static inline bool sl_event_is_of_zone(enum sl_event_type type)
{
    return type == SL_EVENT_ZONE_UNREACHABLE || type == SL_EVENT_ZONE_REACHABLE;
}

/* `cold` names a zone, not a member. */
static inline bool sl_event_names_zone(enum sl_event_type type)
{
    return sl_event_is_of_zone(type) || type == SL_EVENT_PMTU_REDUCED ||
           type == SL_EVENT_PMTU_RESTORED;
}
