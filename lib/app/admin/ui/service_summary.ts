/** The link, the origin and the searchable text of a service. */
import type { Resource } from "../../../base/model/resource.ts";
import { parseRecord } from "../../../base/model/service_record.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";
import { type EndpointSpec, portsOf, type ServiceSpec, specOf } from "../service_spec.ts";
import { href, link, type Markup } from "./markup.ts";

export function serviceLink(name: string): Markup {
  return link(href("service", { name }), name);
}

/** The record of a manifest has its file in the same field. */
const fileOf = cachedByIdentity((record: Resource): string => parseRecord(record).file);

/** Returns the name of the source that supplies a service, or else the file that defines it. */
export function originOf({ origins, services, manifests }: Snapshot, name: string): string {
  const record = services.get(name) ?? manifests?.get(`ServiceEntry ${name}`);
  return sourceOf(origins, "ServiceEntry", name) ?? (record ? fileOf(record) : "unknown");
}

function endpointWords(endpoint: EndpointSpec, { ports = [] }: ServiceSpec): string[] {
  const { address = "", locality = "", ports: own = {} } = endpoint;
  const targets = ports.map(({ name = "", number = 0, targetPort }) =>
    formatHostPort(address, own[name] ?? (targetPort || number))
  );
  return [address, ...targets, locality];
}

/** Returns the text that a search looks at, apart from the origin. */
export const searchText: (resource: Resource) => string = cachedByIdentity((resource: Resource) => {
  const spec = specOf(resource) ?? {};
  const { hosts = [], addresses = [], endpoints = [] } = spec;
  const words = [
    resource.name,
    hosts,
    addresses,
    portsOf(spec),
    endpoints.flatMap((one) => endpointWords(one, spec)),
    [spec.workloadSelector, ...endpoints].flatMap((one) => Object.entries(one?.labels ?? {}))
      .map(([key, value]) => `${key}=${value}`),
  ];
  return words.flat().join(" ");
});
