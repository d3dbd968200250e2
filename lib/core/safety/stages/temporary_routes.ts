/**
 * Without a route to subsets, every endpoint of a host gets traffic. A canary that arrives with the
 * host's first weighted route would therefore get too much. This file builds a temporary route and
 * subset (a pin) that confines traffic to the present endpoints (`pinnace-old-…`), or to the final
 * endpoints (`pinnace-new-…`).
 */
import { hasLabels } from "../../../base/model/in_service.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { Destination, VirtualService } from "../../../base/wire/istio.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import {
  type DefinedSubset,
  type LayoutRoute,
  type LayoutTarget,
  membersOf,
  type TrafficLayout,
} from "./layout.ts";

/** Whether a pin reproduces the traffic before the edit, or the traffic after it. */
export type PinSide = "old" | "new";

const prefixOf = (side: PinSide): string => `pinnace-${side}-`;

export function hasPin(targets: readonly LayoutTarget[], side: PinSide): boolean {
  return targets.some(({ name }) => name.startsWith(prefixOf(side)));
}

/**
 * Whether a pin borrows a subset's labels because of endpoints that stages could not label, such as
 * those of other sites, and those endpoints have gone.
 */
export function canImprove(target: LayoutTarget, layout: TrafficLayout): boolean {
  return hasPin([target], "old") && !Object.hasOwn(target.labels, target.name) &&
    canMark(membersOf(target, layout.endpoints), layout);
}

function canMark(members: readonly string[], { endpoints }: TrafficLayout): boolean {
  return members.every((id) => !endpoints.get(id)!.isFixed);
}

/**
 * Returns a layout that sends the same traffic to the same endpoints as `layout`, but through
 * temporary subsets in place of `targets`. The temporary subsets select no further endpoint of
 * `other`. Returns undefined if that is impossible.
 */
export function pin(
  layout: TrafficLayout,
  targets: readonly LayoutTarget[],
  side: PinSide,
  other: TrafficLayout,
): TrafficLayout | undefined {
  let pinned = layout;
  const known = [...layout.subsets, ...other.subsets];
  for (const target of new Map(targets.map((one) => [one.id, one])).values()) {
    const rule = target.subset?.rule ?? known.find(({ host }) => host === target.host)?.rule;
    const name = prefixOf(side) + contentHash([target.id]).slice(0, 8);
    const members = membersOf(target, layout.endpoints);
    const isMarkable = canMark(members, layout);
    const labels = isMarkable ? { [name]: "true" } : labelsOfAll(members, layout, other, known);
    if (rule === undefined || labels === undefined || members.length === 0) return undefined;
    const endpoints = new Map(pinned.endpoints);
    if (isMarkable) {
      for (const id of members) {
        const endpoint = endpoints.get(id)!;
        endpoints.set(id, { ...endpoint, labels: { ...endpoint.labels, ...labels } });
      }
    }
    const subset = { rule, host: target.host, spec: { ...target.subset?.spec, name, labels } };
    pinned = {
      ...pinned,
      routes: pinned.routes.map((route) => redirect(route, target, name)),
      subsets: [...pinned.subsets.filter(({ spec }) => spec.name !== name), subset],
      endpoints,
    };
  }
  return pinned;
}

/** Returns the labels of a subset that selects these endpoints, and no other in either layout. */
function labelsOfAll(
  members: readonly string[],
  layout: TrafficLayout,
  other: TrafficLayout,
  subsets: readonly DefinedSubset[],
): StringMap | undefined {
  const ids = new Set(members);
  const isExact = ({ spec: { labels } }: DefinedSubset): boolean =>
    members.every((id) => hasLabels(layout.endpoints.get(id)!, labels)) &&
    [...layout.endpoints, ...other.endpoints]
      .every(([id, endpoint]) => ids.has(id) || !hasLabels(endpoint, labels));
  return subsets.find(isExact)?.spec.labels;
}

function redirect(route: LayoutRoute, { host, name }: LayoutTarget, subset: string): LayoutRoute {
  let isChanged = false;
  const move = <One extends { readonly destination?: Destination }>(one: One): One => {
    const { destination } = one;
    if (destination?.host.toLowerCase() !== host || destination.subset !== name) return one;
    isChanged = true;
    return { ...one, destination: { ...destination, subset } };
  };
  const { http, tls, tcp } = route.spec;
  const spec: VirtualService = {
    ...route.spec,
    http: http.map((one) => ({ ...one, route: one.route.map(move) })),
    tls: tls.map((one) => ({ ...one, route: one.route.map(move) })),
    tcp: tcp.map((one) => ({ ...one, route: one.route.map(move) })),
  };
  return isChanged ? { ...route, spec, isImplicit: false } : route;
}
