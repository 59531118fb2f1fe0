/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Functions of a running node for ports (control socket, metrics, modules). main() provides the
 * implementation, so that ports know no cores. All calls come from the control thread; results are
 * copies that the caller owns. No call delays a packet core by more than one of its loops.
 */
#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "lib/api/command.h"
#include "lib/api/counters.h"
#include "lib/api/engine.h"
#include "lib/api/engine_event.h"
#include "lib/api/histogram.h"
#include "lib/api/ip_address.h"
#include "lib/api/limits.h"
#include "lib/api/metrics.h"
#include "lib/api/node_keys.h"
#include "lib/api/planes.h"
#include "lib/api/service.h"
#include "lib/api/slices.h"
#include "lib/api/soft_state.h"
#include "lib/api/word.h"

/*
 * Each report of a node is one struct. The control socket sends it as JSON, which
 * ports/control/reports.c or a module's requests.c writes. A client that computes with a report
 * reads it back into the same struct.
 */

/* A member's flags. Each is a field of struct sl_member_info, and a boolean in JSON. A new flag is
 * set in dataplane/monitor/inspection.c. All programs that show members then show it. */
#define SL_MEMBER_FLAGS(X)                                                \
    X(up, "traffic may go to it; if not, its status says why")            \
    X(tags_truncated, "it has more tags: STATE has them all, under tag/") \
    X(self, "the node that answers")                                      \
    X(indirect, "it lives, but only other members reach it from the node that answers")

#define SL_MEMBER_FLAG_FIELD(name, help) uint8_t name;

/* A member's status, as all programs show it. Traffic may go to members that are alive or suspect;
 * any other status says why it may not. The first numbers are those of enum sl_status. */
#define SL_MEMBER_STATUSES(X)                                                        \
    X(ALIVE, "alive")                                                                \
    X(SUSPECT, "suspect")                                                            \
    X(DEAD, "dead")                                                                  \
    X(LEFT, "left")                                                                  \
    X(REMOVED, "removed")         /* it has left, because an operator removed it */  \
    X(REVOKED, "revoked")         /* by the authority: all members refuse it */      \
    X(UNREACHABLE, "unreachable") /* it may live, but this node does not reach it */ \
    X(PENDING, "pending")         /* it lives, but its tags have not arrived yet */  \
    X(MAINTENANCE, "maintenance") /* announced by the member */                      \
    X(DRAINING, "draining")       /* announced by the member */                      \
    X(EXPIRED, "expired")         /* its certificate is not valid now */             \
    X(UNHEALTHY, "unhealthy")     /* it would be up, but a health check fails */

enum sl_member_status {
#define SL_MEMBER_STATUS_ENUM(name, text) SL_STATUS_##name,
    SL_MEMBER_STATUSES(SL_MEMBER_STATUS_ENUM)
#undef SL_MEMBER_STATUS_ENUM
        SL_STATUS_COUNT
};
#define SL_NODE_STATUSES 12 /* SL_STATUS_COUNT */

static inline const char *sl_member_status_name(uint32_t status)
{
    static const char *const names[] = {
#define SL_MEMBER_STATUS_NAME(name, text) text,
        SL_MEMBER_STATUSES(SL_MEMBER_STATUS_NAME)
#undef SL_MEMBER_STATUS_NAME
    };
    return status < SL_STATUS_COUNT ? names[status] : "unknown";
}

struct sl_member_info {
    uint64_t id;
    uint64_t word;       /* generation << 24 | refutations << 2 | status (lib/api/word.h) */
    uint64_t accuser_id; /* the accuser of a suspect or dead member, while its event is remembered;
                            the operator's node for a removed one; 0 = none */
    struct sl_endpoint v4, v6;
    struct sl_endpoint second; /* its address in a second plane; port 0: none */
    uint32_t refused;          /* records of its state and events that found no room at this node */
    uint8_t status;            /* enum sl_member_status */
    uint8_t service;           /* enum sl_service: what it announces */
    uint8_t revoked;           /* by the authority: no member accepts anything from it */
    SL_MEMBER_FLAGS(SL_MEMBER_FLAG_FIELD)
    uint8_t paths[SL_PLANES]; /* enum sl_path_state: from the node that answers, in each plane */
    char version[12];         /* of its program, such as 1.0.2; empty: not known */
    char name[SL_NAME_BYTES_MAX + 1];
    char zone[SL_ZONE_BYTES_MAX + 1];          /* never empty: "default" */
    char accuser[SL_NAME_BYTES_MAX + 1];       /* empty: none, or its name was not known */
    char tags[SL_TAGS_BYTES_MAX + 1];          /* lines key=value */
    char failed_checks[SL_FAILED_CHECKS_SIZE]; /* comma-separated names */
};

