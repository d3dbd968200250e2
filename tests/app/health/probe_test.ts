import { Buffer } from "node:buffer";
import { once } from "node:events";
import net, { type Socket } from "node:net";
import tls from "node:tls";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { networkProbe } from "../../../lib/app/health/probe/probe.ts";
import { connectFailure, type Probe } from "../../../lib/app/health/probe/result.ts";
import { FrameFlag, FrameType, writeHeader } from "../../../lib/core/net/http2/frames.ts";
import { socketPair, until } from "../../core/net/sockets.ts";
import { Authority, TempFolder } from "../../core/net/tls/certificates.ts";
import { targetsOf } from "./targets.ts";

/** A loopback server. Disposal waits until the probes have closed all their connections. */
class Server implements AsyncDisposable {
  readonly open = new Set<Socket>();
  readonly requests: string[] = [];
  readonly errors: unknown[] = [];
  respond: (socket: Socket) => unknown = () => {};
  readonly #server: net.Server;

  constructor(options?: tls.TlsOptions) {
    const accept = (socket: Socket) => {
      this.open.add(socket);
      socket.on("error", (error: NodeJS.ErrnoException) => this.errors.push(error.code));
      socket.on("close", () => this.open.delete(socket));
      socket.on("end", () => socket.destroy());
      socket.once("data", (chunk: Buffer) => {
        this.requests.push(chunk.toString("latin1"));
        this.respond(socket);
      });
    };
    this.#server = options ? tls.createServer(options, accept) : net.createServer(accept);
    this.#server.on("tlsClientError", () => {});
  }

