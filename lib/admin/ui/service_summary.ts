/** Reads the displayed fields and the origin of a service from a snapshot. */
import { renderResource } from "../../convert/render.ts";
import type { Resource } from "../../model/resource.ts";
import type { ServiceRecord } from "../../model/service.ts";
import { type Snapshot, sourceOf } from "../../snapshot/snapshot.ts";
import { href, link, type Markup } from "./markup.ts";

type Labels = Readonly<Record<string, string>>;

/** The fields of a WorkloadEntry, in Istio's JSON. */
export interface EndpointSpec {
  readonly address?: string;
  readonly ports?: Readonly<Record<string, number>>;
  readonly labels?: Labels;
  readonly locality?: string;
  readonly weight?: number;
}

/** The fields of a ServiceEntry, in Istio's JSON. */
export interface ServiceSpec {
  readonly hosts?: readonly string[];
  readonly addresses?: readonly string[];
  readonly ports?: readonly { number?: number; protocol?: string; targetPort?: number }[];
  readonly location?: string;
  readonly resolution?: string;
  readonly endpoints?: readonly EndpointSpec[];
  readonly workloadSelector?: { readonly labels?: Labels };
  readonly exportTo?: readonly string[];
}

/** Returns undefined for an object that cannot be decoded, such as one from a newer release. */
export function specOf<Spec = ServiceSpec>(resource: Resource): Spec | undefined {
  try {
    return renderResource(resource).spec as Spec;
  } catch {
    return undefined;
  }
}

export function portsOf({ ports = [] }: ServiceSpec): string[] {
  return ports.map(({ number, targetPort, protocol }) =>
    `${number}${targetPort ? `:${targetPort}` : ""}${protocol ? `/${protocol}` : ""}`
  );
}

export function serviceLink(name: string): Markup {
  return link(href("service", { name }), name);
}

/** Parses a service or manifest record, which the store has verified. */
export function parseRecord(
  { bytes }: Resource,
): Pick<ServiceRecord, "file"> & Partial<ServiceRecord> {
  return JSON.parse(new TextDecoder().decode(bytes));
}

/** Caches a string for as long as its resource is in a snapshot. */
function cached(compute: (resource: Resource) => string): (resource: Resource) => string {
  const known = new WeakMap<Resource, string>();
  return (resource) => {
    if (!known.has(resource)) known.set(resource, compute(resource));
    return known.get(resource)!;
  };
}

const fileOf = cached((record) => parseRecord(record).file);

/** Returns the name of the source that supplies a service, or else the file that defines it. */
export function originOf({ origins, services, manifests }: Snapshot, name: string): string {
  const record = services.get(name) ?? manifests?.get(`ServiceEntry ${name}`);
  return sourceOf(origins, "ServiceEntry", name) ?? (record ? fileOf(record) : "unknown");
}

/** Returns the text that a search looks at, apart from the origin. */
export const searchText: (resource: Resource) => string = cached((resource) => {
  const spec = specOf(resource) ?? {};
  const { hosts = [], addresses = [], endpoints = [] } = spec;
  const words = [
    resource.name,
    hosts,
    addresses,
    portsOf(spec),
    endpoints.map((one) => one.address),
  ];
  return words.flat().join(" ");
});
