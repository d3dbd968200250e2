/**
 * Completes short hosts in VirtualServices and DestinationRules. istiod appends the cluster domain
 * to objects from files and from Kubernetes, but not to those that it gets over MCP.
 */
import { isShortHost } from "../../base/model/full_host.ts";
import type {
  Destination,
  DestinationRule,
  KindName,
  VirtualService,
} from "../../base/wire/istio.ts";
import type { RuleInfo, RuleViolation } from "./rules/rule.ts";
import { covers } from "../../base/model/wildcard.ts";

export const SHORT_SNI_RULE: RuleInfo = { id: "pinnace/short-sni-host", severity: "warning" };

/** The parts of a completed host: `<host>.<namespace>.<domain>`. */
export interface HostScope {
  readonly namespace: string;
  /** For example `svc.cluster.local`. */
  readonly domain: string;
}

/**
 * Returns a decoded spec with the hosts that Istio would complete. Returns `spec` itself if it has
 * no short host. A valid spec stays valid.
 */
export function completeShortHosts<Spec extends object>(
  kind: KindName,
  spec: Spec,
  { namespace, domain }: HostScope,
): Spec {
  let changed = false;
  const complete = (host: string): string => {
    if (!isShortHost(host)) return host;
    changed = true;
    return `${host}.${namespace}.${domain}`;
  };
  const completed = kind === "VirtualService"
    ? completeVirtualService(spec as VirtualService, complete)
    : kind === "DestinationRule"
    ? { ...spec, host: complete((spec as DestinationRule).host) }
    : spec;
  return changed ? completed as Spec : spec;
}

/** Reports a short host that a completed spec kept for `sniHosts`, if it affects HTTP routes. */
export function checkKeptHosts(kind: KindName, completed: object): RuleViolation[] {
  if (kind !== "VirtualService") return [];
  const { hosts, http } = completed as VirtualService;
  return http.length === 0 || !hosts.some(isShortHost) ? [] : [{
    path: ["hosts"],
    message:
      "a short host is also in `sniHosts`, so behind istiod the `http` routes do not apply " +
      "to requests for NAME.NAMESPACE",
    hint: "move the `tls` routes to a VirtualService of their own",
  }];
}

function completeVirtualService(
  spec: VirtualService,
  complete: (host: string) => string,
): VirtualService {
  const destinationOf = (one: Destination): Destination => ({ ...one, host: complete(one.host) });
  const targetOf = <T extends { readonly destination?: Destination }>(target: T): T =>
    target.destination ? { ...target, destination: destinationOf(target.destination) } : target;
  return {
    ...spec,
    hosts: completeHosts(spec, complete),
    http: spec.http.map((one) => ({
      ...one,
      route: one.route.map(targetOf),
      mirrors: one.mirrors.map(targetOf),
      ...(one.mirror && { mirror: destinationOf(one.mirror) }),
    })),
    tls: spec.tls.map((one) => ({ ...one, route: one.route.map(targetOf) })),
    tcp: spec.tcp.map((one) => ({ ...one, route: one.route.map(targetOf) })),
  };
}

/**
 * Istio validates hosts before it completes them, so the result must pass two checks that the short
 * hosts passed. Hosts must not overlap: one that another covers is dropped. `sniHosts`, which Istio
 * does not complete, must be covered: a short host that they need is kept beside its full form.
 */
function completeHosts(
  { hosts, tls }: VirtualService,
  complete: (host: string) => string,
): readonly string[] {
  const short = hosts.filter(isShortHost);
  if (short.length === 0) return hosts;
  const sniHosts = tls.flatMap(({ match }) => match.flatMap((one) => one.sniHosts));
  const needed = short.filter((host) => sniHosts.some((name) => covers(host, name)));
  const all = [...new Set([...hosts.map(complete), ...needed])];
  const wildcards = all.filter((host) => host.startsWith("*"));
  return all.filter((host) => !wildcards.some((one) => one !== host && covers(one, host)));
}