/* Which members a caller needs, so that the node may skip the others. All zero: all members. */
struct sl_member_query {
    uint64_t after_id;  /* only greater ids: the last one of the page before */
    const char *name;   /* only the member of this name */
    const bool *slices; /* SL_SLICES flags: only members of these slices */
    bool only_unwell;   /* only members whose status is not "alive", or that have a path down */
};

#define SL_NODE_ALARMS_MAX   24
#define SL_NODE_REASON_BYTES 240

/* A problem that the node has now. */
struct sl_alarm {
    uint64_t since_ns; /* CLOCK_REALTIME */
    char kind[24];
    char subject[64]; /* what it is about, such as a seed; empty if its kind has only one */
    char text[240];   /* what is wrong, and where */
    char advice[240]; /* what to do */
};

struct sl_node_info {
    struct sl_member_info self;
    uint64_t uptime_ns;
    uint64_t view_hash;
    uint64_t last_event; /* its sequence; members that are read afterwards include that event */
    uint64_t revocation; /* if self.revoked: the fact's revision; 0: the node no longer has it */
    uint32_t phase;      /* enum sl_phase */
    uint32_t members_by_status[SL_NODE_STATUSES]; /* this node included */
    uint32_t max_members;
    uint32_t workers;
    uint32_t alarm_count;
    char cluster[SL_NAME_BYTES_MAX + 1];
    char profile[8];
    char port[64]; /* the port's spec as configured */
    char version[32];
    char link[8];         /* the port's link: "up", "down", "gone" */
    char second_port[64]; /* the spec of [port.b]; empty: the node has one plane */
    char second_link[8];  /* that port's link */
    char security[80];    /* how frames are sealed: suite and library, id of the key; or "off" */
    char waits_for[80];   /* why the node is not ready, even as a member; empty: it is */
    char needed_for[80];  /* what blocked the latest drain; empty if unknown */
    char revocation_reason[SL_NODE_REASON_BYTES]; /* its beginning; may be empty */
    struct sl_alarm alarms[SL_NODE_ALARMS_MAX];   /* oldest first */
};

/* Counts the members that traffic may go to. While a node joins, that is only the node itself. */
static inline uint32_t sl_node_up_count(const struct sl_node_info *info)
{
    const uint32_t count =
        info->members_by_status[SL_STATUS_ALIVE] + info->members_by_status[SL_STATUS_SUSPECT];
    return info->phase == SL_PHASE_JOINING && count > 1 ? 1 : count;
}

/* Members that are in the cluster, whether traffic may go to them or not. */
static inline uint32_t sl_node_live_count(const struct sl_node_info *info)
{
    uint32_t count =
        info->members_by_status[SL_STATUS_ALIVE] + info->members_by_status[SL_STATUS_SUSPECT];
    for (uint32_t i = SL_STATUS_UNREACHABLE; i < SL_NODE_STATUSES; i++)
        count += info->members_by_status[i];
    return count;
}

/* Returns a name such as "joining". */
static inline const char *sl_phase_name(uint32_t phase)
{
    static const char *const names[] = {"standalone", "joining", "member", "leaving", "left"};
    return phase <= SL_PHASE_LEFT ? names[phase] : "?";
}

/* The figures of a histogram of times. */
struct sl_times {
    SL_PERCENTILE_METRICS(SL_METRIC_FIELD, "")
    uint64_t up_to[SL_BUCKETS]; /* how many times were at most each of SL_BUCKET_BOUNDS */
};

/* Written by the worker; other threads may load single fields relaxed. */
struct sl_worker_load {
    SL_WORKER_METRICS(SL_METRIC_FIELD)
};

/* Written by the control thread. */
struct sl_key_stats {
    SL_KEY_METRICS(SL_METRIC_FIELD)
};

struct sl_daemon_stats {
    SL_DAEMON_METRICS(SL_METRIC_FIELD)
};

