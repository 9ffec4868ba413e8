import { headersOf } from "../api/http.js";

/** @import { Call } from "../api/http.js" */

/**
 * As a POSIX shell takes it for this very text.
 * @param {string} text
 */
export const shellWord = (text) =>
  /^[\w@%+:,./-][\w@%+=:,./-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/**
 * A line of the CLI.
 * @param {string} command such as "volume create"
 * @param {string[]} operands
 * @param {Record<string, string | string[] | boolean | undefined>} [options] the empty ones are left out
 */
export function mirach(command, operands, options = {}) {
  const flags = Object.entries(options).flatMap(([name, values]) =>
    [values].flat().flatMap((value) => {
      if (typeof value !== "string" || !value) {
        return value ? [`--${name}`] : [];
      }
      return value.startsWith("-") ? [`--${name}=${value}`] : [`--${name}`, value];
    }),
  );
  const words = operands.some((word) => word.startsWith("-")) ? [...flags, "--", ...operands] : [...operands, ...flags];
  return ["mirach", command, ...words.map(shellWord)].join(" ");
}

/**
 * The call as a command. No secret is among its words.
 * @param {Call} call
 * @param {string} base the console's address
 * @param {boolean} withToken
 */
export function curl(call, base, withToken) {
  const url = new URL(call.path, base);
  const trust = url.protocol === "https:" ? ' ${MIRACH_CA:+--cacert "$MIRACH_CA"}' : "";
  const target = `-X ${call.method} ${shellWord(url.href)}`;
  return [
    ...(withToken
      ? [`printf 'Authorization: Bearer %s' "$MIRACH_TOKEN"`, `| curl${trust} -H @-`, target]
      : [`curl ${target}`]),
    Object.entries(headersOf(call))
      .map(([name, value]) => `-H ${shellWord(`${name}: ${value}`)}`)
      .join(" "),
    call.body && `-d ${shellWord(JSON.stringify(call.body))}`,
  ]
    .filter(Boolean)
    .join(" \\\n  ");
}

// The prose may quote a plain command. Any other quotation mark may begin a name, and no command begins within a name.
const REMEDY = /^((?:[^']|'mirach [a-z ]+')*: )?((?:(?:\S*\/)?mirach|systemctl|sudo|ssh) [^,;(]*)$/;

/**
 * The API's remedies are a command, prose, or prose that ends with a colon and a command.
 * @param {string} text
 */
export function partsOfRemedy(text) {
  const [, prose = "", command = ""] = REMEDY.exec(text) ?? ["", text];
  return { prose, command };
}
