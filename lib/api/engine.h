/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The engine, second of the library's two doors: all decisions of one node. One thread. Time comes
 * in with each call and never goes back; a step does a bounded amount of work (SL_STEP_RECORDS_MAX
 * records, SL_STEP_TIMERS_MAX timers). Sources: SWIM (Das, Gupta, Motivala 2002), Lifeguard
 * (Dadgar, Phillips, Currey 2018), Demers et al. 1987.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/config.h"
#include "lib/api/counters.h"
#include "lib/api/histogram.h"
#include "lib/api/host.h"
#include "lib/api/metrics.h"

__BEGIN_DECLS

struct sl_engine;       /* opaque, in the arena */
struct sl_cold;         /* lib/store/view/cold.h */
struct sl_fast;         /* lib/store/view/published.h */
struct sl_hash_key;     /* lib/base/hash.h */
struct sl_input;        /* lib/wire/input.h */
struct sl_owned_shared; /* lib/gossip/items/owned.h */
struct sl_view;         /* lib/store/view/view.h */

struct sl_step {
    uint64_t next_deadline_ns; /* latest time of the next step, with or without input */
    bool more;                 /* work is left: step again at once */
};

enum sl_phase {
    SL_PHASE_STANDALONE, /* created; it has no seeds, or none yet */
    SL_PHASE_JOINING,    /* asking seeds and pulling the view, or waiting for the name */
    SL_PHASE_MEMBER,
    SL_PHASE_LEAVING, /* spreading LEFT */
    SL_PHASE_LEFT,
};

/* Counters and current values. Written by the engine; other threads may load single fields
 * relaxed. */
struct sl_engine_stats {
    SL_ENGINE_METRICS(SL_METRIC_FIELD)
};

/* How an engine's view lies in memory (view.h). NULL instead of one: own cold records. */
struct sl_engine_layout {
    /* NULL: own cold records; else as sl_cold_find_fn (lib/store/view/view.h) */
    const struct sl_cold *(*shared_cold)(void *host, uint64_t id);
    void *shared_cold_host;
    struct sl_arena *array_arena; /* holds the arrays without pointers; NULL: no extra arena */
    const struct sl_owned_shared
        *shared_items; /* shared soft state and user events; NULL: own ones */
};

/* Carves an engine out of the arena and emits nothing yet. Returns NULL if the arena is dry or too
   small. wall_s: seconds since 1970, for the generation. secret: the key of all random
   numbers (lib/base/random.h); it must differ at each start. */
struct sl_engine *sl_engine_create(struct sl_arena *arena, const struct sl_config *config,
                                   const struct sl_engine_layout *layout,
                                   const struct sl_host *host, struct sl_hash_key secret,
                                   uint64_t wall_s, uint64_t now_ns);

/* Arena bytes that a configuration needs; those of an array arena, which must be dry, are left in
 * it. */
size_t sl_engine_arena_bytes(const struct sl_config *config, const struct sl_engine_layout *layout);

/* Handles one input (NULL: none), then all timers that are due. */
struct sl_step sl_engine_step(struct sl_engine *engine, uint64_t now_ns,
                              const struct sl_input *input);

/* Prefetch what the next step and the fast path read first, for a host whose engines do not all fit
 * the cache. The first function prefetches the engine itself. The second, called a little later,
 * prefetches the memory that it points to. */
void sl_engine_prefetch(const struct sl_engine *engine);
void sl_engine_prefetch_deep(const struct sl_engine *engine);

/* Adds addresses of members that this node knew in its last life. Call it before
 * sl_engine_join(): a node joins by them, too, so that it finds its cluster again even if it has no
 * seeds. A command (command.h) with an array of struct sl_endpoint, SL_FORMER_MAX at most. An empty
 * array means that all members have left; a node that never had any must not call this. 0 or
 * -EINVAL. */
int sl_engine_recall(struct sl_engine *engine, uint64_t now_ns, const void *endpoints,
                     uint32_t bytes);

