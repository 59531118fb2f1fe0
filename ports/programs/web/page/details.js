// SPDX-License-Identifier: BSD-3-Clause
// The dialog that shows one member's details.

import { tagsOf } from "./filters.js";
import { describeGroups } from "./groups.js";
import { isLive } from "./members.js";
import { patch } from "./patch.js";
import { mark } from "./status.js";
import { element, name, time, visible, visibleKey } from "./text.js";

const EVENTS_MAX = 20;
// These repeat other events, so `starling events` hides them too.
const DERIVED_EVENTS = new Set(["up", "down", "up-set-changed", "log"]);

function definitionList(rows) {
  const known = rows.filter(([, value]) => value !== null && value !== undefined && value !== "");
  const pair = ([term, value]) => [element("dt", { "data-key": term }, term), element("dd", { "data-key": term }, value)];
  return element("dl", {}, ...known.flatMap(pair));
}

const marked = (status, text) => element("span", {}, mark(status), visible(text));

/** The rows that describe a running member. Those of any other member would be its last words, not its state. */
function serviceRows(member) {
  return [
    ["Service", member.service ?? "serving"],
    ["Failed checks", member.failed_checks ? visible(member.failed_checks.join(", ")) : null],
    ...(member.paths ?? []).map((path) => [`Plane ${visible(path.plane)}`, visible(`${path.state}, at ${path.address}`)]),
  ];
}

function properties(member, state) {
  const started = member.generation * 1000;
  const { status, text } = state.statusOf(member);
  return definitionList([
    ["Status", marked(status, text)],
    ["Reported by", member.accuser_name ? name(member.accuser_name) : member.accuser],
    ...(state.knowsMembers && isLive(status) && status !== "revoked" ? serviceRows(member) : []),
    ["Zone", visible(member.zone)],
    ["Version", member.version || null],
    ["Address", visible(member.address4 ?? member.address)],
    ["IPv6 address", member.address6 ? visible(member.address6) : null],
    ["Tags", tagsOf(member).map(visible).join(", ") + (member.tags_truncated ? ", …" : "")],
    ["Started", started > 0 ? time(started) : null],
    ["Incarnation", `${member.generation}.${member.refutations}`],
    ["ID", element("code", {}, member.id)],
    ["Rejected records", member.refused_records || null],
  ]);
}

function roleText(memberName, { owner, standbys }) {
  if (standbys === undefined) return "unknown";
  const role = [owner, ...standbys].find((one) => one?.member === memberName);
  return visible([role === owner ? "owner" : "standby", role.text].filter(Boolean).join(": "));
}

/** Lists the groups of which the member is a candidate, with one row for those in which it has the same role. */
function groupRows(memberName, state) {
  const own = describeGroups(state).filter(({ group }) => [...group.candidates, ...group.retiring].includes(memberName));
  const rows = Array.from(Map.groupBy(own, (one) => roleText(memberName, one)));
  return rows.map(([role, alike]) => [role, visible(alike.map(({ group }) => group.group).join(", "))]).sort();
}

function eventLine(event) {
  const accuser = event.accuser_name ? [", reported by ", name(event.accuser_name)] : [];
  const plane = event.plane ? ` in plane ${event.plane}` : "";
  const subject = event.group ?? event.service;
  const what = event.type === "user" ? `event ${event.event}` : event.type + plane + (subject ? `: ${subject}` : "");
  const key = `${event.instance_id} ${event.sequence}`;
  return element("li", { "data-key": key }, element("time", {}, time(event.time_ns / 1e6)), visible(what), ...accuser);
}

const valueOf = (item) => (item.value === null ? `${item.base64} (base64)` : visible(item.value));

function section(title, rows, render) {
  return rows.length === 0 ? [] : [element("div", { "data-key": title }, element("h3", {}, title), render(rows))];
}

function renderMember(memberName, state) {
  const member = state.members.byName.get(memberName);
  const absent = state.knowsMembers ? marked("left", "not a member") : marked("unknown", "unknown");
  const events = state.events.filter((event) => event.name === memberName && !DERIVED_EVENTS.has(event.type));
  const items = state.current("kv")?.items?.filter((item) => item.member_id === member?.id) ?? [];
  return [
    member === undefined ? definitionList([["Status", absent]]) : properties(member, state),
    ...section("Groups", groupRows(memberName, state), definitionList),
    ...section("Events", events.slice(-EVENTS_MAX).reverse(), (own) => element("ol", {}, ...own.map(eventLine))),
    ...section("State", items.map((item) => [visibleKey(item.key), valueOf(item)]), definitionList),
  ];
}

export class Details {
  #opened = ""; // the name for which the dialog was last opened

  /** closed() is called when the user closes the dialog. */
  constructor(dialog, state, closed) {
    Object.assign(this, { dialog, state });
    dialog.addEventListener("close", () => dialog.open || state.view.member === "" || closed());
  }

  draw() {
    const { member } = this.state.view;
    if (member !== "") {
      patch(this.dialog.querySelector("h2"), name(member));
      patch(this.dialog.lastElementChild, ...renderMember(member, this.state));
    }
    if (member === this.#opened) return;
    if (member === "") this.#close();
    else if (!this.dialog.open) this.dialog.showModal();
    this.#opened = member;
  }

  /** The browser returns the focus to where it was, but there is no such place after a reload. */
  #close() {
    this.dialog.close();
    if (document.activeElement !== document.body && !this.dialog.contains(document.activeElement)) return;
    document.querySelector(`#members [data-member="${CSS.escape(this.#opened)}"]`)?.focus({ preventScroll: true });
  }
}
