/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The one list of metrics: field, name, kind, unit, help. It generates the structs that hold the
 * figures, the answer of the control socket, and the output of `starling stats`. So a new counter
 * needs a line here, and the line that counts. Drop reasons have a list of their own:
 * SL_DROP_REASONS in counters.h.
 *
 * Name: what users see; "probes.started" is `started` of the object `probes` in JSON. Kind: a
 * COUNTER only grows from the node's start on, a GAUGE is a current value. Unit: "ns", "bytes",
 * "permille"; empty: a plain number.
 */
#include <stdint.h>

/* The engine's metrics: struct sl_engine_stats. */
#define SL_ENGINE_METRICS(X)                                                                       \
    X(phase, "phase", GAUGE, "", "node's phase: 0 alone, 1 joining, 2 member, 3 leaving, 4 left")  \
    X(health, "local_health_score", GAUGE, "", "this node's health: 0 best, 7 worst")              \
    X(isolated, "isolated", GAUGE, "", "1 if no other member answers this node")                   \
    X(unreachable, "inbound_blocked", GAUGE, "",                                                   \
      "1 if other members' probes do not reach this node")                                         \
    X(key_mismatch, "key_mismatch", GAUGE, "",                                                     \
      "1 if this node cannot join because its seeds use another key")                              \
    X(stalls, "stalls", COUNTER, "", "times that this node stood still or lost frames")            \
    X(probes, "probes.started", COUNTER, "", "probes that this node started")                      \
    X(probes_failed, "probes.failed", COUNTER, "",                                                 \
      "probes unanswered after all tries and helpers")                                             \
    X(probes_indirect, "probes.indirect_successes", COUNTER, "",                                   \
      "probes answered only through a helper")                                                     \
    X(suspicions_raised, "suspicions.raised", COUNTER, "",                                         \
      "suspicions raised by this node's own probes")                                               \
    X(suspicions_received, "suspicions.received", COUNTER, "",                                     \
      "suspicions raised by other members")                                                        \
    X(confirmations, "suspicions.confirmations", COUNTER, "", "further accusers of a suspect")     \
    X(suspicions_refuted, "suspicions.refuted", COUNTER, "",                                       \
      "suspicions that the suspect refuted")                                                       \
    X(deaths_declared, "deaths.declared", COUNTER, "", "deaths declared by this node")             \
    X(deaths_received, "deaths.received", COUNTER, "", "deaths declared by other members")         \
    X(false_positives, "deaths.false_positives", COUNTER, "",                                      \
      "false deaths: the member refuted within 10 s")                                              \
    X(refutations, "refutations", COUNTER, "", "accusations of this node that it refuted")         \
    X(removals_issued, "removals_issued", COUNTER, "", "members removed here by an operator")      \
    X(removals_received, "removals_received", COUNTER, "",                                         \
      "members removed elsewhere by an operator")                                                  \
    X(zones_unreachable, "zones.unreachable", GAUGE, "", "zones that are unreachable")             \
    X(zone_suspicions, "zones.suspicions", COUNTER, "", "times that no member of a zone answered") \
    X(path_rtt_ns, "path.rtt_ns", GAUGE, "ns", "smoothed round trip to the slowest zone")          \
    X(path_loss_permille, "path.loss_permille", GAUGE, "permille",                                 \
      "share of PINGs lost on the worst path")                                                     \
    X(indirect_members, "path.indirect_members", GAUGE, "",                                        \
      "live members that only helpers reach")                                                      \
    X(pmtu_bytes, "pmtu_bytes", GAUGE, "bytes", "longest frame that reaches all zones")            \
    X(pmtu_black_holes, "pmtu_black_holes", COUNTER, "", "times that a path lost long frames")     \
    X(plane_a_down, "planes.a_down", GAUGE, "", "1 if plane a is down")                            \
    X(plane_b_down, "planes.b_down", GAUGE, "", "1 if plane b is down")                            \
    X(paths_a_down, "planes.a_paths_down", GAUGE, "", "members found silent in plane a")           \
    X(paths_b_down, "planes.b_paths_down", GAUGE, "", "members found silent in plane b")           \
    X(path_tests, "path.tests", COUNTER, "", "PINGs that tested one of a member's two paths")      \
    X(gossip_rounds, "gossip_rounds", COUNTER, "", "gossip rounds that this node sent")            \
    X(rumors_sent, "rumors_sent", COUNTER, "", "rumours sent in gossip rounds and PINGs")          \
    X(rumors_queued, "rumors_queued", GAUGE, "", "rumours still being spread")                     \
    X(syncs_started, "syncs_started", COUNTER, "", "syncs started with another member")            \
    X(syncs_finished, "syncs_finished", COUNTER, "", "syncs that have ended")                      \
    X(syncs_failed, "syncs_failed", COUNTER, "", "syncs that ended incomplete")                    \
    X(syncs_updates_received, "syncs_updates_received", COUNTER, "", "changes that syncs brought") \
    X(join_members, "join_members", GAUGE, "", "members in the view that this node is fetching")   \
    X(state_keys, "state.keys", GAUGE, "", "keys of soft state that this node holds")              \
    X(state_bytes, "state.bytes", GAUGE, "bytes", "bytes of keys and values in soft state")        \
    X(state_updates_received, "state.updates_received", COUNTER, "",                               \
      "values of soft state that rumours brought")                                                 \
    X(state_hops, "state.hops", COUNTER, "", "hops of all values that rumours brought")            \
    X(state_future_timestamps, "state.future_timestamps", COUNTER, "",                             \
      "values received with a time in this node's future")                                         \
    X(state_propagation_ns, "state.propagation_ns", GAUGE, "ns",                                   \
      "estimated time until 99 % of the members have a change")                                    \
    X(state_throttle_delay_ns, "state.throttle_delay_ns", GAUGE, "ns",                             \
      "longest wait of changes at their member; 0: bandwidth_limit carries all")                   \
    X(facts, "policy.records", GAUGE, "", "hard facts of the authority that this node holds")      \
    X(policy_revision, "policy.revision", GAUGE, "", "greatest revision of the hard facts held")   \
    X(policy_revoked_members, "policy.revoked_members", GAUGE, "", "members that are revoked now") \
    X(policy_freshness, "policy.freshness", GAUGE, "",                                             \
      "age of hard facts: 0 fresh, 1 degraded, 2 stale")                                           \
    X(policy_stale_s, "policy.stale_seconds", COUNTER, "",                                         \
      "seconds in which hard facts were stale")                                                    \
    X(fastprobe_up, "neighbors.up", GAUGE, "", "fast neighbours that answer, on a good path")      \
    X(fastprobe_degraded, "neighbors.degraded", GAUGE, "",                                         \
      "fast neighbours that answer, on a lossy or slow path")                                      \
    X(fastprobe_down, "neighbors.down", GAUGE, "", "fast neighbours that do not answer")           \
    X(fastprobe_skipped, "neighbors.skipped", GAUGE, "",                                           \
      "fast neighbours not probed, because bandwidth_limit is too low")                            \
    X(fastprobe_pings, "neighbors.probes_sent", COUNTER, "", "PINGs sent to fast neighbours")      \
    X(fastprobe_lost, "neighbors.probes_lost", COUNTER, "",                                        \
      "single PINGs to fast neighbours that were lost")                                            \
    X(fastprobe_failures, "neighbors.failures", COUNTER, "",                                       \
      "times that a fast neighbour went down")                                                     \
    X(vip_groups, "vip.groups", GAUGE, "", "groups in this node's configuration")                  \
    X(vip_groups_owned, "vip.groups_owned", GAUGE, "", "groups that this node serves")             \
    X(vip_acquisitions, "vip.acquisitions", COUNTER, "",                                           \
      "times that this node began to serve a group")                                               \
    X(vip_leases_expired, "vip.leases_expired", COUNTER, "",                                       \
      "leases that were not renewed in time")                                                      \
    X(vip_voters_reachable, "vip.voters_reachable", GAUGE, "",                                     \
      "witnesses that answer this candidate")                                                      \
    X(vip_vote_requests, "vip.vote_requests", COUNTER, "",                                         \
      "times that this node asked all witnesses")                                                  \
    X(vip_vote_replies, "vip.vote_replies", COUNTER, "", "answers of this node as a witness")      \
    X(vip_rx_bytes, "vip.rx_bytes", COUNTER, "bytes", "bytes received for leases")                 \
    X(vip_tx_bytes, "vip.tx_bytes", COUNTER, "bytes", "bytes sent for leases")                     \
    X(leave_incomplete, "leave_incomplete", GAUGE, "",                                             \
      "1: this node has left before all its events were sent")                                     \
    X(leave_notified_members, "leave_notified_members", GAUGE, "",                                 \
      "members that this node's leave was sent to")

