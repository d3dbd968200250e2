/**
 * Validates the address, port and weight of a registry's instances, and converts them to the
 * endpoints of a ServiceEntry, with labels and a locality from their metadata.
 */
import { formatHostPort } from "../../../base/util/host_port.ts";
import {
  isDomain,
  isLabelValue,
  isQualifiedName,
  quote,
} from "../../../core/convert/rules/names.ts";
import { endsInNumber, isIpv4 } from "../../../base/model/address_syntax.ts";
import type { SourceService } from "../../plugin/source_service.ts";
import type { RegistryInstance } from "./feed.ts";
import { PROTOCOLS, type RegistryKeys } from "./keys.ts";

export type SourceEndpoint = NonNullable<SourceService["endpoints"]>[number];

/** One port of an instance, with a canonical address and a valid number. */
export interface Instance extends RegistryInstance {
  /** Set if this is one of the instance's `morePorts`. */
  readonly portName?: string;
}

export type PortKeys = Pick<RegistryKeys, "port" | "protocol" | "pool">;

/**
 * Nacos's smallest weight is 0.01. A constant factor keeps the weight of an endpoint independent of
 * the others, and comparable between registries.
 */
const WEIGHT_FACTOR = 100;

/** Istio multiplies a locality's total weight by a percentage, in 32 bits. */
export const MAX_WEIGHT_SUM = 40_000_000;

/** Returns the usable instances, and a description of each of the others. */
export function checkInstances(
  instances: readonly RegistryInstance[],
  keys: PortKeys,
): { readonly valid: Instance[]; readonly invalid: string[] } {
  const valid: Instance[] = [];
  const invalid: string[] = [];
  const lacking = keys.protocol === "GRPC" ? withoutGrpcPort(instances) : undefined;
  for (const instance of instances.flatMap((one) => eachPort(one, keys))) {
    const address = canonicalAddress(instance.address);
    const port = instance.port || (keys.port ?? 0);
    if (address === undefined) {
      invalid.push(`${quote(instance.address)} is not a usable IP address or host name`);
    } else if (!Number.isInteger(port) || port < 1 || port > 65535) {
      invalid.push(`${address} has port ${port}`);
    } else if (!(instance.weight >= 0)) {
      invalid.push(`${formatHostPort(address, port)} has weight ${instance.weight}`);
    } else if (lacking?.has(instance)) {
      invalid.push(`${formatHostPort(address, port)} lacks the gRPC port that the others name`);
    } else {
      valid.push({ ...instance, address, port });
    }
  }
  return { valid, invalid };
}

/** If some instances name a gRPC port, the registered port of the others is probably not one. */
function withoutGrpcPort(instances: readonly RegistryInstance[]): Set<RegistryInstance> {
  const grpcOf = (one: RegistryInstance) =>
    one.morePorts?.find(({ name }) => name === "grpc")?.port;
  const named = new Set(
    instances.filter((one) => grpcOf(one) !== one.port).flatMap((one) => grpcOf(one) ?? []),
  );
  if (named.size === 0) return new Set();
  const speaksGrpc = ({ protocol, checkedWith, tags = [] }: RegistryInstance) =>
    [protocol, checkedWith, ...tags].some((one) =>
      PROTOCOLS.get(one?.toLowerCase() ?? "") === "GRPC"
    );
  return new Set(
    instances.filter((one) => !grpcOf(one) && !named.has(one.port) && !speaksGrpc(one)),
  );
}

/** With the `protocol` key, an instance has one port: for gRPC its gRPC port, if it names one. */
function eachPort(instance: RegistryInstance, keys: PortKeys): Instance[] {
  const { morePorts = [], address, weight, healthy, locality, metadata } = instance;
  if (morePorts.length === 0) return [instance];
  const grpc = morePorts.find(({ name }) => name === "grpc");
  if (keys.protocol === "GRPC" && grpc !== undefined) return [{ ...instance, port: grpc.port }];
  if (keys.protocol !== undefined) return [instance];
  const own = morePorts.filter(({ port }) => port === instance.port);
  const others = morePorts.filter(({ port }) => port !== instance.port);
  const tags = (instance.tags ?? []).filter((tag) => !others.some(({ name }) => name === tag));
  const shared = { address, weight, healthy, locality, metadata };
  return [
    { ...instance, tags: [...tags, ...own.map(({ name }) => name)] },
    ...others.map(({ port, name }) => ({ ...shared, port, portName: name, tags: [name] })),
  ];
}

/** Identifies an instance within its service. */
export function placeOf({ address, port }: RegistryInstance): string {
  return `${address} ${port}`;
}

function takesTraffic({ healthy, weight }: RegistryInstance): boolean {
  return healthy && weight > 0;
}

