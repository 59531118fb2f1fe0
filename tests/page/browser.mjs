// SPDX-License-Identifier: BSD-3-Clause
// Helpers for testing pages in headless Chromium.
import { existsSync } from "node:fs";

const CHROMIUM = process.env.CHROMIUM ?? "/usr/bin/chromium";
const TIMEOUT_MS = 50_000; // long enough for a busy host

/** Launches Chromium, or exits with the skip status if it or Puppeteer is missing. */
export async function launch() {
  const puppeteer = await import("puppeteer-core").catch(() => null);
  const missing = [
    [existsSync(CHROMIUM), "Chromium is not installed; scripts/install-deps --test-all installs it"],
    [puppeteer !== null, "puppeteer-core is not installed; run: npm ci --prefix tests/page"],
  ].find(([isThere]) => !isThere);
  if (missing) {
    console.log(missing[1]);
    process.exit(77); // meson's number for a skipped test
  }
  // Chromium's sandbox does not work as root, which containers use. The pipe makes Chromium exit with this process.
  // Without the back/forward cache, a page that a tab has left releases its connections and its renderer is reused.
  const args = ["--no-sandbox", "--disable-dev-shm-usage", "--disable-features=BackForwardCache"];
  return puppeteer.launch({ executablePath: CHROMIUM, pipe: true, args, timeout: TIMEOUT_MS });
}

/** Opens a page, and records its errors and requests in page.errors and page.requests. */
export async function open(browser, address) {
  const page = await browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  page.errors = [];
  page.requests = [];
  page.on("pageerror", (error) => page.errors.push(error.stack ?? String(error)));
  page.on("dialog", (dialog) => page.errors.push(`dialog: ${dialog.message()}`) && dialog.dismiss());
  page.on("request", (request) => page.requests.push(request.url()));
  await page.setViewport({ width: 1440, height: 900 });
  await page.goto(address);
  return page;
}

/** Waits until the element's text matches. */
export function shows(page, selector, pattern) {
  const isThere = (at, source) => new RegExp(source, "u").test(document.querySelector(at)?.textContent ?? "");
  return page.waitForFunction(isThere, { polling: "mutation" }, selector, pattern.source);
}
