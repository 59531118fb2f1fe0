// SPDX-License-Identifier: BSD-3-Clause
// Polls the node through starling-web.

const PATIENCE_MS = 15_000;
const PAUSE_MS = 1000;
const LIST_PAUSE_MS = 300; // events that need a new list rarely come alone
const LIST_COST = 10; // a list that takes long to read is read less often
const MEMBER_PAUSE_MS = 1; // the most for each member: a short list is late only if the node or the network paused
const LIST_AGE_MS = 60_000;

let behind_ms = 0;

/* The time on the node's machine, which dates its events. */
export const now_ms = () => Date.now() + behind_ms;

function setClock(date) {
  const difference = Date.parse(date) - Date.now();
  // The header has whole seconds.
  behind_ms = Math.abs(difference) > 2000 ? difference : 0;
}

/** Addresses are relative, so that the page may lie behind a proxy. Throws an Error that says what is wrong. */
export async function read(what) {
  const answer = await fetch(`v1/${what}`, { cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MS) });
  setClock(answer.headers.get("date"));
  const body = await answer.json().catch(() => ({ error: { text: answer.ok ? "the response was truncated" : null } }));
  const text = body.error?.text ?? (answer.ok ? null : `starling-web returned HTTP ${answer.status}`);
  if (text) throw Object.assign(new Error(text), { isFromNode: true });
  return body;
}

/* Calls take(answer) in a turn of its own, so that an error in it is reported and stops nothing else. */
const hand = (take, answer) => setTimeout(take, 0, answer);

const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** take(body) gets each answer; lost(error) is called when there is none. */
export async function repeat(what, take, lost = () => {}) {
  for (;;) {
    try {
      hand(take, await read(what));
    } catch (error) {
      lost(error);
    }
    await pause(PAUSE_MS);
  }
}

/* An answer that may be long. It is read again on request, with pauses in between. */
export class List {
  #isWanted = true;

  /** what(): the address to read next. */
  constructor(what, pause_ms = LIST_PAUSE_MS, sizeOf = (answer) => answer.members.length) {
    Object.assign(this, { what, pause_ms, sizeOf });
  }

  want() {
    this.#isWanted = true;
  }

  async run(take) {
    for (let age = 0; ; age += this.pause_ms, await pause(this.pause_ms)) {
      if (!this.#isWanted && age < LIST_AGE_MS) continue;
      this.#isWanted = false;
      const start = performance.now();
      try {
        const answer = await read(this.what());
        hand(take, answer);
        age = 0;
        await pause(Math.min(LIST_COST * (performance.now() - start), MEMBER_PAUSE_MS * this.sizeOf(answer)));
      } catch {
        this.#isWanted = true;
        if (this.pause_ms < LIST_PAUSE_MS) await pause(LIST_PAUSE_MS);
      }
    }
  }
}
