// SPDX-License-Identifier: BSD-3-Clause
// Events become stories: who accused whom, when, and how it ended.

const STORIES_MAX = 20_000;
// Members of a zone that fall silent together are one line.
const TOGETHER_MS = 3000;
const FEW = 3;
const NEAR = /^neighbor-(down|up)$/;

export class Suspicions {
  stories = []; // oldest first
  open = new Map(); // by the member's or zone's id

  /** event: a line of `starling events --json`. */
  add(event) {
    const at = event.time_ns / 1e6;
    const near = NEAR.exec(event.type);
    if (near) this.#neighbor({ ...event, id: `near ${event.id}` }, at, near[1]);
    const story = this.open.get(event.id);
    if (event.type === "zone-unreachable") this.#begin(event, at, { isZone: true });
    else if (event.type === "zone-reachable") this.#end(event, story, at, "back");
    else if (event.type === "suspect") this.#begin(event, at, { accuser: event.accuser_name ?? event.accuser });
    else if (event.type === "self-suspected") this.#refute(event, at);
    else if (event.type === "dead") this.#die(event, story, at);
    else if (event.type === "alive" && story !== undefined) this.#end(event, story, at, "back");
    else if (event.type === "left" || event.type === "removed" || event.type === "reaped") {
      this.#end(event, story, at, event.type);
    }
  }

  /** How long suspicions took that ended with a death, in ms. */
  detections() {
    return this.stories.filter((s) => s.diedAt && s.accuser).map((s) => s.diedAt - s.from);
  }

  /** Newest first; those of a zone that began together are one: {stories, ...}. */
  grouped(zoneOf) {
    const groups = [];
    const latest = new Map(); // by zone
    for (const story of this.stories) {
      const zone = story.isZone ? null : zoneOf(story.id);
      let group = zone === null ? undefined : latest.get(zone);
      if (group === undefined || story.from - group.until > TOGETHER_MS) {
        group = { zone, stories: [] };
        groups.push(group);
        latest.set(zone, group);
      }
      group.stories.push(story);
      group.until = story.from;
    }
    return groups
      .flatMap((g) => (g.stories.length > FEW ? [g] : g.stories.map((story) => ({ ...g, stories: [story] }))))
      .sort((a, b) => b.stories[0].from - a.stories[0].from);
  }

  #begin(event, from, more) {
    const story = { id: event.id, name: event.name, from, ...more };
    this.open.set(event.id, story);
    this.stories.push(story);
    if (this.stories.length > STORIES_MAX) this.stories.shift();
  }

  /* A fast neighbor is probed by this node alone, in addition to the cluster's own detection. */
  #neighbor(event, at, state) {
    const story = this.open.get(event.id);
    if (state === "down") this.#begin(event, at, { isNear: true });
    else if (state === "up") this.#end(event, story, at, "back");
  }

  /** This node itself was accused, and has answered already. */
  #refute(event, at) {
    this.#begin(event, at, {});
    this.#end(event, this.open.get(event.id), at, "refuted");
  }

  #die(event, story, at) {
    if (story === undefined || story.diedAt) this.#begin(event, at, {});
    Object.assign(this.open.get(event.id), { diedAt: at, judge: event.accuser_name ?? event.accuser });
  }

  #end(event, story, endedAt, end) {
    if (story !== undefined) Object.assign(story, { endedAt, end });
    this.open.delete(event.id);
  }
}
