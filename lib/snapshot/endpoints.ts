/** Gives the newest endpoints of a service to an older version of its configuration. */
import type { Resource } from "../model/resource.ts";
import { type DecodedEntry, decodeEntry } from "../wire/decode_entry.ts";
import { canonicalJson } from "../base/canonical_json.ts";
import { isOfRegistry, isOutOfService } from "./instances.ts";
import { withDeliveredLabels } from "./kept_labels.ts";
import { hasAnyLabel, missingLabels } from "./kept_subsets.ts";
import { serviceEntryCodec } from "../wire/messages.ts";
import { encodeResource } from "../wire/encode_resource.ts";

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

export interface FitOptions {
  /** Whether the newest version comes from a registry, whose instances have their own ports. */
  readonly isOfRegistry: boolean;
  /** Whether the service may be left without endpoints. */
  readonly mayEmpty: boolean;
  /** No endpoint is added beyond this number. Default: no limit. */
  readonly limit?: number;
  /** Delivered endpoints stay if one of these labels would otherwise have none. */
  readonly keptLabels?: readonly string[] | undefined;
}

export interface FittedEndpoints<Endpoint> {
  /** The lists to try, best first. Later ones leave out endpoints that may be refused. */
  readonly choices: readonly (readonly Endpoint[])[];
  /** The delivered endpoints that the newest version still has, or that stay for their labels. */
  readonly kept: readonly Endpoint[];
  /** Whether some stay only for their labels. */
  readonly hasRetained: boolean;
}

/** The new endpoints that are tried singly after they were refused together. */
const MAX_SINGLE_TRIES = 8;

export function fitEndpoints<Endpoint extends EndpointFields>(
  delivered: EntryFields<Endpoint>,
  newest: EntryFields<Endpoint>,
  { isOfRegistry, mayEmpty, limit = Infinity, keptLabels = [] }: FitOptions,
): FittedEndpoints<Endpoint> {
  const { endpoints: current = [], ports = [] } = delivered;
  const fitting = (newest.endpoints ?? [])
    .flatMap((one) => onPorts(one, newest.ports ?? [], ports, isOfRegistry) ?? []);
  const placeOf = (one: Endpoint) =>
    `${one.address} ${ports.map((port) => one.ports?.[port.name] ?? targetOf(port))}`;
  const listed = isOfRegistry ? fitting : withDeliveredLabels(fitting, current, placeOf);
  const wanted = new Set(listed.map(placeOf));
  const takesEndpoints = current.length > 0 || isOfRegistry || mayRefill(delivered, newest);
  const canAdd = delivered.resolution === newest.resolution && takesEndpoints;
  const staying = canAdd ? listed : current.filter((one) => wanted.has(placeOf(one)));
  // A registry's lost instances are gone, and a list that would be empty is not written at all.
  const missing = isOfRegistry || staying.length === 0 ? [] : missingLabels(keptLabels, staying);
  const kept = current.filter((one) => wanted.has(placeOf(one)) || hasAnyLabel(one, missing));
  const retained = kept.filter((one) => !wanted.has(placeOf(one)));
  const hasRetained = retained.length > 0;
  const all = [...listed, ...retained];

  // Without an endpoint in common, these may be backends that lack the delivered ports.
  const hasSamePorts = isOfRegistry ||
    ports.every((port) => newest.ports?.some((other) => targetOf(other) === targetOf(port)));
  if (kept.length === retained.length && !hasSamePorts) return { choices: [], kept, hasRetained };

  const known = new Set(kept.map(placeOf));
  const added = all.filter((one) => !known.has(placeOf(one)));
  const room = Math.max(0, limit - (all.length - added.length));
  const excess = new Set(added.slice(room));
  const most = all.filter((one) => !excess.has(one));
  const singles = added.slice(0, Math.min(room, MAX_SINGLE_TRIES));
  const choices = canAdd ? [most, kept, ...singles.map((one) => [...kept, one])] : [kept];
  return { choices: choices.filter((list) => mayEmpty || list.length > 0), kept, hasRetained };
}

/**
 * Whether an entry without endpoints may get some. With a selector or another resolution, it has its
 * backends elsewhere. After a change of hosts, the endpoints may be those of another service.
 */
function mayRefill(delivered: EntryFields, newest: EntryFields): boolean {
  const { resolution, workloadSelector, hosts = [] } = delivered;
  if (resolution !== "STATIC" || workloadSelector) return false;
  return hosts.every((host) => newest.hosts?.includes(host));
}

export interface UpdatedEntry {
  readonly resource: Resource;
  /** Whether it still has endpoints that the newest version lacks. */
  readonly isStale: boolean;
}

/** `add: false` only withdraws endpoints, and `empty: false` never withdraws the last. */
export function withNewestEndpoints(
  delivered: Resource,
  newest: Resource,
  may: { readonly add: boolean; readonly empty: boolean },
  keptLabels: readonly string[],
): UpdatedEntry {
  const to = decodeEntry(delivered);
  const from = decodeEntry(newest);
  if (to === undefined || from === undefined) return { resource: delivered, isStale: true };
  const options = { ...fitOptionsOf(newest, may.empty), keptLabels };
  const { choices, kept, hasRetained } = fitEndpoints(to.entry, from.entry, options);
  const endpoints = choices.find((list) => may.add || list === kept);
  if (endpoints === undefined) {
    return { resource: delivered, isStale: hasRetained || kept.length < to.entry.endpoints.length };
  }
  const isSame = canonicalJson(endpoints) === canonicalJson(to.entry.endpoints);
  const resource = isSame ? delivered : editEntry(delivered, to, { endpoints });
  return { resource, isStale: hasRetained };
}

/** Only a registry can empty a blocked service. In a file, that may be part of the mistake. */
export function fitOptionsOf(
  newest: Resource,
  mayEmpty: boolean,
): FitOptions {
  return {
    isOfRegistry: isOfRegistry(newest),
    mayEmpty: isOutOfService(newest) || (mayEmpty && isOfRegistry(newest)),
  };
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

/** The last result for each entry. Other caches rely on its identity. */
const reduced = new WeakMap<Resource, { readonly input: string; readonly resource: Resource }>();

/** Returns a decodable entry without its endpoints at these addresses. */
export function withoutAddresses(
  entry: Resource,
  addresses: ReadonlySet<string> | undefined,
): Resource {
  if (addresses === undefined) return entry;
  const input = JSON.stringify([...addresses]);
  const known = reduced.get(entry);
  if (known?.input === input) return known.resource;
  const decoded = decodeEntry(entry)!;
  const endpoints = decoded.entry.endpoints.filter(({ address }) => !addresses.has(address));
  // The name of a refused object may not survive encoding.
  const resource = { ...editEntry(entry, decoded, { endpoints }), name: entry.name };
  reduced.set(entry, { input, resource });
  return resource;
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

function targetOf({ targetPort, number }: Port): number {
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
