/** Reads the local rules that decide whether the callers of a source's services encrypt. */
import { shortHostDomain } from "../../base/model/full_host.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Facts } from "../../core/convert/analysis/facts.ts";
import { factsOf } from "../../core/convert/analysis/read_facts.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";

export const RULE_KINDS = ["DestinationRule", "VirtualService", "Gateway"] as const;

/** The facts of each rule, and the domain that its short hosts were expanded with. */
const known = new WeakMap<Resource, { readonly domain: string; readonly facts: Facts }>();

export function localRulesIn({ collections, origins, settings }: Snapshot): Facts[] {
  const domain = shortHostDomain(settings.defaults);
  return RULE_KINDS.flatMap((kind) =>
    [...collections.get(kind) ?? []]
      .filter(({ name }) => sourceOf(origins, kind, name) === undefined)
      .map((rule) => {
        if (known.get(rule)?.domain !== domain) {
          known.set(rule, { domain, facts: factsOf(kind, rule, { domain }) });
        }
        return known.get(rule)!.facts;
      })
  );
}

/**
 * Returns the rules that concern some hosts, or none unless one of them has a TLS setting. A source
 * starts again whenever the result changes, so it must be small.
 */
export function tlsRulesAmong(rules: readonly Facts[], isOwn: (host: string) => boolean): Facts[] {
  const policies = rules.filter(({ policy }) => policy !== undefined && isOwn(policy.host.text));
  const hasTls = policies.some(({ policy }) =>
    policy!.traffic?.encryption !== undefined || policy!.settings.some(({ tls }) => tls)
  );
  if (!hasTls) return [];
  const routes = rules.filter(({ route }) =>
    route !== undefined && (route.delegates.length > 0 ||
      route.hosts.some(({ text }) => isOwn(text)) || route.targets.some(({ host }) => isOwn(host)))
  );
  const gateways = routes.length === 0 ? [] : rules.filter(({ gateway }) => gateway);
  return [...policies, ...routes, ...gateways];
}
