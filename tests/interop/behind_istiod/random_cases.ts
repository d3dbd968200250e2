/**
 * Generates valid manifests that spell hosts, gateways and health in all the ways that Istio reads.
 *
 * @module
 */
import { Chance } from "../validation/chance.ts";
import { type Case, HEALTH_CHECKS, type Manifest, manifest, subset } from "./cases.ts";

export const NAMESPACES = ["shop", "bank", "default"];

/** Selects the proxy that generated Gateways apply to. */
export const GATEWAY_LABELS = { istio: "generated" };

/** Selects the proxies that generated Sidecars apply to. */
export const SCOPED_LABELS = { scoped: "true" };

/** Returns `count` cases of at most 250, and a Sidecar for each namespace. */
export function randomCases(seed: number, count: number, domain: string): Case[] {
  const chance = new Chance(seed);
  const cases = Array.from({ length: count }, (_, at) => new RandomCase(chance, at, domain));
  const sidecars = NAMESPACES.map((namespace) =>
    manifest(
      "Sidecar",
      { name: "scoped", namespace },
      {
        workloadSelector: { labels: SCOPED_LABELS },
        egress: [{ hosts: cases.map((one) => one.egressHost()) }],
        outboundTrafficPolicy: { mode: "REGISTRY_ONLY" },
      },
    )
  );
  return [...cases.map((one) => one.build()), { name: "random-sidecars", manifests: sidecars }];
}

/** Two services with rules. The front service routes to itself and to the back service. */
class RandomCase {
  readonly #chance: Chance;
  readonly #number: number;
  readonly #domain: string;
  readonly #namespace: string;
  readonly #front: string;
  readonly #back: string;
  readonly #ports: { readonly http: number; readonly tcp: number; readonly tls: number };
  #objects = 0;
  #addresses = 0;

  constructor(chance: Chance, number: number, domain: string) {
    this.#chance = chance;
    this.#number = number;
    this.#domain = domain;
    this.#namespace = chance.of(NAMESPACES);
    this.#front = `${chance.once(6) ? "Front" : "front"}${number}`;
    this.#back = `back${number}`;
    const first = 20000 + 10 * number;
    this.#ports = { http: first, tcp: first + 1, tls: first + 2 };
  }

