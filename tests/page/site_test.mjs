// SPDX-License-Identifier: BSD-3-Clause
// Builds the documentation site in strict mode and tests it in Chromium: site_test.mjs BUILD
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFile, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { basename, extname, resolve } from "node:path";
import { after, test } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";

import { launch, open, shows } from "./browser.mjs";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const SITE = resolve(process.argv[2], "html");
const TYPES = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml" };
const SEARCHES = {
  "fanout": "/how-gossip-works.html",
  "convergence": "/how-gossip-works.html",
  "key rotation": "/key-rotation.html",
  "network partition": "/partitions.html",
  "split brain": "/partitions.html",
  "rolling upgrade": "/upgrades.html",
  "false positive": "/failure-detection.html",
  "session replication": "/session-replication.html",
  hugepages: "/dpdk.html",
};

// Build first, so that a broken site fails even where the browser tests are skipped.
execFileSync(`${ROOT}/scripts/docs`, [process.argv[2]], { stdio: "inherit" });
const browser = await launch();
const server = createServer((request, response) => {
  const path = SITE + new URL(request.url, "http://localhost").pathname;
  readFile(path, (error, body) =>
    response.writeHead(error ? 404 : 200, { "Content-Type": TYPES[extname(path)] ?? "text/plain" }).end(body),
  );
});
await once(server.listen(0, "127.0.0.1"), "listening");
const origin = `http://127.0.0.1:${server.address().port}`;
after(() => browser.close().then(() => server.close()));

const read = (path) => readFileSync(path, "utf8");
const captures = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]);

async function visit(path, check) {
  const page = await open(browser, origin + path);
  try {
    await check(page);
    assert.deepEqual(page.errors, []);
    const external = page.requests.filter((url) => !url.startsWith(origin) && !url.startsWith("data:"));
    assert.deepEqual(external, []);
  } finally {
    await page.close();
  }
}

async function search(page, phrase) {
  await page.click(".md-search__input");
  await page.$eval(".md-search__input", (input) => input.select());
  await page.keyboard.press("Backspace");
  await shows(page, ".md-search-result__meta", /Type to start/);
  await page.waitForFunction(() => !document.querySelector(".md-search-result__item"));
  // Insert the whole phrase at once, so that no results for a prefix appear.
  await page.keyboard.sendCharacter(phrase);
  await page.keyboard.press("End");
  await page.waitForSelector(".md-search-result__item");
  return page.$$eval(".md-search-result__item", (items) => items.map((item) => item.querySelector("a").pathname));
}

// The searches share a page, because each page load builds the index again.
test("searching ranks the right page among the first three", (context) =>
  visit("/index.html", async (page) => {
    await shows(page, ".md-search-result__meta", /Type to start/);
    for (const [phrase, expected] of Object.entries(SEARCHES)) {
      await context.test(`"${phrase}" finds ${expected}`, async (subtest) => {
        const paths = (await search(page, phrase)).slice(0, 3);
        subtest.diagnostic(paths.join(" "));
        assert.ok(paths.includes(expected));
      });
    }
  }));

test("the API page leads to the Doxygen reference", () =>
  visit("/reference/api.html", async (page) => {
    await Promise.all([page.waitForNavigation(), page.click(".md-button")]);
    await shows(page, ".contents", /agent\.h/);
  }));

test("a citation leads to its man page", () =>
  visit("/quickstart.html", async (page) => {
    await Promise.all([page.waitForNavigation(), page.click('article a[href="man/starlingd.8.html"]')]);
    await shows(page, "article dt", /--config FILE/);
  }));

test("the site omits the READMEs of the tests", () => assert.ok(!existsSync(`${SITE}/source/tests`)));

test("every local link leads to an existing file and anchor", () => {
  const { docs } = JSON.parse(read(`${SITE}/search/search_index.json`));
  const broken = [];
  for (const name of new Set(docs.map(({ location }) => location.split("#")[0]))) {
    for (const link of new Set(captures(read(`${SITE}/${name}`), / (?:href|src)="([^":&]+)"/g))) {
      const url = new URL(link, pathToFileURL(`${SITE}/${name}`));
      if (!existsSync(url) || (url.hash && !read(url).includes(`id="${decodeURIComponent(url.hash.slice(1))}"`))) {
        broken.push(`${name}: ${link}`);
      }
    }
  }
  assert.deepEqual(broken, []);
});

for (const [page, source, pattern, prefix] of [
  ["alarms", "ports/management/alarms/alarms.h", /X\(\w+, "([\w-]+)"/g, 'id="'],
  ["events", "lib/host/event_types.h", /X\(\w+, "([\w-]+)"/g, 'id="'],
  ["metrics", "ports/programs/web/metrics.c", /"(starling_\w+)/g, "<code>"],
  ["commands", `${SITE}/../dataplane/config/completion/tables.sh`, /'([\w -]+)'\) echo/g, '">starling '],
  ["options", "scripts/packaging/starlingd.conf.example", /^#? ?(\w+) =/gm, "."],
]) {
  test(`the ${page} reference lists every name in ${basename(source)}`, () => {
    const names = captures(read(resolve(ROOT, source)), pattern);
    const html = read(`${SITE}/reference/${page}.html`);
    assert.notEqual(names.length, 0);
    assert.deepEqual(names.filter((name) => !html.includes(prefix + name)), []);
  });
}
