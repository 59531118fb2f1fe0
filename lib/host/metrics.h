/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Metric definitions: X(field, name, kind, unit, help). These lists generate the stats structs, the
 * control socket's reply, and the output of `starling stats`. Drop reasons are in counters.h.
 *
 * A dot in a name denotes nesting in JSON. The kind is COUNTER or GAUGE. The unit is "ns", "bytes",
 * "permille", or empty.
 */
#include <stdint.h>

/* The engine's metrics: struct sl_engine_stats. */
#define SL_ENGINE_METRICS(X)                                                                       \
    X(phase, "phase", GAUGE, "", "phase: 0 standalone, 1 joining, 2 member, 3 leaving, 4 left")    \
    X(health, "local_health_score", GAUGE, "",                                                     \
      "Lifeguard local health score, from 0 (healthy) to 7")                                       \
    X(isolated, "isolated", GAUGE, "", "1 if no other member responds to this node")               \
    X(unreachable, "inbound_blocked", GAUGE, "",                                                   \
      "1 if other members' probes do not reach this node")                                         \
    X(key_mismatch, "key_mismatch", GAUGE, "",                                                     \
      "1 if this node cannot join because its seeds use a different key")                          \
    X(stalls, "stalls", COUNTER, "", "times this node stalled or missed incoming packets")         \
    X(probes, "probes.started", COUNTER, "", "probes started by this node")                        \
    X(probes_failed, "probes.failed", COUNTER, "",                                                 \
      "probes that received no direct or indirect reply")                                          \
    X(probes_indirect, "probes.indirect_successes", COUNTER, "",                                   \
      "probes that succeeded only through another member")                                         \
    X(suspicions_raised, "suspicions.raised", COUNTER, "",                                         \
      "suspicions raised by this node's own probes")                                               \
    X(suspicions_received, "suspicions.received", COUNTER, "",                                     \
      "suspicions raised by other members")                                                        \
    X(confirmations, "suspicions.confirmations", COUNTER, "",                                      \
      "confirmations of a suspicion by additional members")                                        \
    X(suspicions_refuted, "suspicions.refuted", COUNTER, "",                                       \
      "suspicions refuted by the suspected member")                                                \
    X(deaths_declared, "deaths.declared", COUNTER, "", "members declared dead by this node")       \
    X(deaths_received, "deaths.received", COUNTER, "", "members declared dead by other nodes")     \
    X(false_positives, "deaths.false_positives", COUNTER, "",                                      \
      "members declared dead that proved to be alive within 10 seconds")                           \
    X(refutations, "refutations", COUNTER, "",                                                     \
      "times this node refuted a report that it was suspect or dead")                              \
    X(removals_issued, "removals_issued", COUNTER, "",                                             \
      "members removed by an operator on this node")                                               \
    X(removals_received, "removals_received", COUNTER, "",                                         \
      "members removed by an operator on another node")                                            \
    X(zones_unreachable, "zones.unreachable", GAUGE, "", "zones that are currently unreachable")   \
    X(zone_suspicions, "zones.suspicions", COUNTER, "",                                            \
      "times an entire zone was suspected of being unreachable")                                   \
    X(path_rtt_ns, "path.rtt_ns", GAUGE, "ns", "smoothed round-trip time to the slowest zone")     \
    X(path_loss_permille, "path.loss_permille", GAUGE, "permille",                                 \
      "probe loss rate on the worst path")                                                         \
    X(indirect_members, "path.indirect_members", GAUGE, "",                                        \
      "live members that are reachable only through other members")                                \
    X(pmtu_bytes, "pmtu_bytes", GAUGE, "bytes", "largest UDP payload that reaches every zone")     \
    X(pmtu_black_holes, "pmtu_black_holes", COUNTER, "", "path MTU black holes detected")          \
    X(plane_a_down, "planes.a_down", GAUGE, "", "1 if plane a is down")                            \
    X(plane_b_down, "planes.b_down", GAUGE, "", "1 if plane b is down")                            \
    X(paths_a_down, "planes.a_paths_down", GAUGE, "", "members that do not respond on plane a")    \
    X(paths_b_down, "planes.b_paths_down", GAUGE, "", "members that do not respond on plane b")    \
    X(path_tests, "path.tests", COUNTER, "", "PINGs sent to test one of a member's two paths")     \
    X(gossip_rounds, "gossip_rounds", COUNTER, "", "gossip rounds sent")                           \
    X(rumors_sent, "rumors_sent", COUNTER, "",                                                     \
      "updates sent in gossip rounds or piggybacked on PINGs")                                     \
    X(rumors_queued, "rumors_queued", GAUGE, "", "updates that are still being gossiped")          \
    X(syncs_started, "syncs_started", COUNTER, "", "anti-entropy sessions started")                \
    X(syncs_finished, "syncs_finished", COUNTER, "", "anti-entropy sessions finished")             \
    X(syncs_failed, "syncs_failed", COUNTER, "", "anti-entropy sessions that did not complete")    \
    X(syncs_updates_received, "syncs_updates_received", COUNTER, "",                               \
      "updates received through anti-entropy")                                                     \
    X(join_members, "join_members", GAUGE, "",                                                     \
      "size of the member list that this node fetches while joining")                              \
    X(state_keys, "state.keys", GAUGE, "", "key-value entries stored on this node")                \
    X(state_max_keys, "state.max_keys", GAUGE, "", "capacity of the key-value store")              \
    X(state_updates, "state.updates", COUNTER, "",                                                 \
      "changes of members' keys that this node has stored, including its own")                     \
    X(state_bytes, "state.bytes", GAUGE, "bytes", "total size of the stored keys and values")      \
    X(state_updates_received, "state.updates_received", COUNTER, "",                               \
      "key-value updates received through gossip")                                                 \
    X(state_synchronized, "state.synchronized", GAUGE, "",                                         \
      "1 once this node has fetched the keys that existed when it joined")                         \
    X(state_retransmissions, "state.retransmissions", COUNTER, "",                                 \
      "times that this node resent part of its change log to a peer")                              \
    X(state_ranges_not_relayed, "state.ranges_not_relayed", COUNTER, "",                           \
      "ranges of updates that this node could not pass on")                                        \
    X(state_rescans, "state.rescans", COUNTER, "",                                                 \
      "times that this node reread a member's change log to correct its copy")                     \
    X(state_hops, "state.hops", COUNTER, "",                                                       \
      "sum of the hop counts of key-value updates received through gossip")                        \
    X(state_future_timestamps, "state.future_timestamps", COUNTER, "",                             \
      "values received with a timestamp ahead of this node's clock")                               \
    X(state_propagation_ns, "state.propagation_ns", GAUGE, "ns",                                   \
      "estimated time for an update to reach 99% of the members")                                  \
    X(state_throttle_delay_ns, "state.throttle_delay_ns", GAUGE, "ns",                             \
      "longest time for which an update has waited to be sent")                                    \
    X(policies, "policy.records", GAUGE, "", "policy records stored on this node")                 \
    X(policy_revision, "policy.revision", GAUGE, "",                                               \
      "highest revision among the stored policy records")                                          \
    X(policy_revoked_members, "policy.revoked_members", GAUGE, "",                                 \
      "members that are currently revoked")                                                        \
    X(policy_freshness, "policy.freshness", GAUGE, "",                                             \
      "policy freshness: 0 fresh, 1 degraded, 2 stale, 3 no store")                                \
    X(policy_stale_s, "policy.stale_seconds", COUNTER, "",                                         \
      "time during which the policy was stale, in seconds")                                        \
    X(fastprobe_up, "neighbors.up", GAUGE, "", "fast-probe neighbors with a healthy path")         \
    X(fastprobe_degraded, "neighbors.degraded", GAUGE, "",                                         \
      "fast-probe neighbors with a lossy or slow path")                                            \
    X(fastprobe_down, "neighbors.down", GAUGE, "", "fast-probe neighbors that do not respond")     \
    X(fastprobe_skipped, "neighbors.skipped", GAUGE, "",                                           \
      "neighbors not probed because the bandwidth limit is too low")                               \
    X(fastprobe_pings, "neighbors.probes_sent", COUNTER, "", "fast probes sent")                   \
    X(fastprobe_lost, "neighbors.probes_lost", COUNTER, "", "individual fast probes lost")         \
    X(fastprobe_failures, "neighbors.failures", COUNTER, "",                                       \
      "times a fast-probe neighbor went down")                                                     \
    X(group_configured, "group.configured", GAUGE, "", "failover groups configured on this node")  \
    X(group_leases_held, "group.leases_held", GAUGE, "",                                           \
      "failover groups that this node currently owns")                                             \
    X(group_acquisitions, "group.acquisitions", COUNTER, "",                                       \
      "times this node acquired a failover group")                                                 \
    X(group_leases_expired, "group.leases_expired", COUNTER, "",                                   \
      "leases that expired before they could be renewed")                                          \
    X(group_voters_reachable, "group.voters_reachable", GAUGE, "",                                 \
      "voters that respond to this candidate")                                                     \
    X(group_vote_requests, "group.vote_requests", COUNTER, "",                                     \
      "rounds of vote requests sent by this node")                                                 \
    X(group_vote_replies, "group.vote_replies", COUNTER, "",                                       \
      "replies sent by this node as a voter")                                                      \
    X(group_rx_bytes, "group.rx_bytes", COUNTER, "bytes", "lease protocol bytes received")         \
    X(group_tx_bytes, "group.tx_bytes", COUNTER, "bytes", "lease protocol bytes sent")             \
    X(table_keys, "tables.keys", GAUGE, "", "keys in this node's copies of group tables")          \
    X(table_updates, "tables.updates", COUNTER, "", "changes that this node has stored in tables") \
    X(table_lag_ns, "tables.lag_ns", GAUGE, "ns",                                                  \
      "how long the slowest standby has lacked a change of a table")                               \
    X(table_copies_unverified, "tables.copies_unverified", GAUGE, "",                              \
      "standbys' copies that are behind, incomplete, full, or out of reach")                       \
    X(table_unverified_terms, "tables.unverified_takeovers", COUNTER, "",                          \
      "times that this node took a table over without a verified copy")                            \
    X(table_merged_keys, "tables.merged_keys", COUNTER, "",                                        \
      "keys that this node, as an owner, has added from a copy that returned")                     \
    X(table_dropped_keys, "tables.dropped_keys", COUNTER, "",                                      \
      "keys of a returning copy that did not fit in this node's table")                            \
    X(table_rejected_writes, "tables.rejected_writes", COUNTER, "",                                \
      "writes that failed because a table was full")                                               \
    X(table_throttled_writes, "tables.throttled_writes", COUNTER, "",                              \
      "times that writes began to wait or fail because no standby kept up")                        \
    X(table_sweeps, "tables.sweeps", COUNTER, "",                                                  \
      "times that this node began to fetch a whole table")                                         \
    X(table_audit_failures, "tables.audit_failures", COUNTER, "",                                  \
      "times that a copy differed from its source, and was fetched again")                         \
    X(leave_incomplete, "leave_incomplete", GAUGE, "",                                             \
      "1 if this node left the cluster before all user events were sent")                          \
    X(leave_unconfirmed_changes, "leave_unconfirmed_changes", GAUGE, "",                           \
      "key-value changes that were still unacknowledged when this node left")                      \
    X(leave_notified_members, "leave_notified_members", GAUGE, "",                                 \
      "members notified that this node is leaving")

