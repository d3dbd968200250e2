/** Limits on the state that one stream can make a state machine keep. */
import { type Bounds, DEFAULT_BOUNDS } from "../../base/model/bounds.ts";

/** Per-stream limits. Exceeding one ends the stream with RESOURCE_EXHAUSTED. */
export interface StreamLimits {
  /** Maximum number of subscriptions (types or collections). */
  readonly types: number;
  /** Maximum number of resource names in one subscription. */
  readonly names: number;
  /** Maximum total length of the names in one subscription, in characters. */
  readonly characters: number;
  /** Maximum length of a type URL or collection name, in characters. */
  readonly typeLength: number;
}

/** Derives the stream limits from the settings. The character limit grows with the name limit. */
export function streamLimitsOf({ types, names }: Bounds): StreamLimits {
  return { types, names, characters: Math.max(16 * 1024 * 1024, 160 * names), typeLength: 1000 };
}

/** The default limits, far above what any known client needs. */
export const STREAM_LIMITS: StreamLimits = streamLimitsOf(DEFAULT_BOUNDS);
