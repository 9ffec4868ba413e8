import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import test from "node:test";
import {
  curl,
  mirach,
  partsOfRemedy,
  shellWord,
} from "../../../storage-server/src/main/resources/console/text/shell.js";
import { localTime, size } from "../../../storage-server/src/main/resources/console/text/units.js";
import * as written from "../../../storage-server/src/main/resources/console/text/written.js";

const AWKWARD = ["it's", "$(echo x)", "`echo x`", "a b", '"', "\\", "*", "~", "a;b", "#", "{a,b}", "two\nlines", "ü"];

/** The arguments that a shell gives to the program. */
function argumentsOf(program, line) {
  const printed = execFileSync("bash", ["-c", `${program}() { printf '%s\\0' "$@"; }; ${line}`], { encoding: "utf8" });
  return printed.split("\0").slice(0, -1);
}

test("a shell reads users' text back from a command", () => {
  assert.deepEqual(argumentsOf("mirach", mirach("set", AWKWARD, { tag: AWKWARD, on: true, off: false, none: "" })), [
    "set",
    ...AWKWARD,
    ...AWKWARD.flatMap((text) => ["--tag", text]),
    "--on",
  ]);
});

test("users' text never becomes an option", () => {
  assert.equal(mirach("rm", ["--now"], { as: "--yes" }), "mirach rm --as=--yes -- --now");
});

test("a curl call has the proxy's path, the condition and the body", () => {
  const call = { method: "POST", path: "v1/volumes/db?a=1&b=2", body: AWKWARD, id: 7 };
  const [, , url, , condition, , , , body] = argumentsOf("curl", curl(call, "http://localhost/store/#/volumes", false));
  assert.equal(url, "http://localhost/store/v1/volumes/db?a=1&b=2");
  assert.equal(condition, 'If-Match: "7"');
  assert.deepEqual(JSON.parse(body), AWKWARD);
});

test("a curl call names a CA only if one is set", () => {
  const line = curl({ method: "POST", path: "v1/x" }, "https://localhost/", true);
  assert.deepEqual(argumentsOf("curl", `MIRACH_CA='my ca'; ${line}`).slice(0, 3), ["--cacert", "my ca", "-H"]);
  assert.equal(argumentsOf("curl", `unset MIRACH_CA; ${line}`)[0], "-H");
});

test("a remedy's command never begins within a name", () => {
  const prose = "see 'mirach project ls', or make it: ";
  assert.deepEqual(partsOfRemedy(`${prose}mirach project set a`), { prose, command: "mirach project set a" });
  for (const name of ["a: sudo true #", "mirach a': sudo true #"]) {
    const command = `mirach detach db --gateway ${shellWord(name)}`;
    assert.deepEqual(partsOfRemedy(command), { prose: "", command });
    assert.equal(partsOfRemedy(`start it again, or ${command}`).command, "");
    assert.equal(partsOfRemedy(`call it off with '${command}'`).command, "");
  }
});

test("sizes are shown as by the CLI", () => {
  assert.equal([0, 1023, 1024, 2047, 2 ** 30 - 1, 2 ** 50].map(size).join(), "0 B,1023 B,1 KiB,1.9 KiB,1023 MiB,1 PiB");
});

test("a size or time in a form is exact", () => {
  for (const number of [1, 4096, 90_000, 86_400_000, 2 ** 30 + 4096, 2 ** 50]) {
    assert.equal(written.readSize(written.writeSize(number)), number);
    assert.equal(written.readTime(written.writeTime(number)), number);
  }
  assert.equal(written.readSize("1.1g"), 288_359 * 4096);
  assert.equal(written.readTime("1h30m"), 5_400_000);
});

test("weeks, years and the sizes of Kubernetes are understood", () => {
  assert.deepEqual(["1w", "1y", "1y2w3d"].map(written.readTime).map(written.writeTime), ["7d", "365d", "382d"]);
  assert.equal(written.readSize("10Gi"), 10 * 2 ** 30);
});

test("a time has the offset that its zone had then", () => {
  for (const [zone, text] of [
    ["UTC", "2027-01-31 18:00:05+00:00"],
    ["Europe/Berlin", "2027-10-31 02:30:00+02:00"],
    ["Europe/Berlin", "2027-10-31 02:30:00+01:00"],
    ["America/St_Johns", "2027-01-31 23:00:00-03:30"],
  ]) {
    process.env.TZ = zone;
    assert.equal(localTime(Date.parse(text)), text);
  }
});

test("what could mean two things is refused", () => {
  ["", "10", "10GB", "-1G", "1,5G"].forEach((text) => assert.throws(() => written.readSize(text), /not a size/));
  ["", "10", "1M", "30m1h", "0s"].forEach((text) => assert.throws(() => written.readTime(text), /not a time/));
});
