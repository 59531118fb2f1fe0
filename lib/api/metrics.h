/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The one list of metrics: field, name, kind, unit, help. It generates the structs that hold the
 * figures, the answer of the control socket, and the output of `starling stats`. So a new counter
 * needs a line here, and the line that counts. Drop reasons have a list of their own:
 * SL_DROP_REASONS in counters.h.
 *
 * Name: what users see; "probes.started" is `started` of the object `probes` in JSON.
 * Kind: a COUNTER only grows from the node's start on, a GAUGE is a value of now.
 * Unit: "ns", "bytes", "permille"; empty: a plain number.
 */
#include <stdint.h>

/* Of the engine: struct sl_engine_stats. */
#define SL_ENGINE_METRICS(X)                                                                       \
    X(phase, "phase", GAUGE, "", "0 alone, 1 joining, 2 member, 3 leaving, 4 left")                \
    X(health, "health", GAUGE, "", "of this node: 0 well, 7 worst")                                \
    X(cut_off, "cut_off", GAUGE, "", "1: no other member at all answers this node")                \
    X(stalls, "stalls", COUNTER, "", "times that this node had reason to doubt itself")            \
    X(probes, "probes.started", COUNTER, "", "members that were probed")                           \
    X(probes_failed, "probes.failed", COUNTER, "", "unanswered by all tries and helpers")          \
    X(probes_saved, "probes.saved_by_helpers", COUNTER, "", "answered only through a helper")      \
    X(suspicions_raised, "suspicions.raised", COUNTER, "", "by this node's own probes")            \
    X(suspicions_heard, "suspicions.heard", COUNTER, "", "raised by others")                       \
    X(confirmations, "suspicions.confirmations", COUNTER, "", "further accusers of a suspect")     \
    X(suspicions_refuted, "suspicions.refuted", COUNTER, "", "ended by the member's answer")       \
    X(deaths_declared, "deaths.declared", COUNTER, "", "by this node")                             \
    X(deaths_heard, "deaths.heard", COUNTER, "", "declared by others")                             \
    X(deaths_refuted, "deaths.refuted", COUNTER, "", "false: the member said so within 10 s")      \
    X(refutations, "refutations", COUNTER, "", "of accusations against this node")                 \
    X(removals_made, "removals_made", COUNTER, "", "members removed here by an operator")          \
    X(removals_heard, "removals_heard", COUNTER, "", "members removed elsewhere by an operator")   \
    X(flapping, "flapping", GAUGE, "", "members that die and come back again and again")           \
    X(zones_unreachable, "zones.unreachable", GAUGE, "", "zones out of reach")                     \
    X(zone_doubts, "zones.doubts", COUNTER, "", "times that nobody in a zone answered")            \
    X(path_round_trip_ns, "path.round_trip_ns", GAUGE, "ns", "smoothed, to the slowest zone")      \
    X(path_lost_permille, "path.lost_permille", GAUGE, "permille", "lost tries on the worst path") \
    X(detours, "path.detours", GAUGE, "", "live members that only helpers reach")                  \
    X(path_bytes, "path_bytes", GAUGE, "bytes", "longest frame that reaches all zones")            \
    X(paths_swallowed, "paths_swallowed", COUNTER, "", "times that a path lost long frames")       \
    X(gossip_rounds, "gossip_rounds", COUNTER, "", "rounds in which rumours were sent")            \
    X(rumours_sent, "rumours_sent", COUNTER, "", "records sent in rounds")                         \
    X(rumours_waiting, "rumours_waiting", GAUGE, "", "rumours still being spread")                 \
    X(syncs_started, "syncs_started", COUNTER, "", "comparisons with another member's view")       \
    X(syncs_ended, "syncs_ended", COUNTER, "", "comparisons that are over")                        \
    X(syncs_failed, "syncs_failed", COUNTER, "", "of these: something stayed unanswered")          \
    X(sync_learned, "sync_learned", COUNTER, "", "changes that comparisons brought")               \
    X(state_keys, "state.keys", GAUGE, "", "of soft state that this node holds")                   \
    X(state_bytes, "state.bytes", GAUGE, "bytes", "of these keys and their values")                \
    X(state_taken, "state.taken", COUNTER, "", "values that rumours brought")                      \
    X(state_hops, "state.hops", COUNTER, "", "nodes that these came through, added up")            \
    X(state_ahead, "state.ahead", COUNTER, "", "of these: written later than now by this clock")   \
    X(facts, "facts.held", GAUGE, "", "hard facts of the authority that this node holds")          \
    X(facts_revision, "facts.revision", GAUGE, "", "the greatest revision of these")               \
    X(facts_revoked, "facts.revoked", GAUGE, "", "members that are revoked now")                   \
    X(facts_freshness, "facts.freshness", GAUGE, "", "0 fresh, 1 degraded, 2 stale")               \
    X(facts_stale_s, "facts.stale_seconds", COUNTER, "", "in which nobody had reached its store")  \
    X(key_notes, "keys.notes", COUNTER, "", "times that members said which keys they have")        \
    X(near_up, "neighbours.up", GAUGE, "", "fast neighbours that answer, on a good path")          \
    X(near_degraded, "neighbours.degraded", GAUGE, "", "that answer, on a lossy or slow path")     \
    X(near_down, "neighbours.down", GAUGE, "", "that do not answer")                               \
    X(near_left_out, "neighbours.left_out", GAUGE, "", "not probed, because byte_cap is too low")  \
    X(near_pings, "neighbours.pings", COUNTER, "", "sent to fast neighbours")                      \
    X(near_lost, "neighbours.lost", COUNTER, "", "of these: lost one by one")                      \
    X(near_downs, "neighbours.downs", COUNTER, "", "times that one stopped answering")             \
    X(leave_told, "leave_told", GAUGE, "", "members that heard of this node's leave")

