// SPDX-License-Identifier: BSD-3-Clause
// DOM and formatting helpers. Names, tags, and values are untrusted, so text is never parsed as HTML.

const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Co}\p{Cn}\p{Cs}]/gu;
const NUMBER = new Intl.NumberFormat("en");
const TIME = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const DAY = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });
const DAY_MS = 86_400_000;

/** Creates an element, omitting attributes that are null or false. */
export function element(tag, attributes = {}, ...children) {
  const created = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== null && value !== false) created.setAttribute(name, value);
  }
  created.append(...children);
  return created;
}

/** Replaces control, bidirectional, and other invisible characters that could disguise nearby text. */
export function visible(text) {
  return String(text ?? "").replace(INVISIBLE, "\u{fffd}");
}

/** Like visible(), but for a key, whose escape sequences can stand for any character. */
export function visibleKey(key) {
  return key.replace(INVISIBLE, (character) => encodeURIComponent(character).toLowerCase().replaceAll("%", "\\x"));
}

/** Renders an untrusted name in its own style, so that it cannot be mistaken for the page's text. */
export function name(text) {
  return element("bdi", { class: "name" }, visible(text));
}

/** A name that opens the member's details. */
export function memberButton(member) {
  return element("button", { type: "button", class: "member", "data-member": member }, name(member));
}

/** Renders a message from the node, which quotes commands in backticks. */
export function withCode(text) {
  return visible(text)
    .split(/`([^`]+)`/)
    .map((piece, i) => (i % 2 === 1 ? element("code", {}, piece) : piece));
}

export function count(number) {
  return NUMBER.format(Math.round(number));
}

/** "1 member", "2 members". */
export function pluralize(number, noun) {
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
