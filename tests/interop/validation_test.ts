// timing: none
/**
 * Compares the `istio/*` rules with Istio's validation, built from its Go module. Both must report
 * the same number of errors and warnings for every object, and Istio must accept every object
 * generated from a service.
 *
 * Istio's verdicts on the handwritten objects are stored with the golden files for the unit tests;
 * `UPDATE_GOLDEN=1` rewrites them.
 */
import { assert, assertEquals } from "@std/assert";
import { renderResource } from "../../lib/core/convert/render.ts";
import { serviceEntryCodec, workloadEntryCodec } from "../../lib/base/wire/messages.ts";
import { GENERATED_KINDS } from "../../lib/base/model/generated_names.ts";
import { randomSubjects } from "./validation/chance.ts";
import { askIstio, VALIDATION, type Verdict } from "./validation/program.ts";
import { type GeneratedObject, randomServiceObjects } from "./validation/services.ts";
import { corners, singleChanges, type Subject } from "./validation/subjects.ts";
import {
  agree,
  type Count,
  describe,
  findingsOf,
  ISTIO_RULES,
  writeCounts,
} from "./validation/verdicts.ts";
import { SEED } from "../seed.ts";
import { interopTest } from "./lib/binaries.ts";
import { scaled } from "../scale.ts";
import { encodeResource } from "../../lib/base/wire/encode_resource.ts";

const GOLDEN = new URL("../testdata/convert/istio_verdicts.txt", import.meta.url);

/** Number of random objects per run. */
const RANDOM_OBJECTS = scaled(10_000);

/** Number of random services per run. Pinnace rejects about half of them. */
const RANDOM_SERVICES = scaled(6_000, 600);

interopTest("istio rules: match Istio's validation on every object", [VALIDATION], async (t) => {
  const seen = new Set<string>();
  const check = async (name: string, subjects: readonly Subject[]) => {
    const verdicts = await askIstio(subjects.map(question));
    const figures = compare(subjects, verdicts, seen);
    // deno-lint-ignore no-console -- prints the run's statistics
    console.log(`${name}: ${figures}`);
    return verdicts;
  };
  await t.step("handwritten objects", async () => {
    checkGolden(await check("handwritten", [...corners(), ...singleChanges()]));
  });
  await t.step(`random objects (SEED=${SEED})`, async () => {
    await check("random", [...randomSubjects(SEED, RANDOM_OBJECTS)]);
  });
  await t.step(`objects generated from services (SEED=${SEED})`, async () => {
    await assertAccepted([...randomServiceObjects(SEED, RANDOM_SERVICES)]);
  });
  await t.step("every rule was triggered", () => {
    assertEquals([...seen].sort(), ISTIO_RULES);
  });
});

function compare(
  subjects: readonly Subject[],
  verdicts: readonly Verdict[],
  seen: Set<string>,
): string {
  assertEquals(verdicts.length, subjects.length);
  const differences: string[] = [];
  let [valid, warned] = [0, 0];
  subjects.forEach((subject, index) => {
    const istio = verdicts[index]!;
    const ours = findingsOf(subject);
    for (const { rule } of ours) seen.add(rule);
    if (istio.errors.length === 0) valid++;
    if (istio.errors.length === 0 && istio.warnings.length > 0) warned++;
    if (!agree(count(istio), ours) || istio.unlike !== "") {
      differences.push(describe(subject, istio, ours));
    }
  });
  assertEquals(
    differences.length,
    0,
    `${differences.length} of ${subjects.length} differ:\n${differences.slice(0, 10).join("\n")}`,
  );
  const refused = subjects.length - valid;
  return `${subjects.length} objects, ${refused} rejected and ${warned} with warnings in both`;
}

function count({ errors, warnings }: Verdict): Count {
  return { errors: errors.length, warnings: warnings.length };
}

function checkGolden(verdicts: readonly Verdict[]): void {
  const text = writeCounts(verdicts.map(count)).replace(/(.{1,98})( |$)/g, "$1\n");
  if (Deno.env.get("UPDATE_GOLDEN") === "1") Deno.writeTextFileSync(GOLDEN, text);
  assertEquals(
    text,
    Deno.readTextFileSync(GOLDEN),
    "Istio's verdicts changed; set UPDATE_GOLDEN=1",
  );
}

/** Asserts that Istio accepts every object, and warns only about ServiceEntries. */
async function assertAccepted(made: readonly GeneratedObject[]): Promise<void> {
  const verdicts = await askIstio(made.map(({ question }) => question));
  const wrong = made.flatMap(({ kind, title, question }, index) => {
    const { errors, warnings, unlike } = verdicts[index]!;
    const problems = [...errors, ...(kind === "ServiceEntry" ? [] : warnings)];
    return problems.length === 0 && unlike === ""
      ? []
      : [`${kind} of ${title}\n  ${JSON.stringify({ problems, unlike, question })}`];
  });
  assertEquals(wrong.length, 0, `${wrong.length} rejected:\n${wrong.slice(0, 5).join("\n")}`);
  const counts = [...Map.groupBy(made, ({ kind }) => kind)].map(([kind, all]) =>
    `${all.length} ${kind}`
  );
  // deno-lint-ignore no-console -- prints the run's statistics
  console.log(`generated from services: ${counts.join(", ")}`);
  for (const kind of GENERATED_KINDS) {
    assert(made.filter((one) => one.kind === kind).length > RANDOM_SERVICES / 12, kind);
  }
}

function question({ kind, metadata, spec }: Subject): unknown {
  const body = kind === "ServiceEntry"
    ? serviceEntryCodec.pack(spec)
    : workloadEntryCodec.pack(spec);
  const written = renderResource(encodeResource(metadata, body)).spec;
  return { kind, ...metadata, spec: body.value.toBase64(), written };
}
