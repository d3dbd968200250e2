/**
 * The services that the registry provides to each source.
 *
 * @module
 */
import type { Clock } from "../base/clock.ts";
import type { OfferOptions } from "../publish/publishing.ts";
import type { Collections, Offered } from "../publish/source_states.ts";
import type { StoredSource } from "./received.ts";
import type { SourceEvent } from "./source_events.ts";

export interface SourceContext<Source> {
  /** Saves a source. Rejects where that fails. */
  readonly save: (source: StoredSource) => Promise<void>;
  readonly clock: Clock;
  readonly offer: (
    name: string,
    collections: Collections | undefined,
    options: OfferOptions,
  ) => Offered;
  readonly onEvent: (event: SourceEvent) => void;
  /** Aborted when the registry is closed. */
  readonly signal: AbortSignal;
  /** Suspends publishing until the result is disposed. */
  readonly pause: () => Disposable;
  /** A source may fill these namespaces from now on (patterns; empty: all). */
  readonly allowed: (name: string, namespaces: readonly string[]) => void;
  /** The source was away for as long as it is kept. */
  readonly expired: (source: Source) => void;
  /** The set or the connection of a source has changed, which its site may have to follow. */
  readonly changed: (source: Source) => void;
  /** Largest set that is kept of a source. Bytes. */
  readonly mostBytes: number;
}
