/** The site and the state of each endpoint of a service, for its page, its row and the search. */
import type { Description } from "../../../base/model/description.ts";
import { type FleetSite, ownerOfSite } from "../../../base/model/fleet.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { parseRecord } from "../../../base/model/service_record.ts";
import { SOURCE_LABEL } from "../../../base/model/shared_hosts.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { drainedEndpoints } from "../../../core/convert/drain.ts";
import { sourceLabel } from "../../../core/convert/source_label.ts";
import { entriesOf } from "../../../core/rollout/overlay.ts";
import { isPrimaryEntry } from "../../../core/safety/switch_weights.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { servicesOf } from "../../../core/snapshot/services.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";
import { reportedKeysOf } from "../../../sites/fleet/reported_keys.ts";
import type { EndpointHealth } from "../checks_schema.ts";
import { hasDrain } from "../drained.ts";
import type { PageInput } from "../page_input.ts";
import { type EndpointSpec, type ServiceSpec, specOf } from "../service_spec.ts";
import { tunnelledBackend } from "./backends.ts";

export interface ShownEndpoint extends EndpointSpec {
  /** Set if a tunnel leads to it: `192.0.2.1:8080 at fra`. */
  readonly backend?: string | undefined;
  readonly site?: FleetSite | undefined;
  /** Absent for an ordinary endpoint that gets traffic. */
  readonly state?: "primary" | "standby" | "drained" | "withdrawn" | "waiting" | undefined;
}

/** A search reads every service, so it keeps only the fields that are needed for that. */
const addressesIn = cachedByIdentity((entry: Resource): readonly EndpointSpec[] =>
  (specOf(entry)?.endpoints ?? []).map(({ address = "", ports, labels }) => ({
    address,
    ...(ports && { ports }),
    ...(labels?.[SOURCE_LABEL] && { labels: { [SOURCE_LABEL]: labels[SOURCE_LABEL] } }),
  }))
);

/** A tunnelled entry is another resource, with other endpoints, once its ports change. */
const backends = new WeakMap<EndpointSpec, string | undefined>();

/** Describes one moment. Create another for each request. */
export class EndpointSurvey {
  readonly #snapshot: Snapshot;
  readonly #input: PageInput;
  readonly #byOwner: ReadonlyMap<string | undefined, FleetSite>;
  readonly #byLabel: ReadonlyMap<string | undefined, FleetSite>;

  constructor(snapshot: Snapshot, input: PageInput) {
    this.#snapshot = snapshot;
    this.#input = input;
    // Of the members of an HA site, a connected one counts.
    const sites = input.fleet?.sites.toSorted((a, b) => +a.isConnected - +b.isConnected) ?? [];
    this.#byOwner = new Map(sites.map((site) => [ownerOfSite(site), site]));
    this.#byLabel = new Map(sites.map((site) => [sourceLabel(ownerOfSite(site)), site]));
  }

  /** Includes those that the entry lacks because they get no traffic. */
  of(entry: Resource): ShownEndpoint[] {
    return this.#describe(entry, (machines) => specOf<ServiceSpec>(machines)?.endpoints ?? []);
  }

  /** Like {@link of}, with only the address, site and state of each. */
  briefly(entry: Resource): ShownEndpoint[] {
    return this.#describe(entry, addressesIn);
  }

  /** Returns the site that has sent an object. */
  siteOf(kind: string, name: string): FleetSite | undefined {
    return this.#byOwner.get(sourceOf(this.#snapshot.origins, kind, name));
  }

