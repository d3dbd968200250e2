/** What a replica writes for a service with `toCluster`, as the cluster's Service and pods change. */
import { assertEquals, assertMatch } from "@std/assert";
import { jsonResponse } from "../../../comparison/memory_api.ts";
import {
  AT_ONCE,
  EDIT_TIME,
  file,
  GATEWAY_ROUTE,
  Move,
  route,
  WEB,
} from "../../../comparison/moving_service.ts";
import { SLICES } from "../../../comparison/pods.ts";
import { blocksOf, create } from "../../../comparison/tls_service.ts";

for (const mode of ["separate", "merge"]) {
  Deno.test(`moves, ${mode}: at 0, the machines join the Service and outweigh its pods`, async () => {
    await using move = new Move(mode);
    await move.save(file(0, "ports: ['80:8080/HTTP']\nendpoints: [10.0.0.1, '10.0.0.2:8081']"));
    await move.setPod(true);
    await move.addService();
    assertEquals([await move.served(), move.block, move.notices], [["web", 0], "", ""]);
    const objects = await move.receiver.objects();
    const { spec } = objects.find(({ name }) => name === "shop/a");
    const endpoints = spec.endpoints ?? objects.map((one) => one.spec)
      .filter(({ labels }) =>
        labels?.["pinnace-entry"] === spec.workloadSelector.labels["pinnace-entry"]
      );
    assertEquals(endpoints.map(({ weight }) => weight >= 10_000), [true, true]);
    assertEquals(endpoints.map(({ ports }) => ports?.web ?? 8080).sort(), [8080, 8081]);
    assertEquals(objects.filter(({ kind }) => kind === "DestinationRule"), []);
  });

  for (const share of [50, 100]) {
    Deno.test(`moves, ${mode}: at ${share}, the machines join only while no pod is ready`, async () => {
      await using move = new Move(mode);
      await move.addService();
      await move.setPod(true);
      await move.save(file(share));
      assertEquals([await move.served(), move.notices], [["Outside-80", share], ""]);
      await move.setPod(true, "other");
      await move.setPod(false);
      assertEquals([await move.served(), blocksOf(move.site)], [["web", 0], {}]);
      assertMatch(move.notices, new RegExp(`machines take the pods' ${share}% now`));
      await move.setPod(true);
      assertEquals([await move.served(), move.notices], [["Outside-80", share], ""]);
    });
  }

  Deno.test(`moves, ${mode}: pods that crash during the stages of an edit are replaced at once`, async () => {
    await using move = new Move(mode);
    await move.addService();
    await move.setPod(true);
    await move.save(file(0));
    await move.publish(move.site, file(50));
    for (const ready of [false, true, false, true, false]) {
      await move.setPod(ready);
      assertEquals((await move.served())[0], ready ? "Outside-80" : "web");
      await move.time.sleep(2000);
    }
  });

  Deno.test(`moves, ${mode}: without the key, a Service gets nothing until a pod is ready`, async () => {
    await using move = new Move(mode);
    await move.addService();
    await move.save(file(0));
    await move.save(file());
    assertEquals([await move.served(), blocksOf(move.site)], [["web", undefined], {}]);
    await move.setPod(true);
    assertEquals(await move.served(), ["http-80", undefined]);
    assertMatch(move.block, /is that of the Kubernetes Service shop\/a.*add `toCluster: 0`/);
  });

  Deno.test(`moves, ${mode}: a partial share waits for someone else's route`, async () => {
    await using move = new Move(mode);
    await move.addService();
    await move.setPod(true);
    const remove = await create(move, GATEWAY_ROUTE);
    await move.save(file(0));
    assertEquals(move.block, "");
    await move.save(file(50));
    assertEquals(await move.served(), ["web", 0]);
    assertMatch(move.block, /waits at 0, because the VirtualService shop\/front /);
    await move.save(file(100));
    assertEquals([await move.served(), move.block], [["Outside-80", 100], ""]);

    await move.save(file(20));
    assertEquals(await move.served(), ["Outside-80", 100]);
    await move.setPod(false);
    assertEquals(await move.served(), ["web", 0]);
    await remove();
    await move.time.sleep(EDIT_TIME);
    assertEquals([await move.served(), move.block], [["web", 0], ""]);
    await move.setPod(true);
    assertEquals(await move.served(), ["Outside-80", 20]);
  });
}

Deno.test("moves: a partial share also waits for the site's own route in another file", async () => {
  await using move = new Move("separate", { confined: false });
  await move.addService();
  await move.setPod(true);
  await move.save([...file(0), GATEWAY_ROUTE]);
  assertEquals(move.block, "");
  await move.save([...file(50), GATEWAY_ROUTE]);
  assertEquals(await move.served(), ["web", 0]);
  assertMatch(move.block, /waits at 0, because the VirtualService shop\/front in another file /);
  await move.save([...file(100), GATEWAY_ROUTE]);
  assertEquals([await move.served(), move.block], [["Outside-80", 100], ""]);

  const { http } = file(50).find(({ kind }) => kind === "VirtualService").spec;
  await move.save([...file(50), { ...GATEWAY_ROUTE, spec: { ...GATEWAY_ROUTE.spec, http } }]);
  assertEquals([await move.served(), move.block], [["Outside-80", 50], ""]);
});

