// SPDX-License-Identifier: BSD-3-Clause
// The table of failover groups, which is hidden if there are none.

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

function formatCells(entry) {
  const addresses = entry.addresses.join(", ") || "–";
  const localState = entry.active ? `active: ${entry.reason}` : entry.reason;
  const votes = entry.reason === "not-candidate" ? "–" : `${entry.votes} of ${entry.voters}`; // a voter knows only its own
  return [entry.group, entry.owner, addresses, votes, localState, String(entry.changes)];
}

export function drawOwners({ section, body }, groups) {
  section.hidden = groups.length === 0;
  const rows = groups.map(formatCells).map((cells) => [JSON.stringify(cells), () => row(cells)]);
  fill(body, rows);
}
