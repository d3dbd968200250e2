/** The comparisons of `ping --from`. An interop test proves them against real requests. */
import { assertEquals, assertMatch } from "@std/assert";
import { withoutWaypoint } from "../../../../../lib/app/cli/ping/caller/ambient.ts";
import { readProxy } from "../../../../../lib/app/cli/ping/caller/read_proxy.ts";
import { compare, serve } from "./comparing.ts";
import {
  answer,
  cluster,
  type EnvoyState,
  from,
  HOST,
  host,
  route,
  socketAddress,
  tcpChain,
  tlsSocket,
  weighted,
} from "./envoy.ts";

const [A, B, C] = ["192.0.2.1", "192.0.2.2", "192.0.2.3"];
const OWN_RULE = from("shop/destination-rule/pay");
const OWN_ROUTE = from("shop/virtual-service/pay");
const OTHER_RULE = from("web/destination-rule/limits");
const OTHER_ROUTE = from("shop/virtual-service/git");

async function assertPasses(...args: Parameters<typeof compare>): Promise<void> {
  assertMatch(await compare(...args), /^ok: [^\n]*$/);
}

const VERSIONS = [
  { address: A, labels: { version: "blue" } },
  { address: B, labels: { version: "green" } },
];
const SUBSETS = { subsets: VERSIONS.map(({ labels }) => ({ name: labels.version, labels })) };
const SHARES = [
  { destination: { host: HOST, subset: "blue" }, weight: 3 },
  { destination: { host: HOST, subset: "green" }, weight: 1 },
];
const SPLIT = { endpoints: VERSIONS, rule: SUBSETS, routes: { http: [{ route: SHARES }] } };
const WHOLE = [{ destination: { host: HOST } }];

function subsetClusters(source = OWN_RULE): EnvoyState["clusters"] & object {
  return [cluster("", [A, B], source), cluster("blue", [A], source), cluster("green", [B], source)];
}

