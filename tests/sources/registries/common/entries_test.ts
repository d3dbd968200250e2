import { assert, assertEquals, assertMatch } from "@std/assert";
import { OUT_OF_SERVICE_ANNOTATION } from "../../../../lib/base/model/registry_annotation.ts";
import { Catalogue, LIMITS } from "../../../../lib/sources/registries/common/catalogue.ts";
import {
  portsOf as storedPorts,
  toEntries,
} from "../../../../lib/sources/registries/common/entries.ts";
import {
  labelsOf,
  localityOf,
  MAX_WEIGHT_SUM,
} from "../../../../lib/sources/registries/common/instances.ts";
import { Outbox } from "../../../../lib/sources/registries/common/outbox.ts";
import type { Port } from "../../../../lib/sources/registries/common/ports.ts";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import {
  Bridge,
  CONFIG,
  DEFAULTS,
  GRACE,
  type InstanceInput,
  MemorySet,
  service,
} from "./fixture.ts";
import { entryOptions } from "../../../../lib/sources/registries/common/options.ts";

const OPTIONS = entryOptions(CONFIG, DEFAULTS);

function convert(instances: InstanceInput[], ports: readonly Port[] = [], keys = {}) {
  return toEntries(service("a", ...instances), "a.test", ports, { ...OPTIONS, ...keys }, Infinity);
}

function weightsOf(...weights: number[]) {
  const { entries } = convert(weights.map((weight, at) => ({ port: at + 1, weight })));
  return entries[0]!.endpoints!.map(({ weight }) => weight!);
}

/** Describes each entry as its name, its port and the ports of its endpoints. */
function portsOf({ set }: Bridge): string[] {
  return set.names().map((name) => set.get(name)!).flatMap(({ name, ports, endpoints }) =>
    ports.map((port) =>
      `${name} ${port.number}/${port.protocol} ${endpoints.map((one) => one.ports[port.name])}`
    )
  );
}

Deno.test("registry entries: declared protocols map to Istio's", () => {
  const expected = {
    HTTP: [undefined, "", "http", "HTTP/1.1", "rest"],
    GRPC: ["tri", "Triple", "grpc"],
    HTTP2: ["http2", "h2c"],
    TCP: ["dubbo", "tcp", "thrift", "constructor"],
  };
  for (const [istio, spellings] of Object.entries(expected)) {
    for (const protocol of spellings) {
      assertEquals(convert([{ protocol }]).entries[0]!.ports[0]!.protocol, istio, protocol);
    }
  }
});

Deno.test("registry entries: each protocol has its own port and only its own endpoints", async () => {
  const [dubbo, tri] = [{ port: 20880, protocol: "dubbo" }, { port: 50051, protocol: "tri" }];
  await using bridge = await Bridge.start([service("a", dubbo)]);
  await bridge.update(service("a", tri, dubbo));
  assertEquals(portsOf(bridge), ["a.test 20880/TCP 20880", "a.test 50051/GRPC 50051"]);
  await bridge.update(service("a", { ...tri, port: 50052 }));
  await bridge.restart();
  await bridge.sync(service("a", { ...tri, port: 50052 }));
  assertEquals(portsOf(bridge), [
    "a.test 20880/TCP ",
    "a.test.50051 50051/GRPC 50052",
    "port-50051.a.test 50051/GRPC 50052",
  ]);
  await bridge.unlist("a");
  await bridge.clock.advance(GRACE);
  assertEquals(portsOf(bridge), []);
});

Deno.test("registry entries: a rolling change of protocol keeps the port", async () => {
  for (const port of [undefined, 80]) {
    const [next, number] = [{ address: "127.0.0.2", protocol: "grpc" }, port ?? 8080];
    await using bridge = await Bridge.start([service("a", 1)], { port });
    await bridge.update(service("a", 1, next));
    assertEquals(portsOf(bridge), [`a.test ${number}/HTTP 8080,8080`]);
    assertMatch((await bridge.findings())[0]!.message, /127.0.0.2 declares GRPC, but port/);
    await bridge.update(service("a", next));
    assertEquals([portsOf(bridge), await bridge.rules()], [[`a.test ${number}/GRPC 8080`], []]);
  }
});

