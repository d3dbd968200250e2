/** A size-limited copy of an xDS node, kept for the lifetime of its stream. */
import type { Locality, Node, StringMap, Struct, Value } from "../../../base/wire/messages.ts";

/** The retained fields of an xDS node. */
export interface BriefNode {
  readonly id: string;
  readonly cluster: string;
  readonly userAgentName: string;
  readonly userAgentVersion?: string;
  readonly locality?: Locality;
  readonly metadata?: Struct;
}

/** Maximum metadata values kept, across all nesting levels. */
const MAX_VALUES = 64;

/** Maximum nesting depth of the metadata. */
const MAX_DEPTH = 8;

/** Maximum string length, in UTF-16 code units. */
const MAX_STRING_LENGTH = 256;

/** Copies a node, keeping the first 64 metadata values and 256 characters of each string. */
export function briefNode(node: Node): BriefNode {
  const { id, cluster, userAgentName, userAgentVersion, locality, metadata } = node;
  return {
    id: truncate(id),
    cluster: truncate(cluster),
    userAgentName: truncate(userAgentName),
    ...(userAgentVersion === undefined ? {} : { userAgentVersion: truncate(userAgentVersion) }),
    ...(locality === undefined ? {} : { locality: truncateLocality(locality) }),
    ...(metadata === undefined ? {} : { metadata: new MetadataTruncator().struct(metadata, 0) }),
  };
}

/** Truncates a string and replaces any lone surrogate. */
function truncate(text: string): string {
  return text.slice(0, MAX_STRING_LENGTH).toWellFormed();
}

function truncateLocality({ region, zone, subZone }: Locality): Locality {
  return { region: truncate(region), zone: truncate(zone), subZone: truncate(subZone) };
}

/** Copies the metadata of one node until the value limit is reached. */
class MetadataTruncator {
  #remaining = MAX_VALUES;

  struct({ fields }: Struct, depth: number): Struct {
    const kept: Record<string, Value> = {};
    for (const key in fields) {
      if (this.#remaining === 0) break;
      const value = this.#value(fields[key]!, depth);
      if (value !== undefined) setOwnProperty(kept, truncate(key), value);
    }
    return { fields: kept };
  }

  #value(value: Value, depth: number): Value | undefined {
    if (depth === MAX_DEPTH || this.#remaining === 0) return undefined;
    this.#remaining--;
    const { stringValue, structValue, listValue } = value;
    if (stringValue !== undefined) return { stringValue: truncate(stringValue) };
    if (structValue !== undefined) return { structValue: this.struct(structValue, depth + 1) };
    if (listValue === undefined) return value;
    const items = listValue.values.slice(0, this.#remaining);
    const values = items.map((item) => this.#value(item, depth + 1));
    return { listValue: { values: values.filter((item) => item !== undefined) } };
  }
}

/** Sets an own property. Safe for any key, including `__proto__`. */
function setOwnProperty(map: StringMap<Value>, key: string, value: Value): void {
  Object.defineProperty(map, key, { value, enumerable: true, configurable: true, writable: true });
}