/* Of the key ring: struct sl_key_stats. */
#define SL_KEY_METRICS(X)                                                               \
    X(used, "keys.used", GAUGE, "", "id of the key in use; 0: frames are in the clear") \
    X(held, "keys.held", GAUGE, "", "keys under which frames are accepted")

/* Of workers and the engine alike: struct sl_counters. */
#define SL_TRAFFIC_METRICS(X)                                                                     \
    X(records_stale, "records.stale", COUNTER, "", "received and already known")                  \
    X(records_novel, "records.novel", COUNTER, "", "received and news to the engine")             \
    X(pings_answered, "records.pings_answered", COUNTER, "", "probes of others answered")         \
    X(pings_fastpath, "records.pings_fastpath", COUNTER, "",                                      \
      "of these: by the short way, without news")                                                 \
    X(relays, "records.relays", COUNTER, "", "probes passed on for others")                       \
    X(syncs_answered, "records.syncs_answered", COUNTER, "", "comparisons answered")              \
    X(settled_frames, "view.settled_frames", COUNTER, "", "received while neither side had news") \
    X(settled_unequal, "view.settled_unequal", COUNTER, "", "of these: from another view")        \
    X(charged_bytes, "budget.charged_bytes", COUNTER, "bytes", "that the byte cap counts")        \
    X(stranger_bytes, "budget.stranger_bytes", COUNTER, "bytes", "of strangers, beside the cap")  \
    X(served_bytes, "budget.served_bytes", COUNTER, "bytes", "of these: answers and questions")   \
    X(gossip_stale, "records.gossip_stale", COUNTER, "", "gossip frames without any news")

/* For each class of frames: arrays in struct sl_counters. Bytes of UDP payload. */
#define SL_CLASS_METRICS(X)                                               \
    X(rx_frames, "classes.rx_frames", COUNTER, "", "frames received")     \
    X(rx_bytes, "classes.rx_bytes", COUNTER, "bytes", "payload received") \
    X(tx_frames, "classes.tx_frames", COUNTER, "", "frames sent")         \
    X(tx_bytes, "classes.tx_bytes", COUNTER, "bytes", "payload sent")

/* For each worker: struct sl_worker_load. Empty polls / polls near 1 is idle, near 0 saturated. */
#define SL_WORKER_METRICS(X)                                                             \
    X(polls, "workers.polls", COUNTER, "", "loops of the core")                          \
    X(empty_polls, "workers.empty_polls", COUNTER, "", "loops that found nothing to do") \
    X(busy_ns, "workers.busy_ns", COUNTER, "ns", "time in loops that found something")   \
    X(asleep_ns, "workers.asleep_ns", COUNTER, "ns", "time asleep")                      \
    X(cpu, "workers.cpu", GAUGE, "", "CPU on which the core runs")                       \
    X(lcore, "workers.lcore", GAUGE, "", "DPDK's number of the core")

/* Of a histogram of times, whose own name stands before: struct sl_percentiles. */
#define SL_PERCENTILE_METRICS(X)                               \
    X(count, ".count", COUNTER, "", "times measured")          \
    X(p50_ns, ".p50", GAUGE, "ns", "half took no longer")      \
    X(p90_ns, ".p90", GAUGE, "ns", "90 % took no longer")      \
    X(p99_ns, ".p99", GAUGE, "ns", "99 % took no longer")      \
    X(p999_ns, ".p99.9", GAUGE, "ns", "99.9 % took no longer") \
    X(max_ns, ".max", GAUGE, "ns", "the longest")              \
    X(sum_ns, ".sum", COUNTER, "ns", "all of them added up")

/* Upper bounds of a histogram's buckets, in ns: struct sl_buckets. */
#define SL_BUCKETS 20
#define SL_BUCKET_BOUNDS                                                                        \
    10000, 25000, 50000, 100000, 250000, 500000, 1000000, 2500000, 5000000, 10000000, 25000000, \
        50000000, 100000000, 250000000, 500000000, 1000000000, 2500000000, 5000000000,          \
        10000000000, 60000000000

/* A struct's member for a line of a list. */
#define SL_METRIC_FIELD(field, name, kind, unit, help) uint64_t field;