/* The key ring's metrics: struct sl_key_stats. */
#define SL_KEY_METRICS(X)                                                    \
    X(used, "keys.primary_id", GAUGE, "",                                    \
      "ID of the key that encrypts outgoing packets, or 0 if there is none") \
    X(held, "keys.installed", GAUGE, "", "keys accepted for incoming packets")

/* Metrics of starlingd's modules: struct sl_daemon_stats. They are 0 in the libraries. */
#define SL_DAEMON_METRICS(X)                                                             \
    X(checks, "checks.configured", GAUGE, "", "health checks configured on this node")   \
    X(checks_failing, "checks.failing", GAUGE, "", "health checks that are not passing") \
    X(check_failures, "checks.failures", COUNTER, "",                                    \
      "times a health check changed from passing to failing")                            \
    X(bfd_up, "bfd.sessions_up", GAUGE, "", "starlingd BFD sessions that are up")        \
    X(bfd_down, "bfd.sessions_down", GAUGE, "", "enabled starlingd BFD sessions that are down")

/* Metrics that both workers and the engine count: struct sl_counters. */
#define SL_TRAFFIC_METRICS(X)                                                                  \
    X(records_stale, "records.stale", COUNTER, "", "received records that were already known") \
    X(records_new, "records.new", COUNTER, "",                                                 \
      "received records that were newer than the local state")                                 \
    X(pings_answered, "records.pings_answered", COUNTER, "",                                   \
      "PINGs from other nodes that this node answered")                                        \
    X(pings_current, "records.pings_current", COUNTER, "",                                     \
      "answered PINGs whose sender knew this node's current incarnation")                      \
    X(pings_fastpath, "records.pings_fastpath", COUNTER, "",                                   \
      "PINGs without updates that were answered with a prebuilt reply")                        \
    X(seed_key_unknown, "keys.unknown_from_seeds", COUNTER, "",                                \
      "seed packets with an unknown key, received before any peer was seen")                   \
    X(relays, "records.relays", COUNTER, "", "indirect probes relayed for other members")      \
    X(syncs_answered, "records.syncs_answered", COUNTER, "", "anti-entropy requests answered") \
    X(view_comparisons, "view.comparisons", COUNTER, "",                                       \
      "membership view comparisons while neither node had pending updates")                    \
    X(view_mismatches, "view.mismatches", COUNTER, "",                                         \
      "membership view comparisons that found a difference")                                   \
    X(charged_bytes, "bandwidth.charged_bytes", COUNTER, "bytes",                              \
      "bytes counted against the bandwidth limit")                                             \
    X(unvalidated_bytes, "bandwidth.unvalidated_bytes", COUNTER, "bytes",                      \
      "bytes exchanged with unvalidated senders, outside the bandwidth limit")                 \
    X(served_bytes, "bandwidth.served_bytes", COUNTER, "bytes",                                \
      "bytes served to unvalidated senders, or beyond one member's share")                     \
    X(gossip_stale, "records.gossip_stale", COUNTER, "",                                       \
      "gossip packets that contained no new records")

