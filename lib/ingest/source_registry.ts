/** Registry types and helpers for the streams of sources. */
import type { ValidationResult } from "./received.ts";
import type { SourceConnection, SourceRegistry } from "./registry.ts";

export type {
  SourceConnection,
  SourceRegistry,
  SourceStreamInfo as SourceIntroduction,
} from "./registry.ts";

/** A push that passed validation. */
export type AcceptedPush = Extract<ValidationResult, { readonly kind: "accepted" }>;

/** A push that failed validation. */
export type RejectedPush = Extract<ValidationResult, { readonly kind: "refused" }>;

/** Whether the registry accepted the source. */
export function isConnection(
  result: ReturnType<SourceRegistry["connect"]>,
): result is SourceConnection {
  return typeof result.refused !== "string";
}
