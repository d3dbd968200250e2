/**
 * Encodes resources as bytes. Local services and resources from remote sources all go through this
 * module, so equal content always has the same version and bytes.
 */
import type { Resource } from "../model/resource.ts";
import { contentHash } from "./hash.ts";
import { type Any, mcpResourceCodec, type StringMap, type Timestamp } from "./messages.ts";
import { fromSlab } from "./slabs.ts";

/** The object metadata that is sent to sinks. */
export interface Metadata {
  readonly name: string;
  readonly namespace: string;
  readonly labels: StringMap;
  readonly annotations: StringMap;
}

/** The fixed creation time (2020-01-01T00:00:00Z) of resources that do not specify one. */
export const CREATE_TIME: Timestamp = { seconds: 1577836800, nanos: 0 };

/** Whether a creation time differs from the default, {@link CREATE_TIME}. */
export function isExplicitTime({ seconds, nanos }: Timestamp): boolean {
  return Number(seconds) !== CREATE_TIME.seconds || nanos !== 0;
}

/**
 * Encodes a resource. Its version is a hash of the body, labels and annotations.
 *
 * With `timeCounts`, the version also covers an explicit creation time. Set it for times from a
 * manifest, because the oldest of several conflicting objects wins. Leave it unset for remote
 * sources, which may change the timestamp on every push.
 *
 * Throws `WireError` if a value cannot be encoded.
 */
export function encodeResource(
  metadata: Metadata,
  body: Any,
  createTime: Timestamp = CREATE_TIME,
  { timeCounts = false }: { readonly timeCounts?: boolean } = {},
): Resource {
  const name = `${metadata.namespace}/${metadata.name}`;
  const { labels, annotations } = metadata;
  const time = timeCounts && isExplicitTime(createTime)
    ? [`${createTime.seconds} ${createTime.nanos}`]
    : [];
  const version = contentHash([body.value, serializeMaps(labels, annotations), ...time]);
  const bytes = mcpResourceCodec.encode({
    metadata: { name, createTime, version, labels, annotations },
    body,
  }, fromSlab);
  return { name, version, bytes };
}

/** Serializes maps as pairs sorted by key. An object would reorder numeric keys. */
function serializeMaps(...maps: readonly StringMap[]): string {
  return JSON.stringify(
    maps.map((map) => Object.keys(map).sort().map((key) => [key, map[key]])),
  );
}