/* Report that this node left its cluster in an earlier run. It then ignores all frames until it
 * gets a seed, or is contacted as one. A command without arguments; run it before sl_engine_join().
 */
int sl_engine_stay_out(struct sl_engine *engine, uint64_t now_ns, const void *none, uint32_t bytes);

/* Replaces the seeds and, unless already a member, starts joining. Without seeds and members of a
 * last life, the node is a member at once: the first one of its cluster. 0; -EINVAL: more than
 * SL_SEEDS_MAX; -ESHUTDOWN: leaving. */
int sl_engine_join(struct sl_engine *engine, uint64_t now_ns, const struct sl_endpoint *seeds,
                   uint32_t seed_count);

/* Spreads LEFT, then reports SELF_LEFT. 0; -EALREADY. */
int sl_engine_leave(struct sl_engine *engine, uint64_t now_ns);

/* Claims this node's identity anew under a higher incarnation, which all members learn: for
   simulators and tests, which need news without a fault. Until it is a member it only raises the
   incarnation. 0; -EOVERFLOW: no incarnation is left; -ESHUTDOWN: leaving or left. */
int sl_engine_announce(struct sl_engine *engine, uint64_t now_ns);

/* Where a node is reached, and where its frames come from if that differs (struct sl_config). */
struct sl_engine_place {
    struct sl_endpoint v4, v6, bound_v4, bound_v6, second, bound_second;
};

/* Gives this node other addresses, which it claims in a new incarnation. A command (command.h) with
 * a struct sl_engine_place; no worker may run meanwhile. 0; -EINVAL: no address, or another number
 * of planes; errors of sl_engine_announce(). */
int sl_engine_move(struct sl_engine *engine, uint64_t now_ns, const void *place, uint32_t bytes);

/* Removes the member of this name, which is dead, left or in maintenance here, for an operator:
 * nodes no longer reconnect to it, and forget it like one that left. A member that lives refutes
 * this. A repeated call spreads it again. 0; -EINVAL: this node itself; -ENOENT: not known; -EBUSY:
 * alive or suspect here; -ESHUTDOWN: leaving or left. */
int sl_engine_remove(struct sl_engine *engine, uint64_t now_ns, const char *name,
                     uint32_t name_bytes);

/* Sets the wall clock that versions of members' state come from; until then it has whole seconds. A
 * command (command.h) with a uint64_t: microseconds since 1970 when the engine's clock was 0. */
int sl_engine_set_wall(struct sl_engine *engine, uint64_t now_ns, const void *zero_us,
                       uint32_t bytes);

/* Ways in which a node notices that it may have missed frames. */
enum sl_stall {
    SL_STALL_LATE_STEP,    /* the engine was stepped late; it notices this itself */
    SL_STALL_MISSED_POLLS, /* another packet core stood still: frames wait in its queue */
    SL_STALL_RX_OVERFLOW,  /* a queue was full: frames are lost */
    SL_STALL_LINK_DOWN,
};

/* Reports that this node may have missed frames for the last `lasted_ns`. Its probes under way and
 * its accusations get that much more time, or start over, and its health falls. There is an upper
 * limit, except for a link that is down. Step the engine afterwards, because its deadline may have
 * changed. */
void sl_engine_note_stall(struct sl_engine *engine, uint64_t now_ns, enum sl_stall evidence,
                          uint64_t lasted_ns);

/* Have all other members been silent for longer than usual? Then the host may find out whether this
 * node is cut off, or all the others are down. */
bool sl_engine_hears_nobody(const struct sl_engine *engine);
/* Addresses in one plane of some live members, chosen at random. Returns how many; at most
 * `count`. */
uint32_t sl_engine_pick_members(struct sl_engine *engine, uint32_t plane, struct sl_endpoint *out,
                                uint32_t count);
/* Reports that this node is not cut off: a host that is no member answers it, and the silent
 * members' machines do not. So their silence counts, until a member answers, or for
 * suspicion_max_ns. */
