// SPDX-License-Identifier: BSD-3-Clause
// Charts, drawn with uPlot. The build inlines that library ahead of this code.
/* global uPlot */

import { bytes, duration, element, figure } from "./text.js";
import { cdfColumns } from "./times.js";

const HEIGHT = 132;
const SPAN_S = 120; // minimum time range, so that the first few points are not stretched

const percent = (value) => `${Number(value.toFixed(1))} %`;
const clock = "{HH}:{mm}:{ss}";

export const UPDATE_PANELS = [
  {
    title: "Updates per second",
    labels: ["members' keys", "tables"],
    value: figure,
    data: (f) => f.columns("key_updates", "table_updates"),
  },
  {
    title: "Delay of received updates",
    labels: ["p50", "p99"],
    value: duration,
    isLogarithmic: true,
    data: (f) => f.columns("delay_half", "delay_p99"),
  },
];

export const NODE_PANELS = [
  {
    title: "Packets per second",
    labels: ["received", "sent", "dropped"],
    value: figure,
    data: (f) => f.columns("received", "sent", "dropped"),
  },
  {
    title: "Bytes per second",
    labels: ["received", "sent"],
    value: bytes,
    data: (f) => f.columns("received_bytes", "sent_bytes"),
  },
  {
    title: "Worker load",
    applies: (f) => f.latest.workers !== undefined, // an agent has no workers
    labels: (f) => f.latest.workers.map((worker) => `worker ${worker.worker}`),
    value: percent,
    range: () => [0, 100],
    data: (f) => f.loads(),
  },
  {
    title: "Probe RTT",
    labels: ["p50", "p99"],
    value: duration,
    isLogarithmic: true,
    data: (f) => f.columns("round_trip_half", "round_trip_p99"),
  },
  {
    title: "View consistency",
    labels: ["packets with a matching view hash"],
    value: percent,
    range: (_, low) => [Math.min(90, Math.floor(low ?? 90)), 100],
    data: (f) => f.columns("agreed"),
  },
  {
    title: "Convergence CDF",
    labels: ["suspect to dead", "view convergence"],
    value: percent,
    range: () => [0, 100],
    isCdf: true,
    data: (f, detections) => cdfColumns(f.latest, detections),
  },
];

function color(name) {
  return getComputedStyle(document.body).getPropertyValue(`--${name}`).trim();
}

/** On a logarithmic axis, only the powers of ten get a line. */
const isPower = (number) => Math.abs(Math.log10(number) % 1) < 1e-9;
const powers = (_, ticks) => ticks.map((tick) => (isPower(tick) ? tick : null));

const axis = (isLogarithmic, more) => ({
  stroke: () => color("quiet"),
  font: "11px system-ui",
  grid: { stroke: () => color("line"), width: 1, ...(isLogarithmic ? { filter: powers } : {}) },
  ...(isLogarithmic ? { filter: powers } : {}),
  ticks: { show: false },
  ...more,
});

const labeled = (value) => (_, ticks) => ticks.map((tick) => (tick === null ? null : value(tick)));

const series = (label, i, { value, isCdf }) => ({
  label,
  value: (_, number) => (number === null || number === undefined ? "–" : value(number)),
  stroke: () => color(`curve-${i % 3}`),
  dash: [[], [6, 3], [2, 2], [8, 2, 2, 2]][i % 4],
  width: 1.5,
  spanGaps: isCdf === true,
  points: { show: false },
});

/** Returns the x axis: time of day, or duration for a CDF. */
function xAxis({ isCdf }) {
  if (isCdf) {
    return {
      scale: { time: false, distr: 3 },
      axis: axis(true, { size: 26, gap: 7, space: 60, values: labeled(duration) }),
    };
  }
  const range = (_, low, high) => [Math.min(low, high - SPAN_S), high];
  return { scale: { range }, axis: axis(false, { size: 26, gap: 7, space: 80, values: clock }) };
}

function yAxis({ isLogarithmic, value, range }) {
  const scale = isLogarithmic ? { distr: 3 } : { range: range ?? ((_, low, high) => [0, Math.max(1, high * 1.15)]) };
  return { scale, axis: axis(isLogarithmic, { size: 62, space: 30, values: labeled(value) }) };
}

function plot(root, panel, data, labels) {
  const [x, y] = [xAxis(panel), yAxis(panel)];
  const options = {
    width: root.clientWidth,
    height: HEIGHT,
    padding: [8, 18, 0, 0],
    cursor: { sync: panel.isCdf ? undefined : { key: "time" }, y: false, drag: { x: false, y: false } },
    legend: { markers: { width: 2 }, live: !panel.isCdf },
    scales: { x: x.scale, y: y.scale },
    axes: [x.axis, y.axis],
    series: [{}, ...labels.map((label, i) => series(label, i, panel))],
  };
  return new uPlot(options, data, root);
}

export class Curves {
  #plots = [];
  #drawnAt = 0; // the time of the newest point

  constructor(root, panels) {
    Object.assign(this, { root, panels });
  }

  /** detections lists the suspect-to-dead times in ms. */
  draw(figures, detections) {
    if (figures.times.length < 2) return; // uPlot stretches a single point over a day
    if (figures.times.at(-1) === this.#drawnAt) return;
    this.#drawnAt = figures.times.at(-1);
    if (this.#plots.length === 0) this.#createPlots(figures, detections);
    this.panels.forEach((panel, i) => {
      const data = panel.data(figures, detections);
      this.#plots[i].setData(data);
      // Without a pointer, the legend shows the newest values.
      if (this.#plots[i].cursor.idx == null) this.#plots[i].setLegend({ idx: data[0].length - 1 });
    });
  }

  /** Redraws the charts after the window size or color scheme changes. */
  fit() {
    for (const one of this.#plots) one.setSize({ width: one.root.parentElement.clientWidth, height: HEIGHT });
  }

  #createPlots(figures, detections) {
    this.panels = this.panels.filter((panel) => panel.applies?.(figures) ?? true);
    const containers = this.panels.map((panel) => element("figure", {}, element("figcaption", {}, panel.title)));
    this.root.append(...containers); // all at once, because each one's width depends on the others
    this.#plots = this.panels.map((panel, i) => {
      const labels = typeof panel.labels === "function" ? panel.labels(figures) : panel.labels;
      return plot(containers[i], panel, panel.data(figures, detections), labels);
    });
  }
}
