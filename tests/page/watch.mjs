// SPDX-License-Identifier: BSD-3-Clause
// Opens the page and prints each headline that it shows, with the time in ms since 1970: watch.mjs ADDRESS
// Runs until it receives SIGTERM.
import { launch, open } from "./browser.mjs";

const browser = await launch();
process.on("SIGTERM", () => browser.close().then(() => process.exit(0)));
const page = await open(browser, process.argv[2]);
await page.exposeFunction("report", (text, at) => console.log(at, text));
await page.evaluate(() => {
  const title = document.getElementById("title");
  const tell = () => window.report(title.textContent, Date.now());
  new MutationObserver(tell).observe(title, { childList: true, subtree: true, characterData: true });
  tell();
});
