/**
 * Generates the manifests of a small mesh, reproducibly for a seed.
 *
 * @module
 */
import { Dice } from "./dice.ts";
import { destinationRule, type Service, virtualServices } from "./generate_rules.ts";
import type { Case, Manifest, Port } from "./manifest.ts";

const NAMES = ["a", "b", "c", "d"];

/** The protocols that each port number takes. Undefined leaves it to be detected. */
const PROTOCOLS: Readonly<Record<number, readonly (string | undefined)[]>> = {
  80: ["HTTP"],
  8080: ["HTTP", "HTTP", "HTTP2", "GRPC", "GRPC-WEB", undefined],
  443: ["TLS", "HTTPS"],
  5432: ["TCP"],
  9000: ["HTTP", "TCP", "TLS", undefined],
};

export function generate(seed: number): Case {
  const dice = new Dice(seed);
  const manifests: Manifest[] = [];
  const services: Service[] = [];
  const add = (kind: string, name: string, namespace: string, spec: object, more = {}) => {
    const metadata = { name, namespace };
    const manifest = { apiVersion: "networking.istio.io/v1", kind, metadata, spec, ...more };
    manifests.push(JSON.parse(JSON.stringify(manifest))); // drops undefined fields
  };
  for (const [index, name] of NAMES.slice(0, dice.pick([2, 3, 3, 4])).entries()) {
    const namespace = dice.pick(["shop", "shop", "lab"]);
    const ports = dice.some(["80", "80", "8080", "443", "5432", "9000"], 3).map((number): Port => {
      const protocol = dice.pick(PROTOCOLS[Number(number)]!);
      const target = dice.maybe(0.4, () => ({ targetPort: 7000 + index }));
      return {
        name: `p${number}`,
        number: Number(number),
        ...(protocol && { protocol }),
        ...target,
      };
    });
    const opaque = ports.some(({ protocol }) => protocol === "TCP" || protocol === undefined);
    const hosts = dice.some([
      `${name}.shop.test`,
      `${name}2.example.com`,
      `${name}.${namespace}.svc.cluster.local`,
      `*.${name}.test`,
    ], opaque ? 1 : 2);
    // Entries that TCP cannot tell apart are a conflict, which the two resolve differently.
    const addresses = dice.maybe(opaque && index > 0 ? 1 : 0.4, () => [`198.51.100.${index + 1}`]);
    const exportTo = dice.maybe(0.15, () => dice.pick([["."], ["*"], ["shop"], ["lab"]]));
    const split = ports.length > 1 && dice.chance(0.2);
    const workloads = ["v1", "v2", "v2"].slice(0, dice.pick([2, 2, 3])).map((version, i) => ({
      address: `192.0.2.${10 * (index + 1) + i}`,
      labels: { app: name, version },
      weight: dice.maybe(0.1, () => 2),
      ports: dice.maybe(split ? 0 : 0.2, () => ({ [ports[0]!.name]: 7100 })),
    }));
    // istiod forgets the target ports of a second entry with resolution NONE.
    const source = dice.pick(["inline", "inline", "selected", "dns", split ? "selected" : "none"]);
    const backing = {
      inline: { resolution: "STATIC", endpoints: workloads },
      selected: { resolution: "STATIC", workloadSelector: { labels: { app: name } } },
      dns: {
        resolution: "DNS",
        endpoints: dice.maybe(hosts.some((host) => host.startsWith("*")) ? 1 : 0.5, () => {
          return workloads.map((one, i) => ({ ...one, address: `${name}${i}.backend.test` }));
        }),
      },
      none: { resolution: "NONE" },
    }[source];
    const location = dice.maybe(0.5, () => "MESH_INTERNAL");
    for (const [i, own] of (split ? [ports.slice(0, 1), ports.slice(1)] : [ports]).entries()) {
      const spec = { hosts, addresses, ports: own, location, exportTo, ...backing };
      add("ServiceEntry", `${name}${i}`, namespace, spec);
    }
    for (const [i, workload] of (source === "selected" ? workloads : []).entries()) {
      const entry = `${name}-vm${i}`;
      const health = dice.maybe(0.4, () => ({
        metadata: {
          name: entry,
          namespace,
          annotations: { "proxy.istio.io/health-checks-enabled": "true" },
        },
        status: { conditions: [{ type: "Healthy", status: dice.pick(["True", "False"]) }] },
      }));
      add("WorkloadEntry", entry, namespace, workload, health);
    }
    for (const host of hosts) services.push({ host, namespace, ports, subsets: dice.chance(0.5) });
  }
  for (const [i, service] of services.entries()) {
    const namespace = dice.pick([service.namespace, service.namespace, "shop"]);
    if (service.subsets || dice.chance(0.2)) {
      add("DestinationRule", `rule${i}`, namespace, destinationRule(dice, service, namespace));
    }
    const homes = dice.pick([[], [], [namespace], [namespace], [namespace], [namespace, "lab"]]);
    const wildcard = service.host.endsWith(".shop.test") ? "*.example.com" : "*.shop.test";
    // Istio's ports for a host without a service are arbitrary if VirtualServices compete.
    const otherHosts = homes.length === 1 && dice.chance(0.3)
      ? [i === 0 ? wildcard : `other${i}.example.net`]
      : [];
    for (const [j, home] of homes.entries()) {
      const place = { namespace: home, otherHosts };
      for (
        const [name, spec] of virtualServices(dice, `routes${i}${j}`, service, services, place)
      ) {
        add("VirtualService", name, home, spec);
      }
    }
  }
  // In Istio, a rule that selects other workloads still hides a wildcard rule.
  if (dice.chance(0.4) && !JSON.stringify(manifests).includes("matchLabels")) {
    const wide = { ...dice.pick(services), host: dice.pick(["*.test", "*.local"]), subsets: false };
    const namespace = dice.pick(["shop", "lab", "istio-system"]);
    add("DestinationRule", "wide", namespace, destinationRule(dice, wide, namespace));
  }
  if (dice.chance(0.25)) {
    const some = dice.pick(services);
    const hosts = dice.some(["./*", "lab/*", `*/${some.host}`, "*/*.test"], 2);
    const workloadSelector = dice.maybe(0.3, () => ({ labels: { app: dice.pick(["web", "x"]) } }));
    add("Sidecar", "scope", "shop", { workloadSelector, egress: [{ hosts }] });
  }
  return { name: `generated ${seed}`, manifests, namespace: dice.pick(["shop", "shop", "lab"]) };
}
