// timing: none
/**
 * Tests that Envoy applies VirtualService routes and DestinationRule policies as Pinnace serves
 * them.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import type { TLSSocket } from "node:tls";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import type { World } from "../core/view/world.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY, Envoy } from "./lib/envoy.ts";
import { type Manifest, withManifests, writeManifests } from "./lib/manifests.ts";
import type { ServiceConfig } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { type Echo, HttpUpstream } from "./lib/upstreams.ts";
import { ask, viewedEnvoy } from "./lib/viewed_envoy.ts";

const HOST = "orders.example.com";
const TO = [{ destination: { host: HOST } }];

type Routes = NonNullable<NonNullable<World["virtualServices"]>[string]["http"]>;
type Policy = NonNullable<World["destinationRules"]>[string]["trafficPolicy"];

/** Returns a service on `port` with these upstreams as endpoints. */
function service(port: number, upstreams: readonly UpstreamPort[], more: object = {}): object {
  const endpoints = upstreams.map(({ port }, i) => ({
    address: "127.0.0.1",
    ports: { http: port },
    labels: { version: `v${i + 1}` },
  }));
  return {
    name: "orders",
    hosts: [HOST],
    ports: [{ name: "http", number: port, protocol: "HTTP" }],
    endpoints,
    ...more,
  };
}

type UpstreamPort = Pick<HttpUpstream, "port">;

/** Returns a world with these services, and routes and a traffic policy for `HOST`. */
function world(services: readonly object[], http: Routes, trafficPolicy?: Policy): World {
  return {
    services,
    virtualServices: http.length === 0 ? {} : { "default/orders": { hosts: [HOST], http } },
    destinationRules: trafficPolicy === undefined
      ? {}
      : { "default/orders": { host: HOST, trafficPolicy } },
  };
}

function echoOf(body: string): Echo {
  return JSON.parse(body);
}

/** An upstream that responds with these statuses in order and then repeats the last one. */
class Flaky implements AsyncDisposable {
  readonly #server: Deno.HttpServer<Deno.NetAddr>;
  #requests = 0;

  constructor(statuses: readonly number[]) {
    this.#server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, () => {
      const status = statuses[Math.min(this.#requests++, statuses.length - 1)]!;
      return new Response("flaky", { status });
    });
  }

  get port(): number {
    return this.#server.addr.port;
  }

  get requests(): number {
    return this.#requests;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
  }
}

interopTest("envoy policies: faults delay and abort requests", [ENVOY], async () => {
  const port = freePort();
  await using upstream = new HttpUpstream({ name: "a" });
  await using envoy = await viewedEnvoy(world(
    [service(port, [upstream])],
    [
      {
        match: [{ uri: { prefix: "/abort" } }],
        fault: { abort: { httpStatus: 418, percentage: { value: 100 } } },
        route: TO,
      },
      {
        match: [{ uri: { prefix: "/never" } }],
        fault: { abort: { httpStatus: 418, percentage: { value: 0 } } },
        route: TO,
      },
      {
        match: [{ uri: { prefix: "/delay" } }],
        fault: { delay: { fixedDelay: { nanos: 400_000_000 }, percentage: { value: 100 } } },
        route: TO,
      },
      { route: TO },
    ],
  ));
  const get = (path: string) => ask({ port, host: HOST, path });
  const aborted = await get("/abort");
  assertEquals([aborted.status, aborted.body], [418, "fault filter abort"]);
  assertEquals((await get("/never")).status, 200);
  const delayed = await get("/delay");
  assertEquals(delayed.status, 200);
  assert(delayed.took >= 390, `${delayed.took}`);
  assertEquals((await get("/")).status, 200);
  assertEquals(await envoy.delaysInjected(), 1);
  assertEquals(upstream.requests, 3);
});

interopTest("envoy policies: retries honour attempts and retryOn", [
  ENVOY,
], async () => {
  for (
    const [retries, statuses, status, requests] of [
      [{ attempts: 2, retryOn: "5xx" }, [500, 500, 200], 200, 3],
      [{ attempts: 1, retryOn: "5xx" }, [500, 500, 200], 500, 2],
      [{ attempts: 2, retryOn: "429,connect-failure" }, [429, 200], 200, 2],
      [{ attempts: 2, retryOn: "429" }, [500, 200], 500, 1],
      [{ attempts: 0 }, [503, 200], 503, 1],
    ] as const
  ) {
    const port = freePort();
    await using flaky = new Flaky(statuses);
    const routes: Routes = [{ retries: { ...retries, backoff: { nanos: 1_000_000 } }, route: TO }];
    await using _envoy = await viewedEnvoy(world([service(port, [flaky])], routes));
    assertEquals((await ask({ port, host: HOST })).status, status, JSON.stringify(retries));
    assertEquals(flaky.requests, requests, JSON.stringify(retries));
  }
});