Deno.test("ping --from: names the likely cause of a service that the proxy lacks", async () => {
  const otherPort = { clusters: [cluster(`outbound|81||${HOST}`, [A])] };
  assertMatch(await compare({}, otherPort), /^failed: .* lacks pay.example:80.*Sidecar.*istiod/);
  assertMatch(await compare({ entry: { exportTo: ["."] } }, {}), /exportTo: \[\.\] \(add web to/);
  const sidecar = (...egress: string[]) => ({ sidecar: { name: "web/default", egress } });
  assertMatch(await compare({}, {}, sidecar("./*")), /Sidecar web\/default admits only \.\/\*/);
  assertMatch(await compare({}, {}, sidecar("shop/*")), /serves \(look for ports in the egress/);
  assertMatch(await compare({}, { warming: [cluster("", [A])] }), /^failed: .* still warming/);
});

Deno.test("ping --from: compares endpoints, and accepts those of others", async () => {
  const has = (...hosts: (string | object)[]) => ({ clusters: [cluster("", hosts)] });
  await assertPasses({}, has(A));
  assertMatch(
    await compare({}, has(B)),
    /^failed: web\/app lacks the endpoint 192.0.2.1:8080 and still has the endpoint 192.0.2.2:8080: .*istiod/,
  );
  const sharers = (port: number) => ({
    sharers: [{ hosts: [HOST], ports: [port], addresses: [B] }],
  });
  await assertPasses({}, has(A, B), sharers(80));
  assertMatch(await compare({}, has(A, B), sharers(81)), /^failed: .* still has/);
  assertMatch(await compare({}, has(A, B), { unread: ["pods"] }), /you need list on pods/);
  await assertPasses({}, has(A, host(B, { health_status: { eds_health_status: "UNHEALTHY" } })));
  await assertPasses({ endpoints: [{ address: "2001:DB8:0::1" }] }, has("2001:db8::1"));
  const hbone = { address: { envoy_internal_address: { endpoint_id: `${A}:8080` } } };
  await assertPasses({}, has(hbone));
  assertMatch(
    await compare({ endpoints: [{ address: A, network: "far" }] }, has(C)),
    /^ok: .*\nunverified: .*`network`/,
  );
  assertMatch(
    await compare({ hasReceiver: true }, has(C)),
    /^ok: .*\nunverified: .* run: pinnace ping shop\/pay --from web\/app\)$/,
  );
  const shadowed = { clusters: [cluster("", [B], from(undefined, "web"))] };
  assertMatch(await compare({}, shadowed), /^failed: .* has the host from the namespace web/);
});

Deno.test("ping --from: compares DNS endpoints by name", async () => {
  const file = { entry: { resolution: "DNS" }, endpoints: [] };
  const named = (name: string, ...hosts: object[]) => {
    const endpoints = [{ lb_endpoints: [{ endpoint: { address: socketAddress(name) } }] }];
    return {
      clusters: [cluster("", hosts, { type: "STRICT_DNS", load_assignment: { endpoints } })],
    };
  };
  await assertPasses(file, named(HOST, host(A, { hostname: HOST }), host(B, { hostname: HOST })));
  assertMatch(await compare(file, named("old.example", host(A))), /still has .* old.example:8080/);
  assertMatch(await compare(file, named(HOST)), /^failed: web\/app cannot resolve pay.example/);
});

Deno.test("ping --from: compares the weights and the failover order of endpoints", async () => {
  const weights = { endpoints: [{ address: A, weight: 3 }, { address: B }] };
  const scaled = [host(A, { weight: 6 }), host(B, { weight: 2 })];
  await assertPasses(weights, { clusters: [cluster("", scaled)] });
  assertMatch(await compare(weights, { clusters: [cluster("", [A, B])] }), /1 to 1, .* 3 to 1/);

  const loadBalancer = { localityLbSetting: { failoverPriority: ["version=green"] } };
  const trafficPolicy = { loadBalancer, outlierDetection: { maxEjectionPercent: 100 } };
  const failover = { endpoints: VERSIONS, rule: { trafficPolicy } };
  await assertPasses(failover, {
    clusters: [cluster("", [host(A, { priority: 1 }), B], OWN_RULE)],
  });
  assertMatch(
    await compare(failover, { clusters: [cluster("", [A, B], OTHER_RULE)] }),
    /alike, but `failover` says 192.0.2.2:8080, then 192.0.2.1:8080; .* web\/limits overrides/,
  );
});

Deno.test("ping --from: compares TLS, whichever rule provides it", async () => {
  const says = (more = {}) => {
    const tls = { mode: "SIMPLE", sni: HOST, subjectAltNames: [HOST], ...more };
    return { rule: { trafficPolicy: { portLevelSettings: [{ port: { number: 80 }, tls }] } } };
  };
  const has = (transport_socket?: object, more = {}) => (
    { clusters: [cluster("", [A], { ...OTHER_RULE, transport_socket, ...more })] }
  );
  const right = tlsSocket(HOST, [HOST]);
  await assertPasses(says(), has(right));
  await assertPasses(says(), has({ typed_config: { transport_socket: right } }));
  const automatic = {
    upstream_http_protocol_options: { auto_sni: true, auto_san_validation: true },
  };
  const options = { "envoy.extensions.upstreams.http.v3.HttpProtocolOptions": automatic };
  await assertPasses(
    says(),
    has(tlsSocket(undefined, []), { typed_extension_protocol_options: options }),
  );

  const mesh = tlsSocket("outbound_", [], {
    tls_certificate_sds_secret_configs: [{ name: "default" }],
  });
  const matches = [{ match: { tlsMode: "istio" }, transport_socket: mesh }, { name: "disabled" }];
  const autoMtls = has(undefined, { transport_socket_matches: matches });
  await assertPasses({}, autoMtls);
  const cases = [
    [says(), autoMtls, /sends plaintext, but the file says tls: true; .* web\/limits overrides/],
    [says(), has(tlsSocket(HOST, ["other"])), /verifies other, but the file says pay.example/],
    [says(), has(tlsSocket(HOST, [])), /verifies no name/],
    [says(), has(tlsSocket(HOST, [], { combined_validation_context: undefined })), /no certif/],
    [says(), has(tlsSocket("other", [HOST])), /sends the server name other/],
    [says(), has(mesh), /uses the mesh's mutual TLS, but the file says tls: true/],
    [says({ mode: "MUTUAL" }), has(right), /presents no client certificate/],
    [says({ insecureSkipVerify: true }), has(right), /says insecureSkipVerify/],
    [{}, has(mesh), /mutual TLS, as the DestinationRule web\/limits says/],
  ] as const;
  for (const [file, state, message] of cases) {
    assertMatch(await compare(file, state), new RegExp(`^failed: .*${message.source}`));
  }
  assertMatch(
    await compare(says({ caCertificates: "/ca" }), has(right)),
    /\nwarning: .* CA system/,
  );
  assertMatch(await compare({}, has(right)), /^ok: .*\nwarning: web\/app uses TLS/);
});

Deno.test("ping --from: compares weights and subsets", async () => {
  const clusters = subsetClusters();
  const split = route(weighted({ blue: 75, green: 25 }), OTHER_ROUTE);
  const canary = route({}, { ...OTHER_ROUTE, match: { prefix: "/", headers: [{ name: "x" }] } });
  await assertPasses(SPLIT, { clusters, routes: [canary, split] });
  assertMatch(
    await compare(SPLIT, { clusters, routes: [route({}, OTHER_ROUTE), split] }),
    /100% to all endpoints, but the file says 75% to blue, 25% to green; .* shop\/git overrides/,
  );
  assertMatch(
    await compare(SPLIT, { clusters, routes: [route(weighted({ blue: 1, green: 1 }), OWN_ROUTE)] }),
    /^failed: .* 50% to blue.* shop\/pay, which is yours \(istiod has not/,
  );
  assertMatch(
    await compare(SPLIT, { clusters, routes: [canary] }),
    /^failed: .* 404; .* shop\/git/,
  );
  assertMatch(
    await compare(SPLIT, { clusters: [cluster("", [A, B], OTHER_RULE)], routes: [split] }),
    /^failed: .* it has none, but the file says blue, green; .* web\/limits overrides[^\n]*$/,
  );
  const swapped = clusters.with(1, cluster("blue", [B], OTHER_RULE));
  assertMatch(
    await compare(SPLIT, { clusters: swapped, routes: [split] }),
    /^failed: .* in the subset blue: .* web\/limits overrides/,
  );
});

Deno.test("ping --from: compares only the limits that the file sets", async () => {
  const clusters = subsetClusters();
  const retries = { attempts: 3, perTryTimeout: "500ms", retryOn: "503, reset" };
  const file = {
    endpoints: VERSIONS,
    routes: { http: [{ route: WHOLE, timeout: "1m", retries }] },
  };
  const retry_policy = {
    ...{ num_retries: 3, per_try_timeout: "0.500s" },
    ...{ retry_on: "reset,retriable-status-codes", retriable_status_codes: [503] },
  };
  const has = (action: object, source = OTHER_ROUTE) => (
    { clusters, routes: [route({ timeout: "60s", retry_policy, ...action }, source)] }
  );
  await assertPasses(file, has(weighted({ blue: 1 })));
  assertMatch(
    await compare(file, has(weighted({ blue: 1 }), OWN_ROUTE)),
    /^failed: .* 100% to blue/,
  );
  assertMatch(await compare(file, has({ timeout: "0s" })), /has no timeout, .* says timeout: 60s/);
  assertMatch(await compare(file, has({ retry_policy: undefined })), /retries: 0, .* attempts: 3/);
  const others = { retry_policy: { ...retry_policy, retriable_status_codes: [] } };
  assertMatch(await compare(file, has(others)), /retryOn: "reset" .* retryOn: "503,reset"/);
  await assertPasses(SPLIT, has(weighted({ blue: 3, green: 1 })));
  const hidden = { ...file, routes: { ...file.routes, exportTo: ["."] } };
  await assertPasses(hidden, { clusters });
});

Deno.test("ping --from: accepts any route of the file's own rule that a caller may get", async () => {
  const http = [
    { match: [{ sourceLabels: { app: "batch" } }], route: WHOLE, timeout: "9s" },
    { match: [{ port: 81 }], route: WHOLE, timeout: "7s" },
    { route: WHOLE, timeout: "1s" },
  ];
  const has = (timeout: string) => (
    { clusters: [cluster("", [A])], routes: [route({ timeout }, OWN_ROUTE)] }
  );
  await assertPasses({ routes: { http } }, has("9s"));
  await assertPasses({ routes: { http } }, has("1s"));
  assertMatch(await compare({ routes: { http } }, has("7s")), /^failed: .* says timeout: 1s/);
});

Deno.test("ping --from: fails for a route that no request gets through", async () => {
  const clusters = [cluster("", [A]), cluster("outbound|80||egress.istio-system", [B])];
  const via = (one: object) => compare({}, { clusters, routes: [one] });
  assertMatch(await via(route(weighted({ v9: 1 }), OTHER_ROUTE)), /^failed: .* v9, .* no such/);
  const answered = { match: { prefix: "/" }, direct_response: { status: 503 }, ...OTHER_ROUTE };
  assertMatch(await via(answered), /^failed: web\/app answers 100% .* shop\/git says[^\n]*$/);
  const abort = (numerator: number) => {
    const fault = { abort: { percentage: { numerator, denominator: "MILLION" } } };
    return via(route({}, { typed_per_filter_config: { "envoy.filters.http.fault": fault } }));
  };
  assertMatch(await abort(1e6), /^failed: /);
  assertMatch(await abort(1e4), /^ok: .*\nwarning: web\/app answers 1% /);
  const egress = route({ cluster: "outbound|80||egress.istio-system" }, OTHER_ROUTE);
  assertMatch(await via(egress), /^ok: .*\nwarning: .* 100% to egress.istio-system/);
});

Deno.test("ping --from: finds the route of a TCP port", async () => {
  const entry = { ports: [{ name: "db", number: 80, protocol: "TCP", targetPort: 8080 }] };
  const file = { ...SPLIT, entry, routes: { tcp: [{ match: [{ port: 80 }], route: SHARES }] } };
  const stranger = tcpChain({ cluster: "outbound|80||other.example" });
  const has = (...chains: object[]) => (
    { clusters: subsetClusters(), listeners: { "0.0.0.0_80": [stranger], "240.0.0.1_80": chains } }
  );
  await assertPasses(file, has(tcpChain(weighted({ blue: 75, green: 25 }), OWN_ROUTE)));
  assertMatch(await compare(file, has(tcpChain(weighted({ blue: 1 })))), /names no VirtualService/);
  assertMatch(await compare(file, has()), /^failed: .* no route that leads to it .*`addresses`/);

  const twoHosts = { entry: { ...entry, hosts: [HOST, "other.example"] } };
  const clusters = [cluster("", [A]), cluster("outbound|80||other.example", [A])];
  await assertPasses(twoHosts, { ...has(), clusters });
});

Deno.test("ping --from: shows ejections and failures, and fails if no endpoint is left", async () => {
  const stats = [{ name: "rq_error", value: "5" }, { name: "rq_success", value: "15" }];
  const ejected = host(A, { stats, health_status: { failed_outlier_check: true } });
  assertMatch(
    await compare({ endpoints: VERSIONS }, { clusters: [cluster("", [ejected, B])] }),
    /^ok: .* 20 requests, of which 5 failed.*\nwarning: .* ejected 192.0.2.1:8080.*\nwarning: .* 5 of 20 requests to 192.0.2.1:8080/,
  );
  assertMatch(await compare({}, { clusters: [cluster("", [ejected])] }), /^failed: .* every/);
  const panicking = cluster("", [ejected], { common_lb_config: {} });
  assertMatch(await compare({}, { clusters: [panicking] }), /^ok: /);
});

Deno.test("ping --from: reads a waypoint's own clusters and its listener", async () => {
  const name = `inbound-vip|80|http|${HOST}`;
  const file = { routes: { http: [{ route: WHOLE, timeout: "2s" }] } };
  const has = (address: string, source: object) => {
    const routes = [route({ cluster: name, timeout: source === OWN_ROUTE ? "2s" : "0s" }, source)];
    const filters = [{ typed_config: { route_config: { virtual_hosts: [{ routes }] } } }];
    const clusters = [cluster("", [A]), cluster(name, [address])];
    return { clusters, listeners: { main_internal: [{ name, filters }] } };
  };
  await assertPasses(file, has(A, OWN_ROUTE), {}, "waypoint");
  assertMatch(await compare(file, has(B, OWN_ROUTE), {}, "waypoint"), /lacks the endpoint/);
  const converted = from("shop/virtual-service/web~0~istio-autogenerated-k8s-gateway");
  assertMatch(await compare(file, has(A, converted), {}, "waypoint"), /HTTPRoute shop\/web overr/);
});

Deno.test("ping --from: without a waypoint, fails only a service that needs one", async () => {
  const stepFor = async (file: File) => withoutWaypoint("web/app", await serve(file), undefined);
  assertEquals((await stepFor({})).status, "unverified");
  assertEquals((await stepFor(SPLIT)).status, "failed");
  const encrypted = await stepFor({ rule: { trafficPolicy: { tls: { mode: "SIMPLE" } } } });
  assertMatch(`${encrypted.detail} ${encrypted.remedy}`, /plaintext.* istioctl waypoint apply/);

  const split = await serve(SPLIT);
  const refusal = { isBound: false, reason: "WaypointIsNotReady", message: "" } as const;
  assertMatch(withoutWaypoint("web/app", split, refusal).remedy!, / --overwrite$/);
  const optOut = { "istio.io/use-waypoint": "none" };
  assertMatch(withoutWaypoint("web/app", split, undefined, optOut).remedy!, /^remove its label/);
});

Deno.test("ping --from: keeps its filters within the size that Envoy allows by default", async () => {
  const long = Array(4).fill("a".repeat(60)).join(".");
  const state = { clusters: [cluster(`outbound|80||${long}`, [A])] };
  const paths: string[] = [];
  const [found] = await readProxy(
    (path) => Promise.resolve(answer(state, paths[paths.push(path) - 1]!)),
    "sidecar",
    (await serve({ entry: { hosts: [long] } })).targets,
  );
  assertEquals(found!.clusters.length, 1);
  assertEquals(paths.filter((path) => path.includes(long.slice(0, 61))), []);
});

Deno.test("ping --from: fails if the default route leads to a cluster that the proxy lacks", async () => {
  const other = "outbound|80||pay.web.svc.cluster.local";
  const own = cluster("", [A]);
  const routes = [route({ cluster: other }, OTHER_ROUTE)];
  const lost =
    /^failed: .* to pay.web.svc.cluster.local:80, as the VirtualService shop\/git [^\n]*$/;
  assertMatch(await compare({}, { clusters: [own], routes }), lost);
  const gateway = await compare({}, { clusters: [own, cluster(other, [B])], routes });
  assertMatch(gateway, /^ok: .*\nwarning: .* nothing to the service's endpoints/);

  const shares = [{ name: own.config.name, weight: 9 }, { name: other, weight: 1 }];
  const partly = [route({ weighted_clusters: { clusters: shares } }, OTHER_ROUTE)];
  assertMatch(await compare({}, { clusters: [own], routes: partly }), lost);
  const wrongPort = [route({ cluster: `outbound|8080||${HOST}` }, OTHER_ROUTE)];
  assertMatch(await compare({}, { clusters: [own], routes: wrongPort }), /^failed: .*:8080, as/);
  const beta = route({ cluster: other }, { ...OTHER_ROUTE, match: { prefix: "/beta" } });
  await assertPasses({}, { clusters: [own], routes: [beta, route()] });

  const tcp = { entry: { ports: [{ name: "db", number: 80, protocol: "TCP", targetPort: 8080 }] } };
  const listeners = { "240.0.0.1_80": [tcpChain({ cluster: other }, OTHER_ROUTE)] };
  assertMatch(await compare(tcp, { clusters: [own], listeners }), lost);
});

Deno.test("ping --from: a route with a condition must not lead to an empty subset", async () => {
  const beta = route(weighted({ green: 1 }), { ...OTHER_ROUTE, match: { prefix: "/beta" } });
  const routes = [beta, route()];
  assertMatch(
    await compare({}, { clusters: [cluster("", [A]), cluster("green", [])], routes }),
    /^failed: .* some traffic to the subset green, .* no endpoint/,
  );
  assertMatch(await compare({}, { clusters: [cluster("", [A])], routes }), /\nwarning: .* no such/);
});

Deno.test("ping --from: a primary's route must be that of its last switch", async () => {
  const entry = { ports: [{ name: "db", number: 80, protocol: "TCP", targetPort: 8080 }] };
  const targets = [37, 63].map((weight) => ({ ...WHOLE[0], weight }));
  const file = { entry, routes: { tcp: [{ route: targets }] } };
  const via = (weights: readonly number[], rule = OWN_ROUTE) => {
    const clusters = weights.map((weight) => ({ name: `outbound|80||${HOST}`, weight }));
    const listeners = { "0.0.0.0_80": [tcpChain({ weighted_clusters: { clusters } }, rule)] };
    return compare(file, { clusters: [cluster("", [A])], listeners });
  };
  assertMatch(await via([37, 63]), /^ok: [^\n]*$/);
  assertMatch(await via([36, 64]), /^failed: .* former primary.*istiod/);
  assertMatch(await via([1], OTHER_ROUTE), /^failed: .* former primary.*shop\/git overrides/);
});
