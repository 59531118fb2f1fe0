// SPDX-License-Identifier: BSD-3-Clause
// The dialog that shows one member's details.

import { tagsOf } from "./filters.js";
import { read } from "./source.js";
import { drawnStatus, mark } from "./status.js";
import { element, name, time, visible, visibleKey } from "./text.js";

const EVENTS_MAX = 20;

function definitionList(rows) {
  const known = rows.filter(([, value]) => value !== null && value !== undefined && value !== "");
  return element("dl", {}, ...known.flatMap(([term, value]) => [element("dt", {}, term), element("dd", {}, value)]));
}

function properties(member) {
  const started = member.generation * 1000;
  return definitionList([
    ["Status", element("span", {}, mark(drawnStatus(member)), member.status)],
    ["Reported by", member.accuser_name ? name(member.accuser_name) : member.accuser],
    ["Service", member.service ?? "serving"],
    ["Failed checks", member.failed_checks ? visible(member.failed_checks.join(", ")) : null],
    ["Zone", visible(member.zone)],
    ["Version", member.version || null],
    ["Address", visible(member.address4 ?? member.address)],
    ["IPv6 address", member.address6 ? visible(member.address6) : null],
    ...(member.paths ?? []).map((path) => [`Plane ${visible(path.plane)}`, visible(`${path.state}, at ${path.address}`)]),
    ["Tags", tagsOf(member).map(visible).join(", ") + (member.tags_truncated ? ", …" : "")],
    ["Started", started > 0 ? time(started) : null],
    ["Incarnation", `${member.generation}.${member.refutations}`],
    ["ID", element("code", {}, member.id)],
    ["Rejected records", member.refused_records || null],
  ]);
}

function eventLine(event) {
  const accuser = event.accuser_name ? [", reported by ", name(event.accuser_name)] : [];
  const plane = event.plane ? ` in plane ${event.plane}` : "";
  const what = event.type === "user" ? `event ${visible(event.event)}` : event.type + plane;
  return element("li", {}, element("time", {}, time(event.time_ns / 1e6)), visible(what), ...accuser);
}

const valueOf = (item) => (item.value === null ? `${item.base64} (base64)` : visible(item.value));

/** Renders the member's key-value state. The result is empty if the request fails. */
async function renderState(member) {
  const { items } = await read("kv").catch(() => ({ items: [] }));
  const own = items.filter((item) => item.member_id === member.id);
  const rows = own.map((item) => [visibleKey(item.key), valueOf(item)]);
  return rows.length > 0 ? [element("h3", {}, "State"), definitionList(rows)] : [];
}

export class Details {
  #id = null;

  /** The dialog must contain a heading and one div each for properties, events, and state. */
  constructor(dialog) {
    this.dialog = dialog;
    [this.title, this.properties, this.events, this.state] = dialog.querySelectorAll("h2, div");
  }

  async open(member, events) {
    this.#id = member.id;
    this.state.replaceChildren();
    this.draw(member, events);
    if (!this.dialog.open) this.dialog.showModal();
    const parts = await renderState(member);
    if (this.#id === member.id) this.state.replaceChildren(...parts);
  }

  /** Updates the dialog. events contains the events of all members, oldest first. */
  draw(member, events) {
    const own = events
      .filter((event) => event.id === member.id)
      .slice(-EVENTS_MAX)
      .reverse();
    this.title.replaceChildren(name(member.name));
    this.properties.replaceChildren(properties(member));
    const list = element("ol", {}, ...own.map(eventLine));
    this.events.replaceChildren(...(own.length > 0 ? [element("h3", {}, "Events"), list] : []));
  }

  /** The ID of the displayed member, or null if the dialog is closed. */
  get shown() {
    return this.dialog.open ? this.#id : null;
  }
}
