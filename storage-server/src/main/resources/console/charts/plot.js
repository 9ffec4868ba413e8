import uPlot from "uplot";
import { timeOfDay } from "../text/units.js";

/** @import { Measure } from "../api/views.js" */

const HEIGHT = 140;
const LEAST_SPAN_MS = 120_000;

/**
 * @typedef {object} Graph
 * @property {string} title
 * @property {{name: string, measure: Measure}[]} lines the first is solid, the second dashed
 * @property {(value: number) => string} format
 * @property {number} least the top of the scale while all is idle
 * @property {boolean} [binary] whether the scale has powers of two
 */

/**
 * Draws a graph into the box. It follows the box's width and the colour scheme until it is destroyed.
 * @param {HTMLElement} box
 * @param {Graph} graph
 * @param {(index: number | null) => void} onPoint
 */
export function createPlot(box, graph, onPoint) {
  /** @param {string} name */
  const colour = (name) => () => getComputedStyle(box).getPropertyValue(name);
  const axis = { stroke: colour("--quiet"), font: `11px ${getComputedStyle(box).fontFamily}`, ticks: { show: false } };
  const plot = new uPlot(
    {
      width: box.clientWidth,
      height: HEIGHT,
      ms: 1,
      padding: [8, 14, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false }, sync: { key: "load" } },
      hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
      scales: {
        x: { range: ({ data: [times] }) => spanOf(times[0] ?? Date.now(), times[times.length - 1] ?? Date.now()) },
        y: { range: (_plot, _least, most) => [0, roundUp(Math.max(most ?? 0, graph.least), graph.binary)] },
      },
      axes: [
        {
          ...axis,
          size: 22,
          space: 50,
          grid: { show: false },
          incrs: [1, 2, 5, 10, 15, 30].map((minutes) => minutes * 60_000),
          values: (_, ticks) => ticks.map((ms) => timeOfDay(ms).slice(0, 5)),
        },
        {
          ...axis,
          size: 62,
          grid: { stroke: colour("--line"), width: 1 },
          splits: (_plot, _axis, _least, top) => [0, top / 2, top],
          values: (_, ticks) => ticks.map((value) => (value ? graph.format(value) : "0")),
        },
      ],
      series: [
        {},
        ...graph.lines.map((_, at) => ({
          width: 1.5,
          points: { show: false, size: 4, filter: lonePoints },
          ...(at
            ? { stroke: colour("--graph-second"), dash: [3 * devicePixelRatio, 2 * devicePixelRatio] }
            : { stroke: colour("--graph"), fill: colour("--graph-area") }),
        })),
      ],
    },
    [[], ...graph.lines.map(() => [])],
    box,
  );

  const sizes = new ResizeObserver(() => plot.setSize({ width: box.clientWidth, height: HEIGHT }));
  sizes.observe(box);
  const scheme = matchMedia("(prefers-color-scheme: dark)");
  scheme.onchange = () => plot.redraw();
  plot.hooks.destroy = [
    () => {
      sizes.disconnect();
      scheme.onchange = null;
    },
  ];
  return plot;
}

/** @type {(firstMs: number, lastMs: number) => [number, number]} */
const spanOf = (firstMs, lastMs) => [Math.min(firstMs, lastMs - LEAST_SPAN_MS), lastMs];

/**
 * Those without a neighbour, which no line would show.
 * @type {(plot: uPlot, series: number) => number[]}
 */
const lonePoints = (plot, series) =>
  Array.from(plot.data[series]).flatMap((value, at, all) =>
    value != null && (all[at - 1] ?? all[at + 1]) == null ? [at] : [],
  );

/** @type {(value: number, binary?: boolean) => number} */
function roundUp(value, binary) {
  if (binary) {
    return 2 ** Math.ceil(Math.log2(value));
  }
  const decade = 10 ** Math.floor(Math.log10(value));
  return decade * ([1, 2, 3, 4, 6, 8].find((step) => step * decade >= value) ?? 10);
}
