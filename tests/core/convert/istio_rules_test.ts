import { assertEquals } from "@std/assert";
import { corners, singleChanges } from "../../interop/validation/subjects.ts";
import {
  agree,
  describe,
  findingsOf,
  ISTIO_RULES,
  readCounts,
} from "../../interop/validation/verdicts.ts";

const recorded = readCounts(
  Deno.readTextFileSync(new URL("../../testdata/convert/istio_verdicts.txt", import.meta.url)),
);
const subjects = [...corners(), ...singleChanges()];

Deno.test("Istio rules: match Istio's recorded verdicts", () => {
  assertEquals(recorded.length, subjects.length, "run the interop test to record the verdicts");
  const differences = subjects.flatMap((subject, index) => {
    const actual = findingsOf(subject);
    const istio = recorded[index]!;
    return agree(istio, actual) ? [] : [describe(subject, istio, actual)];
  });
  assertEquals(differences.slice(0, 5), []);
});

Deno.test("Istio rules: the test inputs trigger every rule", () => {
  const found = new Set(subjects.flatMap((subject) => findingsOf(subject).map(({ rule }) => rule)));
  assertEquals([...found].sort(), ISTIO_RULES);
});
