// timing: none
/** Sends a real Envoy the kinds of request and connection that manifests must route as in Istio. */
import { assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { freePorts } from "./lib/ports.ts";
import { ServedEnvoy } from "./lib/served_envoy.ts";
import { callStream, HttpUpstream, StreamUpstream } from "./lib/upstreams.ts";
import { ask } from "./lib/viewed_envoy.ts";

const UUID = "123e4567-e89b-12d3-a456-426614174000";
const UUID_REGEX = "[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}";

function manifest(kind: string, name: string, spec: object): object {
  const metadata = { name, namespace: "shop" };
  return { apiVersion: "networking.istio.io/v1", kind, metadata, spec };
}

/** Returns an entry for `NAME.test`. Without a protocol in `extra`, its port has none. */
function entry(
  name: string,
  number: number,
  to: { readonly port: number },
  { protocol, ...extra }: Readonly<Record<string, unknown>> = {},
): object {
  return manifest("ServiceEntry", name, {
    hosts: [`${name}.test`],
    ports: [{ name: "p", number, targetPort: to.port, protocol }],
    resolution: "STATIC",
    endpoints: [{ address: "127.0.0.1" }],
    ...extra,
  });
}

/** Returns a VirtualService for `NAME.test` that forwards whatever `routes` do not match. */
function routed(name: string, routes: readonly object[]): object {
  const route = [{ destination: { host: `${name}.test` } }];
  return manifest("VirtualService", name, {
    hosts: [`${name}.test`],
    http: [...routes, { route }],
  });
}

function answer(string: string, match: object): object {
  return { match: [match], directResponse: { status: 200, body: { string } } };
}

async function serve(manifests: readonly object[]): Promise<AsyncDisposable> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.use(await TempFolder.create());
  const text = manifests.map((one) => dump(JSON.parse(JSON.stringify(one)))).join("---\n");
  const include = [await folder.write("manifests.yaml", text)];
  stack.use(await ServedEnvoy.start("delta", { services: [], include }));
  return stack.move();
}

/** Returns the upstream's name, the body of a direct response, or the error status. */
async function who(port: number, host: string, path = "/", headers = {}): Promise<unknown> {
  const response = await ask({ port, host, path, headers });
  return response.status === 200 ? response.headers["x-who"] ?? response.body : response.status;
}

/** Writes to a connection, closes it after the first answer and returns that answer's first line. */
async function firstLine(conn: Deno.Conn, request: string): Promise<string> {
  using _ = conn;
  await conn.write(new TextEncoder().encode(request));
  const buffer = new Uint8Array(4096);
  const size = await conn.read(buffer);
  return new TextDecoder().decode(buffer.subarray(0, size ?? 0)).split(/\r?\n/)[0]!;
}

interopTest("envoy: matches large regexes and every spelling of a request", [ENVOY], async () => {
  await using web = new HttpUpstream({ name: "web" });
  const [port] = freePorts(1) as [number];
  const regex = { regex: UUID_REGEX };
  await using _served = await serve([
    entry("web", port, web, { protocol: "HTTP" }),
    entry("other", port, web, { protocol: "HTTP", hosts: ["cart.shop.svc.cluster.local"] }),
    routed("web", [
      answer("path", { uri: { regex: "/items/[0-9a-f-]{36}" } }),
      answer("header", { headers: { "x-id": regex } }),
      answer("query", { queryParams: { id: regex } }),
      answer("without", { uri: { exact: "/without" }, withoutHeaders: { "x-other": regex } }),
      answer("rejected", { uri: { regex: "/odd/\\x{100}" } }),
      {
        match: [{ uri: { prefix: "/old/" } }],
        rewrite: { uriRegexRewrite: { match: `^/old/(${UUID_REGEX})$`, rewrite: "/new/\\1" } },
        corsPolicy: { allowOrigins: [{ regex: `https://${UUID_REGEX}\\.test` }] },
        route: [{ destination: { host: "web.test" } }],
      },
    ]),
  ]);
  assertEquals(await who(port, "web.test", `/items/${UUID}`), "path");
  assertEquals(await who(port, "web.test", `/x/../items/${UUID}`), "path");
  assertEquals(await who(port, "web.test", "/items/1"), "web");
  assertEquals(await who(port, "web.test", "/", { "x-id": UUID }), "header");
  assertEquals(await who(port, "web.test", `/?id=${UUID}`), "query");
  assertEquals(await who(port, "web.test", "/without"), "without");
  assertEquals(await who(port, "web.test", "/without", { "x-other": UUID }), "web");
  assertEquals(await who(port, "web.test", "/odd/a"), 503);
  const origin = `https://${UUID}.test`;
  const old = await ask({ port, host: "web.test", path: `/old/${UUID}`, headers: { origin } });
  assertEquals(JSON.parse(old.body).path, `/new/${UUID}`);
  assertEquals(old.headers["access-control-allow-origin"], origin);
  const hosts = ["WEB.test", "web.test:1", "web.test.", `web.test.:${port}`, "web", "cart"];
  for (const host of [...hosts, "cart.shop", "cart.shop.svc:80"]) {
    assertEquals(await who(port, host), "web", host);
  }
  assertEquals(await who(port, "unknown.test"), 404);
});

