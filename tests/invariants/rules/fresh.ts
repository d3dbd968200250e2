/**
 * Rule 3: what is not blocked is served as sent. A blocked service gets every allowed endpoint that
 * fits it. A removed endpoint stays only for rule 2, or as the service's last, and is reported.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { IstioObject } from "../../comparison/streams.ts";
import type { Service, SiteName } from "../events.ts";
import { type Rest, sentBy, servicesOf, type Violation } from "../moment.ts";
import {
  addressOf,
  entryOf,
  objectsOf,
  policyOf,
  qualified,
  rulesOf,
  weightsOf,
} from "../objects.ts";
import {
  definitionsOf,
  type Endpoint,
  type Host,
  hostsOf,
  matches,
  routedSubsets,
} from "../served.ts";
import { exceedsQuota, isAllowedEndpoint, isGrantedHost } from "../validity.ts";

export function* checkFresh(rest: Rest): Generator<Violation, void> {
  for (const site of rest.blocks.keys()) {
    yield* checkDelivered(rest, site);
    yield* checkLeftovers(rest, site);
    for (const host of rest.served.hosts.filter((one) => hasStake(one, site))) {
      yield* checkAdded(rest, site, host);
      yield* checkRemoved(rest, site, host);
    }
  }
}

function hasStake({ entries, endpoints }: Host, site: SiteName): boolean {
  return entries.some(({ owner }) => owner === site) || endpoints.some((one) => one.site === site);
}

function isBlocked({ blocks }: Rest, site: SiteName, object: IstioObject): boolean {
  return blocks.get(site)!.some(({ kind, name }) => kind === object.kind && name === object.name);
}

/** An edge lists its own hold as one, and not object by object. */
function isHeldAtEdge({ setup, isHeld }: Rest): boolean {
  return setup.route === "edge" && isHeld;
}

function* checkDelivered(rest: Rest, site: SiteName): Generator<Violation, void> {
  if (isHeldAtEdge(rest)) return;
  const { served, state } = rest;
  const services = servicesOf(state, site);
  for (const service of services.filter((one) => !isBlocked(rest, site, entryOf(one)))) {
    for (const host of service.hosts.filter((one) => !isServedAs(served.host(one), service))) {
      yield { check: "fresh: entry neither served nor blocked", host, subject: site };
    }
  }
  const others = [...services.flatMap(rulesOf), ...sentBy(state, site)!.policies.map(policyOf)];
  for (const object of others.filter((one) => !isBlocked(rest, site, one))) {
    // The equal rule of a shared host's owner may have another name.
    if (served.objects.some((one) => hasSameContent(one, object))) continue;
    const subject = `${object.kind} ${object.name} of ${site}`;
    const [host = ""] = hostsOf(object);
    yield { check: "fresh: object neither served nor blocked", host, subject };
  }
}

function isServedAs(host: Host, service: Service): boolean {
  // A generated WorkloadEntry has only the labels that a rule uses.
  const hasVersion = ({ labels }: Endpoint, version: string) =>
    labels.version === version ||
    (labels.version === undefined && definitionsOf(host, version).length === 0);
  return fits(service, host) &&
    Object.entries(service.endpoints).every(([id, version]) =>
      host.endpoints.some((one) => one.id === id && hasVersion(one, version))
    );
}

function fits({ port, resolution }: Service, { entries }: Host): boolean {
  return entries.length > 0 &&
    entries.every(({ spec }) => spec.ports[0].number === port && spec.resolution === resolution);
}

function hasSameContent(one: IstioObject, other: IstioObject): boolean {
  return one.kind === other.kind && isDeepStrictEqual(one.spec, other.spec);
}

/** A site that is told of no block has nothing in the destination that no file has. */
function* checkLeftovers(rest: Rest, site: SiteName): Generator<Violation, void> {
  const { served, state, blocks } = rest;
  if (blocks.get(site)!.length > 0 || isHeldAtEdge(rest)) return;
  const sent = [...state.sites].flatMap(([name, { sent }]) => objectsOf(name, sent));
  const isSent = (object: IstioObject) =>
    object.kind === "ServiceEntry"
      ? sent.some((one) =>
        one.kind === object.kind && isDeepStrictEqual(one.spec.hosts, object.spec.hosts)
      )
      : sent.some((one) => hasSameContent(one, object));
  for (const object of served.objects) {
    if (object.owner !== site || object.kind === "WorkloadEntry" || isSent(object)) continue;
    const [host = ""] = hostsOf(object);
    yield { check: "fresh: removed object stays", host, subject: `${object.kind} ${object.name}` };
  }
}

/** Returns the services in a site's file that may be the newest version of what it has in a host. */
function successorsOf({ state }: Rest, site: SiteName, host: Host): Service[] {
  const names = host.entries.filter(({ owner }) => owner === site).map(({ name }) => name);
  // All hosts of an entry have the same endpoints.
  const kept = [host.name, ...host.entries.flatMap(hostsOf)];
  return servicesOf(state, site).filter(({ name, hosts }) =>
    hosts.some((one) => kept.includes(one)) || names.includes(qualified(name))
  );
}

function refusesEndpoints({ state }: Rest): boolean {
  return state.refusing === "ServiceEntry" || state.refusing === "WorkloadEntry";
}

/**
 * Rule 3 lets a hold delay changes. An edge holds a rename, or the loss of all hosts, as a removal.
 * It also delays the whole edit of an entry that takes a host or a subset's last endpoint from a route
 * that it holds: "a removal waits while a kept object uses what it removes".
 */
