import { h } from "preact";
import { useRef, useState } from "preact/hooks";
import { button, code, div } from "./elements.js";
import { icon } from "./icons.js";

/** @import { Leaf } from "./elements.js" */

/**
 * Text to be copied to a terminal.
 * @type {(text: string, name?: string) => Leaf}
 */
export const snippet = (text, name = "command") => h(Snippet, { text, name });

/** @param {{text: string, name: string}} props */
function Snippet({ text, name }) {
  const [copied, setCopied] = useState("");
  const shown = useRef(/** @type {HTMLElement | null} */ (null));

  async function copy() {
    try {
      await navigator.clipboard.writeText(text);
      setCopied(text);
    } catch {
      // Over plain HTTP a page has only this way to the clipboard. If it fails too, the text is selected.
      getSelection()?.selectAllChildren(/** @type {HTMLElement} */ (shown.current));
      setCopied(document.execCommand("copy") ? text : "");
    }
  }

  const title = copied === text ? "Copied" : `Copy the ${name}`;
  return div(
    { class: "snippet" },
    code({ ref: shown, tabIndex: text.includes("\n") ? 0 : undefined }, text),
    button(
      { type: "button", class: "plain", title, "aria-label": title, onClick: copy, onBlur: () => setCopied("") },
      icon(copied === text ? "check" : "copy"),
    ),
  );
}
