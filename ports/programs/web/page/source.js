// SPDX-License-Identifier: BSD-3-Clause
// Polls the node through starling-web.

const TIMEOUT_MS = 15_000;
const PAUSE_MS = 1000;
const LIST_PAUSE_MS = 300; // coalesces bursts of refresh requests
const LIST_COST = 10; // after a fetch, pause for this multiple of its duration
const MEMBER_PAUSE_MS = 1; // per-member cap on that pause, so that one stall does not delay a short list
const LIST_AGE_MS = 60_000;

let clockOffset_ms = 0;

/* Returns the current time by the node's clock, which event timestamps use. */
export const now_ms = () => Date.now() + clockOffset_ms;

function setClock(date) {
  const difference = Date.parse(date) - Date.now();
  // Ignore small offsets, because the Date header has a resolution of one second.
  clockOffset_ms = Math.abs(difference) > 2000 ? difference : 0;
}

/** Fetches a JSON resource, or throws a descriptive Error. The URL is relative so that it works behind a proxy. */
export async function read(path) {
  const response = await fetch(`v1/${path}`, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MS) });
  setClock(response.headers.get("date"));
  const body = await response.json().catch(() => ({ error: { text: response.ok ? "the response was truncated" : null } }));
  const text = body.error?.text ?? (response.ok ? null : `starling-web returned HTTP ${response.status}`);
  if (text) throw Object.assign(new Error(text), { isFromNode: true });
  return body;
}

/* Runs the handler in a separate task, so that an exception is reported without stopping the polling loop. */
const dispatch = (onResponse, response) => setTimeout(onResponse, 0, response);

const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** Polls a resource forever, calling onResponse(body) or onError(error) each time. */
export async function poll(path, onResponse, onError = () => {}) {
  for (;;) {
    try {
      dispatch(onResponse, await read(path));
    } catch (error) {
      onError(error);
    }
    await pause(PAUSE_MS);
  }
}

/* A potentially large resource that is refetched on demand, with rate limiting, and about once per minute. */
export class List {
  #isStale = true;

  /** path() returns the resource to fetch next. */
  constructor(path, pause_ms = LIST_PAUSE_MS, sizeOf = (response) => response.members.length) {
    Object.assign(this, { path, pause_ms, sizeOf });
  }

  refresh() {
    this.#isStale = true;
  }

  async run(onResponse) {
    for (let age = 0; ; age += this.pause_ms, await pause(this.pause_ms)) {
      if (!this.#isStale && age < LIST_AGE_MS) continue;
      this.#isStale = false;
      const start = performance.now();
      try {
        const response = await read(this.path());
        dispatch(onResponse, response);
        age = 0;
        await pause(Math.min(LIST_COST * (performance.now() - start), MEMBER_PAUSE_MS * this.sizeOf(response)));
      } catch {
        this.#isStale = true;
        if (this.pause_ms < LIST_PAUSE_MS) await pause(LIST_PAUSE_MS);
      }
    }
  }
}
