// SPDX-License-Identifier: BSD-3-Clause
// The latency and drop tables.

import { patch } from "./patch.js";
import { duration, element, figure } from "./text.js";

/** Draws one row for each {text, p50, p90, p99, longest, count}. */
export function drawTimes(body, times) {
  const cell = (ms, isKnown) => element("td", {}, isKnown ? duration(ms) : "–");
  patch(
    body,
    ...times.map((t) =>
      element(
        "tr",
        {},
        element("th", { scope: "row" }, t.text),
        ...[t.p50, t.p90, t.p99, t.longest].map((ms) => cell(ms, t.count > 0)),
      ),
    ),
  );
}

/** Draws the drop counters, sorted by current rate. */
export function drawDrops({ body, none }, drops, isCurrent) {
  const seen = drops.filter((drop) => drop.count > 0);
  seen.sort((a, b) => b.per_second - a.per_second || b.count - a.count);
  none.hidden = seen.length > 0 || !isCurrent;
  body.parentElement.hidden = seen.length === 0;
  patch(
    body,
    ...seen.map((drop) =>
      element(
        "tr",
        { class: isCurrent && drop.per_second > 0 ? "now" : null, "data-key": drop.text },
        element("th", { scope: "row" }, drop.text),
        element("td", {}, isCurrent ? figure(drop.per_second) : "–"),
        element("td", {}, figure(drop.count)),
      ),
    ),
  );
}
