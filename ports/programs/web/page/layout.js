// SPDX-License-Identifier: BSD-3-Clause
// Computes the member map's layout. Zones flow left to right and wrap, with the largest cell size that fits. All
// lengths are CSS pixels.

// The largest cell size, which also shows the member's name.
const NAMED = { width: 116, height: 28, gap: 4, isNamed: true }; // wider if a name needs it
const PITCHES = [26, 22, 18, 16, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2];
const ROWS = [1, 2, 3, 4, 5, 6, 8, 10, 12, 15, 18, 22, 27, 33, 40, 50, 60, 75, 100, 150];
export const LABEL = 22; // the height of a zone's name, above its cells
const ZONE_GAP = 18;
const LETTER = 7;
const LABEL_MAX = 220;
const ZONES_MAX = 100; // above this, all zones share one block, because their labels would fill the window

function squares(pitch) {
  const gap = pitch > 12 ? 3 : pitch > 7 ? 2 : pitch > 2 ? 1 : 0;
  return { width: pitch - gap, height: pitch - gap, gap, isNamed: false };
}

/** Puts each zone into a block of at most `rowsMax` rows, if the width allows it. */
function arrangeBlocks(zones, width, cell, rowsMax) {
  const [stepX, stepY] = [cell.width + cell.gap, cell.height + cell.gap];
  const columnsMax = Math.max(1, Math.floor((width + cell.gap) / stepX));
  const blocks = [];
  let [x, y, lineHeight, first] = [0, 0, 0, 0];
  for (const { name, members } of zones) {
    const columns = Math.min(columnsMax, Math.ceil(members.length / rowsMax));
    const rows = Math.ceil(members.length / columns);
    const label = Math.min(LABEL_MAX, (name.length + 8) * LETTER);
    const blockWidth = Math.max(columns * stepX - cell.gap, label);
    if (x > 0 && x + blockWidth > width) {
      x = 0;
      y += lineHeight + ZONE_GAP;
      lineHeight = 0;
    }
    blocks.push({
      name,
      x,
      y,
      top: y + LABEL,
      width: Math.min(blockWidth, width),
      columns,
      first,
      count: members.length,
    });
    lineHeight = Math.max(lineHeight, LABEL + rows * stepY - cell.gap);
    x += blockWidth + ZONE_GAP;
    first += members.length;
  }
  return { cell, stepX, stepY, blocks, height: y + lineHeight };
}

/** Lays out zones, each {name, members}. namedWidth is the width that a cell needs for the longest name. The result
 * exceeds heightMax if even the smallest cells do not fit. */
export function layOut(zones, width, heightMax, namedWidth = 0) {
  if (zones.length > ZONES_MAX) zones = [{ name: "all zones", members: zones.flatMap((zone) => zone.members) }];
  let best;
  const named = { ...NAMED, width: Math.min(width, Math.max(NAMED.width, namedWidth)) };
  for (const cell of [named, ...PITCHES.map(squares)]) {
    for (const rows of ROWS) {
      const tried = arrangeBlocks(zones, width, cell, rows);
      if (best === undefined || best.cell !== cell || tried.height < best.height) best = tried;
    }
    if (best.height <= heightMax) return best;
  }
  return best;
}

/** Returns the top left corner of the cell with this index in zone order. */
export function cornerOf(layout, index) {
  const block = layout.blocks.findLast((b) => b.first <= index);
  const at = index - block.first;
  return [block.x + (at % block.columns) * layout.stepX, block.top + Math.floor(at / block.columns) * layout.stepY];
}

/** Returns the index of the cell at a point, or -1. */
export function cellAt(layout, x, y) {
  for (const block of layout.blocks) {
    const column = Math.floor((x - block.x) / layout.stepX);
    const row = Math.floor((y - block.top) / layout.stepY);
    const at = row * block.columns + column;
    if (column >= 0 && column < block.columns && row >= 0 && at < block.count) return block.first + at;
  }
  return -1;
}
