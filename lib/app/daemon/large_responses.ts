/** Finds the kinds whose full response nears the message limit of old gRPC clients. */
import type { Snapshot } from "../../core/snapshot/snapshot.ts";

/** gRPC's default maximum message size in bytes, which old Pilot versions use. */
export const GRPC_DEFAULT_MAX_BYTES: number = 4 * 1024 * 1024;

export const LARGE_RESPONSE = {
  severity: "warning",
  rule: "pinnace/large-response",
  message: "resources of this kind are near or above the default gRPC message limit",
  hint: "Pilot 1.7 and earlier reject larger messages",
} as const;

export function largeKindsOf({ collections }: Snapshot): { kind: string; bytes: number }[] {
  return Array.from(collections, ([kind, { byteLength }]) => ({ kind, bytes: byteLength }))
    .filter(({ bytes }) => bytes >= 0.8 * GRPC_DEFAULT_MAX_BYTES);
}
