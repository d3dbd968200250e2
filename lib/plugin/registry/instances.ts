/** Validates the address, port, protocol and weight of instances, and converts them to endpoints. */
import { formatHostPort } from "../../base/host_port.ts";
import { isDomain, quote } from "../../convert/rules/names.ts";
import { endsInNumber, isIpv4 } from "../../model/address_syntax.ts";
import type { SourceService } from "../source_service.ts";
import type { RegistryInstance } from "./feed.ts";
import { PROTOCOLS, type RegistryKeys } from "./keys.ts";
import { labelsOf, localityOf } from "./labels.ts";

export type SourceEndpoint = NonNullable<SourceService["endpoints"]>[number];

/** An instance with a canonical address, a valid port and one of Istio's protocols. */
export interface Instance extends RegistryInstance {
  readonly protocol: string;
}

export type PortKeys = Pick<RegistryKeys, "port" | "protocol">;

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
  for (const instance of instances) {
    const address = canonicalAddress(instance.address);
    const port = instance.port || (keys.port ?? 0);
    if (address === undefined) {
      invalid.push(`${quote(instance.address)} is not a usable IP address or host name`);
    } else if (!Number.isInteger(port) || port < 1 || port > 65535) {
      invalid.push(`${address} has port ${port}`);
    } else if (!(instance.weight >= 0)) {
      invalid.push(`${formatHostPort(address, port)} has weight ${instance.weight}`);
    } else {
      const protocol = keys.protocol ?? protocolOf(instance.protocol);
      valid.push({ ...instance, address, port, protocol });
    }
  }
  return { valid, invalid };
}

/** Identifies an instance within its service. */
export function placeOf({ address, port }: RegistryInstance): string {
  return `${address} ${port}`;
}

export function takesTraffic({ healthy, weight }: RegistryInstance): boolean {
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

/** Converts the result of {@link servingInstances}. */
export function toEndpoints(instances: readonly Instance[], portName: string): SourceEndpoint[] {
  const weights = integerWeights(instances.map(({ weight }) => weight));
  return instances.map(({ address, port, metadata, locality }, index) => ({
    address,
    ports: { [portName]: port },
    labels: labelsOf(metadata),
    locality: localityOf(locality),
    weight: weights[index]!,
  }));
}

/** The inverse of {@link toEndpoints}, for a served entry. */
export function toInstances({ ports: [port], endpoints = [] }: SourceService): Instance[] {
  if (port === undefined) return [];
  return endpoints.map(({ address, ports, weight = WEIGHT_FACTOR, labels = {}, locality }) => ({
    address,
    port: ports?.[port.name] ?? port.number,
    weight: weight / WEIGHT_FACTOR,
    healthy: true,
    protocol: port.protocol,
    locality,
    metadata: labels,
  }));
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

/** An unknown protocol is TCP, which passes any bytes. */
function protocolOf(declared = ""): string {
  const name = declared.trim().toLowerCase();
  if (/^(?:|rest|ws|http\/?1(?:\.[01])?)$/.test(name)) return "HTTP";
  if (/^(?:h2c?|http\/2(?:\.0)?)$/.test(name)) return "HTTP2";
  return PROTOCOLS.get(name) ?? "TCP";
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
