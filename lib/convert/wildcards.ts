/**
 * Finds services that inherit another service's traffic rules. A VirtualService or DestinationRule
 * for a wildcard host applies to every matching host that has none of its own.
 *
 * @module
 */
import type { Finding } from "../model/finding.ts";
import type { Neighbour } from "../model/service.ts";
import { enumerate, quote } from "./rules/names.ts";
import { type RuleInfo, toFinding } from "./rules/rule.ts";

/** The traffic rules of a wildcard host also apply to other services. */
export const WILDCARD_RULE: RuleInfo = { id: "pinnace/traffic-wildcard", severity: "warning" };

/**
 * For each wildcard host with `split` or `failover`, reports the matching services that have
 * neither. Runs in linear time.
 */
export function checkWildcards(
  services: readonly Neighbour[],
): { readonly service: number; readonly finding: Finding }[] {
  const rulers = new Map<string, Ruler>();
  services.forEach((service, index) => {
    if (!isDirected(service)) return;
    service.hosts.forEach((host, place) => {
      if (host.startsWith("*.")) {
        rulers.set(host.slice(1).toLowerCase(), { index, place, under: new Set() });
      }
    });
  });
  if (rulers.size === 0) return [];
  for (const service of services) {
    if (isDirected(service)) continue;
    for (const host of service.hosts) {
      rulerOf(host.toLowerCase(), rulers)?.under.add(`${service.namespace}/${service.name}`);
    }
  }
  return [...rulers.values()].filter(({ under }) => under.size > 0).map((ruler) => ({
    service: ruler.index,
    finding: describe(services[ruler.index]!, ruler),
  }));
}

/** A wildcard host with traffic rules, and the services that it covers. */
interface Ruler {
  readonly index: number;
  readonly place: number;
  readonly under: Set<string>;
}

/** Returns the longest wildcard that matches the host. */
function rulerOf(host: string, rulers: ReadonlyMap<string, Ruler>): Ruler | undefined {
  for (let dot = host.indexOf("."); dot >= 0; dot = host.indexOf(".", dot + 1)) {
    const ruler = rulers.get(host.slice(dot));
    if (ruler !== undefined) return ruler;
  }
  return undefined;
}

function describe({ namespace, name, hosts }: Neighbour, { place, under }: Ruler): Finding {
  return toFinding(WILDCARD_RULE, `${namespace}/${name}`, [], {
    path: ["hosts", place],
    message: `the traffic rules for ${quote(hosts[place]!)} also apply to ` +
      `${enumerate([...under])}, whose hosts match the wildcard`,
    hint: "give those services their own `split`, or list this service's hosts explicitly",
  });
}

function isDirected({ split, failover }: Neighbour): boolean {
  return split !== undefined || failover !== undefined;
}
