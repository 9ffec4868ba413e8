import assert from "node:assert/strict";
import test from "node:test";
import { intoLanes } from "../../../storage-server/src/main/resources/console/volumes/one/lanes.js";

const entry = (key, parent, kind = "SNAPSHOT") => ({ key, parent, kind });
const drawn = (entries) =>
  intoLanes(entries).map((row) => row.passing.map((goesOn) => (goesOn ? "|" : " ")).join("") + row.entry.key);

test("what a rollback has left branches off, and the first lane leads to the present", () => {
  const entries = [
    entry("a", null),
    entry("d", "a"),
    entry("b", "a"),
    entry("c", "b"),
    entry("now", "d", "HEAD"),
    entry("x", "c", "CLONE"),
    entry("y", "c", "CLONE"),
  ];
  assert.deepEqual(drawn(entries), ["a", "|b", "|c", "||x", "| y", "d", "now"]);
});

test("the longest chain stays in one lane", () => {
  const chain = Array.from({ length: 512 }, (_, at) => entry(`s${at}`, at ? `s${at - 1}` : null));
  assert.deepEqual(
    drawn(chain),
    chain.map(({ key }) => key),
  );
});
