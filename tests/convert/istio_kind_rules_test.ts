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
import { isSampled } from "../scale.ts";

for (const kind of KIND_NAMES) {
  Deno.test(`istio rules: of ${kind} the verdicts kept of Istio are ours`, () => {
    const manual = [...byHand(kind)];
    const all = [...manual, ...mutations(kind, KEPT.seed, KEPT.count)];
    const verdicts = Deno.readTextFileSync(keptFile(kind)).replaceAll("\n", "");
    assertEquals(verdicts.length, all.length, "the interop test writes the verdicts anew");
    const isTried = (_: unknown, index: number) => index < manual.length || isSampled(index);
    const [objects, kept] = [all.filter(isTried), [...verdicts].filter(isTried)];
    const findings = objects.map(findIn);
    const ours = writeVerdicts(findings.map(saidByUs)).replaceAll("\n", "");
    const wrong = objects.flatMap((object, index) => {
      const said = kept[index] === "e" ? "error" : kept[index] === "w" ? "warning" : "fine";
      return kept[index] === ours[index] ? [] : [describeKind(object, said, findings[index]!)];
    });
    assertEquals(wrong.slice(0, 5), []);
  });
}
