// SPDX-License-Identifier: BSD-3-Clause
// Tests the page against two candidates of a group with a table, a voter, and a member without the group's configuration.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { open, shows } from "./browser.mjs";
import { Daemons, reservePort, waitFor } from "./daemons.mjs";
import { NARROW, WIDE, hideProblems, isInView, lists, openMember, readCells, textOf } from "./screen.mjs";

// In the map's order.
const NODES = ["app", "edge-gateway-fra1-rack07-04", "edge-gateway-fra1-rack07-05", "edge-gateway-fra1-rack07-06"];
const [APP, VOTER, STANDBY, OWNER] = NODES;
const QUOTA = 10;
const ON_CHANGE = { polling: "mutation" };
const GROUP = `[failover]
voters = ${OWNER}, ${STANDBY}, ${VOTER}
lease_duration = 3s
[group gateway]
candidates = ${OWNER}, ${STANDBY}
table = sessions
table_max_keys = ${QUOTA}
`;

/**
 * Starts the nodes, and returns the URL of each one's page. That of the standby is behind a reverse proxy.
 * @param {Daemons} daemons
 * @returns {Promise<Record<string, string>>}
 */
async function startCluster(daemons) {
  const [ports, urls] = [await Array.fromAsync(NODES, reservePort), {}];
  const seeds = `--join.seeds=127.0.0.1:${ports[1]},127.0.0.1:${ports[2]}`;
  await daemons.createKey();
  NODES.forEach((node, i) => {
    const tags = `--node.tags=rack=${node === VOTER ? 7 : 70}`;
    daemons.startNode(node, ports[i], node === APP ? "" : GROUP, "--cluster.name=page", "--port.address=127.0.0.1", seeds, tags);
  });
  for (const node of [APP, VOTER, STANDBY]) urls[node] = await daemons.startWeb(node);
  return { ...urls, [STANDBY]: await daemons.startProxy(urls[STANDBY], "/tools/starling/") };
}

/**
 * Defines the tests, which share the daemons and a page. The last one leaves the owner dead.
 * @param {import("puppeteer-core").Browser} browser
 * @param {string} build
 */
