/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Comparisons of dots and of the histories of copies (README.md). All functions are pure. */
#include "lib/wire/table_record.h"

__BEGIN_DECLS

static inline bool sl_dot_equals(struct sl_dot a, struct sl_dot b)
{
    return a.version == b.version && a.run == b.run;
}

/* The total order that settles a conflict between two values of a key. */
static inline bool sl_dot_is_later(struct sl_dot a, struct sl_dot b)
{
    return a.version != b.version ? a.version > b.version : a.run > b.run;
}

/* Return the newest dot, which is zero if the history is empty. It determines the entries. */
static inline struct sl_dot sl_history_position(const struct sl_history *history)
{
    return history->dots[0];
}

/* Return true if a sweep has replaced only a part of the copy. */
static inline bool sl_history_is_partial(const struct sl_history *history)
{
    return history->origin.version != 0;
}

/* Return true if the history includes the dot, as every history does the zero dot. */
bool sl_history_covers(const struct sl_history *history, struct sl_dot dot);

static inline bool sl_note_covers(const struct sl_note *note, uint64_t id, struct sl_dot dot)
{
    return id <= note->swept_id && sl_history_covers(&note->history, dot);
}

/* Return true if the other copy has no entry that the first has never seen. */
bool sl_history_has_seen(const struct sl_history *history, const struct sl_history *other);

/* Include a dot. If that exceeds SL_HISTORY_RUNS_MAX, call sl_history_forget_oldest() next. */
void sl_history_add(struct sl_history *history, struct sl_dot dot);

/* Forget the oldest run, except that of the position and those that are listed. */
void sl_history_forget_oldest(struct sl_history *history, const uint32_t *kept_runs,
                              uint32_t kept_count);

__END_DECLS
