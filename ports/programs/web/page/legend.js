// SPDX-License-Identifier: BSD-3-Clause
// Shows the member count for each status. Each entry is a button that filters by that status.

import { STATUSES, mark, textOf } from "./status.js";
import { count, element } from "./text.js";

export class Legend {
  /** choose(status) is called when an entry is clicked. */
  constructor(root, choose) {
    this.entries = Object.keys(STATUSES).map((status) => {
      const text = element("span");
      const button = element("button", { type: "button" }, mark(status), text);
      button.addEventListener("click", () => choose(status));
      return { status, button, text };
    });
    root.append(...this.entries.map((entry) => entry.button));
  }

  /** counts maps each status to its member count, and chosen is the active status filter. */
  draw(counts, chosen) {
    for (const { status, button, text } of this.entries) {
      button.hidden = !counts[status];
      button.setAttribute("aria-pressed", String(status === chosen));
      text.textContent = `${count(counts[status] ?? 0)} ${textOf(status)}`;
    }
  }
}
