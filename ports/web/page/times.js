// SPDX-License-Identifier: BSD-3-Clause
// Latency, from the node's histograms and from what became of suspicions. All in ms.

const SHORTEST_MS = 0.001; // a logarithmic axis has no 0
const ms = (ns) => ns / 1e6;

/**
 * Returns the percentile `share` of the last second's times; null if there were none. buckets: cumulative rates of
 * times up to each `up_to_ns`.
 */
export function percentileNow(buckets, share) {
  const wanted = share * buckets.at(-1).per_second;
  if (wanted === 0) return null;
  const i = buckets.findIndex((bucket) => bucket.per_second >= wanted);
  const [to, before] = [buckets[i], buckets[i - 1] ?? { up_to_ns: 0, per_second: 0 }];
  const part = (wanted - before.per_second) / (to.per_second - before.per_second);
  return ms(before.up_to_ns + part * (to.up_to_ns - before.up_to_ns));
}

/** Rows of a table: {text, half, p90, p99, longest, count}. detections: from accusations until deaths. */
export function timesTaken(stats, detections) {
  const of = (text, h) => ({
    text,
    count: h.count,
    half: ms(h.p50),
    p90: ms(h.p90),
    p99: ms(h.p99),
    longest: ms(h.max),
  });
  const sorted = detections.toSorted((a, b) => a - b);
  const at = (share) => sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))];
  const found = { count: sorted.length, half: at(0.5), p90: at(0.9), p99: at(0.99), longest: sorted.at(-1) };
  return [
    of("Packet processing", stats.packet_latency_ns),
    of("Probe RTT", stats.probe_rtt_ns),
    of("View convergence", stats.convergence_lag_ns),
    { text: "Suspect to dead", ...found },
  ];
}

/** Cumulative distributions: columns of times, and of percentages of detections and of convergence. */
export function spread(stats, detections) {
  const { convergence_lag_buckets: buckets, convergence_lag_ns: all } = stats;
  const sorted = detections.map((taken) => Math.max(SHORTEST_MS, taken)).sort((a, b) => a - b);
  const until = buckets.findIndex((bucket) => bucket.count === all.count);
  const agreed =
    all.count === 0 ? [] : buckets.slice(0, until + 1).filter((b, i) => b.count > 0 || buckets[i + 1].count > 0);
  const points = [
    ...sorted.slice(0, 1).map((taken) => [taken, 0, null]),
    ...sorted.map((taken, i) => [taken, (100 * (i + 1)) / sorted.length, null]),
    ...agreed.map((bucket) => [ms(bucket.up_to_ns), null, (100 * bucket.count) / all.count]),
  ];
  points.sort((a, b) => a[0] - b[0]);
  return [0, 1, 2].map((column) => points.map((point) => point[column]));
}
