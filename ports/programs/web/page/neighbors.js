// SPDX-License-Identifier: BSD-3-Clause
// The table of fast-probe neighbors, which is hidden if there are none.

import { read } from "./source.js";
import { mark } from "./status.js";
import { duration, element, fill, name } from "./text.js";

const MARKS = { up: "alive", degraded: "suspect", down: "dead" };

function row(neighbor) {
  const time = (ns) => (ns === null ? "–" : duration(ns / 1e6));
  const cells = [time(neighbor.interval_ns), time(neighbor.rtt_ns), time(neighbor.baseline_rtt_ns)];
  const figures = [...cells, `${neighbor.loss_ppm / 1e4} %`, String(neighbor.flaps)];
  return element(
    "tr",
    {},
    element("th", { scope: "row" }, mark(MARKS[neighbor.state] ?? "idle"), name(neighbor.name), `, ${neighbor.state}`),
    ...figures.map((text) => element("td", {}, text)),
  );
}

/** Fetches and shows the neighbors if the v1/stats response reports any. */
export async function showNeighbors({ section, body }, { neighbors: { up, degraded, down } }) {
  section.hidden = up + degraded + down === 0;
  if (section.hidden) return;
  const { neighbors } = await read("neighbors").catch(() => ({ neighbors: [] }));
  const rows = neighbors.map((neighbor) => [JSON.stringify(neighbor), () => row(neighbor)]);
  fill(body, rows);
}
