import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { TlsFilesError } from "../../../../lib/core/net/tls/tls_files.ts";
import { TlsServer, type TlsServerOptions } from "../../../../lib/core/net/tls/tls_server.ts";
import { DAY, LONG_AGO, type Pair, stamp, TempFolder } from "./certificates.ts";
import { bytes } from "../http2/frames.ts";
import { until } from "../sockets.ts";
import { authority, Bench, client, mutual, server } from "./tls_bench.ts";
import { fullTest } from "../../../scale.ts";

fullTest("TLS server: rotation applies to new handshakes and keeps open connections", async () => {
  await using bench = await Bench.open(mutual, { settle: 2000 });
  await using first = bench.dial(client);
  await until(() => bench.filters.length === 1, "the first connection is accepted");
  const [second, third] = [
    await authority.issue({ names: "DNS:localhost, DNS:second.example" }),
    await authority.issue({ names: "DNS:localhost, DNS:third.example" }),
  ];
  const presented: (string | undefined)[] = [];
  for (const [at, pair] of [second, third].entries()) {
    await bench.folder.writeTls(pair);
    await until(() => bench.rotations === at + 1, "the new files are loaded");
    await using one = bench.dial(client);
    await until(() => bench.filters.length === at + 2, "the new connection is accepted");
    presented.push(one.socket.getPeerCertificate().subjectaltname);
  }
  assertEquals(presented, [
    "DNS:localhost, DNS:second.example",
    "DNS:localhost, DNS:third.example",
  ]);
  bench.filters[0]!.write(bytes(1000));
  await until(() => first.received.length === 1000, "the first connection still receives data");
  assertEquals([bench.problems, bench.security.status().problem], [[], undefined]);
});

Deno.test("TLS server: reloads when Kubernetes swaps the ..data symlink", async () => {
  await using folder = await TempFolder.create();
  const put = async (name: string, pair: Pair) => {
    await Deno.mkdir(folder.at(name));
    await Deno.writeTextFile(folder.at(`${name}/tls.crt`), pair.cert);
    await Deno.writeTextFile(folder.at(`${name}/tls.key`), pair.key);
    await Deno.symlink(name, folder.at("..data_tmp"));
    await Deno.rename(folder.at("..data_tmp"), folder.at("..data"));
  };
  await put("..1", server);
  for (const name of ["tls.crt", "tls.key"]) {
    await Deno.symlink(`..data/${name}`, folder.at(name));
  }
  let rotated = "";
  await using security = await TlsServer.open({
    files: { kind: "folder", folder: folder.path },
    poll: 20,
    onRotated: ({ subject }) => rotated = subject,
  });
  assertEquals(security.status().subject, "localhost");
  await put("..2", await authority.issue({ names: "DNS:swapped.example" }));
  await until(() => rotated !== "", "noticed");
  assertEquals([rotated, security.status().subject], ["swapped.example", "swapped.example"]);
});

Deno.test("TLS server: reports invalid files, keeps the last good ones and recovers", async () => {
  await using bench = await Bench.open(mutual);
  const other = await authority.issue({ names: "DNS:other.example" });
  const expired = await authority.issue({ from: LONG_AGO, to: "20210101000000Z" });
  const early = await authority.issue({ names: "DNS:early.example", from: stamp(DAY) });
  const forClients = await authority.issue({ names: "DNS:a.example", purpose: "clientAuth" });
  const weak = await authority.issue({ rsa: 1024 });
  const old = await authority.subordinate("Old", LONG_AGO, "20210101000000Z");
  const invalidCases: readonly [Parameters<TempFolder["writeTls"]>[0], RegExp][] = [
    [{ key: other.key }, /tls\.key does not match the certificate .*tls\.crt/],
    [{ key: "nonsense" }, /tls\.key contains no valid private key/],
    [{ cert: "nonsense" }, /tls\.crt contains no certificate/],
    [expired, /ignoring the new files: .* expired on 2021-01-01/],
    [early, /ignoring the new files: the certificate early.example is not valid before /],
    [forClients, /tls\.crt is not valid for servers: its extended key usage lacks serverAuth/],
    [weak, /tls\.key is too weak: 1024-bit RSA/],
    [{ ...server, ca: "nonsense" }, /ca\.crt contains no certificate/],
    [{ ca: other.cert }, /ca\.crt contains no CA: other.example cannot issue/],
    [{ ca: old.cert }, /ca\.crt contains no valid CA; one expired on 2021-01-01/],
  ];
  for (const [wrong, expected] of invalidCases) {
    await bench.folder.writeTls(wrong);
    const isReported = () => expected.test(bench.problems.at(-1)?.message ?? "");
    await until(isReported, `the problem is reported: ${expected}`);
    await using _one = bench.dial(client);
    const count = bench.filters.length;
    await until(() => bench.filters.length === count + 1, "the last good files are still in use");
  }
  assertEquals(bench.security.status().problem?.severity, "error");
  await bench.folder.writeTls(mutual);
  await until(() => bench.security.status().problem === undefined, "the problem clears");
  assertEquals([bench.problems.at(-1), bench.rotations], [undefined, 0]);
});