struct sl_node_stats {
    uint64_t time_ns; /* monotonic, when this was read: rates are differences of two reads */
    struct sl_counters counters; /* engine and workers added up */
    struct sl_engine_stats engine;
    struct sl_key_stats keys;
    struct sl_daemon_stats daemon;
    struct sl_times times[SL_HISTOGRAM_COUNT];
    uint32_t worker_count;
    struct sl_worker_load workers[SL_WORKERS_MAX];
};

/* A subscriber's position among the events. All zero: starts with the oldest event that is
 * remembered; with `sequence` set: after that event. */
struct sl_event_cursor {
    uint64_t sequence; /* number of the last event that was read */
    uint64_t position; /* where the next one is kept, or 0 */
    uint64_t lost; /* events between the last two reads that were forgotten before they were read */
    uint64_t message_position; /* like `position`, in a feed's ring of messages */
};

enum sl_node_seed_state {
    SL_NODE_SEED_LOOKING_UP, /* its name is being resolved */
    SL_NODE_SEED_ASKED,      /* asked often while joining, now and then afterwards */
    SL_NODE_SEED_LEFT_OUT,   /* `why` has the reason */
};

struct sl_node_seed {
    char text[264];     /* the seed as the operator wrote it */
    uint32_t state;     /* enum sl_node_seed_state */
    uint32_t addresses; /* addresses in use */
    char why[128];      /* reason and advice; empty unless left out */
};

enum sl_node_change_type {
    SL_NODE_CHANGE_PRESENT, /* no change: `item` was there when the watch began */
    SL_NODE_CHANGE_SET,     /* `item` is the new value */
    SL_NODE_CHANGE_DELETED, /* by its owner; `item` has no value */
    SL_NODE_CHANGE_EXPIRED,
    SL_NODE_CHANGE_FORGOTTEN, /* with its owner, or because its owner started anew */
};

/* A change of soft state. */
struct sl_node_change {
    uint64_t lost;    /* changes before this one that found no room in the watch's ring */
    uint64_t time_ns; /* CLOCK_REALTIME; PRESENT: when the owner set it */
    uint32_t type;    /* enum sl_node_change_type */
    struct sl_soft_item item;
};

struct sl_node_watch; /* opaque: one subscriber's ring of changes */

/* An Ethernet header with a VLAN, IPv6, UDP and the longest frame. */
#define SL_PACKET_BYTES_MAX (18u + 40 + 8 + SL_FRAME_BYTES_MAX)

/* A packet as the port received or sent it, from its Ethernet header on. */
struct sl_node_packet {
    uint64_t time_ns;     /* CLOCK_REALTIME */
    uint32_t lost;        /* packets of this worker before it that were not copied */
    uint16_t whole_bytes; /* its length */
    uint16_t bytes;       /* bytes in `data`, SL_PACKET_BYTES_MAX at most */
    uint8_t worker;
    uint8_t is_sent; /* else it was received */
    uint8_t data[];
};

struct sl_capture; /* opaque: copies of packets that wait for their reader */

#define SL_NODE_KEYS_TEXT_BYTES 1024

/* The result of reading the configuration again. Keys are written as "section.key, ...". */
struct sl_node_reloaded {
    char taken[SL_NODE_KEYS_TEXT_BYTES];   /* keys that the node has applied; empty: none */
    char waiting[SL_NODE_KEYS_TEXT_BYTES]; /* keys that changed but need a restart; empty: none */
    char error[512];                       /* what went wrong, and what to do; empty: nothing did */
};

typedef void (*sl_node_reloaded_fn)(void *context, const struct sl_node_reloaded *reloaded);

#define SL_NODE_MODULES_MAX 16

