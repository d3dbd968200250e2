/**
 * A source can push over MCP, delta xDS or state-of-the-world xDS. This file decodes all three into
 * one form, so that validation need not know the protocol.
 */
import { Buffer } from "node:buffer";
import { errorMessage } from "../../../base/util/error_message.ts";
import { quote } from "../../../core/convert/rules/names.ts";
import {
  type Kind,
  kindByCollection,
  kindByTypeUrl,
  MCP_RESOURCE_TYPE_URL,
} from "../../../base/model/kind.ts";
import {
  type Any,
  type DeltaDiscoveryResponse,
  deltaDiscoveryResponseCodec,
  discoveryResponseCodec,
  type McpResource,
  mcpResourceCodec,
  resourcesCodec,
} from "../../../base/wire/messages.ts";
import { WireError } from "../../../base/wire/wire_error.ts";
import type { PushHead, ValidationOptions } from "../received.ts";
import { decode } from "../../../base/wire/codec.ts";
import type { DecodedSize } from "../../../base/wire/decoded_size.ts";
import { readDiscoveryHead } from "../../../base/wire/discovery_head.ts";
import { DELIMITED, fieldAt, readerOf } from "../../../base/wire/field_reader.ts";
import { readResourcesHead } from "../../../base/wire/resources_head.ts";
import { PushSize } from "./push_size.ts";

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
  /** The size limit that it exceeds. `resource` then has only a name and a version. */
  readonly excess?: string;
}

export interface Push {
  readonly head: PushHead;
  /** The kind of the resources. Undefined if the type is unknown. */
  readonly kind: Kind | undefined;
  readonly count: number;
  readonly size: Readonly<DecodedSize>;
  /** Decoded lazily, because decoding all at once would make a second copy of the push. */
  readonly items: Iterable<PushItem>;
  /** Empty for a full push, which deletes resources by omitting them. */
  readonly removed: readonly string[];
}

type Protocol = ValidationOptions["protocol"];

/** The place of the resources in a protocol's push. */
interface Format {
  readonly envelope: string;
  /** The number of the envelope's field `resources`. */
  readonly field: number;
  /** The type of an item, and those of the Any values between it and the spec. */
  readonly types: readonly string[];
  /** The field numbers that lead from an item to its name and version. */
  readonly name: readonly number[];
  readonly version: readonly number[];
  readonly read: (bytes: Uint8Array, index: number) => PushItem;
}

const ANY = "google.protobuf.Any";
const DELTA_RESOURCE = "envoy.service.discovery.v3.Resource";

const FORMATS: Readonly<Record<Protocol, Format>> = {
  mcp: {
    envelope: resourcesCodec.typeName,
    field: 3,
    types: [mcpResourceCodec.typeName],
    name: [1, 1],
    version: [1, 3],
    read: (bytes, index) => itemFromResource(mcpResourceCodec.decode(bytes), index),
  },
  sotw: {
    envelope: discoveryResponseCodec.typeName,
    field: 2,
    types: [ANY, mcpResourceCodec.typeName],
    name: [2, 1, 1],
    version: [2, 1, 3],
    read: (bytes, index) => itemFromAny(decode<Any>(ANY, bytes), index),
  },
  delta: {
    envelope: deltaDiscoveryResponseCodec.typeName,
    field: 2,
    types: [DELTA_RESOURCE, mcpResourceCodec.typeName],
    name: [2, 2, 1, 1],
    version: [1],
    read: (bytes, index) => itemFromDelta(decode(DELTA_RESOURCE, bytes), index),
  },
};

/** Throws `WireError` if the bytes are not a valid message of the protocol. */
export function readHead(bytes: Uint8Array, protocol: Protocol): PushHead {
  if (protocol === "mcp") return readResourcesHead(bytes);
  const { type, nonce, version } = readDiscoveryHead(bytes, protocol);
  return { type, nonce, version, incremental: protocol === "delta" };
}

/**
 * Measures a push, and decodes its envelope. Throws `PushSizeError` at a limit. Throws `WireError`
 * for an invalid message, and so does the iteration of its items.
 */
export function readPush(bytes: Uint8Array, protocol: Protocol): Push {
  const head = readHead(bytes, protocol);
  const format = FORMATS[protocol];
  const kind = protocol === "mcp" ? kindByCollection(head.type) : kindByTypeUrl(head.type);
  const types = kind === undefined ? format.types : [...format.types, kind.message];
  const size = new PushSize(bytes.length);
  const encoded: EncodedItem[] = [];
  const envelope = extractField(bytes, format.field, (item) => {
    encoded.push({ bytes: item, excess: size.addObject(types, item) });
  });
  size.addEnvelope(format.envelope, envelope);
  const { removedResources = [] } = decode<{ removedResources?: string[] }>(
    format.envelope,
    envelope,
    { fields: Infinity },
  );
  return {
    head,
    kind,
    count: encoded.length,
    size: size.total,
    items: encoded.values().map((item, index) => readItem(item, index, format)),
    removed: head.incremental ? removedResources : [],
  };
}

interface EncodedItem {
  readonly bytes: Uint8Array;
  readonly excess: string | undefined;
}

/** Passes each value of a repeated field to `take`, and returns the message without them. */
function extractField(
  bytes: Uint8Array,
  field: number,
  take: (value: Uint8Array) => void,
): Uint8Array {
  const reader = readerOf(bytes);
  const rest: Uint8Array[] = [];
  let from = 0;
  while (reader.pos < reader.len) {
    const start = reader.pos;
    const tag = reader.tag();
    if (tag !== (field << 3 | DELIMITED)) {
      reader.skipType(tag & 7);
      continue;
    }
    if (start > from) rest.push(bytes.subarray(from, start));
    take(reader.bytes());
    from = reader.pos;
  }
  return Buffer.concat([...rest, bytes.subarray(from)]);
}

function readItem({ bytes, excess }: EncodedItem, index: number, format: Format): PushItem {
  if (excess === undefined) return format.read(bytes, index);
  const name = textAt(bytes, format.name);
  const version = textAt(bytes, format.version);
  const metadata = { name, version, labels: {}, annotations: {} };
  return { ...itemFromResource({ metadata }, index), excess };
}

function textAt(bytes: Uint8Array, path: readonly number[]): string {
  try {
    return new TextDecoder().decode(fieldAt(bytes, path));
  } catch (cause) {
    throw new WireError(`invalid resource: ${errorMessage(cause)}`, { cause });
  }
}

function itemFromDelta(
  { resource, version, name }: DeltaDiscoveryResponse["resources"][number],
  index: number,
): PushItem {
  return {
    ...itemFromAny(resource, index),
    ...(name === "" ? {} : { label: name }),
    upstreamVersion: version,
    outerName: name,
  };
}

function itemFromResource(resource: McpResource, index: number): PushItem {
  const name = resource.metadata?.name ?? "";
  return {
    label: name === "" ? `resources[${index}]` : name,
    resource,
    upstreamVersion: resource.metadata?.version ?? "",
  };
}

function itemFromAny(any: Any | undefined, index: number): PushItem {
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
    return itemFromResource(mcpResourceCodec.decode(any.value), index);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return invalid(error.message);
  }
}
