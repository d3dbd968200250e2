/**
 * While the edit of a ServiceEntry is blocked, its previous version stays served, but its backends
 * still come and go. This file updates the endpoints of the served version: it adds the new
 * endpoints that fit the served ports and are allowed, and retains a removed endpoint only if a
 * route or the service still needs it.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { type DecodedEntry, decodeEntry } from "../../../base/wire/decode_entry.ts";
import type {
  ServiceEntry,
  StringMap,
  WorkloadEntry as Endpoint,
} from "../../../base/wire/messages.ts";
import { editEntry, exceedsTotalWeight, targetOf } from "../../snapshot/endpoints.ts";
import { isOfRegistry, isOutOfService } from "../../snapshot/instances.ts";
import type { EndpointLimits } from "./destination.ts";
import { withDeliveredLabels } from "./kept_labels.ts";
import { ListedEndpoints } from "./listed_endpoints.ts";

export interface KeepOptions {
  /** Called only if the endpoints would change. */
  readonly limits?: (() => EndpointLimits) | undefined;
  /** The labels of the subsets that must keep an endpoint. A registry's instances ignore them. */
  readonly needed?: readonly StringMap[];
  /** Whether a registry may withdraw the last instance. */
  readonly mayEmpty?: boolean;
}

/** Bounds the lists that are judged, or written and refused, to find the endpoints that pass. */
const MAX_TRIES = 16;

/** By newest version, the last input that left the served entry unchanged. */
const settled = new WeakMap<Resource, string>();

/** Returns `served` itself if its endpoints stay as they are. */
export function keepEndpoints(served: Resource, newest: Resource, options: KeepOptions): Resource {
  const { needed, mayEmpty } = options;
  const input = JSON.stringify([served.name, served.version, needed, mayEmpty]);
  if (settled.get(newest) === input) return served;

  const to = decodeEntry(served);
  const from = decodeEntry(newest);
  if (to === undefined || from === undefined) return served;
  const fit = new Fit({ resource: served, ...to }, { resource: newest, ...from }, options);
  const kept = fit.result();
  if (!fit.hasReadLimits) settled.set(newest, input);
  return kept;
}

interface Version extends DecodedEntry {
  readonly resource: Resource;
}

class Fit {
  readonly #served: Version;
  readonly #options: KeepOptions;
  readonly #needed: readonly StringMap[];
  readonly #mayEmpty: boolean;
  readonly #listed: ListedEndpoints;
  /** The endpoints that the entry would have without limits. Undefined if none fits it. */
  readonly #offered: readonly Endpoint[] | undefined;
  #limits: EndpointLimits | undefined;
  #isWriteRefused = false;

  constructor(served: Version, newest: Version, options: KeepOptions) {
    const isInstance = isOfRegistry(newest.resource);
    this.#served = served;
    this.#options = options;
    this.#needed = isInstance ? [] : options.needed ?? [];
    // In a file, an empty list may be part of the mistake.
    this.#mayEmpty = isOutOfService(newest.resource) || (isInstance && options.mayEmpty === true);
    this.#listed = new ListedEndpoints(served.entry, newest.entry, isInstance);
    this.#offered = this.#offer(newest.entry, isInstance);
  }

  get hasReadLimits(): boolean {
    return this.#limits !== undefined;
  }

