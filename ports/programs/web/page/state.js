// SPDX-License-Identifier: BSD-3-Clause
// Everything that the page knows. Each part of the page is drawn from this state, and keeps no data of its own.

import { Figures } from "./figures.js";
import { Members } from "./members.js";
import { now_ms } from "./source.js";
import { drawnStatus } from "./status.js";
import { Suspicions } from "./suspicions.js";

const EVENTS_MAX = 5000;

/** @typedef {"info" | "stats" | "problems" | "members" | "group" | "neighbors" | "kv" | "names"} Resource */

export class State {
  members = new Members();
  suspicions = new Suspicions();
  figures = new Figures();
  /** @type {object[]} The latest events, oldest first. */
  events = [];
  /** @type {Partial<Record<Resource, object>>} The last responses. Draw anything that reads as healthy from current(). */
  last = {};
  /** @type {string | null} Why the node does not respond, or null while it does. */
  lost = null;
  /** @type {number | null} When it last responded. */
  seen_ms = null;
  /** @type {Set<Resource>} */
  #current = new Set();

  /** @param {import("./view.js").View} view */
  constructor(view) {
    this.view = view;
  }

  /**
   * Returns the last response, unless a request has failed or the node was lost since.
   * @param {Resource} resource
   * @returns {object | undefined}
   */
  current(resource) {
    return this.#current.has(resource) ? this.last[resource] : undefined;
  }

  /**
   * @param {Resource} resource
   * @param {object} response
   */
  receive(resource, response) {
    if (resource === "info") [this.lost, this.seen_ms] = [null, now_ms()];
    this.last[resource] = response;
    if (this.lost !== null) return;
    this.#current.add(resource);
    if (resource === "stats") this.figures.add(response);
  }

  /** @param {Resource} resource */
  fail(resource) {
    this.#current.delete(resource);
    if (resource === "stats") this.figures.addGap();
  }

  /** @param {string} reason */
  lose(reason) {
    this.lost = reason;
    for (const resource of this.#current) this.fail(resource);
  }

  /**
   * @param {object} event
   * @returns {boolean} False if the member list must be refetched to show the change.
   */
  addEvent(event) {
    this.events.push(event);
    if (this.events.length > EVENTS_MAX) this.events.shift();
    this.suspicions.add(event);
    return this.members.apply(event);
  }

  /** @returns {boolean} */
  get knowsMembers() {
    return this.#current.has("members");
  }

  /**
   * Returns the key of STATUSES with which to draw a member, and the word for its status.
   * @param {object} member
   * @returns {{status: string, text: string}}
   */
  statusOf(member) {
    return this.knowsMembers ? { status: drawnStatus(member), text: member.status } : { status: "unknown", text: "unknown" };
  }
}
