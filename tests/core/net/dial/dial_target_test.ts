import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import type * as grpc from "@grpc/grpc-js";
import { basicAuthorization } from "../../../../lib/core/net/dial/connect_proxy.ts";
import type { Http2Filter } from "../../../../lib/core/net/http2/filter.ts";
import { rawMethod } from "../../../../lib/core/net/grpc/grpc_bytes.ts";
import { HookedServer } from "../../../../lib/core/net/grpc/hooked_server.ts";
import { listen } from "../../../../lib/core/net/listen/listener.ts";
import { Authority, TempFolder } from "../tls/certificates.ts";
import { concat, settings } from "../http2/frames.ts";
import { type ProxyResponder, TestProxy } from "./proxies.ts";
import { PATH, Serving } from "../../server/serving.ts";
import { now, until } from "../sockets.ts";
import { dial, echo, files, reasonOf, SecureServing } from "../tls/secure_serving.ts";
const authority = await Authority.create("Test Authority");
const server = await authority.issue({
  names: "DNS:sink.example, IP:127.0.0.1, DNS:*.mesh.example",
});
const client = await authority.issue({ names: "URI:spiffe://example.org/ns/edge/sa/fra" });

Deno.test("dial target: rereads the token on each attempt and keeps it out of errors", async () => {
  await using serving = await Serving.start();
  await using folder = await TempFolder.create();
  const tokenFile = await folder.write("token", "first\n");
  const lastAuthorization = () => serving.streams.at(-1)!.metadata.authorization;
  await dial(serving.port, { tokenFile });
  await until(() => serving.streams.length === 1, "the first stream is open");
  assertEquals(lastAuthorization(), ["Bearer first"]);
  await folder.write("token", "  second  \r\n");
  await dial(serving.port, { tokenFile });
  await until(() => serving.streams.length === 2, "the second stream is open");
  assertEquals(lastAuthorization(), ["Bearer second"]);
  const invalidCases: readonly (readonly [string, string])[] = [
    ["", "is empty"],
    [" \n", "is empty"],
    ["secret\nsecret", "has more than one line; it must contain only the token"],
    ["secret secret", "contains spaces or characters that are invalid in a header"],
    ["sécret", "contains spaces or characters that are invalid in a header"],
    ["s".repeat(8193), "is larger than 8192 bytes"],
  ];
  for (const [content, reason] of invalidCases) {
    await folder.write("token", content);
    assertEquals(
      await reasonOf(dial(serving.port, { tokenFile })),
      `the token file ${tokenFile} ${reason}`,
    );
  }
  await Deno.remove(tokenFile);
  assertEquals(
    await reasonOf(dial(serving.port, { tokenFile })),
    `the token file ${tokenFile} does not exist`,
  );
  assertEquals(serving.streams.length, 2);
});

Deno.test("dial target: tunnels TLS through a proxy, using the sink's host name", async () => {
  await using serving = await SecureServing.start({ ...server, ca: authority.cert });
  await using proxy = await TestProxy.start();
  const { folder, tls } = await files({ ...client, ca: authority.cert });
  await using _ = folder;
  const authorization = basicAuthorization("edge", "pä:ss");
  const stream = await dial(serving.port, {
    tls,
    proxy: { host: "127.0.0.1", port: proxy.port, authorization },
  });
  await echo(stream);
  assertEquals(proxy.heads, [
    `CONNECT sink.example:${serving.port} HTTP/1.1\r\nHost: sink.example:${serving.port}\r\n` +
    "Proxy-Authorization: Basic ZWRnZTpww6Q6c3M=\r\n\r\n",
  ]);
  assertEquals(stream.peer, { address: "sink.example", port: serving.port });
  stream.end();
  await until(() => proxy.open === 0, "the connection through the proxy is closed");
});

Deno.test("dial target: :authority names the sink, with or without a proxy", async () => {
  const hosts: string[] = [];
  const filters: Http2Filter[] = [];
  const hooked = new HookedServer({});
  hooked.server.addService(
    { Stream: rawMethod(PATH, true) },
    {
      Stream: (call: grpc.ServerDuplexStream<Uint8Array, Uint8Array>) =>
        void hosts.push(call.getHost()),
    },
  );
  await using listener = await listen(
    { host: "127.0.0.1", port: 0 },
    {
      inject: (filter) => {
        filters.push(filter);
        hooked.inject(filter);
      },
    },
    { now },
  );
  await using proxy = await TestProxy.start();
  const { port } = listener.address;
  for (const options of [{}, { proxy: { host: "127.0.0.1", port: proxy.port } }]) {
    const stream = await dial(port, options);
    const count = hosts.length;
    await until(() => hosts.length > count, "the call arrives");
    stream.cut("enough");
  }
  assertEquals(hosts, [`sink.example:${port}`, `sink.example:${port}`]);
  for (const filter of filters) filter.destroy();
  await until(() => filters.every((filter) => filter.closed), "every filter is closed");
  hooked.close();
});

