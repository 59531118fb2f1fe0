// SPDX-License-Identifier: BSD-3-Clause
// Tests the web UI in Chromium against a fake cluster, and then against real daemons.
// Usage: page_test.mjs PAGE.html BUILD
import assert from "node:assert/strict";
import { after, describe, test } from "node:test";

import { launch, open, shows } from "./browser.mjs";
import { Cluster } from "./cluster.mjs";
import { failoverTests } from "./failover_tests.mjs";
import { outageTests } from "./outage_tests.mjs";

const [file, build] = process.argv.slice(2);
const browser = await launch();
after(() => browser.close());
// The tests share a tab, because each new one starts a renderer process. Each cluster's port is a separate origin.
const sharedPage = await open(browser, "about:blank");

/** Opens the page, calls what(page, cluster), and checks that the page logged no errors. */
async function visit(cluster, what) {
  const address = await cluster.start(file);
  const page = Object.assign(sharedPage, { errors: [], requests: [] });
  try {
    await page.bringToFront();
    await page.goto(address);
    await what(page, cluster, address);
    assert.deepEqual(page.errors, []);
    const outside = page.requests.filter((url) => !url.startsWith(address) && !url.startsWith("data:"));
    assert.deepEqual(outside, [], "it asked somebody else");
  } finally {
    await page.goto("about:blank");
    await cluster.stop();
  }
}

test("reports a healthy cluster", () =>
  visit(new Cluster(10), async (page) => {
    await shows(page, "#title", /^All 10 members are alive\.$/);
    await shows(page, "#found", /^10 of 10 members$/);
    await shows(page, "#curves", /received/);
    assert.ok(await page.$('::-p-aria(This node[role="region"])'), "a heading names its section");
    await shows(page, "#neighbors", /node-2, up10 ms72 µs71 µs0.02 %1node-3, down10 ms–/);
    await shows(page, "#owners", /^vip192.0.2.100\/24node-2node-1: alivenode-3: alivenonestandby, 2 of 3 votes0$/);
  }));

