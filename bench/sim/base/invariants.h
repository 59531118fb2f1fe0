/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Invariants that every simulation checks. The check functions operate on plain values so that unit
 * tests can trigger each violation. A viewer is the node whose membership view is being examined.
 * Times named at_ns are relative to the start of the run.
 */
#include <stdint.h>

__BEGIN_DECLS

/* The list of all invariants, as X(name, description). */
#define SIM_RULES(X)                                                                          \
    X(MONOTONE, "a stored state word never decreases")                                        \
    X(INCARNATION, "only a member raises its own incarnation")                                \
    X(RESURRECTION, "a member that is long gone is not considered alive")                     \
    X(REFUTES, "a running node immediately refutes a report that it is 'suspect' or 'dead'")  \
    X(WORK, "an engine step does a bounded amount of work")                                   \
    X(QUEUES, "no queue exceeds its capacity")                                                \
    X(BYTE_CAP, "no node exceeds its bandwidth limit")                                        \
    X(DOWN_CAP, "traffic to a stopped node stays within its bandwidth limit")                 \
    X(REPAIR_ENDS, "every anti-entropy session terminates")                                   \
    X(REPAIR_SHRINKS, "an anti-entropy session reduces the difference between views")         \
    X(DIGEST, "view hashes are correct, and are equal only if the views are equal")           \
    X(STATE_FALLS, "the stored version of a key never decreases")                             \
    X(STATE_WRITTEN, "every stored version was written by its originator")                    \
    X(STATE_RETURNS, "a deleted key never returns")                                           \
    X(STATE_STAYS, "a live key never disappears")                                             \
    X(EXPIRES_EARLY, "no key expires before its TTL has elapsed")                             \
    X(EXPIRED_RETURNS, "an expired key is not gossiped")                                      \
    X(ONE_CLUSTER, "nodes that can reach each other form one cluster by the deadline")        \
    X(BOOTSTRAP, "no node bootstraps alone while one of its seeds is reachable")              \
    X(UNREACHABLE_DOWN, "a member that cannot be reached gets no traffic")                    \
    X(UP_IS_WHOLE, "a member is reported as 'up' only after its tags are known")              \
    X(UP_AGAIN, "an 'alive' member is reported as 'up' soon after the last fault")            \
    X(UP_BY_EVENTS, "the 'up' and 'down' events are consistent with the member list")         \
    X(STAYS_AWAY, "a member that is known to be out of service is not reported up")           \
    X(EXEMPT, "a joining node never suspects a member that is known to be in maintenance")    \
    X(CRASH_LEARNED, "a node that has joined learns of a crash soon after the others")        \
    X(EXTENSION,                                                                              \
      "a suspicion is extended only for a live process, and within stalled_process_timeout")  \
    X(EVENT_ARRIVES, "a node reports each accepted event, or counts it as dropped")           \
    X(EVENT_TWICE, "a node reports a user event at most once")                                \
    X(SESSION_DEAF, "a BFD session goes down when its detection time expires")                \
    X(SESSION_HASTY, "a BFD session does not time out before its detection time")             \
    X(SESSION_PAUSE, "a BFD session survives a pause that is within its timeouts")            \
    X(SESSION_SPLIT, "a BFD session follows the state that its peer signals")                 \
    X(SESSION_RETURNS, "a BFD session is up soon after its last fault")                       \
    X(BACK_OFF, "a flapping fast neighbor is held down for longer after each flap")           \
    X(VIP_SERVED, "a VIP is served soon whenever a candidate is able to serve it")            \
    X(VIP_STEADY, "a working owner is interrupted only by a requested move or preemption")    \
    X(VIP_UNIQUE, "of two owners that can ping each other, one soon stops")                   \
    X(TABLE_KEPT, "a table has every set that a running candidate has had")                   \
    X(TABLE_INHERITED, "a running node frees its copy only if its successors have all of it") \
    X(TABLE_ALARM, "a takeover with an empty copy of a table in use counts as unverified")    \
    X(TABLE_ACKNOWLEDGED, "a set is acknowledged only once a second process has it")          \
    X(TERM_GROWS, "a group that requires a quorum never repeats or lowers its term")          \
    X(ONE_OWNER, "a group that requires a quorum never has two owners")

enum sim_rule {
#define SIM_RULE_ENUM(name, text) SIM_RULE_##name,
    SIM_RULES(SIM_RULE_ENUM)
#undef SIM_RULE_ENUM
        SIM_RULE_COUNT
};

const char *sim_rule_text(enum sim_rule rule);

struct sim_invariants {
    uint64_t broken[SIM_RULE_COUNT];
    char first[SIM_RULE_COUNT][192]; /* details of the first violation */
};

/* A change in the state word that an observing node (the viewer) stores for a member. */
struct sim_change {
    uint64_t at_ns;
    uint32_t viewer, member;
    uint64_t word, previous;
    uint64_t issued; /* highest state word that the member itself has issued */
    /*
     * How long the observing node has had to learn that this generation of the member ended, or 0
     * if the generation is still running.
     */
    uint64_t gone_ns;
    /* Time allowed for detecting the end of the generation and for stale updates to drain. */
    uint64_t grace_ns;
};

/* A change in the version that an observing node (the viewer) stores for a kv item. */
struct sim_item_change {
    uint64_t at_ns;
    uint32_t viewer, originator;
    /*
     * The item's new and previous version words. `before` is 0 if the node did not have the item.
     */
    uint64_t word, before;
    bool is_written; /* the originator wrote this version, in any generation */
    /*
     * How long all nodes have had to learn that the item was deleted or invalidated. It is 0 if the
     * item is valid, or if this change does not make it live at the viewer.
     */
    uint64_t gone_ns;
    uint64_t grace_ns; /* how long a node that missed the deletion may still gossip the item */
};

