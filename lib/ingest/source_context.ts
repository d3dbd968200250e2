/** The services that the registry provides to each source. */
import type { Clock } from "../base/clock.ts";
import type { OfferOptions } from "../publish/types.ts";
import type { Collections, OfferResult } from "../publish/source_states.ts";
import type { StoredSource } from "./received.ts";
import type { SourceEvent } from "./source_events.ts";

export interface SourceContext<Source> {
  /** Saves a source. Rejects on failure. */
  readonly save: (source: StoredSource) => Promise<void>;
  readonly clock: Clock;
  readonly offer: (
    name: string,
    collections: Collections | undefined,
    options: OfferOptions,
  ) => OfferResult;
  readonly onEvent: (event: SourceEvent) => void;
  /** Aborted when the registry is closed. */
  readonly signal: AbortSignal;
  /** Suspends publishing until the result is disposed. */
  readonly pause: () => Disposable;
  /** Sets the namespace patterns that a source may write to. Empty allows all. */
  readonly allowed: (name: string, namespaces: readonly string[]) => void;
  /** Called when a source has been disconnected for longer than `receive.keep`. */
  readonly expired: (source: Source) => void;
  /** Called when the set or connection of a source changes, so that its site can be updated. */
  readonly changed: (source: Source) => void;
  /** The maximum size of one source's set, in bytes. */
  readonly maxSetBytes: number;
}
