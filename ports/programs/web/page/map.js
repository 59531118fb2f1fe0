// SPDX-License-Identifier: BSD-3-Clause
// The member map, with one cell per member. Only changed cells are redrawn. The cursor and the rings around failing
// members are on a separate overlay canvas.

import { cellAt, cornerOf, layOut } from "./layout.js";
import { Painter } from "./paint.js";
import { patch } from "./patch.js";
import { selectionOf } from "./selection.js";
import { FAILING } from "./status.js";
import { visible } from "./text.js";

const RINGS_MAX = 12; // per status; with more members, the colored cells suffice
const HEIGHT_SHARE = 0.56; // share of the window's height
const HEIGHT_MIN = 260;
const NAMED_MAX = 1500; // more cells with names fit on no screen

export class MemberMap {
  #cursorId = null; // an index would point at another member, or at none, after the list has changed
  #isKeyboardCursor = false; // a screen reader follows the keyboard, but not the pointer
  #drawnAs = []; // what the cells depend on, apart from each member's status

  /** hint is the tooltip element. open(name) handles a selection, and announce(text) informs screen readers. */
  constructor({ cells, marks, hint, state, open, announce }) {
    Object.assign(this, { hint, state, members: state.members, open, announce, root: marks });
    this.cells = new Painter(cells);
    this.marks = new Painter(marks);
    marks.addEventListener("pointermove", (event) => this.#handlePointer(event));
    marks.addEventListener("pointerleave", () => this.#moveTo(-1));
    marks.addEventListener("click", (event) => (this.#handlePointer(event), this.#choose()));
    marks.addEventListener("keydown", (event) => this.#handleKey(event));
    marks.addEventListener("blur", () => this.#moveTo(-1));
  }

  /** Forces a full redraw, for use after the size or colors change. */
  invalidate() {
    this.#drawnAs = [];
  }

  draw() {
    const { members } = this;
    const { isShown, key } = selectionOf(this.state);
    const as = [members.version, this.state.knowsMembers, ...key];
    const isOutdated = as.some((value, i) => value !== this.#drawnAs[i]);
    if (isOutdated) this.#drawAll(isShown);
    else for (const member of members.changed) this.#redraw(member, isShown);
    if (members.changed.size > 0 || isOutdated) this.#drawLabels();
    if (members.changed.size > 0 || isOutdated || !this.hint.hidden) this.#drawMarks();
    this.#announceCursor();
    this.#drawnAs = as;
    members.changed.clear();
  }

  /** The member under the cursor, or undefined. */
  get #pointed() {
    return this.members.byId.get(this.#cursorId);
  }

  #statusOf(member) {
    return this.state.statusOf(member).status;
  }

  #drawAll(isShown) {
    const { zones, sorted } = this.members;
    const width = this.root.parentElement.clientWidth;
    const heightMax = Math.max(HEIGHT_MIN, window.innerHeight * HEIGHT_SHARE);
    this.layout = layOut(zones, width, heightMax, this.cells.measureNames(sorted.slice(0, NAMED_MAX)));
    this.cells.reset(width, this.layout.height);
    this.marks.reset(width, this.layout.height);
    if (this.layout.cell.gap === 0) for (const block of this.layout.blocks) this.#drawRuns(block, isShown);
    else for (const member of sorted) this.#drawOne(member, isShown);
  }

  /** Draws each run of identical adjacent cells as one rectangle. */
  #drawRuns({ first, count, columns }, isShown) {
    const [{ sorted }, { cell }] = [this.members, this.layout];
    for (let from = 0, to = 1; to <= count; to++) {
      const [member, next] = [sorted[first + from], sorted[first + to]];
      if (to < count && to % columns !== 0 && next.status === member.status && isShown(next) === isShown(member)) continue;
      this.#drawOne(member, isShown, { ...cell, width: (to - from) * cell.width });
      from = to;
    }
  }

  #redraw(member, isShown) {
    if (this.members.byId.get(member.id) !== member) return; // removed since it changed
    const { width, height, gap } = this.layout.cell;
    this.cells.clear(...cornerOf(this.layout, member.index), width, height, gap > 0 ? 0.5 : 0);
    this.#drawOne(member, isShown);
  }

  #drawOne(member, isShown, cell = this.layout.cell) {
    this.cells.cell(member, this.#statusOf(member), ...cornerOf(this.layout, member.index), cell, !isShown(member));
  }

  #drawLabels() {
    this.failing = [...this.members.notAlive].filter((member) => FAILING.includes(this.#statusOf(member)));
    this.failing.sort((a, b) => a.index - b.index);
    for (const block of this.layout.blocks) {
      const isInside = ({ index }) => index >= block.first && index < block.first + block.count;
      this.cells.label(block, this.failing.filter(isInside).length);
    }
  }

  #drawMarks() {
    this.marks.clear();
    for (const status of this.layout.cell.isNamed ? [] : FAILING) {
      const alike = this.failing.filter((member) => this.#statusOf(member) === status);
      if (alike.length <= RINGS_MAX) for (const member of alike) this.#drawRing(member);
    }
    this.hint.hidden = this.#pointed?.index === undefined;
    if (this.hint.hidden) return;
    this.#frame(this.#pointed.index, 2, "ink");
    this.#drawHint(this.#pointed);
  }

  #frame(index, margin, color) {
    const { context } = this.marks;
    const { width, height } = this.layout.cell;
    const [x, y] = cornerOf(this.layout, index);
    context.strokeStyle = this.marks.color(color);
    context.lineWidth = 2;
    context.beginPath();
    context.roundRect(x - margin, y - margin, width + 2 * margin, height + 2 * margin, 3);
    context.stroke();
    return [x + width + margin, y + height / 2];
  }

  #drawRing(member) {
    const { context } = this.marks;
    const [x, y] = this.#frame(member.index, 4, this.#statusOf(member));
    const text = visible(member.name);
    context.font = `600 12px ${this.marks.font}`;
    context.textBaseline = "middle";
    const width = context.measureText(text).width + 10;
    const left = x + width + 4 > this.root.clientWidth ? x - width - this.layout.cell.width - 12 : x + 4;
    context.fillStyle = this.marks.color(this.#statusOf(member));
    context.beginPath();
    context.roundRect(left, y - 9, width, 18, 3);
    context.fill();
    context.fillStyle = this.marks.color("paper");
    context.fillText(text, left + 5, y + 1);
  }

  #drawHint(member) {
    const [x, y] = cornerOf(this.layout, member.index);
    patch(this.hint, `${visible(member.name)}, ${this.state.statusOf(member).text}, zone ${visible(member.zone)}`);
    this.hint.style.left = `${Math.min(x, this.root.clientWidth - this.hint.offsetWidth)}px`;
    this.hint.style.top = `${y + this.layout.cell.height + 8}px`;
  }

  #announceCursor() {
    this.announce(this.#isKeyboardCursor && !this.hint.hidden ? this.hint.textContent : "");
  }

  #handlePointer(event) {
    this.#isKeyboardCursor = false;
    const box = this.root.getBoundingClientRect();
    this.#moveTo(cellAt(this.layout, event.clientX - box.left, event.clientY - box.top));
  }

  #choose() {
    if (this.#pointed !== undefined) this.open(this.#pointed.name);
  }

  #moveTo(index) {
    const id = this.members.sorted[index]?.id ?? null;
    if (id === this.#cursorId) return;
    this.#cursorId = id;
    this.#drawMarks();
  }

  #handleKey(event) {
    const last = this.members.sorted.length - 1;
    const at = this.#pointed?.index ?? -1;
    const block = this.layout.blocks.findLast((b) => b.first <= Math.max(0, at));
    const targets = {
      ArrowLeft: at - 1,
      ArrowRight: at + 1,
      ArrowUp: at - block.columns,
      ArrowDown: at + block.columns,
      Home: 0,
      End: last,
      PageDown: this.failing.find((member) => member.index > at)?.index ?? at,
      PageUp: this.failing.findLast((member) => member.index < at)?.index ?? at,
    };
    if (event.key === "Enter" || event.key === " ") this.#choose();
    else if (event.key in targets) this.#moveTo(Math.min(last, Math.max(0, targets[event.key])));
    else return;
    event.preventDefault();
    this.#isKeyboardCursor = true;
    this.#announceCursor();
  }
}
