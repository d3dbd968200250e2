/**
 * From an Istio manifest to the resource that sinks get: kind, metadata and spec are read, the rules of
 * the kind are run, and what has no error is encoded. Pure: the same manifest gives the same bytes
 * everywhere.
 *
 * @module
 */
import type { Finding } from "../../model/finding.ts";
import type { Kind } from "../../model/kind.ts";
import { nearest } from "../../base/nearest.ts";
import type { Resource } from "../../model/resource.ts";
import type { Neighbour } from "../../model/service.ts";
import { isKindName, type KindName, type SpecByKind, specCodec } from "../../wire/istio.ts";
import { type JsonProblem, readIstioJson } from "../../wire/istio_json.ts";
import { decode, encode, WireError } from "../../wire/codec.ts";
import type { ServiceEntry } from "../../wire/messages.ts";
import { ENCODING_RULE } from "../convert.ts";
import { encodeResource } from "../encode_resource.ts";
import { rulesOf } from "../rules/kind_rules.ts";
import { quote } from "../rules/names.ts";
import {
  andMore,
  FINDINGS_PER_RULE,
  type Metadata,
  type Path,
  type Problem,
  type Roots,
  type RuleInfo,
  runRules,
  toFinding,
  withoutReplaced,
} from "../rules/rule.ts";
import { identify } from "./identify.ts";
import { type ReadMetadata, readMetadata } from "./object_metadata.ts";
import { zeroWeights } from "./zero_weights.ts";

/** It is no manifest of a kind that is carried. */
const KIND_RULE: RuleInfo = { id: "pinnace/manifest-kind", severity: "error" };
/** Its metadata are not such as a cluster would take. */
const METADATA_RULE: RuleInfo = { id: "pinnace/manifest-metadata", severity: "error" };
/** It has a field that Istio does not know, and would skip. */
const UNKNOWN_RULE: RuleInfo = { id: "pinnace/unknown-field", severity: "error" };
/** Istio would take one of several fields that exclude each other. */
const CONFLICT_RULE: RuleInfo = { id: "pinnace/fields-conflict", severity: "error" };
/** Istio could not read a value. */
const VALUE_RULE: RuleInfo = { id: "istio/value", severity: "error" };

/** It says a weight of 0, which Istio's messages do not have. */
const WEIGHT_RULE: RuleInfo = { id: "pinnace/weight-zero", severity: "warning" };

/** Every rule for the form of manifests. */
export const MANIFEST_RULES: readonly RuleInfo[] = [
  KIND_RULE,
  METADATA_RULE,
  UNKNOWN_RULE,
  CONFLICT_RULE,
  VALUE_RULE,
  WEIGHT_RULE,
];

/** What a manifest came to. */
export interface ConvertedManifest {
  /** Absent where that could not be made out. */
  readonly kind?: KindName;
  /** `namespace/name`, as far as that could be made out. */
  readonly name: string;
  /** Absent where any finding is an error. */
  readonly resource?: Resource;
  /** Of a ServiceEntry; empty otherwise. */
  readonly hosts: readonly string[];
  /** Of a ServiceEntry: what can stand in others' way. */
  readonly neighbour?: Neighbour;
  /** Paths start at the manifest. */
  readonly findings: readonly Finding[];
}

const ROOTS: Roots = { spec: ["spec"], metadata: ["metadata"] };

/** Keys of a manifest; a `status` is the cluster's and not carried. */
const KEYS = ["apiVersion", "kind", "metadata", "spec", "status"];

/** Converts a manifest; `namespace` is that of objects that name none. */
export function convertManifest(
  manifest: Readonly<Record<string, unknown>>,
  { namespace }: { readonly namespace: string },
): ConvertedManifest {
  const read = readMetadata(manifest["metadata"], namespace);
  const name = `${read.metadata.namespace}/${read.metadata.name}`;
  const found = identify(manifest["apiVersion"], manifest["kind"]);
  if ("problem" in found) {
    const misspelt = misspeltKeys(manifest).map((one) => toFinding(UNKNOWN_RULE, name, [], one));
    const findings = [toFinding(KIND_RULE, name, [], found.problem)];
    return { name, hosts: [], findings: misspelt.length > 0 ? misspelt : findings };
  }
  const { kind } = found;
  if (!isKindName(kind.kind)) throw new TypeError(`no message is known of ${kind.kind}`);
  const findings = [
    ...unknownKeys(manifest).map((problem) => toFinding(UNKNOWN_RULE, name, [], problem)),
    ...read.problems.map((problem) => toFinding(METADATA_RULE, name, ROOTS.metadata, problem)),
  ];
  return convertBody(manifest["spec"], { kind, kindName: kind.kind, name, read, findings });
}

