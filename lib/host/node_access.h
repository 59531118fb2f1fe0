/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The interface through which the control socket, metrics, and modules access a running node
 * without depending on its threading. Call it only on the control thread. Results are copies, and
 * no call delays a worker by more than one loop iteration.
 */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "lib/base/histogram.h"
#include "lib/base/ip_address.h"
#include "lib/host/candidacies.h"
#include "lib/host/command.h"
#include "lib/host/counters.h"
#include "lib/host/engine.h"
#include "lib/host/engine_event.h"
#include "lib/host/kv_state.h"
#include "lib/host/limits.h"
#include "lib/host/metrics.h"
#include "lib/host/node_keys.h"
#include "lib/host/planes.h"
#include "lib/host/service.h"
#include "lib/host/slices.h"
#include "lib/host/tables.h"
#include "lib/host/watches.h"
#include "lib/host/word.h"
#include "lib/starling/burst.h"

/*
 * Each report is a struct, which ports/management/control/reports.c or a module's requests.c
 * encodes as JSON. Clients decode it into the same struct.
 */

/*
 * Member flags. Each becomes a field of struct sl_member_info and a JSON boolean. They are set in
 * ports/management/alarms/inspection.c.
 */
#define SL_MEMBER_FLAGS(X)                                                                   \
    X(up, "the member can receive traffic; if false, see its status")                        \
    X(tags_truncated, "the tag list is truncated; read the keys under tag/ to get all tags") \
    X(self, "the member is the local node")                                                  \
    X(indirect, "the member is alive, but this node can reach it only through other members")

#define SL_MEMBER_FLAG_FIELD(name, help) uint8_t name;

/*
 * User-visible member status. Only alive and suspect members should receive traffic. The first
 * values match enum sl_status.
 */
#define SL_MEMBER_STATUSES(X)                                                          \
    X(ALIVE, "alive")                                                                  \
    X(SUSPECT, "suspect")                                                              \
    X(DEAD, "dead")                                                                    \
    X(LEFT, "left")                                                                    \
    X(REMOVED, "removed")         /* removed by an operator */                         \
    X(REVOKED, "revoked")         /* revoked by the authority */                       \
    X(UNREACHABLE, "unreachable") /* possibly alive, but unreachable from this node */ \
    X(PENDING, "pending")         /* alive, but its tags have not arrived */           \
    X(MAINTENANCE, "maintenance") /* announced by the member */                        \
    X(DRAINING, "draining")       /* announced by the member */                        \
    X(EXPIRED, "expired")         /* its certificate is not valid now */               \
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
    uint64_t word; /* generation << 24 | refutations << 2 | status (lib/host/word.h) */
    /*
     * ID of the node that reported this member as suspect or dead, or that removed it. It is 0 if
     * there is none, or if the event that named the accuser is no longer retained.
     */
    uint64_t accuser_id;
    uint64_t rtt_ns; /* smoothed round-trip time, or 0 if it is unknown */
    struct sl_endpoint v4, v6;
    struct sl_endpoint second; /* address on plane b, if any */
    /*
     * Number of the member's key-value and event records that were rejected for lack of capacity.
     */
    uint32_t refused;
    uint8_t status;  /* enum sl_member_status */
    uint8_t service; /* enum sl_service, as announced by the member */
    uint8_t revoked; /* revoked by the authority */
    SL_MEMBER_FLAGS(SL_MEMBER_FLAG_FIELD)
    uint8_t paths[SL_PLANES]; /* enum sl_path_state, as seen by the reporting node */
    char version[12];         /* software version, or empty if unknown */
    char name[SL_NAME_BYTES_MAX + 1];
    char zone[SL_ZONE_BYTES_MAX + 1];          /* "default" if the member has no configured zone */
    char accuser[SL_NAME_BYTES_MAX + 1];       /* empty if there is none or it is unknown */
    char tags[SL_TAGS_BYTES_MAX + 1];          /* key=value lines */
    char failed_checks[SL_FAILED_CHECKS_SIZE]; /* comma-separated names */
    struct sl_failed_tags failed_tags;
};

/* Member filter. A zeroed query matches all members. */
struct sl_member_query {
    uint64_t after_id;       /* pagination cursor: the last ID of the previous page */
    const char *name;        /* only the member of this name */
    const bool *slices;      /* optional SL_SLICES flags that select ID ranges (slices.h) */
    bool only_with_problems; /* only members that are not "alive", or have a failed path or tag */
};

