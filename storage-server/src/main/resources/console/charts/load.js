import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { usePoll } from "../api/poll.js";
import { iops, latency, NOTHING, rate, timeOfDay } from "../text/units.js";
import { dd, div, dl, dt } from "../ui/elements.js";
import { card, note } from "../ui/layout.js";
import { refusal } from "../ui/problems.js";
import { createPlot } from "./plot.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { LoadHistory } from "../api/views.js" */
/** @import { Graph } from "./plot.js" */

/** @type {Graph[]} */
const GRAPHS = [
  {
    title: "IOPS",
    format: iops,
    least: 10,
    lines: [
      { name: "Write", measure: "writeIops" },
      { name: "Read", measure: "readIops" },
    ],
  },
  {
    title: "Throughput",
    format: rate,
    least: 65_536,
    binary: true,
    lines: [
      { name: "Write", measure: "writeBytesPerSecond" },
      { name: "Read", measure: "readBytesPerSecond" },
    ],
  },
  { title: "Latency", format: latency, least: 2, lines: [{ name: "p99", measure: "p99Ms" }] },
];

/**
 * The load of the last hour.
 * @param {{path: string}} props
 */
export function LoadCharts({ path }) {
  /** @type {Polled<LoadHistory>} */
  const { view, failure } = usePoll(path, 10_000);
  return failure && !view
    ? refusal(failure)
    : div(
        { class: "thirds" },
        GRAPHS.map((graph) => h(Chart, { graph, view })),
      );
}

/** @param {{graph: Graph, view?: LoadHistory}} props */
function Chart({ graph, view }) {
  const box = useRef(/** @type {HTMLDivElement | null} */ (null));
  const plot = useRef(/** @type {ReturnType<typeof createPlot> | null} */ (null));
  const [pointed, setPointed] = useState(/** @type {number | null} */ (null));
  const times = view ? view.p99Ms.map((_, at) => view.firstMs + at * view.stepMs) : [];
  const columns = graph.lines.map(({ measure }) => view?.[measure] ?? []);

  useLayoutEffect(() => {
    plot.current = box.current && createPlot(box.current, graph, setPointed);
    return () => plot.current?.destroy();
  }, [graph]);
  useLayoutEffect(() => plot.current?.setData([times, ...columns]), [view]);

  const peak = Math.max(0, ...columns.flat().map(Number));
  const digest = peak ? `Peak ${graph.format(peak)}` : times.length ? "Idle" : "Measuring…";
  return card(
    graph.title,
    note(pointed !== null && times[pointed] ? timeOfDay(times[pointed]) : digest),
    dl(
      { class: "totals legend" },
      graph.lines.map(({ name }, at) => {
        const value = columns[at].at(pointed ?? -1);
        return div(dt(name), dd(value == null ? NOTHING : graph.format(value)));
      }),
    ),
    div({ class: "plot", ref: box, role: "img", "aria-label": `${graph.title} of the last hour. ${digest}` }),
  );
}
