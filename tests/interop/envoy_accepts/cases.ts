/** Builds cases: the objects of one service, with one extreme value or with several. */
import { rulesOf } from "../../../lib/core/convert/rules/kind_rules.ts";
import { runRules } from "../../../lib/core/convert/rules/rule.ts";
import { allocateAddress, AUTO_RANGE } from "../../../lib/base/model/auto_address.ts";
import type { Finding } from "../../../lib/base/model/finding.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import type { Dice } from "../envoy_meaning/dice.ts";
import { type Edit, edited, editsOf, type ListMode, nameOf } from "./edits.ts";
import {
  ENTRIES,
  type EntryName,
  HOST,
  KINDS,
  type Message,
  NAMESPACE,
  ordinaryObject,
  PORTS,
  REQUIRED,
  type SiteObject,
  SUBSET_ROUTES,
  VIRTUAL_IP,
} from "./ordinary.ts";

/**
 * With "second object", the edit goes to a new object for the same host. With "delegated", the HTTP
 * routes move to a delegate.
 */
type Mode = ListMode | "second object" | "delegated";

interface Step extends Edit {
  readonly mode: Mode;
}

export interface Case {
  readonly entry: EntryName;
  readonly steps: readonly Step[];
}

const MODES: readonly Mode[] = ["replaced", "copied", "tripled", "second object"];
const ENTRY_NAMES = Object.keys(ENTRIES) as EntryName[];

/** The fields whose values can collide or add up. */
const INTERACTING =
  /^(?:hosts?|resolution|subsets\.name|ports\.(?:number|protocol))$|sniHosts|weight$/;

/** The fields that change the type of a cluster. */
const CLUSTER_TYPE =
  /(?:simple|ringHash|maglev|mode|enabled\.value|distribute\.to|LbSetting|failoverPriority)$/;

/** The prefixes under which the same settings occur again. */
const PLACEMENT = /^subsets\.(?=trafficPolicy)|portLevelSettings\.(?!port)|route\.(?=headers)/g;

/** For each field, the edits at each of its placements. */
const FIELDS: readonly Edit[][][] = KINDS.flatMap((kind) => {
  const placements = Map.groupBy(editsOf(kind), ({ path }) => path).values();
  const fieldOf = ([edit]: Edit[]) => nameOf(edit!.path).replaceAll(PLACEMENT, "");
  return [...Map.groupBy(placements, fieldOf).values()];
});

/** Returns a case for every value of every field. The dice choose among a field's placements. */
export function singleValues(dice: Dice): Case[] {
  const edits = FIELDS.flatMap((all) => {
    const most = all.reduce((a, b) => b.length > a.length ? b : a);
    return most.map((edit) => ({ ...edit, path: dice.pick(all)[0]!.path }));
  });
  return edits.flatMap((edit) => {
    const name = nameOf(edit.path);
    const interacts = INTERACTING.test(name);
    const modes = interacts ? MODES : MODES.slice(0, 1);
    const hasAllEntries = edit.kind === "ServiceEntry" || CLUSTER_TYPE.test(name);
    const entries = hasAllEntries ? ENTRY_NAMES : ENTRY_NAMES.slice(0, interacts ? 2 : 1);
    const hasList = edit.path.slice(0, -1).some(({ repeated }) => repeated);
    return modes.filter((mode) => hasList || mode === "replaced" || mode === "second object")
      .flatMap((mode) => entries.map((entry) => ({ entry, steps: [{ ...edit, mode }] })));
  });
}

/** Combines the steps of cases. Each field is equally likely, however many values it has. */
export function combinations(dice: Dice, cases: readonly Case[], count: number): Case[] {
  const all = cases.flatMap(({ steps }) => steps);
  const byKind = [...Map.groupBy(all, ({ kind }) => kind).values()]
    .map((steps) => [...Map.groupBy(steps, ({ path }) => path).values()]);
  return Array.from({ length: count }, () => {
    let combined: Case = { entry: dice.pick(ENTRY_NAMES), steps: [] };
    for (let left = dice.pick([3, 6, 12]); left > 0; left--) {
      const step = dice.pick(dice.pick(dice.pick(byKind)));
      const mode = dice.chance(0.3) ? dice.pick<Mode>([...MODES, "delegated"]) : "replaced";
      const longer = { ...combined, steps: [...combined.steps, { ...step, mode }] };
      if (isValidForIstio(longer)) combined = longer;
    }
    return combined;
  });
}