/* Each function returns 0 or a count, or -errno. */
struct sl_node_access {
    void *context;
    int (*info)(void *context, struct sl_node_info *info);
    int (*stats)(void *context, struct sl_node_stats *stats);
    /* Adds the times of one of the node's histograms to `into`. */
    void (*histogram)(void *context, enum sl_node_histogram which, struct sl_histogram *into);
    /* Copies the sender of a frame that was refused for this reason since the last call, and the id
     * of its key if this node lacks that key. Anybody can forge both. Returns 1, or 0: none was, or
     * its sender is not known. Only one caller may use it. */
    int (*refused)(void *context, enum sl_drop reason, struct sl_endpoint *from, uint16_t *key_id);
    /* Copies up to `count` known members, this node included, with id > after_id in the order of
       ids; returns how many (fewer than `count`: the last page). A member that stays known is on
       exactly one page. */
    int (*members)(void *context, uint64_t after_id, struct sl_member_info *out, uint32_t count);
    /* Like `members`, for the members of a query. */
    int (*search)(void *context, const struct sl_member_query *query, struct sl_member_info *out,
                  uint32_t count);
    /* Sets a flag for each slice that has changed after the revision `since`; 0: for all slices.
     * Returns the present revision. */
    uint64_t (*changes)(void *context, uint64_t since, bool slices[SL_SLICES]);
    /* Copies the event after the cursor and moves the cursor; returns 1, or 0: there is none yet.
     */
    int (*event)(void *context, struct sl_event_cursor *cursor, struct sl_feed_event *out);
    /* Seeds as text (address or DNS name, optional :port), resolved off the packet path. -EINVAL:
     * one is malformed, or too many. */
    int (*join)(void *context, const char *const *seeds, uint32_t count);
    /* Copies the state of these seeds, SL_SEEDS_MAX at most; returns how many. */
    int (*seeds)(void *context, struct sl_node_seed *out);
    /* Has the engine's thread run a command. 0: its `done` is called later; -EAGAIN: too many wait.
     */
    int (*submit)(void *context, const struct sl_command *command);
    /* Announces a service, and keeps it for the node's next start. `done` gets the result. If it
     * cannot be kept, `info` has an alarm from then on. -EAGAIN: too many commands wait. */
    int (*announce)(void *context, const struct sl_service_command *service,
                    sl_command_done_fn done, void *done_context);
    /* Like sl_soft_get() and sl_soft_list(). owner_id 0 in `get`: this node. -ENOENT: no such
     * value; -EOPNOTSUPP: this node keeps no soft state. */
    int (*get)(void *context, uint64_t owner_id, const char *key, struct sl_soft_item *out);
    int (*state)(void *context, const struct sl_soft_query *query, struct sl_soft_item *out,
                 uint32_t count);
    /* Starts to watch the items of a query, whose after_id is ignored. Changes from now on are kept
     * for this watch, a bounded number of them, until they are read. -EMFILE: too many watches. */
    int (*watch)(void *context, const struct sl_soft_query *query, struct sl_node_watch **out);
    /* Copies the next change; returns 1, or 0: there is none yet. If changes were lost, read the
     * state again with `state`. */
    int (*watched)(void *context, struct sl_node_watch *watch, struct sl_node_change *out);
    void (*unwatch)(void *context, struct sl_node_watch *watch);
    /* Compares this node's keys with those of all members. */
    int (*keys)(void *context, struct sl_node_keys *out);
    /* Starts to copy all packets that the node receives and sends, for one reader at a time. A
     * bounded number of packets waits for the reader. -EBUSY: there is a reader. */
    int (*capture)(void *context, struct sl_capture **out);
    /* The next packet, which is valid until the next call; NULL: there is none yet. */
    const struct sl_node_packet *(*captured)(void *context, struct sl_capture *capture);
    void (*capture_end)(void *context, struct sl_capture *capture);
    /* Reads the configuration again, as SIGHUP does. 0: `done` is called, maybe before this
     * returns. -EINPROGRESS: a reload is under way. */
    int (*reload)(void *context, sl_node_reloaded_fn done, void *done_context);
    uint32_t module_count;
    struct {
        const char *name;
        const void *functions;
    } modules[SL_NODE_MODULES_MAX];
};

/* Adds the functions by which ports read the module `module`. They are the fields of `struct
 * sl_MODULE_access`, which the module declares, and get the node's `context` like those above. */
#define SL_NODE_EXPOSE(node, module, ...)                                    \
    do {                                                                     \
        static const struct sl_##module##_access functions_ = {__VA_ARGS__}; \
        assert((node)->module_count < SL_NODE_MODULES_MAX);                  \
        (node)->modules[(node)->module_count].name = #module;                \
        (node)->modules[(node)->module_count++].functions = &functions_;     \
    } while (0)

/* Returns the functions that a module has exposed; NULL: it has exposed none on this node. */
#define SL_NODE_MODULE(node, module) \
    ((const struct sl_##module##_access *)sl_node_module(node, #module))

static inline const void *sl_node_module(const struct sl_node_access *node, const char *name)
{
    for (uint32_t i = 0; i < node->module_count; i++) {
        if (strcmp(node->modules[i].name, name) == 0)
            return node->modules[i].functions;
    }
    return NULL;
}
