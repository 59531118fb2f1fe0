// SPDX-License-Identifier: BSD-3-Clause
// The table of fast-probe neighbors, which is hidden if there are none.

import { patch } from "./patch.js";
import { mark } from "./status.js";
import { duration, element, name } from "./text.js";

const MARKS = { up: "alive", degraded: "suspect", down: "dead" };

function row(neighbor) {
  const time = (ns) => (ns === null ? "–" : duration(ns / 1e6));
  const cells = [time(neighbor.interval_ns), time(neighbor.rtt_ns), time(neighbor.baseline_rtt_ns)];
  const figures = [...cells, `${neighbor.loss_ppm / 1e4} %`, String(neighbor.flaps)];
  return element(
    "tr",
    { "data-key": neighbor.id },
    element("th", { scope: "row" }, mark(MARKS[neighbor.state] ?? "idle"), name(neighbor.name), `, ${neighbor.state}`),
    ...figures.map((text) => element("td", {}, text)),
  );
}

export function drawNeighbors({ section, body }, state) {
  const neighbors = state.current("neighbors")?.neighbors ?? [];
  section.hidden = neighbors.length === 0;
  patch(body, ...neighbors.map(row));
}