interopTest("envoy policies: mirrors requests", [ENVOY], async () => {
  const port = freePort();
  await using upstream = new HttpUpstream({ name: "a" });
  await using shadow = new HttpUpstream({ name: "shadow" });
  const shadowed = service(port, [shadow], { name: "shadow", hosts: ["shadow.example.com"] });
  await using envoy = await viewedEnvoy(
    world(
      [service(port, [upstream]), shadowed],
      [
        { match: [{ uri: { exact: "/all" } }], mirror: { host: "shadow.example.com" }, route: TO },
        {
          match: [{ uri: { exact: "/none" } }],
          mirrors: [{ destination: { host: "shadow.example.com" }, percentage: { value: 0 } }],
          route: TO,
        },
      ],
    ),
  );
  for (let i = 0; i < 5; i++) {
    for (const path of ["/all", "/none"]) {
      const { body } = await ask({ port, host: HOST, path });
      assertEquals(echoOf(body).who, "a");
    }
  }
  await envoy.process.expect(
    "the mirror has received the copies",
    () => Promise.resolve(shadow.requests === 5),
  );
  assertEquals([upstream.requests, shadow.requests], [10, 5]);
});

interopTest("envoy policies: rewrites headers, paths and hosts", [ENVOY], async () => {
  const port = freePort();
  await using upstream = new HttpUpstream({ name: "a" });
  await using _envoy = await viewedEnvoy(world(
    [service(port, [upstream])],
    [
      {
        match: [{ uri: { prefix: "/headers" } }],
        headers: {
          request: { set: { "x-set": "1", host: "set.example.com" }, remove: ["x-gone"] },
          response: { set: { "x-seen": "100%%" }, remove: ["x-who"] },
        },
        route: [{
          destination: { host: HOST },
          headers: { request: { add: { "x-path": "%REQ(:path)%" } } },
        }],
      },
      {
        match: [{ uri: { prefix: "/old" } }],
        rewrite: { uri: "/new", authority: "new.example.com" },
        route: TO,
      },
      {
        match: [{ uri: { regex: "/v[0-9]/.*" } }],
        rewrite: { uriRegexRewrite: { match: "^/v([0-9])/(.*)$", rewrite: "/\\2/of/\\1" } },
        route: TO,
      },
      { route: TO },
    ],
  ));
  const get = (path: string, headers = {}) => ask({ port, host: HOST, path, headers });
  const changed = await get("/headers/x", { "x-set": "0", "x-gone": "1" });
  const seen = echoOf(changed.body);
  const { "x-set": set, "x-gone": gone, "x-path": path } = seen.headers;
  assertEquals([seen.host, set, gone, path], ["set.example.com", "1", undefined, "/headers/x"]);
  assertEquals([changed.headers["x-seen"], changed.headers["x-who"]], ["100%", undefined]);
  const moved = echoOf((await get("/old/a?b=c")).body);
  assertEquals([moved.path, moved.host], ["/new/a?b=c", "new.example.com"]);
  assertEquals(echoOf((await get("/v7/a/b")).body).path, "/a/b/of/7");
  assertEquals(echoOf((await get("/other")).body).host, HOST);
});

interopTest("envoy policies: serves redirects and direct responses", [ENVOY], async () => {
  const port = freePort();
  const long = "long ".repeat(4000);
  await using upstream = new HttpUpstream({ name: "a" });
  await using _envoy = await viewedEnvoy(world(
    [service(port, [upstream])],
    [
      {
        match: [{ uri: { exact: "/moved" } }],
        redirect: {
          uri: "/there",
          authority: "there.example.com",
          scheme: "https",
          redirectCode: 308,
        },
      },
      {
        match: [{ uri: { prefix: "/port" } }],
        redirect: { prefixRewrite: "/at", derivePort: "FROM_REQUEST_PORT", redirectCode: 302 },
      },
      { match: [{ uri: { exact: "/gone" } }], directResponse: { status: 410 } },
      {
        match: [{ uri: { exact: "/long" } }],
        directResponse: { status: 200, body: { string: long } },
        headers: { response: { set: { "content-type": "text/x-long" } } },
      },
    ],
  ));
  const get = (path: string) => ask({ port, host: HOST, path });
  const moved = await get("/moved");
  assertEquals([moved.status, moved.headers["location"]], [308, "https://there.example.com/there"]);
  const ported = await get("/port/a?b=c");
  assertEquals(
    [ported.status, ported.headers["location"]],
    [302, `http://${HOST}:${port}/at/a?b=c`],
  );
  assertEquals((await get("/gone")).status, 410);
  const answered = await get("/long");
  assertEquals([answered.body, answered.headers["content-type"]], [long, "text/x-long"]);
  assertEquals(upstream.requests, 0);
});