  /** A retained endpoint can displace a new one that another subset needs, so the search repeats. */
  result(): Resource {
    const retained = new Set<Endpoint>();
    while (true) {
      const { endpoints, resource } = this.#admit(retained);
      const further = missingFrom(endpoints, this.#needed)
        .flatMap((labels) => this.#toRetain(labels, retained));
      if (further.length === 0) return resource;
      for (const endpoint of further) retained.add(endpoint);
    }
  }

  /** An endpoint that only changes its labels can serve a subset, so the removed ones need not stay. */
  #toRetain(labels: StringMap, retained: ReadonlySet<Endpoint>): Endpoint[] {
    const members = this.#served.entry.endpoints
      .filter((one) => !retained.has(one) && hasLabels(one, labels));
    const listed = members.filter((one) => this.#listed.has(one));
    return listed.length > 0 ? listed : members;
  }

  #offer(newest: ServiceEntry, isInstance: boolean): readonly Endpoint[] | undefined {
    const { entry } = this.#served;
    const staying = entry.endpoints.filter((one) => this.#listed.has(one));
    // Without an endpoint in common, these may be backends that lack the served ports.
    if (staying.length === 0 && !isInstance && !hasTargetsOf(entry, newest)) return undefined;
    if (entry.workloadSelector || entry.resolution !== newest.resolution) return staying;
    if (isInstance) return this.#listed.endpoints;
    if (entry.endpoints.length === 0 && !mayRefill(entry, newest)) return undefined;
    const { endpoints, placeOf } = this.#listed;
    const labelled = withDeliveredLabels(endpoints, entry.endpoints, placeOf);
    return withNeededLabels(labelled, endpoints, this.#needed);
  }

  /** Returns the best list that the limits allow. It has the `retained` endpoints as they are served. */
  #admit(retained: ReadonlySet<Endpoint>): Trial {
    const { entry: { endpoints: served }, resource } = this.#served;
    const unchanged = { endpoints: served, resource };
    if (this.#offered === undefined) return unchanged;
    const retainedPlaces = new Set(retained.values().map(this.#listed.placeOf));
    const offered = this.#offered.filter((one) => !retainedPlaces.has(this.#listed.placeOf(one)));
    const all = [...offered, ...retained];
    const known = new Set(served.map((one) => canonicalJson(one)));
    const gains = new Set(offered.filter((one) => !known.has(canonicalJson(one))));
    if (gains.size === 0 && all.length === served.length) return unchanged;

    const base = served.filter((one) => retained.has(one) || this.#listed.has(one));
    const previous = new Map(base.map((one) => [this.#listed.placeOf(one), one]));
    const withGains = (some: readonly Endpoint[]): Endpoint[] => {
      const refused = gains.difference(new Set(some));
      const versions = all.map((one) =>
        refused.has(one) ? previous.get(this.#listed.placeOf(one)) : one
      );
      return [...new Set(versions)].filter((one) => one !== undefined);
    };
    const withdrawal = (): Trial | undefined => this.#try(withGains([]), false);
    const allowed = this.#allowed([...gains], base);
    const whole = allowed.length > 0 ? this.#try(withGains(allowed), true) : undefined;
    // Each part that a cluster refuses takes a request, for which a withdrawal must not wait.
    const urgent = whole === undefined && this.#isWriteRefused ? withdrawal() : undefined;
    return whole ?? urgent ?? searchParts(allowed, (some) => this.#try(withGains(some), true)) ??
      withdrawal() ?? unchanged;
  }

  /** Leaves out the new endpoints that are refused by themselves, or that have no room. */
  #allowed(gains: readonly Endpoint[], base: readonly Endpoint[]): Endpoint[] {
    const { mayAdd = () => true, maxEndpoints = Infinity } = this.#readLimits();
    const isSingle = this.#served.entry.resolution === "DNS_ROUND_ROBIN";
    const places = new Set(base.map(this.#listed.placeOf));
    const { changed = [], added = [] } = Object.groupBy(
      gains,
      (one) => places.has(this.#listed.placeOf(one)) ? "changed" : "added",
    );
    const room = Math.max(0, (isSingle ? 1 : maxEndpoints) - base.length);
    return [...changed, ...added.filter(mayAdd).slice(0, room)];
  }

  /** Returns undefined if the entry may not be served with these endpoints. */
  #try(endpoints: readonly Endpoint[], hasGains: boolean): Trial | undefined {
    const served = this.#served;
    if (endpoints.length === 0 && !this.#mayEmpty) return undefined;
    if (!hasGains && endpoints.length === served.entry.endpoints.length) return undefined;
    if (hasGains && exceedsTotalWeight(endpoints)) return undefined;
    const { mayGain, mayWrite } = this.#readLimits();
    const resource = editEntry(served.resource, served, { endpoints });
    if (hasGains && mayGain?.(resource) === false) return undefined;
    if (mayWrite?.(resource) !== false) return { endpoints, resource };
    this.#isWriteRefused = true;
    return undefined;
  }

  #readLimits(): EndpointLimits {
    return this.#limits ??= this.#options.limits?.() ?? {};
  }
}

interface Trial {
  readonly endpoints: readonly Endpoint[];
  readonly resource: Resource;
}

/** Tries the halves of a list that has failed, and so on. Returns the last trial that passed. */
function searchParts(
  items: readonly Endpoint[],
  attempt: (some: readonly Endpoint[]) => Trial | undefined,
): Trial | undefined {
  let accepted: readonly Endpoint[] = [];
  let best: Trial | undefined;
  const parts = halvesOf(items);
  for (let tries = 0; tries < MAX_TRIES && parts.length > 0; tries++) {
    const part = parts.shift()!;
    const trial = attempt([...accepted, ...part]);
    if (trial !== undefined) {
      accepted = [...accepted, ...part];
      best = trial;
    } else parts.push(...halvesOf(part));
  }
  return best;
}

function halvesOf(items: readonly Endpoint[]): (readonly Endpoint[])[] {
  const half = Math.ceil(items.length / 2);
  return items.length < 2 ? [] : [items.slice(0, half), items.slice(half)];
}

/** Gives endpoints their newest labels where a subset needs that, and no other loses its last. */
function withNeededLabels(
  endpoints: readonly Endpoint[],
  newest: readonly Endpoint[],
  needed: readonly StringMap[],
): readonly Endpoint[] {
  let result = endpoints;
  for (const labels of missingFrom(endpoints, needed)) {
    const missing = missingFrom(result, needed);
    const relabelled = result.map((one, at) => hasLabels(newest[at]!, labels) ? newest[at]! : one);
    if (missingFrom(relabelled, needed).every((one) => missing.includes(one))) result = relabelled;
  }
  return result;
}

function missingFrom(endpoints: readonly Endpoint[], needed: readonly StringMap[]): StringMap[] {
  return needed.filter((labels) => !endpoints.some((one) => hasLabels(one, labels)));
}

function hasTargetsOf(served: ServiceEntry, newest: ServiceEntry): boolean {
  const targets = new Set(newest.ports.map(targetOf));
  return served.ports.every((port) => targets.has(targetOf(port)));
}

/**
 * Whether an entry without endpoints may get some. With another resolution, it has its backends
 * elsewhere. After a change of hosts, the endpoints may be those of another service.
 */
function mayRefill({ resolution, hosts }: ServiceEntry, newest: ServiceEntry): boolean {
  return resolution === "STATIC" && hosts.every((host) => newest.hosts.includes(host));
}
