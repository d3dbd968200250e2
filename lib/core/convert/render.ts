/** Renders a resource as a Kubernetes manifest: apiVersion, kind, metadata and spec. */
import { KINDS } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import { mcpResourceCodec, type StringMap } from "../../base/wire/messages.ts";
import { formatTimestamp, type JsonObject, messageJson } from "../../base/wire/proto_json.ts";
import { isExplicitTime } from "../../base/wire/encode_resource.ts";

/** An Istio object in Kubernetes API form. Keys are in output order. */
export interface RenderedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: StringMap;
    readonly annotations?: StringMap;
    /** Absent if the resource has the default creation time. */
    readonly creationTimestamp?: string;
  };
  readonly spec: JsonObject;
}

const TYPE_PREFIX = "type.googleapis.com/";

/** Fields to render first, by kind. The others follow in field number order. */
const LEADING_FIELDS: { readonly [kind: string]: readonly string[] } = {
  ServiceEntry: [
    ...["hosts", "addresses", "ports", "location", "resolution", "endpoints", "workloadSelector"],
  ],
};

/** Fields that are rendered even when they have their default value. */
const EXPLICIT_DEFAULTS: { readonly [kind: string]: JsonObject } = {
  ServiceEntry: { location: "MESH_EXTERNAL", resolution: "NONE" },
};

/**
 * Decodes an `istio.mcp.v1alpha1.Resource` and renders it in the newest served API version. Istio
 * parses the JSON back to the same message. Default values are omitted, except for a ServiceEntry's
 * location and resolution.
 *
 * Throws `WireError` if the bytes are malformed, and `TypeError` if the body has an unsupported
 * kind or unknown fields.
 */
export function renderResource(resource: Resource): RenderedObject {
  const { metadata, body } = mcpResourceCodec.decode(resource.bytes);
  const message = body?.typeUrl.replace(TYPE_PREFIX, "");
  const kind = KINDS.find((k) => k.message === message);
  if (body === undefined || kind === undefined) {
    throw new TypeError(
      `cannot render ${resource.name}: unsupported body type ${message ?? "none"}`,
    );
  }
  const { json, unknownBytes } = messageJson(kind.message, body.value);
  // Decoding skips unknown fields. Fail rather than render an incomplete object.
  if (unknownBytes > 0) {
    throw new TypeError(`cannot render ${resource.name}: its body has unknown fields`);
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
      ...(time !== undefined && isExplicitTime(time)
        ? { creationTimestamp: formatTimestamp(time) }
        : {}),
    },
    spec: ordered({ ...EXPLICIT_DEFAULTS[kind.kind], ...json }, LEADING_FIELDS[kind.kind] ?? []),
  };
}

function ordered(fields: JsonObject, first: readonly string[]): JsonObject {
  const present = first.filter((name) => Object.hasOwn(fields, name));
  return { ...Object.fromEntries(present.map((name) => [name, fields[name]!])), ...fields };
}

function nonEmpty<K extends string>(key: K, map: StringMap): { [P in K]?: StringMap } {
  if (Object.keys(map).length === 0) return {};
  return { [key]: sortedMap(map) } as { [P in K]: StringMap };
}

function sortedMap<V>(map: Readonly<Record<string, V>>): Readonly<Record<string, V>> {
  return Object.fromEntries(Object.keys(map).sort().map((key) => [key, map[key]!]));
}