Deno.test("registry entries: `port` and `protocol` apply while they are set", async () => {
  const both = service("a", 1, 2, { port: 9090, protocol: "tri" });
  await using bridge = await Bridge.start([both]);
  const before = portsOf(bridge);
  await bridge.restart({ port: 80, protocol: "HTTP2" });
  await bridge.sync(both);
  assertEquals(portsOf(bridge), ["a.test 80/HTTP2 8080,9090,8080"]);
  await bridge.restart();
  await bridge.sync(both);
  assertEquals(portsOf(bridge), before);
});

Deno.test("registry entries: a weight does not depend on the others until the sum is too large", () => {
  assertEquals(weightsOf(1, 2), [100, 200]);
  assertEquals(weightsOf(1, 2, 0.01, 2.7, 10_000, 1e-9), [100, 200, 1, 270, 1_000_000, 1]);
  assertEquals(weightsOf(300_000, 600_000), [3_000_000, 6_000_000]);
  const many = weightsOf(...Array(5000).fill(10_000), Infinity);
  assert(many.reduce((a, b) => a + b) <= MAX_WEIGHT_SUM && many.every((one) => one >= 1));
});

Deno.test("registry entries: invalid instances are reported, and the others served", () => {
  const invalid = [
    "",
    "0.0.0.0",
    "::",
    "unix:///run/a",
    "127.0.0.1:80",
    "127.0.0.01",
    "a_b",
    "::1%lo",
  ];
  const { entries, problems } = convert([
    ...invalid.map((address) => ({ address })),
    ...[0, -1, 65536, 1.5].map((port) => ({ port })),
    ...[NaN, -1].map((weight) => ({ weight })),
    { address: "[0:0::0001]" },
    { address: "::1", weight: 2 },
    2,
    2,
  ]);
  assertEquals(problems.length, invalid.length + 6);
  const endpoints = entries[0]!.endpoints!.map(({ address, weight }) => [address, weight]);
  assertEquals(endpoints, [["127.0.0.2", 100], ["::1", 200]]);
  assertEquals(convert([{ port: 0 }]).entries, []);
  assertEquals(convert([{ port: 0 }], [], { port: 80 }).entries[0]!.endpoints![0]!.ports, {
    http: 80,
  });
});

Deno.test("registry entries: resolution is DNS only while an endpoint is a host name", async () => {
  await using bridge = await Bridge.start([service("a", 1, { address: "LocalHost" })]);
  assertEquals(bridge.entry("a").resolution, "DNS");
  assertEquals(bridge.entry("a").endpoints[1]!.address, "localhost");
  await bridge.update(service("a"));
  assertEquals(bridge.entry("a").resolution, "STATIC");
});

Deno.test("registry entries: metadata cannot set a host, network, identity or TLS mode", () => {
  const reserved = [
    ...["istio.hostname", "istio-locality", "istio.io/rev", "topology.istio.io/network"],
    ...["security.istio.io/tlsMode", "networking.istio.io/tunnel", "topology.kubernetes.io/zone"],
    ...["kubernetes.io/hostname", "pinnace-source", "pinnace-failover-0"],
  ];
  const kept = { network: "n", serviceAccount: "admin", "app.kubernetes.io/name": "a" };
  const metadata = { ...Object.fromEntries(reserved.map((key) => [key, "x"])), ...kept };
  const { hosts, labels, endpoints } = convert([{ metadata }]).entries[0]!;
  assertEquals([hosts, labels], [["a.test"], undefined]);
  assertEquals(endpoints, [
    { address: "127.0.0.1", ports: { http: 8080 }, labels: kept, locality: "", weight: 100 },
  ]);
});