Deno.test("TLS server: still requires client certificates if ca.crt is removed", async () => {
  await using bench = await Bench.open(mutual);
  await Deno.remove(bench.folder.at("ca.crt"));
  await until(() => bench.problems.length > 0, "the problem is reported");
  assertMatch(
    bench.problems[0]!.message,
    /ca\.crt is missing; client certificates are still verified/,
  );
  await using one = bench.dial();
  await until(() => one.closed && bench.events.length > 0, "refused");
  assertEquals(bench.events, ["handshake: the client presented no certificate"]);
});

Deno.test("TLS server: warns a week before expiry, and reports an error after it", async () => {
  const folder = await (await TempFolder.create()).writeTls(
    await authority.issue({ names: "DNS:localhost", to: stamp(3 * DAY) }),
  );
  await using _ = folder;
  let time = Date.now();
  await using security = await TlsServer.open({
    files: { kind: "folder", folder: folder.path },
    wallClock: () => time,
  });
  const { problem, notAfter } = security.status();
  assertEquals(problem?.severity, "warning");
  assertMatch(problem!.message, /^the certificate localhost expires on /);
  assert(Math.abs(notAfter - Date.now() - 3 * DAY) < 60_000);
  time += 4 * DAY;
  await security.reload();
  assertMatch(security.status().problem!.message, /^the certificate localhost expired on /);
  assertEquals(security.status().problem!.severity, "error");
});

Deno.test("TLS server: uses a certificate whose issuer is missing, with a warning", async () => {
  await using bench = await Bench.open(mutual);
  const intermediate = await authority.subordinate("Intermediate");
  const { cert, key } = await intermediate.issue({ names: "DNS:localhost" });
  await bench.folder.writeTls({ cert, key });
  await until(() => bench.problems.length > 0, "the warning is reported");
  assertEquals(bench.problems[0]?.severity, "warning");
  assertMatch(bench.problems[0]!.message, /^clients may reject localhost: its issuer CN=Intermedi/);
  await bench.folder.writeTls({ cert: cert + intermediate.cert });
  await until(() => bench.problems.at(-1) === undefined, "the warning clears");
  await using _one = bench.dial(client);
  await until(() => bench.filters.length === 1, "the connection is accepted");
});

Deno.test("TLS server: reports a certificate or CA that is not yet valid, until it is", async () => {
  await using folder = await (await TempFolder.create()).writeTls(mutual);
  let time = Date.parse("2020-06-01");
  await using security = await TlsServer.open({
    files: { kind: "folder", folder: folder.path },
    wallClock: () => time,
  });
  const message = () => security.status().problem?.message ?? "";
  assertMatch(message(), /^the certificate localhost is not valid before /);
  const { cert, key } = await authority.issue({ names: "DNS:b.example", from: LONG_AGO });
  await folder.writeTls({ cert, key });
  await security.reload(); // loaded, because the files in use are not valid either
  assertMatch(message(), /ca\.crt contains no valid CA; one becomes valid on /);
  time = Date.now();
  await security.reload();
  assertEquals(message(), "");
});

Deno.test("TLS server: accepts a key file that also contains the certificate", async () => {
  await using folder = await TempFolder.create();
  await folder.writeTls({ cert: server.cert, key: server.cert + server.key });
  const files = { kind: "folder", folder: folder.path } as const;
  await using security = await TlsServer.open({ files });
  assertEquals(security.status().subject, "localhost");
});

Deno.test("TLS server: fails to open with missing or unusable files", async () => {
  await using folder = await TempFolder.create();
  const files = { kind: "folder", folder: folder.path } as const;
  const opening = (options: Partial<TlsServerOptions> = {}) =>
    assertRejects(() => TlsServer.open({ files, ...options }), TlsFilesError);
  assertMatch((await opening()).message, /tls\.crt does not exist$/);
  await folder.writeTls({ cert: server.cert });
  assertMatch((await opening()).message, /^found the certificate .*tls\.crt, but no key$/);
  await folder.writeTls({ key: server.key, ca: server.cert });
  assertMatch((await opening()).message, /ca\.crt contains no CA: localhost cannot issue/);
  await Deno.remove(folder.at("ca.crt"));
  assertMatch((await opening({ allow: ["*"] })).message, /^`allow` requires a ca/);
  const absent = { kind: "files", cert: folder.at("tls.crt"), key: folder.at("no.key") } as const;
  assertMatch((await opening({ files: absent })).message, /no\.key does not exist$/);
  const nowhere = { kind: "folder", folder: folder.at("nowhere") } as const;
  assertMatch((await opening({ files: nowhere })).message, /nowhere does not exist$/);
});
