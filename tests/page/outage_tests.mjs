// SPDX-License-Identifier: BSD-3-Clause
// Tests the page of a node with 89 groups and a table among 1,000 emulated members, and then takes the server and the node away.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { open, shows } from "./browser.mjs";
import { Daemons, reservePort } from "./daemons.mjs";
import { NARROW, WIDE, hasChartPieces, hideProblems, isInView, openMember, textOf } from "./screen.mjs";

const NODE = "real";
const group = (name, candidates) => `[group ${name}]\ncandidates = ${candidates}\nrequire_quorum = no\n`;
const GROUPS = Array.from({ length: 88 }, (_, i) => group(`service-${i + 1}`, NODE));
const CONFIG = `[failover]\nvoters = ${NODE}\n${GROUPS.join("")}${group("troubled", `${NODE}, absent`)}table = sessions\n`;
const HEALTHY = /alive|serving|verified|active:|link up|No packets dropped|No recent suspicions|100 %/;

/**
 * @param {Daemons} daemons
 * @returns {Promise<string>} The URL of the page.
 */
async function startCluster(daemons) {
  await daemons.createKey();
  daemons.startNode(NODE, await reservePort(), CONFIG, ...(await daemons.startCrowd(1000)));
  return daemons.startWeb(NODE);
}

/**
 * Defines the tests, which share the daemons and a page.
 * @param {import("puppeteer-core").Browser} browser
 * @param {string} build
 */
export function outageTests(browser, build) {
  let daemons, page, url;
  const isConnected = () => shows(page, "#legend", /\d{3} alive/).then(() => page.waitForSelector("#lost[hidden]"));
  // The status filter lists every status.
  const readReports = async () => (await textOf(page, "body")).replace(await textOf(page, "#filters"), "");

  before(async () => {
    daemons = new Daemons(build);
    url = await startCluster(daemons);
    page = await open(await browser.createBrowserContext(), url);
    await page.setViewport(WIDE);
  });
  afterEach(() => assert.deepEqual(page.errors.splice(0), []));
  after(() => Promise.all([page?.browserContext().close(), daemons.close()]));

  test("89 groups leave room for the members, and the troubled one comes first", async () => {
    await shows(page, "#found", /^1,001 of 1,001/);
    await shows(page, "#troubled", /^89 groups, 1 needs attention$/);
    await shows(page, "#owners tr", /^troubledrealabsent: not a member/);
    await hideProblems(page);
    assert.ok(await isInView(page, "#legend"));
    await page.click("#all-groups");
    await page.setViewport(NARROW);
    const lines = await page.$$eval("#owners th .name", (names) => names.map((name) => name.getClientRects().length));
    assert.deepEqual(lines, Array(89).fill(1));
    await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth, { polling: 100 });
    await page.click("#all-groups");
    await page.setViewport(WIDE);
  });

  test("a filter among 1,000 members gives the CLI's answer", async () => {
    await isConnected();
    const names = (await daemons.cli(NODE, "members", "--name", "*7", "--names")).trim().split("\n");
    assert.ok(names.length > 1);
    await page.type("[name=name]", "*7");
    await shows(page, "#found", new RegExp(`^${names.length} of 1,001`, "u")).finally(() => page.click("#filters [type=reset]"));
  });

  test("a killed daemon", async (context) => {
    await isConnected();
    await hasChartPieces(page, 1);
    await page.focus("[name=name]");
    await page.keyboard.sendCharacter(NODE);
    await openMember(page, NODE);
    await shows(page, "#details", /Statusalive/);
    await daemons.kill(NODE);
    await shows(page, "#lost", /^Disconnected: cannot reach/);

    await context.test("leaves nothing that reads as healthy", async () => assert.doesNotMatch(await readReports(), HEALTHY));
    await context.test("has its notice in view, with and without the details", async () => {
      const isInDetails = await isInView(page, "[role=alert]");
      await page.keyboard.press("Escape");
      await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
      assert.deepEqual([isInDetails, await isInView(page, "[role=alert]")], [true, true]);
    });
    await context.test("gives a new page a notice without backticks, and no stray icons", async () => {
      await using other = await open(page.browserContext(), url);
      await shows(other, "#lost", /^Disconnected: cannot reach/);
      assert.doesNotMatch(await textOf(other, "#lost"), /`/);
      assert.equal(await other.$$eval(".mark", (marks) => marks.length), 0);
    });
    // The gap must be wider than the line. Each failed request takes a second.
    for (let i = 0; i < 2; i++) await page.waitForResponse((response) => response.url().endsWith("v1/stats"));
    daemons.restart(NODE);
    await context.test("leaves a gap in the charts", () => hasChartPieces(page, 2));
  });

  test("a paused server is reported before its request times out", async (context) => {
    await isConnected();
    await page.focus("#marks");
    await page.keyboard.press("Home");
    await shows(page, "#said", /alive/);
    {
      using _ = daemons.pause(`web ${NODE}`);
      const start_ms = Date.now();
      await shows(page, "#lost:not([hidden])", /^Disconnected: starling-web or its daemon is not responding/);
      context.diagnostic(`the notice took ${Date.now() - start_ms} ms`);
      assert.doesNotMatch(await readReports(), HEALTHY);
    }
    await isConnected();
  });
}
