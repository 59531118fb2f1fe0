// SPDX-License-Identifier: BSD-3-Clause
// Shows the active problems and their remedies, as reported by ports/management/control/problems.c.

import { mark } from "./status.js";
import { element, name, time, visible } from "./text.js";

const SHOWN_MAX = 6;

/** Converts the backtick-quoted commands in an alarm's text to code parts. */
function withCode(part) {
  if (typeof part !== "string") return part;
  return part.split(/`([^`]+)`/).map((piece, i) => (i % 2 === 1 ? { code: visible(piece) } : piece));
}

function renderParts(parts) {
  return parts.flatMap(withCode).map((part, i) => {
    if (part.code !== undefined) return element("code", {}, part.code);
    if (part.name !== undefined) return name(part.name);
    return visible(i === 0 ? part.charAt(0).toUpperCase() + part.slice(1) : part);
  });
}

function renderProblem(item, open) {
  const text = element("p", { class: "what" }, ...renderParts(item.text));
  if (item.since) text.append(element("time", {}, `since ${time(item.since)}`));
  const row = element(
    "li",
    { class: item.status },
    mark(item.status),
    text,
    element("p", { class: "advice" }, ...renderParts(item.advice)),
  );
  if (item.member) {
    const button = element("button", { type: "button" }, "Show");
    button.addEventListener("click", () => open(item.member));
    row.append(button);
  }
  return row;
}

/** Updates the DOM only on a change, because replacing it repeats screen reader output and can swallow clicks. */
export class Alarms {
  #shown = "";

  constructor({ title, list, open }) {
    Object.assign(this, { title, list, open });
  }

  /** memberOf(id) returns a member, and diedAt(id) the time of its last death in ms. Both may return undefined. */
  draw(verdict, memberOf, diedAt) {
    // The title covers the problems that have no advice.
    const items = verdict.problems
      .filter(({ advice }) => advice.length > 0)
      .map((item) => ({
        ...item,
        member: memberOf(item.member),
        since: item.status === "dead" ? diedAt(item.member) : item.since_ns / 1e6,
      }));
    const now = JSON.stringify([verdict.level, verdict.title, items], (key, value) => (key === "member" ? value?.id : value));
    if (now === this.#shown) return;
    this.#shown = now;
    document.body.dataset.level = verdict.level;
    this.title.replaceChildren(...renderParts(verdict.title));
    const lines = items.slice(0, SHOWN_MAX).map((item) => renderProblem(item, this.open));
    const more = items.length - SHOWN_MAX;
    if (more > 0) lines.push(element("li", { class: "more" }, `and ${more} more`));
    this.list.replaceChildren(...lines);
  }
}
