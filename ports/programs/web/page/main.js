// SPDX-License-Identifier: BSD-3-Clause
// Entry point of the web UI. Responses, events, and the URL update one state, from which every part is then drawn.

import { drawAlarms } from "./alarms.js";
import { Curves, NODE_PANELS, UPDATE_PANELS } from "./curves.js";
import { Details } from "./details.js";
import { Filters } from "./filters.js";
import { Frames } from "./frames.js";
import { Groups } from "./groups.js";
import { drawLegend } from "./legend.js";
import { MemberMap } from "./map.js";
import { drawNeighbors } from "./neighbors.js";
import { drawNode, drawNotice } from "./node.js";
import { drawDrops, drawTimes } from "./numbers.js";
import { patch } from "./patch.js";
import { State } from "./state.js";
import { drawMemberKeys } from "./stores.js";
import { Table } from "./table.js";
import { drawTimeline } from "./timeline.js";
import { latencyRows } from "./times.js";
import { keepUpdated } from "./updates.js";
import { readView, writeView } from "./view.js";

const byDomId = (id) => document.getElementById(id);

const state = new State(readView());
const frames = new Frames(drawUrgent, [drawMembers, drawGroups, drawIncidents, drawStatistics]);
const changed = () => frames.drawNow();
const open = (member) => navigate({ member });
const announce = (text) => patch(byDomId("said"), text);

const details = new Details(byDomId("details"), state, () => open(""));
const map = new MemberMap({ cells: byDomId("cells"), marks: byDomId("marks"), hint: byDomId("hint"), state, open, announce });
const curves = [new Curves(byDomId("curves"), NODE_PANELS), new Curves(byDomId("updates"), UPDATE_PANELS)];
const filters = new Filters({ form: byDomId("filters"), bar: byDomId("applied"), navigate });
const groups = new Groups({ section: byDomId("groups"), summary: byDomId("troubled"), more: byDomId("all-groups"), changed });
const table = new Table({ table: byDomId("members"), summary: byDomId("found"), more: byDomId("more"), changed });

function drawUrgent() {
  state.members.settle();
  document.querySelector("main").classList.toggle("empty", state.members.sorted.length === 0);
  drawNotice(document.querySelectorAll(".lost"), state);
  drawAlarms({ title: byDomId("title"), list: byDomId("alarms") }, state);
  document.title = state.lost === null ? byDomId("title").textContent : `Disconnected: ${state.lost.replaceAll("`", "")}`;
  map.draw();
}

function drawMembers() {
  drawLegend(byDomId("legend"), state);
  filters.draw(state);
  table.draw(state);
  details.draw();
}

function drawGroups() {
  groups.draw(state);
}

function drawIncidents() {
  drawTimeline({ body: byDomId("stories"), axis: byDomId("axis"), none: byDomId("calm") }, state);
}

function drawStatistics() {
  drawNode({ self: byDomId("self"), seen: byDomId("seen"), properties: byDomId("node") }, state);
  drawNeighbors({ section: byDomId("near"), body: byDomId("neighbors") }, state);
  const { stats } = state.last;
  if (stats === undefined) return;
  const detections = state.suspicions.detections();
  for (const one of curves) one.draw(state.figures, detections);
  drawTimes(byDomId("times"), latencyRows(stats, detections));
  drawDrops({ body: byDomId("drops"), none: byDomId("no-drops") }, stats.drops, state.lost === null);
  drawMemberKeys(byDomId("stores"), stats.state);
}

function navigate(changes) {
  writeView(changes);
  followUrl();
}

function followUrl() {
  state.view = readView();
  updates.followView();
  frames.drawNow();
}

function refit() {
  map.invalidate();
  for (const one of curves) one.fit();
  frames.request();
}

const updates = keepUpdated(state, frames);
document.addEventListener("click", ({ target }) => {
  const { member, status } = target.closest("button")?.dataset ?? {};
  if (member !== undefined) open(member);
  if (status !== undefined) navigate({ status: status === state.view.status ? "" : status });
});
window.addEventListener("popstate", followUrl);
window.addEventListener("resize", refit);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", refit);
frames.drawNow();
