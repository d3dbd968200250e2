/**
 * Finds the resources that a NACK message mentions. Envoy applies the rest of a response and lists
 * the resources it rejected, and a sink's error names the resource that failed.
 */
import type { Resource } from "../../base/model/resource.ts";
import type { Diff } from "../snapshot/collection.ts";

/** Number of characters searched. Envoy truncates its own messages at this length. */
const MAX_SEARCH_LENGTH = 4096;

/** Returns the added or changed resources that `message` mentions by name, without duplicates. */
export function resourcesNamedIn(message: string, { from, to }: Diff): Resource[] {
  const found = new Map<string, Resource>();
  for (const word of message.slice(0, MAX_SEARCH_LENGTH).split(/[\s,;'"`()[\]{}<>]+/)) {
    // Also try without trailing punctuation, as in "listener(s) outbound|80: cannot bind".
    for (const name of [word, word.replace(/[:.]+$/, "")]) {
      const resource = to.get(name);
      if (resource === undefined || from.get(name)?.version === resource.version) continue;
      found.set(name, resource);
    }
  }
  return [...found.values()];
}