interopTest("envoy policies: answers preflight requests according to corsPolicy", [
  ENVOY,
], async () => {
  const port = freePort();
  await using upstream = new HttpUpstream({ name: "a" });
  await using _envoy = await viewedEnvoy(world(
    [service(port, [upstream])],
    [{
      corsPolicy: {
        allowOrigins: [
          { exact: "https://a.example.com" },
          { regex: "https://b[0-9]\\.example\\.com" },
        ],
        allowMethods: ["GET", "PUT"],
        allowHeaders: ["x-a"],
        maxAge: { seconds: 60 },
        unmatchedPreflights: "IGNORE",
      },
      route: TO,
    }],
  ));
  const preflight = async (origin: string) => {
    const headers = { origin, "access-control-request-method": "PUT" };
    return await ask({ port, host: HOST, method: "OPTIONS", headers });
  };
  for (const origin of ["https://a.example.com", "https://b7.example.com"]) {
    const { status, headers } = await preflight(origin);
    assertEquals(status, 200);
    assertEquals(headers["access-control-allow-origin"], origin);
    assertEquals(headers["access-control-allow-methods"], "GET,PUT");
    assertEquals(headers["access-control-allow-headers"], "x-a");
    assertEquals(headers["access-control-max-age"], "60");
  }
  assertEquals(upstream.requests, 0);
  const other = await preflight("https://c.example.com");
  assertEquals(other.headers["access-control-allow-origin"], undefined);
});

interopTest("envoy policies: matches on query, case, scheme and absent headers", [
  ENVOY,
], async () => {
  const port = freePort();
  await using upstream = new HttpUpstream({ name: "a" });
  const answer = (name: string) => ({ directResponse: { status: 200, body: { string: name } } });
  await using _envoy = await viewedEnvoy(world(
    [service(port, [upstream])],
    [
      {
        match: [{
          uri: { prefix: "/query" },
          queryParams: { q: { exact: "a" }, p: { regex: "[0-9]+" } },
        }],
        ...answer("query"),
      },
      { match: [{ uri: { exact: "/Any" }, ignoreUriCase: true }], ...answer("case") },
      { match: [{ uri: { prefix: "/tls" }, scheme: { exact: "https" } }], ...answer("https") },
      {
        match: [{
          uri: { prefix: "/lacks" },
          withoutHeaders: { "x-debug": {}, "x-user": { exact: "anna" } },
        }],
        ...answer("lacks"),
      },
      { ...answer("rest") },
    ],
  ));
  const get = async (path: string, headers = {}) =>
    (await ask({ port, host: HOST, path, headers })).body;
  assertEquals(await get("/query?p=12&q=a"), "query");
  assertEquals(await get("/query?p=x&q=a"), "rest");
  assertEquals(await get("/query?q=a"), "rest");
  assertEquals([await get("/aNY"), await get("/any/more")], ["case", "rest"]);
  assertEquals(await get("/tls"), "rest");
  assertEquals(await get("/lacks"), "lacks");
  assertEquals(await get("/lacks", { "x-user": "otto" }), "lacks");
  assertEquals(await get("/lacks", { "x-user": "anna" }), "rest");
  assertEquals(await get("/lacks", { "x-debug": "" }), "rest");
});

