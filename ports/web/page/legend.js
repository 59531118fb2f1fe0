// SPDX-License-Identifier: BSD-3-Clause
// How many members there are of each status. Each entry is a button that shows these alone.

import { STATUSES, mark, textOf } from "./status.js";
import { count, element } from "./text.js";

export class Legend {
  /** choose(status): an entry was pressed. */
  constructor(root, choose) {
    this.entries = Object.keys(STATUSES).map((status) => {
      const text = element("span");
      const button = element("button", { type: "button" }, mark(status), text);
      button.addEventListener("click", () => choose(status));
      return { status, button, text };
    });
    root.append(...this.entries.map((entry) => entry.button));
  }

  /** counts: by status; chosen: the status that is shown alone. */
  draw(counts, chosen) {
    for (const { status, button, text } of this.entries) {
      button.hidden = !counts[status];
      button.setAttribute("aria-pressed", String(status === chosen));
      text.textContent = `${count(counts[status] ?? 0)} ${textOf(status)}`;
    }
  }
}
