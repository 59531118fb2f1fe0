// SPDX-License-Identifier: BSD-3-Clause
// Member statuses, most severe first. Each has a color (page.css) and, for color-blind users, a shape. Shapes are 10 x
// 10 paths with even-odd fill, used for both canvas and SVG.

const SQUARE = "M0 0H10V10H0Z";

export const STATUSES = {
  dead: { shape: `${SQUARE}M2 3L4 5L2 7L3 8L5 6L7 8L8 7L6 5L8 3L7 2L5 4L3 2Z` },
  unreachable: { shape: "M0 0H10V2H0ZM0 4H10V6H0ZM0 8H10V10H0Z" },
  suspect: { shape: "M5 0L10 10H0Z" },
  unhealthy: { shape: "M5 0L10 5L5 10L0 5Z" },
  revoked: { shape: "M5 0A5 5 0 1 0 5 10A5 5 0 1 0 5 0ZM2 4H8V6H2Z" },
  idle: { text: "out of service", shape: `${SQUARE}M2 2H8V8H2Z` },
  left: { shape: "M3 3H7V7H3Z" },
  alive: { shape: SQUARE },
  unknown: { shape: "M5 0A5 5 0 1 0 5 10A5 5 0 1 0 5 0ZM5 1.5A3.5 3.5 0 1 0 5 8.5A3.5 3.5 0 1 0 5 1.5Z" }, // while disconnected
};

export const textOf = (status) => STATUSES[status]?.text ?? status;

/** Statuses that need an operator's attention. */
export const FAILING = ["dead", "unreachable", "suspect", "unhealthy"];

const IDLE = new Set(["pending", "maintenance", "draining", "expired"]);

/** Returns the status to draw. A member is still alive if only the check of a tag fails, but it needs attention. */
export function drawnStatus(member) {
  if (member.status === "alive" && member.failed_checks?.length > 0) return "unhealthy";
  return IDLE.has(member.status) ? "idle" : member.status;
}

export const severityRank = Object.fromEntries(Object.keys(STATUSES).map((status, i) => [status, i]));

const SVG = "http://www.w3.org/2000/svg";

/** Returns a status icon. It is hidden from screen readers because the adjacent text repeats it. */
export function mark(status) {
  const svg = document.createElementNS(SVG, "svg");
  const path = document.createElementNS(SVG, "path");
  svg.setAttribute("viewBox", "0 0 10 10");
  svg.setAttribute("class", `mark ${status}`);
  svg.setAttribute("aria-hidden", "true");
  path.setAttribute("d", (STATUSES[status] ?? STATUSES.alive).shape);
  path.setAttribute("fill-rule", "evenodd");
  svg.append(path);
  return svg;
}
