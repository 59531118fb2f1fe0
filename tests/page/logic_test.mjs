// SPDX-License-Identifier: BSD-3-Clause
// How the page processes lists and events, without a browser.
import assert from "node:assert/strict";
import { test } from "node:test";

import { cellAt, cornerOf, layOut } from "../../ports/programs/web/page/layout.js";
import { Members } from "../../ports/programs/web/page/members.js";
import { List } from "../../ports/programs/web/page/source.js";
import { Suspicions } from "../../ports/programs/web/page/suspicions.js";
import { visibleKey } from "../../ports/programs/web/page/text.js";

const member = (id, more) => ({
  ...{ id, name: id, zone: "east", status: "alive", service: "serving", generation: 10, refutations: 0, address: null },
  ...more,
});
const event = (type, id, more) => ({
  type,
  id,
  name: id,
  status: type,
  generation: 10,
  refutations: 0,
  time_ns: 0,
  ...more,
});

function membersOf(...list) {
  const members = new Members();
  members.replace({ instance_id: 7, since: 0, revision: 5, slices: [...Array(1024).keys()], members: list });
  members.settle();
  return members;
}

const numbered = (...events) => events.map((one, i) => ({ ...one, instance_id: 7, sequence: i + 1 }));
const statusesOf = (members) => [...members.byId.values()].map((one) => one.status);

test("a partial list replaces only its slices, and a row resets all fields of its member", () => {
  const members = membersOf(member("000a", { status: "dead", accuser: "x" }), member("003b"), member("004c"));
  const row = ["000a", "n1", "east", "10.0.0.1:7947", 11, 2, "0.1.0", "a=1", "b=2"].join("\n");
  assert.ok(members.replace({ instance_id: 7, since: 5, revision: 6, slices: [0], members: [{ row }] }));
  assert.deepEqual([...members.byId.keys()].sort(), ["000a", "004c"]);
  const { status, accuser, generation, tags_text } = members.byId.get("000a");
  assert.deepEqual([status, accuser, generation, tags_text], ["alive", null, 11, "a=1\nb=2"]);
});

test("changes after a gap or from another daemon instance are rejected", () => {
  const members = membersOf(member("a"));
  assert.equal(members.replace({ instance_id: 7, since: 6 }), false);
  assert.equal(members.revision, 5);
  assert.equal(members.replace({ instance_id: 8, since: 5 }), false);
  assert.equal(members.revision, 0);
});

test("an old event does not change a newer list", () => {
  const members = membersOf(
    member("a", { refutations: 1 }),
    member("b", { generation: 11 }),
    member("c", { status: "dead" }),
  );
  for (const one of [event("dead", "a"), event("left", "b"), event("suspect", "c"), event("removed", "b")])
    members.apply(one);
  assert.deepEqual(statusesOf(members), ["alive", "alive", "dead"]);
});

test("a list does not undo the events that overtook it", () => {
  const events = numbered(event("dead", "a"), event("dead", "b"), event("removed", "c"));
  const after = (list) => {
    const members = membersOf(member("a"), member("b"), member("c", { status: "dead" }));
    assert.ok(members.catchUp(list, events));
    return statusesOf(members);
  };
  assert.deepEqual(after({ instance_id: 7, sequence: 1 }), ["alive", "dead"]);
  assert.deepEqual(after({ instance_id: 7, sequence: 3 }), ["alive", "alive", "dead"]);
  assert.deepEqual(after({ instance_id: 8, sequence: 1 }), ["alive", "alive", "dead"], "the node has restarted");
});

test("the list is refetched after an event that cannot be applied directly", () => {
  const members = membersOf(member("a"), member("b"));
  const events = numbered(event("suspect", "a"), event("up-set-changed", "a"), event("dead", "b"));
  assert.equal(members.catchUp({ instance_id: 7, sequence: 1 }, events), false);
  assert.equal(members.byId.get("b").status, "dead");
  assert.ok(members.catchUp({ instance_id: 7, sequence: 2 }, events));
  assert.equal(members.catchUp({ instance_id: 7, sequence: 1 }, events.slice(2)), false, "the page has forgotten an event");
});

test("membership events do not clear an out-of-service status", () => {
  for (const status of ["draining", "maintenance", "pending", "unreachable", "revoked"]) {
    const members = membersOf(member("a", { status }));
    members.apply(event("suspect", "a"));
    members.apply(event("alive", "a", { refutations: 1 }));
    assert.deepEqual(statusesOf(members), [status]);
  }
});

test("a failed check of the node or of a tag is drawn as unhealthy until it passes", () => {
  for (const status of ["unhealthy", "alive"]) {
    const members = membersOf(member("a", { status, failed_checks: ["web"] }));
    assert.deepEqual(members.counts(), { alive: 0, unhealthy: 1 });
    members.replace({ instance_id: 7, since: 5, revision: 6, slices: [2], members: [member("a")] });
    assert.deepEqual(members.counts(), { alive: 1 });
    assert.equal(members.byId.get("a").failed_checks, null);
  }
});

