/**
 * Bounds on what one stream may ask a machine to remember.
 *
 * @module
 */
import { type Bounds, DEFAULT_BOUNDS } from "../model/bounds.ts";

/** Bounds of one stream; beyond them it ends with RESOURCE_EXHAUSTED. */
export interface StreamLimits {
  /** Subscriptions, that is types or collections. */
  readonly types: number;
  /** Names of one subscription. */
  readonly names: number;
  /** Length of all names of one subscription together. Characters. */
  readonly characters: number;
  /** Length of a type URL or collection. Characters. */
  readonly typeLength: number;
}

/** What these bounds mean for a stream: more names may also be longer together. */
export function streamLimitsOf({ types, names }: Bounds): StreamLimits {
  return { types, names, characters: Math.max(16 * 1024 * 1024, 160 * names), typeLength: 1000 };
}

/** Far above what any known client asks for. */
export const STREAM_LIMITS: StreamLimits = streamLimitsOf(DEFAULT_BOUNDS);
