import { useLayoutEffect, useState } from "preact/hooks";

/**
 * A value that several components share.
 * @template T
 */
export class Cell {
  /** @type {Set<() => void>} */
  watchers = new Set();

  /** @param {NoInfer<T>} value */
  constructor(value) {
    /** @type {T} */
    this.value = value;
  }

  /** @param {T} value */
  set(value) {
    this.value = value;
    this.watchers.forEach((watcher) => watcher());
  }
}

/**
 * Renders the component again when the value changes.
 * @template T
 * @param {Cell<T>} cell
 */
export function useCell(cell) {
  const [, setSeen] = useState(cell.value);
  useLayoutEffect(() => {
    const watcher = () => setSeen(cell.value);
    cell.watchers.add(watcher);
    watcher();
    return () => cell.watchers.delete(watcher);
  }, [cell]);
  return cell.value;
}
