import { div, input, label, option, p, select, textarea } from "../ui/elements.js";

/** @import { Field } from "./form.js" */

/**
 * @param {Field} field
 * @param {string} value
 * @param {(value: string) => void} change
 */
export function fieldOf(field, value, change) {
  const id = `field-${field.name}`;
  const named = { id, "aria-describedby": field.hint ? `${id}-hint` : undefined };
  const title = label({ for: id }, field.title);
  const hint = field.hint && p({ class: "note", id: `${id}-hint` }, field.hint);
  if (field.kind === "box") {
    const box = input({ ...named, type: "checkbox", checked: !!value, onChange: () => change(value ? "" : "on") });
    return div({ class: "field box", key: id }, box, title, hint);
  }

  /** @param {{currentTarget: {value: string}}} event */
  const take = (event) => change(event.currentTarget.value);
  const typed = {
    ...named,
    value,
    onInput: take,
    required: !!field.needed,
    placeholder: field.example,
    spellcheck: false,
    autocomplete: "off",
    autocapitalize: /** @type {const} */ ("off"),
  };
  const control = field.choices
    ? select(
        { ...named, value, onChange: take },
        field.choices.map(([each, text]) => option({ value: each }, text ?? each)),
      )
    : field.kind === "lines"
      ? textarea({ ...typed, rows: Math.min(8, value.split("\n").length + 1) })
      : input(typed);
  return div({ class: field.half ? "field half" : "field", key: id }, title, control, hint);
}
