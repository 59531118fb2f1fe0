/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Member cache of `starling top`: tracks when each member's status last changed, and filters and
 * sorts the rows. It performs no I/O.
 */
#include <stddef.h>
#include <stdint.h>

#include "ports/programs/cli/member.h"

__BEGIN_DECLS

#define SL_TOP_EVENTS       256u
#define SL_TOP_FILTER_BYTES 64

struct sl_top_event {
    uint64_t id, time_ns;
    uint32_t status; /* the member's new status, or SL_STATUS_COUNT if unchanged */
    char text[512];  /* event description, escaped for the terminal */
};

/* Ring buffer of the most recent events. */
struct sl_top_events {
    uint64_t count;
    struct sl_top_event latest[SL_TOP_EVENTS];
};

void sl_top_events_add(struct sl_top_events *events, const json_t *event);

/* Return the event `back` positions before the newest, or NULL if the ring does not hold it. */
const struct sl_top_event *sl_top_events_get_recent(const struct sl_top_events *events,
                                                    size_t back);

struct sl_top_entry {
    uint64_t since_ns; /* CLOCK_REALTIME of the last status change, or 0 if unknown */
    struct sl_member_info member;
};

struct sl_top_slice {
    struct sl_top_entry *entries; /* sorted by ID */
    size_t count;
};

struct sl_top_roster {
    struct sl_top_slice slices[SL_SLICES];
    size_t count; /* total number of members */
};

/*
 * Replace the ID ranges that `members` covers. Status change times are derived from `events` and
 * the previous entries. Returns 0 or -ENOMEM.
 */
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

/*
 * Fill `rows` with the members whose name, zone, status, address, or tags contain `filter`,
 * ignoring case, and return their count. `rows` must be large enough for all members. Only the
 * first `wanted` rows are sorted; `wanted` must be at least 1.
 */
size_t sl_top_roster_select_rows(const struct sl_top_roster *roster, const char *filter,
                                 enum sl_top_column order, size_t wanted, struct sl_top_row *rows);

__END_DECLS
