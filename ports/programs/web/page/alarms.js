// SPDX-License-Identifier: BSD-3-Clause
// Shows the active problems and their remedies, as reported by ports/management/control/problems.c.

import { patch } from "./patch.js";
import { mark } from "./status.js";
import { element, name, time, visible, withCode } from "./text.js";

const SHOWN_MAX = 6;

function renderParts(parts) {
  return parts.flatMap((part, i) => {
    if (part.code !== undefined) return element("code", {}, visible(part.code));
    if (part.name !== undefined) return name(part.name);
    return withCode(i === 0 ? part.charAt(0).toUpperCase() + part.slice(1) : part);
  });
}

function renderProblem(item, { members, suspicions }) {
  const member = members.byId.get(item.member);
  const diedAt = () => suspicions.incidents.findLast((incident) => incident.id === item.member)?.diedAt;
  const since = item.status === "dead" ? diedAt() : item.since_ns / 1e6;
  const text = element("p", { class: "what" }, ...renderParts(item.text));
  if (since) text.append(element("time", {}, `since ${time(since)}`));
  const row = element(
    "li",
    { class: item.status, "data-key": `${item.status} ${item.kind} ${item.member} ${item.since_ns}` },
    mark(item.status),
    text,
    element("p", { class: "advice" }, ...renderParts(item.advice)),
  );
  if (member) row.append(element("button", { type: "button", "data-member": member.name }, "Show"));
  return row;
}

export function drawAlarms({ title, list }, state) {
  const waiting = { level: "", title: [state.lost === null ? "Loading…" : "The status is unknown."], problems: [] };
  const verdict = { ...waiting, ...state.current("problems") };
  // Suspicions pass within seconds, and have their own section. Members that are out of service come last in the
  // node's list, in at most one entry per status, and must not be crowded out by alarms.
  const faults = verdict.problems.filter(({ status }) => status !== "suspect" && status !== "idle");
  const idle = verdict.problems.filter(({ status }) => status === "idle");
  const lines = [...faults.slice(0, SHOWN_MAX), ...idle].map((item) => renderProblem(item, state));
  if (faults.length > SHOWN_MAX) lines.push(element("li", { class: "more" }, `and ${faults.length - SHOWN_MAX} more`));
  document.body.dataset.level = verdict.level;
  patch(title, ...renderParts(verdict.title));
  patch(list, ...lines);
}
