/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Logs the node's events and changes of its counters: at most one line a second of each kind, more
 * only to name all members that died, and lines about one member in their order. Keeps the table of
 * alarms. Control thread.
 */
#include <stdint.h>

#include "lib/api/config.h"
#include "lib/api/macros.h"
#include "lib/api/node_access.h"
#include "ports/monitor/alarms.h"
#include "ports/monitor/drop_watch.h"
#include "ports/os/log_rate.h"

__BEGIN_DECLS

/* Interval between two looks at the counters. */
#define SL_REPORTER_COUNTERS_NS SL_SECOND_NS

struct sl_reporter {
    const struct sl_node_access *node;
    const char *cluster;
    struct sl_alarms alarms;
    uint64_t started_ns;
    struct sl_event_cursor cursor; /* after the last event that was reported */
    uint64_t counters_due_ns;
    uint64_t log_lost; /* lost lines, as of the last check */
    struct sl_drop_watch drops;
    uint32_t long_gaps; /* looks in a row at which members' changes had to wait */
    uint16_t key_id;    /* of the key that encrypts, or 0 */
    bool alone;         /* all other members are dead in this node's view */
    bool knows_nobody;  /* its view has no other live member */
    struct sl_log_rate events[SL_EVENT_COUNT];
    uint64_t held_ids[SL_EVENT_COUNT]; /* the member that a held-back line is about */
    uint64_t held_sequences[SL_EVENT_COUNT];
    char last_dead[SL_NAME_BYTES_MAX + 1]; /* the member in the latest line about a death */
    struct sl_log_rate missed;
};

/* config: must outlive the reporter. */
void sl_reporter_open(struct sl_reporter *reporter, const struct sl_node_access *node,
                      const struct sl_config *config, uint64_t now_ns, uint64_t time_ns);

/* Reports what has happened since the last turn. time_ns: CLOCK_REALTIME. */
void sl_reporter_poll(struct sl_reporter *reporter, uint64_t now_ns, uint64_t time_ns);

/** Report only the new events. This is the part of sl_reporter_poll() that must keep up. */
void sl_reporter_poll_events(struct sl_reporter *reporter, uint64_t now_ns);

/* Reports everything that is left at once, before the program ends. */
void sl_reporter_finish(struct sl_reporter *reporter, uint64_t now_ns, uint64_t time_ns);

/* names: the members whose tags this node has waited for without success; may be empty. */
void sl_reporter_note_overdue(struct sl_reporter *reporter, const char *names);

__END_DECLS
