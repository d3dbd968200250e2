/**
 * Converts an Istio manifest to a resource: parses the kind, metadata and spec, runs the kind's
 * validation rules and encodes the result if there are no errors. The same manifest always produces
 * the same bytes.
 */
import { didYouMean } from "../../../base/model/describe.ts";
import type {
  ConvertedManifest,
  EntryOutline,
  ManifestDefaults,
  PolicyOutline,
} from "../../../base/model/conversion.ts";
import {
  hasHealthChecks,
  HEALTH_CHECKS_ANNOTATION,
  isHealthyStatus,
  withHealth,
} from "../../../base/model/workload_health.ts";
import { hasZeroWeight } from "../../../base/model/weight_zero.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { Kind } from "../../../base/model/kind.ts";
import { nearest } from "../../../base/util/nearest.ts";
import {
  type DestinationRule,
  isKindName,
  type KindName,
  type SpecByKind,
  specCodec,
  type VirtualService,
} from "../../../base/wire/istio.ts";
import { readIstioJson } from "../../../base/wire/istio_json.ts";
import { decode, encode, WireError } from "../../../base/wire/codec.ts";
import type { ServiceEntry } from "../../../base/wire/messages.ts";
import { ENCODING_RULE } from "../convert.ts";
import {
  checkAnnotationSize,
  checkObjectSize,
  checkSpecLimits,
  CRD_LIMIT_RULE,
} from "../crd/limits.ts";
import { rulesOf } from "../rules/kind_rules.ts";
import { isForMesh } from "../written_routes.ts";
import { quote } from "../rules/names.ts";
import type { Path } from "../../../base/util/value_path.ts";
import {
  type Roots,
  type RuleInfo,
  type RuleViolation,
  runRules,
  toFinding,
  toFindings,
  withoutReplaced,
} from "../rules/rule.ts";
import { checkKeptHosts, completeShortHosts, SHORT_SNI_RULE } from "../short_hosts.ts";
import { identifyKind } from "./identify.ts";
import { JSON_RULES, jsonFinding } from "./json_findings.ts";
import { type ParsedMetadata, readMetadata } from "./object_metadata.ts";
import { encodeResource, type Metadata } from "../../../base/wire/encode_resource.ts";
import { temporary } from "../../../base/wire/slabs.ts";

/** The kind is missing or unsupported. */
const KIND_RULE: RuleInfo = { id: "pinnace/manifest-kind", severity: "error" };
/** Kubernetes would reject the metadata. */
const METADATA_RULE: RuleInfo = { id: "pinnace/manifest-metadata", severity: "error" };
const UNKNOWN_RULE = JSON_RULES["unknown-field"];

/** A weight is set to 0, which Istio cannot distinguish from an unset weight. */
const WEIGHT_RULE: RuleInfo = { id: "pinnace/weight-zero", severity: "warning" };
/** A WorkloadEntry has health checks, and its status does not say that it is healthy. */
const UNHEALTHY_RULE: RuleInfo = { id: "pinnace/workload-unhealthy", severity: "warning" };

export const MANIFEST_RULES: readonly RuleInfo[] = [
  KIND_RULE,
  METADATA_RULE,
  ...Object.values(JSON_RULES),
  WEIGHT_RULE,
  UNHEALTHY_RULE,
  SHORT_SNI_RULE,
];

const ROOTS: Roots = { spec: ["spec"], metadata: ["metadata"] };

/** Allowed top-level keys. Of `status`, only the health of a WorkloadEntry is read. */
const KEYS = ["apiVersion", "kind", "metadata", "spec", "status"];

