/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Logs the node's events and counter changes, and holds the alarm table. Each event type is limited
 * to one message per second, except that every dead member is named. Messages about the same member
 * stay in order. Runs on the control thread.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "lib/host/config.h"
#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"
#include "ports/management/alarms/drop_watch.h"
#include "ports/management/alarms/limit_watch.h"
#include "ports/os/log_rate.h"

__BEGIN_DECLS

/* Interval between polls of the counters. */
#define SL_REPORTER_COUNTERS_NS SL_SECOND_NS

struct sl_reporter {
    const struct sl_node_access *node;
    const char *cluster;
    struct sl_alarms alarms;
    uint64_t started_ns;
    struct sl_event_cursor cursor; /* position after the last reported event */
    uint64_t counters_due_ns;
    uint64_t log_lost; /* dropped log lines as of the last counter poll */
    struct sl_drop_watch drops;
    struct sl_limit_watch limits;
    bool was_stalled;         /* the engine had stalled at the previous poll */
    uint32_t throttled_polls; /* consecutive polls in which key updates were throttled */
    uint32_t stop_polls;      /* polls in which a leave was waiting */
    uint16_t key_id;          /* ID of the active cluster key, or 0 */
    bool all_peers_dead;      /* all other members are dead in this node's view */
    bool has_no_peers;        /* the view has no other live member */
    bool lacks_signature;     /* other members have a signature or certificate, unlike this node */
    bool is_rejected;         /* see sl_engine_is_rejected() */
    bool is_backlog_blocked;  /* see sl_engine_is_backlog_blocked() */
    struct sl_log_rate events[SL_EVENT_COUNT];
    uint64_t held_ids[SL_EVENT_COUNT]; /* the member that each deferred message refers to */
    uint64_t held_sequences[SL_EVENT_COUNT];
    char last_dead[SL_NAME_BYTES_MAX + 1]; /* name of the member in the latest DEAD event */
    struct sl_log_rate missed;
};

/* Initialize the reporter. `config` must outlive it. */
void sl_reporter_open(struct sl_reporter *reporter, const struct sl_node_access *node,
                      const struct sl_config *config, uint64_t now_ns, uint64_t time_ns);

/* Report everything since the last poll. `time_ns` is CLOCK_REALTIME. */
void sl_reporter_poll(struct sl_reporter *reporter, uint64_t now_ns, uint64_t time_ns);

/** Report new events without polling the counters. Call this often to avoid losing events. */
void sl_reporter_poll_events(struct sl_reporter *reporter, uint64_t now_ns);

/* Poll once more and flush all deferred messages before exit. */
void sl_reporter_finish(struct sl_reporter *reporter, uint64_t now_ns, uint64_t time_ns);

/* Raise the tags-missing alarm for the listed members, or clear it if `names` is empty. */
void sl_reporter_report_missing_tags(struct sl_reporter *reporter, const char *names);

__END_DECLS
