import { X509Certificate } from "node:crypto";
import { assertEquals, assertMatch } from "@std/assert";
import { existsSync } from "node:fs";
import { DAY, LONG_AGO, type Pair, stamp, TempFolder } from "./certificates.ts";
import { bytes, PREFACE } from "../http2/frames.ts";
import { RawPeer, until } from "../sockets.ts";
import { authority, Bench, client, mutual, otherAuthority, server } from "./tls_bench.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { fullTest } from "../../../scale.ts";

Deno.test("TLS server: without a ca, clients need no certificate and have no identity", async () => {
  await using bench = await Bench.open(server);
  await using one = bench.dial();
  await until(() => bench.filters.length === 1, "the connection is accepted");
  assertEquals(one.socket.alpnProtocol, "h2");
  assertEquals(bench.filters[0]!.identity, undefined);
  assertEquals(bench.security.status().clients, "none");
  bench.filters[0]!.write(bytes(100_000));
  await until(() => one.received.length === 100_000, "the data arrives");
});

Deno.test("TLS server: with a ca, takes the client's identity from its certificate", async () => {
  await using bench = await Bench.open(mutual);
  await using _one = bench.dial(client);
  await until(() => bench.filters.length === 1, "the connection is accepted");
  assertEquals(bench.filters[0]!.identity, {
    uris: ["spiffe://example.org/ns/edge/sa/fra"],
    dnsNames: ["edge.example"],
    expires: new Date(new X509Certificate(client.cert).validTo).toISOString(),
  });
  assertEquals([bench.events, bench.security.status().clients], [[], "require"]);
});

Deno.test("TLS server: a comma in a SAN cannot inject another name", async () => {
  await using bench = await Bench.open(mutual);
  const forged = await authority.issue({
    names: ["URI:spiffe://example.org/x, DNS:admin.example"],
  });
  await using _one = bench.dial(forged);
  await until(() => bench.filters.length === 1, "the connection is accepted");
  const { uris, dnsNames } = bench.filters[0]!.identity!;
  assertEquals([uris, dnsNames], [[], []]);
});

const old = await authority.subordinate("Old", LONG_AGO, "20210101000000Z");
const expiredIssuerPair = await old.issue({ names: "DNS:a.example" });

const REFUSED: readonly (readonly [string, Pair | Record<never, never>, RegExp])[] = [
  ["no certificate", {}, /^handshake: the client presented no certificate$/],
  [
    "a certificate from an unknown CA",
    await otherAuthority.issue({ names: "URI:spiffe://example.org/ns/edge/sa/fra" }),
    /^handshake: the client's certificate \(spiffe:\/\/example.org\/ns\/edge\/sa\/fra\) is not signed by/,
  ],
  [
    "an expired certificate",
    await authority.issue({ names: "DNS:old.example", from: LONG_AGO, to: "20210101000000Z" }),
    /^handshake: the client's certificate \(old.example\) expired on 2021-01-01T00:00:00Z$/,
  ],
  [
    "a certificate that is not yet valid",
    await authority.issue({ names: "DNS:new.example", from: stamp(DAY) }),
    /^handshake: the client's certificate \(new.example\) is not valid before /,
  ],
  [
    "a certificate whose issuer expired",
    { cert: expiredIssuerPair.cert + old.cert, key: expiredIssuerPair.key },
    /^handshake: .* \(a.example\) is invalid: the certificate of its issuer Old expired on 2021/,
  ],
  [
    "a server-only certificate",
    await authority.issue({ names: "DNS:a.example", purpose: "serverAuth" }),
    /^handshake: the client's certificate \(a.example\) is not valid for clients: .* lacks clientAuth$/,
  ],
];

for (const [what, pair, expected] of REFUSED) {
  for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
    Deno.test(`TLS server: rejects a client with ${what}, over ${maxVersion}`, async () => {
      await using bench = await Bench.open(mutual);
      await using one = bench.dial({ ...pair, maxVersion });
      await until(() => one.closed && bench.events.length > 0, "refused");
      assertMatch(bench.events.join("\n"), expected);
      assertEquals(bench.filters, []);
      assertMatch(one.received, /certificate/); // in the GOAWAY
    });
  }
}