interopTest("envoy policies: hashing on a header is sticky", [ENVOY], async () => {
  const port = freePort();
  await using one = new HttpUpstream({ name: "one" });
  await using two = new HttpUpstream({ name: "two" });
  await using three = new HttpUpstream({ name: "three" });
  const policy: Policy = { loadBalancer: { consistentHash: { httpHeaderName: "x-user" } } };
  const services = [service(port, [one, two, three])];
  await using _envoy = await viewedEnvoy(world(services, [], policy));
  const served = new Set<string>();
  // The ring depends on the random ports. 60 users miss an upstream once in 10^10 runs.
  for (let user = 0; user < 60; user++) {
    const who = new Set<string>();
    for (let i = 0; i < 6; i++) {
      const { body } = await ask({ port, host: HOST, headers: { "x-user": `user-${user}` } });
      who.add(echoOf(body).who);
    }
    assertEquals(who.size, 1, `user-${user}: ${[...who]}`);
    served.add([...who][0]!);
  }
  assertEquals(served.size, 3);
});

interopTest("envoy policies: rejects requests beyond the pool limits", [ENVOY], async () => {
  const port = freePort();
  await using upstream = new HttpUpstream({ name: "a" });
  const policy: Policy = {
    connectionPool: { tcp: { maxConnections: 1 }, http: { http1MaxPendingRequests: 1 } },
  };
  await using envoy = await viewedEnvoy(
    world([service(port, [upstream])], [{ retries: { attempts: 0 }, route: TO }], policy),
  );
  const held = ask({ port, host: HOST, path: "/hold" });
  await envoy.process.expect("one request is held", () => Promise.resolve(upstream.held === 1));
  const waiting = ask({ port, host: HOST });
  const cluster = `cluster.outbound|${port}||${HOST}.upstream_rq_pending_active`;
  await envoy.process.expect(
    "one request is pending",
    async () => (await envoy.stat(cluster)) === 1,
  );
  const refused = await ask({ port, host: HOST, path: "/" });
  assertEquals(refused.status, 503);
  assertStringIncludes(refused.body, "overflow");
  upstream.release();
  assertEquals([(await held).status, (await waiting).status], [200, 200]);
});

interopTest("envoy policies: ejects a failing endpoint", [ENVOY], async () => {
  const port = freePort();
  await using good = new Flaky([200]);
  await using bad = new Flaky([500]);
  const policy: Policy = {
    outlierDetection: {
      consecutive5xxErrors: { value: 3 },
      interval: { seconds: 1 },
      baseEjectionTime: { seconds: 60 },
      maxEjectionPercent: 100,
    },
  };
  await using _envoy = await viewedEnvoy(
    world([service(port, [good, bad])], [{ retries: { attempts: 0 }, route: TO }], policy),
  );
  const statuses: number[] = [];
  for (let i = 0; i < 40; i++) statuses.push((await ask({ port, host: HOST })).status);
  assertEquals(bad.requests, 3);
  assertEquals(statuses.filter((status) => status === 500).length, 3);
});

interopTest(
  "envoy policies: originates TLS only if the endpoint's certificate verifies",
  [
    ENVOY,
  ],
  async () => {
    const authority = await Authority.create("ours");
    const others = await Authority.create("others");
    await using folder = await TempFolder.create();
    const ca = await folder.write("ca.pem", authority.cert);
    const otherCa = await folder.write("other.pem", others.cert);
    const keyPair = await authority.issue({ names: `DNS:${HOST}` });
    await using upstream = new HttpUpstream({ name: "secure" }, keyPair);
    for (
      const [tls, status] of [
        [{ mode: "SIMPLE", caCertificates: ca }, 200],
        [{ mode: "SIMPLE", caCertificates: ca, sni: HOST, subjectAltNames: [HOST] }, 200],
        [
          { mode: "SIMPLE", caCertificates: ca, sni: HOST, subjectAltNames: ["x.example.com"] },
          503,
        ],
        [{ mode: "SIMPLE", caCertificates: otherCa }, 503],
        [{ mode: "SIMPLE", caCertificates: otherCa, insecureSkipVerify: { value: true } }, 200],
      ] as const
    ) {
      const port = freePort();
      await using _envoy = await viewedEnvoy(world([service(port, [upstream])], [], { tls }));
      const answer = await ask({ port, host: HOST });
      assertEquals(answer.status, status, JSON.stringify([tls, answer.body]));
      if (status === 200) assertEquals(echoOf(answer.body).who, "secure");
    }
  },
);

