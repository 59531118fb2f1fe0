// SPDX-License-Identifier: BSD-3-Clause
// Fast neighbors: members that this node probes every few milliseconds. Most nodes have none.

import { read } from "./source.js";
import { mark } from "./status.js";
import { duration, element, fill, name } from "./text.js";

const MARKS = { up: "alive", degraded: "suspect", down: "dead" };

function row(one) {
  const time = (ns) => (ns === null ? "–" : duration(ns / 1e6));
  const cells = [time(one.interval_ns), time(one.rtt_ns), time(one.baseline_rtt_ns)];
  const figures = [...cells, `${one.loss_ppm / 1e4} %`, String(one.flaps)];
  return element(
    "tr",
    {},
    element("th", { scope: "row" }, mark(MARKS[one.state] ?? "idle"), name(one.name), `, ${one.state}`),
    ...figures.map((text) => element("td", {}, text)),
  );
}

/** Requests the neighbors only if there are any. stats: the answer to `starling stats`. */
export async function showNeighbors({ section, body }, { neighbors: { up, degraded, down } }) {
  section.hidden = up + degraded + down === 0;
  if (section.hidden) return;
  const { neighbors } = await read("neighbors").catch(() => ({ neighbors: [] }));
  const rows = neighbors.map((one) => [JSON.stringify(one), () => row(one)]);
  fill(body, rows);
}
