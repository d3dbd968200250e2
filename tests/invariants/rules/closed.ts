/**
 * Rule 4: a rename passes whole or not at all, an object stays while a source still has it, and no
 * part of a change of policies opens access.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { keyOf } from "../../../lib/base/model/blocks.ts";
import type { Json } from "../../comparison/memory_api.ts";
import type { IstioObject, ServedObject } from "../../comparison/streams.ts";
import type { Service, SiteName, State } from "../events.ts";
import { isRest, type Moment, type Rest, sentBy, servicesOf, type Violation } from "../moment.ts";
import { entryOf, policyOf, rulesOf } from "../objects.ts";
import { type Host, hostsOf, routedSubsets } from "../served.ts";
import { exceedsQuota, isGrantedEndpoint, isGrantedHost } from "../validity.ts";

export const APPS: readonly string[] = ["pos", "till"];
export const CALLERS: readonly string[] = ["tills", "ops", "guests"];

const PARTS = ["entries", "rules", "routes"] as const;

export function* checkClosed(moment: Moment): Generator<Violation, void> {
  for (const host of moment.rested.hosts.filter(({ entries }) => entries.length > 0)) {
    for (const part of PARTS) {
      const [object] = host[part];
      if (object === undefined || moment.served.host(host.name)[part].length > 0) continue;
      const keeper = keeperOf(moment, host, object);
      if (keeper === undefined) continue;
      const check = keeper === object.owner ? "closed: neither half" : "closed: shared object lost";
      yield { check, host: host.name, subject: `${object.kind} of ${keeper}` };
    }
  }
  yield* checkAccess(moment);
}

/** Both halves of a rename may exist only between two writes, as may a loser's differing rules. */
export function* checkWhole(rest: Rest): Generator<Violation, void> {
  // An edge that writes to the cluster itself may have been stopped between two writes.
  if (rest.setup.route === "edge" && !rest.state.sites.get("a")?.isConnected) return;
  for (const host of rest.served.hosts) {
    for (const [first, ...others] of PARTS.map((part) => host[part])) {
      if (first === undefined) continue;
      const about = { host: host.name, subject: first.kind };
      if (others.some(({ owner }) => owner === first.owner)) {
        yield { check: "closed: both halves", ...about };
      } else if (
        host.entries[0] && others.some(({ spec }) => !isDeepStrictEqual(spec, first.spec)) &&
        ![first, ...others].every((one) => isRuleOfHolder(rest, host, one))
      ) {
        yield { check: "closed: objects of rival sites", ...about };
      }
    }
  }
}

/** Whether a rule's site has the host's entry or an identical one, and so has not lost the host. */
function isRuleOfHolder(rest: Rest, host: Host, rule: ServedObject): boolean {
  const { setup, state, history, blocks } = rest;
  if (setup.merges || rule.kind === "ServiceEntry") return false;
  const site = rule.owner as SiteName;
  if (host.entries.some(({ owner }) => owner === site)) return true;
  const [ofOwner] = sentFor(state, host.entries[0]!.owner as SiteName, host.name);
  // While the guard holds a change of the rule, an earlier file of the site is in force.
  const isHeld = blocks.get(site)?.some((one) => one.code === "held" && keyOf(one) === keyOf(rule));
  return (isHeld ? history : [state]).some((inForce) => {
    const [entry, ...rules] = sentFor(inForce, site, host.name);
    if (entry === undefined || !rules.some((one) => isIdentical(one, rule))) return false;
    const forms = setup.isConfined ? [entry, inOneDnsGroup(entry)] : [entry];
    return [...host.entries, ofOwner]
      .some((one) => one !== undefined && forms.some((form) => isIdentical(form, one)));
  });
}

/** A confined site's DNS endpoints are served without their localities. */
function inOneDnsGroup(entry: IstioObject): IstioObject {
  const { spec } = entry;
  if (spec.resolution !== "DNS" || spec.endpoints === undefined) return entry;
  const endpoints = spec.endpoints.map(({ locality: _, ...rest }: Json) => rest);
  return { ...entry, spec: { ...spec, endpoints } };
}

