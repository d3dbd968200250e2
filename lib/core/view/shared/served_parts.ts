/** Helpers that decide which parts of a service are served, and report the rules that are not. */
import type { Endpoint, Service } from "../../../base/model/service.ts";
import type { ViewFinding, ViewIssue } from "../translator.ts";
import type { ServedService } from "../served_service.ts";
import { distinctOmissions, type Omission } from "../rules/omission.ts";

/** Whether the service is exported to no namespace. */
export function isHidden({ exportTo }: Service): boolean {
  return exportTo.length > 0 && exportTo.every((to) => to === "~");
}

/** Whether the service uses DNS resolution. */
export function usesDns({ resolution }: Service): boolean {
  return resolution === "DNS" || resolution === "DNS_ROUND_ROBIN";
}

/**
 * Splits a DNS service without endpoints into one service per host, because each host resolves to a
 * different destination. Only the first keeps the aliases and addresses. Any other service is
 * returned unchanged.
 */
export function destinations(service: Service): readonly Service[] {
  if (!resolvesOwnHosts(service)) return [service];
  const own = service.hosts.map((host): Endpoint => ({ ...NO_ENDPOINT, address: host }));
  return service.hosts.map((host, index) => ({
    ...service,
    hosts: [host],
    endpoints: [own[index]!],
    ...(index === 0 ? {} : { aliases: [], addresses: [] }),
  }));
}

/**
 * Whether the service's hosts act as its endpoints. This is never so with a workload selector, even
 * one that matches nothing.
 */
function resolvesOwnHosts(service: Service): boolean {
  return usesDns(service) && service.endpoints.length === 0 &&
    service.workloadSelector === undefined;
}

/**
 * Whether the service forwards to the original destination and has no endpoints. A proxyless client
 * has no proxy to do that, so it uses DNS resolution instead.
 */
export function needsDnsFallback({ resolution, endpoints, workloadSelector }: Service): boolean {
  const passthrough = resolution === "NONE" || resolution === "DYNAMIC_DNS";
  return passthrough && endpoints.length === 0 && workloadSelector === undefined;
}

const NO_ENDPOINT = { ports: {}, labels: {}, network: "", locality: "", serviceAccount: "" };

/** Returns the endpoints that have all the labels. */
export function endpointsWith(
  endpoints: readonly Endpoint[],
  labels: Readonly<Record<string, string>>,
): Endpoint[] {
  const wanted = Object.entries(labels);
  return endpoints.filter((endpoint) =>
    wanted.every(([key, value]) =>
      Object.hasOwn(endpoint.labels, key) && endpoint.labels[key] === value
    )
  );
}

/**
 * Returns a finding for each unsupported rule feature, and one that lists the overridden rules.
 * `own` lists the features that only this kind of client lacks, and `clientName` names that kind.
 */
export function unservedFindings(
  { key, traffic }: ServedService,
  clientName = "",
  own: readonly Omission[] = [],
): ViewFinding[] {
  const { unserved, overruled = [] } = traffic;
  if (unserved.length + own.length + overruled.length === 0) return [];
  const findings = [
    ...unserved.map((one) => ({ key, ...omissionFinding("xDS clients", one) })),
    ...distinctOmissions(own).map((one) => ({ key, ...omissionFinding(clientName, one) })),
  ];
  if (overruled.length === 0) return findings;
  const shown = overruled.slice(0, MAX_LISTED_RULES).map(({ text }) => text);
  const more = overruled.length - shown.length;
  if (more > 0) shown.push(`and ${more} more`);
  const message = `several rules apply to its hosts, and some are ignored: ${shown.join("; ")}`;
  return [...findings, { key, rule: "view/other-rules", message, origin: overruled[0]!.origin }];
}

/** Reports that `clients` do not get a part of a traffic rule. */
export function omissionFinding(clients: string, { text, ...rest }: Omission): ViewIssue {
  const message = `${clients} do not get ${text}`;
  return { rule: "view/unserved-traffic", message, omitted: text, ...rest };
}

/** The maximum number of rules listed in one finding. */
const MAX_LISTED_RULES = 10;
