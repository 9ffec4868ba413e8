import { useId, useRef } from "preact/hooks";
import { button, div } from "./elements.js";
import { icon } from "./icons.js";

/** @param {{title: string, items: {text: string, run: () => void}[]}} props */
export function Menu({ title, items }) {
  const id = useId();
  const opener = useRef(/** @type {HTMLButtonElement | null} */ (null));
  const list = useRef(/** @type {HTMLDivElement | null} */ (null));

  /** @param {MouseEvent} event */
  function toggle(event) {
    event.preventDefault();
    if (opener.current && list.current?.togglePopover()) {
      const { top, right, bottom } = opener.current.getBoundingClientRect();
      const { offsetWidth, offsetHeight, style } = list.current;
      style.right = `${document.documentElement.clientWidth - scrollX - Math.max(right, offsetWidth + 8)}px`;
      style.top = `${scrollY + (bottom + offsetHeight + 8 > innerHeight ? Math.max(0, top - offsetHeight - 4) : bottom + 4)}px`;
      list.current.querySelector("button")?.focus();
    }
  }

  /** @param {KeyboardEvent} event */
  function move(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      const all = [...(list.current?.querySelectorAll("button") ?? [])];
      all.at((all.findIndex((each) => each === event.target) + step) % all.length)?.focus();
    }
  }

  /** @param {() => void} run */
  function choose(run) {
    list.current?.hidePopover();
    opener.current?.focus();
    run();
  }

  return [
    button(
      { class: "plain", ref: opener, popovertarget: id, title, "aria-label": title, onClick: toggle },
      icon("more"),
    ),
    div(
      { class: "menu", ref: list, id, popover: "auto", onKeyDown: move },
      items.map(({ text, run }) => button({ key: text, onClick: () => choose(run) }, text)),
    ),
  ];
}
