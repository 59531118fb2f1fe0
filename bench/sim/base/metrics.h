/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The metrics of a run. A metric added here appears in reports and can be used in `expect`. */
#include <stdint.h>

__BEGIN_DECLS

enum sim_unit { SIM_UNIT_COUNT, SIM_UNIT_BYTES, SIM_UNIT_NS, SIM_UNIT_SHARE /* millionths */ };

/* The list of all metrics, as X(name, unit, description). */
#define SIM_METRICS(X)                                                                          \
    X(events, COUNT, "packets delivered and timers fired")                                      \
    X(frames_sent, COUNT, "packets sent")                                                       \
    X(frames_lost, COUNT, "packets dropped by the network or sent to stopped nodes")            \
    X(overflows, COUNT, "packets dropped because an RX ring was full")                          \
    X(replayed, COUNT, "packets replayed")                                                      \
    X(resurrection_chances, COUNT, "crashes, starts and replayed packets")                      \
    X(dead_seen, COUNT, "DEAD events on all nodes")                                             \
    X(false_dead, COUNT, "DEAD events for healthy, reachable members")                          \
    X(false_declared, COUNT, "false deaths that a node declared itself")                        \
    X(partition_dead, COUNT, "DEAD events for running members, caused by a partition")          \
    X(forged_dead, COUNT, "DEAD events for running members, caused by an adversary")            \
    X(forgeries_sent, COUNT, "arbitrary packets sent by adversaries")                           \
    X(removed_seen, COUNT, "times that a node saw a member removed")                            \
    X(removed_living, COUNT, "removals of running members that were considered alive")          \
    X(forged_held, COUNT, "forged claims accepted")                                             \
    X(unreachable_seen, COUNT, "times that a node reported a zone as unreachable")              \
    X(reachable_seen, COUNT, "times that a node reported a zone as reachable again")            \
    X(suspicions, COUNT, "suspicions raised by nodes' own probes")                              \
    X(refutations, COUNT, "times that a node refuted a suspicion or its death")                 \
    X(probes, COUNT, "probes started")                                                          \
    X(stalls, COUNT, "times that a node detected that it had stalled")                          \
    X(probes_failed, COUNT, "probes that failed both directly and indirectly")                  \
    X(rumors_sent, COUNT, "records gossiped or piggybacked on PINGs")                           \
    X(syncs, COUNT, "anti-entropy sessions, including joins")                                   \
    X(syncs_failed, COUNT, "sessions that timed out or were incomplete")                        \
    X(syncs_updates_received, COUNT, "view changes learned through anti-entropy")               \
    X(repairs_checked, COUNT, "anti-entropy sessions whose result was checked")                 \
    X(sync_bytes, BYTES, "anti-entropy bytes sent")                                             \
    X(refused, COUNT, "rumors and suspicions dropped because a table was full")                 \
    X(seal_refused, COUNT, "packets that were unencrypted or failed authentication")            \
    X(replays_refused, COUNT, "packets dropped by replay protection")                           \
    X(bytes_per_node_1s, BYTES, "peak bytes that a node sent and received in 1 s")              \
    X(bytes_to_down_1s, BYTES, "peak bytes sent to a stopped node in 1 s")                      \
    X(bytes_per_node_mean, BYTES, "mean bytes sent and received per node per second")           \
    X(packets_per_node_mean, COUNT, "mean packets sent and received per node per second")       \
    X(detect_p50, NS, "time until 99% of the nodes declare a crashed node dead")                \
    X(detect_p99, NS, "time until 99% of the nodes declare a crashed node dead")                \
    X(detect_max, NS, "time until 99% of the nodes declare a crashed node dead")                \
    X(detect_first_p50, NS, "time until the first node declares a crashed node dead")           \
    X(update_p50, NS, "time for an update to reach 99% of the nodes")                           \
    X(update_p99, NS, "time for an update to reach 99% of the nodes")                           \
    X(update_max, NS, "time for an update to reach 99% of the nodes")                           \
    X(update_all_p50, NS, "time for an update to reach all nodes")                              \
    X(update_all_p99, NS, "time for an update to reach all nodes")                              \
    X(update_all_max, NS, "time for an update to reach all nodes")                              \
    X(join_p50, NS, "time from start to a completed join")                                      \
    X(join_max, NS, "time from start to a completed join")                                      \
    X(state_written, COUNT, "kv writes and deletions")                                          \
    X(state_refused, COUNT, "local and received kv writes that were rejected")                  \
    X(state_lost, COUNT, "keys that are out of date on some node when the run ends")            \
    X(state_age_p50, NS, "time for a write to reach 99% of the nodes")                          \
    X(state_age_p99, NS, "time for a write to reach 99% of the nodes")                          \
    X(state_age_max, NS, "time for a write to reach 99% of the nodes")                          \
    X(state_estimate_p1, NS, "write propagation time as estimated by the nodes")                \
    X(state_estimate_p50, NS, "write propagation time as estimated by the nodes")               \
    X(state_estimate_p99, NS, "write propagation time as estimated by the nodes")               \
    X(state_copies, SHARE, "kv bytes received, relative to the bytes of new records")           \
    X(state_zone_copies, SHARE, "kv bytes that enter a zone, relative to the bytes written")    \
    X(state_recovery, NS, "time from the last fault until writes are as fast as before")        \
    X(state_busiest, SHARE, "kv bytes sent by the busiest node, relative to the mean")          \
    X(state_sent, COUNT, "kv and user event packets sent")                                      \
    X(state_bytes_mean, BYTES, "kv and user event bytes per node and second")                   \
    X(policies_committed, COUNT, "policy records committed by the authority")                   \
    X(policies_refused, COUNT, "policy records that a relay could not store")                   \
    X(policies_readers, COUNT, "peak number of nodes reading the authority's store")            \
    X(policies_stale, COUNT, "times that a node's policy became stale")                         \
    X(unrevoked, COUNT, "revocations that a node lifted without the authority")                 \
    X(neighbor_down_p50, NS, "time to detect the crash of a fast neighbor")                     \
    X(neighbor_down_p99, NS, "time to detect the crash of a fast neighbor")                     \
    X(neighbor_down_max, NS, "time to detect the crash of a fast neighbor")                     \
    X(neighbors_false_down, COUNT, "times that a healthy fast neighbor was reported down")      \
    X(neighbors_degraded, COUNT, "times that a neighbor's path was reported degraded")          \
    X(neighbor_degraded_p50, NS, "time from the last action until a path is reported degraded") \
    X(neighbor_degraded_p99, NS, "time from the last action until a path is reported degraded") \
    X(planes_down, COUNT, "times that a node reported a plane down")                            \
    X(planes_up, COUNT, "times that a node reported a plane up again")                          \
    X(paths_down, COUNT, "times that a node reported one path to a member down")                \
    X(paths_up, COUNT, "times that a node reported a path to a member up again")                \
    X(planes_false_down, COUNT, "false reports that a plane or path is down")                   \
    X(planes_left_down, COUNT, "at the end: planes that nodes consider down")                   \
    X(plane_down_p50, NS, "time from a plane's last fault until a node reports it")             \
    X(plane_down_max, NS, "time from a plane's last fault until a node reports it")             \
    X(pair_moved, NS, "time from `block a n1 n2` until n1 stays on the other plane")            \
    X(plane_up_max, NS, "time from a plane's repair until a node reports it up")                \
    X(probes_indirect, COUNT, "probes that succeeded only indirectly")                          \
    X(sessions_up, COUNT, "at the end: BFD endpoints that are up")                              \
    X(sessions_false_down, COUNT, "times that a BFD session went down without a fault")         \
    X(session_down_p50, NS, "time from a path or node fault until an endpoint is down")         \
    X(session_down_p99, NS, "time from a path or node fault until an endpoint is down")         \
    X(session_down_max, NS, "time from a path or node fault until an endpoint is down")         \
    X(session_up_p50, NS, "time from the end of a fault until the endpoint is up")              \
    X(session_up_max, NS, "time from the end of a fault until the endpoint is up")              \
    X(failovers, COUNT, "failovers to another candidate")                                       \
    X(leases_expired, COUNT, "times that an owner stepped down after a failed lease renewal")   \
    X(voter_changes, COUNT, "voter list changes accepted")                                      \
    X(owner_gap_p50, NS, "time without an owner during a failover")                             \
    X(owner_gap_p99, NS, "time without an owner during a failover")                             \
    X(owner_gap_max, NS, "time without an owner during a failover")                             \
    X(two_owners_max, NS, "longest time for which a group had two owners")                      \
    X(owner_bytes, BYTES, "peak lease traffic of an owner, per second")                         \
    X(bystander_bytes, BYTES, "lease traffic of nodes that are not candidates or voters")       \
    X(groups_unserved, COUNT, "at the end: groups without an owner")                            \
    X(groups_doubled, COUNT, "at the end: groups with two owners")                              \
    X(groups_at_best, COUNT, "groups owned by their first candidate when the run ends")         \
    X(table_written, COUNT, "writes and deletions in tables")                                   \
    X(table_acknowledged, COUNT, "table writes that a standby acknowledged")                    \
    X(table_ack_p99, NS, "time from a table write to its acknowledgment")                       \
    X(table_lost, COUNT, "keys whose last write was lost for good")                             \
    X(table_lost_acknowledged, COUNT, "keys whose last acknowledged set was lost for good")     \
    X(table_revived, COUNT, "values that returned after an acknowledged deletion")              \
    X(table_throttled, COUNT, "table writes that failed because no standby could keep up")      \
    X(table_empty_terms, COUNT, "empty takeovers beside a copy, unless by a superseded file")   \
    X(reloads, COUNT, "changes of a running node's groups")                                     \
    X(reloads_refused, COUNT, "attempts at such a change that failed")                          \
    X(lists_unfinished, COUNT, "at the end: candidates that do not match the last list")        \
    X(table_copies_wrong, COUNT, "at the end: copies of tables that differ from the owner's")   \
    X(events_sent, COUNT, "user events sent")                                                   \
    X(event_age_p50, NS, "time for a user event to reach 99% of the nodes")                     \
    X(event_age_p99, NS, "time for a user event to reach 99% of the nodes")                     \
    X(events_missed, COUNT, "times that a running, reachable node missed an event")             \
    X(events_twice, COUNT, "times that a node reported a duplicate user event")                 \
    X(views_wrong, COUNT, "at the end: views that differ from the running nodes")               \
    X(misdirected, COUNT, "at the end: nodes that consider a stopped node up")                  \
    X(nodes_up, COUNT, "at the end: running nodes")                                             \
    X(violations, COUNT, "invariant violations")

