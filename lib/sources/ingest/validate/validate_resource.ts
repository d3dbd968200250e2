/**
 * An object from a source has not passed the validation that local files get. This file checks the
 * object's name, namespace, type and content, and encodes the object again with a hash of that
 * content as its version.
 */
import { KUBERNETES_NAME_RULES } from "../../../core/convert/rules/metadata_rules.ts";
import { rulesOf } from "../../../core/convert/rules/kind_rules.ts";
import {
  isLabelValue,
  isQualifiedName,
  quote,
  suggestLabelValue,
} from "../../../core/convert/rules/names.ts";
import { type Rule, runRules, withoutReplaced } from "../../../core/convert/rules/rule.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { Kind } from "../../../base/model/kind.ts";
import {
  hasHealthChecks,
  HEALTH_CHECKS_ANNOTATION,
  isMarkedUnhealthy,
} from "../../../base/model/workload_health.ts";
import { matchesAny } from "../../../base/util/pattern.ts";
import { listFirst } from "../../../base/util/text.ts";
import { isKindName, type KindName, specCodec } from "../../../base/wire/istio.ts";
import type { Any, McpMetadata, Timestamp } from "../../../base/wire/messages.ts";
import { WireError } from "../../../base/wire/wire_error.ts";
import type { PushItem } from "./read_push.ts";
import type { ReceivedResource } from "../received.ts";
import {
  CREATE_TIME,
  encodeResource,
  isExplicitTime,
  type Metadata,
} from "../../../base/wire/encode_resource.ts";

export interface ResourceContext {
  readonly kind: Kind;
  /** Patterns of the namespaces that the source may write to. Empty allows all. */
  readonly namespaces: readonly string[];
}

/** The outcome for one resource. `received` is absent if there is an error. */
export interface ResourceResult {
  readonly received?: ReceivedResource;
  readonly findings: readonly Finding[];
}

/** The maximum number of findings per rule and resource. */
const FINDINGS_PER_RULE = 3;

/** The maximum length of a resource name in a finding, in characters. */
const MAX_SUBJECT_LENGTH = 320;

/** Bounds the size of `namespace/name` in indexes and messages, in characters. */
const MAX_NAME_LENGTH = 1024;

/** The last second that a `google.protobuf.Timestamp` may have: 9999-12-31T23:59:59Z. */
const MAX_TIMESTAMP_SECONDS = 253402300799;

/** Matches the resource versions that Pinnace generates. */
const PINNACE_VERSION_FORMAT = /^[0-9a-f]{16}$/;

/** Validates and re-encodes one resource. Has no side effects. */
export function validateResource(item: PushItem, context: ResourceContext): ResourceResult {
  const subject = subjectOf(item.label);
  const metadata = item.resource?.metadata;
  if (item.problem !== undefined || item.resource === undefined) {
    return rejected(subject, "receive/resource", item.problem ?? "the resource is missing");
  }
  if (metadata === undefined || metadata.name === "") {
    const hint = "set metadata.name to namespace/name";
    return rejected(subject, "receive/name", "the resource has no name", hint);
  }
  const parts = splitName(metadata.name);
  if ("problem" in parts) return rejected(subject, "receive/name", parts.problem, parts.hint);
  if (item.excess !== undefined) {
    const hint = "split it into smaller objects";
    return rejected(subject, "receive/size", `the object has ${item.excess}`, hint);
  }
  const problems = [
    ...checkNameAndNamespace(item, metadata.name, parts.namespace, context.namespaces)
      .map((problem) => findingOf(subject, problem)),
    ...[...checkLabels(metadata), ...checkHealth(metadata, context.kind)].map((problem) =>
      findingOf(subject, problem, "warning")
    ),
  ];
  const { labels, annotations } = metadata;
  const body = checkBody(item.resource.body, { ...parts, labels, annotations }, context.kind);
  const findings = [
    ...problems,
    ...body.findings.map((finding) => ({ ...finding, subject })),
  ];
  if (body.value === undefined || findings.some(isError)) return { findings };
  return accept(item, metadata, parts, body.value, context.kind, findings);
}

