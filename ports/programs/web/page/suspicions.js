// SPDX-License-Identifier: BSD-3-Clause
// Groups events into incidents, each of which tracks one suspicion from the accusation to its outcome.

const INCIDENTS_MAX = 20_000;
// More than UNGROUPED_MAX incidents in one zone, each within this time of the last, are shown as one row.
const GROUP_WINDOW_MS = 3000;
const UNGROUPED_MAX = 3;
const NEIGHBOR_EVENT = /^neighbor-(down|up)$/;

export class Suspicions {
  incidents = []; // oldest first
  open = new Map(); // unresolved incidents by member or zone ID

  /** Processes one event, in the format of `starling events --json`. */
  add(event) {
    const at = event.time_ns / 1e6;
    const neighborMatch = NEIGHBOR_EVENT.exec(event.type);
    if (neighborMatch) this.#neighbor({ ...event, id: `near ${event.id}` }, at, neighborMatch[1]);
    const incident = this.open.get(event.id);
    if (event.type === "zone-unreachable") this.#openIncident(event, at, { isZone: true });
    else if (event.type === "zone-reachable") this.#closeIncident(event, incident, at, "back");
    else if (event.type === "suspect") this.#openIncident(event, at, { accuser: event.accuser_name ?? event.accuser });
    else if (event.type === "self-suspected") this.#refute(event, at);
    else if (event.type === "dead") this.#recordDeath(event, incident, at);
    else if (event.type === "alive" && incident !== undefined) this.#closeIncident(event, incident, at, "back");
    else if (event.type === "left" || event.type === "removed" || event.type === "reaped") {
      this.#closeIncident(event, incident, at, event.type);
    }
  }

  /** Returns the suspect-to-dead times in ms. */
  detections() {
    return this.incidents.filter((s) => s.diedAt && s.accuser).map((s) => s.diedAt - s.from);
  }

  /** Returns {zone, incidents} groups, newest first. Simultaneous incidents in one zone share a group. */
  grouped(zoneOf) {
    const groups = [];
    const latest = new Map(); // by zone
    for (const incident of this.incidents) {
      const zone = incident.isZone ? null : zoneOf(incident.id);
      let group = zone === null ? undefined : latest.get(zone);
      if (group === undefined || incident.from - group.until > GROUP_WINDOW_MS) {
        group = { zone, incidents: [] };
        groups.push(group);
        latest.set(zone, group);
      }
      group.incidents.push(incident);
      group.until = incident.from;
    }
    return groups
      .flatMap((g) => (g.incidents.length > UNGROUPED_MAX ? [g] : g.incidents.map((incident) => ({ ...g, incidents: [incident] }))))
      .sort((a, b) => b.incidents[0].from - a.incidents[0].from);
  }

  #openIncident(event, from, more) {
    const incident = { id: event.id, name: event.name, from, ...more };
    this.open.set(event.id, incident);
    this.incidents.push(incident);
    if (this.incidents.length > INCIDENTS_MAX) this.incidents.shift();
  }

  /* Fast probing is local to this node, so it is tracked separately from the cluster's suspicions. */
  #neighbor(event, at, state) {
    const incident = this.open.get(event.id);
    if (state === "down") this.#openIncident(event, at, { isFastProbe: true });
    else if (state === "up") this.#closeIncident(event, incident, at, "back");
  }

  /** Records a suspicion of this node, which it has already refuted. */
  #refute(event, at) {
    const stall_ms = (event.stall_ns ?? 0) / 1e6;
    this.#openIncident(event, at - stall_ms, { stall_ms, wasDead: event.previous_status === "dead" });
    this.#closeIncident(event, this.open.get(event.id), at, "refuted");
  }

  #recordDeath(event, incident, at) {
    if (incident === undefined || incident.diedAt) this.#openIncident(event, at, {});
    Object.assign(this.open.get(event.id), { diedAt: at, declaredBy: event.accuser_name ?? event.accuser });
  }

  #closeIncident(event, incident, endedAt, end) {
    if (incident !== undefined) Object.assign(incident, { endedAt, end });
    this.open.delete(event.id);
  }
}
