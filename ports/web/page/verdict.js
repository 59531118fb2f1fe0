// SPDX-License-Identifier: BSD-3-Clause
// What is wrong now, and what to do: one sentence, and a list. Texts are lists of strings, names as {name} and
// commands as {code}, so that no name is taken for words of the page.

import { drawnStatus } from "./status.js";
import { count, counted, listed } from "./text.js";

const NAMED_MAX = 3;
const ZONE = "zone-unreachable";
const ALONE = "alone";
const ONE = "Look at the machine. If it will not come back: ";
const NO_TRAFFIC = ["gets no traffic", "get no traffic"];
const NO_PATH = ["cannot be reached from here", "cannot be reached from here"];
const MANY = "Look at the machines. If they will not come back: ";

/** "n4, n5 and n6". */
const joined = (members) => listed(members.map(({ name }) => ({ name })));

/** "n4 and n5 are dead", or "412 members are dead". */
function sentence(members, one, many) {
  if (members.length > NAMED_MAX) return [`${count(members.length)} members ${many}`];
  return [...joined(members), ` ${members.length === 1 ? one : many}`];
}

function advice(dead, story) {
  if (dead.length > NAMED_MAX) {
    return ["Many failures at once usually have one cause. Look at what they share: power, a switch, a link."];
  }
  const names = dead.map((member) => member.name);
  const isPlain = names.every((name) => /^\w[\w.-]*$/.test(name));
  const why = dead.length === 1 && story?.accuser ? ["It did not answer ", { name: story.accuser }, ". "] : [];
  const command = { code: `starling remove ${isPlain ? names.join(" ") : "NAME"}` };
  return [...why, dead.length === 1 ? ONE : MANY, command];
}

function byZone(members) {
  const zones = new Map();
  for (const member of members) {
    if (!zones.has(member.zone)) zones.set(member.zone, []);
    zones.get(member.zone).push(member);
  }
  return [...zones];
}

/** A line for each zone with dead members. */
function deaths(dead, storyOf) {
  return byZone(dead).map(([zone, members]) => {
    const story = storyOf(members[0]);
    const isOne = members.length === 1;
    const who = members.length > NAMED_MAX ? [counted(members.length, "member")] : joined(members);
    return {
      status: "dead",
      text: [
        "Dead: ",
        ...who,
        " in zone ",
        { name: zone },
        isOne && members[0].address ? `, ${members[0].address}` : "",
      ],
      advice: advice(members, story),
      since: story?.diedAt ?? null,
      member: isOne ? members[0] : null,
    };
  });
}

/** Unreachable members in zones where other members answer this node. */
function withoutPath(lost) {
  if (lost.length === 0) return [];
  const advice = ["Compare routes and firewalls between them and this machine: ", { code: "starling doctor" }];
  return [{ status: "unreachable", text: [...sentence(lost, ...NO_PATH)], advice, since: null, member: null }];
}

/** A line for each plane in which live members are silent, unless the node reports the whole plane. */
function silentPaths(members, info) {
  if (info.troubles.some(({ kind }) => kind === "plane-down")) return [];
  return ["a", "b"].flatMap((plane) => {
    const isDown = (path) => path.plane === plane && path.state === "down";
    const silent = members.filter((member) => member.status === "alive" && member.paths?.some(isDown));
    if (silent.length === 0) return [];
    const text = [...sentence(silent, "does not answer", "do not answer"), ` in plane ${plane}`];
    const advice = ["Look at cables, switch ports and addresses in that plane: ", { code: "starling members --paths" }];
    return [{ status: "trouble", text, advice, since: null, member: silent.length === 1 ? silent[0] : null }];
  });
}

const sentenceCase = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** A trouble that the node itself reports. */
function reported({ kind, text, advice, since_ns }) {
  return {
    status: kind === ZONE ? "unreachable" : "trouble",
    text: [sentenceCase(text)],
    advice: [sentenceCase(advice)],
    since: since_ns / 1e6,
  };
}

/** An isolated node's view of the others is outdated, so its own trouble comes first. */
const isAlone = (info) => info.troubles.some((trouble) => trouble.kind === ALONE);

function headline(groups, cut, info, up) {
  const { dead, suspect, idle, lost } = groups;
  if (isAlone(info)) return [{ name: info.name }, " is cut off: no other member answers it."];
  const parts = [];
  const say = (words) => parts.push(parts.length > 0 ? " " : "", ...words, ".");
  for (const zone of cut) say(["Zone ", { name: zone }, " cannot be reached"]);
  if (dead.length > 0) say(sentence(dead, "is dead", "are dead"));
  if (lost.length > 0) say(sentence(lost, ...NO_PATH));
  if (suspect.length > 0 && parts.length === 0) say(sentence(suspect, "does not answer", "do not answer"));
  if (parts.length > 0) return parts;
  if (info.troubles.length > 0) return [{ name: info.name }, ` has ${counted(info.troubles.length, "trouble")}.`];
  if (idle.length > 0) {
    return [`${count(up)} of ${count(up + idle.length)} members are up: `, ...sentence(idle, ...NO_TRAFFIC), "."];
  }
  return [up === 1 ? "The only member is alive." : `All ${count(up)} members are alive.`];
}

/**
 * members: a list; info: the answer to `starling info`; storyOf(member): its last suspicion, if there was one.
 * Returns {level, title, items}: items are {status, text, advice, since, member}.
 */
export function judge(members, info, storyOf) {
  const groups = { dead: [], suspect: [], unreachable: [], idle: [], lost: [] };
  const open = new Set(); // zones of which somebody answers
  let up = 0;
  for (const member of members) {
    if (member.status === "alive" || member.status === "suspect") open.add(member.zone);
    if (member.status === "alive") up++;
    else groups[drawnStatus(member)]?.push(member);
  }
  const cut = [...new Set(groups.unreachable.map((member) => member.zone))].filter((zone) => !open.has(zone));
  groups.lost = groups.unreachable.filter((member) => open.has(member.zone));
  const reports = (isMeant) => info.troubles.filter(isMeant).map(reported);
  const items = [
    ...reports(({ kind }) => kind === ALONE),
    ...reports(({ kind }) => kind === ZONE),
    ...deaths(groups.dead, storyOf),
    ...withoutPath(groups.lost),
    ...silentPaths(members, info),
    ...reports(({ kind }) => kind !== ALONE && kind !== ZONE),
  ];
  const isBad = groups.dead.length > 0 || cut.length > 0 || isAlone(info);
  const level = isBad ? "bad" : items.length > 0 || groups.suspect.length > 0 ? "warn" : "good";
  return { level, title: headline(groups, cut, info, up), items };
}