  build(): Case {
    const chance = this.#chance;
    const gateway = chance.once(2) ? this.#gateway() : undefined;
    const manifests = [
      ...this.#frontEntries(),
      ...this.#backEntry(),
      ...gateway === undefined ? [] : [gateway],
      ...chance.list(3, () => this.#destinationRule()),
      ...this.#virtualServices(gateway),
      ...chance.once(3) ? this.#virtualServices(gateway) : [],
    ];
    const routed = [`outbound|${this.#ports.http}||${this.#full(this.#back)}`];
    return { name: `random-${this.#number}`, manifests, routed };
  }

  /** Istio rejects short hosts in a Sidecar. */
  egressHost(): string {
    const host = this.#full(this.#chance.of([this.#front, this.#front, this.#back]));
    return `${this.#chance.of([".", "*", this.#namespace])}/${host}`;
  }

  /** Returns one entry, or one for each port, which istiod merges only if they are alike. */
  #frontEntries(): Manifest[] {
    const chance = this.#chance;
    const ports = this.#servicePorts();
    // Istio does not complete the hosts of a ServiceEntry. A TCP port allows only one host.
    const short = chance.once(3) ? [this.#front] : [];
    const groups = chance.once(3) ? ports.map((port) => [port]) : [ports];
    const sharedName = groups.length > 1 && chance.once(3) ? { name: "main" } : {};
    return groups.map((group) =>
      this.#object(
        "ServiceEntry",
        {
          hosts: [this.#full(this.#front), ...group.includes(ports[1]!) ? [] : short],
          // istiod gives an address that two hosts share to either.
          addresses: short.length > 0 ? [] : [`240.2.${this.#number}.1`],
          ports: group.map((port) => ({ ...port, ...sharedName })),
          resolution: "STATIC",
          endpoints: ["v1", "v2"].map((version) => this.#workload({ version })),
          ...this.#exportTo(),
        },
        { isTimed: groups.length > 1 },
      )
    );
  }

  #backEntry(): Manifest[] {
    const labels = { app: this.#back };
    const entry = this.#object("ServiceEntry", {
      hosts: [this.#full(this.#back)],
      location: "MESH_INTERNAL",
      ports: this.#servicePorts(),
      resolution: "STATIC",
      workloadSelector: { labels },
    });
    return [entry, ...this.#chance.list(5, () => this.#workloadEntry(labels))];
  }

  #workloadEntry(labels: object): Manifest {
    const chance = this.#chance;
    const spec = this.#workload({ ...labels, version: chance.of(["v1", "v2"]) });
    const entry = this.#object("WorkloadEntry", spec);
    const enabled = chance.of(["true", "true", "true", "True", "1", "t", "false", "0", "yes", ""]);
    const annotations = chance.once(5) ? {} : { [HEALTH_CHECKS]: enabled };
    const conditions = chance.list(2, () => ({
      type: chance.of(["Healthy", "Healthy", "Healthy", "healthy", "Reconciled"]),
      status: chance.of(["True", "True", "False", "Unknown", "true"]),
    }));
    const status = chance.once(6) ? {} : { status: { conditions } };
    return { ...entry, metadata: { ...entry.metadata, annotations }, ...status };
  }

  #gateway(): Manifest {
    // Istio does not complete the hosts of a Gateway, and rejects short ones.
    const hosts = [this.#chance.of(["*", `*.svc.${this.#domain}`, this.#full(this.#front)])];
    return this.#object("Gateway", {
      selector: GATEWAY_LABELS,
      servers: this.#servicePorts().map((port) => ({
        port,
        hosts,
        ...port.protocol === "TLS" ? { tls: { mode: "PASSTHROUGH" } } : {},
      })),
    });
  }

  #destinationRule(): Manifest {
    const chance = this.#chance;
    return this.#object(
      "DestinationRule",
      {
        host: this.#spell(chance.of([this.#front, this.#back])),
        subsets: chance.of([["v1"], ["v2"], ["v1", "v2"]]).map(subset),
        trafficPolicy: {
          connectionPool: { tcp: { maxConnections: 1 + chance.below(1000) } },
          // Istio completes neither the SNI nor the subject names.
          ...chance.once(4)
            ? { tls: { mode: "SIMPLE", sni: this.#back, subjectAltNames: [this.#back] } }
            : {},
        },
        ...this.#exportTo(),
      },
      { namespace: this.#ruleNamespace() },
    );
  }

  /** Returns a VirtualService, and its delegate if it has one. */
  #virtualServices(gateway: Manifest | undefined): Manifest[] {
    const chance = this.#chance;
    const delegate = chance.once(3)
      ? this.#object(
        "VirtualService",
        { http: [this.#httpRoute()] },
        { namespace: this.#ruleNamespace() },
      )
      : undefined;
    const delegating = delegate === undefined ? [] : [{
      match: [{ uri: { prefix: "/delegated" } }],
      delegate: { name: delegate.metadata.name, namespace: delegate.metadata.namespace },
    }];
    const { tcp, tls } = this.#ports;
    const host = this.#spell(this.#front);
    const address = chance.of([`10.250.${this.#number}.1`, `fd00::${this.#number}`]);
    // An SNI host must be one of the hosts as written, and Istio does not complete it.
    const tlsMatch = [{ port: tls, sniHosts: [host] }];
    const hasTls = chance.once(2);
    // A deliberate difference: such a host is also sent short, and istiod gives it the HTTP routes.
    const hasHttp = !hasTls || host.includes(".");
    const root = this.#object(
      "VirtualService",
      {
        hosts: [host, ...chance.once(5) ? [address] : []],
        ...gateway === undefined ? {} : { gateways: this.#gatewayNames(gateway) },
        ...hasHttp ? { http: [...delegating, this.#httpRoute()] } : {},
        ...chance.once(2) ? { tcp: [{ match: [{ port: tcp }], route: this.#route(tcp) }] } : {},
        ...hasTls ? { tls: [{ match: tlsMatch, route: this.#route(tls) }] } : {},
        ...this.#exportTo(),
      },
      { namespace: this.#ruleNamespace() },
    );
    return delegate === undefined ? [root] : [root, delegate];
  }

  #gatewayNames({ metadata: { name } }: Manifest): string[] {
    const spellings = [name, `${this.#namespace}/${name}`, this.#full(String(name))];
    return [String(this.#chance.of(spellings)), ...this.#chance.once(2) ? ["mesh"] : []];
  }

  #httpRoute(): object {
    const chance = this.#chance;
    const { http } = this.#ports;
    // Istio does not complete authorities.
    if (chance.once(8)) return { redirect: { authority: this.#back } };
    return {
      route: this.#route(http),
      ...chance.once(4) ? { rewrite: { authority: this.#back } } : {},
      ...chance.of([
        {},
        { mirror: this.#destination(http) },
        { mirrors: [{ destination: this.#destination(http), percentage: { value: 50 } }] },
      ]),
    };
  }

  #route(port: number): object[] {
    const weights = this.#chance.of([[100], [80, 20]]);
    return weights.map((weight) => ({ destination: this.#destination(port), weight }));
  }

  #destination(number: number): object {
    const chance = this.#chance;
    return {
      host: this.#spell(chance.of([this.#front, this.#back])),
      ...chance.once(2) ? { subset: chance.of(["v1", "v2"]) } : {},
      ...chance.once(4) ? {} : { port: { number } },
    };
  }

  #spell(name: string): string {
    const full = this.#full(name);
    const partial = `${name}.${this.#namespace}`;
    return this.#chance.of([name, name, name, name, full, full, partial, name.toUpperCase()]);
  }

  #full(name: string): string {
    return `${name}.${this.#namespace}.svc.${this.#domain}`;
  }

  #servicePorts(): { name: string; number: number; protocol: string }[] {
    return Object.entries(this.#ports).map(([name, number]) => (
      { name, number, protocol: name.toUpperCase() }
    ));
  }

  #workload(labels: object): object {
    return { address: `10.100.${this.#number}.${++this.#addresses}`, labels };
  }

  #ruleNamespace(): string {
    return this.#chance.once(6) ? this.#chance.of(NAMESPACES) : this.#namespace;
  }

  #exportTo(): object {
    const chance = this.#chance;
    return chance.once(4) ? { exportTo: [chance.of([".", "*", ...NAMESPACES])] } : {};
  }

  /** `isTimed` forces a creation time, because istiod orders equally old services at random. */
  #object(kind: string, spec: object, { namespace = this.#namespace, isTimed = false } = {}) {
    const chance = this.#chance;
    const index = this.#objects++;
    const time = new Date(Date.UTC(2021 + chance.below(4), 0, 1, 0, this.#number, index));
    return manifest(kind, {
      name: `case${this.#number}-${index}`,
      ...namespace === "default" && chance.once(2) ? {} : { namespace },
      ...isTimed || chance.once(2) ? { creationTimestamp: time.toISOString() } : {},
    }, spec);
  }
}
