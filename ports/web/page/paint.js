// SPDX-License-Identifier: BSD-3-Clause
// Draws cells and what is written beside them. A square, which almost all cells are, costs a tenth of another shape.

import { LABEL } from "./layout.js";
import { STATUSES, drawnStatus } from "./status.js";
import { count, visible } from "./text.js";

const SOFT = 0.22; // opacity of members that a filter leaves out
const SHAPE_MIN = 3; // pixels; in a smaller cell, a shape would only make the color pale
const PATHS = Object.fromEntries(Object.entries(STATUSES).map(([status, { shape }]) => [status, new Path2D(shape)]));

export class Painter {
  #colors = new Map();

  constructor(canvas) {
    this.canvas = canvas;
    this.pen = canvas.getContext("2d");
  }

  /** Sizes the canvas, which clears it, and reads the colors again. */
  reset(width, height) {
    this.scale = window.devicePixelRatio || 1;
    this.canvas.width = Math.round(width * this.scale);
    this.canvas.height = Math.round(height * this.scale);
    this.canvas.style.height = `${height}px`;
    this.style = getComputedStyle(this.canvas);
    this.font = this.style.fontFamily;
    this.#colors.clear();
    this.pen.setTransform(this.scale, 0, 0, this.scale, 0, 0);
  }

  color(name) {
    if (!this.#colors.has(name)) this.#colors.set(name, this.style.getPropertyValue(`--${name}`).trim());
    return this.#colors.get(name);
  }

  /** margin: what was drawn may be rounded outwards. */
  clear(x = 0, y = 0, width = this.canvas.width, height = this.canvas.height, margin = 0.5) {
    this.pen.clearRect(x - margin, y - margin, width + 2 * margin, height + 2 * margin);
  }

  /** isSoft: a filter leaves it out. */
  cell(member, x, y, cell, isSoft) {
    const status = drawnStatus(member);
    this.pen.globalAlpha = isSoft ? SOFT : 1;
    if (cell.isNamed) this.#tile(member, status, x, y, cell);
    else this.#shape(status, x, y, cell.height, cell.width);
    this.pen.globalAlpha = 1;
  }

  /** A zone's name, how many members it has, and how many of them are failing. */
  label(block, failing) {
    const { pen } = this;
    this.clear(block.x, block.top - LABEL, block.width, LABEL - 2);
    pen.textBaseline = "alphabetic";
    const draw = (text, x, color, weight = "") => {
      pen.font = `${weight} 12px ${this.font}`;
      pen.fillStyle = this.color(color);
      pen.fillText(text, x, block.top - 8, Math.max(1, block.x + block.width - x));
      return x + pen.measureText(text).width + 7;
    };
    let x = draw(visible(block.name), block.x, "ink", "600");
    if (x < block.x + block.width - 8) x = draw(count(block.count), x, "quiet");
    if (failing > 0 && x < block.x + block.width - 8) draw(`${count(failing)} failing`, x, "dead-text", "600");
  }

  #tile(member, status, x, y, cell) {
    const { pen } = this;
    pen.save();
    pen.fillStyle = this.color(`${status}-tile`);
    pen.beginPath();
    pen.roundRect(x, y, cell.width, cell.height, 3);
    pen.fill();
    pen.clip();
    this.#shape(status, x + 9, y + 9, 10);
    pen.fillStyle = this.color(`${status}-text`);
    pen.font = `${status === "alive" ? 500 : 600} 13px ${this.font}`;
    pen.textBaseline = "middle";
    pen.fillText(visible(member.name), x + 26, y + cell.height / 2 + 1);
    pen.restore();
  }

  /** On whole pixels of the screen, so that edges stay sharp. */
  #shape(status, x, y, size, width = size) {
    const { pen, scale } = this;
    const [left, top, side, wide] = [x, y, size, width].map((length) => Math.round(length * scale));
    pen.fillStyle = this.color(status);
    if (status === "alive" || size < SHAPE_MIN) return pen.fillRect(left / scale, top / scale, wide / scale, side / scale);
    pen.setTransform(side / 10, 0, 0, side / 10, left, top);
    pen.fill(PATHS[status], "evenodd");
    pen.setTransform(scale, 0, 0, scale, 0, 0);
  }
}
