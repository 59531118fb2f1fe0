/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* All members with the time since which each has its status, and which of them are shown in what
 * order. No clock, no terminal. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ports/cli/member.h"

__BEGIN_DECLS

#define SL_TOP_EVENTS       256u
#define SL_TOP_FILTER_BYTES 64

struct sl_top_event {
    uint64_t id, time_ns;
    uint32_t status; /* the member's, if the event has changed it; else SL_STATUS_COUNT */
    char text[512];  /* sanitized */
};

/* The latest events; number N since the start is at N modulo the room. */
struct sl_top_events {
    uint64_t count;
    struct sl_top_event latest[SL_TOP_EVENTS];
};

void sl_top_events_add(struct sl_top_events *events, const json_t *event);

/* back: 0 is the latest. NULL: it is not there. */
const struct sl_top_event *sl_top_events_back(const struct sl_top_events *events, size_t back);

struct sl_top_entry {
    uint64_t since_ns; /* CLOCK_REALTIME; 0: unknown */
    struct sl_member_info member;
};

struct sl_top_slice {
    struct sl_top_entry *entries; /* in the order of ids */
    size_t count;
};

struct sl_top_roster {
    struct sl_top_slice slices[SL_SLICES];
    size_t count; /* of members */
};

/* Replaces the slices that `members` covers. Times come from events, and from what the roster had
 * before. 0 or -ENOMEM. */
int sl_top_roster_update(struct sl_top_roster *roster, const struct sl_member_list *members,
                         const struct sl_top_events *events, uint64_t now_ns);

enum sl_top_column {
    SL_TOP_STATUS, /* most urgent first, then latest change first */
    SL_TOP_NAME,
    SL_TOP_ZONE,
    SL_TOP_SINCE, /* latest change first */
    SL_TOP_ADDRESS,
    SL_TOP_COLUMNS
};

struct sl_top_row {
    const struct sl_member_info *member;
    uint64_t since_ns;
};

/* Writes the rows that have the filter's text in name, zone, status, address or tags, in whatever
 * case; `rows` has room for all members. Returns how many. Only the first `wanted` rows, at least
 * 1, are in order. */
size_t sl_top_roster_rows(const struct sl_top_roster *roster, const char *filter,
                          enum sl_top_column order, size_t wanted, struct sl_top_row *rows);

__END_DECLS
