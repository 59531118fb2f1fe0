// SPDX-License-Identifier: BSD-3-Clause
// The node that is asked: its identity, and whether it answers.

import { now_ms } from "./source.js";
import { duration, element, name, time, visible } from "./text.js";

export class Node {
  info = null; // the latest answer to `starling info`

  constructor({ self, seen, lost, facts }) {
    Object.assign(this, { self, seen, lost, facts });
  }

  get isLost() {
    return !this.lost.hidden;
  }

  take(info) {
    this.info = info;
    this.lost.hidden = true;
    this.seen.textContent = time(now_ms());
    this.self.replaceChildren("cluster ", name(info.cluster), " as seen by ", name(info.name));
    const said = {
      "View hash": info.view_hash,
      Security: info.security,
      Port: `${info.port}, link ${info.link}`,
      ...(info.port_b && { "Port b": `${info.port_b}, link ${info.link_b}` }),
      Profile: info.profile,
      Uptime: duration(info.uptime_ns / 1e6),
      Version: info.version,
    };
    const pair = ([term, value]) => element("div", {}, element("dt", {}, term), element("dd", {}, visible(value)));
    this.facts.replaceChildren(...Object.entries(said).map(pair));
  }

  /** Keeps the old data on the page, and shows its time. */
  lose(error) {
    const why = error.isFromNode ? visible(error.message) : "starling-web is not responding";
    const old = this.info === null ? "" : ` Showing data from ${this.seen.textContent}.`;
    const text = `Disconnected: ${why}.${old} Retrying.`;
    // Screen readers say it again whenever it is set.
    if (this.lost.textContent !== text || this.lost.hidden) this.lost.textContent = text;
    this.lost.hidden = false;
    document.title = `Disconnected: ${why}`;
  }
}