export function failoverTests(browser, build) {
  let daemons, page, urls;

  /** Waits for the owner, which a busy host can have changed, and then loads a node's page. */
  async function visit(node) {
    await waitFor(async () => {
      const [table] = (await daemons.json(STANDBY, "group")).tables;
      if (table.owner === STANDBY) await daemons.cli(STANDBY, "group", "move", "gateway", OWNER);
      return table.owner === OWNER && table.standbys[0].state === "verified";
    });
    await load(node);
    await lists(page, NODES);
  }

  async function load(node) {
    await page.setViewport(WIDE);
    await page.goto(`${urls[node]}#`); // on the same node's page, this only resets the view, which is cheaper
  }

  const filterBy = (field, text) => page.focus(`[name=${field}]`).then(() => page.keyboard.sendCharacter(text));
  const isOpen = (wanted) => page.waitForFunction((is) => document.getElementById("details").open === is, ON_CHANGE, wanted);

  before(async () => {
    daemons = new Daemons(build);
    urls = await startCluster(daemons);
    page = await open(await browser.createBrowserContext(), "about:blank");
  });
  afterEach(() => assert.deepEqual(page.errors.splice(0), []));
  after(() => Promise.all([page?.browserContext().close(), daemons.close()]));

  test("filters give the CLI's answer, also on a node that does not know the group", async () => {
    await visit(APP);
    for (const [field, text, expected] of [
      ["tag", "starling/owner=gateway", [OWNER]],
      ["tag", "rack=7", [VOTER]],
      ["name", `${VOTER} `, [VOTER]],
      ["name", "edge-*-0[56]", [STANDBY, OWNER]],
    ]) {
      await filterBy(field, text);
      await lists(page, expected);
      assert.equal((await daemons.cli(APP, "members", `--${field}`, text.trim(), "--names")).trim(), expected.join("\n"));
      await page.click("#filters [type=reset]");
    }
  });

  test("the map follows a change of tags while a filter is set", async () => {
    await visit(APP);
    await filterBy("tag", "role=new");
    await shows(page, "#found", /^0 of 4/);
    await daemons.cli(STANDBY, "kv", "set", "tag/role", "new");
    await lists(page, [STANDBY]);
    assert.deepEqual((await readCells(page, 4)).map((cell) => cell.isDimmed), [true, true, false, true]);
  });

  test("the map tells similar long names apart", async () => {
    await visit(APP);
    assert.equal(new Set((await readCells(page, 4)).map((cell) => cell.pixels)).size, 4);
  });

  test("a paused node does not claim to have refuted a suspicion at once", async () => {
    await visit(APP);
    {
      using _ = daemons.pause(APP);
      await waitFor(async () => (await daemons.cli(VOTER, "members", "--status", "dead", "--names")).includes(APP));
    }
    await shows(page, "#stories", /appdid not run for [\d.]+ s, .*declared (it )?dead/);
  });

  test("the URL keeps the filters and the open member, behind a proxy with a path prefix", async () => {
    await visit(STANDBY);
    await filterBy("tag", "rack=7");
    await page.select("[name=status]", "alive");
    await openMember(page, VOTER);
    await isOpen(true);
    await page.reload();
    await shows(page, "#details[open]", new RegExp(`${VOTER}\\s*Statusalive.*Events`, "u"));
    await page.goBack();
    await isOpen(false);
    await shows(page, "#applied", /filtered by tag rack=7, status alive/);
    assert.equal(await page.$eval("[name=tag]", (field) => field.value), "rack=7");
    await page.click("#applied button");
    assert.equal(await page.evaluate(() => location.href), urls[STANDBY]);
    const { origin } = new URL(urls[STANDBY]);
    assert.deepEqual(page.requests.filter((url) => url.startsWith(origin) && !url.startsWith(urls[STANDBY])), []);
  });

  test("open details", async (context) => {
    await visit(STANDBY);
    await daemons.cli(STANDBY, "kv", "set", "color", "red");
    await openMember(page, STANDBY);
    await shows(page, "#details", /Events[^]*colorred/);
    const id = await page.$eval("#details dd code", (code) => (getSelection().selectAllChildren(code), code.textContent));
    await daemons.cli(STANDBY, "kv", "set", "color", "blue");
    await daemons.cli(STANDBY, "kv", "set", "tag/size", "large");
    await shows(page, "#details", /size=large/);
    await shows(page, "#members", /size=large/);

    await context.test("show new values", () => shows(page, "#details", /colorblue/));
    await context.test("keep the selected text", async () => assert.equal(await page.evaluate(() => String(getSelection())), id));
    await context.test("omit derived events", async () => assert.doesNotMatch(await textOf(page, "#details ol"), /up-set-changed/));
    await context.test("return the focus to a row that has changed", async () => {
      await page.keyboard.press("Escape");
      await page.waitForFunction((name) => document.activeElement.textContent === name, { polling: 100 }, STANDBY);
    });
  });

  test("the group is on the first screen, wide and narrow, and in its candidates' details", async () => {
    await visit(STANDBY);
    await shows(page, "#owners", new RegExp(`^gateway${OWNER}`, "u"));
    await hideProblems(page);
    assert.ok(await isInView(page, "#owners tr"));
    await shows(page, "#owners", new RegExp(`${STANDBY}: verifiedsessions0 of ${QUOTA} keys`, "u"));
    await page.setViewport(NARROW);
    assert.ok(await isInView(page, "#owners th"));
    assert.equal(await page.$eval("#owners th .name", (name) => name.getClientRects().length), 1);
    await openMember(page, OWNER);
    await shows(page, "#details", /Groupsownergateway/);
  });

  test("a full table", async (context) => {
    await visit(STANDBY);
    for (let key = 0; key < QUOTA; key++) await waitFor(() => daemons.cli(OWNER, "kv", "set", "--table", "sessions", `key${key}`, "x"));
    await context.test("raises an alarm with a remedy on the standby", async () => {
      await shows(page, "#alarms", /Table 'sessions' has reached its quota of 10 keys.*Raise table_max_keys/);
      await shows(page, "#owners", /sessions: full/);
    });
    await daemons.cli(OWNER, "drain", "--force");
    await context.test("does not hide a drain", () => shows(page, "#alarms", new RegExp(`${OWNER} receives no traffic: draining`, "u")));
    await context.test("keeps its alarm on the drained owner", () =>
      waitFor(async () => (await daemons.json(OWNER, "info")).alarms.some(({ text }) => text.includes("has reached its quota"))),
    );
    await daemons.cli(OWNER, "resume");
  });

  test("a killed owner", async (context) => {
    await visit(STANDBY);
    await shows(page, "#owners", new RegExp(`^gateway${OWNER}`, "u"));
    // The count is complete once the page has the latest event.
    await daemons.cli(OWNER, "send-event", "counted");
    await openMember(page, OWNER);
    await shows(page, "#details", /event counted/);
    await page.keyboard.press("Escape");
    await isOpen(false);
    const changes = await waitFor(async () => Number(await textOf(page, "#owners td:last-child")));
    await daemons.kill(OWNER);
    await shows(page, "#owners", new RegExp(`^gateway${STANDBY}`, "u"));
    await shows(page, "#legend", /1 dead/);

    await context.test("is one more change", () => shows(page, "#owners td:last-child", new RegExp(`^${changes + 1}$`, "u")));
    await context.test("has no service state", async () => {
      await openMember(page, OWNER);
      await shows(page, "#details", /Statusdead/);
      const text = await textOf(page, "#details dl");
      await page.keyboard.press("Escape");
      await isOpen(false);
      assert.doesNotMatch(text, /serving/);
    });
    await page.click("#legend button:has(.dead)");
    await page.focus("#marks");
    await page.keyboard.press("End");
    await daemons.cli(STANDBY, "remove", OWNER);
    await shows(page, "#found", /^0 of 3/);
    await context.test("leaves no cursor on the map once it is removed", async () => {
      await page.keyboard.press("Enter");
      assert.deepEqual(page.errors.splice(0), []);
      assert.equal(await page.$eval("#hint", (hint) => hint.hidden), true);
      await isOpen(false);
    });
    await context.test("leaves the filter for dead members in view", async () => {
      assert.ok(await isInView(page, "#legend [aria-pressed=true]"));
      await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
      assert.ok(await isInView(page, "#applied"));
    });
    await context.test("is missed on the voter's page, which does not know the table", async () => {
      await load(VOTER);
      await shows(page, "#owners", new RegExp(`${OWNER}: not a memberknown only to candidates`, "u"));
      await shows(page, "#troubled", /1 needs attention/);
    });
  });
}
