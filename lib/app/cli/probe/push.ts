/** Protocol-independent representation of the pushes that the probe receives. */
import type { Any, McpResource } from "../../../base/wire/messages.ts";

export interface ProbedResource {
  readonly name: string;
  /** The version that the server sent, or an empty string. */
  readonly version: string;
  /** The resource body, decoded as far as its type is known. */
  readonly content:
    | { readonly kind: "mcp"; readonly resource: McpResource }
    | { readonly kind: "any"; readonly any: Any };
}

/** An MCP or ADS response. */
export interface ProbedPush {
  readonly type: string;
  readonly version: string;
  readonly nonce: string;
  /** Whether the push contains only changes. */
  readonly incremental: boolean;
  readonly resources: readonly ProbedResource[];
  readonly removed: readonly string[];
}

/** Converts an MCP resource. */
export function fromMcp(resource: McpResource): ProbedResource {
  const { name = "", version = "" } = resource.metadata ?? {};
  return { name, version, content: { kind: "mcp", resource } };
}

/**
 * Returns a decoding limit on the number of fields, proportional to the message size. A message can
 * exceed it only by consisting mostly of empty fields.
 */
export function decodeLimits(bytes: Uint8Array): { readonly fields: number } {
  return { fields: Math.max(1000, Math.ceil(bytes.length / 4)) };
}
