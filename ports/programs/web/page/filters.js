// SPDX-License-Identifier: BSD-3-Clause
// Member filters, shared by the table and the map.

import { STATUSES, drawnStatus, textOf } from "./status.js";
import { element, fill, visible } from "./text.js";

export const tagsOf = (member) => member.tags_text.split("\n").map((tag) => tag.replace(/^([^=]*)=$/, "$1"));

export class Filters {
  /** changed() is called when the user edits a filter. */
  constructor(form, changed) {
    Object.assign(this, { fields: form.elements, changed });
    const options = Object.keys(STATUSES).map((status) => element("option", { value: status }, textOf(status)));
    this.fields.status.append(...options);
    form.addEventListener("input", changed);
    form.addEventListener("reset", () => setTimeout(changed)); // the fields are reset after this event
    form.addEventListener("submit", (event) => event.preventDefault());
  }

  get status() {
    return this.fields.status.value;
  }

  /** Filters by this status, or clears the status filter if it is already selected. */
  toggleStatus(status) {
    this.fields.status.value = this.status === status ? "" : status;
    this.changed();
  }

  /** Returns a predicate that matches members against the current filters. */
  test() {
    const [text, tag] = [this.fields.name.value.toLowerCase(), this.fields.tag.value.toLowerCase()];
    const [zone, status] = [this.fields.zone.value, this.status];
    return (member) =>
      (status === "" || drawnStatus(member) === status) &&
      (zone === "" || member.zone === zone) &&
      (text === "" || member.name.toLowerCase().includes(text)) &&
      (tag === "" || member.tags_text.toLowerCase().includes(tag));
  }

  /** Updates the zone drop-down, keeping the selection if that zone still exists. */
  setZones(zones) {
    if (zones === this.listedZones) return;
    this.listedZones = zones;
    const field = this.fields.zone;
    const chosen = field.value;
    const options = zones.map(({ name }) => [name, () => element("option", { value: name }, visible(name))]);
    fill(field, [["", () => element("option", { value: "" }, "all")], ...options]);
    field.value = chosen;
    if (field.selectedIndex < 0) field.value = "";
  }
}
