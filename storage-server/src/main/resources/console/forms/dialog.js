import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Failure } from "../api/http.js";
import { isOpen } from "../api/session.js";
import { useCell } from "../state/cell.js";
import { curl } from "../text/shell.js";
import { count } from "../text/units.js";
import { button, dialog, div, fieldset, footer, form, h2, h3, p, strong } from "../ui/elements.js";
import { note } from "../ui/layout.js";
import { refusal } from "../ui/problems.js";
import { snippet } from "../ui/snippet.js";
import { openForm } from "./actions.js";
import { fieldOf } from "./field.js";
import { Preview } from "./preview.js";
import { useSending } from "./sending.js";

/** @import { Content, Leaf } from "../ui/elements.js" */
/** @import { Field, Form, Order, Plan, Values } from "./form.js" */
/** @import { Outcome } from "./orders.js" */

const FAILURES_SHOWN = 5;

/** The form that is open, if there is one. */
export function FormDialog() {
  const shown = useCell(openForm);
  useLayoutEffect(() => () => openForm.set(undefined), []);
  return shown && h(Dialog, { shown });
}

/** @param {{shown: Form}} props */
function Dialog({ shown }) {
  const all = (shown.fields ?? []).filter((field) => field !== false);
  const [values, setValues] = useState(() =>
    Object.fromEntries(all.map((field) => [field.name, field.initial ?? field.choices?.[0]?.[0] ?? ""])),
  );
  const [typedName, setTypedName] = useState("");
  const [refusedValues, setRefusedValues] = useState({});
  const box = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const sending = useSending(close, shown.onChanged);

  useLayoutEffect(() => {
    box.current?.showModal();
    const first = /** @type {HTMLElement} */ (box.current?.querySelector("input, select, textarea, footer button"));
    first.focus();
    if (first instanceof HTMLInputElement) {
      first.select();
    }
  }, []);
  useLayoutEffect(() => {
    box.current?.querySelector("[role=alert]")?.scrollIntoView({ block: "nearest" });
  }, [sending.failed, refusedValues]);
  useLayoutEffect(() => {
    if (sending.result) {
      box.current?.querySelector("button")?.focus();
    }
  }, [sending.result]);

  const fields = all.filter((field) => field.when?.(values) ?? true);
  const plan = planOf(shown, fields, values);
  const loss = !(plan instanceof Failure) && plan.loss;
  const ready = !sending.progress && (!loss || typedName.trim() === loss.name);

  function close() {
    box.current?.close();
    openForm.set(undefined);
  }

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    if (plan instanceof Failure) {
      setRefusedValues(values);
    } else if (ready) {
      sending.start(plan);
    }
  }

  /** @type {(content: Content[], ...buttons: Leaf[]) => Leaf} */
  const framed = (content, ...buttons) =>
    dialog(
      { ref: box, "aria-labelledby": "form-title", onClose: close },
      form(
        { onSubmit: submit, key: !sending.result },
        h2({ id: "form-title" }, shown.title),
        div({ class: "stack" }, ...content),
        footer(buttons),
      ),
    );

  if (sending.result) {
    return framed([sending.result], button({ type: "button", class: "primary", onClick: close }, "Done"));
  }
  return framed(
    [
      shown.about && p({ class: "quiet" }, shown.about),
      fields.length > 0 &&
        fieldset(
          { disabled: sending.succeeded > 0 },
          fields.map((field) =>
            fieldOf(field, values[field.name], (value) =>
              setValues({ ...values, [field.name]: field.needed ? value.trimStart() : value }),
            ),
          ),
        ),
      loss &&
        div(
          { class: "callout ERROR" },
          p(loss.text),
          fieldOf({ name: "confirm", title: `Type “${loss.name}” to confirm` }, typedName, setTypedName),
        ),
      !(plan instanceof Failure) && plan.previews && h(Preview, { calls: plan.previews }),
      failures(sending.failed, sending.succeeded),
      plan instanceof Failure && refusedValues === values && refusal(plan),
      commands(plan instanceof Failure ? plan : sending.leftOf(plan)),
    ],
    button({ type: "button", onClick: close }, sending.progress || sending.succeeded ? "Close" : "Cancel"),
    button(
      { type: "submit", class: loss ? "danger" : "primary", "aria-disabled": !ready },
      sending.progress || shown.verb,
    ),
  );
}

/** @type {(shown: Form, fields: Field[], values: Values) => Plan | Failure} */
function planOf(shown, fields, values) {
  const entered = fields.map(({ name, kind, needed }) => [
    name,
    (kind ? values[name] : values[name].trim()) || (needed ?? ""),
  ]);
  try {
    const plan = shown.plan(Object.fromEntries(entered));
    return plan.orders.length ? plan : Failure.of("Nothing is changed yet");
  } catch (thrown) {
    return Failure.of(thrown);
  }
}

/** @type {(failed: Outcome[], succeeded: number) => Content} */
function failures(failed, succeeded) {
  const several = failed.length > 0 && failed.length + succeeded > 1;
  return [
    several &&
      p(strong(`${count(succeeded)} done, ${count(failed.length)} failed. `), "The commands below are what is left."),
    failed
      .slice(0, FAILURES_SHOWN)
      .map((each) => each.failure && refusal(each.failure, several ? each.order.subject : "")),
  ];
}

/** @param {Order[] | Failure} orders */
const commands = (orders) =>
  div(
    { class: "commands" },
    h3("The same in a terminal"),
    orders instanceof Failure
      ? note(`${orders.message}.`)
      : [
          snippet(orders.map(({ command }) => command).join("\n")),
          snippet(
            orders.flatMap(({ calls }) => calls.map((call) => curl(call, document.baseURI, !isOpen()))).join("\n"),
            "curl call",
          ),
        ],
  );
