/**
 * Reads served objects as istiod does, by host.
 *
 * @module
 */
import type { Json } from "../comparison/memory_api.ts";
import type { IstioObject, ServedObject } from "../comparison/streams.ts";
import { idOf, shortHost } from "./objects.ts";

export interface Endpoint {
  readonly id: string;
  readonly address: string;
  /** The site that a shared host names for it, or else the owner of its object. */
  readonly site: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly locality: string;
  readonly weight: number;
}

export interface Host {
  readonly name: string;
  /** Empty if only rules name the host. */
  readonly entries: readonly ServedObject[];
  readonly endpoints: readonly Endpoint[];
  /** Its DestinationRules. */
  readonly rules: readonly ServedObject[];
  /** Its VirtualServices. */
  readonly routes: readonly ServedObject[];
}

export class Served {
  /** Without the hosts that only fill files. */
  readonly hosts: readonly Host[];

  constructor(readonly objects: readonly ServedObject[]) {
    const names = new Set(objects.flatMap(hostsOf).filter((name) => !name.endsWith(".own")));
    this.hosts = [...names].sort().map((name) => this.#read(name));
  }

  get policies(): ServedObject[] {
    return this.objects.filter(({ kind }) => kind === "AuthorizationPolicy");
  }

  host(name: string): Host {
    return this.hosts.find((one) => one.name === name) ?? this.#read(name);
  }

  find({ kind, name }: Omit<IstioObject, "spec">): ServedObject | undefined {
    return this.objects.find((one) => one.kind === kind && one.name === name);
  }

  #read(name: string): Host {
    const all = this.objects.filter((one) => hostsOf(one).includes(name));
    const entries = all.filter(({ kind }) => kind === "ServiceEntry");
    return {
      name,
      entries,
      endpoints: entries.flatMap((entry) => this.#endpointsOf(entry)),
      rules: all.filter(({ kind }) => kind === "DestinationRule"),
      routes: all.filter(({ kind }) => kind === "VirtualService"),
    };
  }

  #endpointsOf({ spec, owner }: ServedObject): Endpoint[] {
    const selector = spec.workloadSelector?.labels;
    const selected = this.objects
      .filter((one) => one.kind === "WorkloadEntry" && selector && matches(one.spec, selector))
      .map((one) => ({ ...one.spec, owner: one.owner }));
    return [...spec.endpoints ?? [], ...selected].map((one) => ({
      id: idOf(one.address, one.ports?.http),
      address: one.address,
      site: one.labels?.["pinnace-source"] ?? one.owner ?? owner,
      labels: one.labels ?? {},
      locality: one.locality ?? "",
      weight: one.weight ?? 1,
    }));
  }
}

export function hostsOf({ spec }: IstioObject): string[] {
  return (spec.hosts ?? (spec.host ? [spec.host] : [])).map(shortHost);
}

export function matches(
  { labels = {} }: { readonly labels?: Endpoint["labels"] },
  selector: Endpoint["labels"],
): boolean {
  return Object.entries(selector).every(([key, value]) => labels[key] === value);
}

/** Returns the subsets that get traffic. A lone destination needs no weight. */
export function routedSubsets({ spec }: IstioObject): string[] {
  return spec.http.flatMap(({ route }: Json) =>
    route.filter(({ weight }: Json) => weight > 0 || route.length === 1)
      .flatMap(({ destination }: Json) => destination.subset ?? [])
  );
}

/** Returns the labels of each definition of a subset. */
export function definitionsOf({ rules }: Host, subset: string): Endpoint["labels"][] {
  return rules.flatMap(({ spec }) => spec.subsets ?? [])
    .filter(({ name }) => name === subset)
    .map(({ labels = {} }) => labels);
}

export function describeHost({ name, entries, endpoints, rules, routes }: Host): string {
  const title = ({ name, owner }: ServedObject) => `${name} of ${owner}`;
  const subsetsOf = ({ spec }: ServedObject) => spec.subsets?.map(({ name }: Json) => name) ?? [];
  const parts = [
    ...entries.map((one) => `entry ${title(one)} on ${one.spec.ports[0].number}`),
    `endpoints ${endpoints.map(({ id, labels }) => `${id}=${labels.version ?? ""}`).join(" ")}`,
    ...rules.map((one) => `rule ${title(one)} with [${subsetsOf(one)}]`),
    ...routes.map((one) => `route ${title(one)} to [${routedSubsets(one)}]`),
  ];
  return `${name}: ${parts.join("; ")}`;
}
