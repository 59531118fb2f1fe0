// SPDX-License-Identifier: BSD-3-Clause
// The node's member list, updated by polling for changed slices and by applying events in between.

import { drawnStatus } from "./status.js";

const RANK = { alive: 0, suspect: 1, dead: 2, left: 3, removed: 4 };
const CHANGES = new Set(["alive", "updated", "suspect", "dead", "left"]);
const ENDS = new Set(["removed", "reaped"]);
// These events change state that the incarnation does not cover, so the list must be refetched.
const NEEDS_LIST = new Set([
  ...["zone-unreachable", "zone-reachable", "revoked", "unrevoked", "service-changed", "up-set-changed"],
  ...["plane-down", "plane-up", "path-down", "path-up"],
]);

// Statuses of live members that receive no traffic. Membership events do not carry them.
const REASONS = new Set(["unreachable", "pending", "maintenance", "draining", "expired", "unhealthy"]);

export const isLive = (status) => status !== "dead" && status !== "left";

// Numbers in names sort by their value. Intl.Collator can do that, but takes seconds for a large cluster.
const padded = (digits) => digits.padStart(12, "0");
const keyOf = (named) => (named.key ??= named.name.toLowerCase().replace(/\d+/g, padded));
export const byName = (a, b) => (keyOf(a) < keyOf(b) ? -1 : +(a.key > b.key));

// The first 10 bits of the id (lib/host/slices.h).
const sliceOf = (id) => parseInt(id.slice(0, 3), 16) >> 2;

const RARE = "accuser accuser_name service address4 address6 paths tags_truncated refused_records failed_checks";
const NOT_IN_ROW = Object.fromEntries(RARE.split(" ").map((field) => [field, null]));

/** Parses a member from its compact row encoding (ports/management/control/PROTOCOL.md). */
function fromRow(row) {
  const [id, name, zone, address, generation, refutations, version, ...tags] = row.split("\n");
  const tags_text = tags.join("\n");
  return { id, name, zone, address, generation: +generation, refutations: +refutations, version, tags_text, status: "alive" };
}

/** Returns a positive number if the event is newer than the member, in state word order (lib/host/word.h). */
function compare(event, member) {
  return (
    event.generation - member.generation ||
    event.refutations - member.refutations ||
    RANK[event.status] - (RANK[member.status] ?? 0)
  );
}

export class Members {
  byId = new Map();
  byName = new Map();
  sorted = []; // by zone, then name
  zones = []; // {name, members}
  notAlive = new Set(); // members that are not drawn as "alive"
  changed = new Set(); // members to draw again; the map clears it
  version = 0; // incremented when members are added or removed
  revision = 0; // revision of the last list, or 0 to request a full list
  #instance_id = null;
  #slices = []; // member IDs, indexed by slice
  #isSettled = true;

  /** Applies a v1/members/changes response. Returns false if it does not follow from the previous one. */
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

  /** Reapplies the events that are newer than a list, since they can arrive before it. {instance_id, sequence}
   * identifies the last event that the list reflects. Returns false if the list must be refetched. */
  catchUp({ instance_id, sequence }, events) {
    const later = events.filter((event) => event.instance_id === instance_id && event.sequence > sequence);
    const hasGap = later.length > 0 && later.at(-1).sequence - sequence > later.length;
    return later.map((event) => this.apply(event)).every(Boolean) && !hasGap;
  }

  /** Applies an event. Returns false if the list must be refetched to show the change. */
  apply(event) {
    const member = this.byId.get(event.id);
    if (NEEDS_LIST.has(event.type)) return false;
    if (ENDS.has(event.type)) {
      if (member !== undefined && compare(event, member) >= 0) this.#drop(member.id);
    } else if (CHANGES.has(event.type)) {
      if (member === undefined) return false;
      if (compare(event, member) <= 0) return true;
      const returns = isLive(event.status) && !isLive(member.status);
      this.#applyStatus(member, event);
      return !returns; // it may be draining or in maintenance
    }
    return true;
  }

  /** Re-sorts the members after additions or removals. This takes milliseconds, so call it once per frame. */
  settle() {
    if (this.#isSettled) return;
    this.#isSettled = true;
    const zones = new Map();
    // Start with the previously sorted members, because nearly sorted input sorts faster.
    const presorted = this.sorted.filter((member) => this.byId.get(member.id) === member);
    for (const member of presorted.concat([...this.byId.values()].filter(({ index }) => index === undefined))) {
      if (!zones.has(member.zone)) zones.set(member.zone, []);
      zones.get(member.zone).push(member);
    }
    this.zones = [...zones].map(([name, members]) => ({ name, members: members.sort(byName) })).sort(byName);
    this.sorted = this.zones.flatMap((zone) => zone.members);
    this.sorted.forEach((member, index) => (member.index = index));
    this.version++;
  }

  counts() {
    const counts = { alive: this.byId.size - this.notAlive.size };
    for (const member of this.notAlive) {
      const status = drawnStatus(member);
      counts[status] = (counts[status] ?? 0) + 1;
    }
    return counts;
  }

  #drop(id) {
    this.notAlive.delete(this.byId.get(id));
    this.byName.delete(this.byId.get(id)?.name);
    if (this.byId.delete(id)) this.#isSettled = false;
  }

  #put(member) {
    const known = this.byId.get(member.id);
    if (known?.zone === member.zone) return this.#update(known, { ...NOT_IN_ROW, ...member });
    this.notAlive.delete(known);
    if (drawnStatus(member) !== "alive") this.notAlive.add(member);
    this.byId.set(member.id, member);
    this.byName.set(member.name, member);
    this.#isSettled = false;
  }

  #applyStatus(member, event) {
    const { generation, refutations, status, accuser, accuser_name } = event;
    const isKept = member.status === "revoked" || (isLive(status) && REASONS.has(member.status));
    this.#update(member, {
      ...{ generation, refutations, accuser, accuser_name },
      status: isKept ? member.status : status,
      address: event.endpoint ?? member.address,
    });
  }

  #update(member, fields) {
    const before = drawnStatus(member);
    Object.assign(member, fields);
    if (drawnStatus(member) === "alive") this.notAlive.delete(member);
    else this.notAlive.add(member);
    if (drawnStatus(member) !== before) this.changed.add(member);
  }
}
