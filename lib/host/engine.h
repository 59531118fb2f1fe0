/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The protocol engine: the single-threaded state machine that makes all of a node's decisions.
 *
 * The caller supplies a monotonic time with each call. A step processes at most SL_STEP_RECORDS_MAX
 * records and SL_STEP_TIMERS_MAX timers. Functions must be called on the engine thread unless
 * stated otherwise.
 *
 * Based on SWIM (Das, Gupta, Motivala 2002), Lifeguard (Dadgar, Phillips, Currey 2018), and Demers
 * et al. 1987.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/histogram.h"
#include "lib/host/config.h"
#include "lib/host/counters.h"
#include "lib/host/host.h"
#include "lib/host/limit_stats.h"
#include "lib/host/metrics.h"

__BEGIN_DECLS

struct sl_engine;       /* opaque, in the arena */
struct sl_cold;         /* lib/store/view/cold.h */
struct sl_fast;         /* lib/store/view/published.h */
struct sl_hash_key;     /* lib/base/hash.h */
struct sl_input;        /* lib/wire/input.h */
struct sl_items_shared; /* lib/gossip/items/items.h */
struct sl_view;         /* lib/store/view/view.h */

struct sl_step {
    uint64_t next_deadline_ns; /* call sl_engine_step() again by this time, even without input */
    bool more;                 /* work remains, so call sl_engine_step() again immediately */
};

enum sl_phase {
    SL_PHASE_STANDALONE, /* created, but has not started joining */
    SL_PHASE_JOINING,    /* fetching the view from seeds, or waiting for a name conflict to end */
    SL_PHASE_MEMBER,
    SL_PHASE_LEAVING, /* announcing its departure by gossiping a LEFT record */
    SL_PHASE_LEFT,
};

/* Counters and current values. Written by the engine; other threads may load single fields
 * relaxed. */
struct sl_engine_stats {
    SL_ENGINE_METRICS(SL_METRIC_FIELD)
};

/* Optional memory layout that lets several engines share storage (view.h). */
struct sl_engine_layout {
    /*
     * Looks up a member's name and addresses in storage that several engines share (see
     * sl_cold_find_fn). If NULL, the engine stores its own copy.
     */
    const struct sl_cold *(*shared_cold)(void *host, uint64_t id);
    void *shared_cold_host;
    struct sl_arena *array_arena; /* optional separate arena for pointer-free arrays */
    const struct sl_items_shared
        *shared_items; /* optional shared key-value state and user events */
};

/*
 * Create an engine in the arena without sending anything. Return NULL if the arena is too small or
 * is only being sized. `wall_s` is the Unix time, which determines this node's generation number.
 * `secret` seeds the random generator (lib/base/random.h) and must differ on every start.
 */
struct sl_engine *sl_engine_create(struct sl_arena *arena, const struct sl_config *config,
                                   const struct sl_engine_layout *layout,
                                   const struct sl_host *host, struct sl_hash_key secret,
                                   uint64_t wall_s, uint64_t now_ns);

/*
 * Return the arena size that a configuration needs. If layout->array_arena is set, it must come
 * from sl_arena_for_sizing(), and the size that it needs is added to its used_bytes.
 */
size_t sl_engine_arena_bytes(const struct sl_config *config, const struct sl_engine_layout *layout);

#define SL_MEMORY_TEXT_BYTES 128

struct sl_memory_text {
    char text[SL_MEMORY_TEXT_BYTES];
};

/* Return a text such as "the node needs 90 MiB, of which 64 MiB is for max_kv_keys and ...". */
struct sl_memory_text sl_engine_describe_memory(const struct sl_config *config, size_t other_bytes);

/* Process `input`, which may be NULL, and then run expired timers. */
struct sl_step sl_engine_step(struct sl_engine *engine, uint64_t now_ns,
                              const struct sl_input *input);

/* Prefetch what the next step and the fast path read first, for a host whose engines do not all fit
 * the cache. The first function prefetches the engine itself. The second, called a little later,
 * prefetches the memory that it points to. */
void sl_engine_prefetch(const struct sl_engine *engine);
void sl_engine_prefetch_referenced_data(const struct sl_engine *engine);

/*
 * Engine command: add peers from the previous run as join targets, so that the node can rejoin
 * without seeds. Run it before sl_engine_join().
 *
 * The argument is an array of at most SL_FORMER_PEERS_MAX endpoints. An empty array means that the
 * node had peers and all of them left, so do not run this for a node that never had peers. Return 0
 * or -EINVAL.
 */
int sl_engine_add_former_peers(struct sl_engine *engine, uint64_t now_ns, const void *endpoints,
                               uint32_t bytes);

/*
 * Engine command without arguments: report that this node left its cluster in an earlier run. The
 * node then ignores frames until it is given a seed or former peers, or until another node contacts
 * it as a seed. Run this before sl_engine_join().
 */
int sl_engine_disable_rejoin(struct sl_engine *engine, uint64_t now_ns, const void *none,
                             uint32_t bytes);

