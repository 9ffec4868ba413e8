// Each view has its address in the fragment, such as #/volumes?sort=load. So no server or proxy has to know the views.

import { Cell } from "./cell.js";

function fromAddress() {
  const [path, ...rest] = location.hash.slice(1).split("?");
  return { path: path || "/", query: new URLSearchParams(rest.join("?")) };
}

/** @type {Cell<{path: string, query: URLSearchParams}>} */
export const place = new Cell(fromAddress());

/** @param {string} href */
export function go(href) {
  history.pushState(null, "", href);
  place.set(fromAddress());
}

/**
 * Goes there without a step in the browser's history.
 * @param {string} href
 */
export function redirect(href) {
  history.replaceState(null, "", href);
  place.set(fromAddress());
}

/** @param {string} name */
export const parameter = (name) => place.value.query.get(name) ?? "";

/** @typedef {Record<string, string | number | boolean>} Query */

/**
 * With its question mark, and without the empty parameters.
 * @param {Query} parameters
 */
export function queryOf(parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value);
  return given.length ? `?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}` : "";
}

/**
 * Changes parameters of this view. A list begins at its first page again, unless they name another.
 * @param {Query} changes
 */
export function refine(changes) {
  const { path, query } = place.value;
  redirect(`#${path}${queryOf({ ...Object.fromEntries(query), skip: "", before: "", after: "", ...changes })}`);
}

/** @param {string} name */
export const volumeHref = (name) => `#/volumes/${encodeURIComponent(name)}`;

addEventListener("hashchange", () => place.set(fromAddress()));
