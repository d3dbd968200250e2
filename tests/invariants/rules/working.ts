/**
 * Rule 2: every route with a weight above 0, to a declared host, leads to a defined subset with an
 * endpoint, unless its source sent it broken or has given up the service.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { ServedObject } from "../../comparison/streams.ts";
import { isRest, type Moment, type Rest, servicesOf, type Violation } from "../moment.ts";
import { qualified, rulesOf } from "../objects.ts";
import { definitionsOf, type Endpoint, type Host, matches, routedSubsets } from "../served.ts";
import { isBroken } from "../validity.ts";

export class Working {
  /** The hosts and subsets that have failed ever since their source broke them. */
  #broken = new Set<string>();
  /** By name and content, the first owner of each served route. An heir has not sent it. */
  #senders = new Map<string, string | undefined>();

  /** Must get every moment, in order. Rules 3 and 5 judge whether a source's repair arrives. */
  check(moment: Moment | Rest): Violation[] {
    const title = isRest(moment) ? "working at rest" : "working";
    const broken = new Set<string>();
    const violations: Violation[] = [];
    this.#senders = new Map(
      moment.served.hosts.flatMap(({ routes }) => routes)
        .map((route) => [idOf(route), this.#senders.get(idOf(route)) ?? route.owner]),
    );
    for (const host of moment.served.hosts.filter(({ entries }) => entries.length > 0)) {
      for (const route of host.routes) {
        // A repair that was blocked replaces a route that its source sent broken.
        const isRepaired = !isRest(moment) &&
          routedSubsets(route).some((one) =>
            this.#broken.has(`${host.name} ${one}`) && lackOf(host, one)
          );
        for (const subset of routedSubsets(route)) {
          const lack = lackOf(host, subset);
          const key = `${host.name} ${subset}`;
          if (lack === undefined) {
            // Another site's endpoint hides the fault of a route, but may go at any time.
            const wasSentBroken = this.#broken.has(key) || isSentBroken(moment, host, route);
            if (wasSentBroken && lackOf(ownPartOf(host, route), subset)) broken.add(key);
          } else if (this.#broken.has(key) || isSourceAtFault(moment, host, route)) broken.add(key);
          else if (this.#outlivesSource(moment, host, route, subset)) continue;
          else if (!isRepaired && !isLeaving(moment, host, route)) {
            violations.push({ check: `${title}: ${lack}`, host: host.name, subject: subset });
          }
        }
      }
    }
    this.#broken = broken;
    return violations;
  }

  /**
   * Whether the source of an inherited route has given up the service, and a third site removed
   * the subset's last endpoint before the heir has replaced the route. At rest, it must have.
   */
  #outlivesSource(moment: Moment, host: Host, route: ServedObject, subset: string): boolean {
    const sender = this.#senders.get(idOf(route));
    if (isRest(moment) || sender === route.owner) return false;
    if (servicesOf(moment.state, sender).some(({ hosts }) => hosts.includes(host.name))) {
      return false;
    }
    const isSentByHeir = servicesOf(moment.state, route.owner).flatMap(rulesOf)
      .some(({ spec }) => isDeepStrictEqual(spec, route.spec));
    const isMember = (one: Endpoint) =>
      definitionsOf(host, subset).some((labels) => matches(one, labels));
    const members = moment.writes.map((one) => one.host(host.name).endpoints.filter(isMember))
      .findLast((all) => all.length > 0) ?? [];
    return !isSentByHeir && members.length > 0 &&
      members.every(({ site }) => site !== sender && site !== route.owner);
  }
}

function idOf({ name, spec }: ServedObject): string {
  return `${name} ${JSON.stringify(spec)}`;
}

function lackOf(host: Host, subset: string): string | undefined {
  const definitions = definitionsOf(host, subset);
  if (definitions.length === 0) return "undefined subset";
  const isFilled = definitions.every((labels) =>
    host.endpoints.some((one) => matches(one, labels))
  );
  return isFilled ? undefined : "no endpoint";
}

function ownPartOf(host: Host, { owner }: ServedObject): Host {
  return { ...host, endpoints: host.endpoints.filter(({ site }) => site === owner) };
}

function isSentBroken({ state }: Moment, host: Host, { owner }: ServedObject): boolean {
  return servicesOf(state, owner).some((one) => one.hosts.includes(host.name) && isBroken(one));
}

function isSourceAtFault({ recent, rested }: Moment, host: Host, route: ServedObject): boolean {
  const names = [...host.entries, ...rested.host(host.name).entries].map(({ name }) => name);
  const versions = recent.map((state) =>
    servicesOf(state, route.owner)
      .filter(({ name, hosts }) => hosts.includes(host.name) || names.includes(qualified(name)))
  );
  // A service that is absent at first, and then added, has not been given up.
  const first = versions.findIndex((services) => services.length > 0);
  return first < 0 || versions.slice(first).some((all) => all.length === 0 || all.some(isBroken));
}

/** A source that moves its service to other hosts gives this one up, unless the edit is blocked. */
function isLeaving(moment: Moment, host: Host, route: ServedObject): boolean {
  const keepsHost = servicesOf(moment.state, route.owner).some(({ hosts }) =>
    hosts.includes(host.name)
  );
  return !keepsHost && !isRest(moment);
}
