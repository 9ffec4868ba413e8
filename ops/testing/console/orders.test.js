import assert from "node:assert/strict";
import test from "node:test";
import {
  carryOut,
  destructive,
  order,
  remove,
} from "../../../storage-server/src/main/resources/console/forms/orders.js";

test("a destructive call carries the revision that the one before it has left", async (context) => {
  const changes = [];
  context.mock.method(globalThis, "fetch", async (path, { method }) => {
    if (method !== "GET") {
      changes.push(path);
    }
    return Response.json({ revision: `7.${changes.length}` });
  });
  const orders = ["v1/volumes/db/hosts/a", "v1/volumes/db?now=true"].map((path) =>
    order(path, destructive("db", remove(path))),
  );

  await carryOut(orders, new AbortController().signal, () => {});

  assert.deepEqual(changes, ["v1/volumes/db/hosts/a?revision=7.0", "v1/volumes/db?now=true&revision=7.1"]);
});