Deno.test("registry entries: labels are limited in number and size, and `version` stays", () => {
  for (const [value, count] of [["x", 32], ["x".repeat(63), 31]] as const) {
    const many = Array.from({ length: 100 }, (_, at) => [`key${100 + at}`, value]);
    const labels = labelsOf({ ...Object.fromEntries(many), version: "v1" });
    assertEquals([Object.keys(labels).length, labels.version], [count - Number(count < 32), "v1"]);
  }
  assertEquals(labelsOf(JSON.parse('{"__proto__":"a","n":1,"m":null,"e":""}')), { e: "" });
  assertEquals(labelsOf({ long: "x".repeat(64) }), {});
});

Deno.test("registry entries: a locality keeps its valid start", () => {
  const cases = { "a/b/c": "a/b/c", "a/b/c/d": "a/b/c", "a//c": "a", "/b": "", "a/b c": "a" };
  for (const [text, locality] of Object.entries(cases)) assertEquals(localityOf(text), locality);
});

Deno.test("registry entries: any instances give valid entries, in any order", async () => {
  const instance = fc.record({
    address: fc.oneof(
      fc.constantFrom("127.0.0.1", "127.0.0.2", "localhost"),
      fc.ipV6(),
      fc.string(),
    ),
    port: fc.constantFrom(0, 80, 81, 82, 70_000),
    weight: fc.oneof(fc.constant(1), fc.double()),
    healthy: fc.boolean(),
    protocol: fc.constantFrom(undefined, "tri", "dubbo", "http"),
    locality: fc.string(),
    metadata: fc.dictionary(fc.string(), fc.string(), { maxKeys: 3 }),
  });
  const keys = fc.record({
    port: fc.constantFrom(undefined, 81),
    protocol: fc.constantFrom(undefined, "TCP"),
  });
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.array(instance), keys), { maxLength: 5 }), (steps) => {
      let ports: Port[] = [];
      for (const [instances, keys] of steps) {
        const { entries } = convert(instances, ports, keys);
        assertEquals(convert(instances.toReversed(), ports, keys).entries, entries);
        new MemorySet().apply(entries, []);
        ports = storedPorts(entries);
        assertEquals(new Set(ports.map(({ number }) => number)).size, ports.length);
        assertEquals(new Set(entries.map(({ name }) => name)).size, entries.length);
        assertEquals(new Set(ports.map(({ protocol }) => protocol)).size, ports.length);
      }
    }),
    runs(2000),
  );
});

Deno.test("registry entries: limits refuse new services and endpoints, and keep the old", () => {
  const limits = { ...LIMITS, services: 3, endpointsPerService: 3, endpoints: 5 };
  const catalogue = new Catalogue(new Outbox(new MemorySet(), () => {}), OPTIONS, limits);
  const all = [service("x".repeat(3000), 1), ...[..."abcd"].map((id) => service(id, 1, 2, 3, 4))];
  for (const one of [...all, ...all]) catalogue.write(one);
  assertEquals(catalogue.slots().map(({ endpoints }) => endpoints).toArray(), [3, 2, 0]);
  assertEquals(catalogue.findings.list().map(({ message }) => message.split(": ")[1]), [
    "its name has more than 2048 characters",
    "a service has at most 3 endpoints",
    "a source has at most 5 endpoints",
    "a source has at most 5 endpoints",
    "a source has at most 3 services",
  ]);
});

Deno.test("registry entries: are marked only while no registered instance takes traffic", () => {
  const { entries: [first] } = convert([{}]);
  const isMarked = (...instances: InstanceInput[]) =>
    OUT_OF_SERVICE_ANNOTATION in convert(instances, storedPorts([first!])).entries[0]!.annotations!;
  assert(isMarked({ healthy: false }) && isMarked({ weight: 0 }));
  assert(!isMarked({ healthy: false }, { port: 81 }) && !isMarked({ address: "not valid" }));
});