interopTest("envoy policies: `tls` reaches a server with only TLS 1.2 or only 1.3", [
  ENVOY,
], async () => {
  const authority = await Authority.create("ours");
  await using folder = await TempFolder.create();
  const caCertificates = await folder.write("ca.pem", authority.cert);
  const { cert, key } = await authority.issue({ names: `DNS:${HOST}` });
  for (const version of ["TLSv1.2", "TLSv1.3"] as const) {
    const options = { cert, key, minVersion: version, maxVersion: version };
    await using server = createServer(options, ({ socket }, response) => {
      response.setHeader("connection", "close").end((socket as TLSSocket).getProtocol());
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const port = freePort();
    const secure = service(port, [server.address() as AddressInfo], { tls: { caCertificates } });
    await using _envoy = await viewedEnvoy(world([secure], []));
    const { status, body } = await ask({ port, host: HOST });
    assertEquals([status, body], [200, version]);
  }
});

interopTest("envoy policies: `trafficPolicy` is sticky on a port that `tls` encrypts", [
  ENVOY,
], async () => {
  const authority = await Authority.create("ours");
  await using folder = await TempFolder.create();
  const caCertificates = await folder.write("ca.pem", authority.cert);
  const keyPair = await authority.issue({ names: `DNS:${HOST}` });
  await using one = new HttpUpstream({ name: "one" }, keyPair);
  await using two = new HttpUpstream({ name: "two" }, keyPair);
  const port = freePort();
  const trafficPolicy = { loadBalancer: { consistentHash: { httpHeaderName: "x-user" } } };
  const sticky = service(port, [one, two], { tls: { caCertificates }, trafficPolicy });
  await using _envoy = await viewedEnvoy(world([sticky], []));
  const reached = new Set<string>();
  for (let i = 0; i < 20; i++) {
    const { body } = await ask({ port, host: HOST, headers: { "x-user": "anna" } });
    reached.add(echoOf(body).who);
  }
  assertEquals(reached.size, 1);
});

interopTest("envoy policies: `outlierDetection` changes only its own fields of `failover`", [
  ENVOY,
], async () => {
  await using failing = new Flaky([500]);
  await using standby = new Flaky([200]);
  const endpoints = [[failing.port, "eu"], [freePort(), "eu"], [standby.port, "us"]]
    .map(([http, locality]) => ({ address: "127.0.0.1", ports: { http }, locality }));
  const port = freePort();
  const keys = {
    endpoints,
    failover: ["eu"],
    retries: 0,
    trafficPolicy: { outlierDetection: { consecutive5xxErrors: 2, baseEjectionTime: "1m" } },
  };
  await using _envoy = await viewedEnvoy(world([service(port, [], keys)], []));
  const statuses: number[] = [];
  for (let i = 0; i < 40; i++) statuses.push((await ask({ port, host: HOST })).status);
  // Two errors, as written, and the three refused connections that `failover` allows.
  assertEquals(statuses.filter((status) => status !== 200).sort(), [500, 500, 503, 503, 503]);
});

interopTest("envoy policies: follows manifest changes and applies Sidecar egress", [
  ENVOY,
], async () => {
  const port = freePort();
  await using upstream = new HttpUpstream({ name: "a" });
  const shop = { ...service(port, [upstream]), namespace: "shop" };
  const lab = {
    ...service(port, [upstream]),
    name: "lab",
    namespace: "lab",
    hosts: ["lab.example.com"],
  };
  const answer = (string: string): Manifest => ({
    kind: "VirtualService",
    name: "shop/orders",
    spec: { hosts: [HOST], http: [{ directResponse: { status: 200, body: { string } } }] },
  });
  const sidecar: Manifest = {
    kind: "Sidecar",
    name: "lab/default",
    spec: { egress: [{ hosts: ["./*"] }] },
  };
  const services = [shop, lab] as ServiceConfig[];
  await using pinnace = await withManifests(services, [answer("one"), sidecar]);
  const hosts = async (metadata: { NAMESPACE?: string }) => {
    await using envoy = await Envoy.start({ ads: pinnace.address, delta: true, metadata });
    const get = async (host: string) => (await ask({ port, host })).status;
    const statuses = [await get(HOST), await get("lab.example.com")];
    if (metadata.NAMESPACE !== undefined) return statuses;
    assertEquals((await ask({ port, host: HOST })).body, "one");
    await writeManifests(pinnace, [answer("two"), sidecar]);
    await envoy.process.expect(
      "the new response is served",
      async () => (await ask({ port, host: HOST })).body === "two",
    );
    return statuses;
  };
  assertEquals(await hosts({}), [200, 200]);
  assertEquals(await hosts({ NAMESPACE: "shop" }), [200, 200]);
  assertEquals(await hosts({ NAMESPACE: "lab" }), [404, 200]);
});
