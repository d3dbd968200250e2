import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { hasAllocatedAddress } from "../../../lib/base/model/auto_address.ts";
import {
  clusterShareOf,
  isMachinesHost,
  machinesHost,
  movedServiceOf,
} from "../../../lib/base/model/cluster_move.ts";
import { generatedNames } from "../../../lib/base/model/generated_names.ts";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { loadKeys } from "../config/services/load_service.ts";

const HOST = "a.default.svc.cluster.local";
const MACHINES = "a-pinnace-machines.default.svc.cluster.local";
const KEYS = `ports: ["80:8080/HTTP", 7000]
endpoints: [192.0.2.1, { address: 192.0.2.2, ports: { tcp-7000: 7001 } }]
timeout: 20s
trafficPolicy: { loadBalancer: { simple: RANDOM } }`;

function objectsOf(keys: string) {
  const { loaded, text } = loadKeys(keys);
  assertEquals(text, "");
  const objects = loaded.resources.map(({ resource }) => renderResource(resource));
  const byKey = Object.fromEntries(objects.map((one) => [`${one.kind} ${one.metadata.name}`, one]));
  const names = Object.entries(generatedNames(loaded.summary))
    .flatMap(([kind, all]) => all.map((name) => `${kind} ${name}`));
  assertEquals(Object.keys(byKey), names);
  return byKey;
}

const at = (share: number) => objectsOf(`${KEYS}\ntoCluster: ${share}`);

Deno.test("cluster_move: at 0, the service's own entry and rule are as without the key", () => {
  const plain = objectsOf(KEYS);
  assertEquals(at(0)["ServiceEntry a"].spec, plain["ServiceEntry a"].spec);
  assertEquals(at(0)["DestinationRule a-host-1"].spec, plain["DestinationRule a"].spec);
});

Deno.test("cluster_move: no rule or route has the name that the application would use", () => {
  for (const share of [0, 5, 100]) {
    assertEquals(Object.keys(at(share)).filter((key) => key.endsWith(" a")), ["ServiceEntry a"]);
  }
});

Deno.test("cluster_move: the machines' entry and rule are the same at every share", () => {
  const plain = objectsOf(KEYS);
  for (const share of [0, 5, 100]) {
    const objects = at(share);
    const { spec } = objects["ServiceEntry a-pinnace-machines"];
    const { addresses } = at(0)["ServiceEntry a-pinnace-machines"].spec;
    assertEquals(spec, { ...plain["ServiceEntry a"].spec, hosts: [MACHINES], addresses });
    // A receiver allows only this address without a grant.
    assert(hasAllocatedAddress({ namespace: "default", hosts: [MACHINES], addresses }));
    assertEquals(objects["DestinationRule a-pinnace-machines"].spec, {
      ...plain["DestinationRule a"].spec,
      host: MACHINES,
    });
    assertEquals(clusterShareOf(objects["ServiceEntry a"].metadata.annotations), share);
  }
});

Deno.test("cluster_move: above 0, the pods get neither the machines nor their policy", () => {
  const objects = at(5);
  const { ports, endpoints, addresses } = objects["ServiceEntry a"].spec;
  assertEquals(ports.map(({ name }) => name), ["Outside-80", "Outside-7000"]);
  assertEquals(endpoints.map((one) => one.ports), [
    { "Outside-80": 8080, "Outside-7000": 7000 },
    { "Outside-80": 8080, "Outside-7000": 7001 },
  ]);
  assertEquals(addresses, objectsOf(KEYS)["ServiceEntry a"].spec.addresses);
  assertEquals(objects["DestinationRule a-host-1"], undefined);
});

Deno.test("cluster_move: each port has both types of route, without a weight of 0", () => {
  const shares = { 0: [[MACHINES, 100]], 5: [[MACHINES, 95], [HOST, 5]], 100: [[HOST, 100]] };
  for (const [share, weights] of Object.entries(shares)) {
    const { http, tcp } = at(Number(share))["VirtualService a-pinnace-machines"].spec;
    const routes = [80, 7000].map((number) => ({
      match: [{ port: number }],
      route: weights.map(([host, weight]) => ({ destination: { host, port: { number } }, weight })),
    }));
    assertEquals(tcp, routes);
    assertEquals(http, routes.map((route) => ({ ...route, timeout: "20s" })));
  }
});

Deno.test("cluster_move: a drained endpoint is in neither entry", () => {
  const objects = objectsOf(
    "endpoints: [192.0.2.1, { address: 192.0.2.2, drain: true }]\ntoCluster: 5",
  );
  for (const name of ["a", "a-pinnace-machines"]) {
    assertEquals(objects[`ServiceEntry ${name}`].spec.endpoints, [{ address: "192.0.2.1" }]);
  }
});

Deno.test("cluster_move: the longest names get distinct hosts that fit in a DNS label", () => {
  const hosts = ["x", "y"].map((last) => {
    const name = "n".repeat(62) + last;
    const objects = objectsOf(`name: ${name}\nendpoints: [192.0.2.1]\ntoCluster: 5`);
    const { metadata, spec } = objects[`ServiceEntry ${name}-pinnace-machines`];
    assertEquals(movedServiceOf(metadata.name), name);
    assertEquals(spec.hosts, [machinesHost(`${name}.default.svc.cluster.local`)]);
    assertEquals(spec.hosts[0].indexOf("."), 63);
    assert(isMachinesHost(spec.hosts[0]));
    return spec.hosts[0];
  });
  assertNotEquals(hosts[0], hosts[1]);
});
