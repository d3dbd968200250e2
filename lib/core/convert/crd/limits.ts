/** Finds the values that Istio accepts but that are too large for a Kubernetes API server. */
import { Buffer } from "node:buffer";
import { nameOf } from "../../../base/model/describe.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { KindName } from "../../../base/wire/istio.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { renderResource } from "../render.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { RuleInfo, RuleViolation } from "../rules/rule.ts";
import { type Limits, SPEC_LIMITS } from "./field_limits.ts";

/** The loader turns it into an error if a Kubernetes sink would write the object. */
export const CRD_LIMIT_RULE: RuleInfo = { id: "pinnace/crd-limit", severity: "warning" };

/** Kubernetes allows 256 KiB. The rest is for the annotations that the sink adds. */
export const MAX_ANNOTATION_BYTES = 256 * 1024 - 400;

/** etcd allows 1.5 MiB. The rest is for what the sink and the API server add. */
export const MAX_OBJECT_BYTES = 1_400_000;

/** JSON is at most this many times larger than protobuf: a long name for each two-byte field. */
const MAX_JSON_GROWTH = 32;

/** Checks the fields of a spec, which may be sparse. Paths are relative to the spec. */
export function checkSpecLimits(kind: KindName, spec: object): RuleViolation[] {
  const problems: RuleViolation[] = [];
  const limits = SPEC_LIMITS[kind];
  if (limits !== undefined) checkValue(spec, limits, [], problems);
  return problems;
}

/** `path` is a stack that is copied only for a problem, because most objects have none. */
function checkValue(
  value: unknown,
  { max = Infinity, hint, maxKey = Infinity, each, fields }: Limits,
  path: Path[number][],
  problems: RuleViolation[],
): void {
  if (typeof value === "string") {
    // Kubernetes counts code points, which are never more than the UTF-16 units.
    const length = value.length > max ? [...value].length : 0;
    if (length > max) problems.push(tooLong([...path], nameOf(path), length, max));
    return;
  }
  const visit = (key: Path[number], limits: Limits) => {
    const inner = (value as Readonly<Record<Path[number], unknown>>)[key];
    if (inner === undefined) return;
    path.push(key);
    checkValue(inner, limits, path, problems);
    path.pop();
  };
  if (fields !== undefined) {
    for (const name in fields) visit(name, fields[name]!);
    return;
  }
  const isList = Array.isArray(value);
  let count = 0;
  for (const key of isList ? value.keys() : Object.keys(value as object)) {
    count++;
    if (typeof key === "string" && key.length > maxKey) {
      problems.push(tooLong([...path, key], `a name in ${nameOf(path)}`, key.length, maxKey));
    }
    if (each !== undefined) visit(key, each);
  }
  if (count <= max) return;
  const message = exceeds(`${nameOf(path)} has ${count} ${isList ? "items" : "entries"}`, max);
  problems.push({ path: [...path], message, hint: hint ?? `remove at least ${count - max}` });
}

function tooLong(path: Path, what: string, length: number, max: number): RuleViolation {
  return { path, message: exceeds(`${what} has ${length} characters`, max), hint: "shorten it" };
}

function exceeds(fact: string, max: number): string {
  return `${fact}, but Kubernetes accepts at most ${max}`;
}

/** Checks the total size of the annotations. The path is relative to the metadata. */
export function checkAnnotationSize(annotations: StringMap): RuleViolation[] {
  let bytes = 0;
  for (const key in annotations) bytes += key.length + Buffer.byteLength(annotations[key]!);
  if (bytes <= MAX_ANNOTATION_BYTES) return [];
  return [{
    path: ["annotations"],
    message: `the annotations have ${bytes} bytes, but Kubernetes has room for at most ` +
      `${MAX_ANNOTATION_BYTES}`,
    hint: "remove or shorten the largest",
  }];
}

/** Checks the size of an object as the API server stores it. The path is that of the object. */
export function checkObjectSize(kind: KindName, resource: Resource): RuleViolation[] {
  if (resource.bytes.length * MAX_JSON_GROWTH <= MAX_OBJECT_BYTES) return [];
  // Go writes each of these characters as a six-byte escape.
  const json = JSON.stringify(renderResource(resource)).replace(/[<>&\u2028\u2029]/g, "\\u0000");
  const bytes = Buffer.byteLength(json);
  if (bytes <= MAX_OBJECT_BYTES) return [];
  return [{
    path: [],
    message: `the ${kind} has ${bytes} bytes as JSON, but Kubernetes has room for at most ` +
      `${MAX_OBJECT_BYTES}`,
    hint: "split it into several, or remove labels and annotations",
  }];
}
