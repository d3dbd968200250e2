import { assertEquals } from "@std/assert";
import { corners, singleChanges } from "../interop/validation/subjects.ts";
import { agree, describe, ISTIO_RULES, judge, readCounts } from "../interop/validation/verdicts.ts";

const kept = readCounts(
  Deno.readTextFileSync(new URL("../testdata/convert/istio_verdicts.txt", import.meta.url)),
);
const subjects = [...corners(), ...singleChanges()];

Deno.test("Istio rules: match Istio's recorded verdicts", () => {
  assertEquals(kept.length, subjects.length, "run the interop test to record the verdicts");
  const differences = subjects.flatMap((subject, index) => {
    const ours = judge(subject);
    const istio = kept[index]!;
    return agree(istio, ours) ? [] : [describe(subject, istio, ours)];
  });
  assertEquals(differences.slice(0, 5), []);
});

Deno.test("Istio rules: the test inputs trigger every rule", () => {
  const found = new Set(subjects.flatMap((subject) => judge(subject).map(({ rule }) => rule)));
  assertEquals([...found].sort(), ISTIO_RULES);
});
