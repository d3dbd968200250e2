import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { dialStream } from "../../../../lib/core/net/dial/dial.ts";
import { readSystemCas } from "../../../../lib/core/net/tls/system_roots.ts";
import { TlsFilesError } from "../../../../lib/core/net/tls/tls_files.ts";
import { Authority, DAY, LONG_AGO, type Pair, stamp, TempFolder } from "../tls/certificates.ts";
import { PATH, Serving } from "../../server/serving.ts";
import { now, until } from "../sockets.ts";
import {
  dial,
  echo,
  failureOf,
  files,
  HandshakeServer,
  reasonOf,
  SecureServing,
} from "../tls/secure_serving.ts";
const authority = await Authority.create("Test Authority");
const otherAuthority = await Authority.create("Other Authority");
const server = await authority.issue({
  names: "DNS:sink.example, IP:127.0.0.1, DNS:*.mesh.example",
});
const client = await authority.issue({ names: "URI:spiffe://example.org/ns/edge/sa/fra" });

Deno.test("dial target: carries messages and the client identity over mutual TLS", async () => {
  await using serving = await SecureServing.start({ ...server, ca: authority.cert });
  const { folder, tls } = await files({ ...client, ca: authority.cert });
  await using _ = folder;
  const stream = await dial(serving.port, { tls });
  await echo(stream);
  assertEquals(serving.streams[0]!.peer.identity?.uris, [
    "spiffe://example.org/ns/edge/sa/fra",
  ]);
  stream.end();
});

Deno.test("dial target: matches serverName against DNS, wildcard and IP SANs", async () => {
  await using serving = await SecureServing.start(server);
  const { folder, tls } = await files({ ca: authority.cert });
  await using _ = folder;
  for (const serverName of ["SINK.example", "a.mesh.example", "127.0.0.1"]) {
    const stream = await dial(serving.port, { host: "x.example", tls: { ...tls, serverName } });
    await echo(stream, 10);
    stream.end();
  }
  for (const serverName of ["a.b.mesh.example", "mesh.example", "127.0.0.2", "x.example"]) {
    assertEquals(
      await reasonOf(dial(serving.port, { tls: { ...tls, serverName } })),
      `the server's certificate is for sink.example, *.mesh.example, 127.0.0.1, not for ${serverName}`,
    );
  }
});

Deno.test("dial target: reports why a server certificate is invalid", async () => {
  const intermediate = await otherAuthority.subordinate("Intermediate");
  const untrusted = await intermediate.issue({ names: "DNS:sink.example" });
  const invalidCases: readonly (readonly [Pair, RegExp])[] = [
    [
      await authority.issue({ names: "DNS:sink.example", from: LONG_AGO, to: "20210101000000Z" }),
      /^the server's certificate expired on 2021-01-01T00:00:00Z; check this machine's clock, by which today is [\d-]{10}$/,
    ],
    [
      await authority.issue({ names: "DNS:sink.example", from: stamp(DAY) }),
      /^the server's certificate is not valid before /,
    ],
    [
      await otherAuthority.issue({ names: "DNS:sink.example" }),
      /^the server's certificate is signed by a CA that is not in ca file \S+ \(Other Authority\); if that is an intermediate CA, the server must also send its/,
    ],
    [
      await authority.issue({
        names: "DNS:sink.example",
        purpose: "clientAuth",
      }),
      /^the server's certificate is not valid for servers: its extended key usage lacks serverAuth$/,
    ],
    [
      { cert: untrusted.cert + intermediate.cert, key: untrusted.key },
      /not in ca file \S+ \(Other Authority\)$/,
    ],
    [
      await authority.issue({
        names: ["URI:spiffe://example.org/x, DNS:sink.example"],
      }),
      /^the server's certificate has no usable subject alternative name.*=DNS:sink.example$/,
    ],
  ];
  const { folder, tls } = await files({ ca: authority.cert });
  await using _ = folder;
  for (const [pair, expected] of invalidCases) {
    await using serving = await HandshakeServer.start(pair);
    assertMatch(await reasonOf(dial(serving.port, { tls })), expected);
  }
});

Deno.test("dial target: verifies against the system CAs if ca is not set", async () => {
  await using serving = await SecureServing.start(server);
  const reason = await reasonOf(dial(serving.port, { tls: { files: { kind: "files" } } }));
  assertMatch(
    reason,
    /CA that this system does not trust \(Test Authority\); .*; set ca to that CA$/,
  );
});

Deno.test("dial target: reads the system CAs from SSL_CERT_FILE if it is set", async () => {
  await using folder = await (await TempFolder.create()).writeTls({ ca: authority.cert });
  const at = (path: string) => () => path;
  const system = await readSystemCas(at(folder.at("ca.crt")));
  assertEquals(system, authority.cert);
  await assertRejects(
    () => readSystemCas(at(folder.at("no.crt"))),
    TlsFilesError,
    "SSL_CERT_FILE: ",
  );
  await using serving = await SecureServing.start(server);
  const tls = { serverName: "sink.example", system: system! };
  const stream = await dialStream({ host: "127.0.0.1", port: serving.port }, PATH, {
    metadata: {},
    signal: AbortSignal.timeout(10_000),
    now,
    tls,
  });
  await echo(stream, 10);
  stream.end();
});

