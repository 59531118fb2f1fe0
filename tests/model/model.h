/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The state of the table model, and its options. README.md explains what it includes. */
#include <stdint.h>

enum {
    CANDIDATES_MAX = 4,
    KEYS_MAX = 3,
    BACKLOG_MAX = 4,
    RUNS_MAX = 16,   /* run 0 is that of the zero dot */
    WRITES_MAX = 15, /* value 0 is that of an absent entry */
    TICKS_MAX = 24,  /* with WRITES_MAX, this keeps a version within a byte */
};

/* ---- Options ---- */

/* Each variant breaks one rule of lib/failover/tables/README.md. */
enum variant {
    UNBROKEN,
    NO_TICK,        /* a merge takes no dots */
    HISTORY_CLOCK,  /* a version exceeds the history, but not the merged entries */
    NO_WAIT,        /* a source replaces a copy that it has not seen */
    WHOLE_HISTORY,  /* a source must cover the whole history of a standby */
    LOOSE_REPLAY,   /* a replay begins at any position that the standby covers */
    EARLY_RANGE,    /* a sweep's entries overtake its queued changes */
    EARLY_ERASE,    /* a sweep erases the entries that it has not reached */
    AHEAD,          /* a sweep carries the changes to keys that it has not reached */
    NO_MARK,        /* a partial copy keeps its old position */
    EARLY_POSITION, /* a partial copy takes its source's position */
    NO_ORIGIN,      /* a partial copy has no origin */
    NO_SKIP,        /* a partial copy takes no dot at a takeover */
    NEW_VERSION,    /* a merged entry gets a new dot */
    ACCEPT_COVERED, /* a merge adds entries that the owner has seen */
    SYMMETRIC,      /* a merge erases an entry that its source has seen and lacks */
    END_HISTORY,    /* a merge adds the history that its source has at the end */
    EARLY_HISTORY,  /* a merge adds the history at once */
    POSITION_FIRST, /* a merge adds its source's position before the rest of the history */
    DROP_OLDEST,    /* a full history forgets its oldest run, whoever stands on it */
    NO_NOTE,        /* an unfinished transfer leaves no note */
    KEEP_HISTORY,   /* a copy that evicts an entry keeps its history */
    KEEP_RUN,       /* it forgets its history, but continues its run */
    KEEP_SENDING,   /* it continues a merge that began before the eviction */
    VARIANT_COUNT,
};

/* Restarts, interrupted transfers, and simultaneous owners need no option. */
enum flag {
    DELAY,  /* a frame may arrive after other steps, and a report may be outdated */
    SKEW,   /* any write may have a clock that is far behind */
    QUOTA,  /* a merge may refuse any entry */
    FORGET, /* any copy may forget any run, except that of its position */
    AUDIT,  /* any copy may request a sweep, as after a failed audit or a lack of space */
    EVICT,  /* a sweep may evict any entry that it has not reached, for lack of space */
    STRICT, /* a deleted value must not return even if its source's history did not cover it */
    FLAG_COUNT,
};

struct options {
    uint8_t candidates, keys, writes, backlog;
    uint8_t ticks; /* steps that take a dot, other than writes */
    enum variant variant;
    bool flags[FLAG_COUNT];
};

extern struct options options;

/* ---- State, which is hashed as bytes ---- */

#pragma pack(push, 1)

/* Each write has its number as its value. Bit N stands for value N. */
typedef uint16_t value_set;

struct dot {
    uint8_t run, version;
};

struct history {
    uint8_t versions[RUNS_MAX]; /* the latest of each run */
    struct dot position, origin;
    value_set gone; /* for promise.c: the values that are known to be deleted or replaced */
};

/* All zeros if the key is absent. */
struct entry {
    struct dot dot;
    uint8_t value;
};

enum op_type {
    OP_NONE,
    OP_STORE, /* a change that sets, adds, or deletes the entry of a key */
    OP_LEARN, /* a change that adds entry.dot to the history */
    OP_SKIP,  /* a change that only moves the position */
    OP_RANGE, /* the entry of the next key in a sweep or a merge */
};

struct op {
    uint8_t type, key;
    struct entry entry;
    struct dot position;
    value_set gone; /* for promise.c */
};

struct backlog {
    struct dot base; /* the position before the oldest change */
    uint8_t count;
    struct op changes[BACKLOG_MAX];
};

enum transfer_kind { TRANSFER_NONE, TRANSFER_REPLAY, TRANSFER_SWEEP, TRANSFER_MERGE };

/* Both ends of the transfer to a copy. */
struct transfer {
    uint8_t kind;
    bool has_source; /* false once the source sends no more; a frame may still be in flight */
    uint8_t source;
    uint8_t cursor;      /* the index of the next change in the source's backlog */
    uint8_t swept_count; /* the keys that a sweep or a merge has passed */
    struct history delivered;
    struct op frame; /* in flight, unless its type is OP_NONE */
};

struct copy {
    uint8_t run; /* 0 until the process takes a dot, so that idle restarts add no states */
    uint8_t newest_version;
    struct entry entries[KEYS_MAX];
    struct history history;
    struct backlog backlog;
    struct transfer inbound;
    value_set had; /* for promise.c: the values that this process has stored */
    /* By key, the union of the notes that include it. This is last, for hash_copy(). */
    uint8_t notes[KEYS_MAX][RUNS_MAX];
};

enum violation {
    HOLDS,
    LOST,     /* a set that a running process had is missing after the faults */
    RETURNED, /* an owner merged a value that it knew to be deleted */
    REMOVED,  /* a merge took a key from an owner */
    DIVERGED, /* two copies have the same position, but different entries */
    STUCK,    /* a copy is partial or differs from the owner's after the faults */
    NEEDLESS, /* the only owner that there has ever been must merge a standby */
};

struct write {
    struct dot dot;
    uint8_t key, replaced_value;
};

/* What the applications have seen. The rules never read it. */
struct ledger {
    struct write writes[WRITES_MAX + 1]; /* by value */
    value_set excused;                   /* deleted, or refused by a full owner */
    value_set may_return;
    uint16_t owner_runs; /* bit N is set if run N has made a change */
    uint8_t violation;
};

struct state {
    struct copy copies[CANDIDATES_MAX];
    struct ledger ledger;
    uint8_t write_count, tick_count, run_count;
    bool has_taken_dot; /* in the current step */
};

#pragma pack(pop)

/* ---- Dots and histories (lib/failover/tables/history.h) ---- */

static inline bool dot_equals(struct dot a, struct dot b)
{
    return a.version == b.version && a.run == b.run;
}

static inline bool dot_is_later(struct dot a, struct dot b)
{
    return a.version != b.version ? a.version > b.version : a.run > b.run;
}

static inline bool history_covers(const struct history *history, struct dot dot)
{
    return dot.version <= history->versions[dot.run];
}

static inline bool history_is_partial(const struct history *history)
{
    return history->origin.version != 0;
}
