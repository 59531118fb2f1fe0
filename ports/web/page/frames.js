// SPDX-License-Identifier: BSD-3-Clause
// Schedules drawing. The map and the verdict are drawn in each frame after a change; text parts twice a second.

const CALM_MS = 500;

export class Frames {
  #isAsked = false;
  #changes = 0;
  #timer = 0;

  /** watched(): draws, or returns false if there is nothing yet; read: functions that each draw a part. */
  constructor(watched, read) {
    this.watched = watched;
    this.parts = read.map((draw) => ({ draw, drawnAt: 0, seen: 0 }));
  }

  /** Something has changed. */
  ask() {
    this.#changes++;
    this.#wake();
  }

  /** The reader has changed something, so all parts are drawn without delay. */
  askNow() {
    for (const part of this.parts) part.drawnAt = 0;
    this.ask();
  }

  /** Hidden pages get no frames, not even one that was asked for before, so a timer keeps their title current. */
  #wake() {
    if (this.#isAsked) return;
    this.#isAsked = true;
    let timer = 0;
    const frame = () => {
      if (timer === null) return;
      clearTimeout(timer);
      timer = null;
      this.#isAsked = false;
      if (this.watched()) this.#drawPart();
    };
    timer = setTimeout(frame, CALM_MS);
    if (!document.hidden) requestAnimationFrame(frame);
  }

  /** Draws one part per frame, so that no frame takes long. */
  #drawPart() {
    const late = this.parts.filter((part) => part.seen < this.#changes);
    if (late.length === 0) return;
    const part = late.reduce((a, b) => (a.drawnAt <= b.drawnAt ? a : b));
    const wait = part.drawnAt + CALM_MS - performance.now();
    if (part.drawnAt > 0 && wait > 0) {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#wake(), wait);
      return;
    }
    Object.assign(part, { drawnAt: performance.now(), seen: this.#changes });
    part.draw();
    this.#wake();
  }
}
