/** Reduces a large configuration to the services that are worth checking for possible clients. */
import { factsOf } from "../../../core/convert/analysis/read_facts.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { shortHostDomain } from "../../../base/model/full_host.ts";
import { applyChanges } from "../../../core/snapshot/apply.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import type { ObjectSources } from "../config_objects.ts";

/** The number of services without traffic rules that a sample has. */
export const PLAIN_SAMPLE_SIZE = 200;

/**
 * Returns the snapshot without most of the services that no traffic rule names, or `snapshot` itself
 * if they are few. Translating a service costs as much as loading it.
 */
export function sampleOf(snapshot: Snapshot, { services, manifests }: ObjectSources): Snapshot {
  if (services.length + manifests.length <= PLAIN_SAMPLE_SIZE) return snapshot;
  const named = hostsInRules(snapshot);
  const isRuled = (host: string) =>
    named.size > 0 &&
    (host.startsWith("*") || [...coveringHosts(host.toLowerCase())].some((one) => named.has(one)));
  const removed = [
    ...manifests.filter(({ kind }) => kind === "ServiceEntry"),
    ...services.map(({ name, summary: { hosts } }) => ({ name, hosts })),
  ].filter(({ hosts }) => !hosts.some(isRuled)).slice(PLAIN_SAMPLE_SIZE).map(({ name }) => name);
  const removal = { names: [], versions: [], lengths: [], bytes: new Uint8Array(), removed };
  const changes = ["ServiceEntry", "Service"].map((kind) => ({ kind, ...removal }));
  return applyChanges(snapshot, changes, snapshot.settings, { full: false });
}

/** Returns each host that traffic rules name, with the namespace of one such rule. */
export function hostsInRules({ collections, settings }: Snapshot): ReadonlyMap<string, string> {
  const context = { domain: shortHostDomain(settings.defaults) };
  const hosts = new Map<string, string>();
  for (const kind of ["VirtualService", "DestinationRule"] as const) {
    for (const resource of collections.get(kind) ?? []) {
      const { route, policy, namespace } = factsOf(kind, resource, context);
      if (policy !== undefined) hosts.set(policy.host.text, namespace);
      for (const { text } of route?.hosts ?? []) hosts.set(text, namespace);
      for (const { host } of route?.targets ?? []) hosts.set(host, namespace);
    }
  }
  return hosts;
}
