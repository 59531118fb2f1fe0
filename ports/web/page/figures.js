// SPDX-License-Identifier: BSD-3-Clause
// Figures of the node since the page was opened, from `starling stats`, as columns for curves.

import { now_ms } from "./source.js";
import { percentileNow } from "./times.js";

const POINTS_MAX = 900;

const sum = (items, key) => items.reduce((total, item) => total + item[key], 0);

/** One point of each curve; null: nothing to measure. */
function pointOf(stats) {
  const unequal = stats.view.mismatch_ratio;
  return {
    received: sum(stats.classes, "rx_packets_per_second"),
    sent: sum(stats.classes, "tx_packets_per_second"),
    received_bytes: sum(stats.classes, "rx_bytes_per_second"),
    sent_bytes: sum(stats.classes, "tx_bytes_per_second"),
    round_trip_half: percentileNow(stats.probe_rtt_buckets, 0.5),
    round_trip_p99: percentileNow(stats.probe_rtt_buckets, 0.99),
    dropped: sum(stats.drops, "per_second"),
    agreed: unequal === null ? null : 100 * (1 - unequal),
    loads: stats.workers.map((worker) => (worker.load === null ? null : 100 * worker.load)),
  };
}

export class Figures {
  times = []; // in seconds
  points = [];
  latest = null;

  add(stats) {
    this.latest = stats;
    this.times.push(now_ms() / 1000);
    this.points.push(pointOf(stats));
    if (this.times.length > POINTS_MAX) {
      this.times.shift();
      this.points.shift();
    }
  }

  /** Columns: the times, then one for each key. */
  columns(...keys) {
    return [this.times, ...keys.map((key) => this.points.map((point) => point[key]))];
  }

  loads() {
    const workers = this.latest?.workers ?? [];
    return [this.times, ...workers.map((_, i) => this.points.map((point) => point.loads[i] ?? null))];
  }
}