test("a member that returns needs a new list, because it may be draining", () => {
  const members = membersOf(member("a", { status: "dead" }), member("b", { status: "suspect" }));
  assert.equal(members.apply(event("alive", "a", { generation: 11 })), false);
  assert.ok(members.apply(event("alive", "b", { refutations: 1 })));
  assert.deepEqual(statusesOf(members), ["alive", "alive"]);
});

test("a newer event updates the member and marks its cell for redrawing", () => {
  const members = membersOf(member("a"), member("b"));
  members.apply(event("suspect", "b"));
  members.apply(event("alive", "b", { refutations: 1 }));
  members.apply(event("dead", "b", { refutations: 1 }));
  assert.equal(members.byId.get("b").status, "dead");
  assert.deepEqual(
    [...members.changed].map((m) => m.id),
    ["b"],
  );
});

test("a removed member is dropped, and an unknown member triggers a refetch", () => {
  const members = membersOf(member("a"), member("b", { status: "dead" }));
  assert.ok(members.apply(event("removed", "b")));
  members.settle();
  assert.deepEqual(
    members.sorted.map((m) => m.id),
    ["a"],
  );
  assert.equal(members.apply(event("alive", "c")), false);
  assert.equal(members.apply(event("zone-unreachable", "z")), false);
});

/** Returns the simulated delay before the next fetch, after a request that took 10 s to return this response. */
function waitAfterSlow(context, response) {
  const list = new List(() => "members");
  let now_ms = 0;
  let answered_ms = null;
  context.mock.method(performance, "now", () => now_ms);
  context.mock.method(globalThis, "setTimeout", (what, ms) => ((now_ms += ms), setImmediate(what)));
  return new Promise((done) => {
    context.mock.method(globalThis, "fetch", async () => {
      if (answered_ms !== null) return new Promise(() => done(now_ms - answered_ms));
      answered_ms = now_ms += 10_000;
      list.refresh();
      return { ok: true, headers: new Map(), json: async () => response };
    });
    list.run(() => {});
  });
}

test("a short list that came late does not delay the next one", async (context) =>
  assert.ok((await waitAfterSlow(context, { members: [member("a")] })) < 1000));

test("a request that failed late does not delay the next one", async (context) =>
  assert.ok((await waitAfterSlow(context, { error: { text: "the node does not answer" } })) < 1000));

test("a long list that is slow to read is read less often", async (context) =>
  assert.ok((await waitAfterSlow(context, { members: Array(100_000) })) >= 100_000));

test("members are sorted by zone and name in natural order", () => {
  const members = membersOf(member("n10"), member("n9"), member("n1", { zone: "west" }), member("n2"));
  assert.deepEqual(
    members.sorted.map((m) => m.name),
    ["n2", "n9", "n10", "n1"],
  );
});

test("an incident records the accuser, who declared the death, and the outcome", () => {
  const suspicions = new Suspicions();
  suspicions.add(event("suspect", "a", { time_ns: 1e9, accuser_name: "b" }));
  suspicions.add(event("dead", "a", { time_ns: 3e9, accuser_name: "c" }));
  suspicions.add(event("alive", "a", { time_ns: 9e9 }));
  const [incident] = suspicions.incidents;
  assert.deepEqual(incident, {
    id: "a",
    name: "a",
    from: 1000,
    accuser: "b",
    diedAt: 3000,
    declaredBy: "c",
    endedAt: 9000,
    end: "back",
  });
  assert.deepEqual(suspicions.detections(), [2000]);
});

test("simultaneous suspicions in one zone are grouped", () => {
  const suspicions = new Suspicions();
  for (let i = 0; i < 9; i++) suspicions.add(event("suspect", `n${i}`, { time_ns: i * 1e8, accuser_name: "b" }));
  suspicions.add(event("suspect", "late", { time_ns: 60e9, accuser_name: "b" }));
  assert.deepEqual(
    suspicions.grouped(() => "east").map((group) => group.incidents.length),
    [1, 9],
  );
});

test("every cell is within bounds and found by hit testing", () => {
  for (const sizes of [[3], [4, 3, 3], [3334, 3333, 3333], [9000, 1, 999], Array(40).fill(25), [130_000], Array(3250).fill(40)]) {
    const zones = sizes.map((size, i) => ({ name: `zone-${i}`, members: Array(size).fill(null) }));
    const layout = layOut(zones, 1400, 500);
    assert.ok(layout.height <= 500);
    for (let index = 0; index < sizes.reduce((a, b) => a + b); index++) {
      const [x, y] = cornerOf(layout, index);
      assert.equal(cellAt(layout, x + 1, y + 1), index);
      assert.ok(x >= 0 && x + layout.cell.width <= 1400 && y + layout.cell.height <= layout.height);
    }
  }
});

test("invisible characters in a key are shown as bytes", () => {
  assert.equal(visibleKey("é\\x00\u{e000}"), "é\\x00\\xee\\x80\\x80");
});
