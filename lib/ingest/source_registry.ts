/**
 * Registry types and helpers for the streams of sources.
 *
 * @module
 */
import type { ValidationResult } from "./received.ts";
import type { SourceConnection, SourceRegistry } from "./registry.ts";

export type { SourceConnection, SourceIntroduction, SourceRegistry } from "./registry.ts";

/** A push that passed validation. */
export type AcceptedPush = Extract<ValidationResult, { readonly kind: "accepted" }>;

/** A push that failed validation. */
export type RefusedPush = Extract<ValidationResult, { readonly kind: "refused" }>;

/** Whether the registry accepted the source. */
export function isConnection(
  answer: ReturnType<SourceRegistry["connect"]>,
): answer is SourceConnection {
  return typeof answer.refused !== "string";
}
