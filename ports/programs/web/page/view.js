// SPDX-License-Identifier: BSD-3-Clause
// Keeps the reader's view in the URL's fragment, which needs no support from the server or a reverse proxy.

/**
 * The filters, and the name of the member whose details are open. Each is "" if it is not set.
 * @typedef {{name: string, tag: string, zone: string, status: string, member: string}} View
 */

export const FILTERS = ["name", "tag", "zone", "status"];

/** @returns {View} */
export function readView() {
  const parameters = new URLSearchParams(location.hash.slice(1));
  return Object.fromEntries([...FILTERS, "member"].map((field) => [field, parameters.get(field) ?? ""]));
}

/**
 * Opening or closing a member adds an entry to the history. Editing a filter does not, or each keystroke would.
 * @param {Partial<View>} changes
 */
export function writeView(changes) {
  const url = new URL(location.href);
  url.hash = new URLSearchParams(Object.entries({ ...readView(), ...changes }).filter(([, value]) => value !== ""));
  if ("member" in changes) history.pushState(null, "", url);
  else history.replaceState(null, "", url);
}
