/** The routes of Consul's HTTP API that the source reads, and the parts of them that it uses. */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { parseJson } from "../../../base/util/bounded_json.ts";
import type { FurtherPort } from "../common/feed.ts";

/** A GET request. `parse` throws if the body has another shape, which must not count as empty. */
export interface Query<T> {
  /** Relative to `/v1/`. */
  readonly path: string;
  readonly params?: Readonly<Record<string, string>>;
  /** `parse` only searches the text, so it may have any number of JSON values. */
  readonly isScanned?: boolean;
  parse(body: string): T;
}

export interface Check {
  readonly node: string;
  readonly id: string;
  /** The ID of the instance. Empty for a check of the whole node. */
  readonly instance: string;
  /** The name of the instance's service. */
  readonly service: string;
  readonly status: string;
  /** For example `http` or `ttl`. Empty unless an agent runs the check. */
  readonly type: string;
  readonly hasOutput: boolean;
  readonly target?: CheckTarget | undefined;
}

/** An instance with its node and the checks of both. */
export interface Registration {
  readonly id: string;
  readonly node: string;
  readonly datacenter: string;
  /** The Raft indexes of the last change of the instance, and of its node. */
  readonly index: number;
  readonly nodeIndex: number;
  /** Empty except for Connect proxies and gateways. */
  readonly kind: string;
  /** It speaks only mutual TLS: https://developer.hashicorp.com/consul/docs/connect/native */
  readonly isConnectNative?: boolean;
  readonly address: string;
  readonly port: number;
  /** The named ports, from Consul 1.22 on. They include `port`. */
  readonly ports?: readonly FurtherPort[];
  readonly weights: { readonly passing: number; readonly warning: number };
  readonly tags: readonly string[];
  readonly meta: Readonly<Record<string, string>>;
  readonly nodeMeta: Readonly<Record<string, string>>;
  /** `region` and `zone` of the instance or its node, from Consul 1.17 on. */
  readonly locality: readonly string[];
  readonly checks: readonly Check[];
}

/** Something that an ACL rule applies to, as the API writes it. */
export interface Resource {
  readonly Resource: "service" | "node";
  readonly Segment: string;
}

/** Consul compares the names of services and nodes, and tags, without regard to case. */
export function fold(name: string): string {
  return name.toLowerCase();
}

/** The tags of all instances by service name. Its index changes with any instance. */
export const SERVICES: Query<ReadonlyMap<string, readonly string[]>> = {
  path: "catalog/services",
  parse: (body) => new Map(entries(parseJson(body)).map(([name, tags]) => [name, texts(tags)])),
};

/** The index of {@link SERVICES} or a higher one. It selects no node, so it costs almost nothing. */
export const PULSE: Query<unknown> = {
  path: "catalog/services",
  params: { "node-meta": "pinnace-no-such-key:none" },
  parse: (body) => mapping(parseJson(body)),
};

/** A mark for each server that the token can see. A server that starts without data has a new one. */
export const SERVERS: Query<readonly string[]> = {
  path: "catalog/service/consul",
  parse: (body) =>
    mappings(parseJson(body)).map((one) => `${one.Node} ${one.ID} ${one.CreateIndex}`),
};

/** The index of each node's last change, by folded name. */
export const NODES: Query<ReadonlyMap<string, number>> = {
  path: "catalog/nodes",
  parse: (body) =>
    new Map(mappings(parseJson(body)).map((one) => [fold(name(one.Node)), num(one.ModifyIndex)])),
};

/** The name and index of an instance. Quotes inside JSON strings are escaped, and do not match. */
const INSTANCE = /"Service":\s*("(?:[^"\\]|\\.)*")[^]*?(?:"ModifyIndex":\s*(\d+)|$)/g;

/** Ends an instance from a peered cluster, which {@link instancesOf} does not return. */
const IMPORTED = /"PeerName":\s*"[^"]+",\s*"CreateIndex":\s*\d/;

/**
 * The sum of the stamps of each service, by folded name. This route of Consul's UI is the only one
 * that has all instances. It is undocumented, so it only tells which services to read. Its text is
 * scanned, which is several times faster than parsing it: a wrong match costs only a needless read.
 */
export const STAMPS: Query<ReadonlyMap<string, number>> = {
  path: "internal/ui/nodes",
  isScanned: true,
  parse(body) {
    if (!body.startsWith("[")) fail();
    const stamps = new Map<string, number>();
    for (const [instance, quoted, index] of body.matchAll(INSTANCE)) {
      if (IMPORTED.test(instance)) continue;
      const id = fold(quoted!.includes("\\") ? name(parseJson(quoted!)) : quoted!.slice(1, -1));
      stamps.set(id, (stamps.get(id) ?? 0) + stampOf(Number(index ?? fail())));
      checkCount(stamps.size);
    }
    return stamps;
  },
};

/** The stamp of an instance. Their sum changes if an instance is added, edited or removed. */
export function stampOf(index: number): number {
  return 2 ** 32 + index;
}

/** The checks that are not passing are few, and the output of the others is not in these lists. */
export function checksIn(status: "warning" | "critical"): Query<readonly Check[]> {
  return {
    path: `health/state/${status}`,
    parse: (body) => mappings(parseJson(body)).map(toCheck),
  };
}