export function convertManifest(
  manifest: Readonly<Record<string, unknown>>,
  { namespace, domain }: ManifestDefaults,
): ConvertedManifest<KindName> {
  const read = readMetadata(manifest["metadata"], namespace, manifest["kind"]);
  const name = `${read.metadata.namespace}/${read.metadata.name}`;
  const found = identifyKind(manifest["apiVersion"], manifest["kind"]);
  if ("problem" in found) {
    const misspelt = misspeltKeys(manifest).map((one) => toFinding(UNKNOWN_RULE, name, [], one));
    const findings = [toFinding(KIND_RULE, name, [], found.problem)];
    return { name, hosts: [], findings: misspelt.length > 0 ? misspelt : findings };
  }
  const { kind } = found;
  if (!isKindName(kind.kind)) throw new TypeError(`no message type for kind ${kind.kind}`);
  const findings = [
    ...unknownKeys(manifest).map((problem) => toFinding(UNKNOWN_RULE, name, [], problem)),
    ...read.problems.map((problem) => toFinding(METADATA_RULE, name, ROOTS.metadata, problem)),
  ];
  const head = { kind, kindName: kind.kind, name, read, findings };
  return convertBody(manifest["spec"], applyHealth(head, manifest["status"]), domain);
}

/** Moves the health of a WorkloadEntry from its status to its annotations. */
function applyHealth(head: ManifestHeader, status: unknown): ManifestHeader {
  const { kindName, name, read, read: { metadata } } = head;
  if (kindName !== "WorkloadEntry" || !hasHealthChecks(metadata.annotations)) return head;
  const isHealthy = isHealthyStatus(status);
  const annotations = withHealth(metadata.annotations, isHealthy);
  const problems = isHealthy ? [] : [{
    path: ["annotations", HEALTH_CHECKS_ANNOTATION],
    message: "the entry gets no traffic, because it has health checks and its `status` does not " +
      "have the condition Healthy: True",
    hint: "to send it traffic, remove this annotation",
  }];
  return {
    ...head,
    read: { ...read, metadata: { ...metadata, annotations } },
    findings: [...head.findings, ...toFindings(UNHEALTHY_RULE, name, ROOTS.metadata, problems)],
  };
}

interface ManifestHeader {
  readonly kind: Kind;
  readonly kindName: KindName;
  readonly name: string;
  readonly read: ParsedMetadata;
  readonly findings: readonly Finding[];
}

function convertBody(
  spec: unknown,
  head: ManifestHeader,
  domain: string,
): ConvertedManifest<KindName> {
  const { kind, kindName, name, read: { metadata, createTime } } = head;
  const identity = { kind: kindName, name };
  const { message, problems } = readIstioJson(kind.message, spec ?? {});
  const findings = [
    ...head.findings,
    ...problems.map((problem) => jsonFinding(problem, name, ROOTS.spec)),
    ...toFindings(WEIGHT_RULE, name, ROOTS.spec, zeroWeights(kindName, spec)),
  ];
  if (message === undefined) return { ...identity, hosts: [], findings };
  const read = roundTrip(kind.message, message);
  if (read instanceof WireError) {
    const problem = { path: ["spec"], message: read.message };
    return {
      ...identity,
      hosts: [],
      findings: [...findings, toFinding(ENCODING_RULE, name, [], problem)],
    };
  }
  const all = [...findings, ...runKindRules(kindName, { metadata, spec: read.spec })];
  const hosts = kindName === "ServiceEntry" ? (read.spec as ServiceEntry).hosts : [];
  if (all.some(({ severity }) => severity === "error")) {
    return { ...identity, hosts, findings: all };
  }
  const served = completeShortHosts(kindName, read.spec, { namespace: metadata.namespace, domain });
  const value = served === read.spec ? read.bytes : encode(kind.message, served);
  const body = { typeUrl: specCodec(kindName).typeUrl, value };
  const resource = encodeResource(metadata, body, createTime, { timeCounts: true });
  return {
    ...identity,
    hosts,
    ...(kindName === "ServiceEntry" ? { outline: outlineOf(metadata, read.spec) } : {}),
    ...(kindName === "DestinationRule" ? { policy: policyOf(served as DestinationRule) } : {}),
    ...(kindName === "VirtualService" ? { meshHosts: meshHostsOf(served as VirtualService) } : {}),
    resource,
    findings: [
      ...all,
      ...toFindings(SHORT_SNI_RULE, name, ROOTS.spec, checkKeptHosts(kindName, served)),
      ...toFindings(CRD_LIMIT_RULE, name, ROOTS.spec, checkSpecLimits(kindName, served)),
      ...toFindings(
        CRD_LIMIT_RULE,
        name,
        ROOTS.metadata,
        checkAnnotationSize(metadata.annotations),
      ),
      ...toFindings(CRD_LIMIT_RULE, name, ROOTS.spec, checkObjectSize(kindName, resource)),
    ],
  };
}