const UNUSABLE = {
  "no port": { ports: null },
  "only another port": { ports: [{ name: "metrics", port: 9090 }] },
  "a published pod that has crashed": {
    endpoints: [{ conditions: { ready: true, serving: false } }],
  },
  "a published pod that ends": { endpoints: [{ conditions: { ready: true, terminating: true } }] },
  "DNS names": { addressType: "FQDN" },
};

Deno.test("moves: a pod counts only if its slice has the port, and it can serve", async () => {
  await using move = new Move();
  await move.addService();
  await move.save(file(50));
  for (const [name, slice] of Object.entries(UNUSABLE)) {
    await move.setPod(true);
    assertEquals(await move.served(), ["Outside-80", 50], name);
    await move.setPod(true, "a", slice);
    assertEquals(await move.served(), ["web", 0], name);
  }
});

Deno.test("moves: the route leads to the machines while there is no Service", async () => {
  await using move = new Move();
  await move.save(file(50));
  assertEquals(await move.served(), ["Outside-80", 0]);
  await move.setPod(true);
  await move.addService();
  assertEquals(await move.served(), ["Outside-80", 50]);
});

function appRule(spec: object) {
  return { kind: "DestinationRule", name: "shop/a", spec: { host: "a", ...spec } };
}

Deno.test("moves: at 0, the application can have a DestinationRule of its own name", async () => {
  await using move = new Move();
  const keys = "ports: [80/HTTP]\nendpoints: [10.0.0.1]\n" +
    "trafficPolicy: { connectionPool: { tcp: { maxConnections: 5 } } }";
  await move.save(file(undefined, keys));
  await move.save(file(0, keys));
  const rules = (await move.receiver.objects()).filter(({ kind }) => kind === "DestinationRule");
  assertEquals(rules.map(({ name }) => name).sort(), ["shop/a-host-1", "shop/a-pinnace-machines"]);
  await move.addService();
  await create(move, appRule({ trafficPolicy: { tls: { mode: "ISTIO_MUTUAL" } } }));
  for (const share of [50, 0]) await move.save(file(share, keys));
  assertEquals(blocksOf(move.site), {});
});

const OUTLIERS = { outlierDetection: { consecutive5xxErrors: 5 } };

Deno.test("moves: at 0, a policy that takes a gateway's calls from the machines is reported", async () => {
  await using move = new Move();
  await move.addService();
  await create(move, GATEWAY_ROUTE);
  await move.save(file(0));
  for (
    const [trafficPolicy, expected] of [
      [OUTLIERS, /shop\/front .* can reach the pods, .* shop\/a has `outlierDetection`/],
      [{ loadBalancer: { simple: "RANDOM" } }, /can reach the pods, .*RANDOM/],
      [{ tls: { mode: "ISTIO_MUTUAL" } }, /fails at the machines, .* `tls`/],
      [{ ...OUTLIERS, loadBalancer: { localityLbSetting: { enabled: false } } }, /^$/],
      [{ loadBalancer: { simple: "ROUND_ROBIN" } }, /^$/],
    ]
  ) {
    const remove = await create(move, appRule({ trafficPolicy }));
    await move.time.sleep(AT_ONCE);
    assertMatch(move.block, expected);
    await remove();
  }
});

Deno.test("moves: at 0, a gateway's subset without a machine is reported", async () => {
  await using move = new Move();
  await move.addService();
  const http = [{ route: [{ destination: { host: "a", subset: "v1" } }] }];
  await create(move, appRule({ subsets: [{ name: "v1", labels: { version: "v1" } }] }));
  await create(move, route("own", { hosts: ["a"], http }));
  await move.save(file(0));
  assertEquals(move.block, "");
  await create(move, route("front", { ...GATEWAY_ROUTE.spec, http }));
  await move.time.sleep(AT_ONCE);
  assertMatch(move.block, /shop\/front .* its subset v1 selects no machine/);
  await move.save(
    file(0, "ports: [80/HTTP]\nendpoints: [{ address: 10.0.0.1, labels: { version: v1 } }]"),
  );
  assertEquals(move.block, "");
});

const APART = {
  "an unnamed port": [{ ports: [{ port: 80 }] }, undefined],
  "machines with DNS names": [WEB, "ports: [80/HTTP]\nendpoints: [vm.example.org]"],
};