function editedObjects({ entry, steps }: Case): SiteObject[] {
  const objects = [ordinaryObject("ServiceEntry", entry)];
  for (const { kind, path, value, mode } of steps) {
    if (!objects.some((one) => one.kind === kind)) objects.push(ordinaryObject(kind, entry));
    const at = objects.findLastIndex((one) => one.kind === kind);
    const { spec } = objects[at]!;
    if (mode !== "second object") {
      objects[at] = {
        kind,
        spec: edited(spec, path, value, mode === "delegated" ? "replaced" : mode),
      };
      continue;
    }
    // The first object gets an ordinary item in the list, with which the second's can collide.
    const { name, resolvedType } = path[0]!;
    const item = path[0]!.repeated && resolvedType && REQUIRED[resolvedType.name];
    if (item) objects[at] = { kind, spec: { [name]: [item], ...spec } };
    objects.push({ kind, spec: edited(spec, path, value, "replaced") });
  }
  return objects;
}

/** Adds the objects without which istiod would not use a subset's policy, or a delegate. */
function objectsOf(one: Case): SiteObject[] {
  const objects = editedObjects(one);
  const at = objects.findIndex(({ kind }) => kind === "VirtualService");
  if (at < 0) {
    return objects.some(({ spec }) => spec.subsets) ? [...objects, SUBSET_ROUTES] : objects;
  }
  const { kind, spec } = objects[at]!;
  if (!one.steps.some(({ mode }) => mode === "delegated")) return objects;
  const root = { ...spec, http: [{ delegate: { name: `case-0-${objects.length}` } }] };
  return [...objects.with(at, { kind, spec: root }), { kind, spec: { http: spec.http } }];
}

/** Returns what `validate` reports for each object by itself. */
export function findingsOf(one: Case): Finding[] {
  const metadata = { name: "a", namespace: NAMESPACE, labels: {}, annotations: {} };
  return objectsOf(one).flatMap(({ kind, spec }) => {
    const codec = specCodec(kind);
    return runRules(rulesOf(kind), { metadata, spec: codec.decode(codec.encode(spec)) });
  });
}

/** A receiver refuses the others from every source. */
export function isValidForIstio(one: Case): boolean {
  return !findingsOf(one).some(({ rule, severity }) =>
    rule.startsWith("istio/") && severity === "error"
  );
}

/** Returns the objects with the hosts, address and ports of the case with this number. */
export function numberedObjects(one: Case, number: number): SiteObject[] {
  const ports: readonly unknown[] = Object.values(PORTS);
  const renamed = (text: string) => text.replace(/(?<=case-)0/i, String(number));
  const address = allocateAddress(AUTO_RANGE, NAMESPACE, renamed(HOST));
  const convert = (value: unknown): unknown => {
    if (typeof value === "string") return renamed(value).replace(VIRTUAL_IP, address);
    if (ports.includes(value)) return value as number + number * ports.length;
    if (Array.isArray(value)) return value.map(convert);
    if (typeof value !== "object" || value instanceof Uint8Array) return value;
    return Object.fromEntries(Object.entries(value!).map(([key, inner]) => [key, convert(inner)]));
  };
  return objectsOf(one).map(({ kind, spec }) => ({ kind, spec: convert(spec) as Message }));
}

export function describe({ entry, steps }: Case): string {
  const options = { strAbbreviateSize: 50, iterableLimit: 3, breakLength: Infinity };
  const texts = steps.map(({ kind, path, value, mode }) =>
    `${kind} ${nameOf(path)} = ${Deno.inspect(value, options).slice(0, 100)} (${mode})`
  );
  return `${texts.join(", ")}, with the ${entry} entry`;
}
