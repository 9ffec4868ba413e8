/** @import { Values } from "./form.js" */

/**
 * A number that may be limited.
 * @typedef {object} Limit
 * @property {string} name in the API
 * @property {string} option of the CLI
 * @property {string} title
 * @property {(text: string) => number} read
 * @property {(value: number) => string} write
 */

/**
 * Fields for limits, and what was changed in them. Only that is sent, so a stale form undoes nobody's change.
 * @param {Limit[]} limits
 * @param {number} none the API's number for no limit
 * @param {Record<string, number | null | undefined>} current
 * @param {string} example what an empty field means
 */
export function limitFields(limits, none, current, example) {
  const fields = limits.map((limit) => {
    const value = current[limit.name] ?? none;
    return { ...limit, half: true, example, initial: value === none ? "" : limit.write(value) };
  });

  /** @param {Values} values */
  function changes(values) {
    const changed = fields
      .filter(({ name, initial }) => values[name] !== initial)
      .map((field) => {
        const text = values[field.name] || "none";
        return { ...field, value: text === "none" ? none : field.read(text) };
      });
    return {
      any: changed.length > 0,
      body: Object.fromEntries(changed.map(({ name, value }) => [name, value])),
      options: Object.fromEntries(
        changed.map(({ option, value, write }) => [option, value === none ? "none" : write(value)]),
      ),
    };
  }

  return { fields, changes };
}
