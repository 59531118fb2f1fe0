// SPDX-License-Identifier: BSD-3-Clause
// The form that edits the member filters, and the bar that keeps them in view while they apply.

import { patch } from "./patch.js";
import { STATUSES, textOf } from "./status.js";
import { element, name, visible } from "./text.js";
import { FILTERS } from "./view.js";

export const tagsOf = (member) => member.tags_text.split("\n").map((tag) => tag.replace(/^([^=]*)=$/, "$1"));

/** Lists the chosen value even if no member has it, because it still applies. */
function drawOptions(field, values, chosen, label) {
  const option = (value) => element("option", { value, "data-key": value }, value === "" ? "all" : visible(label(value)));
  patch(field, ...[...new Set(["", ...values, chosen])].map(option));
}

export class Filters {
  /** navigate(changes) is called when the user edits a filter. */
  constructor({ form, bar, navigate }) {
    Object.assign(this, { fields: form.elements, bar });
    form.addEventListener("input", ({ target }) => navigate({ [target.name]: target.value }));
    form.addEventListener("reset", () => navigate(Object.fromEntries(FILTERS.map((filter) => [filter, ""]))));
    form.addEventListener("submit", (event) => event.preventDefault());
  }

  draw({ members, view }) {
    drawOptions(this.fields.zone, members.zones.map((zone) => zone.name), view.zone, String);
    drawOptions(this.fields.status, Object.keys(STATUSES), view.status, textOf);
    for (const filter of FILTERS) if (this.fields[filter].value !== view[filter]) this.fields[filter].value = view[filter];
    const applied = FILTERS.filter((filter) => view[filter].trim() !== "");
    const describe = (filter, i) => [`${i > 0 ? ", " : ""}${filter} `, name(filter === "status" ? textOf(view.status) : view[filter])];
    this.bar.hidden = applied.length === 0;
    patch(this.bar.firstElementChild, "Members are filtered by ", ...applied.flatMap(describe));
  }
}
