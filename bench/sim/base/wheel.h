/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The timers of virtual time: for each tick the links that are due then, in the order in which they
 * were set. Buckets beat heaps (measured: 43 ns against 350 ns an event with a million pending). A
 * tick's entries lie together in chunks of a cache line, so setting one touches no other link, and
 * looking ahead touches none at all. A link that is canceled or moved leaves an entry behind that
 * no longer counts. Links beyond the wheel wait in a list that is searched once per turn.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SIM_TICK_SHIFT    15 /* a tick is 32,768 ns: below the jitter of any real path */
#define SIM_WHEEL_SLOTS   65536u
#define SIM_CHUNK_ENTRIES 3 /* this many entries fill a cache line */

/* Embedded in everything that is timed. All zero except kind and owner at first. */
struct sim_link {
    uint64_t tick; /* 0: not set */
    uint32_t kind; /* chosen by the owner: what to do */
    uint32_t owner;
};

struct sim_due {
    struct sim_link *link;
    uint32_t kind, owner; /* copied from the link */
};

struct sim_chunk {
    struct sim_chunk *next;
    uint64_t count;
    struct sim_due due[SIM_CHUNK_ENTRIES];
};

struct sim_chunks {
    struct sim_chunk *first, *last;
};

struct sim_wheel {
    struct sim_chunks *slots;
    struct sim_chunks far;
    struct sim_chunk *unused;
    void **slabs;
    uint32_t slab_count;
    uint32_t taken; /* entries taken from the running tick's first chunk */
    uint64_t tick;  /* now */
};

static inline uint64_t sim_tick_ns(uint64_t tick)
{
    return tick << SIM_TICK_SHIFT;
}

/* The first tick that is not before a time. */
static inline uint64_t sim_tick_at(uint64_t ns)
{
    return (ns + (1u << SIM_TICK_SHIFT) - 1) >> SIM_TICK_SHIFT;
}

static inline bool sim_link_is_set(const struct sim_link *link)
{
    return link->tick != 0;
}

/* tick: not 0. false: no memory */
bool sim_wheel_create(struct sim_wheel *wheel, uint64_t tick);
void sim_wheel_destroy(struct sim_wheel *wheel);

/* Sets or moves. The tick must be later than now; an earlier time is due at the next tick. Ends the
   program if out of memory. */
void sim_wheel_set(struct sim_wheel *wheel, struct sim_link *link, uint64_t tick);

/* The link must stay where it is until its tick is over. */
static inline void sim_wheel_cancel(struct sim_link *link)
{
    link->tick = 0;
}

/* Takes the next link that is due now; NULL: this tick has no more. */
struct sim_link *sim_wheel_take(struct sim_wheel *wheel);

/* Continues with the next tick, when this one has no more links. */
void sim_wheel_advance(struct sim_wheel *wheel);

/* Returns the links that may be due in `ticks` ticks (fewer than SIM_WHEEL_SLOTS), or NULL. Read
 * only. */
static inline const struct sim_chunk *sim_wheel_ahead(const struct sim_wheel *wheel, uint32_t ticks)
{
    return wheel->slots[(wheel->tick + ticks) % SIM_WHEEL_SLOTS].first;
}

__END_DECLS
