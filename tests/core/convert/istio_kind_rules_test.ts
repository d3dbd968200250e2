import { assertEquals } from "@std/assert";
import {
  describeKind,
  findIn,
  KEPT,
  keptFile,
  KIND_NAMES,
  levelOfFindings,
  mutations,
  sampleObjects,
  writeVerdicts,
} from "../../interop/validation/kind_verdicts.ts";
import { scaled } from "../../scale.ts";

for (const kind of KIND_NAMES) {
  Deno.test(`Istio rules: match Istio's recorded verdicts for ${kind}`, () => {
    const manual = sampleObjects(kind);
    const objects = [...manual, ...mutations(kind, KEPT.seed, scaled(KEPT.count))];
    const findings = objects.map(findIn);
    const recorded = Deno.readTextFileSync(keptFile(kind)).replaceAll("\n", "");
    const total = manual.length === 0 ? 0 : manual.length + KEPT.count;
    assertEquals(recorded.length, total, "run the interop test to record the verdicts");
    const actual = writeVerdicts(findings.map(levelOfFindings)).replaceAll("\n", "");
    const wrong = objects.flatMap((object, index) => {
      const istioVerdict = recorded[index] === "e"
        ? "error"
        : recorded[index] === "w"
        ? "warning"
        : "fine";
      return recorded[index] === actual[index]
        ? []
        : [describeKind(object, istioVerdict, findings[index]!)];
    });
    assertEquals(wrong.slice(0, 5), []);
  });
}
