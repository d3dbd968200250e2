import { assertEquals, assertThrows } from "@std/assert";
import { findProblems, parseAuditOutput } from "../../scripts/audit.ts";
import {
  type LockedPackage,
  lockedPackages,
  programRoots,
  resolveLock,
  splitKey,
} from "../../scripts/locked_packages.ts";

const HASH = `sha512-${"A".repeat(86)}==`;

function locked(license: unknown, integrity = HASH): LockedPackage {
  const rest = { name: "a", version: "1.0.0", dependencies: [], inProgram: true };
  return { key: "a@1.0.0", integrity, ...rest, manifest: { name: "a", version: "1.0.0", license } };
}

Deno.test("audit: every package has a SHA-512 hash and an allowed licence", async () => {
  const packages = await lockedPackages(await programRoots());
  assertEquals(packages.length > 40, true);
  assertEquals(findProblems(packages), []);
});

Deno.test("audit: reports a missing hash and a missing or disallowed licence", () => {
  for (const fine of ["MIT", "(MIT OR GPL-3.0-only)", "Apache-2.0 AND BSD-3-Clause"]) {
    assertEquals(findProblems([locked(fine)]), [], fine);
  }
  for (
    const bad of ["GPL-3.0-only", "MPL-2.0", "MIT AND AGPL-3.0", undefined, { type: "MIT" }, ""]
  ) {
    assertEquals(findProblems([locked(bad)]).length, 1, String(bad));
  }
  assertEquals(findProblems([{ ...locked("MPL-2.0"), inProgram: false }]), []);
  for (const integrity of ["", "sha1-abc", HASH.slice(0, -3)]) {
    assertEquals(findProblems([locked("MIT", integrity)]).length, 1, integrity);
  }
  const { manifest: _, ...uncached } = locked("MIT");
  assertEquals(findProblems([uncached]).length, 1);
});

Deno.test("audit: distinguishes no vulnerabilities, some, and a failed check", () => {
  assertEquals(parseAuditOutput(0, "No known vulnerabilities found\n", ""), { kind: "none" });
  const found = "Found 2 vulnerabilities\nSeverity: 1 low, 1 high\n";
  assertEquals(parseAuditOutput(1, found, "").kind, "some");
  const refused = "\nerror: error sending request for url\n";
  assertEquals(parseAuditOutput(1, "", refused), {
    kind: "unasked",
    why: "error sending request for url",
  });
  assertEquals(parseAuditOutput(0, "", "").kind, "unasked");
});

Deno.test("audit: resolves lock file keys with peer suffixes, bare names and versions", () => {
  const npm = {
    "a@1.0.0_p@2.0.0": { dependencies: ["b", "c@1.0.0"] },
    "b@3.0.0": {},
    "c@1.0.0": {},
    "c@2.0.0": {},
    "p@2.0.0": {},
  };
  const lock = { specifiers: { "npm:a@1.0.0": "1.0.0_p@2.0.0" }, npm, workspace: {} };
  const packages = resolveLock(lock, ["a"]);
  assertEquals(packages.filter((one) => one.inProgram).map((one) => one.key), [
    "a@1.0.0_p@2.0.0",
    "b@3.0.0",
    "c@1.0.0",
  ]);
  assertEquals(splitKey("@a/b@1.0.0_c@2.0.0"), { name: "@a/b", version: "1.0.0" });
  const broken = { ...lock, npm: { ...npm, "a@1.0.0_p@2.0.0": { dependencies: ["c"] } } };
  assertThrows(() => resolveLock(broken, ["a"]), Error, "matches 2 packages");
  assertThrows(() => resolveLock(lock, ["z"]), Error, "not in deno.lock");
});
