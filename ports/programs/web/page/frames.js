// SPDX-License-Identifier: BSD-3-Clause
// Schedules redraws. The map and problem list update in the next animation frame, and other parts twice per second.

const THROTTLE_MS = 500;

export class Frames {
  #isScheduled = false;
  #changes = 0;
  #timer = 0;

  /** drawUrgent() draws the map and the problems, and throttled lists the draw functions of the other parts. */
  constructor(drawUrgent, throttled) {
    this.drawUrgent = drawUrgent;
    this.parts = throttled.map((draw) => ({ draw, drawnAt: 0, seen: 0 }));
  }

  /** Requests a redraw after a data change. */
  request() {
    this.#changes++;
    this.#wake();
  }

  /** Draws everything at once, after user input or the loss of the node. */
  drawNow() {
    this.drawUrgent();
    for (const part of this.parts) part.draw();
  }

  /** Hidden tabs get no animation frames, so a fallback timer keeps their title current. */
  #wake() {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    let timer = 0;
    const frame = () => {
      if (timer === null) return;
      clearTimeout(timer);
      timer = null;
      this.#isScheduled = false;
      this.drawUrgent();
      this.#drawPart();
    };
    timer = setTimeout(frame, THROTTLE_MS);
    if (!document.hidden) requestAnimationFrame(frame);
  }

  /** Draws one part per frame, so that no frame takes long. */
  #drawPart() {
    const late = this.parts.filter((part) => part.seen < this.#changes);
    if (late.length === 0) return;
    const part = late.reduce((a, b) => (a.drawnAt <= b.drawnAt ? a : b));
    const wait = part.drawnAt + THROTTLE_MS - performance.now();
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
