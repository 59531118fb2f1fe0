// SPDX-License-Identifier: BSD-3-Clause
// Runs Ruff on the named files. Its makers publish it on npm only as a library.
import { readFileSync } from "node:fs";
import { PositionEncoding, Workspace } from "@astral-sh/ruff-wasm-nodejs";

// Rules that find bugs, for Debian 12's Python. They are listed at https://docs.astral.sh/ruff/rules/.
const settings = { "target-version": "py311", lint: { select: ["E4", "E7", "E9", "F", "B", "PLE", "PLW", "UP", "W6"] } };
const ruff = new Workspace(settings, PositionEncoding.Utf32);
for (const file of process.argv.slice(2)) {
  for (const { code, message, start_location: at } of ruff.check(readFileSync(file, "utf8"))) {
    console.log(`${file}:${at.row}:${at.column}: ${code} ${message}`);
    process.exitCode = 1;
  }
}
