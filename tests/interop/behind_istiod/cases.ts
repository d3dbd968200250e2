/**
 * The examples and fixed cases of the comparison behind istiod.
 *
 * @module
 */
import { loadAll } from "js-yaml";
import { EXAMPLE_NAMES } from "../../example_names.ts";

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Readonly<Record<string, unknown>>;
  readonly spec: object;
  readonly status?: object;
}

/** One file. All cases are loaded together, so each needs its own names and hosts. */
export interface Case {
  readonly name: string;
  readonly manifests: readonly Manifest[];
  /** The sorted endpoint addresses of clusters that a sidecar in `shop` must get. */
  readonly endpoints?: Readonly<Record<string, readonly string[]>>;
  /** Clusters that a route or listener of some proxy must refer to. */
  readonly routed?: readonly string[];
}

export const HEALTH_CHECKS = "proxy.istio.io/health-checks-enabled";

const EXAMPLES = new URL("../../../docs/examples/", import.meta.url);

export function manifest(kind: string, metadata: Manifest["metadata"], spec: object): Manifest {
  return { apiVersion: "networking.istio.io/v1", kind, metadata, spec };
}

/** Returns the manifests of `docs/examples`. */
export function examples(): Case[] {
  return EXAMPLE_NAMES.map((name) => ({
    name: `example-${name}`,
    manifests: loadAll(
      Deno.readTextFileSync(new URL(`${name}/istio.yaml`, EXAMPLES)),
    ) as Manifest[],
  }));
}

/** Returns the cases with known results, for a cluster domain. */
export function fixtures(domain: string): Case[] {
  const till = `till.shop.svc.${domain}`;
  return [{
    name: "short-names",
    manifests: [
      entry("till", [till], 7001, ["10.1.0.1", "10.1.0.2"]),
      inShop("DestinationRule", "till", { host: "till", subsets: [subset("v2")] }),
      inShop("VirtualService", "till", { hosts: ["till"], http: [routeTo("till", "v2")] }),
    ],
    endpoints: { [`outbound|7001|v2|${till}`]: ["10.1.0.2"] },
    routed: [`outbound|7001|v2|${till}`],
  }, {
    name: "workload-health",
    manifests: [
      inShop("ServiceEntry", "vm", {
        hosts: ["vm.shop.test"],
        ports: [{ name: "http", number: 7002, protocol: "HTTP" }],
        resolution: "STATIC",
        workloadSelector: { labels: { app: "vm" } },
      }),
      ...["True", "False"].map((status, index) => ({
        ...manifest(
          "WorkloadEntry",
          { name: `vm-${index}`, namespace: "shop", annotations: { [HEALTH_CHECKS]: "true" } },
          { address: `10.2.0.${index + 1}`, labels: { app: "vm" } },
        ),
        status: { conditions: [{ type: "Healthy", status }] },
      })),
    ],
    endpoints: { "outbound|7002||vm.shop.test": ["10.2.0.1"] },
  }, {
    name: "same-host-other-port",
    manifests: [
      entry("mq-a", ["mq.shop.test"], 7003, ["10.3.0.1"]),
      entry("mq-b", ["mq.shop.test"], 7004, ["10.3.0.2"]),
    ],
    endpoints: {
      "outbound|7003||mq.shop.test": ["10.3.0.1"],
      "outbound|7004||mq.shop.test": ["10.3.0.2"],
    },
  }, {
    name: "rule-for-one-host",
    manifests: [
      entry("pair", ["a.pair.test", "b.pair.test"], 7005, ["10.4.0.1", "10.4.0.2"]),
      inShop("DestinationRule", "pair", { host: "a.pair.test", subsets: [subset("v1")] }),
      inShop("VirtualService", "pair", {
        hosts: ["a.pair.test"],
        http: [{
          match: [{ uri: { regex: "/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}" } }],
          ...routeTo("a.pair.test", "v1"),
        }],
      }),
    ],
    routed: ["outbound|7005|v1|a.pair.test", "outbound|7005||b.pair.test"],
  }, {
    name: "no-protocol",
    manifests: [inShop("ServiceEntry", "plain", {
      hosts: ["plain.shop.test"],
      addresses: ["240.1.0.1"],
      ports: [{ name: "web", number: 7006 }],
      resolution: "STATIC",
      endpoints: [{ address: "10.5.0.1" }],
    })],
    routed: ["outbound|7006||plain.shop.test"],
  }];
}

export function subset(version: string): object {
  return { name: version, labels: { version } };
}

function inShop(kind: string, name: string, spec: object): Manifest {
  return manifest(kind, { name, namespace: "shop" }, spec);
}

function entry(name: string, hosts: string[], number: number, addresses: string[]): Manifest {
  return inShop("ServiceEntry", name, {
    hosts,
    ports: [{ name: `http-${number}`, number, protocol: "HTTP" }],
    resolution: "STATIC",
    endpoints: addresses.map((address, at) => ({ address, labels: { version: `v${at + 1}` } })),
  });
}

function routeTo(host: string, subset: string): object {
  return { route: [{ destination: { host, subset } }] };
}