function isHeldAsRemoval(rest: Rest, site: SiteName, host: Host): boolean {
  const keptHosts = host.entries.flatMap(hostsOf);
  const continues = ({ name, hosts }: Service) =>
    host.entries.every((entry) => entry.name === qualified(name)) &&
    keptHosts.some((one) => hosts.includes(one));
  const routes = keptHosts.flatMap((one) => rest.served.host(one).routes);
  // A route that is sent under another name is held like one that is not sent.
  const heldRoutesOf = (service: Service) =>
    routes.filter(({ kind, name }) =>
      !rulesOf(service).some((one) => one.kind === kind && one.name === name)
    );
  const emptiesHeldRoute = (service: Service) =>
    heldRoutesOf(service).some((route) =>
      routedSubsets(route).some((subset) => !Object.values(service.endpoints).includes(subset)) ||
      hostsOf(route).some((one) => !service.hosts.includes(one))
    );
  // If the cluster has refused a rename, the edge holds the way back as another one.
  const names = servicesOf(rest.state, site).map(({ name }) => qualified(name));
  const holdsRefusedName = rest.blocks.get(site)!
    .filter(({ kind, name }) => host.entries.some((one) => one.kind === kind && one.name === name))
    .some(({ kind, waitsFor }) =>
      waitsFor?.startsWith(kind) && !names.some((one) => waitsFor === `${kind} ${one}`)
    );
  return isHeldAtEdge(rest) && (holdsRefusedName ||
    !successorsOf(rest, site, host).some((one) => continues(one) && !emptiesHeldRoute(one)));
}

function* checkAdded(rest: Rest, site: SiteName, host: Host): Generator<Violation, void> {
  const { setup, state } = rest;
  const [service, ...others] = successorsOf(rest, site, host);
  if (service === undefined || others.length > 0 || !fits(service, host)) return;
  if (refusesEndpoints(rest) || exceedsQuota(state.grants, servicesOf(state, site))) return;
  if (isHeldAsRemoval(rest, site, host)) return;
  const keptHosts = host.entries.flatMap(hostsOf);
  if (!keptHosts.every((one) => isGrantedHost(setup, state.grants, one))) return;
  // Beside an endpoint that stays, these would break rule 1.
  if (service.resolution === "DNS_ROUND_ROBIN" || service.isHeavy) return;
  // After a change of hosts, the endpoints may be those of another service.
  const isEmpty = !host.endpoints.some((one) => one.site === site);
  if (isEmpty && !keptHosts.every((one) => service.hosts.includes(one))) return;
  const missing = Object.keys(service.endpoints)
    .filter((id) => !host.endpoints.some((one) => one.id === id))
    .filter((id) => isAllowedEndpoint(setup, state.grants, id))
    .filter((id) => !awaitsRoute(rest, site, service, service.endpoints[id]!));
  const own = rest.served.hosts.flatMap(({ endpoints }) => endpoints)
    .filter((one) => one.site === site);
  if (own.length + missing.length > (state.grants.quota || Infinity)) return;
  for (const id of missing) {
    yield { check: "fresh: allowed endpoint is missing", host: host.name, subject: id };
  }
}

/** While a first route is blocked, a new version fits only if that route sends it the most. */
function awaitsRoute(rest: Rest, site: SiteName, service: Service, version: string): boolean {
  const route = rulesOf(service).find(({ kind }) => kind === "VirtualService");
  const block = rest.blocks.get(site)!
    .find(({ kind, name }) => kind === route?.kind && name === route.name);
  const { routes, endpoints } = rest.served.host(service.hosts[0]!);
  if (block === undefined || block.code === "conflict" || routes.length > 0) return false;
  const weights = weightsOf(service);
  return weights[version] !== Math.max(...Object.values(weights)) &&
    !endpoints.some((one) => one.site === site && service.endpoints[one.id] === version);
}

function* checkRemoved(rest: Rest, site: SiteName, host: Host): Generator<Violation, void> {
  // After a change of resolution, an ID stands for another address, and so for another endpoint.
  const isListedBy = (services: readonly Service[]) => ({ id, address }: Endpoint) =>
    services.some(({ endpoints, resolution }) =>
      id in endpoints && address === addressOf(id, resolution)
    );
  const own = host.endpoints.filter((one) => one.site === site);
  const current = own.filter(isListedBy(servicesOf(rest.state, site)));
  // That another service has one of their addresses does not replace a service's endpoints.
  const staying = own.filter(isListedBy(successorsOf(rest, site, host)));
  // All hosts of an entry have the same endpoints.
  const needed = host.entries.flatMap(hostsOf).map((name) => rest.served.host(name))
    .flatMap((one) => one.routes.flatMap(routedSubsets).flatMap((name) => definitionsOf(one, name)))
    .filter((labels) => !staying.some((one) => matches(one, labels)));
  for (const endpoint of own.filter((one) => !current.includes(one))) {
    const about = { host: host.name, subject: endpoint.id };
    const isNeeded = staying.length === 0 || needed.some((labels) => matches(endpoint, labels));
    if (!isNeeded && !refusesEndpoints(rest) && !isHeldAsRemoval(rest, site, host)) {
      yield { check: "fresh: removed endpoint stays", ...about };
    } else if (!isReported(rest, site, host)) {
      yield { check: "fresh: stale endpoint is not reported", ...about };
    }
  }
}

function isReported(rest: Rest, site: SiteName, host: Host): boolean {
  if (isHeldAtEdge(rest)) return true;
  const blocks = rest.blocks.get(site)!;
  // The block of a removal says as much.
  const isGivenUp = successorsOf(rest, site, host).length === 0;
  return blocks.some(({ kind, code, staleEndpoints }) =>
    staleEndpoints || code === "held" || (isGivenUp && kind === "ServiceEntry")
  );
}
