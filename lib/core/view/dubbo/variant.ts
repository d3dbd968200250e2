/**
 * Builds route configurations that are equivalent but differ in their bytes.
 *
 * During startup, Dubbo may request its routes again before it has recorded the first response. It
 * then waits for a different response, and hangs if it gets an identical one. Dubbo compares whole
 * virtual hosts but does not use their names, so renaming them is enough.
 */
import type { Resource } from "../../../base/model/resource.ts";
import { routeConfigurationCodec } from "../../../base/wire/messages.ts";
import { viewResource } from "../shared/view_resource.ts";

/** The number of variants, including the original. Bounds the cache however often streams ask. */
const VARIANT_COUNT = 8;

const cache = new WeakMap<Resource, Map<number, Resource>>();

/**
 * Returns the RouteConfiguration for a client's subscription, counting from 1. The first is
 * unchanged, and each one differs from the one before. The same resource and number give the same
 * object, so that streams share it.
 */
export function variantOf(routes: Resource, subscriptionNumber: number): Resource {
  const index = (subscriptionNumber - 1) % VARIANT_COUNT;
  if (index === 0) return routes;
  let variants = cache.get(routes);
  if (variants === undefined) cache.set(routes, variants = new Map());
  let variant = variants.get(index);
  if (variant === undefined) variants.set(index, variant = makeVariant(routes, index));
  return variant;
}

/** A virtual host to rename if there is no other. Its domain matches no application. */
const PLACEHOLDER_HOST = { name: "nobody", domains: ["nobody.invalid"], routes: [] };

function makeVariant({ name, bytes }: Resource, index: number): Resource {
  const message = routeConfigurationCodec.decode(bytes);
  const hosts = message.virtualHosts.length > 0 ? message.virtualHosts : [PLACEHOLDER_HOST];
  const virtualHosts = hosts.map((host) => ({ ...host, name: `${host.name}~${index}` }));
  return viewResource(routeConfigurationCodec, name, { ...message, virtualHosts });
}
