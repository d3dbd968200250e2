// timing: none
/**
 * Compares the `istio/*` rules with Istio's validation for every kind, on handwritten objects and
 * mutations. Both must reject the same objects and warn about the same accepted ones.
 *
 * Istio's verdicts on a fixed subset are stored with the golden files for the unit tests;
 * `UPDATE_GOLDEN=1` rewrites them. `KINDS_RUNS` and `SEED` set the number of mutations and their
 * seed.
 */
import { assert, assertEquals } from "@std/assert";
import {
  describeKind,
  findIn,
  istioRulesOf,
  KEPT,
  keptFile,
  KIND_NAMES,
  levelOfFindings,
  levelOfIstio,
  mutations,
  questionOf,
  sampleObjects,
  writeVerdicts,
} from "./validation/kind_verdicts.ts";
import { askIstio, VALIDATION, type Verdict } from "./validation/program.ts";
import { type KindObject, objectsOf } from "./validation/samples.ts";
import { SEED } from "../seed.ts";
import { interopTest } from "./lib/binaries.ts";
import { scaled } from "../scale.ts";

const runs = Number(Deno.env.get("KINDS_RUNS") ?? scaled(1000));

for (const kind of KIND_NAMES) {
  interopTest(
    `istio rules: ${kind} errors and warnings match Istio's validation`,
    [VALIDATION],
    async () => {
      const samples = objectsOf(kind, "samples");
      assert(samples.length >= 3, `samples/${kind}.yaml has too few objects`);
      const known = [...sampleObjects(kind), ...mutations(kind, KEPT.seed, KEPT.count)];
      const verdicts = await compare(known);
      const refused = samples.filter((_, index) => levelOfIstio(verdicts[index]!) === "error");
      assertEquals(refused.map(({ title }) => title), [], "Istio accepts every sample");
      checkGolden(writeVerdicts(verdicts.map(levelOfIstio)), keptFile(kind));
      const found = new Set(known.flatMap((object) => findIn(object).map(({ rule }) => rule)));
      assertEquals(
        istioRulesOf(kind).filter((id) => !found.has(id)),
        [],
        "every rule is triggered",
      );
      await compare([...mutations(kind, SEED, runs)]);
    },
  );
}

/** Returns Istio's verdicts. Throws if Pinnace's differ. */
async function compare(objects: readonly KindObject[]): Promise<Verdict[]> {
  const verdicts = await askIstio(objects.map(questionOf));
  const counts = { error: 0, warning: 0, fine: 0 };
  const differences: string[] = [];
  objects.forEach((object, index) => {
    const expected = levelOfIstio(verdicts[index]!);
    const ours = findIn(object);
    counts[expected]++;
    if (expected !== levelOfFindings(ours)) {
      differences.push(describeKind(object, verdicts[index]!, ours));
    }
  });
  // deno-lint-ignore no-console -- prints the run's statistics
  console.log(
    `SEED=${SEED}: ${counts.error} rejected, ${counts.warning} with warnings, ${counts.fine} valid`,
  );
  assertEquals(
    differences.length,
    0,
    `${differences.length} of ${objects.length} differ:\n${differences.slice(0, 5).join("\n")}`,
  );
  return verdicts;
}

function checkGolden(text: string, file: URL): void {
  if (Deno.env.get("UPDATE_GOLDEN") === "1") {
    Deno.mkdirSync(new URL(".", file), { recursive: true });
    Deno.writeTextFileSync(file, text);
  }
  assertEquals(text, Deno.readTextFileSync(file), "Istio's verdicts changed; set UPDATE_GOLDEN=1");
}
