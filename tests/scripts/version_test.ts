import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { load } from "js-yaml";
import { VERSION } from "../../lib/base/util/version.ts";
import { versionUpdates } from "../../scripts/version.ts";
import { ROOT } from "../source_files.ts";

Deno.test("version: every copy is current", () => {
  assertEquals([...versionUpdates(VERSION).keys()], [], "run `deno task version`");
});

Deno.test("version: a new one reaches the package and the chart, and changes no other field", () => {
  const version = "10.0.0-rc.1";
  const updates = versionUpdates(version);
  const changes = {
    "deno.json": { version },
    "package.json": { version },
    "packaging/helm/pinnace-receiver/Chart.yaml": { version, appVersion: version },
  };
  for (const [file, fields] of Object.entries(changes)) {
    const before = load(Deno.readTextFileSync(`${ROOT}/${file}`));
    assertEquals(load(updates.get(file)), { ...before, ...fields });
  }
  assertStringIncludes(updates.get("README.md"), `./dist/pinnace-${version}.tgz`);
});

Deno.test("version: the changelog starts with it", () => {
  const changelog = Deno.readTextFileSync(`${ROOT}/CHANGELOG.md`);
  assertEquals(changelog.match(/^## (.*)/m)[1], VERSION);
});

Deno.test("version: one that npm or Helm would refuse is not copied", () => {
  for (const version of ["v0.4.0", "0.4", "", "0.4.0 "]) {
    assertThrows(() => versionUpdates(version), Error, "must have the form 1.2.3");
  }
});
