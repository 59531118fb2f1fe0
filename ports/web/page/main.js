// SPDX-License-Identifier: BSD-3-Clause
// The page: the node's answers go into a few stores, and changes are drawn once per frame.

import { Curves } from "./curves.js";
import { Details } from "./details.js";
import { Figures } from "./figures.js";
import { Filters } from "./filters.js";
import { Frames } from "./frames.js";
import { Legend } from "./legend.js";
import { MemberMap } from "./map.js";
import { Members } from "./members.js";
import { showNeighbors } from "./neighbors.js";
import { Node } from "./node.js";
import { drawDrops, drawTimes } from "./numbers.js";
import { showOwners } from "./owners.js";
import { List, repeat } from "./source.js";
import { follow } from "./stream.js";
import { Suspicions } from "./suspicions.js";
import { Table } from "./table.js";
import { drawTimeline } from "./timeline.js";
import { timesTaken } from "./times.js";
import { Alarms } from "./alarms.js";

const EVENTS_MAX = 5000;
const VERDICT_PAUSE_MS = 50;
const VERDICT_SIZE_MAX = 2000; // more members do not lengthen the pause, so that the title stays current

const at = (id) => document.getElementById(id);

const members = new Members();
const suspicions = new Suspicions();
const figures = new Figures();
const events = []; // the latest, oldest first
const list = new List(() => `members/changes?since=${members.revision}`);
const problems = new List(() => "problems", VERDICT_PAUSE_MS, () => Math.min(members.byId.size, VERDICT_SIZE_MAX));
let isFollowing = false;
let verdict = null;
let judged = ""; // the counts and alarms for which a verdict was last wanted

const details = new Details(at("details"));
const open = (member) => details.open(member, events);
const say = (text) => (at("said").textContent = text);
const map = new MemberMap({ cells: at("cells"), marks: at("marks"), hint: at("hint"), open, say });
const node = new Node({ self: at("self"), seen: at("seen"), lost: at("lost"), facts: at("node") });
const alarms = new Alarms({ title: at("title"), list: at("alarms"), open });
const curves = new Curves(at("curves"));
const frames = new Frames(drawWatched, [drawTable, drawLegend, drawStories, drawDetails]);
const filters = new Filters(at("filters"), () => {
  map.invalidate();
  frames.askNow();
});
const legend = new Legend(at("legend"), (status) => filters.toggleStatus(status));
const table = new Table({
  ...{ table: at("members"), summary: at("found"), more: at("more"), open },
  changed: () => frames.askNow(),
});

function drawWatched() {
  if (members.byId.size === 0 || node.info === null || verdict === null) return false;
  members.settle();
  const diedAt = (id) => suspicions.stories.findLast((story) => story.id === id)?.diedAt;
  alarms.draw(verdict, (id) => members.byId.get(id), diedAt);
  if (!node.isLost) document.title = at("title").textContent;
  map.draw(members, filters.test());
  return true;
}

function drawTable() {
  filters.offer(members.zones);
  table.draw(members, filters.test());
}

function drawLegend() {
  legend.draw(members.counts(), filters.status);
}

function drawStories() {
  const zoneOf = (id) => members.byId.get(id)?.zone ?? null;
  drawTimeline({ body: at("stories"), axis: at("axis"), none: at("calm") }, suspicions, zoneOf);
}

function drawDetails() {
  const member = members.byId.get(details.shown);
  if (member !== undefined) details.draw(member, events);
}

function takeEvent(event) {
  events.push(event);
  if (events.length > EVENTS_MAX) events.shift();
  suspicions.add(event);
  if (event.type !== "user" && event.type !== "message") problems.want();
  if (!members.apply(event)) list.want();
  frames.ask();
}

function takeInfo(info) {
  const now = JSON.stringify([info.members, info.alarms]);
  if (now !== judged) problems.want();
  judged = now;
  node.take(info);
  if (members.byId.size > 0 && !members.agreesWith(info.members)) list.want();
  frames.ask();
}

function takeStats(stats) {
  const detections = suspicions.detections();
  figures.add(stats);
  curves.draw(figures, detections);
  drawTimes(at("times"), timesTaken(stats, detections));
  drawDrops({ body: at("drops"), none: at("no-drops") }, stats.drops);
  showNeighbors({ section: at("near"), body: at("neighbors") }, stats);
  showOwners({ section: at("groups"), body: at("owners") }, stats);
}

function refit() {
  map.invalidate();
  curves.fit();
  frames.ask();
}

window.addEventListener("resize", refit);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", refit);
repeat("info", takeInfo, (error) => node.lose(error));
repeat("stats", takeStats);
problems.run((answer) => {
  verdict = answer;
  frames.ask();
});
list.run((answer) => {
  // Events begin after the first list, because thousands of old ones would delay the first picture.
  if (!isFollowing) follow(takeEvent, () => list.want());
  isFollowing = true;
  if (!members.replace(answer) || !members.catchUp(answer, events)) list.want();
  frames.ask();
});
