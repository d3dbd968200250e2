/** Finds the hosts to which local DestinationRules originate TLS. */
import type { Snapshot } from "./snapshot.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import { fullHost, shortHostDomain } from "../../base/model/full_host.ts";
import { specCodec } from "../../base/wire/istio.ts";
import { mcpResourceCodec } from "../../base/wire/messages.ts";

export interface TlsTarget {
  /** May start with `*`. */
  readonly host: string;
  /** Absent for all ports. */
  readonly port?: number;
}

const targets = new WeakMap<Resource, readonly TlsTarget[]>();

export function tlsTargetsIn({ collections, origins, settings }: Snapshot): TlsTarget[] {
  const domain = shortHostDomain(settings.defaults);
  return [...collections.get("DestinationRule")!]
    .filter(({ name }) => origins?.get("DestinationRule")?.get(name) === undefined)
    .flatMap((rule) => {
      if (!targets.has(rule)) targets.set(rule, targetsOf(rule));
      return targets.get(rule)!
        .map((one) => ({ ...one, host: fullHost(one.host, namespaceOf(rule.name), domain) }));
    });
}

function targetsOf({ bytes }: Resource): TlsTarget[] {
  const rule = specCodec("DestinationRule").decode(mcpResourceCodec.decode(bytes).body!.value);
  const { host } = rule;
  // With ISTIO_MUTUAL, the other sidecar ends the TLS, and the application never sees it.
  const originates = ({ tls }: { readonly tls?: { readonly mode: unknown } }) =>
    tls?.mode === "SIMPLE" || tls?.mode === "MUTUAL";
  const policies = [rule, ...rule.subsets].flatMap(({ trafficPolicy }) => trafficPolicy ?? []);
  if (policies.some(originates)) return [{ host }];
  return policies.flatMap(({ portLevelSettings }) => portLevelSettings).filter(originates)
    .flatMap(({ port }) => port === undefined ? [] : [{ host, port: port.number }]);
}
