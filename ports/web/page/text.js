// SPDX-License-Identifier: BSD-3-Clause
// Text for the page. Names, tags and values come from strangers, so all text becomes text nodes, never HTML.

const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Co}\p{Cn}\p{Cs}]/gu;
const NUMBER = new Intl.NumberFormat("en");
const TIME = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const DAY = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });
const DAY_MS = 86_400_000;

/** Makes an element. Attributes that are null or false are left out. */
export function element(tag, attributes = {}, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== null && value !== false) made.setAttribute(name, value);
  }
  made.append(...children);
  return made;
}

const filled = new WeakMap(); // rows by key, of each element

/**
 * Puts rows into an element, and leaves those there that are the same as before, with the reader's focus and selection.
 * rows: [key, make]; the key holds all that is shown.
 */
export function fill(parent, rows) {
  const before = filled.get(parent) ?? new Map();
  const now = new Map(rows.map(([key, make]) => [key, before.get(key) ?? make()]));
  filled.set(parent, now);
  for (const [key, row] of before) if (!now.has(key)) row.remove();
  let next = parent.firstElementChild;
  for (const row of now.values()) {
    if (row === next) next = next.nextElementSibling;
    else parent.insertBefore(row, next);
  }
}

/** Characters that could hide or turn around what stands beside them become visible. */
export function visible(text) {
  return String(text ?? "").replace(INVISIBLE, "\u{fffd}");
}

/** A name from the cluster: set apart, so that it cannot pass for words of the page. */
export function name(text) {
  return element("bdi", { class: "name" }, visible(text));
}

export function count(number) {
  return NUMBER.format(Math.round(number));
}

/** "1 member", "2 members". */
export function counted(number, noun) {
  return `${count(number)} ${noun}${number === 1 ? "" : "s"}`;
}

/** A rate or share, with only its significant digits. */
export function figure(number) {
  if (number === null || number === undefined) return "–";
  if (number !== 0 && Math.abs(number) < 10) return String(Number(number.toFixed(Math.abs(number) < 0.1 ? 3 : 1)));
  return count(number);
}

export function bytes(number) {
  for (const [unit, size] of [
    ["GB", 1e9],
    ["MB", 1e6],
    ["KB", 1e3],
  ]) {
    if (number >= size) return `${figure(number / size)} ${unit}`;
  }
  return `${figure(number)} B`;
}

export function duration(ms) {
  for (const [unit, size] of [
    ["days", 2 * DAY_MS],
    ["h", 7_200_000],
    ["min", 120_000],
  ]) {
    if (ms >= size) return `${Math.floor(ms / (unit === "days" ? DAY_MS : size / 2))} ${unit}`;
  }
  if (ms >= 1000) return `${Number((ms / 1000).toFixed(ms < 10_000 ? 1 : 0))} s`;
  if (ms >= 1) return `${Number(ms.toPrecision(ms < 100 ? 2 : 3))} ms`;
  return `${Math.round(ms * 1000)} µs`;
}

/** A time of the day, with the date unless it is today. */
export function time(ms) {
  const isToday = new Date(ms).toDateString() === new Date().toDateString();
  return isToday ? TIME.format(ms) : `${DAY.format(ms)}, ${TIME.format(ms)}`;
}
