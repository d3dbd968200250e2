/** Recognizes tunnelled objects. Every daemon loads this module, so it must stay small and fast. */
import { Buffer } from "node:buffer";
import type { BlockCause } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { SINGLE_STAND_IN } from "../../base/model/stand_in.ts";
import { TUNNEL_ANNOTATION } from "../../base/model/tunnel.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { readEndpointAddresses } from "../../base/wire/entry_head.ts";

/** The kinds that have endpoints. */
export const TUNNEL_KINDS: readonly string[] = ["ServiceEntry", "WorkloadEntry"];

export const TUNNELS_OFF: BlockCause = {
  code: "rejected",
  reason: "it needs a tunnel, which this receiver does not offer to its source",
  remedy: "set `receive.tunnel` on the receiver, and connect with a client certificate",
};

/**
 * Stand-ins (a receiver's `stand_ins.ts`) are discard addresses, which lead nowhere even if an older
 * release serves them: https://www.rfc-editor.org/rfc/rfc6666
 */
export const STAND_IN_PREFIX = "100::";

const PREFIX = Buffer.from(STAND_IN_PREFIX);
const MARK = Buffer.from(TUNNEL_ANNOTATION);

/** Whether an edge has sent the object to be tunnelled. Its addresses must then not be served. */
export function isMarked(kind: string, resource: Resource): boolean {
  return markOf(kind, resource) === "true";
}

/** Whether the object has `tunnel: false`. */
export function hasOptedOut(kind: string, resource: Resource): boolean {
  return markOf(kind, resource) === "false";
}

function markOf(kind: string, resource: Resource): string | undefined {
  if (!TUNNEL_KINDS.includes(kind) || !contains(resource, MARK)) return undefined;
  return decodeObject(kind, resource).annotations[TUNNEL_ANNOTATION];
}

export function isStandIn(address: string): boolean {
  return SINGLE_STAND_IN.test(address);
}

export function hasStandIn(kind: string, resource: Resource): boolean {
  return contains(resource, PREFIX) && addressesOf(kind, resource).some(isStandIn);
}

/** Returns the addresses of a ServiceEntry's endpoints, or that of a WorkloadEntry. */
export function addressesOf(kind: string, resource: Resource): readonly string[] {
  if (kind === "ServiceEntry") return readEndpointAddresses(resource.bytes) ?? [];
  const { address = "" }: { address?: string } = decodeObject(kind, resource).spec;
  return [address];
}

function contains({ bytes }: Resource, text: Buffer): boolean {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(text);
}
