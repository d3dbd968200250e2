/** Moves endpoints between versions of a service whose ports may differ. */
import type { Resource } from "../../base/model/resource.ts";
import { type DecodedEntry, decodeEntry } from "../../base/wire/decode_entry.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { serviceEntryCodec } from "../../base/wire/messages.ts";
import { encodeResource } from "../../base/wire/encode_resource.ts";

interface Port {
  readonly name: string;
  readonly number: number;
  readonly targetPort?: number;
}

export interface EndpointFields {
  readonly address?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly ports?: Readonly<Record<string, number>>;
}

/** The fields of a ServiceEntry that are alike in a decoded message and in Istio's JSON. */
export interface EntryFields<Endpoint extends EndpointFields = EndpointFields> {
  readonly hosts?: readonly string[];
  readonly ports?: readonly Port[];
  readonly resolution?: unknown;
  readonly workloadSelector?: unknown;
  readonly endpoints?: readonly Endpoint[];
}

/** Returns a registry's entry `own` with the instances of `live`, whose hosts or ports differ. */
export function withInstancesOf(live: Resource, own: Resource): Resource {
  const from = decodeEntry(live)?.entry;
  const to = decodeEntry(own);
  if (from === undefined || to === undefined) return own;
  const endpoints = from.endpoints
    .flatMap((one) => onPorts(one, from.ports, to.entry.ports, true) ?? []);
  return editEntry(own, to, { resolution: from.resolution, endpoints });
}

export function editEntry(
  resource: Resource,
  { entry, labels, annotations, createTime }: DecodedEntry,
  fields: Partial<DecodedEntry["entry"]>,
): Resource {
  const [namespace, name] = resource.name.split("/") as [string, string];
  const body = serviceEntryCodec.pack({ ...entry, ...fields });
  return encodeResource({ namespace, name, labels, annotations }, body, createTime);
}

/** Envoy adds the weights of a cluster's endpoints in a `uint32`. */
export const MAX_TOTAL_WEIGHT: number = 2 ** 32 - 1;

export function totalWeightOf(endpoints: readonly { readonly weight?: number }[]): number {
  return endpoints.reduce((sum, { weight }) => sum + (weight || 1), 0);
}

export function exceedsTotalWeight(endpoints: readonly { readonly weight?: number }[]): boolean {
  return totalWeightOf(endpoints) > MAX_TOTAL_WEIGHT;
}

export function targetOf({ targetPort, number }: Port): number {
  return targetPort || number;
}

/**
 * Expresses an endpoint's ports in the port names of another version of its service. A port without
 * a namesake or an equal number corresponds to the port at its position. An endpoint in a file that
 * has no port of its own follows the service's, whose change is configuration.
 */
export function onPorts<Endpoint extends EndpointFields>(
  endpoint: Endpoint,
  from: readonly Port[],
  to: readonly Port[],
  isInstance: boolean,
): Endpoint | undefined {
  const own = endpoint.ports ?? {};
  const servesAll = Object.keys(own).length === 0;
  if (servesAll && (!isInstance || canonicalJson(from) === canonicalJson(to))) return endpoint;
  const ports = to.flatMap((kept, index) => {
    const { name, number } = kept;
    const port = from.find((one) => one.name === name) ??
      from.find((one) => one.number === number) ??
      (from.length === to.length ? from[index] : undefined);
    if (port === undefined) return [];
    if (!isInstance && own[port.name] === targetOf(port)) return [[name, targetOf(kept)]];
    if (Object.hasOwn(own, port.name)) return [[name, own[port.name]!]];
    return servesAll ? [[name, targetOf(port)]] : [];
  });
  return ports.length === 0 ? undefined : { ...endpoint, ports: Object.fromEntries(ports) };
}