Deno.test("TLS server: an optional client certificate may be absent but not invalid", async () => {
  await using bench = await Bench.open(mutual, { certificate: "request" });
  await using _none = bench.dial();
  await until(() => bench.filters.length === 1, "the client without a certificate is accepted");
  assertEquals(bench.filters[0]!.identity, undefined);
  await using bad = bench.dial(await otherAuthority.issue({ names: "DNS:a.example" }));
  await until(() => bad.closed, "refused");
  await using _good = bench.dial(client);
  await until(() => bench.filters.length === 2, "the client with a valid certificate is accepted");
  assertEquals(bench.filters[1]!.identity?.dnsNames, ["edge.example"]);
});

Deno.test("TLS server: rejects a client outside the allow list and sends the reason", async () => {
  const allow = ["spiffe://example.org/ns/mesh/*", "Mesh.Example"];
  await using bench = await Bench.open(mutual, { allow });
  await using one = bench.dial(client);
  await until(() => one.closed && bench.events.length > 0, "refused");
  assertEquals(bench.events, [
    "allow: spiffe://example.org/ns/edge/sa/fra, edge.example is not in the allow list",
  ]);
  assertMatch(one.received, /none of your certificate's names is allowed to connect/);
  await using _two = bench.dial(await authority.issue({ names: "DNS:mesh.example" }));
  await using _three = bench.dial(
    await authority.issue({ names: "URI:spiffe://example.org/ns/mesh/sa/x" }),
  );
  await until(() => bench.filters.length === 2, "both allowed clients are accepted");
});

Deno.test("TLS server: allow patterns do not match across DNS and URI SANs", async () => {
  await using bench = await Bench.open(mutual, {
    allow: ["spiffe://example.org/ns/mesh/*", "*.example"],
  });
  for (
    const names of [
      "DNS:spiffe://example.org/ns/mesh/sa/x",
      "URI:spiffe://example.org/ns/a/sa/mesh.example",
    ]
  ) {
    const before = bench.events.length;
    await using one = bench.dial(await authority.issue({ names }));
    await until(() => one.closed && bench.events.length > before, "refused");
  }
  assertEquals(bench.filters.length, 0);
  await using _two = bench.dial(await authority.issue({ names: "DNS:mesh.example" }));
  await until(() => bench.filters.length === 1, "the allowed client is accepted");
});

Deno.test("TLS server: rejects plaintext and TLS 1.1 clients with a reason", async () => {
  await using bench = await Bench.open(server);
  await using plain = new RawPeer(bench.port);
  plain.socket.write(PREFACE);
  await until(() => plain.closed, "refused");
  await using old = new RawPeer(bench.port);
  old.socket.write(clientHello11());
  await until(() => old.closed, "refused");
  assertEquals(bench.events.length, 2);
  assertEquals(bench.events[0], "handshake: the client does not speak TLS");
  assertMatch(bench.events[1]!, /^handshake: /);
  assertEquals(bench.filters, []);
});

Deno.test("TLS server: reports a slow handshake, but not a TCP probe", async () => {
  using deadlines = new HeldTimers(100);
  await using bench = await Bench.open(server, { prefaceDeadline: 100 });
  await using probe = new RawPeer(bench.port);
  await until(() => !probe.socket.connecting, "connected");
  probe.socket.end();
  await until(() => probe.closed && deadlines.pending === 0, "gone");
  assertEquals(bench.events, []);
  await using slow = new RawPeer(bench.port);
  slow.socket.write(Uint8Array.of(0x16, 3, 1, 2, 0, 1)); // the first bytes of a ClientHello
  await deadlines.expire();
  await until(() => slow.closed, "dropped");
  assertEquals(bench.events, ["deadline: undefined"]);
});

Deno.test("TLS server: reports a client that rejects the server certificate", async () => {
  await using bench = await Bench.open(server);
  await using one = bench.dial({ ca: otherAuthority.cert });
  await until(() => one.closed && bench.events.length > 0, "the client aborts the handshake");
  assertMatch(bench.events[0]!, /^handshake: the client rejected the server certificate/);
});

fullTest("TLS server: a new ca also applies to resumed sessions", async () => {
  await using bench = await Bench.open(mutual);
  await using files = await (await TempFolder.create()).writeTls(client);
  const session = files.at("session");
  assertMatch(await runSessionClient(bench.port, files, ["-sess_out", session]), /^New, /m);
  assertMatch(await runSessionClient(bench.port, files, ["-sess_in", session]), /^Reused, /m);
  await until(() => bench.filters.length === 2, "both connections are accepted");
  assertEquals(bench.filters.map((gate) => gate.identity?.dnsNames), [
    ["edge.example"],
    ["edge.example"],
  ]);
  await bench.folder.writeTls({ ca: otherAuthority.cert });
  await until(() => bench.rotations === 1, "the new ca is loaded");
  assertMatch(await runSessionClient(bench.port, files, ["-sess_in", session]), /^Reused, /m);
  await until(() => bench.events.length === 1, "refused");
  assertMatch(bench.events[0]!, /is not signed by a trusted CA/);
  assertEquals(bench.filters.length, 2);
});

for (const version of ["-tls1_2", "-tls1_3"]) {
  fullTest(
    `TLS server: resumes the session of an intermediate CA's client, over ${version}`,
    async () => {
      const intermediate = await authority.subordinate("Intermediate");
      await using bench = await Bench.open(mutual);
      const identity = await intermediate.issue({ names: "DNS:edge.example" });
      await using files = await (await TempFolder.create()).writeTls(identity);
      const chain = await files.write("chain.crt", intermediate.cert);
      const whole = await files.write("whole.crt", identity.cert + intermediate.cert);
      const session = files.at("session");
      for (const [at, sent] of [chain, whole].entries()) {
        const how = [version, "-cert_chain", sent];
        assertMatch(
          await runSessionClient(bench.port, files, ["-sess_out", session, ...how]),
          /^New, /m,
        );
        assertMatch(
          await runSessionClient(bench.port, files, ["-sess_in", session, ...how]),
          /^Reused, /m,
        );
        await until(
          () => bench.filters.length + bench.events.length === 2 * at + 2,
          "both handshakes finish",
        );
        assertEquals(bench.events, []);
        await Deno.remove(session);
      }
      await runSessionClient(bench.port, files, [
        "-sess_out",
        session,
        version,
        "-cert_chain",
        chain,
      ]);
      await until(() => bench.filters.length === 5, "the connection is accepted");
      await bench.folder.writeTls({ ca: otherAuthority.cert + authority.cert });
      await until(() => bench.rotations === 1, "the extended ca is loaded");
      const again = await runSessionClient(bench.port, files, ["-sess_in", session, version]);
      assertMatch(again, /^Reused, /m);
      await until(() => bench.filters.length + bench.events.length === 6, "the handshake finishes");
      assertEquals(bench.events, []);
      await bench.folder.writeTls({ ca: otherAuthority.cert });
      await until(() => bench.rotations === 2, "the replaced ca is loaded");
      await runSessionClient(bench.port, files, [
        "-sess_in",
        session,
        version,
        "-cert_chain",
        chain,
      ]);
      await until(() => bench.events.length === 1, "refused");
      assertEquals(bench.filters.length, 6);
    },
  );
}

/** Runs `openssl s_client` to save or resume a session, as Envoy does. Returns its output. */
async function runSessionClient(
  port: number,
  files: TempFolder,
  session: readonly string[],
): Promise<string> {
  const identity = ["-cert", files.at("tls.crt"), "-key", files.at("tls.key")];
  const version = session.some((one) => one.startsWith("-tls")) ? [] : ["-tls1_2"];
  const args = [
    "s_client",
    "-connect",
    `127.0.0.1:${port}`,
    ...version,
    "-alpn",
    "h2",
    ...identity,
  ];
  const command = new Deno.Command("openssl", {
    args: [...args, ...session],
    stdin: "piped",
    stdout: "piped",
    stderr: "null",
  });
  const child = command.spawn();
  const input = child.stdin.getWriter();
  await input.write(PREFACE);
  if (session[0] === "-sess_out") { // TLS 1.3 sends the session ticket after the handshake
    await until(() => existsSync(session[1]!), "the session is saved");
  }
  await input.close(); // the client sends the preface and exits
  return new TextDecoder().decode((await child.output()).stdout);
}

/** Returns a ClientHello that offers at most TLS 1.1. */
function clientHello11(): Uint8Array {
  const suites = [0xc0, 0x09, 0xc0, 0x13, 0x00, 0x2f];
  const body = [3, 2, ...bytes(32), 0, 0, suites.length, ...suites, 1, 0];
  const hello = [1, 0, 0, body.length, ...body];
  return Uint8Array.from([0x16, 3, 1, 0, hello.length, ...hello]);
}