/* Record that what node `viewer` knows about `member` violates a rule. */
void sim_record_violation(struct sim_invariants *invariants, enum sim_rule rule, uint64_t at_ns,
                          uint32_t viewer, uint32_t member);

/* Each check below returns true if its rule holds, and records a violation otherwise. */
bool sim_check_item_change(struct sim_invariants *invariants,
                           const struct sim_item_change *item_change);
/*
 * Check that node `viewer` reports a user event only once. `is_duplicate` is true if it has already
 * reported this event since it started.
 */
bool sim_check_event_once(struct sim_invariants *invariants, uint64_t at_ns, uint32_t viewer,
                          uint32_t originator, bool is_duplicate);
bool sim_check_member_change(struct sim_invariants *invariants, const struct sim_change *change);
bool sim_check_state_word_monotonic(struct sim_invariants *invariants, uint64_t at_ns,
                                    uint32_t viewer, uint32_t member, uint64_t before,
                                    uint64_t now);
/*
 * Check that the observing node does not consider a member's generation alive long after it ended
 * by a crash, a leave or a newer generation. gone_ns counts from that end, or from the observing
 * node's join if that is later. gone_ns excludes blackouts (enum sim_blackout_kind), after which
 * nodes legitimately gossip stale state.
 */
bool sim_check_no_resurrection(struct sim_invariants *invariants, const struct sim_change *change);
/*
 * Check that the bytes sent and received in the last second exceed the bandwidth limit by no more
 * than 25%.
 */
bool sim_check_peak_bandwidth(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                              uint64_t bytes, uint64_t cap_bytes);
/* Length of the window over which sim_check_mean_bandwidth() expects the rate to be averaged. */
#define SIM_MEAN_SECONDS 3
bool sim_check_mean_bandwidth(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                              uint64_t mean_bytes, uint64_t cap_bytes);
/* Check the bytes sent to a stopped node in the last second against the bandwidth limit. */
bool sim_check_bytes_to_stopped_node(struct sim_invariants *invariants, uint64_t at_ns,
                                     uint32_t node, uint64_t bytes, uint64_t cap_bytes);
/*
 * Check that the node's state word, `now`, supersedes the accusation that it just received. A node
 * that is leaving is exempt.
 */
bool sim_check_accusation_refuted(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                                  uint64_t accused, uint64_t now);
/* Check the number of consecutive engine steps without input, and the frames that they sent. */
bool sim_check_bounded_work(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                            uint32_t steps, uint32_t sent);
bool sim_check_queue_capacity(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                              uint64_t waiting, uint64_t capacity);
/* Check that an anti-entropy session has not run for longer than `bound_ns`. */
bool sim_check_sync_duration(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                             uint64_t took_ns, uint64_t bound_ns);
/*
 * Check that an anti-entropy session reduced the number of members on which two views differ. This
 * is valid only for a session that completed while the cluster was stable.
 */
bool sim_check_sync_progress(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                             uint32_t peer, uint32_t before, uint32_t after);
/* Check that two view hashes match exactly when the views have the `same` live members. */
bool sim_check_view_hashes(struct sim_invariants *invariants, uint64_t at_ns, uint32_t a,
                           uint32_t b, uint64_t hash_a, uint64_t hash_b, bool same);

/* How long a condition between two nodes has lasted, and the limit to compare it with. */
struct sim_timed_condition {
    uint64_t at_ns;
    uint32_t node, other;
    uint64_t lasted_ns, bound_ns;
};

/* Check that a BFD session that is up has received a packet within its detection time. */
bool sim_check_bfd_late_timeout(struct sim_invariants *invariants,
                                const struct sim_timed_condition *rx_silence);
/* Check that a BFD session did not time out before its detection time. */
bool sim_check_bfd_early_timeout(struct sim_invariants *invariants,
                                 const struct sim_timed_condition *silence);
/* Record a violation: a BFD session timed out during a peer pause that its timers allow. */
bool sim_record_bfd_pause_violation(struct sim_invariants *invariants, uint64_t at_ns,
                                    uint32_t node, uint32_t other);
/* Check that a BFD session followed the state that its peer signaled. */
bool sim_check_bfd_follows_peer(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                                uint32_t other, bool agrees);
/* Check that a BFD session does not stay down too long after the last fault. */
bool sim_check_bfd_recovery(struct sim_invariants *invariants,
                            const struct sim_timed_condition *wait);
/* Check that a flapping fast neighbor stayed down for its whole backoff time. */
bool sim_check_flap_backoff(struct sim_invariants *invariants,
                            const struct sim_timed_condition *absence);

/* Record a violation if `is_duplicate`, which means that both nodes serve the group. */
void sim_record_term_violation(struct sim_invariants *invariants, uint64_t at_ns, const char *group,
                               uint32_t node, uint64_t term, uint64_t previous);

bool sim_check_one_owner(struct sim_invariants *invariants, uint64_t at_ns, const char *group,
                         uint32_t node, uint32_t other, bool is_duplicate);

/* Record that the client of a group is not served, although `node` is able to serve it. */
void sim_record_vip_violation(struct sim_invariants *invariants, enum sim_rule rule, uint64_t at_ns,
                              const char *group, uint32_t node);
void sim_record_vip_conflict(struct sim_invariants *invariants, uint64_t at_ns, const char *group);

uint64_t sim_count_violations(const struct sim_invariants *invariants);

__END_DECLS
