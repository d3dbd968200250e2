/**
 * The services that the registry provides to each source.
 *
 * @module
 */
import type { Clock } from "../base/clock.ts";
import type { StoredSource } from "./received.ts";
import type { KnownSource } from "./source.ts";
import type { SourceEvent } from "./source_events.ts";
import type { SourcesOptions } from "./sources.ts";

/** What sources share. */
export interface SourceContext {
  /** Saves a source. Rejects where that fails. */
  readonly save: (source: StoredSource) => Promise<void>;
  readonly clock: Clock;
  readonly offer: SourcesOptions["offer"];
  readonly onEvent: (event: SourceEvent) => void;
  /** Aborted when the registry is closed. */
  readonly signal: AbortSignal;
  readonly pause: SourcesOptions["pause"];
  /** A source may fill these namespaces from now on (patterns; empty: all). */
  readonly allowed: (name: string, namespaces: readonly string[]) => void;
  /** The source was away for as long as it is kept. */
  readonly expired: (source: KnownSource) => void;
  /** The set or the connection of a source has changed, which its site may have to follow. */
  readonly changed: (source: KnownSource) => void;
  /** Largest set that is kept of a source. Bytes. */
  readonly mostBytes: number;
}