export function isHostName(address: string): boolean {
  return !isIpv4(address) && !address.includes(":");
}

/** Returns the instances that take traffic, sorted. Of duplicates, the heaviest is used. */
export function servingInstances(instances: readonly Instance[]): Instance[] {
  const detail = (one: Instance) => JSON.stringify([labelsOf(one.metadata), one.locality]);
  return instances.filter(takesTraffic)
    .sort((a, b) =>
      compare(a.address, b.address) || a.port - b.port || b.weight - a.weight ||
      compare(detail(a), detail(b))
    )
    .filter((one, at, all) => at === 0 || placeOf(one) !== placeOf(all[at - 1]!));
}

/** Converts rows that have one instance for each port name, all on one address. The first leads. */
export function toEndpoints(
  rows: readonly (readonly Instance[])[],
  portNames: readonly string[],
): SourceEndpoint[] {
  const weights = integerWeights(rows.map(([first]) => first!.weight));
  return rows.map((row, index) => ({
    address: row[0]!.address,
    ports: Object.fromEntries(row.map(({ port }, at) => [portNames[at]!, port])),
    labels: labelsOf(row.map(({ metadata }) => metadata).reduce((a, b) => ({ ...b, ...a }))),
    locality: localityOf(row[0]!.locality),
    weight: weights[index]!,
  }));
}

/** The inverse of {@link toEndpoints}, for a served entry. */
export function toInstances({ ports: served, endpoints = [] }: SourceService): Instance[] {
  return endpoints.flatMap(({ address, ports, weight = WEIGHT_FACTOR, labels = {}, locality }) =>
    served.map(({ name, number, protocol }) => ({
      address,
      port: ports?.[name] ?? number,
      weight: weight / WEIGHT_FACTOR,
      healthy: true,
      protocol,
      servedOn: number,
      locality,
      metadata: labels,
    }))
  );
}

/** Scales down in steps of ten, so that few changes affect the other endpoints. */
function integerWeights(weights: readonly number[]): number[] {
  for (let factor = WEIGHT_FACTOR;; factor /= 10) {
    const scaled = weights.map((weight) =>
      Math.max(1, Math.round(Math.min(weight, Number.MAX_SAFE_INTEGER) * factor))
    );
    if (scaled.reduce((sum, weight) => sum + weight, 0) <= MAX_WEIGHT_SUM) return scaled;
  }
}

function canonicalAddress(text: string): string | undefined {
  if (isIpv4(text)) return text === "0.0.0.0" ? undefined : text;
  if (text.includes(":")) {
    const bare = /^\[?([\da-f:.]{2,45})\]?$/i.exec(text)?.[1];
    const address = bare && URL.parse(`http://[${bare}]`)?.hostname.slice(1, -1);
    return address === "::" ? undefined : address;
  }
  return isDomain(text) && !endsInNumber(text) ? text.toLowerCase() : undefined;
}

export function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

export const MAX_LABELS = 32;
/** The total length of an instance's keys and values. */
const MAX_LABEL_BYTES = 2048;

/**
 * Keys through which Istio, Kubernetes or Pinnace assign a network, cluster, locality, identity or
 * TLS mode. Anyone who can register an instance could otherwise set them.
 */
const RESERVED = /^(?:istio|pinnace)[-.]|(?:^|\.)(?:istio|k8s|kubernetes)\.io\//i;
const DESCRIPTIVE_PREFIX = "app.kubernetes.io/";

/** Subsets usually select these, so they are the last to be dropped. */
const PREFERRED = ["version", "app", "cluster"];

/** Returns the valid, unreserved metadata within the limits, whatever the order of its keys. */
export function labelsOf(metadata: Readonly<Record<string, unknown>>): Record<string, string> {
  const labels: Record<string, string> = {};
  let [count, bytes] = [0, 0];
  for (const key of new Set([...PREFERRED, ...Object.keys(metadata).sort()])) {
    const value = metadata[key];
    if (typeof value !== "string" || !isLabelValue(value) || !isQualifiedName(key)) continue;
    if (RESERVED.test(key) && !key.startsWith(DESCRIPTIVE_PREFIX)) continue;
    bytes += key.length + value.length;
    if (++count > MAX_LABELS || bytes > MAX_LABEL_BYTES) break;
    labels[key] = value;
  }
  return labels;
}

/** Returns the valid start of `region/zone/subzone`. Istio turns each part into a label. */
export function localityOf(text = ""): string {
  const parts = text.split("/", 3);
  const invalid = parts.findIndex((part) => part === "" || !isLabelValue(part));
  return parts.slice(0, invalid < 0 ? undefined : invalid).join("/");
}