#define SL_NODE_ALARMS_MAX   24
#define SL_NODE_REASON_BYTES 240

/* An active alarm. */
struct sl_alarm {
    uint64_t since_ns; /* CLOCK_REALTIME */
    char kind[24];
    /*
     * What the alarm is about, such as a seed. It distinguishes alarms of the same kind, and may be
     * empty.
     */
    char subject[64];
    char text[240];   /* what is wrong, and where */
    char advice[240]; /* what to do */
};

struct sl_node_info {
    struct sl_member_info self;
    uint64_t uptime_ns;
    uint64_t view_hash;
    /* Sequence number of the latest event. Members that are read afterward reflect that event. */
    uint64_t last_event;
    uint64_t revocation; /* revision of the record that revoked this node, or 0 */
    uint32_t phase;      /* enum sl_phase */
    uint32_t members_by_status[SL_NODE_STATUSES]; /* this node included */
    uint32_t max_members;
    uint32_t workers;
    uint32_t alarm_count;
    bool drains_after_window; /* see sl_service_drains_after_window() */
    char cluster[SL_NAME_BYTES_MAX + 1];
    char profile[8];
    char port[64]; /* configured device */
    char version[32];
    char link[8];         /* the port's link: "up", "down", "gone" */
    char second_port[64]; /* device of [port.b], or empty with a single plane */
    char second_link[8];  /* link state of second_port, with the same values as `link` */
    char security[80];    /* cipher suite, library, and key ID, or "off" */
    char waits_for[112];  /* what blocks readiness, or empty if nothing does */
    char depends_on[112]; /* like waits_for, but only other nodes can end the wait */
    char needed_for[80];  /* what blocked the latest drain; empty if unknown */
    char stops_once[120]; /* what a leave waits for before it is announced, or empty */
    char revocation_reason[SL_NODE_REASON_BYTES]; /* may be truncated or empty */
    struct sl_alarm alarms[SL_NODE_ALARMS_MAX];   /* oldest first */
};

/* Count the members that are up. A joining node counts only itself. */
static inline uint32_t sl_node_up_count(const struct sl_node_info *info)
{
    const uint32_t count =
        info->members_by_status[SL_STATUS_ALIVE] + info->members_by_status[SL_STATUS_SUSPECT];
    return info->phase == SL_PHASE_JOINING && count > 1 ? 1 : count;
}

/* Count the live members, including those that are not up. */
static inline uint32_t sl_node_live_count(const struct sl_node_info *info)
{
    uint32_t count =
        info->members_by_status[SL_STATUS_ALIVE] + info->members_by_status[SL_STATUS_SUSPECT];
    for (uint32_t i = SL_STATUS_UNREACHABLE; i < SL_NODE_STATUSES; i++)
        count += info->members_by_status[i];
    return count;
}

/* Return true if the node has an alarm of this kind. A NULL subject matches any. */
static inline bool sl_node_has_alarm(const struct sl_node_info *info, const char *kind,
                                     const char *subject)
{
    for (uint32_t i = 0; i < info->alarm_count; i++) {
        const struct sl_alarm *alarm = &info->alarms[i];
        if (strcmp(alarm->kind, kind) == 0 &&
            (subject == NULL || strcmp(alarm->subject, subject) == 0))
            return true;
    }
    return false;
}

/* Returns a name such as "joining". */
static inline const char *sl_phase_name(uint32_t phase)
{
    static const char *const names[] = {"standalone", "joining", "member", "leaving", "left"};
    return phase <= SL_PHASE_LEFT ? names[phase] : "?";
}

/* Summary of a latency histogram. */
struct sl_times {
    SL_PERCENTILE_METRICS(SL_METRIC_FIELD, "")
    uint64_t up_to[SL_BUCKETS]; /* cumulative counts for SL_BUCKET_BOUNDS */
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
    uint64_t time_ns;            /* monotonic time of this sample, for computing rates */
    struct sl_counters counters; /* engine and workers added up */
    struct sl_engine_stats engine;
    bool is_engine_stalled; /* see sl_engine_is_stalled() */
    struct sl_limit_stats limits;
    struct sl_key_stats keys;
    struct sl_daemon_stats daemon;
    struct sl_times times[SL_HISTOGRAM_COUNT];
    uint32_t worker_count;
    struct sl_worker_load workers[SL_WORKERS_MAX];
};

