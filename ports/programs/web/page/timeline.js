// SPDX-License-Identifier: BSD-3-Clause
// The suspicion timeline: one row per incident, newest first, with a bar that shows its time span.

import { patch } from "./patch.js";
import { now_ms } from "./source.js";
import { mark } from "./status.js";
import { pluralize, duration, element, name, time } from "./text.js";

const ROWS_MAX = 30;
const STALL_MIN_MS = 500; // a shorter stall is not worth a mention
const SPANS_MS = [60_000, 300_000, 900_000, 3_600_000, 6 * 3_600_000, 86_400_000, 7 * 86_400_000];
const ENDS = {
  left: "then it left",
  removed: "then it was removed by an operator",
  reaped: "then it was reaped",
};

/** After a stall, a node refutes the first accusation in its queue, and so never learns how that ended elsewhere. */
function describeRefutation({ stall_ms, wasDead }) {
  const accused = wasDead ? "was declared dead" : "was suspected";
  if (stall_ms < STALL_MIN_MS) return `${accused} and refuted it`;
  const doubt = wasDead ? "" : "; the others may have declared it dead meanwhile";
  return `did not run for ${duration(stall_ms)}, ${accused}, and refuted it afterward${doubt}`;
}

/** Returns child nodes that describe an incident's accuser, cause, and outcome. */
function describeIncident(incident) {
  if (incident.isZone) {
    return incident.endedAt
      ? [`was unreachable for ${duration(incident.endedAt - incident.from)}`]
      : ["is unreachable; its members are not declared dead yet"];
  }
  if (incident.end === "refuted") return [describeRefutation(incident)];
  const parts = incident.accuser ? ["suspected by ", name(incident.accuser)] : [];
  if (incident.isFastProbe) parts.push("did not respond to this node's fast probes");
  if (incident.diedAt) {
    parts.push(parts.length > 0 ? `; declared dead after ${duration(incident.diedAt - incident.from)}` : "declared dead");
    if (incident.declaredBy) parts.push(" by ", name(incident.declaredBy));
  }
  if (incident.end === "back")
    parts.push(
      incident.diedAt
        ? `; recovered after ${duration(incident.endedAt - incident.diedAt)}`
        : `; responded after ${duration(incident.endedAt - incident.from)}`,
    );
  else if (incident.end) parts.push(`; ${ENDS[incident.end]}`);
  else if (!incident.diedAt) parts.push("; no response yet");
  return parts;
}

function outcome(incident) {
  if (incident.end === "back" || incident.end === "refuted") return "alive";
  if (incident.isZone) return "unreachable";
  return incident.diedAt ? "dead" : "suspect";
}

/** Summarizes several incidents in one zone. */
function summary({ zone, incidents }) {
  const of = (status) => incidents.filter((incident) => outcome(incident) === status).length;
  const accusers = new Set(incidents.map((incident) => incident.accuser).filter(Boolean));
  const ends = [
    ["dead", "dead"],
    ["recovered", "alive"],
    ["still suspected", "suspect"],
  ];
  const totals = ends.filter(([, status]) => of(status) > 0).map(([word, status]) => `${of(status)} ${word}`);
  const status = of("dead") > 0 ? "dead" : of("suspect") > 0 ? "suspect" : "alive";
  return {
    status,
    subject: [pluralize(incidents.length, "member"), " in ", name(zone)],
    details: [`suspected by ${pluralize(accusers.size, "member")}: ${totals.join(", ")}`],
  };
}

function describe(group) {
  const [incident] = group.incidents;
  if (group.incidents.length > 1) return summary(group);
  return { status: outcome(incident), subject: [incident.isZone ? "zone " : "", name(incident.name)], details: describeIncident(incident) };
}

/** Returns the style that positions a row's bar within the displayed time range. */
function barStyle(group, from, span) {
  const [first] = group.incidents;
  const ends = group.incidents.map((incident) => incident.endedAt ?? incident.diedAt ?? now_ms());
  const toPercent = (at) => Math.min(100, Math.max(0, ((at - from) / span) * 100));
  const left = toPercent(first.from);
  return `left: ${left}%; width: ${toPercent(Math.max(...ends)) - left}%`;
}

function row(group, style) {
  const { status, subject, details } = describe(group);
  return element(
    "tr",
    { class: status, "data-key": `${group.incidents[0].id} ${group.incidents[0].from}` },
    element("td", {}, element("time", {}, time(group.incidents[0].from))),
    element("th", { scope: "row" }, mark(status), ...subject),
    element("td", {}, ...details),
    element("td", { class: "when" }, element("i", { "aria-hidden": "true", style })),
  );
}

export function drawTimeline({ body, axis, none }, { suspicions, members, lost }) {
  const groups = suspicions.grouped((id) => members.byId.get(id)?.zone ?? null).slice(0, ROWS_MAX);
  const now = now_ms();
  const oldest = groups.at(-1)?.incidents[0].from ?? now;
  const span = SPANS_MS.find((ms) => ms > now - oldest) ?? SPANS_MS.at(-1);
  none.hidden = groups.length > 0 || lost !== null;
  body.parentElement.hidden = groups.length === 0;
  patch(axis, `the last ${duration(span)}`);
  patch(body, ...groups.map((group) => row(group, barStyle(group, now - span, span))));
}
