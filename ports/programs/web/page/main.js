// SPDX-License-Identifier: BSD-3-Clause
// Entry point of the web UI. API responses update the data models, which are redrawn at most once per frame.

import { Curves, NODE_PANELS, UPDATE_PANELS } from "./curves.js";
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
import { drawOwners } from "./owners.js";
import { List, poll, read } from "./source.js";
import { drawStores } from "./stores.js";
import { follow } from "./stream.js";
import { Suspicions } from "./suspicions.js";
import { Table } from "./table.js";
import { drawTimeline } from "./timeline.js";
import { latencyRows } from "./times.js";
import { Alarms } from "./alarms.js";

const EVENTS_MAX = 5000;
const NO_FAILOVER = { groups: [], tables: [] };
const VERDICT_PAUSE_MS = 50;
const VERDICT_SIZE_MAX = 2000; // caps the size-dependent polling delay, so that the title stays current

const byDomId = (id) => document.getElementById(id);

const members = new Members();
const suspicions = new Suspicions();
const figures = new Figures();
const events = []; // the latest, oldest first
const list = new List(() => `members/changes?since=${members.revision}`);
const problems = new List(() => "problems", VERDICT_PAUSE_MS, () => Math.min(members.byId.size, VERDICT_SIZE_MAX));
let isFollowing = false;
let verdict = null;
let failover = NO_FAILOVER; // the latest v1/group response

const details = new Details(byDomId("details"));
const open = (member) => details.open(member, events);
const announce = (text) => (byDomId("said").textContent = text);
const map = new MemberMap({ cells: byDomId("cells"), marks: byDomId("marks"), hint: byDomId("hint"), open, announce });
const node = new Node({ self: byDomId("self"), seen: byDomId("seen"), lost: byDomId("lost"), properties: byDomId("node") });
const alarms = new Alarms({ title: byDomId("title"), list: byDomId("alarms"), open });
const curves = [new Curves(byDomId("curves"), NODE_PANELS), new Curves(byDomId("updates"), UPDATE_PANELS)];
const frames = new Frames(drawUrgent, [drawTable, drawLegend, drawIncidents, drawDetails]);
const filters = new Filters(byDomId("filters"), () => {
  map.invalidate();
  frames.requestNow();
});
const legend = new Legend(byDomId("legend"), (status) => filters.toggleStatus(status));
const table = new Table({
  ...{ table: byDomId("members"), summary: byDomId("found"), more: byDomId("more"), open },
  changed: () => frames.requestNow(),
});

function drawUrgent() {
  if (members.byId.size === 0 || node.info === null || verdict === null) return false;
  members.settle();
  const diedAt = (id) => suspicions.incidents.findLast((incident) => incident.id === id)?.diedAt;
  alarms.draw(verdict, (id) => members.byId.get(id), diedAt);
  if (!node.isLost) document.title = byDomId("title").textContent;
  map.draw(members, filters.test());
  return true;
}

function drawTable() {
  filters.setZones(members.zones);
  table.draw(members, filters.test());
}

function drawLegend() {
  legend.draw(members.counts(), filters.status);
}

function drawIncidents() {
  const zoneOf = (id) => members.byId.get(id)?.zone ?? null;
  drawTimeline({ body: byDomId("stories"), axis: byDomId("axis"), none: byDomId("calm") }, suspicions, zoneOf);
}

function drawDetails() {
  const member = members.byId.get(details.shown);
  if (member !== undefined) details.draw(member, events);
}

function handleEvent(event) {
  events.push(event);
  if (events.length > EVENTS_MAX) events.shift();
  suspicions.add(event);
  if (event.type !== "user" && event.type !== "message") problems.refresh();
  if (!members.apply(event)) list.refresh();
  frames.request();
}

function handleInfo(info) {
  // Refreshing only on a change is not enough: starling-web may reply from a cache entry that predates the change.
  problems.refresh();
  node.update(info);
  if (members.byId.size > 0 && !members.agreesWith(info.members)) list.refresh();
  frames.request();
}

async function showGroups(stats) {
  // After a failure, keep the last response, like the rest of the page.
  failover = stats.group.configured > 0 ? await read("group").catch(() => failover) : NO_FAILOVER;
  drawOwners({ section: byDomId("groups"), body: byDomId("owners") }, failover.groups);
  drawStores(byDomId("stores"), stats.state, failover.tables);
}

function handleStats(stats) {
  const detections = suspicions.detections();
  figures.add(stats);
  for (const one of curves) one.draw(figures, detections);
  drawTimes(byDomId("times"), latencyRows(stats, detections));
  drawDrops({ body: byDomId("drops"), none: byDomId("no-drops") }, stats.drops);
  showNeighbors({ section: byDomId("near"), body: byDomId("neighbors") }, stats);
  showGroups(stats);
}

function refit() {
  map.invalidate();
  for (const one of curves) one.fit();
  frames.request();
}

window.addEventListener("resize", refit);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", refit);
poll("info", handleInfo, (error) => node.showDisconnected(error));
poll("stats", handleStats);
problems.run((response) => {
  verdict = response;
  frames.request();
});
list.run((response) => {
  // Subscribe only after the first member list, because replaying old events would delay the first render.
  if (!isFollowing) follow(handleEvent, () => list.refresh());
  isFollowing = true;
  if (!members.replace(response) || !members.catchUp(response, events)) list.refresh();
  frames.request();
});
