// SPDX-License-Identifier: BSD-3-Clause
// The suspicion timeline: one row per incident, newest first, with a bar that shows its time span.

import { now_ms } from "./source.js";
import { mark } from "./status.js";
import { pluralize, duration, element, fill, name, time } from "./text.js";

const ROWS_MAX = 30;
const SPANS_MS = [60_000, 300_000, 900_000, 3_600_000, 6 * 3_600_000, 86_400_000, 7 * 86_400_000];
const ENDS = {
  left: "then it left",
  removed: "then it was removed by an operator",
  reaped: "then it was reaped",
};

/** Returns child nodes that describe an incident's accuser, cause, and outcome. */
function describeIncident(incident) {
  if (incident.isZone) {
    return incident.endedAt
      ? [`was unreachable for ${duration(incident.endedAt - incident.from)}`]
      : ["is unreachable; its members are not declared dead yet"];
  }
  if (incident.end === "refuted") return ["was suspected and refuted it immediately"];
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

/** Positions a row's bar within the displayed time range. */
function moveBar(bar, group, from, span) {
  const [first] = group.incidents;
  const ends = group.incidents.map((incident) => incident.endedAt ?? incident.diedAt ?? now_ms());
  const toPercent = (at) => Math.min(100, Math.max(0, ((at - from) / span) * 100));
  const left = toPercent(first.from);
  bar.style.left = `${left}%`;
  bar.style.width = `${toPercent(Math.max(...ends)) - left}%`;
}

function row(group, { status, subject, details }) {
  return element(
    "tr",
    { class: status },
    element("td", {}, element("time", {}, time(group.incidents[0].from))),
    element("th", { scope: "row" }, mark(status), ...subject),
    element("td", {}, ...details),
    element("td", { class: "when" }, element("i", { "aria-hidden": "true" })),
  );
}

export function drawTimeline({ body, axis, none }, suspicions, zoneOf) {
  const groups = suspicions.grouped(zoneOf).slice(0, ROWS_MAX);
  const now = now_ms();
  const oldest = groups.at(-1)?.incidents[0].from ?? now;
  const span = SPANS_MS.find((ms) => ms > now - oldest) ?? SPANS_MS.at(-1);
  none.hidden = groups.length > 0;
  body.parentElement.hidden = groups.length === 0;
  axis.textContent = `the last ${duration(span)}`;
  const rows = groups.map((group) => {
    const description = describe(group);
    const words = [...description.subject, ...description.details].map((part) => part.textContent ?? part);
    return [JSON.stringify([group.incidents[0].id, group.incidents[0].from, description.status, words]), () => row(group, description)];
  });
  fill(body, rows);
  groups.forEach((group, i) => moveBar(body.children[i].querySelector("i"), group, now - span, span));
}
