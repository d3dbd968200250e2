/** The services for sinks whose destination keeps its state while Pinnace is stopped. */
import type { ObjectName } from "../../base/model/blocks.ts";
import type { Settings } from "../../base/model/settings.ts";

/** Remembers the namespaces written to, for an account that cannot search all namespaces. */
export interface NamespaceRecord {
  /** Undefined if nothing has been written yet, as far as the record knows. */
  readonly known: readonly string[] | undefined;
  /** Call it before writing to these namespaces. */
  add(namespaces: readonly string[]): Promise<void>;
}

/** Keeps the records small. The namespaces that were added first are dropped. */
const MAX_RECORDED = 500;

/** Returns the new content of a {@link NamespaceRecord}, or undefined if it has them all. */
export function withNamespaces(
  known: readonly string[] | undefined,
  added: readonly string[],
): string[] | undefined {
  if (new Set(added.slice(0, MAX_RECORDED)).isSubsetOf(new Set(known))) return undefined;
  return [...new Set([...added, ...known ?? []])].slice(0, MAX_RECORDED);
}

export interface StatefulSinkServices {
  /** The settings in effect. */
  readonly settings: () => Settings;
  /** Returns why resources that exist may be missing from the published state, if they may. */
  readonly incomplete: () => string | undefined;
  /** Whether a remote source has been revoked, or has lost its grant for an object. */
  readonly isWithdrawn: (source: string, object: ObjectName) => boolean;
  /** Tells the receiver the Service ranges of a sink's cluster. Empty if it cannot read them. */
  readonly onServiceRanges: (sink: string, ranges: readonly string[]) => void;
  /** Kept in the store, and shared by all sinks. */
  readonly namespaces: NamespaceRecord;
}