const REFUSALS: readonly (readonly [string, ProxyResponder, RegExp])[] = [
  [
    "407",
    (_, socket) => {
      socket.end("HTTP/1.1 407 Proxy Authentication Required\r\nProxy-Authenticate: Basic\r\n\r\n");
    },
    /^the proxy refused: 407 Proxy Authentication Required; add credentials to the proxy URL: http:/,
  ],
  [
    "a status without a reason phrase",
    (_, socket) => void socket.end("HTTP/1.0 502\r\n\r\n"),
    /^the proxy refused: 502$/,
  ],
  [
    "garbage",
    (_, socket) => void socket.write("SSH-2.0-x\r\n"),
    /^the server is not an HTTP proxy$/,
  ],
  [
    "a malformed status line",
    (_, socket) => void socket.write("HTTP/1.1 yes\r\n\r\n"),
    /^the server is not an HTTP proxy$/,
  ],
  [
    "oversized headers",
    (_, socket) => void socket.write(`HTTP/1.1 200 OK\r\n${"x: y\r\n".repeat(2000)}`),
    /^the proxy's response headers exceed 8192 bytes$/,
  ],
  [
    "a close",
    (_, socket) => void socket.end(),
    /^the proxy closed the connection without a response$/,
  ],
  [
    "a reset",
    (_, socket) => void socket.resetAndDestroy(),
    /^the (proxy closed|connection to the)/,
  ],
];

for (const [what, answer, expected] of REFUSALS) {
  Deno.test(`dial target: reports a proxy that responds with ${what}`, async () => {
    await using proxy = await TestProxy.start(answer);
    const options = { proxy: { host: "127.0.0.1", port: proxy.port } };
    assertMatch(await reasonOf(dial(9901, options)), expected);
    await until(() => proxy.open === 0, "the proxy connection is closed");
  });
}

Deno.test("dial target: reports rejected proxy credentials as wrong, not missing", async () => {
  await using refusing = await TestProxy.start((_, socket) =>
    void socket.end("HTTP/1.1 407 No\r\n\r\n")
  );
  const authorization = basicAuthorization("pinnace", "wrong");
  const proxy = { host: "127.0.0.1", port: refusing.port, authorization };
  assertMatch(
    await reasonOf(dial(9901, { proxy })),
    /^the proxy refused: 407 No; the user or password is wrong/,
  );
});

Deno.test("dial target: reports a proxy that is unreachable or does not resolve", async () => {
  await using gone = await TestProxy.start();
  const proxy = { host: "127.0.0.1", port: gone.port };
  await gone[Symbol.asyncDispose]();
  assertMatch(
    await reasonOf(dial(9901, { proxy })),
    /^cannot connect to the proxy: .*ECONNREFUSED/,
  );
  const nowhere = { host: "no-such-host.invalid", port: 3128 };
  assertEquals(
    await reasonOf(dial(9901, { proxy: nowhere })),
    "cannot connect to the proxy: the name no-such-host.invalid does not resolve",
  );
});

Deno.test("dial target: disconnects from a silent proxy on timeout", async () => {
  await using proxy = await TestProxy.start(() => {});
  const attempt = dial(
    9901,
    { proxy: { host: "127.0.0.1", port: proxy.port } },
    AbortSignal.timeout(100),
  );
  await assertRejects(() => attempt, DOMException);
  await until(() => proxy.open === 0, "the proxy connection is closed");
});

Deno.test("dial target: keeps bytes that arrive with the proxy's response", async () => {
  const opening = concat(settings());
  await using proxy = await TestProxy.start((_, socket) => {
    const head = new TextEncoder().encode("HTTP/1.1 200 OK\r\nX-Via: a\r\n\r\n");
    socket.write(concat(head, opening)); // SETTINGS in the same write as the response
    socket.resume();
  });
  const stream = await dial(9901, { proxy: { host: "127.0.0.1", port: proxy.port } });
  stream.cut("enough");
  await until(() => proxy.open === 0, "the proxy connection is closed");
});
