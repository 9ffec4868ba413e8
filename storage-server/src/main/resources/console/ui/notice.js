import { useEffect, useLayoutEffect } from "preact/hooks";
import { Failure } from "../api/http.js";
import { Cell, useCell } from "../state/cell.js";
import { div, p } from "./elements.js";
import { icon } from "./icons.js";
import { refusal } from "./problems.js";

/** @import { Leaf } from "./elements.js" */

const SHOWN_MS = 6000;

/** @type {Cell<Leaf>} */
const notice = new Cell(null);

/** @param {string} text */
export const announce = (text) => notice.set(p({ class: "row" }, icon("check"), text));

/** @param {unknown} thrown */
export const announceFailure = (thrown) => notice.set(refusal(Failure.of(thrown)));

export function Notice() {
  const shown = useCell(notice);
  useEffect(() => {
    const timer = setTimeout(() => notice.set(null), SHOWN_MS);
    return () => clearTimeout(timer);
  }, [shown]);
  useLayoutEffect(() => () => notice.set(null), []);
  return div({ class: "notice", "aria-live": "polite" }, shown);
}
