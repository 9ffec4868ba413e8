import { count } from "./units.js";

/**
 * A message of the API with a capital, unless it begins with a command or a name such as node-1.
 * @param {string} text
 */
export const sentence = (text) => text.replace(/^(?!mirach )[a-z](?=[a-z]*( |$))/, (first) => first.toUpperCase());

/**
 * "Near full" for NEAR_FULL.
 * @param {string} constant
 */
export const worded = (constant) => sentence(constant.toLowerCase().replaceAll("_", " "));

/** @type {(names: string[], most?: number) => string} */
export const someOf = (names, most = 6) =>
  names.slice(0, most).join(", ") + (names.length > most ? ` and ${count(names.length - most)} more` : "");

/** @param {(string | number | false | null | undefined)[]} parts of which the empty ones are left out */
export const dotted = (...parts) => parts.filter(Boolean).join(" · ");

/** @param {string} text */
export const wordsOf = (text) => text.split(/[\s,]+/).filter(Boolean);