/* The key ring's metrics: struct sl_key_stats. */
#define SL_KEY_METRICS(X)                                                                     \
    X(used, "keys.primary_id", GAUGE, "", "id of the key in use; 0: frames are in the clear") \
    X(held, "keys.installed", GAUGE, "", "keys under which frames are accepted")

/* Metrics that both workers and the engine count: struct sl_counters. */
#define SL_TRAFFIC_METRICS(X)                                                                  \
    X(records_stale, "records.stale", COUNTER, "", "records received that were known already") \
    X(records_new, "records.new", COUNTER, "", "records received that were news")              \
    X(pings_answered, "records.pings_answered", COUNTER, "",                                   \
      "PINGs of other nodes that were answered")                                               \
    X(pings_fastpath, "records.pings_fastpath", COUNTER, "",                                   \
      "PINGs without news, answered from a template")                                          \
    X(seed_key_unknown, "keys.unknown_from_seeds", COUNTER, "",                                \
      "packets from seeds under an unknown key, until a peer is seen")                         \
    X(relays, "records.relays", COUNTER, "", "probes relayed for other members")               \
    X(syncs_answered, "records.syncs_answered", COUNTER, "", "sync requests answered")         \
    X(view_comparisons, "view.comparisons", COUNTER, "",                                       \
      "frames received while neither side had news")                                           \
    X(view_mismatches, "view.mismatches", COUNTER, "",                                         \
      "frames with another view while neither side had news")                                  \
    X(charged_bytes, "bandwidth.charged_bytes", COUNTER, "bytes",                              \
      "bytes that count towards the byte cap")                                                 \
    X(unvalidated_bytes, "bandwidth.unvalidated_bytes", COUNTER, "bytes",                      \
      "bytes from and to unvalidated senders, outside the byte cap")                           \
    X(served_bytes, "bandwidth.served_bytes", COUNTER, "bytes",                                \
      "bytes of unvalidated senders: answers to them, and their gossip")                       \
    X(gossip_stale, "records.gossip_stale", COUNTER, "", "gossip frames without any news")

