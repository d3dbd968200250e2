/**
 * What streams of sources need of whoever keeps the sets of sources.
 *
 * @module
 */
import type { ValidationResult } from "./received.ts";
import type { SourceConnection, SourceRegistry } from "./registry.ts";

export type { SourceConnection, SourceIntroduction, SourceRegistry } from "./registry.ts";

/** A push that can be taken. */
export type AcceptedPush = Extract<ValidationResult, { readonly kind: "accepted" }>;

/** A push that cannot. */
export type RefusedPush = Extract<ValidationResult, { readonly kind: "refused" }>;

/** Whether a registry let a source in. */
export function isConnection(
  answer: ReturnType<SourceRegistry["connect"]>,
): answer is SourceConnection {
  return typeof answer.refused !== "string";
}