/* Metrics per traffic class, stored as arrays in struct sl_counters. Sizes count UDP payload. */
#define SL_CLASS_METRICS(X)                                                            \
    X(rx_frames, "classes.rx_packets", COUNTER, "", "packets received")                \
    X(rx_bytes, "classes.rx_bytes", COUNTER, "bytes", "bytes of UDP payload received") \
    X(tx_frames, "classes.tx_packets", COUNTER, "", "packets sent")                    \
    X(tx_bytes, "classes.tx_bytes", COUNTER, "bytes", "bytes of UDP payload sent")

/*
 * Metrics per worker: struct sl_worker_load. The ratio of empty_polls to polls is near 1 for an
 * idle worker and near 0 for a saturated one.
 */
#define SL_WORKER_METRICS(X)                                                                      \
    X(polls, "workers.polls", COUNTER, "", "poll loop iterations")                                \
    X(empty_polls, "workers.empty_polls", COUNTER, "", "poll loop iterations that found no work") \
    X(busy_ns, "workers.busy_ns", COUNTER, "ns",                                                  \
      "time spent in poll loop iterations that found work")                                       \
    X(asleep_ns, "workers.asleep_ns", COUNTER, "ns", "time spent sleeping")                       \
    X(cpu, "workers.cpu", GAUGE, "", "CPU on which the worker runs")                              \
    X(lcore, "workers.lcore", GAUGE, "", "DPDK lcore ID of the worker")

