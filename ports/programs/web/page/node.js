// SPDX-License-Identifier: BSD-3-Clause
// Shows the local node's identity and the connection status.

import { now_ms } from "./source.js";
import { duration, element, name, time, visible } from "./text.js";

export class Node {
  info = null; // the latest v1/info response

  constructor({ self, seen, lost, properties }) {
    Object.assign(this, { self, seen, lost, properties });
  }

  get isLost() {
    return !this.lost.hidden;
  }

  update(info) {
    this.info = info;
    this.lost.hidden = true;
    document.body.classList.remove("disconnected");
    this.seen.textContent = time(now_ms());
    this.self.replaceChildren("cluster ", name(info.cluster), " as seen by ", name(info.name));
    const values = {
      "View hash": info.view_hash,
      Security: info.security,
      Port: `${info.port}, link ${info.link}`,
      ...(info.port_b && { "Port b": `${info.port_b}, link ${info.link_b}` }),
      Profile: info.profile,
      Uptime: duration(info.uptime_ns / 1e6),
      Version: info.version,
    };
    const pair = ([term, value]) => element("div", {}, element("dt", {}, term), element("dd", {}, visible(value)));
    this.properties.replaceChildren(...Object.entries(values).map(pair));
  }

  /** Shows the connection error and the time of the stale data that remains on the page. */
  showDisconnected(error) {
    const reason = error.isFromNode ? visible(error.message) : "starling-web is not responding";
    const old = this.info === null ? "" : ` Showing data from ${this.seen.textContent}.`;
    const text = `Disconnected: ${reason}.${old} Retrying.`;
    // Avoid redundant updates, which screen readers would announce again.
    if (this.lost.textContent !== text || this.lost.hidden) this.lost.textContent = text;
    this.lost.hidden = false;
    document.body.classList.add("disconnected");
    document.title = `Disconnected: ${reason}`;
  }
}
