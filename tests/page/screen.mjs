// SPDX-License-Identifier: BSD-3-Clause
// Reads what a user sees on the page, including its canvases.

/** @typedef {import("puppeteer-core").Page} Page */

export const WIDE = { width: 1280, height: 800 };
export const NARROW = { width: 375, height: 667 };

/**
 * Returns true if an element that matches is within the window, and not covered.
 * @param {Page} page
 * @param {string} selector
 * @returns {Promise<boolean>}
 */
export function isInView(page, selector) {
  return page.$$eval(selector, (elements) =>
    elements.some((element) => {
      const { x, y, width, height, bottom } = element.getBoundingClientRect();
      return bottom <= innerHeight && element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    }),
  );
}

/**
 * Hides the list of problems, to which a busy host adds alarms that move everything else down.
 * @param {Page} page
 */
export const hideProblems = (page) => page.addStyleTag({ content: "#alarms { display: none; }" });

/**
 * @param {Page} page
 * @param {string} selector
 * @returns {Promise<string>}
 */
export const textOf = (page, selector) => page.$eval(selector, (element) => element.innerText);

/**
 * Waits until the table of members lists exactly these names.
 * @param {Page} page
 * @param {string[]} names
 */
export function lists(page, names) {
  return page.waitForFunction(
    (wanted) => String([...document.querySelectorAll("#members tbody .name")].map((one) => one.textContent).toSorted()) === wanted,
    { polling: "mutation" },
    String(names.toSorted()),
  );
}

/**
 * Presses a member's name in the table of members. A click would miss if an update moved the row meanwhile.
 * @param {Page} page
 * @param {string} name
 */
export async function openMember(page, name) {
  const button = await page.waitForFunction(
    (wanted) => [...document.querySelectorAll("#members tbody button")].find((one) => one.textContent === wanted),
    { polling: "mutation" },
    name,
  );
  await button.press("Enter");
}

/**
 * Returns the pixels of the map's first cells, which must be in one row. The tooltip shows where each one is.
 * @param {Page} page
 * @param {number} count
 * @returns {Promise<{pixels: string, isDimmed: boolean}[]>}
 */
export function readCells(page, count) {
  return page.evaluate((length) => {
    const [marks, hint, cells] = ["marks", "hint", "cells"].map((id) => document.getElementById(id));
    const corners = Array.from({ length }, (_, i) => {
      marks.dispatchEvent(new KeyboardEvent("keydown", { key: i === 0 ? "Home" : "ArrowRight" }));
      return [parseInt(hint.style.left), parseInt(hint.style.top) - 30];
    });
    return corners.map(([x, y]) => {
      const { data } = cells.getContext("2d").getImageData(x + 2, y, corners[1][0] - corners[0][0] - 8, 16);
      return { pixels: data.join(), isDimmed: data[3] < 255 };
    });
  }, count);
}

/**
 * Waits until the first line of this node's first chart consists of at least `count` separate pieces.
 * @param {Page} page
 * @param {number} count
 */
export function hasChartPieces(page, count) {
  return page.waitForFunction(
    (wanted) => {
      const canvas = document.querySelector("#curves canvas");
      if (canvas === null) return false;
      const { data, width } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
      const columns = new Set();
      // The lines are the only pixels that are not gray.
      for (let at = 0; at < data.length; at += 4) if (Math.abs(data[at + 2] - data[at]) > 60 && data[at + 3] > 30) columns.add((at / 4) % width);
      return [...columns].filter((x) => !columns.has(x - 1) && !columns.has(x - 2)).length >= wanted;
    },
    { polling: 500 },
    count,
  );
}
