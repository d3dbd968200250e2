/** Decodes MCP pushes, and delta and state-of-the-world xDS, into one form. */
import { quote } from "../../convert/rules/names.ts";
import {
  type Kind,
  kindByCollection,
  kindByTypeUrl,
  MCP_RESOURCE_TYPE_URL,
} from "../../model/kind.ts";
import {
  type Any,
  deltaDiscoveryResponseCodec,
  discoveryResponseCodec,
  type McpResource,
  mcpResourceCodec,
  resourcesCodec,
} from "../../wire/messages.ts";
import { WireError } from "../../wire/wire_error.ts";
import type { PushHead, ValidationOptions } from "../received.ts";

/** A resource of a push, or the reason why it cannot be decoded. */
export interface PushItem {
  /** Identifies the resource in messages: its name as sent, even if invalid, or its index. */
  readonly label: string;
  readonly resource?: McpResource;
  /** The name in the enclosing message. Only for delta xDS. */
  readonly outerName?: string;
  /** The version that the source assigned. */
  readonly upstreamVersion: string;
  /** The reason why `resource` is absent. */
  readonly problem?: string;
}

/** A decoded push. */
export interface Push {
  readonly head: PushHead;
  /** The kind of the resources. Undefined if the type is unknown. */
  readonly kind: Kind | undefined;
  readonly count: number;
  /** Decoded lazily, because decoding all at once would make a second copy of the push. */
  readonly items: Iterable<PushItem>;
  /** Empty for a full push, which deletes resources by omitting them. */
  readonly removed: readonly string[];
}

/**
 * A push may contain one string, message or map entry per this many bytes. A resource needs eight
 * such fields, and its body's type URL alone has 40 bytes. So 16 MiB of minimal resources pass, but
 * 16 MiB of empty two-byte messages do not.
 */
const BYTES_PER_FIELD = 8;

/** The field limit for short pushes. */
const MIN_FIELD_LIMIT = 10_000;

/** Decodes a push. Throws `WireError` if the bytes are not a valid message of the protocol. */
export function readPush(bytes: Uint8Array, protocol: ValidationOptions["protocol"]): Push {
  const fields = Math.max(MIN_FIELD_LIMIT, Math.ceil(bytes.length / BYTES_PER_FIELD));
  if (protocol === "mcp") return readMcp(bytes, fields);
  return protocol === "sotw" ? readSotw(bytes, fields) : readDelta(bytes, fields);
}

function readMcp(bytes: Uint8Array, fields: number): Push {
  const message = resourcesCodec.decode(bytes, { fields });
  const { collection: type, nonce, incremental, systemVersionInfo: version } = message;
  return {
    head: { type, nonce, version, incremental },
    kind: kindByCollection(type),
    count: message.resources.length,
    items: mapLazily(message.resources, itemFromResource),
    removed: incremental ? message.removedResources : [],
  };
}

function readSotw(bytes: Uint8Array, fields: number): Push {
  const message = discoveryResponseCodec.decode(bytes, { fields });
  const { typeUrl: type, nonce, versionInfo: version } = message;
  return {
    head: { type, nonce, version, incremental: false },
    kind: kindByTypeUrl(type),
    count: message.resources.length,
    items: mapLazily(message.resources, (any, index) => itemFromAny(any, index, fields)),
    removed: [],
  };
}

function readDelta(bytes: Uint8Array, fields: number): Push {
  const message = deltaDiscoveryResponseCodec.decode(bytes, { fields });
  const { typeUrl: type, nonce, systemVersionInfo: version } = message;
  return {
    head: { type, nonce, version, incremental: true },
    kind: kindByTypeUrl(type),
    count: message.resources.length,
    items: mapLazily(message.resources, ({ resource, version, name }, index) => ({
      ...itemFromAny(resource, index, fields),
      ...(name === "" ? {} : { label: name }),
      upstreamVersion: version,
      outerName: name,
    })),
    removed: message.removedResources,
  };
}

function* mapLazily<T>(
  list: readonly T[],
  read: (item: T, index: number) => PushItem,
): Generator<PushItem, void, void> {
  for (const [index, item] of list.entries()) yield read(item, index);
}

function itemFromResource(resource: McpResource, index: number): PushItem {
  const name = resource.metadata?.name ?? "";
  return {
    label: name === "" ? `resources[${index}]` : name,
    resource,
    upstreamVersion: resource.metadata?.version ?? "",
  };
}

function itemFromAny(any: Any | undefined, index: number, fields: number): PushItem {
  const invalid = (problem: string): PushItem => ({
    label: `resources[${index}]`,
    upstreamVersion: "",
    problem,
  });
  if (any === undefined) return invalid("the resource is missing");
  if (any.typeUrl !== MCP_RESOURCE_TYPE_URL) {
    return invalid(`unexpected type ${quote(any.typeUrl)}; expected ${MCP_RESOURCE_TYPE_URL}`);
  }
  try {
    return itemFromResource(mcpResourceCodec.decode(any.value, { fields }), index);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return invalid(error.message);
  }
}
