// SPDX-License-Identifier: BSD-3-Clause
// Groups, such as addresses, that have one owner at a time. Most nodes have none.

import { read } from "./source.js";
import { mark } from "./status.js";
import { element, fill, name } from "./text.js";

function row([group, owner, ...cells]) {
  return element(
    "tr",
    {},
    element("th", { scope: "row" }, mark(owner === null ? "dead" : "alive"), name(group)),
    element("td", {}, owner === null ? "unknown" : name(owner)),
    ...cells.map((text) => element("td", {}, text)),
  );
}

function cellsOf(one) {
  const addresses = [one.address4, one.address6].filter(Boolean).join(", ") || "–";
  const here = one.active ? `active: ${one.reason}` : one.reason;
  return [one.group, one.owner, addresses, `${one.votes} of ${one.voters}`, here, String(one.changes)];
}

/** Requests the groups only if there are any. stats: the answer to `starling stats`. */
export async function showOwners({ section, body }, stats) {
  section.hidden = !stats.vip?.groups;
  if (section.hidden) return;
  const { groups } = await read("vip").catch(() => ({ groups: [] }));
  const rows = groups.map(cellsOf).map((cells) => [JSON.stringify(cells), () => row(cells)]);
  fill(body, rows);
}