function outlineOf({ name, namespace, labels }: Metadata, spec: object): EntryOutline {
  const { hosts, addresses, ports, exportTo, resolution, workloadSelector } = spec as ServiceEntry;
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
    labels,
    resolution: String(resolution),
    isManifest: true,
    ...(workloadSelector && { workloadSelector: workloadSelector.labels }),
  };
}

function meshHostsOf(route: VirtualService): readonly string[] {
  return isForMesh(route) ? route.hosts.map((host) => host.toLowerCase()) : [];
}

function policyOf(rule: DestinationRule): PolicyOutline {
  const hasPortSettings = rule.subsets.some((one) => one.trafficPolicy?.portLevelSettings.length);
  return {
    host: rule.host.toLowerCase(),
    hasPolicy: rule.trafficPolicy !== undefined || hasPortSettings,
    hasSelector: rule.workloadSelector !== undefined,
  };
}

/** Encodes a message and decodes it again, which fills in the defaults that rules expect. */
function roundTrip(
  typeName: string,
  message: object,
): { readonly bytes: Uint8Array; readonly spec: object } | WireError {
  try {
    const bytes = encode(typeName, message, temporary);
    return { bytes, spec: decode<object>(typeName, bytes) };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return error;
  }
}

function runKindRules(
  kind: KindName,
  subject: { readonly metadata: ParsedMetadata["metadata"]; readonly spec: object },
): readonly Finding[] {
  const rules = rulesOf(kind);
  const spec = subject.spec as SpecByKind[typeof kind];
  return withoutReplaced(rules, runRules(rules, { ...subject, spec }, { roots: ROOTS }))
    // The metadata rule already reports a missing name.
    .filter(({ rule }) => rule !== "pinnace/name" || subject.metadata.name !== "");
}

function unknownKeys(manifest: Readonly<Record<string, unknown>>): RuleViolation[] {
  return Object.keys(manifest).filter((key) => !KEYS.includes(key)).map((key): RuleViolation => {
    const hint = key.startsWith("\u{feff}")
      ? "remove the byte order mark before the key"
      : didYouMean(key, KEYS) ?? "it may belong under `spec`";
    return { path: [key], message: `unknown manifest key ${quote(key)}`, hint };
  });
}

/** Returns problems for keys that look like a misspelling of a missing `apiVersion` or `kind`. */
function misspeltKeys(manifest: Readonly<Record<string, unknown>>): RuleViolation[] {
  return unknownKeys(manifest).filter(({ path: [key] }) => {
    const suggestion = nearest(String(key), KEYS);
    return (suggestion === "apiVersion" || suggestion === "kind") &&
      manifest[suggestion] === undefined;
  });
}

/**
 * Returns a problem for each weight of 0. Paths are relative to the spec. It inspects the raw spec,
 * because the protobuf message cannot distinguish 0 from unset.
 */
function zeroWeights(kind: KindName, spec: unknown): RuleViolation[] {
  if (!isMapping(spec)) return [];
  if (kind === "WorkloadEntry") {
    return hasZeroWeight(spec) ? [zeroWeightAt(["weight"], "remove the entry")] : [];
  }
  const endpoints: unknown = spec["endpoints"];
  if (kind !== "ServiceEntry" || !Array.isArray(endpoints)) return [];
  const problems = endpoints.flatMap((endpoint, index) =>
    hasZeroWeight(endpoint)
      ? [zeroWeightAt(["endpoints", index, "weight"], "remove the endpoint")]
      : []
  );
  if (problems.length === 0 || problems.length < endpoints.length) return problems;
  const none = "all endpoints have weight 0, so Pinnace's xDS clients get no endpoints";
  return [...problems, { path: ["endpoints"], message: none }];
}

function zeroWeightAt(path: Path, hint: string): RuleViolation {
  const message = "Istio treats weight 0 as unset and sends a full share of traffic; Pinnace's " +
    "Envoy, gRPC and Dubbo clients do not get this endpoint";
  return { path, message, hint };
}
