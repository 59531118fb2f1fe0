/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Events that the engine reports to its host (host.h) during a step or command. Pointers in an
 * event are valid only during the callback.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/event_types.h"

struct sl_cold; /* lib/store/view/cold.h */

/*
 * The contents of a user event or message. Many other event types also use `name` and `payload`,
 * which become `detail` and `payload` in lib/starling/event.h.
 */
struct sl_event_user_data {
    uint64_t event_id; /* identifies a user event; the same on every node */
    union {
        uint64_t lamport_time;
        uint64_t term; /* in the events of a group */
    };
    const char *name; /* event name or other detail; not NUL-terminated */
    const void *payload;
    uint16_t payload_bytes;
    uint8_t name_bytes;
    bool is_pair_key_required; /* for MESSAGE: only the pair key would have been accepted */
};

struct sl_event {
    enum sl_event_type type;
    /* Member ID, or the hash of a zone's name or of a BFD peer's address. */
    uint64_t id;
    uint64_t word;          /* the member's new state word, or 0 if the event reports none */
    uint64_t previous_word; /* state word before the change, or 0 if unknown or not reported */
    uint64_t accuser_id;    /* the accuser (SUSPECT, DEAD) or the issuing node (REMOVED) */
    /*
     * An address specific to the event, if any: for example, the conflicting or rejected node, the
     * seed that replied, the BFD peer, or the member's address on the affected plane.
     */
    struct sl_endpoint endpoint;
    /*
     * The member's name and addresses, or NULL if the event supplies none. Zone events use any
     * member of the zone.
     */
    const struct sl_cold *cold;
    const char *text;              /* name of the event's subject if `cold` is NULL; may be NULL */
    const struct sl_cold *accuser; /* NULL if the accuser is unknown */
    uint64_t lasted_ns; /* BFD: time in the previous state. SELF_SUSPECTED: the preceding stall */
    struct sl_event_user_data user; /* for USER and MESSAGE, `id` and `cold` are the sender's */
};

/* A self-contained copy of an event, as read from the feed. lib/libstarling/events.c converts it to
 * the public type. */
struct sl_feed_event {
    uint64_t sequence; /* starts at 1; a gap means that the reader fell behind */
    uint64_t time_ns;  /* CLOCK_REALTIME */
    uint32_t type;     /* enum sl_event_type */
    /* For MESSAGE: true if the frame had to be encrypted with the sender's pair key. */
    bool is_pair_key_required;
    uint64_t id, word, previous_word, accuser_id; /* as in struct sl_event */
    struct sl_endpoint endpoint;
    char name[SL_NAME_BYTES_MAX + 1];    /* the subject's name; may be empty for this node */
    char accuser[SL_NAME_BYTES_MAX + 1]; /* empty if there is none or it is unknown */
    uint64_t lasted_ns;                  /* as in struct sl_event */
    union {
        uint64_t lamport_time; /* for USER, the sender's Lamport timestamp */
        uint64_t term;         /* for a group, the term that this node has begun or ended, or 0 */
    };
    char detail[SL_NAME_BYTES_MAX + 1]; /* depends on the type; for USER, the event's name */
    uint16_t payload_bytes;             /* 0 if the event has no payload */
    uint8_t payload[SL_USER_EVENT_BYTES_MAX + 6]; /* zero-padded */
};

static inline bool sl_event_is_zone_reachability(enum sl_event_type type)
{
    return type == SL_EVENT_ZONE_UNREACHABLE || type == SL_EVENT_ZONE_REACHABLE;
}

/* Return true if the event's `cold` field identifies a zone rather than a member. */
static inline bool sl_event_has_zone_subject(enum sl_event_type type)
{
    return sl_event_is_zone_reachability(type) || type == SL_EVENT_PMTU_REDUCED ||
           type == SL_EVENT_PMTU_RESTORED;
}