interopTest("envoy: selects a service by detected protocol and by address", [ENVOY], async () => {
  const authority = await Authority.create("ours");
  const keyPair = await authority.issue({ names: "DNS:*.example.com" });
  await using one = new HttpUpstream({ name: "one" });
  await using two = new HttpUpstream({ name: "two" });
  await using greeter = new StreamUpstream({ name: "greeter" });
  await using secure = new StreamUpstream({ name: "secure" }, keyPair);
  await using encrypted = new HttpUpstream({ name: "encrypted" }, keyPair);
  const [shared, silent, tls, vip, tlsVip, mixed, originated] = freePorts(7) as [
    number,
    ...number[],
  ];
  await using _served = await serve([
    entry("a", shared, one),
    entry("b", shared, two),
    routed("a", [answer("routed", { uri: { exact: "/routed" } })]),
    entry("greeter", silent!, greeter),
    entry("opaque", tls!, secure),
    entry("named", tls!, greeter, { protocol: "TLS" }),
    entry("vip", vip!, one, { addresses: ["127.0.0.1"] }),
    entry("declared", vip!, two, { protocol: "HTTP" }),
    routed("vip", [answer("routed", { uri: { exact: "/routed" } })]),
    entry("tls-vip", tlsVip!, secure, { protocol: "TLS", addresses: ["127.0.0.1"] }),
    entry("mixed-http", mixed!, one, { protocol: "HTTP" }),
    entry("mixed-any", mixed!, two),
    entry("out", originated!, encrypted),
    manifest("DestinationRule", "out", {
      host: "out.test",
      trafficPolicy: { tls: { mode: "SIMPLE", insecureSkipVerify: true } },
    }),
  ]);
  assertEquals(await who(shared, "a.test", "/routed"), "routed");
  assertEquals(await who(shared, "b.test", "/routed"), "two");
  assertEquals(await who(shared, "unknown.test", "/routed"), "one");
  const old = await firstLine(await Deno.connect({ port: shared }), "GET / HTTP/1.0\r\n\r\n");
  assertEquals(old, "HTTP/1.0 200 OK");
  const forOther = "GET / HTTP/1.0\r\nHost: mixed-http.test\r\n\r\n";
  const refused = await firstLine(await Deno.connect({ port: mixed! }), forOther);
  assertEquals(refused, "HTTP/1.1 426 Upgrade Required");
  using h2c = Deno.createHttpClient({ http1: false, http2: true });
  const response = await fetch(`http://127.0.0.1:${shared}/routed`, { client: h2c });
  assertEquals((await response.json()).who, "one");

  assertEquals(await callStream({ at: `127.0.0.1:${silent}` }), "greeter");
  const browser = await Deno.startTls(await Deno.connect({ port: tls! }), {
    hostname: "a.example.com",
    caCerts: [authority.cert],
    alpnProtocols: ["h2", "http/1.1"],
  });
  assertEquals(await firstLine(browser, "hello\n"), "secure");

  assertEquals(await who(vip!, "declared.test", "/routed"), "routed");
  const otherName = { serverName: "a.example.com", caCerts: [authority.cert] };
  assertEquals(await callStream({ at: `127.0.0.1:${tlsVip}`, tls: otherName }), "secure");
  assertEquals(await who(originated!, "out.test"), "encrypted");
});