/*
 * Engine command without arguments: start joining while the seeds are still being resolved, through
 * former peers and any member that contacts this node. Until sl_engine_join() supplies the seeds,
 * the node bootstraps only if it has had peers. Does nothing if the join has started. Return 0.
 */
int sl_engine_join_before_seeds(struct sl_engine *engine, uint64_t now_ns, const void *none,
                                uint32_t bytes);

/*
 * Replace the seeds and start joining, unless already a member. Without seeds or former peers, the
 * node bootstraps a new cluster. Return 0, -EINVAL for more than SL_SEEDS_MAX seeds, or -ESHUTDOWN
 * if leaving.
 */
int sl_engine_join(struct sl_engine *engine, uint64_t now_ns, const struct sl_endpoint *seeds,
                   uint32_t seed_count);

/*
 * Start a graceful leave: hand the groups over, enter SL_PHASE_LEAVING and gossip LEFT, then emit
 * SELF_LEFT. Return 0 or -EALREADY.
 */
int sl_engine_leave(struct sl_engine *engine, uint64_t now_ns);

/*
 * Engine command: the host will wait only this many nanoseconds (a uint64_t) for the leave that has
 * begun, so end its handovers in time to announce it. Return 0.
 */
int sl_engine_limit_leave(struct sl_engine *engine, uint64_t now_ns, const void *timeout,
                          uint32_t bytes);

/* Return true once a leave has begun, even if it is not announced yet. Any thread. */
bool sl_engine_is_leaving(const struct sl_engine *engine);

/* Return how long the leave has lasted. While it goes on, this grows every second. Any thread. */
uint64_t sl_engine_leave_duration_ns(const struct sl_engine *engine);

/*
 * How long a member stays up after it leaves for a planned restart. Nothing watches its services
 * meanwhile, so this is no longer than the time that BFD peers grant.
 */
#define SL_RESTART_GRACE_NS (5 * SL_SECOND_NS)

/* Engine command without arguments: like sl_engine_leave(), but for a planned restart. */
int sl_engine_leave_for_restart(struct sl_engine *engine, uint64_t now_ns, const void *none,
                                uint32_t bytes);

/*
 * Increment this node's incarnation and gossip a new ALIVE record. A joining node gossips it only
 * if its name is known to be free. Return 0, -EOVERFLOW if incarnations are exhausted, or
 * -ESHUTDOWN if leaving or left.
 */
int sl_engine_announce(struct sl_engine *engine, uint64_t now_ns);

/* A node's advertised and local addresses, as in struct sl_config. */
struct sl_engine_addresses {
    struct sl_endpoint v4, v6, bound_v4, bound_v6, second, bound_second;
};

/*
 * Engine command: change this node's addresses and announce them in a new incarnation. The argument
 * is a struct sl_engine_addresses. Workers must be stopped. Return 0, -EINVAL if there is no
 * address or the number of planes changes, or an error of sl_view_set_identity() or
 * sl_engine_announce().
 */
int sl_engine_set_addresses(struct sl_engine *engine, uint64_t now_ns, const void *addresses,
                            uint32_t bytes);

/*
 * Remove a member that is dead, has left, is revoked, or is in maintenance. Nodes stop reconnecting
 * to it and reap it as if it had left. A live member refutes the removal. Calling again gossips the
 * removal again.
 *
 * Return 0, -EINVAL for this node, -ENOENT for an unknown name, -EBUSY if the member is alive or
 * suspect and not exempt from failure detection, or -ESHUTDOWN if this node is leaving or has left.
 */
int sl_engine_remove_member(struct sl_engine *engine, uint64_t now_ns, const char *name,
                            uint32_t name_bytes);

/*
 * Engine command: set the wall clock used for item versions and certificate expiry, which initially
 * has a resolution of one second. The argument is a uint64_t: the Unix time in microseconds at
 * engine time 0.
 */
int sl_engine_set_wall_clock(struct sl_engine *engine, uint64_t now_ns, const void *zero_us,
                             uint32_t bytes);

/* Reasons why a node may have missed frames. */
enum sl_stall {
    SL_STALL_LATE_STEP,    /* sl_engine_step() was called well after its deadline */
    SL_STALL_MISSED_POLLS, /* a worker stalled, so frames are waiting in its queue */
    SL_STALL_RX_OVERFLOW,  /* a queue was full: frames are lost */
    SL_STALL_LINK_DOWN,
};

/*
 * Report that this node may have missed frames during the last `lasted_ns`. Its outstanding probes
 * and accusations are extended or restarted, and its local health worsens. The extension is bounded
 * unless the link is down. Step the engine afterward, because its deadline may change.
 */
void sl_engine_report_stall(struct sl_engine *engine, uint64_t now_ns, enum sl_stall evidence,
                            uint64_t lasted_ns);

/*
 * Return true if this node is a member and has peers, but has received no frame for over two probe
 * periods. The host can then test whether this node is isolated or all peers are down.
 */
bool sl_engine_all_peers_silent(const struct sl_engine *engine);
/*
 * Store the addresses on `plane` of up to `count` random live members. Return how many. A member
 * without a usable address on that plane yields an unset endpoint.
 */