  static async start(options?: tls.TlsOptions, host = "127.0.0.1", port = 0): Promise<Server> {
    const server = new Server(options);
    await once(server.#server.listen(port, host), "listening");
    return server;
  }

  get port(): number {
    return (this.#server.address() as net.AddressInfo).port;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await until(() => this.open.size === 0, "the probes have closed their connections");
    this.#server.close();
  }
}

interface Options {
  readonly probe?: Probe;
  readonly keys?: string;
  readonly protocol?: string;
  readonly signal?: AbortSignal;
  readonly reset?: boolean;
}

const SERVICE = "hosts: web.test\nendpoints: 127.0.0.1";

/** Returns `passed`, or the outcome and the error. */
async function check(port: number, healthCheck: string, options: Options = {}): Promise<string> {
  const { probe = networkProbe("."), keys = SERVICE, reset = false, protocol = "TCP" } = options;
  const [target] = targetsOf(
    `ports: ${port}/${protocol}\naddresses: []\n${keys}\nhealthCheck: { ${healthCheck} }`,
  );
  const { signal = new AbortController().signal } = options;
  const result = await probe(target!, { signal, reset });
  return result.outcome === "passed" ? "passed" : `${result.outcome}: ${result.error}`;
}

const OK = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";

Deno.test("probe: TCP passes on an open port, and fails on a closed one", async () => {
  await using server = await Server.start();
  assertEquals(await check(server.port, "tcp: true"), "passed");
  await using pair = await socketPair(); // its client port is taken, but accepts nothing
  const refused = await check(pair.far.localPort!, "tcp: true");
  assertEquals(refused, "failed: cannot connect: connection refused");
  assertEquals(server.errors, []);
  server.respond = (socket) => socket.write(OK);
  assertEquals(await check(server.port, "http: /", { reset: true }), "passed");
  await until(() => server.errors.includes("ECONNRESET"), "the server sees the reset");
});

Deno.test("probe: a lack of local resources does not count against the endpoint", () => {
  for (const code of ["EMFILE", "ENFILE", "EADDRNOTAVAIL", "ENOBUFS", "EAFNOSUPPORT", "EOTHER"]) {
    assertEquals(connectFailure({ code }).outcome, "blocked", code);
  }
});

Deno.test("probe: HTTP decides on the final status line", async () => {
  await using server = await Server.start();
  const hints = "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n";
  const redirect = `HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:${server.port}/\r\n\r\n`;
  const rows: readonly (readonly [string, RegExp])[] = [
    [OK, /^passed/],
    ["HTTP/1.0 204\n\n", /^passed/],
    ["HTTP/1.1 200 OK\r\n", /^passed/],
    [`${OK}${"x".repeat(1_000_000)}`, /^passed/],
    [`${hints}${OK}`, /^passed/],
    [hints.repeat(1000), /no final status/],
    [redirect, /302; redirects are not followed/],
    [`HTTP/1.1 503 No\r\n\r\n${OK}`, /status 503$/],
    ["HTTP/1.1 2000\r\n\r\n", /not HTTP/],
    ["SSH-2.0\r\n", /not HTTP/],
    ["\x15\x03\x01\x00\x02\x02\x32", /requires TLS/],
    ["HTTP/1.1 20", /without a response/],
    ["", /without a response/],
  ];
  for (const [response, expected] of rows) {
    server.respond = (socket) => socket.end(response, "latin1");
    assertMatch(await check(server.port, "http: /h?a=1"), expected, response.slice(0, 40));
  }
  assertEquals(server.requests.length, rows.length);
  assertMatch(server.requests[0]!, /^GET \/h\?a=1 HTTP\/1.1\r\nHost: web.test\r\n/);
});

Deno.test("probe: a timeout names its stage and closes the connection", async () => {
  await using server = await Server.start();
  const stages = {
    "http: /": "request",
    "grpc: a": "request",
    "tcp: true, tls: true": "TLS handshake",
  };
  for (const [healthCheck, stage] of Object.entries(stages)) {
    const timeout = new AbortController();
    server.respond = () => timeout.abort();
    const result = await check(server.port, healthCheck, { signal: timeout.signal });
    assertEquals(result, `failed: the ${stage} timed out after 2s`);
  }
});

function frame(type: number, flags: number, stream: number, payload: ArrayLike<number>): Buffer {
  const bytes = Buffer.alloc(9 + payload.length);
  writeHeader({ length: payload.length, type, flags, stream }, bytes, 0);
  bytes.set(payload, 9);
  return bytes;
}

/** A HEADERS frame of literal fields (RFC 7541, section 6.2.2). */
function headers(fields: Readonly<Record<string, string>>, isLast: boolean): Buffer {
  const literal = (text: string) => [text.length, ...Buffer.from(text)];
  const block = Object.entries(fields).flatMap((field) => [0, ...field.flatMap(literal)]);
  return frame(FrameType.headers, FrameFlag.endHeaders | Number(isLast), 1, block);
}

Deno.test("probe: gRPC passes only with SERVING and status OK", async () => {
  await using server = await Server.start();
  const head = { ":status": "200", "content-type": "application/grpc" };
  const reply = (body: readonly number[], code = "0") => [
    headers(head, false),
    frame(FrameType.data, 0, 1, body),
    headers({ "grpc-status": code }, true),
  ];
  const refusal = (code: string) => [headers({ ...head, "grpc-status": code }, true)];
  const goaway = (last: number) => frame(FrameType.goaway, 0, 0, [0, 0, 0, last, 0, 0, 0, 0]);
  const serving = [0, 0, 0, 0, 2, 8, 1];
  const rows: readonly (readonly [readonly Buffer[], RegExp])[] = [
    [reply(serving), /^passed/],
    [[goaway(1), goaway(1), ...reply(serving)], /^passed/],
    [[goaway(0)], /going away/],
    [reply([0, 0, 0, 0, 2, 8, 2]), /reports NOT_SERVING/],
    [reply([0, 0, 0, 0, 0]), /reports UNKNOWN/],
    [reply(serving, "14"), /status UNAVAILABLE/],
    [reply([0, 0, 0, 0, 1, 8]), /malformed/],
    [reply(new Array(2000).fill(0)), /too long/],
    [refusal("5"), /no health status for the service "shop.Orders"/],
    [refusal("12"), /does not serve grpc.health.v1/],
    [[headers({ ":status": "404" }, true)], /not gRPC \(HTTP status 404/],
    [[headers(head, false), frame(FrameType.data, 1, 1, serving)], /^failed: .*without a/],
    [[frame(FrameType.rstStream, 0, 1, [0, 0, 0, 7])], /reset the stream/],
    [[frame(FrameType.pushPromise, 4, 1, [0, 0, 0, 2])], /violated/],
  ];
  for (const [frames, expected] of rows) {
    server.respond = async (socket) => {
      let request = server.requests.at(-1)!;
      socket.on("data", (chunk: Buffer) => request += chunk.toString("latin1"));
      await until(() => request.includes("\x0bshop.Orders"), "the request arrives");
      socket.write(Buffer.concat([frame(FrameType.settings, 0, 0, []), ...frames]));
    };
    assertMatch(await check(server.port, "grpc: shop.Orders"), expected);
  }
});

Deno.test("probe: TLS verifies the chain and a name of the service", async () => {
  const authority = await Authority.create("ca");
  await using folder = await TempFolder.create();
  await folder.write("ca.crt", authority.cert);
  const pair = await authority.issue({ names: "DNS:web.test, URI:spiffe://t/web" });
  await using server = await Server.start(pair);
  const names: unknown[] = [];
  server.respond = (socket) => {
    names.push((socket as tls.TLSSocket).servername);
    socket.write(OK);
  };
  const probe = networkProbe(folder.path);
  const other = "hosts: other.test\nendpoints: 127.0.0.1";
  const spiffe = `${other}\nsubjectAltNames: spiffe://t/web`;
  for (
    const [tls, keys, expected] of [
      ["{ ca: ca.crt }", SERVICE, /^passed/],
      ["{ ca: ca.crt }", spiffe, /^passed/],
      ["{ ca: ca.crt, serverName: web.test }", other, /^passed/],
      ["{ ca: ca.crt }", other, /^failed: .* not for other.test/],
      ["{ ca: ca.crt, serverName: x.test }", spiffe, /^failed: .* not for x.test/],
      ["true", SERVICE, /^failed: .* does not trust/],
      ["{ ca: none.crt }", SERVICE, /^blocked: .*none.crt does not exist/],
    ] as const
  ) {
    assertMatch(await check(server.port, `http: /, tls: ${tls}`, { probe, keys }), expected);
  }
  assertEquals(names, ["web.test", "other.test", "web.test"]);
});

Deno.test("probe: with the service's `tls`, a check uses the names and CAs of a proxy", async () => {
  const authority = await Authority.create("ca");
  await using folder = await TempFolder.create();
  await folder.write("ca.crt", authority.cert);
  await using server = await Server.start(await authority.issue({ names: "DNS:web.test" }));
  const names: unknown[] = [];
  server.respond = (socket) => {
    names.push((socket as tls.TLSSocket).servername);
    socket.write(OK);
  };
  const probe = networkProbe(folder.path);
  const ca = "caCertificates: ca.crt";
  for (
    const [healthCheck, tls, expected] of [
      ["http: /", `{ ${ca} }`, /^passed/],
      ["http: /", `{ ${ca}, sni: a.test, subjectAltNames: [b.test, web.test] }`, /^passed/],
      ["http: /", "{ insecureSkipVerify: true, sni: c.test }", /^passed/],
      ["http: /, tls: { ca: ca.crt }", "{ caCertificates: /on/the/proxy.crt }", /^passed/],
      ["http: /", `{ ${ca}, subjectAltNames: [b.test] }`, /^failed: .* not for b.test/],
      ["tcp: true", `{ ${ca}, sni: a.test }`, /^failed: .* not for a.test/],
      ["tcp: true", "true", /^failed: .* does not trust/],
      ["tcp: true", "{ caCertificates: /on/the/proxy.crt }", /^blocked: .*`healthCheck.tls`/],
      ["tcp: true, tls: false", "true", /^passed/],
    ] as const
  ) {
    const keys = `${SERVICE}\ntls: ${tls}`;
    assertMatch(await check(server.port, healthCheck, { probe, keys }), expected);
  }
  const wildcard = `hosts: "*.pay.test"\nendpoints: 127.0.0.1\ntls: { ${ca} }`;
  assertMatch(
    await check(server.port, "http: /, host: a.pay.test", {
      probe,
      keys: wildcard,
      protocol: "HTTP",
    }),
    /not for a.pay.test/,
  );
  assertEquals(names, ["web.test", "a.test", "c.test", "web.test"]);
});

Deno.test("probe: with the TLS of `trafficPolicy`, a check verifies a name only if a proxy does", async () => {
  const authority = await Authority.create("ca");
  await using folder = await TempFolder.create();
  await folder.write("ca.crt", authority.cert);
  await using server = await Server.start(await authority.issue({ names: "DNS:other.test" }));
  server.respond = (socket) => socket.write(OK);
  const probe = networkProbe(folder.path);
  const ca = "caCertificates: ca.crt";
  for (
    const [tls, expected] of [
      [ca, /^failed: .* not for web.test/],
      [`${ca}, sni: a.test`, /^passed/],
      [`${ca}, sni: a.test, subjectAltNames: [b.test]`, /^failed: .* not for b.test/],
      ["sni: a.test", /^failed: .* does not trust/],
    ] as const
  ) {
    const keys = `${SERVICE}\ntrafficPolicy: { tls: { mode: SIMPLE, ${tls} } }`;
    assertMatch(await check(server.port, "http: /", { probe, keys, protocol: "HTTP" }), expected);
  }
});

Deno.test("probe: a name fails only if it does not exist or all its addresses fail", async () => {
  await using pair = await socketPair(); // the port refuses connections over IPv4
  await using server = await Server.start(undefined, "::1", pair.far.localPort);
  const unknown = (code: string) => Promise.reject(Object.assign(new Error(code), { code }));
  const withResolver = (
    resolve: (host: string) => Promise<readonly string[]>,
    signal?: AbortSignal,
  ) =>
    check(server.port, "tcp: true", {
      probe: networkProbe(".", resolve),
      keys: "endpoints: vm.test",
      ...(signal && { signal }),
    });
  assertEquals(await withResolver(() => Promise.resolve(["::1", "127.0.0.1"])), "passed");
  assertEquals(
    await withResolver((host) =>
      host === "localhost" ? Promise.resolve(["::1"]) : unknown("ENOTFOUND")
    ),
    "failed: cannot connect: the name does not exist",
  );
  assertMatch(await withResolver(() => unknown("ENOTFOUND")), /^blocked/);
  assertMatch(await withResolver(() => unknown("EAI_AGAIN")), /^blocked/);
  const timeout = new AbortController();
  const hung = withResolver(() => new Promise(() => {}), timeout.signal);
  timeout.abort();
  assert((await hung).startsWith("blocked"));
});

Deno.test("probe: `status` selects the codes that pass", async () => {
  await using server = await Server.start();
  const passed: number[] = [];
  for (const code of [200, 201, 204, 205, 300, 399, 400, 401]) {
    server.respond = (socket) => socket.end(`HTTP/1.1 ${code} X\r\n\r\n`);
    const result = await check(server.port, "http: /, status: [201-204, 3xx, 401]");
    if (result === "passed") passed.push(code);
  }
  assertEquals(passed, [201, 204, 300, 399, 401]);
});

Deno.test("probe: sends `host` and expanded `headers`, which only then change the key", async () => {
  await using server = await Server.start();
  server.respond = (socket) => socket.write(OK);
  const own = "http: /, host: 'a.test:81', headers: { accept: '${PINNACE_UNSET:-a/b}' }";
  assertEquals(await check(server.port, own), "passed");
  assertEquals(server.requests[0]!.match(/^(?:host|accept): .*/gim), [
    "Host: a.test:81",
    "accept: a/b",
  ]);
  assertMatch(await check(server.port, "http: /, headers: { a: '${HOST_PORT}' }"), /^blocked/);
  const keyOf = (keys: string): string => targetsOf(`${SERVICE}\nhealthCheck: { ${keys} }`)[0]!.key;
  assertEquals(keyOf("http: /"), "127.0.0.1:80 10000/2000/3/2 http / web.test");
  assertMatch(keyOf(own), / web.test [\da-f]{16}$/);
});

Deno.test("probe: reads a small body before it closes, and only the status decides", async () => {
  await using server = await Server.start();
  await using other = await Server.start();
  const chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  const http2 = Buffer.concat([
    frame(FrameType.settings, 0, 0, []),
    headers({ ":status": "200" }, false),
  ]);
  // Without a body, the check times out.
  for (
    const [protocol, head, body] of [
      ["HTTP", chunked, "2\r\nUP\r\n0\r\n\r\n"],
      ["HTTP", "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n", "UP"],
      ["HTTP", chunked, "x".repeat(11_000)],
      ["HTTP", chunked, undefined],
      ["HTTP2", http2, frame(FrameType.data, 1, 1, [85, 80])],
      ["HTTP2", http2, frame(FrameType.data, 0, 1, new Uint8Array(11_000))],
      ["HTTP2", http2, undefined],
    ] as const
  ) {
    const timeout = new AbortController();
    let hasWaited = false;
    server.respond = async (socket) => {
      socket.write(head);
      // These round trips let the probe read the head.
      for (let turn = 0; turn < 10; turn++) await check(other.port, "tcp: true");
      hasWaited = true;
      if (body === undefined) timeout.abort();
      else socket.write(body);
    };
    const [target] = targetsOf(
      `ports: ${server.port}/${protocol}\n${SERVICE}\nhealthCheck: { http: / }`,
    );
    const { outcome } = await networkProbe(".")(target!, { signal: timeout.signal, reset: false });
    assertEquals([outcome, hasWaited], ["passed", true], protocol);
  }
});

Deno.test("probe: a refused handshake names old ciphers as a cause", async () => {
  await using server = await Server.start();
  server.respond = (socket) => socket.end("\x15\x03\x03\x00\x02\x02\x28", "latin1");
  assertMatch(await check(server.port, "http: /, tls: true"), /handshake; it may offer only CBC/);
});