test("shows keys against capacity, the update rate, and the delay", () =>
  visit(new Cluster(3), async (page) => {
    await shows(page, "#stores", /^Members' keys: 50,049 of 131,072, 2.4 MB$/);
    await shows(page, "#updates", /members' keys1,200tables0Delay.*p50500 µsp992.4 ms/);
    await shows(page, "#times", /Update delay200 µs400 µs600 µs1 ms/);
  }));

test("shows each table's owner and standbys, through a lag and a takeover", () =>
  visit(new Cluster(3), async (page, cluster) => {
    const size = { keys: 1000, max_keys: 65_536, bytes: 64_000, max_bytes: 8e6 };
    const table = (name, member, state, lag_ns) => ({ table: name, group: "vip", ...size, standbys: [{ member, state, lag_ns }] });
    cluster.tables = [table("<b>", "node-1", "behind", 2.5e9)];
    await shows(page, "#owners", /^vip.*node-2node-1: behind, lag 2.5 snode-3: copy unknown to this node<b>1,000 of 65,536 keys64 KB of 8 MB/);
    await shows(page, "#updates", /tables34,000/);
    cluster.groups[0].owner = null;
    cluster.tables = [table("east", "node-1", "verified", 0)];
    await shows(page, "#owners", /24unknownnode-1: verified/);
    cluster.groups[0].owner = "node-1";
    cluster.tables = [table("east", "node-2", "unknown", 0)];
    await shows(page, "#owners", /24node-1node-2: not replicating/);
  }));

test("follows groups that appear, change, and vanish", () =>
  visit(new Cluster(3), async (page, cluster) => {
    await shows(page, "#owners", /^vip/);
    cluster.groups = [{ ...cluster.groups[0], group: "new", owner: "node-3" }];
    await shows(page, "#owners", /^new192.0.2.100\/24node-3(?!.*vip)/);
    cluster.groups = [{ ...cluster.groups[0], candidates: ["node-1"], retiring: ["node-3"] }];
    await shows(page, "#owners", /^new192.0.2.100\/24node-3: retiringnode-1/);
    cluster.groups = [];
    await page.waitForSelector("#groups[hidden]");
  }));

test("shows the statistics of an agent, which has no workers", () =>
  visit(Object.assign(new Cluster(3), { isAgent: true }), async (page) => {
    await shows(page, "#stores", /50,049/);
    await shows(page, "#curves", /^(?!.*Worker load).*Probe RTT/);
  }));

test("shows a death and its accuser when the event arrives", () =>
  visit(new Cluster(10), async (page, cluster) => {
    await shows(page, "#title", /All 10/);
    cluster.change(4, "suspect", 1);
    await shows(page, "#legend", /1 suspect/);
    cluster.change(4, "dead", 2);
    await shows(page, "#title", /^node-5 is dead\.$/);
    await shows(page, "#stories", /node-5suspected by node-2; declared dead after .* by node-3/);
    assert.match(await page.title(), /node-5 is dead/);
    cluster.change(4, "alive");
    await shows(page, "#title", /All 10/);
    await shows(page, "#stories", /recovered after/);
  }));

test("replaces a cached problem list that predates a death", () =>
  visit(new Cluster(10), async (page, cluster) => {
    await shows(page, "#title", /All 10/);
    cluster.verdict = { level: "warn", title: ["node-5 is not responding."], problems: [] };
    cluster.change(4, "dead", 2);
    await shows(page, "#title", /not responding/);
    // Let the page finish the refreshes that the event and the new member counts trigger.
    for (let i = 0; i < 3; i++) await page.waitForResponse((response) => response.url().endsWith("v1/info"));
    cluster.verdict = null;
    await shows(page, "#title", /^node-5 is dead\.$/);
  }));

test("keeps a death event that arrives before an older member list", () =>
  visit(new Cluster(10), async (page, cluster) => {
    await shows(page, "#title", /All 10/);
    cluster.members[1].status = "draining";
    cluster.send({ type: "service-changed", name: "node-2", id: cluster.members[1].id });
    const sendOldList = await cluster.holdList();
    cluster.change(4, "dead", 2);
    await shows(page, "#legend", /1 dead/);
    sendOldList();
    await shows(page, "#legend", /1 out of service/);
    assert.match(await page.$eval("#legend", (legend) => legend.textContent), /1 dead/);
  }));

test("shows an unreachable member despite a stale list", () =>
  visit(new Cluster(10), async (page, cluster, address) => {
    await shows(page, "#title", /All 10/);
    const oldList = await (await fetch(`${address}v1/members/changes`)).text();
    cluster.members[4].status = "unreachable";
    cluster.send({ type: "up-set-changed", name: "node-1", id: cluster.members[0].id });
    (await cluster.holdList())(oldList);
    await shows(page, "#legend", /1 unreachable/);
  }));

test("follows changes for which no event arrives", () =>
  visit(new Cluster(10), async (page, cluster) => {
    await shows(page, "#title", /All 10/);
    cluster.members[4].status = "dead";
    await shows(page, "#title", /^node-5 is dead\.$/);
    cluster.members[4].status = "pending";
    await shows(page, "#legend", /1 out of service/);
  }));

test("shows the node's alarms with their remedies", () => {
  const cluster = new Cluster(3);
  cluster.alarms = [
    { kind: "seed-unreachable", subject: "", text: "seed 192.0.2.9 does not answer", advice: "start `it`", since_ns: 1 },
  ];
  return visit(cluster, async (page) => {
    await shows(page, "#alarms", /Seed 192\.0\.2\.9 does not answer.*Start it/);
    await shows(page, "#alarms code", /^it$/);
  });
});

test("escapes untrusted names, tags, and values", () => {
  const hostile = "<img src=x onerror=alert(1)></script><script>alert(2)</script>\u{202e}\"'&";
  const cluster = new Cluster(3);
  Object.assign(cluster.members[1], { name: hostile, zone: hostile, tags_text: `${hostile}=${hostile}` });
  cluster.state = [{ member_id: cluster.members[1].id, key: hostile, value: hostile, base64: null }];
  return visit(cluster, async (page) => {
    await shows(page, "#found", /3 of 3/);
    cluster.change(1, "suspect", 1);
    cluster.change(1, "dead", 1);
    await shows(page, "#title", /^<img src=x onerror=alert\(1\)>.* is dead\.$/);
    await page.click("#alarms button");
    await shows(page, "#details", /State<img/);
    assert.equal(await page.$eval("body", (body) => body.querySelectorAll("img, script:not([type=module])").length), 0);
    assert.doesNotMatch(await page.$eval("body", (body) => body.textContent), /\u{202e}/u);
  });
});

test("shows both paths of a member, also one that falls silent", () => {
  const cluster = new Cluster(3);
  const path = (plane, address) => ({ plane, address, state: "up" });
  cluster.members[1].paths = [path("a", "10.0.0.1:7947"), path("b", "10.1.0.1:7947")];
  return visit(cluster, async (page) => {
    await shows(page, "#members", /10\.0\.0\.1:7947, 10\.1\.0\.1:7947/);
    cluster.members[1].paths[1].state = "down";
    cluster.send({ type: "path-down", name: "node-2", id: cluster.members[1].id, plane: "b" });
    await shows(page, "#members", /10\.1\.0\.1:7947 \(down\)/);
    await page.focus("#marks");
    for (const key of ["Home", "ArrowRight", "Enter"]) await page.keyboard.press(key);
    await shows(page, "#details", /Plane bdown, at 10\.1\.0\.1:7947/);
  });
});

test("can be used by keyboard alone", () =>
  visit(new Cluster(10_000), async (page, cluster) => {
    await shows(page, "#title", /All 10000/);
    await page.focus("#marks");
    await page.keyboard.press("Home");
    await shows(page, "#said", /^node-1, alive, zone east$/);
    cluster.change(4998, "dead", 1);
    await shows(page, "#title", /node-4999 is dead/);
    await page.keyboard.press("PageDown");
    await shows(page, "#said", /^node-4999, dead, zone east$/);
    await page.keyboard.press("Enter");
    await shows(page, "#details", /^\s*Close\s*node-4999\s*Statusdead/);
    await page.keyboard.press("Escape");
    await page.waitForFunction(() => !document.getElementById("details").open);
  }));

test("filters members, in the map too", () =>
  visit(new Cluster(100), async (page) => {
    await shows(page, "#found", /^100 of 100/);
    await page.type("[name=tag]", "role=cache");
    await shows(page, "#found", /^10 of 100/);
    await page.select("[name=zone]", "west");
    await shows(page, "#found", /^3 of 100/);
    await page.click("#filters [type=reset]");
    await shows(page, "#found", /^100 of 100/);
  }));

test("keeps its data while disconnected, and reconnects", () =>
  visit(new Cluster(10), async (page, cluster) => {
    await shows(page, "#found", /^10 of 10/);
    await shows(page, "#drops", /address035/);
    cluster.setOffline(true);
    await shows(page, "#lost", /^Disconnected: starling-web is not responding\. Showing data from .*Retrying\.$/);
    await shows(page, "#found", /^10 of 10/);
    await shows(page, "#title", /^The status is unknown\.$/);
    assert.match(await page.$eval("#drops", (drops) => drops.textContent), /corrupted–4,100.*address–35/);
    cluster.change(3, "left");
    cluster.setOffline(false);
    await page.waitForSelector("#lost[hidden]");
    await shows(page, "#title", /^All 10/);
    await shows(page, "#legend", /1 left/);
  }));

test("works in more tabs than the browser's connection limit", () =>
  visit(new Cluster(10), async (page, cluster, address) => {
    const tabs = [page];
    while (tabs.length < 8) tabs.push(await open(browser, address));
    const all = (pattern, at = "#title") => Promise.all(tabs.map((tab) => shows(tab, at, pattern)));
    await all(/^All 10 members are alive\.$/);
    cluster.change(4, "suspect", 1);
    await all(/1 suspect/, "#legend");
    await cluster.hasStreams(1);
    await tabs.pop().close(); // the most recently shown tab owns the stream
    cluster.change(4, "dead", 2);
    await all(/^node-5 is dead\.$/);
    while (tabs.length > 1) await tabs.pop().close();
  }));

test("holds no connection while it is hidden, if its browser has no locks", () =>
  visit(new Cluster(10), async (page, cluster) => {
    const hide = (isHidden) => {
      Object.defineProperty(document, "hidden", { configurable: true, get: () => isHidden });
      document.dispatchEvent(new Event("visibilitychange"));
    };
    const script = await page.evaluateOnNewDocument(() => Object.defineProperty(navigator, "locks", { value: undefined }));
    await page.reload().finally(() => page.removeScriptToEvaluateOnNewDocument(script.identifier));
    await shows(page, "#title", /All 10/);
    await page.evaluate(hide, true);
    await cluster.hasStreams(0);
    cluster.change(4, "dead", 2);
    await page.evaluate(hide, false);
    await shows(page, "#stories", /node-5/);
    await cluster.hasStreams(1);
  }));

test("draws 10,000 members, of which 50 change at a time", (context) =>
  visit(new Cluster(10_000), async (page, cluster) => {
    await shows(page, "#title", /All 10000/);
    await page.evaluate(() => {
      const ask = window.requestAnimationFrame.bind(window);
      window.frames_ms = [];
      window.requestAnimationFrame = (draw) =>
        ask((now) => {
          const start = performance.now();
          draw(now);
          window.frames_ms.push(performance.now() - start);
        });
    });
    const isDone = (frames) => window.frames_ms.length >= frames;
    for (let tick = 1; tick <= 60; tick++) {
      for (let i = 0; i < 50; i++) cluster.change((tick * 50 + i) % 10_000, "dead", 1);
      await page.waitForFunction(isDone, { polling: 10 }, tick);
    }
    const frames = (await page.evaluate(() => window.frames_ms)).sort((a, b) => a - b);
    const at = (share) => frames[Math.floor(share * (frames.length - 1))].toFixed(1);
    context.diagnostic(`a frame took ${at(0.5)} ms, 99 % at most ${at(0.99)} ms, the longest ${at(1)} ms`);
    await shows(page, "#title", /3000 members are dead/);
  }));

describe("with real daemons", { concurrency: true }, () => {
  describe("failover", { concurrency: false }, () => failoverTests(browser, build));
  describe("outages", { concurrency: false }, () => outageTests(browser, build));
});