/** The instances of a service, under every spelling of its name. */
export function instancesOf(service: string): Query<readonly Registration[]> {
  return {
    path: `health/service/${encodeURIComponent(service.toWellFormed())}`,
    parse: (body) => mappings(parseJson(body)).map(toRegistration),
  };
}

export function parseDenials(body: string): Resource[] {
  return mappings(parseJson(body)).filter(({ Allow }) => Allow !== true).map((one) => ({
    Resource: one.Resource === "node" ? "node" : "service",
    Segment: text(one.Segment),
  }));
}

/** Bounds the instances that one registration can turn into. */
const MAX_PORTS = 16;

function toRegistration(entry: Mapping): Registration {
  const [node, service] = [mapping(entry.Node), mapping(entry.Service)];
  const weights = mapping(service.Weights ?? {});
  const { Region, Zone } = mapping(service.Locality ?? node.Locality ?? {});
  const ports = mappings(service.Ports).slice(0, MAX_PORTS);
  const defaultPort = ports.find(({ Default }) => Default === true) ?? ports[0];
  return {
    id: text(service.ID),
    node: name(node.Node),
    datacenter: text(node.Datacenter),
    index: num(service.ModifyIndex),
    nodeIndex: num(node.ModifyIndex),
    kind: text(service.Kind),
    isConnectNative: mapping(service.Connect ?? {}).Native === true,
    address: text(service.Address) || text(node.Address),
    port: num(service.Port) || num(defaultPort?.Port),
    ports: ports.map(({ Name, Port }) => ({
      name: fold(text(Name)).slice(0, 63),
      port: num(Port),
    })),
    weights: { passing: num(weights.Passing ?? 1), warning: num(weights.Warning ?? 1) },
    tags: texts(service.Tags),
    meta: textsByKey(service.Meta),
    nodeMeta: textsByKey(node.Meta),
    locality: [text(Region), text(Zone)],
    checks: mappings(entry.Checks).map(toCheck),
  };
}

function toCheck(check: Mapping): Check {
  return {
    node: text(check.Node),
    id: text(check.CheckID),
    instance: text(check.ServiceID),
    service: text(check.ServiceName),
    status: text(check.Status),
    type: text(check.Type),
    hasOutput: text(check.Output) !== "",
    target: checkTarget(mapping(check.Definition ?? {}), text(check.Output)),
  };
}

type Mapping = Readonly<Record<string, unknown>>;

function fail(): never {
  throw new TypeError("the response does not have the format of Consul's API");
}

function mapping(value: unknown): Mapping {
  return isMapping(value) ? value : fail();
}

/** Go writes an empty list as null. */
function list(value: unknown): readonly unknown[] {
  const items = value ?? [];
  if (!Array.isArray(items)) fail();
  checkCount(items.length);
  return items;
}

function entries(value: unknown): [string, unknown][] {
  const all = mapping(value);
  const keys = Object.keys(all);
  checkCount(keys.length);
  return keys.map((key) => [key, all[key]]);
}

/** Each entry becomes a record that is kept, even if it is empty. */
const MAX_ENTRIES = 250_000;

function checkCount(count: number): void {
  if (count <= MAX_ENTRIES) return;
  throw new RangeError(`the response has a list or map of more than ${MAX_ENTRIES} entries`);
}

function mappings(value: unknown): Mapping[] {
  return list(value).map(mapping);
}

function name(value: unknown): string {
  return typeof value === "string" ? value : fail();
}

function text(value: unknown): string {
  return name(value ?? "");
}

function texts(value: unknown): string[] {
  return list(value).map(text);
}

function textsByKey(value: unknown): Record<string, string> {
  return Object.fromEntries(entries(value ?? {}).map(([key, one]) => [key, text(one)]));
}

function num(value: unknown): number {
  return typeof (value ?? 0) === "number" ? (value ?? 0) as number : fail();
}

/** The port and protocol that a check probes. */
interface CheckTarget {
  readonly port: number;
  /** In Istio's spelling. */
  readonly protocol: string;
}

/** The start of a result, and of Go's error for a request. The response body follows later. */
const HTTP_OUTPUT = /^(?:HTTP [A-Z]+|[A-Z][a-z]+) "?(https?:\/\/[^\s"/?]*[^\s"/?:])/;
const GRPC_OUTPUT = /^gRPC check (\S+): success/;

/**
 * The catalog has the definition only of checks that were written to it directly. For those of an
 * agent, the target is in the output:
 * https://github.com/hashicorp/consul/blob/v1.21.0/agent/checks/check.go
 */
export function checkTarget(
  { HTTP, GRPC, GRPCUseTLS }: Readonly<Record<string, unknown>>,
  output: string,
): CheckTarget | undefined {
  const http = HTTP || HTTP_OUTPUT.exec(output)?.[1];
  const url = typeof http === "string" ? URL.parse(http) : null;
  if (url?.protocol === "https:") return { port: Number(url.port || 443), protocol: "HTTPS" };
  if (url?.protocol === "http:") return { port: Number(url.port || 80), protocol: "HTTP" };
  const grpc = GRPC || GRPC_OUTPUT.exec(output)?.[1];
  const port = typeof grpc === "string" ? /:(\d{1,5})(?:\/|$)/.exec(grpc)?.[1] : undefined;
  if (port === undefined) return undefined;
  return { port: Number(port), protocol: GRPCUseTLS === true ? "TLS" : "GRPC" };
}