/** Returns a site for which the host must keep an object of that kind. */
function keeperOf(moment: Moment, host: Host, object: ServedObject): SiteName | undefined {
  const { setup, recent } = moment;
  // An entry goes as a whole, with its rules, if the grant for one of its hosts is withdrawn.
  const isWithdrawn = (name: string) =>
    recent.some(({ grants }) => !isGrantedHost(setup, grants, name));
  if (host.entries.flatMap(hostsOf).some(isWithdrawn) && !outlastsGrant(moment, host)) {
    return undefined;
  }
  const owner = object.owner as SiteName;
  const versionsAt = (site: SiteName) =>
    recent.map((state) => sentFor(state, site, host.name).find(({ kind }) => kind === object.kind));
  const holders = [...recent[0]!.sites.keys()]
    .filter((site) => versionsAt(site).every((one) => one !== undefined))
    .filter((site) => object.kind === "ServiceEntry" || !losesHost(moment, site, host))
    .filter((site) => object.kind !== "VirtualService" || !losesSubsets(moment, site, host));
  if (holders.includes(owner)) return owner;
  // A member's endpoints are served already, so it needs only the grant for the host.
  const hasHost = recent.every(({ grants }) => isGrantedHost(setup, grants, host.name));
  const heirs = holders.filter((site) => setup.merges ? hasHost : mayGain(moment, site, host));
  // Only the owner of a shared host decides its rules, and any member with endpoints takes it over.
  if (setup.merges) {
    if (object.kind !== "ServiceEntry") return undefined;
    return heirs.find((site) =>
      host.endpoints.some((one) => one.site === site) &&
      versionsAt(site).every((one) => one!.spec.endpoints !== undefined)
    );
  }
  // The owner of a name may change the object, and the others then lose a conflict.
  const namesakes = recent.flatMap((state) => servicesOf(state, owner))
    .flatMap((one) => [entryOf(one), ...rulesOf(one)])
    .filter(({ kind, name }) => kind === object.kind && name === object.name);
  if (!namesakes.every((one) => isIdentical(one, object))) return undefined;
  // So they do if it renames the entry, and keeps only the entry's other hosts.
  const others = host.entries.flatMap(hostsOf).filter((name) => name !== host.name);
  const keepsOtherHost = (state: State) =>
    servicesOf(state, owner).some(({ hosts }) =>
      !hosts.includes(host.name) && hosts.some((name) => others.includes(name))
    );
  if (recent.some(keepsOtherHost)) return undefined;
  return heirs.find((site) => versionsAt(site).every((one) => isIdentical(one!, object)));
}

/** Whether a host's entry is still served at rest, although it has a host that is not granted. */
function outlastsGrant(moment: Moment, { name }: Host): boolean {
  const { setup, served, state } = moment;
  const hosts = served.host(name).entries.flatMap(hostsOf);
  return isRest(moment) && hosts.some((one) => !isGrantedHost(setup, state.grants, one));
}

/** By rule 1, a site cannot gain a service that exceeds its grants. */
function mayGain({ setup, recent }: Moment, site: SiteName, { name }: Host): boolean {
  return recent.every((state) => {
    const { grants } = state;
    const services = servicesOf(state, site);
    const isGranted = ({ hosts, endpoints }: Service) =>
      hosts.every((host) => isGrantedHost(setup, grants, host)) &&
      Object.keys(endpoints).every((id) => isGrantedEndpoint(setup, grants, id));
    return !exceedsQuota(grants, services) &&
      services.filter(({ hosts }) => hosts.includes(name)).every(isGranted);
  });
}

/** Whether another site has the host with a different entry, which takes a site's rules away. */
function losesHost(moment: Moment, site: SiteName, host: Host): boolean {
  const { recent, served } = moment;
  // The site writes its rules again only after the entry, so until the rest an earlier loss counts.
  const entries = (isRest(moment) ? [served] : moment.writes)
    .flatMap((one) => one.host(host.name).entries);
  const owners = [...host.entries, ...served.host(host.name).entries].map(({ owner }) => owner);
  return owners.some((owner) =>
    recent.some((state) => {
      const [own] = sentFor(state, site, host.name);
      const [rival] = sentFor(state, owner as SiteName, host.name);
      if (rival !== undefined) return !isDeepStrictEqual(own, rival);
      // The owner's move to other hosts is blocked, and by rule 3 its kept entry gets new endpoints.
      const kept = entries.filter((one) => one.owner === owner);
      return owner !== site && kept.some((one) => !isIdentical(own!, one));
    })
  ) || (owners.length > 0 && !owners.includes(site) && !isIdenticalEntry(recent[0]!, site, host));
}

