/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The messages of the control socket. The node's reports are sent unchanged; their structs are in
 * lib/api/ and lib/starling/. PROTOCOL.md describes the exchange, and has the layouts as tables for
 * other languages. Run layouts.py after a change to update these tables.
 *
 * Raise SL_CONTROL_VERSION with every change to a struct that is sent. Only request, response and
 * hello never change. Two things need no new version: a field that takes reserved bytes, because
 * others send and read zeros there; and a figure of STATS, because each carries its name.
 */
#include <stdint.h>

#include "lib/api/node_access.h"
#include "lib/api/service.h"
#include "lib/api/user_event.h"

#define SL_CONTROL_SOCKET            "/run/starling/starling.sock"
#define SL_CONTROL_VERSION           28u
#define SL_CONTROL_MAGIC             0x4c525453u /* "STRL" on little-endian machines */
#define SL_CONTROL_REQUEST_BYTES_MAX 16384u      /* payload of a request */
#define SL_CONTROL_PAGE_MEMBERS      96u         /* most in one answer to MEMBERS */
#define SL_CONTROL_PAGE_ITEMS        48u         /* most in one answer to STATE */
#define SL_CONTROL_PAGE_FACTS        48u         /* most in one answer to FACTS */
#define SL_CONTROL_PAGE_BFD          96u         /* most in one answer to BFD */
#define SL_CONTROL_METRICS           1024u       /* most figures in one answer to STATS */

enum sl_control_type {
    SL_CONTROL_HELLO = 1,    /* struct sl_control_hello, both ways */
    SL_CONTROL_INFO = 2,     /* -> struct sl_node_info */
    SL_CONTROL_STATS = 3,    /* -> stream of struct sl_control_metric, at the end a struct
                                sl_control_moment */
    SL_CONTROL_MEMBERS = 4,  /* struct sl_control_page -> stream of struct sl_member_info, at the
                                end a struct sl_control_page: the next to request; `most` 0: none */
    SL_CONTROL_EVENTS = 5,   /* struct sl_control_events -> stream of struct sl_node_event */
    SL_CONTROL_JOIN = 6,     /* seeds, each terminated by a zero */
    SL_CONTROL_LEAVE = 7,    /* answered at once; then the node leaves, and the daemon ends */
    SL_CONTROL_UPDATE = 8,   /* the node's own tags, all of them: lines key=value, without a zero */
    SL_CONTROL_SEEDS = 9,    /* -> stream of struct sl_node_seed */
    SL_CONTROL_REMOVE = 10,  /* name, without a zero, of a dead or left member */
    SL_CONTROL_GET = 11,     /* struct sl_control_state_key -> struct sl_soft_item */
    SL_CONTROL_SET = 12,     /* struct sl_soft_write, which ends after the value */
    SL_CONTROL_DELETE = 13,  /* struct sl_soft_write with only a key */
    SL_CONTROL_STATE = 14,   /* struct sl_control_state -> stream of struct sl_soft_item, at the
                                end a struct sl_control_page as for MEMBERS */
    SL_CONTROL_WATCH = 15,   /* struct sl_control_state_key -> endless stream of
                                struct sl_node_change */
    SL_CONTROL_SEND = 16,    /* struct sl_user_event, which ends after the payload */
    SL_CONTROL_SERVICE = 17, /* struct sl_service_command */
    SL_CONTROL_ASK = 18, /* a key, without a zero; members then exchange its samples for a minute */
    SL_CONTROL_AGGREGATE = 19,  /* struct sl_control_sampled -> struct sl_aggregate */
    SL_CONTROL_KEY_LIST = 20,   /* -> struct sl_node_keys */
    SL_CONTROL_FACTS = 25,      /* struct sl_control_page -> stream of struct sl_fact, at the
                                   end a struct sl_control_page as for MEMBERS */
    SL_CONTROL_AUTHORITY = 26,  /* -> struct sl_node_authority */
    SL_CONTROL_BFD = 27,        /* struct sl_control_page -> stream of struct sl_node_bfd, at the
                                   end a struct sl_control_page as for MEMBERS */
    SL_CONTROL_NEIGHBOURS = 28, /* -> stream of struct sl_node_neighbour */
    SL_CONTROL_CAPTURE = 29,    /* -> endless stream of struct sl_node_packet, each of which ends
                                   after its bytes. The first has none: capturing has begun. Only for
                                   clients that may change the node */
    SL_CONTROL_RELOAD = 30,     /* -> struct sl_node_reloaded */
    SL_CONTROL_OWNERS = 31,     /* -> stream of struct sl_node_owner */
    SL_CONTROL_MOVE = 32, /* struct sl_node_move; OWNERS then shows whether the group has moved */
    SL_CONTROL_HISTOGRAM = 33, /* struct sl_control_histogram -> stream of struct sl_control_slot */
    SL_CONTROL_TYPES
};

struct sl_control_request {
    uint32_t id; /* the client's choice; comes back in responses */
    uint16_t type;
    uint16_t reserved; /* 0 */
    uint32_t payload_bytes;
};

