/**
 * Generates random services that use every traffic setting.
 *
 * @module
 */
import { assert } from "@std/assert";
import { check } from "../../../lib/core/config/check.ts";
import { normaliseService } from "../../../lib/core/config/services/normalise.ts";
import { serviceSchema } from "../../../lib/core/config/services/schema.ts";
import { convertService } from "../../../lib/core/convert/convert.ts";
import { renderResource } from "../../../lib/core/convert/render.ts";
import type { GeneratedKind } from "../../../lib/base/model/generated_names.ts";
import { mcpResourceCodec } from "../../../lib/base/wire/messages.ts";
import { Chance } from "./chance.ts";

/** An object generated from a service, in both encoded and rendered form. */
export interface GeneratedObject {
  readonly title: string;
  readonly kind: GeneratedKind;
  readonly question: unknown;
}

const DEFAULTS = { namespace: "default", domain: "svc.cluster.local", exportTo: ["*"] };

const HOSTS = [
  ["orders.example.com"],
  ["*.example.com"],
  ["a.example.com", "*.example.com"],
  ["*.a.example.com", "*.example.com", "example.org"],
  ["Orders.Example.com"],
  ["orders"],
  ["a.example.com", "b.example.com", "c.example.com"],
];
const PORTS = ["80/HTTP", "81/HTTP2", "82/GRPC", "83/GRPC-WEB", "443/HTTPS", "444:8444/TLS"];
const STREAM_PORTS = [5432, "6379/REDIS", "27017/MONGO", "53/UDP"];
const EXPORTS = [["*"], ["."], ["~"], ["shop", "."], ["default"]];
const VERSIONS = ["v1", "v2", "v3", "1.10", "a b", "canary"];
const LOCALITIES = ["eu/fra/a", "eu/fra/b", "eu/ams", "eu", "us/nyc", undefined];
const FAILOVERS = [["eu/fra", "eu"], ["us/nyc", "eu/fra/a", "eu"], ["ap"], ["eu"]];

/** Some are valid only beside `failover`, and some only without it or without `tls`. */
const POLICY_SETTINGS = [
  { connectionPool: { tcp: { tcpKeepalive: { time: "60s" } } } },
  { loadBalancer: { consistentHash: { useSourceIp: true } } },
  { loadBalancer: { simple: "LEAST_REQUEST", warmup: { duration: "5s" } } },
  { loadBalancer: { zoneAwareLbSetting: { enabled: true } } },
  { outlierDetection: { consecutiveLocalOriginFailures: 2 } },
  { outlierDetection: { splitExternalLocalOriginErrors: false, consecutive5xxErrors: 3 } },
  { tls: { mode: "ISTIO_MUTUAL" } },
];

/** Yields the objects generated from `count` services, skipping services that are rejected. */
export function* randomServiceObjects(seed: number, count: number): Iterable<GeneratedObject> {
  for (let number = 0; number < count; number++) {
    const chance = new Chance((seed + Math.imul(number, 0x9e3779b1)) >>> 0);
    const written = randomService(chance);
    const checked = check(serviceSchema, written);
    assert(checked.ok, JSON.stringify([written, checked]));
    const { service, problems } = normaliseService(checked.value, DEFAULTS);
    if (problems.some(({ severity }) => severity === "error")) continue;
    for (const { kind, resource } of convertService(service).resources) {
      const { metadata, body } = mcpResourceCodec.decode(resource.bytes);
      const [namespace, name] = resource.name.split("/");
      const { labels, annotations } = metadata!;
      const spec = body!.value.toBase64();
      const rendered = renderResource(resource).spec;
      yield {
        title: `service ${number} of seed ${seed}: ${JSON.stringify(written)}`,
        kind,
        question: { kind, name, namespace, labels, annotations, spec, written: rendered },
      };
    }
  }
}

/** Returns a service with mostly valid fields, so that most services are accepted. */
function randomService(chance: Chance): unknown {
  const hosts = chance.of(HOSTS);
  const ports = chance.once(4) && hosts.length === 1
    ? [chance.of(STREAM_PORTS), ...chance.list(2, () => chance.of(PORTS))]
    : [chance.of(PORTS), ...chance.list(3, () => chance.of(PORTS))];
  const endpoints = Array.from({ length: 1 + chance.below(5) }, (_, index) => ({
    address: `10.0.0.${index + 1}`,
    labels: { version: chance.of(VERSIONS), color: chance.of(["blue", "green"]) },
    locality: chance.of(LOCALITIES),
    ...(chance.once(4) ? { drain: true } : {}),
    ...(chance.once(6) ? { weight: chance.below(5) } : {}),
  }));
  const names = chance.list(3, () => chance.of(["v1", "v2", "v3", "canary", "blue"]));
  const split = Object.fromEntries(names.map((name) => [name, chance.below(100)]));
  const hasSplit = Object.values(split).some((weight) => weight > 0);
  return {
    name: chance.of(["orders", "o".repeat(253), "a.b-c"]),
    namespace: chance.of(["default", "shop"]),
    hosts,
    ports: [...new Set(ports)],
    addresses: ["240.0.0.1"],
    endpoints,
    exportTo: chance.of(EXPORTS),
    labels: chance.once(3) ? { team: "shop" } : {},
    ...(hasSplit ? { split } : {}),
    ...(chance.once(2) ? { subsets: { blue: { color: "blue" } } } : {}),
    ...(chance.once(2) ? { failover: chance.of(FAILOVERS) } : {}),
    ...(chance.once(3) ? { minHealthy: chance.of(["50%", 0.3, 1]) } : {}),
    ...(chance.once(3) ? { tls: true } : {}),
    ...(chance.once(2) ? { trafficPolicy: randomPolicy(chance) } : {}),
  };
}

function randomPolicy(chance: Chance): object {
  const portLevelSettings = chance.list(2, () => ({
    port: { number: chance.of([80, 443, 5432]) },
    ...chance.of<object>(POLICY_SETTINGS),
  }));
  return {
    ...chance.of<object>(POLICY_SETTINGS),
    ...(chance.once(4) ? { proxyProtocol: { version: "V2" } } : {}),
    portLevelSettings,
  };
}
