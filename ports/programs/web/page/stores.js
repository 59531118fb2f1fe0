// SPDX-License-Identifier: BSD-3-Clause
// How full a replicated store is.

import { patch } from "./patch.js";
import { bytes, count, element } from "./text.js";

export const NEARLY_FULL = 0.9;

export function usage(used, max, format) {
  const meter = element("meter", { value: used, max, high: NEARLY_FULL * max, optimum: 0, "aria-hidden": "true" });
  return [meter, `${format(used)} of ${format(max)}`];
}

/** store is part of the v1/stats response. */
export function drawMemberKeys(line, store) {
  patch(line, "Members' keys: ", ...usage(store.keys, store.max_keys, count), `, ${bytes(store.bytes)}`);
}
