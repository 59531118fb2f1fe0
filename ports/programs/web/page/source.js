// SPDX-License-Identifier: BSD-3-Clause
// Polls the node through starling-web.

const TIMEOUT_MS = 15_000;
const PAUSE_MS = 1000;
const LIST_PAUSE_MS = 300; // coalesces bursts of refresh requests
const LIST_COST = 10; // after a fetch, pause for this multiple of its duration
const MEMBER_PAUSE_MS = 1; // per-member cap on that pause, so that one stall does not delay a short list
// With starling-web's cache of one second and PAUSE_MS, this reports a node that hangs within 4.5 s.
const LATE_MS = 2500;

let clockOffset_ms = 0;

/* Returns the current time by the node's clock, which event timestamps use. */
export const now_ms = () => Date.now() + clockOffset_ms;

function setClock(date) {
  const difference = Date.parse(date) - Date.now();
  // Ignore small offsets, because the Date header has a resolution of one second.
  clockOffset_ms = Math.abs(difference) > 2000 ? difference : 0;
}

/** Fetches a JSON resource, or throws a descriptive Error. If the node refuses the request, for example because it has
 * no groups, the result is {refusal}. The URL is relative so that it works behind a proxy. */
async function read(path) {
  const response = await fetch(`v1/${path}`, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MS) });
  setClock(response.headers.get("date"));
  const body = await response.json().catch(() => ({ error: { text: response.ok ? "the response was truncated" : null } }));
  const text = body.error?.text ?? (response.ok ? null : `starling-web returned HTTP ${response.status}`);
  if (response.status === 404 && body.error?.text) return { refusal: text };
  if (text) throw Object.assign(new Error(text), { isFromNode: true });
  return body;
}

/* Runs the handler in a separate task, so that an exception is reported without stopping the polling loop. */
const dispatch = (handler, ...values) => setTimeout(handler, 0, ...values);

const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** Polls a resource forever, calling onResponse(body) or onError(reason) each time, and onLate() while it waits. */
export async function poll(path, onResponse, onError, onLate = () => {}) {
  for (;;) {
    const timer = setTimeout(onLate, LATE_MS);
    try {
      const response = await read(path);
      if (response.refusal === undefined) dispatch(onResponse, response);
      else dispatch(onError, response.refusal);
    } catch (error) {
      dispatch(onError, error.isFromNode ? error.message : "starling-web is not responding");
    }
    clearTimeout(timer);
    await pause(PAUSE_MS);
  }
}

/* A potentially large resource that is refetched on demand, with rate limiting. */
export class List {
  #isStale = true;

  /** path() returns the resource to fetch next, or null to get an empty response without a request. */
  constructor(path, sizeOf = (response) => response.members.length, pause_ms = LIST_PAUSE_MS) {
    Object.assign(this, { path, pause_ms, sizeOf });
  }

  refresh() {
    this.#isStale = true;
  }

  /** Calls onResponse(body, path) or onError() after each refresh. */
  async run(onResponse, onError = () => {}) {
    for (; ; await pause(this.pause_ms)) {
      if (!this.#isStale) continue;
      this.#isStale = false;
      const [start, path] = [performance.now(), this.path()];
      try {
        const response = path === null ? {} : await read(path);
        const size = path === null || response.refusal !== undefined ? 0 : this.sizeOf(response);
        dispatch(onResponse, response, path);
        await pause(Math.min(LIST_COST * (performance.now() - start), MEMBER_PAUSE_MS * size));
      } catch {
        dispatch(onError);
      }
    }
  }
}