/* Metrics per class of frames: arrays in struct sl_counters. Bytes of UDP payload. */
#define SL_CLASS_METRICS(X)                                                            \
    X(rx_frames, "classes.rx_packets", COUNTER, "", "frames received")                 \
    X(rx_bytes, "classes.rx_bytes", COUNTER, "bytes", "bytes of UDP payload received") \
    X(tx_frames, "classes.tx_packets", COUNTER, "", "frames sent")                     \
    X(tx_bytes, "classes.tx_bytes", COUNTER, "bytes", "bytes of UDP payload sent")

/* Metrics per worker: struct sl_worker_load. Empty polls / polls near 1 is idle, near 0
 * saturated. */
#define SL_WORKER_METRICS(X)                                                                      \
    X(polls, "workers.polls", COUNTER, "", "loops of the worker")                                 \
    X(empty_polls, "workers.empty_polls", COUNTER, "", "loops in which the worker found no work") \
    X(busy_ns, "workers.busy_ns", COUNTER, "ns", "time in loops in which the worker found work")  \
    X(asleep_ns, "workers.asleep_ns", COUNTER, "ns", "time that the worker slept")                \
    X(cpu, "workers.cpu", GAUGE, "", "CPU on which the worker runs")                              \
    X(lcore, "workers.lcore", GAUGE, "", "DPDK's number of the worker's core")

/* A node's histograms of times: X(constant, name, help). */
#define SL_HISTOGRAMS(X)                                                                           \
    X(PACKET_LATENCY, "packet_latency",                                                            \
      "time from a frame's receive burst to its answer's transmit burst")                          \
    X(PROBE_RTT, "probe_rtt", "time from a PING to its answer")                                    \
    X(CONVERGENCE, "convergence_lag", "time from a change until another member has the same view") \
    X(STATE_AGE, "state_age", "age of a value of soft state when it arrived")

#define SL_HISTOGRAM_CONSTANT(constant, name, help) SL_HISTOGRAM_##constant,
enum sl_node_histogram {
    SL_HISTOGRAMS(SL_HISTOGRAM_CONSTANT)
    /* their number */
    SL_HISTOGRAM_COUNT
};

/* Metrics of such a histogram, whose name and "_ns" are the prefix: struct sl_times. */
#define SL_PERCENTILE_COUNT 7
#define SL_PERCENTILE_METRICS(X, prefix)                                                \
    X(count, prefix ".count", COUNTER, "", "number of times measured")                  \
    X(p50_ns, prefix ".p50", GAUGE, "ns", "median of the times measured")               \
    X(p90_ns, prefix ".p90", GAUGE, "ns", "90th percentile of the times measured")      \
    X(p99_ns, prefix ".p99", GAUGE, "ns", "99th percentile of the times measured")      \
    X(p999_ns, prefix ".p99.9", GAUGE, "ns", "99.9th percentile of the times measured") \
    X(max_ns, prefix ".max", GAUGE, "ns", "longest time measured")                      \
    X(sum_ns, prefix ".sum", COUNTER, "ns", "sum of the times measured")

/* Upper bounds of a histogram's buckets, in ns. */
#define SL_BUCKETS 23
#define SL_BUCKET_BOUNDS                                                                       \
    1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 2500000, 5000000,  \
        10000000, 25000000, 50000000, 100000000, 250000000, 500000000, 1000000000, 2500000000, \
        5000000000, 10000000000, 60000000000

/* A struct's member for a line of a list. */
#define SL_METRIC_FIELD(field, name, kind, unit, help) uint64_t field;
