/** A resolver that restricts a sink to a list of collections. */
import { quote } from "./quote.ts";
import type { Resolution, Resolver } from "./resolve.ts";

/** A name that no collection has. Resolving it shows how `inner` treats unknown collections. */
const UNKNOWN_COLLECTION = "pinnace/none";

/**
 * Returns a resolver that delegates the listed collections to `inner` and treats all others as
 * `inner` treats unknown ones. An empty list allows every collection.
 */
export function limitedResolver(inner: Resolver, collections: readonly string[]): Resolver {
  if (collections.length === 0) return inner;
  const allowed = new Set(collections);
  return {
    resolve(collection) {
      if (allowed.has(collection)) return inner.resolve(collection);
      return resolveDisallowed(inner, collection, collections);
    },
  };
}

function resolveDisallowed(
  inner: Resolver,
  collection: string,
  served: readonly string[],
): Resolution {
  const unknown = inner.resolve(collection === "" ? "" : UNKNOWN_COLLECTION);
  if (unknown.kind === "served") return unknown;
  if (collection === "") return unknown;
  const message = `collection ${quote(collection)} is not served to this sink; ` +
    `allowed collections: ${served.join(", ")}`;
  return { kind: "unsupported", message };
}
