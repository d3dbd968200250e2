/**
 * Adjusts the resources of an xDS response for Dubbo, whose client departs from the protocol:
 *   - It retries forever if a response lacks a name that it subscribed to, so it gets an empty
 *     resource for each name that does not exist.
 *   - If it subscribes to its routes again, it hangs until it gets a response that differs from the
 *     last one, so it gets equivalent routes with different bytes.
 */
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { ServedType } from "./resolve.ts";

/**
 * Returns the resources to send, given the subscribed `names` and those of them that exist. For
 * other clients, that is `existing` itself. `subscriptionNumber` counts the client's subscriptions
 * to this type on this stream, from 1.
 */
export function adaptSelection(
  existing: Collection,
  { fallback, makeDistinct, earlierSubscriptions = 0 }: ServedType,
  names: ReadonlySet<string>,
  subscriptionNumber: number,
): Collection {
  const resources = fallback === undefined ? existing : withFallbacks(existing, fallback, names);
  const numberAcrossStreams = earlierSubscriptions + subscriptionNumber;
  const isResubscription = numberAcrossStreams > 1;
  if (makeDistinct === undefined || !isResubscription) return resources;
  const distinct = Array.from(resources, (one) => makeDistinct(one, numberAcrossStreams));
  return resources.patch(distinct, []);
}

function withFallbacks(
  existing: Collection,
  fallback: (name: string) => Resource,
  names: ReadonlySet<string>,
): Collection {
  if (existing.size === names.size) return existing;
  const missing: Resource[] = [];
  for (const name of names) if (existing.get(name) === undefined) missing.push(fallback(name));
  return existing.patch(missing, []);
}
