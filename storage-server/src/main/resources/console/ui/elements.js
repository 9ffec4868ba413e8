// HTML as function calls: div({ class: "row" }, "text"). Strings always become text, and tsc checks the attributes.

import { h, isValidElement } from "preact";

/** @typedef {import("preact").VNode<any> | string | number | boolean | null | undefined} Leaf */
/** @typedef {Leaf | (Leaf | (Leaf | Leaf[])[])[]} Content */

/**
 * @template {keyof import("preact").JSX.IntrinsicElements} Name
 * @param {Name} name
 * @returns {(attributesOrChild?: import("preact").JSX.IntrinsicElements[Name] | Content, ...children: Content[]) => Leaf}
 */
function element(name) {
  return (first, ...children) =>
    first && typeof first === "object" && !Array.isArray(first) && !isValidElement(first)
      ? h(String(name), /** @type {object} */ (first), ...children)
      : h(String(name), null, first, ...children);
}

export const a = element("a");
export const button = element("button");
export const code = element("code");
export const dd = element("dd");
export const details = element("details");
export const dialog = element("dialog");
export const div = element("div");
export const dl = element("dl");
export const dt = element("dt");
export const fieldset = element("fieldset");
export const footer = element("footer");
export const form = element("form");
export const h1 = element("h1");
export const h2 = element("h2");
export const h3 = element("h3");
export const header = element("header");
export const img = element("img");
export const input = element("input");
export const label = element("label");
export const li = element("li");
export const main = element("main");
export const nav = element("nav");
export const option = element("option");
export const p = element("p");
export const section = element("section");
export const select = element("select");
export const span = element("span");
export const strong = element("strong");
export const summary = element("summary");
export const table = element("table");
export const tbody = element("tbody");
export const td = element("td");
export const textarea = element("textarea");
export const th = element("th");
export const thead = element("thead");
export const time = element("time");
export const tr = element("tr");
export const ul = element("ul");
