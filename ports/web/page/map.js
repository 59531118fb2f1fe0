// SPDX-License-Identifier: BSD-3-Clause
// A cell for each member. Only cells that changed are drawn again. Marks that lie above them (the cursor, rings around
// failing members) have a canvas of their own.

import { cellAt, cornerOf, layOut } from "./layout.js";
import { Painter } from "./paint.js";
import { FAILING, drawnStatus } from "./status.js";
import { visible } from "./text.js";

const RINGS_MAX = 12; // per status; with more members, the colored cells suffice
const HEIGHT_SHARE = 0.56; // share of the window's height
const HEIGHT_MIN = 260;

export class MemberMap {
  cursor = -1;
  #version = -1;

  /** hint: an element; open(member): a member was chosen; say(text): for screen readers. */
  constructor({ cells, marks, hint, open, say }) {
    Object.assign(this, { hint, open, say, root: marks });
    this.cells = new Painter(cells);
    this.marks = new Painter(marks);
    marks.addEventListener("pointermove", (event) => this.#point(event));
    marks.addEventListener("pointerleave", () => this.#moveTo(-1));
    marks.addEventListener("click", (event) => this.#point(event) && this.#choose());
    marks.addEventListener("keydown", (event) => this.#press(event));
    marks.addEventListener("blur", () => this.#moveTo(-1));
  }

  /** Everything is drawn again next time: another size, other colors, another filter. */
  invalidate() {
    this.#version = -1;
  }

  /** isShown(member): false for members that a filter leaves out. */
  draw(members, isShown) {
    this.members = members;
    if (this.#version !== members.version) this.#drawAll(isShown);
    else for (const member of members.changed) this.#redraw(member, isShown);
    if (members.changed.size > 0 || this.#version !== members.version) this.#drawLabels();
    this.#version = members.version;
    members.changed.clear();
    this.#drawMarks();
  }

  #drawAll(isShown) {
    const width = this.root.parentElement.clientWidth;
    const heightMax = Math.max(HEIGHT_MIN, window.innerHeight * HEIGHT_SHARE);
    this.layout = layOut(this.members.zones, width, heightMax);
    this.cells.reset(width, this.layout.height);
    this.marks.reset(width, this.layout.height);
    if (this.layout.cell.gap === 0) for (const block of this.layout.blocks) this.#drawRuns(block, isShown);
    else for (const member of this.members.sorted) this.#drawOne(member, isShown);
  }

  /** Draws neighbors that look alike as one wide cell. */
  #drawRuns({ first, count, columns }, isShown) {
    const [{ sorted }, { cell }] = [this.members, this.layout];
    for (let from = 0, to = 1; to <= count; to++) {
      const [member, next] = [sorted[first + from], sorted[first + to]];
      if (to < count && to % columns !== 0 && next.status === member.status && isShown(next) === isShown(member)) continue;
      const run = { ...cell, width: (to - from) * cell.width };
      this.cells.cell(member, ...cornerOf(this.layout, member.place), run, !isShown(member));
      from = to;
    }
  }

  #redraw(member, isShown) {
    if (this.members.byId.get(member.id) !== member) return; // it has gone since
    const { width, height, gap } = this.layout.cell;
    this.cells.clear(...cornerOf(this.layout, member.place), width, height, gap > 0 ? 0.5 : 0);
    this.#drawOne(member, isShown);
  }

  #drawOne(member, isShown) {
    const [x, y] = cornerOf(this.layout, member.place);
    this.cells.cell(member, x, y, this.layout.cell, !isShown(member));
  }

  #drawLabels() {
    this.failing = [...this.members.unwell].filter((member) => FAILING.includes(member.status));
    this.failing.sort((a, b) => a.place - b.place);
    for (const block of this.layout.blocks) {
      const isInside = ({ place }) => place >= block.first && place < block.first + block.count;
      this.cells.label(block, this.failing.filter(isInside).length);
    }
  }

  #drawMarks() {
    this.marks.clear();
    for (const status of this.layout.cell.isNamed ? [] : FAILING) {
      const alike = this.failing.filter((member) => member.status === status);
      if (alike.length <= RINGS_MAX) for (const member of alike) this.#drawRing(member);
    }
    if (this.cursor >= 0) this.#frame(this.cursor, 2, "ink");
  }

  #frame(place, room, color) {
    const { pen } = this.marks;
    const { width, height } = this.layout.cell;
    const [x, y] = cornerOf(this.layout, place);
    pen.strokeStyle = this.marks.color(color);
    pen.lineWidth = 2;
    pen.beginPath();
    pen.roundRect(x - room, y - room, width + 2 * room, height + 2 * room, 3);
    pen.stroke();
    return [x + width + room, y + height / 2];
  }

  #drawRing(member) {
    const { pen } = this.marks;
    const [x, y] = this.#frame(member.place, 4, member.status);
    const text = visible(member.name);
    pen.font = `600 12px ${this.marks.font}`;
    pen.textBaseline = "middle";
    const width = pen.measureText(text).width + 10;
    const left = x + width + 4 > this.root.clientWidth ? x - width - this.layout.cell.width - 12 : x + 4;
    pen.fillStyle = this.marks.color(member.status);
    pen.beginPath();
    pen.roundRect(left, y - 9, width, 18, 3);
    pen.fill();
    pen.fillStyle = this.marks.color("paper");
    pen.fillText(text, left + 5, y + 1);
  }

  #point(event) {
    const box = this.root.getBoundingClientRect();
    this.#moveTo(this.layout ? cellAt(this.layout, event.clientX - box.left, event.clientY - box.top) : -1);
    return this.cursor >= 0;
  }

  #choose() {
    if (this.cursor >= 0) this.open(this.members.sorted[this.cursor]);
  }

  #moveTo(place) {
    if (place === this.cursor || !this.layout) return;
    this.cursor = place;
    this.#drawMarks();
    this.hint.hidden = place < 0;
    if (place < 0) return;
    const member = this.members.sorted[place];
    const [x, y] = cornerOf(this.layout, place);
    this.hint.textContent = `${visible(member.name)}, ${member.status}, zone ${visible(member.zone)}`;
    this.hint.style.left = `${Math.min(x, this.root.clientWidth - this.hint.offsetWidth)}px`;
    this.hint.style.top = `${y + this.layout.cell.height + 8}px`;
  }

  #press(event) {
    const last = this.members.sorted.length - 1;
    const block = this.layout.blocks.findLast((b) => b.first <= Math.max(0, this.cursor));
    const at = this.cursor;
    const places = {
      ArrowLeft: at - 1,
      ArrowRight: at + 1,
      ArrowUp: at - block.columns,
      ArrowDown: at + block.columns,
      Home: 0,
      End: last,
      PageDown: this.failing.find((member) => member.place > at)?.place ?? at,
      PageUp: this.failing.findLast((member) => member.place < at)?.place ?? at,
    };
    if (event.key === "Enter" || event.key === " ") this.#choose();
    else if (event.key in places) this.#moveTo(Math.min(last, Math.max(0, places[event.key])));
    else return;
    event.preventDefault();
    this.say(this.hint.textContent);
  }
}
