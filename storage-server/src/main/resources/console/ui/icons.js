import { h } from "preact";
import { img, span } from "./elements.js";

const OUTLINES = {
  pulse: "M3 12h4l3-8 4 16 3-8h4",
  volume: "M4 6a8 3 0 0 0 16 0A8 3 0 0 0 4 6v12a8 3 0 0 0 16 0V6M4 12a8 3 0 0 0 16 0",
  node: "M4 4h16v6.5H4zM4 13.5h16V20H4zM7.5 7.25h.5M7.5 16.75h.5",
  key: "M12 15.5a4.5 4.5 0 1 1-9 0 4.5 4.5 0 0 1 9 0M10.8 12.2 20 3M16.5 6.5l3 3",
  shield: "M12 3 5 6v6c0 4.5 3 7.5 7 9 4-1.5 7-4.5 7-9V6z",
  check: "m5 12.5 4.5 4.5L19 7.5",
  alert: "M12 5v9M12 18.5v.5",
  clock: "M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0M12 7v5l3 2",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  more: "M5 11.5v1h1v-1zM11.5 11.5v1h1v-1zM18 11.5v1h1v-1z",
  search: "M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M15.5 15.5 20 20",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
};

/** @typedef {keyof typeof OUTLINES} IconName */

/** @param {IconName} name */
export const icon = (name) =>
  h("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": true }, h("path", { d: OUTLINES[name] }));

export const brand = () => span({ class: "brand" }, img({ src: "console/icon.svg", alt: "" }), "Mirach");
