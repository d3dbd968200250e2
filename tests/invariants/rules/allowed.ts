/**
 * Rule 1: whatever served objects gain passes the grants, and the checks for Envoy and istiod.
 *
 * @module
 */
import type { SiteName } from "../events.ts";
import { type Moment, type Rest, servicesOf, type Violation } from "../moment.ts";
import { NAMESPACE, qualified } from "../objects.ts";
import type { Host, Served } from "../served.ts";
import { isGrantedEndpoint, isGrantedHost } from "../validity.ts";

const MAX_WEIGHT_SUM = 2 ** 32 - 1;

export function* checkAllowed(moment: Moment): Generator<Violation, void> {
  const { setup, served, previous } = moment;
  for (const { kind, name } of served.objects) {
    if (!setup.isConfined || name.startsWith(`${NAMESPACE}/`)) continue;
    yield { check: "allowed: namespace", host: "", subject: `${kind} ${name}` };
  }
  for (const host of served.hosts) {
    yield* checkGrants(moment, host);
    if (!setup.isConfined) continue;
    const known = hazardsOf(previous.host(host.name));
    for (const hazard of hazardsOf(host).filter((one) => !known.includes(one))) {
      yield { check: `allowed: ${hazard}`, host: host.name, subject: "" };
    }
  }
}

/** A stage may hold the old and the new endpoints, so the quota applies only at rest. */
export function* checkQuota(rest: Rest): Generator<Violation, void> {
  const { served, rested, recent, state } = rest;
  const quota = Math.max(...recent.map(({ grants }) => grants.quota || Infinity));
  for (const site of state.sites.keys()) {
    const sentIn = (one: typeof state) =>
      new Set(servicesOf(one, site).flatMap(({ endpoints }) => Object.keys(endpoints)));
    const ids = idsOf(served, site).intersection(sentIn(state));
    // An endpoint that two sites have sent is served once, under the name of either.
    const earlier = idsOf(rested, site).union(idsOf(rested).intersection(sentIn(recent[0]!)))
      .union(idsOfKeptCopies(rest, site));
    // An endpoint that passes from one site to another is no gain.
    const gained = ids.difference(idsOf(rested));
    // A lower quota removes nothing, and lets a site replace what it has.
    if (ids.size <= Math.max(quota, earlier.size, countOf(rested, site)) || gained.size === 0) {
      continue;
    }
    yield { check: "allowed: quota", host: "", subject: `${[...gained]} of ${site}` };
  }
}

/** Returns the endpoints of the identical entries that a site has kept for its refused edits. */
function idsOfKeptCopies(rest: Rest, site: SiteName): Set<string> {
  const { served, rested, history, blocks, earlierBlocks } = rest;
  const refused = [...earlierBlocks.get(site) ?? [], ...blocks.get(site) ?? []]
    .filter(({ kind, code }) => kind === "ServiceEntry" && code === "rejected");
  const copies = rested.hosts.filter(({ name, entries: [entry], endpoints }) => {
    if (entry === undefined || served.host(name).entries[0]?.owner !== site) return false;
    if (!refused.some((one) => one.name === entry.name)) return false;
    const ids = endpoints.map(({ id }) => id).sort().join();
    return history.flatMap((state) => servicesOf(state, site)).some((one) =>
      qualified(one.name) === entry.name && Object.keys(one.endpoints).sort().join() === ids
    );
  });
  return new Set(copies.flatMap(({ endpoints }) => endpoints).map(({ id }) => id));
}

/** An address that two services of a site have counts twice. */
function countOf({ hosts }: Served, site: string): number {
  const all = hosts.flatMap(({ entries, endpoints }) =>
    endpoints.filter((one) => one.site === site).map(({ id }) => `${entries[0]?.name} ${id}`)
  );
  return new Set(all).size;
}

function idsOf({ hosts }: Served, site?: string): Set<string> {
  const all = hosts.flatMap(({ endpoints }) => endpoints);
  return new Set(all.filter((one) => site === undefined || one.site === site).map(({ id }) => id));
}

function* checkGrants(moment: Moment, host: Host): Generator<Violation, void> {
  const { setup, previous, rested, recent } = moment;
  const earlier = [previous.host(host.name), rested.host(host.name)];
  const grants = recent.map((state) => state.grants);
  const hasHost = grants.some((one) => isGrantedHost(setup, one, host.name));
  const wasDeclared = earlier.some(({ entries }) => entries.length > 0);
  if (!hasHost && !wasDeclared && host.entries.length > 0) {
    yield { check: "allowed: host", host: host.name, subject: "" };
  }
  const known = new Set(earlier.flatMap(({ endpoints }) => endpoints).map(({ id }) => id));
  for (const { id } of host.endpoints.filter(({ id }) => !known.has(id))) {
    if (hasHost && grants.some((one) => isGrantedEndpoint(setup, one, id))) continue;
    yield { check: "allowed: endpoint", host: host.name, subject: id };
  }
}

/** Lists what would make Envoy reject the host's cluster, or crash istiod. */
function hazardsOf({ entries, endpoints, rules }: Host): string[] {
  const resolutions = entries.map(({ spec }) => spec.resolution);
  const hazards: string[] = [];
  const localities = new Set(endpoints.map(({ locality }) => locality));
  if (resolutions.includes("DNS") && localities.size > 1) {
    // Without a priority of its own, a rule of the cluster may supply one.
    const hasPriority = rules.some(({ spec }) => spec.trafficPolicy?.loadBalancer);
    hazards.push("DNS localities", ...hasPriority ? ["DNS localities with a priority"] : []);
  }
  if (resolutions.includes("DNS_ROUND_ROBIN") && new Set(endpoints.map(({ id }) => id)).size > 1) {
    hazards.push("several round-robin endpoints");
  }
  const weights = endpoints.reduce((sum, { weight }) => sum + weight, 0);
  if (weights > MAX_WEIGHT_SUM) hazards.push("sum of weights");
  return hazards;
}
