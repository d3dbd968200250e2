import { assert, assertEquals, assertThrows } from "@std/assert";
import { join } from "node:path";
import { ROOT } from "../source_files.ts";
import { selectPath, unitFiles } from "./unit_files.ts";

const THIS_FILE = "tests/runner/unit_files_test.ts";

Deno.test("unit files: a path counts from the folder in which it was typed", () => {
  assertEquals(selectPath("./tests/runner/", ROOT), "tests/runner");
  assertEquals(selectPath("unit_files_test.ts", join(ROOT, "tests/runner")), THIS_FILE);
  assertEquals(selectPath(join(ROOT, THIS_FILE), join(ROOT, "lib")), THIS_FILE);
  assertEquals(selectPath(".", ROOT), "tests");
});

Deno.test("unit files: a folder has the tests below it, except those of other suites", () => {
  assertEquals(unitFiles([THIS_FILE, THIS_FILE]), [THIS_FILE]);
  assertEquals(unitFiles(["tests/run"]), []);
  assert(unitFiles(["tests/runner"]).includes(THIS_FILE));
  assert(unitFiles().includes(THIS_FILE));
  assertEquals(unitFiles().filter((file) => /^tests\/(interop|chaos)\//.test(file)), []);
});

Deno.test("unit files: a path without unit tests is an error", () => {
  const errors = {
    "tests/no_such_test.ts": "there is no file or folder",
    "tests/seed.ts": "tests/seed.ts has no tests",
    "lib": "lib has no tests",
    "..": ".. has no tests",
    "tests/interop/tour_test.ts": "run `deno task interop`",
    "tests/chaos": "run `deno task chaos`",
  };
  for (const [path, message] of Object.entries(errors)) {
    assertThrows(() => selectPath(path, ROOT), Error, message);
  }
});
