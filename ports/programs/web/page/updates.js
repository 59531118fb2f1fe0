// SPDX-License-Identifier: BSD-3-Clause
// Keeps the state current. Each response to v1/info shows that the node is there, and triggers the other requests.

import { namesPath } from "./selection.js";
import { List, poll } from "./source.js";
import { follow } from "./stream.js";

/** @typedef {import("./state.js").State} State */

const VERDICT_PAUSE_MS = 50;
const SCAN_SIZE_MAX = 2000; // caps the pause after a request that scans the members, so that its result stays current

/**
 * Returns true unless the statistics show that the node does not use a feature.
 * @param {State} state
 * @param {(stats: object) => number} countOf
 */
const mayUse = ({ last }, countOf) => last.stats === undefined || countOf(last.stats) > 0;

/**
 * Keeps the set of the previous response if it is equal, because a new set redraws the whole map.
 * @param {State} state
 * @param {string[]} list
 * @returns {Set<string>}
 */
function toNames(state, list) {
  const [names, previous] = [new Set(list), state.last.names?.names];
  return previous?.size === names.size && previous.isSubsetOf(names) ? previous : names;
}

/**
 * Creates the requests. A path of null means that the page does not need the resource now.
 * @param {State} state
 * @returns {Record<string, List>}
 */
function createLists(state) {
  const scanSize = () => Math.min(state.members.byId.size, SCAN_SIZE_MAX);
  const optional = (path, countOf) => new List(() => (mayUse(state, countOf) ? path : null), () => 0);
  return {
    members: new List(() => `members/changes?since=${state.members.revision}`),
    problems: new List(() => "problems", scanSize, VERDICT_PAUSE_MS),
    names: new List(() => namesPath(state.view), scanSize),
    kv: new List(() => (state.view.member === "" ? null : "kv"), ({ items }) => items.length),
    group: optional("group", ({ group }) => group.configured),
    neighbors: optional("neighbors", ({ neighbors }) => neighbors.up + neighbors.degraded + neighbors.down),
  };
}

/**
 * @param {State} state
 * @param {import("./frames.js").Frames} frames
 * @returns {{followView: () => void}} Call followView() after state.view has changed.
 */
export function keepUpdated(state, frames) {
  const lists = createLists(state);
  const receive = (resource, response) => (state.receive(resource, response), frames.request());
  const fail = (resource) => (state.fail(resource), frames.request());
  const lose = (reason) => (state.lose(reason), frames.drawNow());

  function handleEvent(event) {
    if (event.type !== "user" && event.type !== "message") lists.problems.refresh();
    if (!state.addEvent(event)) lists.members.refresh();
    frames.request();
  }

  function handleInfo(info) {
    // Events are not enough: some changes have none, and starling-web may reply from a cache that predates one.
    for (const list of Object.values(lists)) list.refresh();
    receive("info", info);
  }

  function handleMembers(response) {
    if (response.refusal !== undefined) return fail("members");
    // Subscribe only after the first member list, because replaying old events would delay the first render.
    if (state.last.members === undefined) follow(handleEvent, () => lists.members.refresh());
    const isApplied = state.members.replace(response);
    if (!isApplied || !state.members.catchUp(response, state.events)) lists.members.refresh();
    if (isApplied) receive("members", { revision: response.revision });
  }

  poll("info", handleInfo, lose, () => lose("starling-web or its daemon is not responding"));
  poll("stats", (stats) => receive("stats", stats), () => fail("stats"));
  lists.members.run(handleMembers, () => fail("members"));
  lists.names.run(
    (response, path) => receive("names", { path, names: toNames(state, response.names ?? []), note: response.refusal }),
    () => fail("names"),
  );
  for (const resource of ["problems", "kv", "group", "neighbors"]) {
    lists[resource].run((response) => receive(resource, response), () => fail(resource));
  }
  return { followView: () => (lists.names.refresh(), lists.kv.refresh()) };
}
