import { place } from "../state/place.js";
import { a, dd, div, dl, dt, h1, h2, header, nav, p, section, span } from "./elements.js";
import { icon } from "./icons.js";

/** @import { Content, Leaf } from "./elements.js" */
/** @import { IconName } from "./icons.js" */

/** @type {(title: Content, below?: Content, ...actions: Content[]) => Leaf} */
export const heading = (title, below, ...actions) =>
  div(
    { class: "heading" },
    div(h1(title), below && div({ class: "row quiet" }, below)),
    div({ class: "row" }, ...actions),
  );

/** @type {(title: string, aside: Content, ...content: Content[]) => Leaf} */
export const card = (title, aside, ...content) => section({ class: "card" }, header(h2(title), aside), ...content);

/** @param {Content[]} content */
export const note = (...content) => p({ class: "note" }, ...content);

/** @param {Content} content */
export const quiet = (content) => span({ class: "quiet" }, content);

/** @param {string} text for screen readers alone */
export const unseen = (text) => span({ class: "unseen" }, text);

/**
 * Stands for a list without entries, and says what to do first.
 * @type {(picture: IconName, title: string, text: string, ...actions: Content[]) => Leaf}
 */
export const empty = (picture, title, text, ...actions) =>
  div({ class: "card empty" }, icon(picture), h2(title), p({ class: "quiet" }, text), ...actions);

/** @type {(values: Record<string, Content>, look?: "facts" | "totals") => Leaf} */
export const facts = (values, look = "facts") =>
  dl(
    { class: look },
    Object.entries(values).map(([name, value]) => value && div(dt(name), dd(value))),
  );

/** @type {(name: string, views: {path: string, title: string}[]) => Leaf} */
export const tabs = (name, views) =>
  nav(
    { class: "tabs", "aria-label": name },
    views.map(({ path, title }) => a({ href: `#${path}`, "aria-current": path === place.value.path && "page" }, title)),
  );
