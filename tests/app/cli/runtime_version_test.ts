import { assertEquals, assertStringIncludes } from "@std/assert";
import { OLDEST_DENO, runtimeProblem, TESTED_DENO } from "../../../lib/app/cli/runtime_version.ts";
import { ROOT } from "../../source_files.ts";

Deno.test("runtime version: compares versions numerically", () => {
  assertEquals(TESTED_DENO, Deno.readTextFileSync(`${ROOT}/.deno-version`).trim());
  for (const version of [OLDEST_DENO, TESTED_DENO, "2.10.0", "2.9.10+1a2b", "3.0.0-rc.1"]) {
    assertEquals(runtimeProblem(version), undefined, version);
  }
  for (const version of ["1.46.3", "2.6.80", "2.7.1"]) {
    assertStringIncludes(runtimeProblem(version)!, `Deno ${version} is too old`);
  }
});
