// SPDX-License-Identifier: BSD-3-Clause
// The members as the node sees them: a list from time to time, and events in between.

import { drawnStatus } from "./status.js";

const RANK = { alive: 0, suspect: 1, dead: 2, left: 3, removed: 4 };
const CHANGES = new Set(["alive", "updated", "suspect", "dead", "left"]);
const ENDS = new Set(["removed", "forgotten"]);
// A member's incarnation does not show what these events changed.
const NEEDS_LIST = new Set([
  ...["zone-unreachable", "zone-reachable", "revoked", "allowed", "service", "traffic"],
  ...["plane-down", "plane-up", "path-down", "path-up"],
]);

// These statuses say why a live member gets no traffic. A member's own events do not know of them.
const REASONS = new Set(["unreachable", "pending", "maintenance", "draining"]);

// The node counts these, but no member of a list has such a status.
const UNLISTED = new Set(["up", "removed"]);

const isLive = (status) => status !== "dead" && status !== "left";

const ORDER = new Intl.Collator("en", { numeric: true });
const byName = (a, b) => ORDER.compare(a.name, b.name);

/** Greater than 0 if the event is newer. A member's greater state wins, as in the nodes (lib/starling/word.h). */
function compare(event, member) {
  return (
    event.generation - member.generation ||
    event.refutations - member.refutations ||
    RANK[event.status] - (RANK[member.status] ?? 0)
  );
}

export class Members {
  byId = new Map();
  sorted = []; // by zone, then name
  zones = []; // {name, members}
  changed = new Set(); // members to draw again; the map clears it
  version = 0; // grows when a member comes or goes
  #isSettled = true;

  /** Takes a whole list. */
  replace(list) {
    if (list.length === this.byId.size && list.every((member) => this.#isPlaced(member))) {
      for (const member of list) this.#update(this.byId.get(member.id), member);
    } else {
      this.byId = new Map(list.map((member) => [member.id, member]));
      this.#isSettled = false;
    }
  }

  /**
   * Events may overtake a list, so those that the list does not include are applied again after it. {life, sequence}:
   * the list's last event. events: the latest, oldest first. Returns false if a newer list is needed.
   */
  catchUp({ life, sequence }, events) {
    const later = events.filter((event) => event.life === life && event.sequence > sequence);
    const hasGap = later.length > 0 && later.at(-1).sequence - sequence > later.length;
    return later.map((event) => this.apply(event)).every(Boolean) && !hasGap;
  }

  /** Returns false if only a new list can show what has changed. */
  apply(event) {
    const member = this.byId.get(event.id);
    if (NEEDS_LIST.has(event.type)) return false;
    if (ENDS.has(event.type)) {
      if (member !== undefined && compare(event, member) >= 0) {
        this.byId.delete(member.id);
        this.#isSettled = false;
      }
    } else if (CHANGES.has(event.type)) {
      if (member === undefined) return false;
      if (compare(event, member) <= 0) return true;
      const returns = isLive(event.status) && !isLive(member.status);
      this.#take(member, event);
      return !returns; // it may be draining or in maintenance
    }
    return true;
  }

  /**
   * Some changes have no event, such as the arrival of a pending member's tags, but the node's counts by status show them.
   * Suspect members count as alive, because suspicions come and go faster than counts.
   */
  agreesWith(counts) {
    const surplus = new Map();
    const add = (status, count) => {
      const key = status === "suspect" ? "alive" : status;
      surplus.set(key, (surplus.get(key) ?? 0) + count);
    };
    for (const member of this.byId.values()) add(member.status, 1);
    for (const [status, count] of Object.entries(counts)) if (!UNLISTED.has(status)) add(status, -count);
    return [...surplus.values()].every((count) => count === 0);
  }

  /** Puts members in order after some came or went; once a frame, because it takes milliseconds. */
  settle() {
    if (this.#isSettled) return;
    this.#isSettled = true;
    const zones = new Map();
    for (const member of this.byId.values()) {
      if (!zones.has(member.zone)) zones.set(member.zone, []);
      zones.get(member.zone).push(member);
    }
    this.zones = [...zones].map(([name, members]) => ({ name, members: members.sort(byName) })).sort(byName);
    this.sorted = this.zones.flatMap((zone) => zone.members);
    this.sorted.forEach((member, place) => (member.place = place));
    // Keeping the map sorted makes the next sort quick.
    this.byId = new Map(this.sorted.map((member) => [member.id, member]));
    this.version++;
  }

  counts() {
    const counts = {};
    for (const member of this.sorted) {
      const status = drawnStatus(member);
      counts[status] = (counts[status] ?? 0) + 1;
    }
    return counts;
  }

  #isPlaced(member) {
    const known = this.byId.get(member.id);
    return known !== undefined && known.name === member.name && known.zone === member.zone;
  }

  #take(member, event) {
    const { generation, refutations, incarnation, status, accuser, accuser_name } = event;
    const isKept = member.status === "revoked" || (isLive(status) && REASONS.has(member.status));
    this.#update(member, {
      ...{ generation, refutations, incarnation, accuser, accuser_name },
      status: isKept ? member.status : status,
      address: event.endpoint ?? member.address,
    });
  }

  #update(member, news) {
    const before = drawnStatus(member);
    Object.assign(member, news);
    if (drawnStatus(member) !== before) this.changed.add(member);
  }
}
