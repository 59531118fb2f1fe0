// SPDX-License-Identifier: BSD-3-Clause
// The members as the node sees them: the changed slices from time to time, and events in between.

import { drawnStatus } from "./status.js";

const RANK = { alive: 0, suspect: 1, dead: 2, left: 3, removed: 4 };
const CHANGES = new Set(["alive", "updated", "suspect", "dead", "left"]);
const ENDS = new Set(["removed", "reaped"]);
// A member's incarnation does not show what these events changed.
const NEEDS_LIST = new Set([
  ...["zone-unreachable", "zone-reachable", "revoked", "unrevoked", "drain-changed", "up-set-changed"],
  ...["plane-down", "plane-up", "path-down", "path-up"],
]);

// These statuses say why a live member gets no traffic. A member's own events do not know of them.
const REASONS = new Set(["unreachable", "pending", "maintenance", "draining", "expired", "unhealthy"]);

// The node counts these, but no member of a list has such a status.
const UNLISTED = new Set(["up", "removed"]);

const isLive = (status) => status !== "dead" && status !== "left";

// Numbers in names sort by their value. Intl.Collator can do that, but takes seconds for a large cluster.
const padded = (digits) => digits.padStart(12, "0");
const keyOf = (named) => (named.key ??= named.name.toLowerCase().replace(/\d+/g, padded));
export const byName = (a, b) => (keyOf(a) < keyOf(b) ? -1 : +(a.key > b.key));

// The first 10 bits of the id (lib/api/slices.h).
const sliceOf = (id) => parseInt(id.slice(0, 3), 16) >> 2;

const RARE = "accuser accuser_name service address4 address6 paths tags_truncated refused_records";
const NOT_IN_ROW = Object.fromEntries(RARE.split(" ").map((field) => [field, null]));

/** Returns the member that a row stands for (ports/control/PROTOCOL.md). */
function fromRow(row) {
  const [id, name, zone, address, generation, refutations, version, ...tags] = row.split("\n");
  const tags_text = tags.join("\n");
  return { id, name, zone, address, generation: +generation, refutations: +refutations, version, tags_text, status: "alive" };
}

/** Greater than 0 if the event is newer. A member's greater state wins, as in the nodes (lib/api/word.h). */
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
  unwell = new Set(); // members whose status is not "alive"
  changed = new Set(); // members to draw again; the map clears it
  version = 0; // grows when a member comes or goes
  revision = 0; // of the last list; 0: a whole list is needed
  #instance_id = null;
  #slices = []; // the ids in each
  #isSettled = true;

  /** Takes an answer of v1/members/changes. Returns false if that does not continue the last one. */
  replace({ instance_id, since, revision, slices, members }) {
    if (instance_id !== this.#instance_id) this.revision = 0;
    if (since > this.revision) return false;
    [this.#instance_id, this.revision] = [instance_id, revision];
    const gone = new Set(slices.flatMap((slice) => (this.#slices[slice] ??= []).splice(0)));
    for (const item of members) {
      const member = item.row === undefined ? item : fromRow(item.row);
      this.#slices[sliceOf(member.id)].push(member.id);
      gone.delete(member.id);
      this.#put(member);
    }
    for (const id of gone) this.#drop(id);
    return true;
  }

  /**
   * Events may overtake a list, so those that the list does not include are applied again after it. {instance_id, sequence}:
   * the list's last event. events: the latest, oldest first. Returns false if a newer list is needed.
   */
  catchUp({ instance_id, sequence }, events) {
    const later = events.filter((event) => event.instance_id === instance_id && event.sequence > sequence);
    const hasGap = later.length > 0 && later.at(-1).sequence - sequence > later.length;
    return later.map((event) => this.apply(event)).every(Boolean) && !hasGap;
  }

  /** Returns false if only a new list can show what has changed. */
  apply(event) {
    const member = this.byId.get(event.id);
    if (NEEDS_LIST.has(event.type)) return false;
    if (ENDS.has(event.type)) {
      if (member !== undefined && compare(event, member) >= 0) this.#drop(member.id);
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
    add("alive", this.byId.size - this.unwell.size);
    for (const member of this.unwell) add(member.status, 1);
    for (const [status, count] of Object.entries(counts)) if (!UNLISTED.has(status)) add(status, -count);
    return [...surplus.values()].every((count) => count === 0);
  }

  /** Puts members in order after some came or went; once a frame, because it takes milliseconds. */
  settle() {
    if (this.#isSettled) return;
    this.#isSettled = true;
    const zones = new Map();
    // Members that had a place come first and in order, which makes the sort quick.
    const placed = this.sorted.filter((member) => this.byId.get(member.id) === member);
    for (const member of placed.concat([...this.byId.values()].filter(({ place }) => place === undefined))) {
      if (!zones.has(member.zone)) zones.set(member.zone, []);
      zones.get(member.zone).push(member);
    }
    this.zones = [...zones].map(([name, members]) => ({ name, members: members.sort(byName) })).sort(byName);
    this.sorted = this.zones.flatMap((zone) => zone.members);
    this.sorted.forEach((member, place) => (member.place = place));
    this.version++;
  }

  counts() {
    const counts = { alive: this.byId.size - this.unwell.size };
    for (const member of this.unwell) {
      const status = drawnStatus(member);
      counts[status] = (counts[status] ?? 0) + 1;
    }
    return counts;
  }

  #drop(id) {
    this.unwell.delete(this.byId.get(id));
    if (this.byId.delete(id)) this.#isSettled = false;
  }

  #put(member) {
    const known = this.byId.get(member.id);
    if (known?.zone === member.zone) return this.#update(known, { ...NOT_IN_ROW, ...member });
    this.unwell.delete(known);
    if (member.status !== "alive") this.unwell.add(member);
    this.byId.set(member.id, member);
    this.#isSettled = false;
  }

  #take(member, event) {
    const { generation, refutations, status, accuser, accuser_name } = event;
    const isKept = member.status === "revoked" || (isLive(status) && REASONS.has(member.status));
    this.#update(member, {
      ...{ generation, refutations, accuser, accuser_name },
      status: isKept ? member.status : status,
      address: event.endpoint ?? member.address,
    });
  }

  #update(member, news) {
    const before = drawnStatus(member);
    Object.assign(member, news);
    if (member.status === "alive") this.unwell.delete(member);
    else this.unwell.add(member);
    if (drawnStatus(member) !== before) this.changed.add(member);
  }
}