  #describe(
    entry: Resource,
    read: (machines: Resource) => readonly EndpointSpec[],
  ): ShownEndpoint[] {
    const { name } = entry;
    const machines = servicesOf(entriesOf(this.#snapshot)).machinesOf(entry);
    const source = sourceOf(this.#snapshot.origins, SERVICE_ENTRY, name);
    const owner = this.#byOwner.get(source);
    const checks = Map.groupBy(this.#input.sources.checks?.(name) ?? [], (one) => one.address);
    const isPrimary = source !== undefined && isPrimaryEntry(entry);
    const served = read(machines).map((one): ShownEndpoint => {
      const label = one.labels?.[SOURCE_LABEL];
      const site = label === undefined ? owner : this.#byLabel.get(label);
      const part = site?.sharedHosts?.entries.find((host) => host.entry === name);
      const state = part?.state === "withdrawn"
        ? "withdrawn"
        : stateOf(checks.get(one.address ?? "")) ?? (isPrimary ? "primary" : undefined);
      const backend = this.#input.fleet &&
        backends.getOrInsertComputed(one, () => tunnelledBackend(machines, one, this.#input));
      return { ...one, backend, site, state };
    });
    const sites = new Set([owner, ...served.map(({ site }) => site)].filter((one) => !!one));
    return [
      ...served,
      ...this.#ownDrained(name, checks),
      ...[...sites].flatMap((site) => unsentBy(site, name, served)),
    ];
  }

  /** `drain` is ignored while too few other endpoints are healthy. */
  #ownDrained(name: string, checks: ReadonlyMap<string, EndpointHealth[]>): ShownEndpoint[] {
    const record = this.#snapshot.services.get(name);
    if (record === undefined || !hasDrain(record)) return [];
    return Array.from(drainedEndpoints(parseRecord(record).service), (one) => ({
      ...one,
      state: checks.has(one.address) ? stateOf(checks.get(one.address)) : "drained",
    }));
  }
}

/** Returns a text such as `192.0.2.1 at fra (drained)`. A tunnel's backend always has its site. */
export function endpointText(
  { address, backend, site, state }: ShownEndpoint,
  showsSite: boolean,
): string {
  const place = backend ?? (showsSite && site ? `${address} at ${site.name}` : address);
  return state === undefined ? `${place}` : `${place} (${state})`;
}

/** Takes the checks of one address, which several endpoints may have. */
function stateOf(checks: readonly EndpointHealth[] = []): ShownEndpoint["state"] {
  if (checks.length === 0) return undefined;
  if (checks.every(({ drained }) => drained)) return "drained";
  if (checks.every(({ waiting }) => waiting)) return "waiting";
  const role = checks.find((one) => one.role === "primary")?.role ?? checks[0]!.role;
  return role ?? (checks.every(({ withdrawn }) => withdrawn) ? "withdrawn" : undefined);
}

/** Returns the endpoints that a site names in its report, and does not send. */
function unsentBy(
  site: FleetSite,
  entry: string,
  served: readonly ShownEndpoint[],
): ShownEndpoint[] {
  const name = site.ownNames?.[entry] ?? entry;
  const reported = site.report?.keys;
  const { drain = {}, endpoints = {} }: Description = reportedKeysOf(reported, name) ?? {};
  const states = new Map<string, ShownEndpoint["state"]>([
    ...(reported?.unhealthy?.[name] ?? []).map((one) => [one, "withdrawn"] as const),
    ...Object.keys(endpoints).map((one) => [one, "standby"] as const),
    ...Object.keys(drain).map((one) => [one, "drained"] as const),
  ]);
  if (states.size === 0) return [];
  const sent = new Set(served.filter((one) => one.site === site).flatMap(namesOf));
  return [...states].filter(([address]) => !sent.has(address))
    .map(([address, state]) => ({ address, site, state }));
}

/** Returns the forms in which a site may name an endpoint that it sends. */
function namesOf({ address = "", ports = {}, backend }: ShownEndpoint): string[] {
  const targets = backend === undefined
    ? Object.values(ports).map((port) => formatHostPort(address, port))
    : backend.split(/,? /);
  return [address, ...targets, ...targets.map((one) => one.replace(/^\[?(.*?)\]?:\d+$/, "$1"))];
}