/*
 * A subscriber's position in the event feed. A zeroed cursor starts at the oldest retained event.
 * Set `sequence` to resume after that event.
 */
struct sl_event_cursor {
    uint64_t sequence;         /* number of the last event that was read */
    uint64_t position;         /* ring position of the next event, or 0 */
    uint64_t lost;             /* events overwritten between the last two reads */
    uint64_t message_position; /* position of the next entry in the feed's message ring */
};

enum sl_node_seed_state {
    SL_NODE_SEED_RESOLVING, /* its name is being resolved */
    SL_NODE_SEED_ACTIVE,    /* contacted often while joining, and occasionally afterward */
    SL_NODE_SEED_SKIPPED,   /* not contacted; sl_node_seed.reason explains why */
};

struct sl_node_seed {
    char text[264];     /* the seed as the operator wrote it */
    uint32_t state;     /* enum sl_node_seed_state */
    uint32_t addresses; /* addresses in use */
    char reason[256];   /* empty unless the seed is skipped */
};

struct sl_subscriber; /* lib/engine/subscriber.h */

/* Maximum packet size: Ethernet with a VLAN tag, IPv6, UDP, and the longest Starling frame. */
#define SL_PACKET_BYTES_MAX (18u + 40 + 8 + SL_FRAME_BYTES_MAX)

/* A packet as the port received or sent it, from its Ethernet header on. */
struct sl_node_packet {
    uint64_t time_ns;     /* CLOCK_REALTIME */
    uint32_t lost;        /* preceding packets on this worker that were not captured */
    uint16_t whole_bytes; /* packet length before any truncation */
    uint16_t bytes;       /* bytes in `data`, SL_PACKET_BYTES_MAX at most */
    uint8_t worker;
    uint8_t is_sent; /* 1 for TX, 0 for RX */
    uint8_t data[];
};

struct sl_capture; /* opaque queue of captured packets */

#define SL_NODE_KEYS_TEXT_BYTES 1024

/* The result of a configuration reload. Options are listed as "section.option, ...". */
struct sl_node_reloaded {
    char applied[SL_NODE_KEYS_TEXT_BYTES]; /* options that took effect */
    char waiting[SL_NODE_KEYS_TEXT_BYTES]; /* changed options that require a restart */
    char error[512];                       /* empty on success */
};

typedef void (*sl_node_reloaded_fn)(void *context, const struct sl_node_reloaded *reloaded);

typedef void (*sl_named_candidacy_fn)(void *context, const struct sl_candidacy *candidacy,
                                      const char *member);

#define SL_NODE_MODULES_MAX 16