enum {
    SL_CONTROL_MORE = 1, /* the stream goes on */
};

struct sl_control_response {
    uint32_t for_id;
    int32_t status; /* 0, or an errno value */
    uint32_t flags;
    uint32_t payload_bytes;
};

struct sl_control_hello {
    uint32_t magic;
    uint32_t version;
    uint32_t pid;  /* the server's process id; a client sends 0 */
    uint32_t life; /* set by the server: random for each process, whose events count from 1 */
};

/* Members in the order of ids. A member that stays known is on exactly one page of a walk. */
struct sl_control_page {
    uint64_t after; /* 0, or the id of the last member seen */
    uint32_t most;  /* members to answer with; 0: as many as a page has */
    uint32_t reserved;
};

/* One figure of the node: lib/api/metrics.h. Figures of one item follow each other. */
struct sl_control_metric {
    uint64_t value;
    uint32_t is_gauge; /* 0: a counter, which only grows; 1: the value now */
    char unit[12];     /* "ns", "bytes", "permille"; empty: a plain number */
    char name[40];     /* printable ASCII without blanks, such as "probes.started" */
    char label[12];    /* such as "class", if several share `name`, which then has a dot */
    char item[28];     /* which of them this is, such as "probe"; or empty */
    char help[72];
};

struct sl_control_moment {
    uint64_t time_ns; /* monotonic: rates are differences of two answers */
};

struct sl_control_events {
    uint64_t after;  /* 0, or the sequence of the last event seen */
    uint32_t follow; /* 0: only the events that the node remembers; 1: later ones too */
    uint32_t reserved;
};

/* Selects soft state. Status ENXIO means that the node knows no such member. */
struct sl_control_state_key {
    char owner[SL_NAME_BYTES_MAX + 1]; /* a member's name; empty: this node for GET, else any */
    char key[SL_KEY_BYTES_MAX + 1];    /* STATE, WATCH: the prefix of the keys */
};

struct sl_control_state {
    struct sl_control_page page; /* in the order of the items' ids */
    struct sl_control_state_key key;
};

struct sl_control_sampled {
    char key[SL_KEY_BYTES_MAX + 1];
    char zone[SL_ZONE_BYTES_MAX + 1]; /* empty: all members */
};

struct sl_control_histogram {
    uint32_t which; /* enum sl_node_histogram */
};

/* A slot of a histogram that is not empty. */
struct sl_control_slot {
    uint64_t up_to_ns; /* the longest time that it stands for */
    uint64_t count;
};

#ifdef __cplusplus
/* If one of these fails, correct it, and raise SL_CONTROL_VERSION. */
#define SL_CONTROL_SIZE(type, bytes) static_assert(sizeof(struct type) == (bytes), #type)
#else
#define SL_CONTROL_SIZE(type, bytes) _Static_assert(sizeof(struct type) == (bytes), #type)
#endif
SL_CONTROL_SIZE(sl_control_request, 12);
SL_CONTROL_SIZE(sl_control_response, 16);
SL_CONTROL_SIZE(sl_control_hello, 16);
SL_CONTROL_SIZE(sl_control_page, 16);
SL_CONTROL_SIZE(sl_control_metric, 176);
SL_CONTROL_SIZE(sl_control_moment, 8);
SL_CONTROL_SIZE(sl_control_histogram, 4);
SL_CONTROL_SIZE(sl_control_slot, 16);
SL_CONTROL_SIZE(sl_control_events, 16);
SL_CONTROL_SIZE(sl_control_state_key, 128);
SL_CONTROL_SIZE(sl_control_state, 144);
SL_CONTROL_SIZE(sl_control_sampled, 128);
SL_CONTROL_SIZE(sl_member_info, 560);
SL_CONTROL_SIZE(sl_node_info, 15024);
SL_CONTROL_SIZE(sl_node_event, 808);
SL_CONTROL_SIZE(sl_node_seed, 400);
SL_CONTROL_SIZE(sl_soft_item, 1200);
SL_CONTROL_SIZE(sl_soft_write, 1112);
SL_CONTROL_SIZE(sl_node_change, 1224);
SL_CONTROL_SIZE(sl_user_event, 578);
SL_CONTROL_SIZE(sl_service_command, 16);
SL_CONTROL_SIZE(sl_aggregate, 872);
SL_CONTROL_SIZE(sl_node_keys, 2532);
SL_CONTROL_SIZE(sl_fact, 1168);
SL_CONTROL_SIZE(sl_node_authority, 1864);
SL_CONTROL_SIZE(sl_node_bfd, 96);
SL_CONTROL_SIZE(sl_node_neighbour, 120);
SL_CONTROL_SIZE(sl_node_packet, 24);
SL_CONTROL_SIZE(sl_node_reloaded, 2560);
SL_CONTROL_SIZE(sl_node_owner, 768);
SL_CONTROL_SIZE(sl_node_move, 128);