for (const [name, [spec, keys]] of Object.entries(APART)) {
  Deno.test(`moves: with ${name}, the route avoids a Service without pods`, async () => {
    await using move = new Move("separate", { confined: false, endpointRanges: undefined });
    await move.addService(spec);
    await move.setPod(true);
    await move.save(file(50, keys));
    await move.setPod(false);
    assertEquals(await move.served(), ["Outside-80", 0]);
    await move.time.sleep(EDIT_TIME);
    await move.setPod(true);
    await move.time.sleep(EDIT_TIME);
    assertEquals([await move.served(), move.block], [["Outside-80", 50], ""]);
    await create(move, GATEWAY_ROUTE);
    await move.save(file(0, keys));
    assertMatch(move.block, /shop\/front .* reaches only the pods/);
  });
}

const UNSUITABLE = [
  ["HTTP", { ...WEB, clusterIP: "None" }, /is headless/],
  ["HTTP", { type: "ExternalName" }, /is an ExternalName/],
  ["HTTP", { ports: [{ port: 80, protocol: "UDP" }] }, /lacks the port 80/],
  ["HTTP", { ports: [{ port: 80, name: "tcp-web" }] }, /protocol TCP .*`appProtocol: http`/],
  ["HTTP", { ports: [{ port: 80, name: "http", appProtocol: "https" }] }, /protocol TLS/],
  ["HTTP", { ports: [{ port: 80, appProtocol: "kubernetes.io/wss" }] }, /protocol TLS/],
  ["GRPC", { ports: [{ port: 80, appProtocol: "kubernetes.io/ws" }] }, /protocol HTTP /],
  ["GRPC", { ports: [{ port: 80, name: "http" }] }, /protocol HTTP .*`appProtocol: grpc`/],
  ["TCP", { ports: [{ port: 80 }] }, /no protocol .*`appProtocol: tcp`/],
];

for (const [protocol, spec, expected] of UNSUITABLE) {
  Deno.test(`moves: ${protocol} stays at 0 beside ${JSON.stringify(spec)}`, async () => {
    await using move = new Move();
    const at = (share) => file(share, `ports: [80/${protocol}]\nendpoints: [10.0.0.1]`);
    await move.save(at(0));
    await move.setPod(true);
    const remove = await move.addService(spec);
    assertMatch(move.block, expected);
    await move.save(at(100));
    assertEquals((await move.served())[1], 0);
    assertMatch(move.block, /waits at 0/);
    await remove();
    await move.addService({ ports: [{ port: 80, appProtocol: protocol.toLowerCase() }] });
    await move.time.sleep(EDIT_TIME);
    assertEquals([await move.served(), move.block], [["Outside-80", 100], ""]);
  });
}

Deno.test("moves: the route of a running move is renamed once no other would take its place", async () => {
  await using move = new Move();
  const released = file(0)
    .map((one) => one.kind === "VirtualService" ? { ...one, name: "shop/a" } : one);
  await move.save(released);
  const remove = await create(move, route("own", { hosts: ["a"] }));
  await move.save(file(0));
  assertEquals((await move.routeNames()).filter((one) => one !== "shop/own"), ["shop/a"]);
  assertMatch(move.notices, /`toCluster` may not apply: the VirtualService shop\/own/);
  await remove();
  await move.time.sleep(EDIT_TIME);
  assertEquals([await move.routeNames(), blocksOf(move.site)], [["shop/a-pinnace-machines"], {}]);
});

Deno.test("moves: without the right to read EndpointSlices, the share stays and a notice says so", async () => {
  await using move = new Move();
  const { send } = move.cluster;
  let isForbidden = true;
  move.cluster.send = (request) =>
    isForbidden && request.path.startsWith(SLICES)
      ? Promise.resolve(jsonResponse(403, { kind: "Status", message: "slices are forbidden" }))
      : send.call(move.cluster, request);
  await move.addService();
  await move.save(file(0));
  assertEquals([await move.served(), move.notices], [["web", 0], ""]);
  await move.save(file(50));
  assertEquals([await move.served(), move.block], [["Outside-80", 50], ""]);
  assertMatch(move.notices, /its traffic fails instead of going to the machines.*forbidden/);
  isForbidden = false;
  await move.time.sleep(EDIT_TIME);
  assertEquals(await move.served(), ["web", 0]);
});

Deno.test("moves: ambient mode needs a waypoint, at first for the entry and then for the Service", async () => {
  await using move = new Move();
  const bind = (plural: string, status: string) =>
    move.cluster.send({
      method: "PATCH",
      path: `/apis/any/v1/namespaces/shop/${plural}`,
      headers: { "content-type": "application/merge-patch+json" },
      json: JSON.stringify({
        status: { conditions: [{ type: "istio.io/WaypointBound", status }] },
      }),
    });
  const blockAfter = async (change: Promise<unknown>): Promise<string> => {
    await change;
    await move.time.sleep(AT_ONCE);
    return move.block;
  };
  assertEquals(await blockAfter(move.save(file(0))), "");
  assertMatch(await blockAfter(bind("serviceentries/a", "False")), /istioctl waypoint apply/);
  assertEquals(await blockAfter(bind("serviceentries/a", "True")), "");
  assertMatch(await blockAfter(move.addService()), /has no waypoint/);
  assertEquals(await blockAfter(bind("services/a", "True")), "");
});
