/**
 * Responses made of ready bytes. Each resource is encoded once; a run of resources is laid out once
 * per response format and shared by every response of every peer. What is private to a response is a
 * short head (version) and tail (type, removed names, nonce), which protobuf allows in any order.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { Resource } from "../model/resource.ts";
import { utf8Length, writeUtf8 } from "./utf8.ts";

/**
 * How a response lists its resources:
 * - `sotw`: `DiscoveryResponse.resources`, an Any each (field 2);
 * - `delta`: `DeltaDiscoveryResponse.resources`, version, Any and name each (field 2);
 * - `mcp`: `istio.mcp.v1alpha1.Resources.resources`, the message itself (field 3);
 * - `mesh-config`: `MeshConfigResponse.resources` and `IncrementalMeshConfigResponse.resources`, the
 *   message itself (field 2).
 */
export type Format = "sotw" | "delta" | "mcp" | "mesh-config";

/** A message as shared and private pieces of bytes, to be written one after the other. */
export interface Message {
  readonly pieces: readonly Uint8Array[];
  /** Sum of the lengths of the pieces. Bytes. */
  readonly length: number;
}

/** What all kinds of response have besides their resources. */
export interface Envelope {
  /** The type URL or collection, exactly as the peer asked for it. */
  readonly type: string;
  readonly version: string;
  readonly nonce: string;
  /** Names that are gone; delta and incremental MCP, new form or old, only. */
  readonly removed?: readonly string[];
  /** `Resources` only: whether the resources add to what the sink has. */
  readonly incremental?: boolean;
  /** xDS only: our instance name, `control_plane.identifier`. */
  readonly controlPlane?: string;
}

const encoder = new TextEncoder();

/** Lays out resources as the repeated field of a response. `anyType` is the `type_url` of each Any (not used by `mcp` and `mesh-config`). */
export function encodeResources(
  format: Format,
  anyType: string,
  resources: readonly Resource[],
): Uint8Array {
  const any = encoder.encode(anyType);
  const anySize = ({ bytes }: Resource) => sizeOfField(any.length) + sizeOfField(bytes.length);
  const sizes = resources.map((one) => {
    if (format === "sotw") return anySize(one);
    if (format !== "delta") return one.bytes.length;
    return sizeOfText(one.version) + sizeOfField(anySize(one)) + sizeOfText(one.name);
  });
  const out = new Writer(new Uint8Array(sizes.reduce((sum, size) => sum + sizeOfField(size), 0)));
  resources.forEach((one, at) => {
    out.tag(format === "mcp" ? 3 : 2, sizes[at]!);
    if (format === "delta") out.item(1, one.version).tag(2, anySize(one));
    if (format === "sotw" || format === "delta") {
      out.tag(1, any.length).raw(any).tag(2, one.bytes.length);
    }
    out.raw(one.bytes);
    if (format === "delta") out.item(3, one.name);
  });
  return out.cut();
}

/** A `DiscoveryResponse` (xDS state of the world). */
export function composeSotw(envelope: Envelope, resources: readonly Uint8Array[]): Message {
  const out = begin(envelope);
  const head = out.cut();
  out.text(4, envelope.type).text(5, envelope.nonce).controlPlane(6, envelope.controlPlane);
  return message(head, resources, out.cut());
}

/** A `DeltaDiscoveryResponse`. */
export function composeDelta(envelope: Envelope, resources: readonly Uint8Array[]): Message {
  const out = begin(envelope);
  const head = out.cut();
  out.text(4, envelope.type).text(5, envelope.nonce).items(6, envelope.removed);
  return message(head, resources, out.controlPlane(7, envelope.controlPlane).cut());
}

/** An `istio.mcp.v1alpha1.Resources`. */
export function composeMcp(envelope: Envelope, resources: readonly Uint8Array[]): Message {
  const out = begin(envelope);
  const head = out.text(2, envelope.type).cut();
  out.items(4, envelope.removed).text(5, envelope.nonce);
  if (envelope.incremental === true) out.raw(INCREMENTAL);
  return message(head, resources, out.cut());
}