function accept(
  { upstreamVersion }: PushItem,
  { createTime, labels, annotations, version }: McpMetadata,
  parts: NameParts,
  value: Uint8Array,
  { message }: Kind,
  findings: readonly Finding[],
): ResourceResult {
  const body = { typeUrl: `type.googleapis.com/${message}`, value };
  const metadata = { ...parts, labels, annotations };
  const time = validCreateTime(createTime);
  // An upstream Pinnace hashes a user-set creation time into the version. If that hash matches,
  // keep it, so that a change of the time propagates.
  const timed = isExplicitTime(time) && PINNACE_VERSION_FORMAT.test(version)
    ? encodeResource(metadata, body, time, { timeCounts: true })
    : undefined;
  const resource = timed?.version === version ? timed : encodeResource(metadata, body, time);
  return { received: { resource, upstreamVersion }, findings };
}

/** Returns a creation time that every sink accepts. Without one, Pilot would do a full push. */
function validCreateTime(time: Timestamp | undefined): Timestamp {
  if (time === undefined) return CREATE_TIME;
  const { seconds, nanos } = time;
  const isSet = seconds > 0 || (Number(seconds) === 0 && nanos > 0);
  return isSet && seconds <= MAX_TIMESTAMP_SECONDS && nanos >= 0 && nanos < 1e9
    ? time
    : CREATE_TIME;
}

interface NameParts {
  readonly namespace: string;
  readonly name: string;
}

interface Problem {
  readonly rule: string;
  readonly message: string;
  readonly hint?: string;
}

/** istiod needs only the slash. It accepts names that Kubernetes would not, as Nacos sends them. */
function splitName(full: string): NameParts | { readonly problem: string; readonly hint: string } {
  const [namespace, name, ...more] = full.split("/", 3);
  if (namespace === "") {
    const rest = full.slice(1);
    const expected = rest.includes("/") ? quote(rest) : "namespace/name";
    return {
      problem: `name ${quote(full)} starts with a slash`,
      hint: `use ${expected}`,
    };
  }
  if (namespace === undefined || name === undefined || more.length > 0) {
    return {
      problem: `name ${quote(full)} has ${name === undefined ? "no slash" : "several slashes"}`,
      hint: "use namespace/name, with exactly one slash",
    };
  }
  if (name === "") {
    return { problem: `name ${quote(full)} ends with a slash`, hint: "use namespace/name" };
  }
  if (full.length > MAX_NAME_LENGTH || /\p{Cc}/u.test(full)) {
    return {
      problem: `invalid name ${quote(full)}`,
      hint: `use at most ${MAX_NAME_LENGTH} characters, and no control characters`,
    };
  }
  return { namespace, name };
}

function checkNameAndNamespace(
  { outerName }: PushItem,
  name: string,
  namespace: string,
  allowed: readonly string[],
): Problem[] {
  const problems: Problem[] = [];
  if (outerName !== undefined && outerName !== name) {
    problems.push({
      rule: "receive/name",
      message: `delta resource name ${quote(outerName)} does not match ` +
        `metadata.name ${quote(name)}`,
      hint: "use the same name in both; removals refer to the delta resource name",
    });
  }
  if (allowed.length > 0 && !matchesAny(allowed, namespace)) {
    problems.push({
      rule: "receive/namespace",
      message: `this source may not write to namespace ${subjectOf(namespace)}, only to ${
        listFirst(allowed, 10)
      }`,
      hint: "correct the namespace, or have it added to the source's `namespaces` at the receiver",
    });
  }
  return problems;
}

function checkLabels({ labels }: McpMetadata): Problem[] {
  const problems: Problem[] = [];
  for (const [key, value] of Object.entries(labels)) {
    if (isQualifiedName(key) && isLabelValue(value)) continue;
    if (problems.length === FINDINGS_PER_RULE) break;
    const expected = isQualifiedName(key) ? suggestLabelValue(value) : undefined;
    problems.push({
      rule: "receive/label",
      message: isQualifiedName(key)
        ? `invalid label value ${quote(value)} for key ${quote(key)}`
        : `invalid label key ${quote(key)}`,
      hint: `${expected === undefined ? "" : `use ${expected}; `}` +
        "allowed: at most 63 letters, digits, '-', '_' and '.'",
    });
  }
  return problems;
}

