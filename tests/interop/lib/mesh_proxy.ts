/**
 * Subscribes to istiod over delta xDS as a ztunnel, an Envoy or a sidecar's DNS proxy would.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import * as grpc from "@grpc/grpc-js";
import protobuf from "protobufjs";
import { AbortWaitError } from "./wait.ts";

const METHOD = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";

const ADDRESS = "type.googleapis.com/istio.workload.Address";
const AUTHORIZATION = "type.googleapis.com/istio.security.Authorization";
const NAME_TABLE = "type.googleapis.com/istio.networking.nds.v1.NameTable";

/** The fields that tests need of discovery.proto and Istio's workload, security and NDS protos. */
const { root: TYPES } = protobuf.parse(`
  syntax = "proto3";
  message Request {
    Node node = 1;
    string type_url = 2;
    repeated string resource_names_subscribe = 3;
    string response_nonce = 6;
  }
  message Node { string id = 1; Struct metadata = 3; }
  message Struct { map<string, Value> fields = 1; }
  message Value { string string_value = 3; Struct struct_value = 5; }
  message Response {
    repeated Resource resources = 2;
    string type_url = 4;
    string nonce = 5;
    repeated string removed_resources = 6;
  }
  message Resource { Any resource = 2; string name = 3; }
  message Any { bytes value = 2; }

  message Address { Workload workload = 1; Service service = 2; }
  message Service {
    string hostname = 3;
    repeated NetworkAddress addresses = 4;
    repeated Port ports = 5;
    repeated string subject_alt_names = 6;
    GatewayAddress waypoint = 7;
  }
  message GatewayAddress { NamespacedHostname hostname = 1; }
  message NamespacedHostname { string namespace = 1; string hostname = 2; }
  message NetworkAddress { bytes address = 2; }
  message Workload {
    string name = 1;
    repeated bytes addresses = 3;
    uint32 tunnel_protocol = 5;
    repeated string authorization_policies = 16;
    string hostname = 21;
    map<string, PortList> services = 22;
  }
  message PortList { repeated Port ports = 1; }
  message Port { uint32 service_port = 1; uint32 target_port = 2; }

  message Authorization { Action action = 4; repeated Group groups = 5; }
  message Group { repeated Rules rules = 1; }
  message Rules { repeated Match matches = 2; }
  message Match { repeated StringMatch namespaces = 1; repeated uint32 destination_ports = 9; }
  message StringMatch { string exact = 1; }
  enum Action { ALLOW = 0; DENY = 1; }

  message NameTable { map<string, NameInfo> table = 1; }
  message NameInfo { repeated string ips = 1; }
`);

interface Response {
  readonly typeUrl: string;
  readonly nonce: string;
  readonly resources: readonly { name: string; resource: { value: Uint8Array } }[];
  readonly removedResources: readonly string[];
}

interface PortList {
  readonly ports: readonly { servicePort: number; targetPort: number }[];
}

interface Service extends PortList {
  readonly addresses: { address: Uint8Array }[];
  readonly subjectAltNames: string[];
  readonly waypoint: { hostname: { namespace: string; hostname: string } } | null;
}

interface Address {
  readonly service: Service | null;
  readonly workload: {
    name: string;
    /** Set for an endpoint that is a DNS name. */
    hostname: string;
    tunnelProtocol: number;
    authorizationPolicies: string[];
    addresses: Uint8Array[];
    services: Record<string, PortList>;
  } | null;
}

interface Authorization {
  readonly groups: {
    rules: { matches: { namespaces: { exact: string }[]; destinationPorts: number[] }[] }[];
  }[];
}

/** A service as ztunnel knows it. The addresses are IPv4 only, and sorted. */
export interface AmbientService {
  readonly addresses: readonly string[];
  readonly endpoints: readonly string[];
}

/** Node metadata. */
interface Metadata {
  readonly [key: string]: string | Metadata;
}