/* Latency histograms: X(constant, name, help). */
#define SL_HISTOGRAMS(X)                                                                          \
    X(PACKET_LATENCY, "packet_latency", "time from receiving a packet to transmitting its reply") \
    X(PROBE_RTT, "probe_rtt", "round-trip time of direct probes")                                 \
    X(CONVERGENCE, "convergence_lag",                                                             \
      "time from a membership change until another member's view matches")                        \
    X(STATE_AGE, "state_age", "age of key-value and table updates on arrival")

#define SL_HISTOGRAM_CONSTANT(constant, name, help) SL_HISTOGRAM_##constant,
enum sl_node_histogram {
    SL_HISTOGRAMS(SL_HISTOGRAM_CONSTANT)
    /* number of histograms */
    SL_HISTOGRAM_COUNT
};

/* Per-histogram metrics: struct sl_times. The prefix is the histogram's name plus "_ns". */
#define SL_PERCENTILE_COUNT 7
#define SL_PERCENTILE_METRICS(X, prefix)                                         \
    X(count, prefix ".count", COUNTER, "", "number of samples")                  \
    X(p50_ns, prefix ".p50", GAUGE, "ns", "median of all samples")               \
    X(p90_ns, prefix ".p90", GAUGE, "ns", "90th percentile of all samples")      \
    X(p99_ns, prefix ".p99", GAUGE, "ns", "99th percentile of all samples")      \
    X(p999_ns, prefix ".p99.9", GAUGE, "ns", "99.9th percentile of all samples") \
    X(max_ns, prefix ".max", GAUGE, "ns", "largest sample")                      \
    X(sum_ns, prefix ".sum", COUNTER, "ns", "sum of all samples")

/* Upper bounds of a histogram's buckets, in ns. */
#define SL_BUCKETS 23
#define SL_BUCKET_BOUNDS                                                                       \
    1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 2500000, 5000000,  \
        10000000, 25000000, 50000000, 100000000, 250000000, 500000000, 1000000000, 2500000000, \
        5000000000, 10000000000, 60000000000

/* Expands a metric definition to a struct field. */
#define SL_METRIC_FIELD(field, name, kind, unit, help) uint64_t field;