Deno.test("dial target: reports a missing or rejected client certificate", async () => {
  await using serving = await SecureServing.start({ ...server, ca: authority.cert });
  const none = await files({ ca: authority.cert });
  await using _none = none.folder;
  assertMatch(
    await failureOf(dial(serving.port, { tls: none.tls })),
    /a client certificate is required/,
  );
  const other = await files({ ...await otherAuthority.issue({}), ca: authority.cert });
  await using _other = other.folder;
  assertMatch(
    await failureOf(dial(serving.port, { tls: other.tls })),
    /your certificate is not signed by a trusted CA/,
  );
  for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
    // This server sends only a TLS alert, without a GOAWAY that explains it.
    const demand = { ...server, ca: authority.cert, requestCert: true, maxVersion };
    await using plain = await HandshakeServer.start(demand);
    assertEquals(
      await reasonOf(dial(plain.port, { tls: none.tls })),
      "the server requires a client certificate, but none is configured",
    );
    assertMatch(
      await failureOf(dial(plain.port, { tls: other.tls })),
      /may have rejected the client certificate/,
    );
  }
});

Deno.test("dial target: reports a server that does not support TLS or HTTP/2", async () => {
  const { folder, tls } = await files({ ca: authority.cert });
  await using _ = folder;
  await using plain = await Serving.start();
  assertMatch(
    await reasonOf(dial(plain.port, { tls })),
    /the server closed the connection during the TLS handshake; the port may be plaintext/,
  );
  await using http1 = await HandshakeServer.start({ ...server, ALPNProtocols: ["http/1.1"] });
  assertEquals(
    await reasonOf(dial(http1.port, { tls })),
    "the server supports TLS, but not HTTP/2",
  );
  const greeter = net.createServer((socket) => {
    socket.on("error", () => {}).write("220 mail.example ESMTP\r\n");
  });
  greeter.listen(0, "127.0.0.1");
  await once(greeter, "listening");
  const { port } = greeter.address() as net.AddressInfo;
  assertEquals(await reasonOf(dial(port, { tls })), "the server does not speak TLS");
  greeter.close();
});

Deno.test("dial target: aborting during a handshake closes the connection", async () => {
  const { folder, tls } = await files({ ca: authority.cert });
  await using _ = folder;
  const sockets: net.Socket[] = [];
  const silent = net.createServer((socket) =>
    void sockets.push(socket.on("error", () => {}).resume())
  );
  silent.listen(0, "127.0.0.1");
  await once(silent, "listening");
  const { port } = silent.address() as net.AddressInfo;
  for (const options of [{ tls }, { proxy: { host: "127.0.0.1", port } }]) {
    const abort = new AbortController();
    const attempt = dial(port, options, abort.signal);
    attempt.catch(() => {});
    await until(() => sockets.length > 0, "connected");
    abort.abort(new Error("enough"));
    await assertRejects(() => attempt, Error, "enough");
    await until(() => sockets.every((socket) => socket.closed), "the connection is closed");
    sockets.length = 0;
  }
  silent.close();
});

Deno.test("dial target: rereads the TLS files on each attempt and reports their errors", async () => {
  await using serving = await SecureServing.start({ ...server, ca: authority.cert });
  const { folder, tls } = await files({ ...client, ca: otherAuthority.cert });
  await using _ = folder;
  assertMatch(await reasonOf(dial(serving.port, { tls })), /not in ca/);
  await folder.writeTls({ ca: authority.cert });
  const stream = await dial(serving.port, { tls });
  await echo(stream, 10);
  const renewed = await authority.issue({ names: "URI:spiffe://example.org/ns/edge/sa/renewed" });
  await folder.writeTls({ cert: renewed.cert });
  assertMatch(
    await reasonOf(dial(serving.port, { tls })),
    /tls\.key does not match the certificate/,
  );
  await folder.writeTls({ key: renewed.key });
  const next = await dial(serving.port, { tls });
  await echo(next, 10);
  assertEquals(serving.streams.map((s) => s.peer.identity?.uris[0]), [
    "spiffe://example.org/ns/edge/sa/fra",
    "spiffe://example.org/ns/edge/sa/renewed",
  ]);
  await echo(stream, 20); // the first stream still works
  const old = await authority.issue({ names: "DNS:me", from: LONG_AGO, to: "20210101000000Z" });
  await folder.writeTls(old);
  assertEquals(
    (await reasonOf(dial(serving.port, { tls }))).replace(/today is [\d-]{10}/, "today is DATE"),
    "the client certificate me expired on 2021-01-01T00:00:00Z; " +
      "check this machine's clock, by which today is DATE; if that is right, renew it: " +
      `copy ${folder.at("tls.crt")} to the CA's machine, run \`pinnace certs renew tls.crt\` ` +
      "there, and copy it back",
  );
  stream.end();
  next.end();
});
