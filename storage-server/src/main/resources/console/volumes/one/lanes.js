/** @import { TreeEntry } from "../../api/views.js" */

/**
 * A row of the tree, with the lines that pass through it.
 * @typedef {object} Branch
 * @property {TreeEntry} entry
 * @property {boolean[]} passing for each lane to its left, whether that goes on below this row
 * @property {"root" | "above" | "left"} from where its parent is
 * @property {number} children
 */

/**
 * Lays a tree out as version control does: a chain stays in its lane, however long it is, and only branches move
 * right. The first lane leads to the volume as it is now.
 * @param {TreeEntry[]} entries parents first
 */
export function intoLanes(entries) {
  const toHead = new Set();
  for (const { kind, key, parent } of [...entries].reverse()) {
    if (kind === "HEAD" || toHead.has(key)) {
      toHead.add(key).add(parent);
    }
  }
  /** @type {Branch[]} */
  const rows = [];

  /** @type {(entry: TreeEntry, passing: boolean[], from: Branch["from"]) => void} */
  function visit(entry, passing, from) {
    const children = entries.filter(({ parent }) => parent === entry.key);
    const heir = children.find(({ key }) => toHead.has(key)) ?? children.findLast(({ kind }) => kind === "SNAPSHOT");
    rows.push({ entry, passing, from, children: children.length });
    children
      .filter((child) => child !== heir)
      .forEach((child, at, all) => visit(child, [...passing, !!heir || at < all.length - 1], "left"));
    if (heir) {
      visit(heir, passing, "above");
    }
  }

  entries.filter(({ parent }) => !parent).forEach((root) => visit(root, [], "root"));
  return rows;
}
