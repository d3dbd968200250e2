/**
 * A security policy whose name another source has must be able to take over while its own source is
 * disconnected. So the source's Lease has that policy whole, and not only a hash of it. This encodes
 * the list of such policies. No I/O.
 */
import type { Policy } from "../../core/safety/closed_policies.ts";
import { isPolicy } from "../../core/safety/dependence.ts";
import { summarizeDesired } from "../sink/live/objects.ts";

/** Characters. That is a quarter of what Kubernetes allows for annotations. */
export const MAX_POLICIES_LENGTH = 65_536;

/** `KIND:NAMESPACE/NAME:VERSION:BYTES`, with the encoded MCP resource in unpadded Base64. */
const POLICY = /^(\w+):([^:/]+\/[^:/]+):(\w+):([\w-]+)$/;
const BASE64 = { alphabet: "base64url", omitPadding: true } as const;

/** Returns as many of the first policies as fit into a Lease. */
export function fittingPolicies(policies: readonly Policy[]): Policy[] {
  let length = 0;
  return policies.filter((one) => (length += formatPolicy(one).length + 1) <= MAX_POLICIES_LENGTH);
}

export function formatPolicies(policies: readonly Policy[]): string {
  return policies.map(formatPolicy).join();
}

/** Returns none if any is damaged, because that one may deny what the others allow. */
export function parsePolicies(text: string): Policy[] {
  const policies = text.split(",").map(parsePolicy);
  return policies.every((one) => one !== undefined) ? policies : [];
}

function formatPolicy({ kind, name, resource: { version, bytes } }: Policy): string {
  return [kind, name, version, bytes.toBase64(BASE64)].join(":");
}

function parsePolicy(text: string): Policy | undefined {
  const [, kind = "", name = "", version = "", encoded = ""] = POLICY.exec(text) ?? [];
  // No number of bytes leaves a single digit in the last group of four.
  if (!isPolicy({ kind }) || encoded.length % 4 === 1) return undefined;
  const resource = { name, version, bytes: Uint8Array.fromBase64(encoded, BASE64) };
  return summarizeDesired(resource).problem === undefined ? { kind, name, resource } : undefined;
}
