// SPDX-License-Identifier: BSD-3-Clause
// The table of members.

import { tagsOf } from "./filters.js";
import { byName } from "./members.js";
import { patch } from "./patch.js";
import { selectionOf } from "./selection.js";
import { drawnStatus, severityRank, mark } from "./status.js";
import { count, element, memberButton, visible } from "./text.js";

const ROWS = 50;
const MORE = 4; // "Show more" multiplies the rows by this

const COLLATOR = new Intl.Collator("en", { numeric: true });
const ORDERS = {
  status: () => 0, // statuses change often, so only the rows that may be shown are sorted by them
  name: byName,
  zone: () => 0, // members are in this order already
  address: (a, b) => COLLATOR.compare(a.address ?? "", b.address ?? ""),
};

const byStatus = (a, b) => severityRank[drawnStatus(a)] - severityRank[drawnStatus(b)] || a.index - b.index;

const pathText = ({ address, state }) => (state === "down" ? `${address} (down)` : address);
const addressesOf = (m) => (m.paths?.length > 0 ? m.paths.map(pathText).join(", ") : m.address);

export class Table {
  #order = "status";
  #isReversed = false;
  #rows = ROWS;
  #sorted = [];
  #sortedAs = "";

  /** changed() is called when the user sorts or expands the table. */
  constructor({ table, summary, more, changed }) {
    Object.assign(this, { table, summary, more, changed });
    more.addEventListener("click", () => {
      this.#rows *= MORE;
      changed();
    });
    for (const head of table.querySelectorAll("th[data-order]")) {
      head.firstElementChild.addEventListener("click", () => this.#sort(head));
    }
  }

  draw(state) {
    const [{ members }, { isShown, note }] = [state, selectionOf(state)];
    const found = this.#inOrder(members).filter(isShown);
    if (this.#isReversed) found.reverse();
    let first = found.slice(0, this.#rows + members.notAlive.size);
    if (this.#order === "status") {
      first = [...new Set([...first, ...members.notAlive])].filter(isShown).sort(byStatus);
      if (this.#isReversed) first.reverse();
    }
    const shown = first.slice(0, this.#rows);
    patch(this.summary, visible(note ?? `${count(found.length)} of ${count(members.sorted.length)} members`));
    this.more.hidden = shown.length === found.length;
    patch(this.table.tBodies[0], ...shown.map((member) => this.#row(member, state)));
  }

  /** Sorting thousands of names is slow, so it is done only when members come or go. */
  #inOrder(members) {
    const as = `${this.#order} ${members.version}`;
    if (as !== this.#sortedAs) {
      this.#sorted = members.sorted.toSorted(ORDERS[this.#order]);
      this.#sortedAs = as;
    }
    return this.#sorted;
  }

  #row(member, state) {
    const { status, text } = state.statusOf(member);
    return element(
      "tr",
      { "data-key": member.id },
      element("td", {}, mark(status), text),
      element("th", { scope: "row" }, memberButton(member.name), member.self ? " this node" : ""),
      element("td", {}, visible(member.zone)),
      element("td", {}, visible(addressesOf(member))),
      element("td", {}, tagsOf(member).map(visible).join(", ")),
    );
  }

  #sort(head) {
    const { order } = head.dataset;
    this.#isReversed = order === this.#order && !this.#isReversed;
    this.#order = order;
    this.table.querySelector("[aria-sort]").removeAttribute("aria-sort");
    head.setAttribute("aria-sort", this.#isReversed ? "descending" : "ascending");
    this.changed();
  }
}
