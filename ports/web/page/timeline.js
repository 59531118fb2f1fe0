// SPDX-License-Identifier: BSD-3-Clause
// The suspicion time line: a row for each story, the newest first, with its place in time at the right.

import { now_ms } from "./source.js";
import { mark } from "./status.js";
import { counted, duration, element, fill, name, time } from "./text.js";

const ROWS_MAX = 30;
const SPANS_MS = [60_000, 300_000, 900_000, 3_600_000, 6 * 3_600_000, 86_400_000, 7 * 86_400_000];
const ENDS = {
  left: "then it left",
  removed: "then it was removed by an operator",
  reaped: "then it was reaped",
};

/** Describes a story's accuser, cause and end, as children of an element. */
function tell(story) {
  if (story.isZone) {
    return story.endedAt
      ? [`was unreachable for ${duration(story.endedAt - story.from)}`]
      : ["is unreachable; its members are not declared dead yet"];
  }
  if (story.end === "refuted") return ["was suspected and refuted it immediately"];
  const parts = story.accuser ? ["suspected by ", name(story.accuser)] : [];
  if (story.isNear) parts.push("did not respond to this node's fast probes");
  if (story.diedAt) {
    parts.push(parts.length > 0 ? `; declared dead after ${duration(story.diedAt - story.from)}` : "declared dead");
    if (story.judge) parts.push(" by ", name(story.judge));
  }
  if (story.end === "back")
    parts.push(
      story.diedAt
        ? `; recovered after ${duration(story.endedAt - story.diedAt)}`
        : `; responded after ${duration(story.endedAt - story.from)}`,
    );
  else if (story.end) parts.push(`; ${ENDS[story.end]}`);
  else if (!story.diedAt) parts.push("; no response yet");
  return parts;
}

function outcome(story) {
  if (story.end === "back" || story.end === "refuted") return "alive";
  if (story.isZone) return "unreachable";
  return story.diedAt ? "dead" : "suspect";
}

/** Summarizes several stories of one zone. */
function summary({ zone, stories }) {
  const of = (status) => stories.filter((story) => outcome(story) === status).length;
  const accusers = new Set(stories.map((story) => story.accuser).filter(Boolean));
  const ends = [
    ["dead", "dead"],
    ["recovered", "alive"],
    ["still suspected", "suspect"],
  ];
  const said = ends.filter(([, status]) => of(status) > 0).map(([word, status]) => `${of(status)} ${word}`);
  const status = of("dead") > 0 ? "dead" : of("suspect") > 0 ? "suspect" : "alive";
  return {
    status,
    who: [counted(stories.length, "member"), " in ", name(zone)],
    what: [`suspected by ${counted(accusers.size, "member")}: ${said.join(", ")}`],
  };
}

function describe(group) {
  const [story] = group.stories;
  if (group.stories.length > 1) return summary(group);
  return { status: outcome(story), who: [story.isZone ? "zone " : "", name(story.name)], what: tell(story) };
}

/** Moves a row's bar to where it lies between then and now. */
function moveBar(bar, group, from, span) {
  const [first] = group.stories;
  const ends = group.stories.map((story) => story.endedAt ?? story.diedAt ?? now_ms());
  const place = (at) => Math.min(100, Math.max(0, ((at - from) / span) * 100));
  const left = place(first.from);
  bar.style.left = `${left}%`;
  bar.style.width = `${place(Math.max(...ends)) - left}%`;
}

function row(group, { status, who, what }) {
  return element(
    "tr",
    { class: status },
    element("td", {}, element("time", {}, time(group.stories[0].from))),
    element("th", { scope: "row" }, mark(status), ...who),
    element("td", {}, ...what),
    element("td", { class: "when" }, element("i", { "aria-hidden": "true" })),
  );
}

export function drawTimeline({ body, axis, none }, suspicions, zoneOf) {
  const groups = suspicions.grouped(zoneOf).slice(0, ROWS_MAX);
  const now = now_ms();
  const oldest = groups.at(-1)?.stories[0].from ?? now;
  const span = SPANS_MS.find((ms) => ms > now - oldest) ?? SPANS_MS.at(-1);
  none.hidden = groups.length > 0;
  body.parentElement.hidden = groups.length === 0;
  axis.textContent = `the last ${duration(span)}`;
  const rows = groups.map((group) => {
    const told = describe(group);
    const words = [...told.who, ...told.what].map((part) => part.textContent ?? part);
    return [JSON.stringify([group.stories[0].id, group.stories[0].from, told.status, words]), () => row(group, told)];
  });
  fill(body, rows);
  groups.forEach((group, i) => moveBar(body.children[i].querySelector("i"), group, now - span, span));
}
