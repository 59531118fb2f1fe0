// SPDX-License-Identifier: BSD-3-Clause
// Decides which members the filters select. The node matches names and tags, so that the result is that of the CLI.
// Only the node can tell who has the owner tag, or a tag that did not fit in the member list.

/** @typedef {import("./state.js").State} State */

/**
 * Returns the resource that lists the members with this name and tag, or null if neither filter is set.
 * @param {import("./view.js").View} view
 * @returns {string | null}
 */
export function namesPath(view) {
  const [name, tag] = [view.name.trim(), view.tag.trim()];
  return name === "" && tag === "" ? null : `members/names?${new URLSearchParams({ name, tag })}`;
}

/**
 * `key` changes whenever the result can, except through a member's own status. `note` says why there is no result.
 * @param {State} state
 * @returns {{isShown: (member: object) => boolean, key: unknown[], note: string | undefined}}
 */
export function selectionOf(state) {
  const { zone, status } = state.view;
  const path = namesPath(state.view);
  const answer = state.last.names?.path === path ? state.last.names : { note: "waiting for the node…" };
  const isShown = (member) =>
    (status === "" || state.statusOf(member).status === status) &&
    (zone === "" || member.zone === zone) &&
    (path === null || answer.names?.has(member.name) === true);
  return { isShown, key: [zone, status, path, answer.names], note: path === null ? undefined : answer.note };
}