/* Accessors for a running node. Those that return an int return 0, a count, or -errno. */
struct sl_node_access {
    void *context;
    int (*info)(void *context, struct sl_node_info *info);
    int (*stats)(void *context, struct sl_node_stats *stats);
    /* Merge one of the node's histograms into `into`. */
    void (*histogram)(void *context, enum sl_node_histogram which, struct sl_histogram *into);
    /*
     * Get the source address of a frame dropped for `reason` since the last call, and its key ID if
     * that key is unknown. Both can be spoofed. Return 1, or 0 if there is no sample. Reading
     * consumes the sample, so there must be only one caller.
     */
    int (*refused)(void *context, enum sl_drop reason, struct sl_endpoint *from, uint16_t *key_id);
    /*
     * Copy up to `count` members with IDs above `after_id`, in ID order, including this node. A
     * short count marks the last page. A member that exists throughout appears on exactly one page.
     */
    int (*members)(void *context, uint64_t after_id, struct sl_member_info *out, uint32_t count);
    /* Copy one page of the members that match `query`, in ID order. Return how many. */
    int (*search)(void *context, const struct sl_member_query *query, struct sl_member_info *out,
                  uint32_t count);
    /*
     * Flag the slices (ranges of member IDs) that changed after revision `since`, or all of them if
     * `since` is 0. Return the current revision.
     */
    uint64_t (*changes)(void *context, uint64_t since, bool slices[SL_SLICES]);
    /* Copy the next event and advance the cursor. Return 1, or 0 if there is none. */
    int (*event)(void *context, struct sl_event_cursor *cursor, struct sl_feed_event *out);
    /* Count messages that a subscriber lost because it read too slowly. May be NULL. */
    void (*count_unread)(void *context, uint64_t messages);
    /* Count a refusal or a loss that a client has met. May be NULL. */
    void (*count_refusal)(void *context, enum sl_limit limit);
    /*
     * Make the senders of messages wait for a subscriber, which has reached this
     * sl_event_cursor.message_position. UINT64_MAX ends that. May be NULL.
     */
    void (*report_progress)(void *context, const void *subscriber, uint64_t position);
    /*
     * Join through seeds given as HOST[:PORT], which are resolved off the packet path. Return
     * -EINVAL if one is malformed or there are too many.
     */
    int (*join)(void *context, const char *const *seeds, uint32_t count);
    /* Copy the state of the seeds passed to `join`, at most SL_SEEDS_MAX. Return how many. */
    int (*seeds)(void *context, struct sl_node_seed *out);
    /* Queue an engine command; its `done` is called later. Return -EAGAIN if the queue is full. */
    int (*submit)(void *context, const struct sl_command *command);
    /*
     * Announce whether this node is serving, draining, or in maintenance, and persist that state
     * across restarts. A failure to persist raises an alarm. `done` receives the result. Return
     * -EAGAIN if the command queue is full.
     */
    int (*announce)(void *context, const struct sl_service_command *service,
                    sl_command_done_fn done, void *done_context);
    /*
     * Like sl_kv_get() and sl_kv_list(). In `get`, an originator_id of 0 selects this node.
     * Return -ENOENT if there is no value, or -EOPNOTSUPP if key-value state is disabled.
     */
    int (*get)(void *context, uint64_t originator_id, const char *key, size_t key_bytes,
               struct sl_kv_item *out);
    int (*state)(void *context, const struct sl_kv_query *query, struct sl_kv_item *out,
                 uint32_t count);
    /* Like sl_engine_list_tables(). `get`, `state`, and `watch` accept their IDs as originators. */
    int (*tables)(void *context, struct sl_node_table out[SL_TABLES_MAX]);
    /* Wake the calling thread's loop when the status of a table is next updated. */
    void (*await_tables)(void *context);
    /* Like sl_owner_tag_matches(). */
    bool (*is_owner)(void *context, uint64_t id, const char *group);
    /* Like sl_candidacies_scan(), with the name of each member. */
    void (*candidacies)(void *context, sl_named_candidacy_fn visit, void *visit_context);
    /* Like sl_subscription_create(). */
    int (*watch)(void *context, const struct sl_watch_config *config, struct sl_subscriber **out);
    /*
     * Like sl_subscription_read_burst(), but return -EAGAIN if there is nothing to do. Unless
     * `members` is NULL, it receives the name of each change's member, or "" if that is unknown.
     */
    int (*watched)(void *context, struct sl_subscriber *watch, struct sl_change *changes,
                   char (*members)[SL_NAME_BYTES_MAX + 1], unsigned capacity);
    void (*unwatch)(void *context, struct sl_subscriber *watch);
    /* Compare this node's cluster keys with those that the other members advertise. */
    int (*keys)(void *context, struct sl_node_keys *out);
    /* Start capturing all packets into a bounded queue. Return -EBUSY if a capture is active. */
    int (*capture)(void *context, struct sl_capture **out);
    /* Return the next packet, valid until the next call, or NULL if there is none. */
    const struct sl_node_packet *(*captured)(void *context, struct sl_capture *capture);
    void (*capture_end)(void *context, struct sl_capture *capture);
    /*
     * Reload the configuration, like SIGHUP. On success, `done` is called, possibly before this
     * returns. `is_forced` is like SL_SET_GROUPS_FORCE. Return -EINPROGRESS if a reload is already
     * running.
     */
    int (*reload)(void *context, bool is_forced, sl_node_reloaded_fn done, void *done_context);
    struct sl_queries *queries; /* see query.h; NULL in an embedded node */
    uint32_t module_count;
    struct {
        const char *name;
        const void *functions;
    } modules[SL_NODE_MODULES_MAX];
};

/*
 * Register a module's accessors. The variable arguments initialize the module's `struct
 * sl_MODULE_access`, whose functions receive the node's `context`.
 */
#define SL_NODE_EXPOSE(node, module, ...)                                    \
    do {                                                                     \
        static const struct sl_##module##_access functions_ = {__VA_ARGS__}; \
        assert((node)->module_count < SL_NODE_MODULES_MAX);                  \
        (node)->modules[(node)->module_count].name = #module;                \
        (node)->modules[(node)->module_count++].functions = &functions_;     \
    } while (0)

/* Return a module's accessors, or NULL if it has not registered any. */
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
