// SPDX-License-Identifier: BSD-3-Clause
// Keeps recent samples of v1/stats as time series for the charts.

import { now_ms } from "./source.js";
import { percentileNow } from "./times.js";

const POINTS_MAX = 900;
const GAP_S = 10; // samples come every two seconds, unless the browser or its host was suspended

const sum = (items, key) => items.reduce((total, item) => total + item[key], 0);

/** Extracts one sample for each series. A value is null if there was nothing to measure. */
function extractSample(stats) {
  const mismatchRatio = stats.view.mismatch_ratio;
  return {
    received: sum(stats.classes, "rx_packets_per_second"),
    sent: sum(stats.classes, "tx_packets_per_second"),
    received_bytes: sum(stats.classes, "rx_bytes_per_second"),
    sent_bytes: sum(stats.classes, "tx_bytes_per_second"),
    round_trip_half: percentileNow(stats.probe_rtt_buckets, 0.5),
    round_trip_p99: percentileNow(stats.probe_rtt_buckets, 0.99),
    key_updates: stats.state.updates_per_second,
    table_updates: stats.tables.updates_per_second,
    delay_half: percentileNow(stats.state_age_buckets, 0.5),
    delay_p99: percentileNow(stats.state_age_buckets, 0.99),
    dropped: sum(stats.drops, "per_second"),
    agreed: mismatchRatio === null ? null : 100 * (1 - mismatchRatio),
    loads: stats.workers?.map((worker) => (worker.load === null ? null : 100 * worker.load)),
  };
}

export class Figures {
  times = []; // in seconds
  points = []; // null marks an outage
  latest = null;

  add(stats) {
    this.latest = stats;
    if (now_ms() / 1000 - this.times.at(-1) > GAP_S) this.addGap();
    this.#push(extractSample(stats));
  }

  addGap() {
    if (this.latest !== null) this.#push(null);
  }

  /** Returns uPlot data: a column of timestamps, followed by one column per key. */
  columns(...keys) {
    return [this.times, ...keys.map((key) => this.#column((point) => point[key]))];
  }

  loads() {
    const workers = this.latest?.workers ?? [];
    return [this.times, ...workers.map((_, i) => this.#column((point) => point.loads?.[i]))];
  }

  /** uPlot interrupts a line at null, and continues it across undefined. */
  #column(valueOf) {
    return this.points.map((point) => (point === null ? null : (valueOf(point) ?? undefined)));
  }

  #push(point) {
    this.times.push(now_ms() / 1000);
    this.points.push(point);
    if (this.times.length > POINTS_MAX) {
      this.times.shift();
      this.points.shift();
    }
  }
}