function checkHealth({ annotations }: McpMetadata, { kind }: Kind): Problem[] {
  const isUnknown = kind === "WorkloadEntry" && hasHealthChecks(annotations) &&
    !isMarkedUnhealthy(annotations);
  if (!isUnknown) return [];
  return [{
    rule: "receive/unknown-health",
    message: "the entry has health checks, but MCP does not carry their result: " +
      "istiod omits the entry, and directly served clients use it",
    hint: `send only healthy entries, without the annotation ${HEALTH_CHECKS_ANNOTATION}; ` +
      "if the source is a Pinnace, upgrade it",
  }];
}

interface BodyResult {
  /** Absent if the body cannot be decoded. */
  readonly value?: Uint8Array;
  readonly findings: readonly Finding[];
}

function checkBody(body: Any | undefined, metadata: Metadata, kind: Kind): BodyResult {
  const invalid = (message: string, hint?: string): BodyResult => ({
    findings: [findingOf("", { rule: "receive/body", message, ...(hint && { hint }) })],
  });
  if (body === undefined) return invalid("the resource has no body");
  if (!isMessageOf(kind, body.typeUrl)) {
    const expected = `type.googleapis.com/${kind.message}`;
    return invalid(
      `body type ${quote(body.typeUrl)} is not ${kind.kind}`,
      `use type URL ${expected}`,
    );
  }
  try {
    return { value: body.value, findings: checkContent(body.value, metadata, kind) };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return invalid(error.message);
  }
}

/** Whether a type URL names the kind's message, in any served version and with any host. */
function isMessageOf({ kind, message, versions }: Kind, typeUrl: string): boolean {
  const slash = typeUrl.lastIndexOf("/");
  if (slash < 0) return false;
  const name = typeUrl.slice(slash + 1);
  if (name === message) return true;
  const group = message.slice(0, message.lastIndexOf(".", message.length - kind.length - 2));
  return versions.some((version) => name === `${group}.${version}.${kind}`);
}

/** Runs the rules on the body. Only Istio's rules reject a resource; the others only warn. */
function checkContent(value: Uint8Array, metadata: Metadata, { kind }: Kind): readonly Finding[] {
  if (!isKindName(kind)) throw new TypeError(`no message type for kind ${kind}`);
  return check(kind, value, metadata);
}

function check<K extends KindName>(
  kind: K,
  value: Uint8Array,
  metadata: Metadata,
): readonly Finding[] {
  return run(rulesOf(kind), { metadata, spec: specCodec(kind).decode(value) });
}

function run<T>(
  rules: readonly Rule<T>[],
  subject: { readonly metadata: Metadata; readonly spec: T },
): readonly Finding[] {
  const found = runRules(rules, subject, { limit: FINDINGS_PER_RULE });
  return withoutReplaced(rules, found)
    .filter(({ rule }) => !KUBERNETES_NAME_RULES.some(({ id }) => id === rule))
    .map((one) => one.rule.startsWith("istio/") ? one : { ...one, severity: "warning" });
}

function rejected(subject: string, rule: string, message: string, hint?: string): ResourceResult {
  return { findings: [findingOf(subject, { rule, message, ...(hint && { hint }) })] };
}

function findingOf(
  subject: string,
  problem: Problem,
  severity: Finding["severity"] = "error",
): Finding {
  return { severity, subject, ...problem };
}

/** Returns the subject of a finding: the resource name, truncated if longer than any in Kubernetes. */
export function subjectOf(label: string): string {
  return label.length > MAX_SUBJECT_LENGTH ? `${label.slice(0, MAX_SUBJECT_LENGTH - 1)}…` : label;
}

function isError({ severity }: Finding): boolean {
  return severity === "error";
}
