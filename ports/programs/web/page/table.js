// SPDX-License-Identifier: BSD-3-Clause
// The table of members.

import { tagsOf } from "./filters.js";
import { byName } from "./members.js";
import { drawnStatus, severityRank, mark } from "./status.js";
import { count, element, fill, name, visible } from "./text.js";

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

/** Returns a key that changes whenever the row's contents do. */
const keyOf = (m) => JSON.stringify([m.id, m.name, m.status, m.zone, addressesOf(m), m.tags_text, m.self]);

export class Table {
  #order = "status";
  #isReversed = false;
  #rows = ROWS;
  #sorted = [];
  #sortedAs = "";

  /** changed() is called when the user sorts or expands the table, and open(member) when a row is selected. */
  constructor({ table, summary, more, open, changed }) {
    Object.assign(this, { table, summary, more, open, changed });
    more.addEventListener("click", () => {
      this.#rows *= MORE;
      changed();
    });
    for (const head of table.querySelectorAll("th[data-order]")) {
      head.firstElementChild.addEventListener("click", () => this.#sort(head));
    }
  }

  /** isShown(member) returns false for members that are filtered out. */
  draw(members, isShown) {
    const found = this.#inOrder(members).filter(isShown);
    if (this.#isReversed) found.reverse();
    let first = found.slice(0, this.#rows + members.notAlive.size);
    if (this.#order === "status") {
      first = [...new Set([...first, ...members.notAlive])].filter(isShown).sort(byStatus);
      if (this.#isReversed) first.reverse();
    }
    const shown = first.slice(0, this.#rows);
    this.summary.textContent = `${count(found.length)} of ${count(members.sorted.length)} members`;
    this.more.hidden = shown.length === found.length;
    const rows = shown.map((member) => [keyOf(member), () => this.#row(member)]);
    fill(this.table.tBodies[0], rows);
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

  #row(member) {
    const button = element("button", { type: "button" }, name(member.name));
    button.addEventListener("click", () => this.open(member));
    return element(
      "tr",
      {},
      element("td", {}, mark(drawnStatus(member)), member.status),
      element("th", { scope: "row" }, button, member.self ? " this node" : ""),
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
