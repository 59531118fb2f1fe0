// SPDX-License-Identifier: BSD-3-Clause
// Parses an .hlog file with the HdrHistogram library. Prints JSON with each tag's intervals and latest statistics in
// ns.
import { readFileSync } from "node:fs";
import hdr from "hdr-histogram-js";

const COUNT_BITS = 64; // the default of 32 bits silently truncates large counts
const reader = new hdr.HistogramLogReader(readFileSync(process.argv[2], "utf8"), COUNT_BITS);
const all = {};
for (let h = reader.nextIntervalHistogram(); h !== null; h = reader.nextIntervalHistogram()) {
  const [p50, p99, max] = [50, 99, 100].map((percentile) => h.getValueAtPercentile(percentile));
  const intervals = [...(all[h.tag]?.intervals ?? []), { start_ms: h.startTimeStampMsec, count: h.totalCount }];
  all[h.tag] = { intervals, count: h.totalCount, p50, p99, "p99.9": h.getValueAtPercentile(99.9), max, end_ms: h.endTimeStampMsec };
}
console.log(JSON.stringify(all));