/** One stream to istiod, with the resources that it has delivered. It does not reconnect. */
export class MeshProxy implements Disposable {
  readonly #client: grpc.Client;
  readonly #stream: grpc.ClientDuplexStream<object, Response>;
  readonly #held = new Map<string, Map<string, Uint8Array>>();
  /** The decoded resources, because a pod's every connection reads all of them. */
  readonly #messages = new WeakMap<Uint8Array, unknown>();
  readonly #answered = new Set<string>();
  #error: Error | undefined;

  private constructor(
    address: string,
    { id, metadata }: { id: string; metadata: Metadata },
    typeUrls: readonly string[],
  ) {
    this.#client = new grpc.Client(address, grpc.credentials.createInsecure());
    this.#stream = this.#client.makeBidiStreamRequest(
      METHOD,
      (request: object) => Buffer.from(TYPES.lookupType("Request").encode(request).finish()),
      (bytes) => decode<Response>("Response", bytes),
    );
    this.#stream.on("error", (error) => this.#error = error);
    this.#stream.on("data", (response: Response) => this.#accept(response));
    const all = { CLUSTER_ID: "Kubernetes", ISTIO_VERSION: "1.31.0", ...metadata };
    const node = { id, metadata: structOf(all) };
    for (const typeUrl of typeUrls) {
      this.#held.set(typeUrl, new Map());
      this.#stream.write({ node, typeUrl });
    }
  }

  /** Connects as a ztunnel. It gets {@link services} and {@link policies}. */
  static ztunnel(address: string): MeshProxy {
    const id = "ztunnel~10.9.9.8~ztunnel-1.istio-system~istio-system.svc.cluster.local";
    const metadata = { NAMESPACE: "istio-system", NODE_NAME: "node-1" };
    return new MeshProxy(address, { id, metadata }, [ADDRESS, AUTHORIZATION]);
  }

  /** Connects as a sidecar that captures DNS. It gets {@link names}. */
  static sidecar(address: string, namespace: string): MeshProxy {
    const id = `sidecar~10.9.9.9~client-1.${namespace}~${namespace}.svc.cluster.local`;
    const metadata = { NAMESPACE: namespace, DNS_CAPTURE: "true" };
    return new MeshProxy(address, { id, metadata }, [NAME_TABLE]);
  }

  /** Connects as an Envoy with the given node, and subscribes to all resources of the types. */
  static envoy(address: string, id: string, metadata: Metadata, typeUrls: string[]): MeshProxy {
    return new MeshProxy(address, { id, metadata }, typeUrls);
  }

  /** Subscribes to resources by name. */
  subscribe(typeUrl: string, names: readonly string[]): void {
    this.#stream.write({ typeUrl, resourceNamesSubscribe: names });
  }

  /** Whether istiod has sent a response of this type. */
  isAnswered(typeUrl: string): boolean {
    this.#throwIfEnded();
    return this.#answered.has(typeUrl);
  }

  /** Returns the services by `namespace/host`. */
  services(): ReadonlyMap<string, AmbientService> {
    const all = this.#decoded<Address>(ADDRESS);
    const workloads = all.flatMap(([, { workload }]) => workload ?? []);
    const services = new Map<string, AmbientService>();
    for (const [name, { service }] of all) {
      if (service === null) continue;
      const members = workloads.filter((workload) => name in workload.services);
      services.set(name, {
        addresses: ipv4(service.addresses.map(({ address }) => address)),
        endpoints: ipv4(members.flatMap(({ addresses }) => addresses)),
      });
    }
    return services;
  }

  /** Returns the sorted `address:port` of the workloads behind a port of `namespace/host`. */
  backends(name: string, port: number): string[] {
    const all = new Map(this.#decoded<Address>(ADDRESS));
    const onPort = (list?: PortList | null) => list?.ports.find((one) => one.servicePort === port);
    if (onPort(all.get(name)?.service) === undefined) return [];
    return [...all.values()].flatMap(({ workload }) => {
      const target = onPort(workload?.services[name])?.targetPort;
      if (target === undefined) return [];
      return [`${workload!.hostname || ipv4(workload!.addresses)}:${target}`];
    }).sort();
  }

  /** Returns the `namespace/host` of the waypoint's Service, if `namespace/host` has a waypoint. */
  waypointOf(name: string): string | undefined {
    const waypoint = new Map(this.#decoded<Address>(ADDRESS)).get(name)?.service?.waypoint
      ?.hostname;
    return waypoint && `${waypoint.namespace}/${waypoint.hostname}`;
  }

  /** Returns the action of each authorization policy by `namespace/name`. */
  policies(): ReadonlyMap<string, string> {
    const actions = TYPES.lookupEnum("Action").valuesById;
    const all = this.#decoded<{ action: number }>(AUTHORIZATION);
    return new Map(all.map(([name, { action }]) => [name, actions[action]!]));
  }

  /** Returns the namespaces and ports in the policy `namespace/name`. */
  matches(name: string): { namespaces: string[]; ports: number[] } {
    const { groups = [] } = new Map(this.#decoded<Authorization>(AUTHORIZATION)).get(name) ?? {};
    const all = groups.flatMap(({ rules }) => rules).flatMap(({ matches }) => matches);
    return {
      namespaces: all.flatMap(({ namespaces }) => namespaces).map(({ exact }) => exact),
      ports: all.flatMap(({ destinationPorts }) => destinationPorts),
    };
  }

  /** Returns the sorted names of the policies that select a pod. */
  policiesOf(pod: string): string[] {
    return this.#decoded<Address>(ADDRESS)
      .flatMap(([, { workload }]) => workload?.name === pod ? workload.authorizationPolicies : [])
      .sort();
  }

  /** Returns the identities that `namespace/host` accepts, and its workloads' sorted transports. */
  security(name: string): { names: string[]; transports: string[] } {
    const all = new Map(this.#decoded<Address>(ADDRESS));
    const members = [...all.values()].filter(({ workload }) => workload?.services[name]);
    return {
      names: all.get(name)?.service?.subjectAltNames ?? [],
      transports: members.map(({ workload }) => workload!.tunnelProtocol ? "hbone" : "plain")
        .sort(),
    };
  }

  /** Returns the DNS table: the IP addresses by host. */
  names(): ReadonlyMap<string, readonly string[]> {
    const tables = this.#decoded<{ table: Record<string, { ips: string[] }> }>(NAME_TABLE);
    const entries = tables.flatMap(([, { table }]) => Object.entries(table));
    return new Map(entries.map(([host, { ips }]) => [host, ips]));
  }

  [Symbol.dispose](): void {
    this.#stream.cancel();
    this.#client.close();
  }

  #accept({ typeUrl, nonce, resources, removedResources }: Response): void {
    this.#answered.add(typeUrl);
    const held = this.#held.get(typeUrl);
    for (const name of removedResources) held?.delete(name);
    for (const { name, resource } of resources) held?.set(name, resource.value);
    this.#stream.write({ typeUrl, responseNonce: nonce });
  }

  #throwIfEnded(): void {
    if (this.#error !== undefined) throw new AbortWaitError(`xDS stream: ${this.#error.message}`);
  }

  #decoded<T>(typeUrl: string): [name: string, resource: T][] {
    this.#throwIfEnded();
    const type = typeUrl.split(".").at(-1)!;
    return [...this.#held.get(typeUrl) ?? []].map(([name, body]) => {
      if (!this.#messages.has(body)) this.#messages.set(body, decode<T>(type, body));
      return [name, this.#messages.get(body) as T];
    });
  }
}

function structOf(metadata: Metadata): object {
  const fields = Object.entries(metadata).map(([key, value]) => [
    key,
    typeof value === "string" ? { stringValue: value } : { structValue: structOf(value) },
  ]);
  return { fields: Object.fromEntries(fields) };
}

function decode<T>(type: string, bytes: Uint8Array): T {
  return TYPES.lookupType(type).decode(bytes) as T;
}

function ipv4(addresses: readonly Uint8Array[]): string[] {
  return addresses.filter(({ length }) => length === 4).map((bytes) => bytes.join(".")).sort();
}