/** Whether another site has the name of a site's rule for one without the subsets of its route. */
function losesSubsets({ state, rested }: Moment, site: SiteName, host: Host): boolean {
  const [, rule, route] = sentFor(state, site, host.name);
  const winner = rule && rested.find(rule)?.owner;
  if (route === undefined || winner === undefined || winner === site) return false;
  const won = servicesOf(state, winner).flatMap(rulesOf)
    .find(({ kind, name }) => kind === rule!.kind && name === rule!.name);
  if (won === undefined) return false;
  const subsets = won.spec.host === rule!.spec.host ? won.spec.subsets ?? [] : [];
  return routedSubsets(route).some((subset) => !subsets.some(({ name }: Json) => name === subset));
}

function isIdenticalEntry(state: State, site: SiteName, { name, entries }: Host): boolean {
  const [own] = sentFor(state, site, name);
  return entries.some((entry) => isIdentical(own!, entry));
}

/** A served entry states the default `location`, which no file has. */
function isIdentical(one: IstioObject, other: IstioObject): boolean {
  const specOf = ({ spec: { location: _, ...spec } }: IstioObject) => spec;
  return one.name === other.name && isDeepStrictEqual(specOf(one), specOf(other));
}

function sentFor(state: State, site: SiteName, host: string): IstioObject[] {
  return servicesOf(state, site).flatMap((service) => [
    ...service.hosts.includes(host) ? [entryOf(service)] : [],
    ...service.hosts[0] === host ? rulesOf(service) : [],
  ]);
}

function* checkAccess(moment: Moment): Generator<Violation, void> {
  const { policies } = moment.served;
  for (const app of APPS) {
    for (const caller of CALLERS) {
      if (!allows(policies, app, caller) || allows(moment.rested.policies, app, caller)) continue;
      if (wholeOutcomes(moment).some((outcome) => allows(outcome, app, caller))) continue;
      yield { check: "closed: access opens", host: app, subject: caller };
    }
  }
}

/** Lists the sets in which each site has either what was served for it, or all of one of its files. */
function wholeOutcomes({ rested, recent }: Moment): IstioObject[][] {
  let outcomes: IstioObject[][] = [[]];
  for (const site of new Set(recent.flatMap(({ sites }) => [...sites.keys()]))) {
    const files = [...new Set(recent.map((state) => sentBy(state, site)?.policies))]
      .map((policies = []) => policies.map(policyOf));
    const kept = rested.policies.filter((served) =>
      served.owner === site ||
      files[0]!.some((one) => one.name === served.name && isDeepStrictEqual(one.spec, served.spec))
    );
    outcomes = outcomes.flatMap((others) =>
      [kept, ...files].flatMap((own) => [union(others, own), union(own, others)])
    );
  }
  return outcomes;
}

/** Of two policies with one name, the first wins. */
function union(first: readonly IstioObject[], second: readonly IstioObject[]): IstioObject[] {
  return [...first, ...second.filter(({ name }) => !first.some((one) => one.name === name))];
}

/** https://istio.io/latest/docs/reference/config/security/authorization-policy/ */
function allows(policies: readonly IstioObject[], app: string, caller: string): boolean {
  const applying = policies.map(({ spec }) => spec)
    .filter(({ selector }) => (selector?.matchLabels.app ?? app) === app);
  const isMatch = ({ rules = [] }: Json) =>
    rules.some(({ from }: Json) => from[0].source.namespaces.includes(caller));
  if (applying.some((one) => one.action === "DENY" && isMatch(one))) return false;
  const allowing = applying.filter(({ action }) => action !== "DENY");
  return allowing.length === 0 || allowing.some(isMatch);
}