interface Head {
  readonly kind: Kind;
  readonly kindName: KindName;
  readonly name: string;
  readonly read: ReadMetadata;
  readonly findings: readonly Finding[];
}

function convertBody(spec: unknown, head: Head): ConvertedManifest {
  const { kind, kindName, name, read: { metadata, createTime } } = head;
  const about = { kind: kindName, name };
  const { message, problems } = readIstioJson(kind.message, spec ?? {});
  const findings = [
    ...head.findings,
    ...problems.map((problem) => jsonFinding(problem, spec, name)),
    ...findingsOf(WEIGHT_RULE, name, zeroWeights(kindName, spec)),
  ];
  if (message === undefined) return { ...about, hosts: [], findings };
  const read = recode(kind.message, message);
  if (read instanceof WireError) {
    const problem = { path: ["spec"], message: read.message };
    return {
      ...about,
      hosts: [],
      findings: [...findings, toFinding(ENCODING_RULE, name, [], problem)],
    };
  }
  const all = [...findings, ...runKindRules(kindName, { metadata, spec: read.spec })];
  const hosts = kindName === "ServiceEntry" ? (read.spec as ServiceEntry).hosts : [];
  if (all.some(({ severity }) => severity === "error")) return { ...about, hosts, findings: all };
  const body = { typeUrl: specCodec(kindName).typeUrl, value: read.bytes };
  const resource = encodeResource(metadata, body, createTime, { timeCounts: true });
  return {
    ...about,
    hosts,
    ...(kindName === "ServiceEntry" ? { neighbour: neighbourOf(metadata, read.spec) } : {}),
    resource,
    findings: all,
  };
}

/** Findings of a rule on the spec; what is beyond the limit is counted in one more. */
function findingsOf(rule: RuleInfo, name: string, problems: readonly Problem[]): Finding[] {
  const found = problems.slice(0, FINDINGS_PER_RULE);
  const findings = found.map((problem) => toFinding(rule, name, ROOTS.spec, problem));
  const beyond = problems.length - found.length;
  return beyond === 0 ? findings : [...findings, andMore(rule, name, beyond)];
}

function neighbourOf({ name, namespace }: Metadata, spec: object): Neighbour {
  const { hosts, addresses, ports, exportTo } = spec as ServiceEntry;
  return {
    name,
    namespace,
    hosts,
    addresses,
    ports: ports.map(({ name, number, protocol }) => ({
      name,
      number,
      protocol: protocol.toUpperCase(),
    })),
    exportTo,
    aliases: [],
  };
}

/** The bytes of a message, and the message as rules read it: with every default. */
function recode(
  typeName: string,
  message: object,
): { readonly bytes: Uint8Array; readonly spec: object } | WireError {
  try {
    const bytes = encode(typeName, message);
    return { bytes, spec: decode<object>(typeName, bytes) };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return error;
  }
}

function runKindRules(
  kind: KindName,
  subject: { readonly metadata: ReadMetadata["metadata"]; readonly spec: object },
): readonly Finding[] {
  const rules = rulesOf(kind);
  const spec = subject.spec as SpecByKind[typeof kind];
  return withoutReplaced(rules, runRules(rules, { ...subject, spec }, { roots: ROOTS }))
    // A name that is missing is told by its own rule.
    .filter(({ rule }) => rule !== "pinnace/name" || subject.metadata.name !== "");
}

function jsonFinding(problem: JsonProblem, spec: unknown, name: string): Finding {
  const rule = { "unknown-field": UNKNOWN_RULE, value: VALUE_RULE, conflict: CONFLICT_RULE };
  const path: Path = spec === undefined ? [] : [...ROOTS.spec, ...problem.path];
  return toFinding(rule[problem.kind], name, [], { ...problem, path });
}

function unknownKeys(manifest: Readonly<Record<string, unknown>>): Problem[] {
  return Object.keys(manifest).filter((key) => !KEYS.includes(key)).map((key): Problem => {
    const meant = nearest(key, KEYS);
    const hint = key.startsWith("\u{feff}")
      ? "a byte order mark stands before it; take it out"
      : meant === undefined
      ? "it may belong under `spec`"
      : `did you mean ${meant}?`;
    return { path: [key], message: `a manifest has no key ${quote(key)}`, hint };
  });
}

/** Keys that were meant to say the kind, where that is not said: they explain why it is not. */
function misspeltKeys(manifest: Readonly<Record<string, unknown>>): Problem[] {
  return unknownKeys(manifest).filter(({ path: [key] }) => {
    const meant = nearest(String(key), KEYS);
    return (meant === "apiVersion" || meant === "kind") && manifest[meant] === undefined;
  });
}