/*
 * When runs with several seeds are combined, these metrics are summed. For the others, the worst
 * run is used.
 */
#define SIM_METRICS_ADDED(X)   \
    X(events)                  \
    X(frames_sent)             \
    X(frames_lost)             \
    X(replayed)                \
    X(resurrection_chances)    \
    X(dead_seen)               \
    X(false_dead)              \
    X(false_declared)          \
    X(partition_dead)          \
    X(forged_dead)             \
    X(forgeries_sent)          \
    X(removed_seen)            \
    X(removed_living)          \
    X(forged_held)             \
    X(state_written)           \
    X(state_refused)           \
    X(state_lost)              \
    X(state_sent)              \
    X(policies_committed)      \
    X(policies_refused)        \
    X(policies_stale)          \
    X(unrevoked)               \
    X(neighbors_false_down)    \
    X(neighbors_degraded)      \
    X(sessions_false_down)     \
    X(failovers)               \
    X(leases_expired)          \
    X(table_written)           \
    X(table_acknowledged)      \
    X(table_lost)              \
    X(table_lost_acknowledged) \
    X(table_revived)           \
    X(table_throttled)         \
    X(events_missed)           \
    X(events_twice)            \
    X(violations)

enum sim_metric {
#define SIM_METRIC_ENUM(name, unit, text) SIM_METRIC_##name,
    SIM_METRICS(SIM_METRIC_ENUM)
#undef SIM_METRIC_ENUM
        SIM_METRIC_COUNT
};

struct sim_metrics {
    uint64_t values[SIM_METRIC_COUNT];
};

const char *sim_metric_name(enum sim_metric metric);
const char *sim_metric_text(enum sim_metric metric);
bool sim_metric_is_summed(enum sim_metric metric);
/* Return true if the metric counts DEAD events. */
bool sim_metric_counts_deaths(enum sim_metric metric);
/* Return true if the metric can be read before the run ends. */
bool sim_metric_is_readable_mid_run(enum sim_metric metric);
enum sim_unit sim_metric_unit(enum sim_metric metric);

__END_DECLS
