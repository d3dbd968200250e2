import { assertEquals } from "@std/assert";
import {
  byHand,
  describeKind,
  findIn,
  KEPT,
  keptFile,
  KIND_NAMES,
  mutations,
  saidByUs,
  writeVerdicts,
} from "../interop/validation/kind_verdicts.ts";
import { scaled } from "../scale.ts";

for (const kind of KIND_NAMES) {
  Deno.test(`Istio rules: match Istio's recorded verdicts for ${kind}`, () => {
    const manual = byHand(kind);
    const objects = [...manual, ...mutations(kind, KEPT.seed, scaled(KEPT.count))];
    const findings = objects.map(findIn);
    const kept = Deno.readTextFileSync(keptFile(kind)).replaceAll("\n", "");
    const total = manual.length === 0 ? 0 : manual.length + KEPT.count;
    assertEquals(kept.length, total, "run the interop test to record the verdicts");
    const ours = writeVerdicts(findings.map(saidByUs)).replaceAll("\n", "");
    const wrong = objects.flatMap((object, index) => {
      const said = kept[index] === "e" ? "error" : kept[index] === "w" ? "warning" : "fine";
      return kept[index] === ours[index] ? [] : [describeKind(object, said, findings[index]!)];
    });
    assertEquals(wrong.slice(0, 5), []);
  });
}
