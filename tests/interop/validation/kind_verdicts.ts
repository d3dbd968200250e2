/**
 * Compares Pinnace's and Istio's verdicts on the objects of one kind, and supplies those objects.
 *
 * @module
 */
import type { Finding } from "../../../lib/base/model/finding.ts";
import { rulesOf } from "../../../lib/core/convert/rules/kind_rules.ts";
import { runRules } from "../../../lib/core/convert/rules/rule.ts";
import { KINDS } from "../../../lib/base/model/kind.ts";
import {
  isKindName,
  type KindName,
  type SpecByKind,
  specCodec,
} from "../../../lib/base/wire/istio.ts";
import { Chance } from "./chance.ts";
import { Mutator } from "./mutation.ts";
import { ANNOTATIONS, NAMESPACES, OBJECT_LABELS } from "./pools.ts";
import type { Verdict } from "./program.ts";
import { type KindObject, objectsOf } from "./samples.ts";

export const KIND_NAMES: readonly KindName[] = KINDS.map(({ kind }) => kind).filter(isKindName);

/** The seed and number of the mutations whose verdicts are recorded. */
export const KEPT = { seed: 1, count: 1000 } as const;

/** A validator's verdict: rejected, accepted with a warning, or accepted. */
export type VerdictLevel = "error" | "warning" | "fine";

/** Returns all findings of the `istio/*` rules, without a limit. */
export function findIn({ kind, metadata, spec }: KindObject): Finding[] {
  const subject = { metadata, spec: spec as SpecByKind[typeof kind] };
  return runRules(rulesOf(kind), subject, { limit: Infinity })
    .filter(({ rule }) => rule.startsWith("istio/"));
}

/** Returns the verdict that the findings amount to. */
export function levelOfFindings(findings: readonly Finding[]): VerdictLevel {
  if (findings.some(({ severity }) => severity === "error")) return "error";
  return findings.length > 0 ? "warning" : "fine";
}

/** Returns the verdict that Istio's errors and warnings amount to. */
export function levelOfIstio({ errors, warnings }: Verdict): VerdictLevel {
  if (errors.length > 0) return "error";
  return warnings.length > 0 ? "warning" : "fine";
}

/** Rules that apply to a kind only when it is embedded in another kind. */
const EMBEDDED_ONLY: { readonly [K in KindName]?: readonly string[] } = {
  WorkloadEntry: ["istio/endpoint-port-undefined", "istio/endpoint-unix-service-port"],
};

/** Returns the IDs of the rules that mirror Istio's validation of the kind. */
export function istioRulesOf(kind: KindName): string[] {
  return [...new Set(rulesOf(kind).map(({ id }) => id))]
    .filter((id) => id.startsWith("istio/") && !EMBEDDED_ONLY[kind]?.includes(id)).sort();
}

/** Returns the input for Istio's validation program. */
export function questionOf({ kind, metadata, spec }: KindObject): unknown {
  return { kind, ...metadata, spec: specCodec(kind).encode(spec).toBase64() };
}

/** Returns the fixed sample objects, valid ones first. */
export function sampleObjects(kind: KindName): KindObject[] {
  return [...objectsOf(kind, "samples"), ...objectsOf(kind, "corners")];
}

/** Yields mutations of the sample objects. */
export function* mutations(kind: KindName, seed: number, count: number): Iterable<KindObject> {
  const all = sampleObjects(kind);
  if (all.length === 0) return;
  const { typeName } = specCodec(kind);
  const mutator = new Mutator();
  for (const { spec } of all) mutator.learn(typeName, spec);
  for (let number = 0; number < count; number++) {
    // Each mutation has its own seed, so that it can be reproduced on its own.
    const chance = new Chance((seed + Math.imul(number, 0x9e3779b1)) >>> 0);
    const { metadata, spec } = chance.of(all);
    yield {
      title: `mutation ${number} of seed ${seed}`,
      kind,
      metadata: {
        ...metadata,
        namespace: chance.once(20) ? chance.of(NAMESPACES) : metadata.namespace,
        labels: chance.once(20) ? chance.of(OBJECT_LABELS) : metadata.labels,
        annotations: chance.once(40) ? chance.of(ANNOTATIONS) : metadata.annotations,
      },
      spec: mutator.mutate(chance, typeName, spec),
    };
  }
}

const LETTERS = { error: "e", warning: "w", fine: "." } as const;

/** Returns the file with the recorded verdicts of a kind. */
export function keptFile(kind: KindName): URL {
  return new URL(`../../testdata/istio_verdicts/${kind}.txt`, import.meta.url);
}

/** Encodes verdicts as one letter each. */
export function writeVerdicts(verdicts: readonly VerdictLevel[]): string {
  return verdicts.map((level) => LETTERS[level]).join("").replace(/.{1,98}/g, "$&\n");
}

/** Formats the object and both verdicts for a failure message. */
export function describeKind(
  object: KindObject,
  istio: Verdict | VerdictLevel,
  ours: readonly Finding[],
) {
  const { kind, metadata, title } = object;
  const shown = (_key: string, value: unknown) => typeof value === "bigint" ? `${value}` : value;
  return [
    `${kind}, ${title}: ${JSON.stringify({ metadata, spec: object.spec }, shown)}`,
    `  Istio: ${JSON.stringify(istio)}`,
    `  Pinnace: ${JSON.stringify(ours.map(({ rule, message }) => `${rule}: ${message}`))}`,
  ].join("\n");
}
