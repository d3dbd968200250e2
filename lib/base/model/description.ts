/** A service in the keys of its file, as texts that can be shown and compared. */

/** The parts of a key's value: the fields of a mapping, or the items of a list with their details. */
export type KeyItems = Readonly<Record<string, string>>;

export type KeyValue = string | KeyItems;

/** A key that the service does not have is absent. */
export type Description = Readonly<Record<string, KeyValue>>;

/** The part of a report that gives a preview what the site's objects do not show. */
export interface ReportedKeys {
  /** Each has the services with the same keys, as short hashes of their names, one after another. */
  readonly groups: readonly { readonly keys: Description; readonly services: string }[];
  /** Set if groups did not fit. Otherwise a service that is in none has no such key. */
  readonly isCut?: true | undefined;
  /** The addresses that fail their checks, by service, as far as they fit. */
  readonly unhealthy?: Readonly<Record<string, readonly string[]>> | undefined;
}