void sl_engine_note_others_down(struct sl_engine *engine, uint64_t now_ns);

/* Adds the growth of the workers' counters charged_bytes and served_bytes since the last call. Both
 * count towards the byte cap, but served_bytes, which are those of unvalidated senders, only up to
 * a share of it. */
void sl_engine_note_traffic(struct sl_engine *engine, uint64_t now_ns, uint64_t charged_bytes,
                            uint64_t served_bytes);

/* Register a lane's counters, which must start at zero and outlive the engine. The engine polls
 * them to learn about packets that the fast path handles alone. Call it once for each lane, before
 * the first step. */
void sl_engine_add_lane(struct sl_engine *engine, const struct sl_counters *counters);

const struct sl_fast *sl_engine_fast(const struct sl_engine *engine);
const struct sl_view *sl_engine_view(const struct sl_engine *engine);
const struct sl_engine_stats *sl_engine_stats(const struct sl_engine *engine);
const struct sl_counters *sl_engine_counters(const struct sl_engine *engine);
/* Is the zone of this name ("default" never is) out of reach? Any thread. */
bool sl_engine_zone_is_unreachable(const struct sl_engine *engine, const char *zone,
                                   size_t zone_bytes);
/* Does this node still lack the configured tags of the live member in this slot? Any thread. */
bool sl_engine_is_pending(const struct sl_engine *engine, uint32_t slot);
/* Has this node waited for them without success, for SL_TAGS_PATIENCE_NS? Any thread. */
bool sl_engine_is_overdue(const struct sl_engine *engine, uint32_t slot);
/* Counts the changes of tags of live members that are not pending. Any thread. */
uint64_t sl_engine_tag_changes(const struct sl_engine *engine);
/*
 * May this member get traffic? Everything that sends or shows asks this function. The answer is yes
 * if all of these hold:
 * - the member is alive, or only suspected: it may just be slow, and suspicions end soon;
 * - it announces that it serves, not that it drains or is in maintenance;
 * - it does not report that probes fail to reach it;
 * - the authority has not revoked it;
 * - the tags that it had when it came or returned have arrived at this node;
 * - this node is not still joining, or is the member itself;
 * - this node reaches it: somebody in its zone answers, it has an address of this node's families,
 *   it does not answer through helpers alone, and as a fast neighbor it answers.
 * Each change of the answer is an event, MEMBER_UP or MEMBER_DOWN. Any thread that may read the
 * view.
 */
bool sl_engine_member_is_up(const struct sl_engine *engine, uint64_t id);
/** Return true if only a failed health check keeps the member from being up. Same threads. */
bool sl_engine_member_is_unhealthy(const struct sl_engine *engine, uint64_t id);
/* Return true if the member reports that probes do not reach it. Any thread that may read the view.
 */
bool sl_engine_reports_unreachable(const struct sl_engine *engine, uint64_t id);
/* Is the member with this id revoked now? Any thread that may read the view. */
bool sl_is_denied(const struct sl_engine *engine, uint64_t id);
/* Rises whenever a member may have come, gone, moved, gone up or down, or got another tag; at the
   end of the step, when all of that can be read. Any thread. */
uint64_t sl_engine_generation(const struct sl_engine *engine);
/* This node's published word, and its id. */
uint64_t sl_engine_self_word(const struct sl_engine *engine);
uint64_t sl_engine_self_id(const struct sl_engine *engine);
/* Probe round-trip times, and the time from a change of the own view until a probe answer carries
   an equal view hash; in ns. Written by the engine, readable from any thread. */
const struct sl_histogram *sl_engine_probe_rtt(const struct sl_engine *engine);
const struct sl_histogram *sl_engine_convergence(const struct sl_engine *engine);

/* Probes that this node has started over IPv4, and those that their targets answered directly. */
struct sl_probe_counts {
    uint64_t started_v4, answered_v4, answered;
};
/* Any thread. */
struct sl_probe_counts sl_engine_probe_counts(const struct sl_engine *engine);

__END_DECLS