/** An `istio.mcp.v1alpha1.MeshConfigResponse`. */
export function composeMeshConfig(envelope: Envelope, resources: readonly Uint8Array[]): Message {
  const out = begin(envelope);
  const head = out.cut();
  return message(head, resources, out.text(3, envelope.type).text(4, envelope.nonce).cut());
}

/** An `istio.mcp.v1alpha1.IncrementalMeshConfigResponse`, which names no type. */
export function composeIncrementalMeshConfig(
  envelope: Envelope,
  resources: readonly Uint8Array[],
): Message {
  const out = begin(envelope);
  const head = out.cut();
  return message(head, resources, out.items(3, envelope.removed).text(4, envelope.nonce).cut());
}

/** The message as one run of bytes, for a transport that cannot write pieces. */
export function flatten(message: Message): Uint8Array {
  const out = new Uint8Array(message.length);
  let offset = 0;
  for (const piece of message.pieces) {
    out.set(piece, offset);
    offset += piece.length;
  }
  return out;
}

const INCREMENTAL = Uint8Array.of(6 << 3, 1);

/** A writer with room for all that is private to a response, and with the version, which all have first. */
function begin({ type, version, nonce, removed = [], controlPlane = "" }: Envelope): Writer {
  let size = sizeOfText(type) + sizeOfText(version) + sizeOfText(nonce) + INCREMENTAL.length +
    sizeOfField(sizeOfText(controlPlane));
  for (const name of removed) size += sizeOfText(name);
  // Out of the runtime's pool: a buffer of its own would cost more than all the rest of a small push.
  const { buffer, byteOffset } = Buffer.allocUnsafe(size);
  return new Writer(new Uint8Array(buffer, byteOffset, size)).text(1, version);
}

function message(head: Uint8Array, resources: readonly Uint8Array[], tail: Uint8Array): Message {
  const pieces = [head, ...resources, tail].filter((piece) => piece.length > 0);
  return { pieces, length: pieces.reduce((sum, piece) => sum + piece.length, 0) };
}

function sizeOfText(text: string): number {
  return sizeOfField(utf8Length(text));
}

/** Bytes of a length-delimited field with a number below 16. */
function sizeOfField(length: number): number {
  return 1 + sizeOfVarint(length) + length;
}

function sizeOfVarint(value: number): number {
  let size = 1;
  while (value > 127) {
    value = Math.floor(value / 128);
    size++;
  }
  return size;
}

/** Fills a buffer that is large enough; protobuf's wire format, length-delimited fields 1 to 15 only. */
class Writer {
  readonly #bytes: Uint8Array;
  #from = 0;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** What was written since the last cut. */
  cut(): Uint8Array {
    return this.#bytes.subarray(this.#from, this.#from = this.#offset);
  }

  tag(field: number, length: number): this {
    this.#bytes[this.#offset++] = (field << 3) | 2;
    while (length > 127) {
      this.#bytes[this.#offset++] = (length & 127) | 128;
      length = Math.floor(length / 128);
    }
    this.#bytes[this.#offset++] = length;
    return this;
  }

  raw(bytes: Uint8Array): this {
    this.#bytes.set(bytes, this.#offset);
    this.#offset += bytes.length;
    return this;
  }

  /** A string field, even an empty one. */
  item(field: number, value: string): this {
    this.tag(field, utf8Length(value));
    this.#offset += writeUtf8(value, this.#bytes, this.#offset);
    return this;
  }

  /** A repeated string field. */
  items(field: number, values: readonly string[] = []): this {
    for (const value of values) this.item(field, value);
    return this;
  }

  /** A string field; empty strings are left out, as proto3 does. */
  text(field: number, value: string): this {
    return value === "" ? this : this.item(field, value);
  }

  controlPlane(field: number, name: string | undefined): this {
    return name === undefined
      ? this
      : this.tag(field, name === "" ? 0 : sizeOfText(name)).text(1, name);
  }
}
