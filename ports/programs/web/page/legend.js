// SPDX-License-Identifier: BSD-3-Clause
// Shows the member count for each status. Each entry is a button that filters by that status.

import { patch } from "./patch.js";
import { STATUSES, mark, textOf } from "./status.js";
import { count, element } from "./text.js";

export function drawLegend(root, { members, knowsMembers, view }) {
  const counts = knowsMembers ? members.counts() : { unknown: members.byId.size };
  const entry = (status) => {
    const attributes = { type: "button", "data-key": status, "data-status": status, "aria-pressed": `${status === view.status}` };
    return element("button", attributes, mark(status), `${count(counts[status] ?? 0)} ${textOf(status)}`);
  };
  const shown = Object.keys(STATUSES).filter((status) => counts[status] > 0 || status === view.status);
  patch(root, ...shown.map(entry));
}
