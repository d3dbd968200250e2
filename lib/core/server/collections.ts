/** Resolvers that map MCP collection names to resource kinds. */
import type { UnknownCollection } from "../../base/model/settings.ts";
import { collectionResolver, type Resolver } from "../protocol/resolve.ts";

const RESOLVERS: Readonly<Record<UnknownCollection, Resolver>> = {
  empty: collectionResolver({ unknownCollection: "empty" }),
  error: collectionResolver({ unknownCollection: "error" }),
};

/**
 * Returns the resolver for an unknown-collection policy. All streams use the same instance, so that
 * they share its empty collections.
 */
export function collectionsFor(unknown: UnknownCollection): Resolver {
  return RESOLVERS[unknown];
}
