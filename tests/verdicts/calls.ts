/**
 * Works out where a site's calls should go from its files alone, and where they go from the served
 * objects alone. It imports nothing of Pinnace.
 *
 * @module
 */
import type { Json } from "../comparison/memory_api.ts";
import type { IstioObject } from "../comparison/streams.ts";
import type { Pods, SiteName } from "./events.ts";
import { addressOf, type Declared, hostOf, nameOf, siteOfAddress, TARGET_PORT } from "./files.ts";

/** The fraction of the calls that each target gets: an `address:port`, `pods` or `nowhere`. */
type Shares = [target: string, share: number][];

/** The percentages of each `host:port`, as text that is equal if they are. */
export type Calls = ReadonlyMap<string, string>;

/** The ports of a Kubernetes Service, by number. */
export const POD_PORTS: Readonly<Record<number, string>> = { 80: "http", 81: "http-more" };

export const POD_LABELS = { version: "pod" };

/** The host that sites share. Each site's files only divide that site's part of its calls. */
const SHARED_HOST = hostOf("pos");

/** Ends the name under which callers can dial the machines of a service with `toCluster`. */
const MACHINES = "-pinnace-machines";

export function wantedCalls(services: readonly Declared[], site: SiteName, pods: Pods): Calls {
  const calls = new Map<string, string>();
  for (const service of services) {
    const { name, namespace, port, toCluster } = service;
    const hasPods = pods === "ready" && name === nameOf(site, "orders");
    calls.set(`${hostOf(name, namespace)}:${port}`, describe(wantedShares(service, hasPods)));
    if (toCluster === undefined) continue;
    calls.set(`${hostOf(name + MACHINES)}:${port}`, describe(wantedShares(service, false)));
  }
  return calls;
}

/** Returns where the calls through the application's gateway go. */
export function gatewayCalls(
  objects: readonly IstioObject[],
  site: SiteName,
  pods: Pods,
  port: number,
): string {
  return describe(meshOf(objects, site, pods).call(gatewayHostOf(site), port));
}

export function gatewayHostOf(site: SiteName): string {
  return `${site}.example.org`;
}

/** Returns the name of the service that a key of {@link Calls} belongs to. */
export function serviceOfCall(call: string): string {
  return call.split(".")[0]!.replace(MACHINES, "");
}

/** Without a ready pod, `toCluster` leaves all calls to the machines. */
function wantedShares(service: Declared, hasPods: boolean): Shares {
  const { endpoints, drained, blue, toCluster = 0 } = service;
  const among = (version: string): Shares =>
    divide(
      endpoints.filter((one) => one.startsWith(version) && !drained.includes(one))
        .map((one) => [`${addressOf(service, one)}:${TARGET_PORT}`, 1]),
    );
  if (blue !== undefined) return mix([[among("b"), blue], [among("g"), 100 - blue]]);
  return hasPods ? mix([[[["pods", 1]], toCluster], [among(""), 100 - toCluster]]) : among("");
}

/** Returns the calls to those hosts and ports for which a machine of the site is served. */
export function servedCalls(objects: readonly IstioObject[], site: SiteName, pods: Pods): Calls {
  const mesh = meshOf(objects, site, pods);
  const isOwn = ([target]: Shares[number]) => siteOfAddress(target) === site;
  const calls = new Map<string, string>();
  for (const { spec } of mesh.all("ServiceEntry")) {
    if (!mesh.endpointsOf(spec).some(({ address }) => siteOfAddress(address) === site)) continue;
    for (const host of spec.hosts) {
      for (const { number } of spec.ports) {
        const shares = mesh.call(host, number);
        const own = host === SHARED_HOST ? divide(shares.filter(isOwn)) : shares;
        calls.set(`${host}:${number}`, describe(own));
      }
    }
  }
  return calls;
}

function meshOf(objects: readonly IstioObject[], site: SiteName, pods: Pods): Mesh {
  return new Mesh(objects, new Map([[hostOf(nameOf(site, "orders")), pods]]));
}

/** Routes a proxy's HTTP request as istiod would have it do. */
class Mesh {
  constructor(
    readonly objects: readonly IstioObject[],
    /** The Kubernetes Services, by host. */
    readonly pods: ReadonlyMap<string, Pods>,
  ) {}

  all(kind: string): IstioObject[] {
    return this.objects.filter((one) => one.kind === kind);
  }

  endpointsOf({ endpoints = [], workloadSelector }: Json): Json[] {
    const selected = this.all("WorkloadEntry").map(({ spec }) => spec)
      .filter((one) => workloadSelector && hasLabels(one, workloadSelector.labels));
    return [...endpoints, ...selected];
  }

  call(host: string, port: number): Shares {
    const rule = this.all("VirtualService").filter(({ spec }) => spec.hosts.includes(host))
      .flatMap(({ spec }) => spec.http ?? [])
      .find(({ match }) => match?.some((one: Json) => (one.port ?? port) === port) ?? true);
    const routes: Json[] = rule?.route ?? [{ destination: { host } }];
    return mix(routes.map(({ destination: { host, subset, port: to }, weight = 0 }) => [
      this.#balance(host, to?.number ?? port, subset),
      routes.length === 1 ? 1 : weight,
    ]));
  }

  /** A Kubernetes Service hides an entry, except for the endpoints of a port with the same name. */
  #balance(host: string, port: number, subset: string | undefined): Shares {
    const labels = subset === undefined ? {} : this.all("DestinationRule")
      .flatMap(({ spec }) => spec.host === host ? spec.subsets ?? [] : [])
      .find(({ name }) => name === subset)?.labels;
    if (labels === undefined) return divide([]);
    const pods = this.pods.get(host) ?? "absent";
    const machines = this.all("ServiceEntry").flatMap(({ spec }): Shares => {
      const found = spec.hosts.includes(host) &&
        spec.ports.find((one: Json) => one.number === port);
      if (!found || (pods !== "absent" && found.name !== POD_PORTS[port])) return [];
      return this.endpointsOf(spec).filter((one) => hasLabels(one, labels)).map((one) => [
        `${one.address}:${one.ports?.[found.name] ?? found.targetPort ?? port}`,
        one.weight || 1,
      ]);
    });
    const hasPod = pods === "ready" && hasLabels({ labels: POD_LABELS }, labels);
    return divide(hasPod ? [...machines, ["pods", 1]] : machines);
  }
}

function hasLabels({ labels = {} }: Json, wanted: object): boolean {
  return Object.entries(wanted).every(([key, value]) => labels[key] === value);
}

/** Turns weights into fractions. */
function divide(weights: Shares): Shares {
  const total = weights.reduce((sum, [, weight]) => sum + weight, 0);
  return total === 0 ? [["nowhere", 1]] : weights.map(([to, weight]) => [to, weight / total]);
}

function mix(parts: [Shares, weight: number][]): Shares {
  return divide(parts.flatMap(([all, weight]) => all.map(([to, share]) => [to, share * weight])));
}

/** Rounds to half a percent, which hides the trickle to a pod beside the machines' high weights. */
function describe(shares: Shares): string {
  const totals = new Map<string, number>();
  for (const [to, share] of shares) totals.set(to, (totals.get(to) ?? 0) + share);
  return [...totals].map(([to, share]) => [to, Math.round(200 * share + 0.1) / 2] as const)
    .filter(([, percent]) => percent > 0).map(([to, percent]) => `${percent}% ${to}`).sort().join(
      ", ",
    );
}
