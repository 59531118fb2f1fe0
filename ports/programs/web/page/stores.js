// SPDX-License-Identifier: BSD-3-Clause
// The replicated stores: the members' keys, and each table with its owner and standbys.

import { mark } from "./status.js";
import { bytes, count, duration, element, fill, name } from "./text.js";

const COLUMNS = ["Keys", "Size", "Owner", "Standbys"];
const NEARLY_FULL = 0.9;

/** The mark and the text for each state of a copy. */
const COPIES = {
  verified: ["alive", "verified"],
  behind: ["suspect", "behind"],
  incomplete: ["suspect", "incomplete"],
  "no-space": ["dead", "out of space"],
  unknown: ["dead", "not replicating"],
};

function usage(used, max, format) {
  const meter = element("meter", { value: used, max, high: NEARLY_FULL * max, optimum: 0, "aria-hidden": "true" });
  return [meter, `${format(used)} of ${format(max)}`];
}

function standby({ member, state, lag_ns }) {
  const [status, text] = COPIES[state] ?? ["suspect", state];
  const lag = lag_ns > 0 ? `, lag ${duration(lag_ns / 1e6)}` : "";
  return element("p", {}, mark(status), name(member), `: ${text}${lag}`);
}

function row(title, ...cells) {
  const cell = (label, i) => element("td", { "data-label": label }, ...(cells[i] ?? []));
  return element("tr", {}, element("th", { scope: "row" }, ...title), ...COLUMNS.map(cell));
}

function tableRow(table) {
  return row(
    ["Table ", name(table.table)],
    usage(table.keys, table.max_keys, count),
    usage(table.bytes, table.max_bytes, bytes),
    table.owner === null ? [mark("dead"), "unknown"] : [name(table.owner)],
    table.standbys.length === 0 ? ["none"] : table.standbys.map(standby),
  );
}

/** state is part of the v1/stats response, and tables part of v1/group. */
export function drawStores(body, state, tables) {
  const membersRow = () => row(["Members' keys"], usage(state.keys, state.max_keys, count), [bytes(state.bytes)]);
  fill(body, [
    [`${state.keys} ${state.max_keys} ${state.bytes}`, membersRow],
    ...tables.map((table) => [JSON.stringify(table), () => tableRow(table)]),
  ]);
}
