// SPDX-License-Identifier: BSD-3-Clause
// Computes latency statistics, in ms, from the node's histograms and from observed suspicions.

const SHORTEST_MS = 0.001; // a logarithmic axis has no 0
const ms = (ns) => ns / 1e6;

/** Interpolates the quantile `share` over the last second, or returns null without samples. Each bucket holds the
 * cumulative rate of samples up to its `up_to_ns`. */
export function percentileNow(buckets, share) {
  const wanted = share * buckets.at(-1).per_second;
  if (wanted === 0) return null;
  const i = buckets.findIndex((bucket) => bucket.per_second >= wanted);
  const [to, before] = [buckets[i], buckets[i - 1] ?? { up_to_ns: 0, per_second: 0 }];
  const part = (wanted - before.per_second) / (to.per_second - before.per_second);
  return ms(before.up_to_ns + part * (to.up_to_ns - before.up_to_ns));
}

/** Returns the latency table's rows. detections lists the suspect-to-dead times. */
export function latencyRows(stats, detections) {
  const of = (text, h) => ({
    text,
    count: h.count,
    p50: ms(h.p50),
    p90: ms(h.p90),
    p99: ms(h.p99),
    longest: ms(h.max),
  });
  const sorted = detections.toSorted((a, b) => a - b);
  const at = (share) => sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))];
  const found = { count: sorted.length, p50: at(0.5), p90: at(0.9), p99: at(0.99), longest: sorted.at(-1) };
  return [
    of("Packet processing", stats.packet_latency_ns),
    of("Probe RTT", stats.probe_rtt_ns),
    of("Update delay", stats.state_age_ns),
    of("View convergence", stats.convergence_lag_ns),
    { text: "Suspect to dead", ...found },
  ];
}

/** Returns three uPlot columns: durations, the detection CDF, and the convergence CDF, both in percent. */
export function cdfColumns(stats, detections) {
  const { convergence_lag_buckets: buckets, convergence_lag_ns: all } = stats;
  const sorted = detections.map((elapsed) => Math.max(SHORTEST_MS, elapsed)).sort((a, b) => a - b);
  const until = buckets.findIndex((bucket) => bucket.count === all.count);
  const agreed =
    all.count === 0 ? [] : buckets.slice(0, until + 1).filter((b, i) => b.count > 0 || buckets[i + 1].count > 0);
  const points = [
    ...sorted.slice(0, 1).map((elapsed) => [elapsed, 0, null]),
    ...sorted.map((elapsed, i) => [elapsed, (100 * (i + 1)) / sorted.length, null]),
    ...agreed.map((bucket) => [ms(bucket.up_to_ns), null, (100 * bucket.count) / all.count]),
  ];
  points.sort((a, b) => a[0] - b[0]);
  return [0, 1, 2].map((column) => points.map((point) => point[column]));
}