uint32_t sl_engine_pick_members(struct sl_engine *engine, uint32_t plane, struct sl_endpoint *out,
                                uint32_t count);
/*
 * Report that a non-member host responds while the members' hosts do not, so this node is not
 * isolated. The engine then treats failed probes as real member failures, until a frame arrives
 * from a member or suspicion_max_ns elapses.
 */
void sl_engine_report_peers_down(struct sl_engine *engine, uint64_t now_ns);

/*
 * Charge the workers' traffic since the last call to the bandwidth limit. `served_bytes` is traffic
 * with unvalidated senders, and is charged only up to a fraction of the limit.
 */
void sl_engine_charge_traffic(struct sl_engine *engine, uint64_t now_ns, uint64_t charged_bytes,
                              uint64_t served_bytes);

/*
 * Register the counters of one worker's fast path (lane), which must start at zero and outlive the
 * engine. The engine polls them to learn about packets that the fast path handles alone. Call it
 * once for each lane, before the first step.
 */
void sl_engine_add_lane(struct sl_engine *engine, const struct sl_counters *counters);

const struct sl_fast *sl_engine_fast_path_state(const struct sl_engine *engine);
const struct sl_view *sl_engine_view(const struct sl_engine *engine);
const struct sl_engine_stats *sl_engine_stats(const struct sl_engine *engine);
const struct sl_counters *sl_engine_counters(const struct sl_engine *engine);
struct sl_limit_stats *sl_engine_limits(const struct sl_engine *engine);
/*
 * Return true if the engine's next step is seconds overdue, so that what it has published may no
 * longer be true. Thread-safe.
 */
bool sl_engine_is_stalled(const struct sl_engine *engine, uint64_t now_ns);
/* Return true if the zone is unreachable. Always false for the zone "default". Thread-safe. */
bool sl_engine_zone_is_unreachable(const struct sl_engine *engine, const char *zone,
                                   size_t zone_bytes);
/* Return true if the configured tags of a live member have not arrived yet. Thread-safe. */
bool sl_engine_tags_pending(const struct sl_engine *engine, uint32_t slot);
/*
 * Return true if this node has timed out waiting for the member's tags (SL_TAGS_TIMEOUT_NS).
 * Thread-safe.
 */
bool sl_engine_tags_overdue(const struct sl_engine *engine, uint32_t slot);
/*
 * Return how many times live members have changed their tags, not counting members whose initial
 * tags were still pending. Thread-safe.
 */
uint64_t sl_engine_tag_changes(const struct sl_engine *engine);
/*
 * Return true if the member should receive traffic. This is the only definition of "up":
 * - It is alive or suspect. A suspect may just be slow, and suspicions are short.
 * - Its service state is SERVING.
 * - It does not report that inbound probes are blocked.
 * - The authority has not revoked it, and it is not excluded for an expired certificate.
 * - The tags that it had when it joined or returned have arrived.
 * - This node has finished joining, or is the member itself.
 * - It is directly reachable: its zone responds, it shares an address family with this node, and
 *   fast probes do not report it as down or, without fast probes, it does not depend on helpers.
 * A member that leaves for a planned restart stays up for at most SL_RESTART_GRACE_NS.
 * Each transition emits MEMBER_UP or MEMBER_DOWN. Callable from any thread that may read the view.
 */
bool sl_engine_member_is_up(const struct sl_engine *engine, uint64_t id);
/* Return true if the member is up, and is not between the two runs of a planned restart. */
bool sl_engine_member_is_up_and_live(const struct sl_engine *engine, uint64_t id);
/**
 * Return true if only a failed health check keeps the member from being up. Callable from any
 * thread that may read the view.
 */
bool sl_engine_member_is_unhealthy(const struct sl_engine *engine, uint64_t id);
/*
 * Return true if the member reports that probes do not reach it. Callable from any thread that may
 * read the view.
 */
bool sl_engine_reports_unreachable(const struct sl_engine *engine, uint64_t id);
/* Return true if the member is revoked. Callable from any thread that may read the view. */
bool sl_engine_is_revoked(const struct sl_engine *engine, uint64_t id);
/*
 * Return a counter that increases whenever membership, addresses, up state, or tags may have
 * changed. It is updated at the end of the step, once the changes are visible. Thread-safe.
 */
uint64_t sl_engine_view_version(const struct sl_engine *engine);
/* Return this node's published state word, or its member ID. */
uint64_t sl_engine_self_word(const struct sl_engine *engine);
uint64_t sl_engine_self_id(const struct sl_engine *engine);
/*
 * Histograms, in ns, of probe RTTs and of the time from a local view change until an ACK carries
 * the same view hash. Readable from any thread.
 */
const struct sl_histogram *sl_engine_probe_rtt(const struct sl_engine *engine);
const struct sl_histogram *sl_engine_convergence_histogram(const struct sl_engine *engine);

/* Probes started over IPv4, and probes acknowledged directly over IPv4 and in total. */
struct sl_probe_counts {
    uint64_t started_v4, acked_v4, acked;
};
/* Return the current probe counts. Thread-safe. */
struct sl_probe_counts sl_engine_probe_counts(const struct sl_engine *engine);

__END_DECLS
