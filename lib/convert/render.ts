/**
 * A resource as people and `kubectl` write it: apiVersion, kind, metadata, spec.
 *
 * @module
 */
import { KINDS } from "../model/kind.ts";
import type { Resource } from "../model/resource.ts";
import { mcpResourceCodec, type StringMap } from "../wire/messages.ts";
import { type JsonObject, messageJson, timeText } from "../wire/proto_json.ts";
import { isOwnTime } from "./encode_resource.ts";

/** An Istio object in the form of the Kubernetes API. Keys stand in the order in which they are to be written. */
export interface RenderedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: StringMap;
    readonly annotations?: StringMap;
    /** Absent where it has no time of its own. */
    readonly creationTimestamp?: string;
  };
  readonly spec: JsonObject;
}

const TYPE_PREFIX = "type.googleapis.com/";

/** Fields that people write before the others of their kind; those come in the order of their numbers. */
const FIRST: { readonly [kind: string]: readonly string[] } = {
  ServiceEntry: [
    ...["hosts", "addresses", "ports", "location", "resolution", "endpoints", "workloadSelector"],
  ],
};

/** Fields that are shown with their defaults too. */
const ALWAYS: { readonly [kind: string]: JsonObject } = {
  ServiceEntry: { location: "MESH_EXTERNAL", resolution: "NONE" },
};

/**
 * Decodes a resource (an `istio.mcp.v1alpha1.Resource`) and gives it the form of the Kubernetes API, in
 * the newest served version: the JSON that Istio reads back to the same message, without what has its
 * default, but for a ServiceEntry's location and resolution, which always show. Throws `WireError` for
 * bytes that are no such resource, `TypeError` for a body of no kind of ours, or with fields that are not
 * known here.
 */
export function renderResource(resource: Resource): RenderedObject {
  const { metadata, body } = mcpResourceCodec.decode(resource.bytes);
  const message = body?.typeUrl.replace(TYPE_PREFIX, "");
  const kind = KINDS.find((k) => k.message === message);
  if (body === undefined || kind === undefined) {
    throw new TypeError(`the body of ${resource.name} cannot be shown: ${message ?? "none"}`);
  }
  const { json, unknownBytes } = messageJson(kind.message, body.value);
  // What is not known is skipped in reading, and must not look as if it were not there.
  if (unknownBytes > 0) {
    throw new TypeError(`the body of ${resource.name} cannot be shown: it has fields unknown here`);
  }
  const [name, namespace] = resource.name.split("/").reverse();
  const time = metadata?.createTime;
  return {
    apiVersion: `${kind.group}/${kind.versions[0]}`,
    kind: kind.kind,
    metadata: {
      name: name!,
      ...(namespace === undefined ? {} : { namespace }),
      ...nonEmpty("labels", metadata?.labels ?? {}),
      ...nonEmpty("annotations", metadata?.annotations ?? {}),
      ...(time !== undefined && isOwnTime(time) ? { creationTimestamp: timeText(time) } : {}),
    },
    spec: ordered({ ...ALWAYS[kind.kind], ...json }, FIRST[kind.kind] ?? []),
  };
}

function ordered(fields: JsonObject, first: readonly string[]): JsonObject {
  const there = first.filter((name) => Object.hasOwn(fields, name));
  return { ...Object.fromEntries(there.map((name) => [name, fields[name]!])), ...fields };
}

function nonEmpty<K extends string>(key: K, map: StringMap): { [P in K]?: StringMap } {
  if (Object.keys(map).length === 0) return {};
  return { [key]: sortedMap(map) } as { [P in K]: StringMap };
}

function sortedMap<V>(map: Readonly<Record<string, V>>): Readonly<Record<string, V>> {
  return Object.fromEntries(Object.keys(map).sort().map((key) => [key, map[key]!]));
}
