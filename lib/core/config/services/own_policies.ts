/**
 * Joins the services of one file with the DestinationRules in it. Istio merges two rules for a host
 * only if their `exportTo` is equal as written. Otherwise proxies use one of them, and lose the
 * subsets of the other.
 * https://istio.io/latest/docs/ops/best-practices/traffic-management/#split-virtual-services
 */
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { encodeResource } from "../../../base/wire/encode_resource.ts";
import type { DestinationRule } from "../../../base/wire/istio.ts";
import { destinationRuleCodec, mcpResourceCodec } from "../../../base/wire/messages.ts";
import type { LoadedService } from "./loaded_service.ts";
import type { LoadedManifest } from "./manifests.ts";

/** Returns the served form of each rule that takes the `exportTo` of a generated one. */
export function ownPolicies(
  manifests: readonly LoadedManifest[],
  services: readonly LoadedService[],
): ReadonlyMap<LoadedManifest, Resource> {
  // A rule with a selector may not be exported.
  const rules = manifests.filter(({ policy }) => policy !== undefined && !policy.hasSelector);
  const served = new Map<LoadedManifest, Resource>();
  if (rules.length === 0) return served;
  const byHost = Map.groupBy(rules, ({ name, policy }) => hostKey(namespaceOf(name), policy!.host));
  for (const { summary: { namespace, hosts }, resources } of services) {
    const own = hosts.flatMap((host) => byHost.get(hostKey(namespace, host)) ?? []);
    if (own.length === 0) continue;
    // All rules of a service have the same `exportTo`.
    const generated = resources.find(({ kind }) => kind === "DestinationRule");
    const exportTo = generated === undefined ? [] : specOf(generated.resource).exportTo;
    if (exportTo.length === 0) continue;
    for (const rule of own.filter(({ resource }) => specOf(resource).exportTo.length === 0)) {
      served.set(rule, withExportTo(rule.resource, exportTo));
    }
  }
  return served;
}

function hostKey(namespace: string, host: string): string {
  return `${namespace} ${host.toLowerCase()}`;
}

const specOf = cachedByIdentity(({ bytes }: Resource): DestinationRule =>
  destinationRuleCodec.decode(mcpResourceCodec.decode(bytes).body!.value)
);

function withExportTo(rule: Resource, exportTo: readonly string[]): Resource {
  const { labels, annotations, createTime } = mcpResourceCodec.decode(rule.bytes).metadata!;
  const namespace = namespaceOf(rule.name);
  const metadata = { name: rule.name.slice(namespace.length + 1), namespace, labels, annotations };
  const body = destinationRuleCodec.pack({ ...specOf(rule), exportTo });
  return encodeResource(metadata, body, createTime, { timeCounts: true });
}
