// SPDX-License-Identifier: BSD-3-Clause
// Draws map cells and labels on a canvas. Most cells are squares, which draw ten times faster than other shapes.

import { LABEL } from "./layout.js";
import { STATUSES } from "./status.js";
import { count, visible } from "./text.js";

const DIMMED_OPACITY = 0.22; // opacity of filtered-out members
const SHAPE_MIN = 3; // pixels; in a smaller cell, a shape would only make the color pale
const [NAME_LEFT, NAME_RIGHT] = [26, 8]; // the margins of the name in a cell
const PATHS = Object.fromEntries(Object.entries(STATUSES).map(([status, { shape }]) => [status, new Path2D(shape)]));

export class Painter {
  #colors = new Map();

  constructor(canvas) {
    this.canvas = canvas;
    this.context = canvas.getContext("2d");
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
    this.context.setTransform(this.scale, 0, 0, this.scale, 0, 0);
  }

  color(name) {
    if (!this.#colors.has(name)) this.#colors.set(name, this.style.getPropertyValue(`--${name}`).trim());
    return this.#colors.get(name);
  }

  /** Clears a rectangle, plus a margin because drawing may have rounded outward. */
  clear(x = 0, y = 0, width = this.canvas.width, height = this.canvas.height, margin = 0.5) {
    this.context.clearRect(x - margin, y - margin, width + 2 * margin, height + 2 * margin);
  }

  /** Returns the width of a cell that shows the whole name of each of these members. */
  measureNames(members) {
    this.context.font = `600 13px ${getComputedStyle(this.canvas).fontFamily}`;
    const widths = members.map((member) => this.context.measureText(visible(member.name)).width);
    return Math.ceil(Math.max(0, ...widths)) + NAME_LEFT + NAME_RIGHT;
  }

  /** Draws a member's cell, dimmed if it is filtered out. */
  cell(member, status, x, y, cell, isDimmed) {
    this.context.globalAlpha = isDimmed ? DIMMED_OPACITY : 1;
    if (cell.isNamed) this.#tile(member, status, x, y, cell);
    else this.#shape(status, x, y, cell.height, cell.width);
    this.context.globalAlpha = 1;
  }

  /** Draws a zone's name, member count, and number of failing members. */
  label(block, failing) {
    const { context } = this;
    this.clear(block.x, block.top - LABEL, block.width, LABEL - 2);
    context.textBaseline = "alphabetic";
    const draw = (text, x, color, weight = "") => {
      context.font = `${weight} 12px ${this.font}`;
      context.fillStyle = this.color(color);
      context.fillText(text, x, block.top - 8, Math.max(1, block.x + block.width - x));
      return x + context.measureText(text).width + 7;
    };
    let x = draw(visible(block.name), block.x, "ink", "600");
    if (x < block.x + block.width - 8) x = draw(count(block.count), x, "quiet");
    if (failing > 0 && x < block.x + block.width - 8) draw(`${count(failing)} failing`, x, "dead-text", "600");
  }

  #tile(member, status, x, y, cell) {
    const { context } = this;
    context.save();
    context.fillStyle = this.color(`${status}-tile`);
    context.beginPath();
    context.roundRect(x, y, cell.width, cell.height, 3);
    context.fill();
    context.clip();
    this.#shape(status, x + 9, y + 9, 10);
    context.fillStyle = this.color(`${status}-text`);
    context.font = `${status === "alive" ? 500 : 600} 13px ${this.font}`;
    context.textBaseline = "middle";
    context.fillText(visible(member.name), x + NAME_LEFT, y + cell.height / 2 + 1, cell.width - NAME_LEFT - NAME_RIGHT);
    context.restore();
  }

  /** Draws a status shape, aligned to device pixels so that its edges stay sharp. */
  #shape(status, x, y, size, width = size) {
    const { context, scale } = this;
    const [left, top, side, wide] = [x, y, size, width].map((length) => Math.round(length * scale));
    context.fillStyle = this.color(status);
    if (status === "alive" || size < SHAPE_MIN) return context.fillRect(left / scale, top / scale, wide / scale, side / scale);
    context.setTransform(side / 10, 0, 0, side / 10, left, top);
    context.fill(PATHS[status], "evenodd");
    context.setTransform(scale, 0, 0, scale, 0, 0);
  }
}
