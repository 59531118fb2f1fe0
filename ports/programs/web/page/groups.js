// SPDX-License-Identifier: BSD-3-Clause
// The failover groups, each with its owner, its standbys and their copies, and its table. Troubled groups come first.

import { isLive } from "./members.js";
import { patch } from "./patch.js";
import { mark, severityRank } from "./status.js";
import { NEARLY_FULL, usage } from "./stores.js";
import { bytes, count, duration, element, memberButton, name, pluralize, visible } from "./text.js";

/** @typedef {import("./state.js").State} State */
/** @typedef {{member: string, status: string, text: string}} Role A candidate, with a key of STATUSES. */

const ROWS = 5; // more would push the members off the first screen
const COLUMNS = ["Owner", "Standbys", "Table", "This node", "Recent changes"];

/** The mark and the text for each state of a copy. */
const COPIES = {
  verified: ["alive", "verified"],
  "no-space": ["dead", "out of space"],
  unknown: ["dead", "not replicating"],
};

const bySeverity = (a, b) => severityRank[a.status] - severityRank[b.status];

/**
 * @param {object | undefined} copy A standby knows the state of its own copy only.
 * @returns {{status: string, text: string}}
 */
function describeCopy(copy) {
  if (copy === undefined) return { status: "alive", text: "copy unknown to this node" };
  const [status, text] = COPIES[copy.state] ?? ["suspect", copy.state];
  return { status, text: copy.lag_ns > 0 ? `${text}, lag ${duration(copy.lag_ns / 1e6)}` : text };
}

/**
 * @param {State} state
 * @param {object} group
 * @param {object | undefined} table
 * @param {string} member
 * @returns {Role}
 */
function describeCandidate(state, group, table, member) {
  const known = state.members.byName.get(member);
  if (known === undefined) return { member, status: "dead", text: "not a member" };
  const isStandby = member !== group.owner && isLive(known.status);
  const facts = [
    known.status !== "alive" && state.statusOf(known),
    group.retiring.includes(member) && { status: "idle", text: "retiring" },
    isStandby && table !== undefined && describeCopy(table.standbys.find((standby) => standby.member === member)),
    isStandby && known.status === "alive" && group.ineligible.includes(member) && { status: "idle", text: "not eligible" },
  ].filter(Boolean);
  const status = facts.toSorted(bySeverity)[0]?.status ?? "alive";
  return { member, status, text: facts.map(({ text }) => text).join(", ") || (isStandby ? "alive" : "") };
}

/** @param {object | undefined} table */
const fullness = (table) => (table === undefined ? 0 : Math.max(table.keys / table.max_keys, table.bytes / table.max_bytes));
const isNearlyFull = (table) => fullness(table) >= NEARLY_FULL;

/**
 * Joins each group with its table and its candidates. While any of them is out of date, its status is "unknown".
 * @param {State} state
 * @returns {{group: object, status: string, table?: object, owner?: Role, standbys?: Role[]}[]}
 */
export function describeGroups(state) {
  const { groups = [], tables = [] } = state.last.group ?? {};
  if (!state.current("group") || !state.knowsMembers) return groups.map((group) => ({ group, status: "unknown" }));
  return groups.map((group) => {
    const table = tables.find((one) => one.group === group.group);
    const roles = [...group.candidates, ...group.retiring].map((member) => describeCandidate(state, group, table, member));
    const owner = roles.find(({ member }) => member === group.owner);
    const isTroubled = roles.some(({ status }) => status !== "alive") || isNearlyFull(table);
    const status = owner === undefined || owner.status === "dead" ? "dead" : isTroubled ? "suspect" : "alive";
    return { group, status, table, owner, standbys: roles.filter((role) => role !== owner) };
  });
}

/** @param {object[]} gains The events of one group that name a new owner. */
const countOwners = (gains) => gains.filter((event, i) => event.id !== gains[i - 1]?.id).length;

/**
 * Counts each group's new owners. The `changes` of v1/group also counts the time between two owners.
 * @param {object[]} events
 * @returns {Map<string, number>}
 */
function countChanges(events) {
  const gains = events.filter(({ type }) => type === "group-acquired" || type === "group-moved");
  return new Map(Array.from(Map.groupBy(gains, (event) => event.group), ([group, own]) => [group, countOwners(own)]));
}

/** @param {Role} role */
function renderCandidate({ member, status, text }) {
  return element("p", { "data-key": member }, mark(status), memberButton(member), text === "" ? "" : `: ${visible(text)}`);
}

/** @param {object} table */
function renderTable(table) {
  const level = fullness(table) >= 1 ? "full" : isNearlyFull(table) ? "nearly full" : null;
  return [
    element("p", {}, name(table.table), ...(level === null ? [] : [": ", element("strong", {}, level)])),
    element("p", {}, ...usage(table.keys, table.max_keys, count), " keys"),
    element("p", {}, ...usage(table.bytes, table.max_bytes, bytes)),
  ];
}

/**
 * @param {ReturnType<typeof describeGroups>[0]} description
 * @param {number} changes
 * @returns {(Node | string)[][]} The contents of COLUMNS.
 */
function renderCells({ group, status, table, owner, standbys }, changes) {
  if (status === "unknown") return COLUMNS.map(() => ["unknown"]);
  const isCandidate = group.reason !== "not-candidate";
  const votes = isCandidate ? `, ${group.votes} of ${group.voters} votes` : ""; // a voter knows only its own
  return [
    [owner === undefined ? "unknown" : renderCandidate(owner)],
    standbys.length === 0 ? ["none"] : standbys.map(renderCandidate),
    table === undefined ? [isCandidate ? "none" : "known only to candidates"] : renderTable(table),
    [`${group.active ? "active: " : ""}${group.reason}${votes}`],
    [String(changes)],
  ];
}

/**
 * @param {ReturnType<typeof describeGroups>[0]} description
 * @param {Map<string, number>} changes
 */
function renderRow(description, changes) {
  const { group, addresses } = description.group;
  const cells = renderCells(description, changes.get(group) ?? 0);
  const vips = addresses.map((address) => element("p", { class: "none" }, visible(address)));
  return element(
    "tr",
    { "data-key": group },
    element("th", { scope: "row" }, mark(description.status), name(group), ...vips),
    ...cells.map((cell, i) => element("td", { "data-label": COLUMNS[i] }, element("div", {}, ...cell))),
  );
}

export class Groups {
  #isExpanded = false;

  /** @param {{section: HTMLElement, summary: HTMLElement, more: HTMLElement, changed: () => void}} parts */
  constructor({ section, summary, more, changed }) {
    Object.assign(this, { section, summary, more });
    more.addEventListener("click", () => {
      this.#isExpanded = !this.#isExpanded;
      changed();
    });
  }

  /** @param {State} state */
  draw(state) {
    const groups = describeGroups(state).toSorted((a, b) => bySeverity(a, b) || isNearlyFull(b.table) - isNearlyFull(a.table));
    const troubled = groups.filter(({ status }) => status === "dead" || status === "suspect").length;
    const attention = troubled === 0 ? "" : `, ${troubled} ${troubled === 1 ? "needs" : "need"} attention`;
    const changes = countChanges(state.events);
    this.section.hidden = groups.length === 0;
    this.more.hidden = groups.length <= ROWS;
    patch(this.summary, pluralize(groups.length, "group") + attention);
    patch(this.more, this.#isExpanded ? "Show fewer" : `Show all ${groups.length}`);
    const shown = this.#isExpanded ? groups : groups.slice(0, ROWS);
    patch(this.section.querySelector("tbody"), ...shown.map((group) => renderRow(group, changes)));
  }
}
