import { assert, assertEquals } from "@std/assert";
import { readConfig } from "../lib/app/cli/read_config.ts";
import { formatFinding } from "../lib/base/model/finding.ts";
import { ROOT } from "./source_files.ts";
import { EXAMPLE_NAMES } from "./example_names.ts";

const FOLDER = `${ROOT}/docs/examples`;

for (const name of EXAMPLE_NAMES) {
  Deno.test(`examples: ${name} has no errors or warnings`, () => {
    const { findings, manifests } = readConfig(`${FOLDER}/${name}/pinnace.yaml`, undefined, [
      "sidecar",
    ]);
    assertEquals(findings.map(formatFinding), []);
    assert(manifests.length > 0, "the example has manifests");
  });
}

Deno.test("examples: the README lists exactly the existing examples", () => {
  const text = Deno.readTextFileSync(`${FOLDER}/README.md`);
  const listed = [...text.matchAll(/^\| `([a-z-]+)` /gm)].map(([, name]) => name!);
  assertEquals(listed.toSorted(), EXAMPLE_NAMES);
});
