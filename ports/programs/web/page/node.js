// SPDX-License-Identifier: BSD-3-Clause
// Shows the local node's identity and the connection status.

import { patch } from "./patch.js";
import { duration, element, name, time, visible, withCode } from "./text.js";

export function drawNode({ self, seen, properties }, state) {
  const { info } = state.last;
  if (info === undefined) return;
  const port = (device, link) => (state.lost === null ? `${device}, link ${link}` : device);
  const values = {
    "View hash": info.view_hash,
    Security: info.security,
    Port: port(info.port, info.link),
    ...(info.port_b && { "Port b": port(info.port_b, info.link_b) }),
    Profile: info.profile,
    Uptime: state.lost === null ? duration(info.uptime_ns / 1e6) : "unknown",
    Version: info.version,
  };
  const pair = ([term, value]) => element("div", {}, element("dt", {}, term), element("dd", {}, visible(value)));
  patch(seen, time(state.seen_ms));
  patch(self, "cluster ", name(info.cluster), " as seen by ", name(info.name));
  patch(properties, ...Object.entries(values).map(pair));
}

/** Shows the connection error and the age of the remaining data. A dialog covers the page, so it has its own notice. */
export function drawNotice(notices, { lost, seen_ms }) {
  const old = seen_ms === null ? "" : ` Showing data from ${time(seen_ms)}.`;
  document.body.classList.toggle("disconnected", lost !== null);
  for (const notice of notices) {
    notice.hidden = lost === null;
    patch(notice, ...(lost === null ? [] : withCode(`Disconnected: ${lost}.${old} Retrying.`)));
  }
}
