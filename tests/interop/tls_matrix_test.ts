// timing: none
/** Tests invalid and changing certificates and tokens, with grpc-go and Envoy as clients. */
import { assertEquals, assertMatch } from "@std/assert";
import type { Status } from "../../lib/app/admin/status_schema.ts";
import { type Authority, DAY, LONG_AGO, stamp, TempFolder } from "../core/net/tls/certificates.ts";
import { Issuer, jwks, TRUST } from "../core/net/tls/issuer.ts";
import { authority, otherAuthority } from "../core/net/tls/tls_bench.ts";
import { interopTest } from "./lib/binaries.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { type Clients, SECURE_CLIENTS, type SecureClient } from "./lib/secure_clients.ts";
import { until } from "./lib/wait.ts";

const CLIENT = "spiffe://example.org/client";
const SERVER = "IP:127.0.0.1";
const ca = authority.cert;
const good = { ca, ...await authority.issue({ names: `URI:${CLIENT}` }) };

/** Returns invalid certificates for these names, keyed by their fault. */
async function faulty(names: string) {
  return Object.entries({
    "expired": await authority.issue({ names, from: LONG_AGO, to: stamp(-DAY) }),
    "not yet valid": await authority.issue({ names, from: stamp(DAY) }),
    "wrong name": await authority.issue({ names: "DNS:other.example" }),
    "wrong CA": await otherAuthority.issue({ names }),
  });
}

/** Starts a Pinnace with one TLS listener. */
async function serve(clients: Clients, rules: object = { allow: [CLIENT] }) {
  await using opened = new AsyncDisposableStack();
  const folder = opened.use(await TempFolder.create());
  await folder.writeTls({ ca, ...await authority.issue({ names: SERVER }) });
  const pinnace = opened.use(await Pinnace.prepare({ services: [] }));
  const { address } = pinnace;
  const write = (backend: "a" | "b", now = rules) =>
    pinnace.write({
      services: [clients.service(backend)],
      listen: [{ address, tls: folder.path, ...now }],
    });
  await write("a");
  await pinnace.run();
  const { process } = pinnace;
  const has = (pattern: RegExp) =>
    process.objects.some((line) => pattern.test(JSON.stringify(line)));
  const held = opened.move();
  return {
    ...{ folder, address, write },
    logged: (pattern: RegExp) => process.expect(`Pinnace logs ${pattern}`, () => has(pattern)),
    peers: async () => (await pinnace.status() as Status).peers,
    [Symbol.asyncDispose]: () => held.disposeAsync(),
  };
}

/**
 * Waits for a failure with this reason. grpc-go's first call may fail before the reason is known.
 */
async function refusedFor(client: SecureClient, reason: RegExp): Promise<void> {
  await until("the client reports the reason", async () => {
    assertMatch(await client.refused(), reason);
    return true;
  });
}

async function faultyClients(clients: Clients): Promise<void> {
  await using port = await serve(clients);
  const reasons: Record<string, RegExp> = {
    "expired": /expired on/,
    "not yet valid": /is not valid before/,
    "wrong name": /other.example is not in the allow list/,
    // Go withholds a certificate whose CA the server does not list.
    "wrong CA": /not signed by a trusted CA|presented no certificate/,
    "none": /presented no certificate/,
  };
  await using validClient = await clients.dial(port.address, good);
  await validClient.reaches("a");
  for (const [fault, pair] of [...await faulty(`URI:${CLIENT}`), ["none", {}] as const]) {
    await using client = await clients.dial(port.address, { ca, ...pair });
    await client.refused();
    await port.logged(reasons[fault]!);
    assertEquals((await port.peers()).length, 1, fault);
  }
  await port.write("b");
  await validClient.reaches("b");
  assertEquals(await validClient.failures(), []);
}

async function faultyServers(clients: Clients): Promise<void> {
  await using folders = new AsyncDisposableStack();
  const faults = await faulty(SERVER);
  const listen = await Promise.all(
    freePorts(faults.length).map(async (port, index) => ({
      address: `127.0.0.1:${port}`,
      tls: (await folders.use(await TempFolder.create()).writeTls(faults[index]![1])).path,
    })),
  );
  await using pinnace = await Pinnace.start({ services: [clients.service("a")], listen });
  for (const { address } of listen) {
    await using client = await clients.dial(address, good);
    await refusedFor(client, /x509: |ssl.fail_verify/);
  }
  const { peers, certificates } = await pinnace.status() as Status;
  assertEquals(peers, []);
  assertMatch(JSON.stringify(certificates), /expired on.*not valid before/);
}

async function removed(clients: Clients): Promise<void> {
  await using port = await serve(clients);
  await using client = await clients.dial(port.address, good);
  await client.reaches("a");
  await port.write("b", { allow: ["other.example"] });
  await port.logged(/recheck failed: .* is not in the allow list/);
  assertEquals(await port.peers(), []);
  await client.reaches("a"); // the evicted client did not receive the change
  await port.write("b");
  await client.reaches("b");
  assertEquals(await client.failures(), []);
}

async function rotated(clients: Clients): Promise<void> {
  await using port = await serve(clients);
  await using client = await clients.dial(port.address, good);
  await client.reaches("a");
  const streams = async () =>
    (await port.peers()).map(({ address, openedAt }) => [address, openedAt]);
  const before = await streams();
  const rotate = async (by: Authority, name: string, backend: "a" | "b") => {
    await port.folder.writeTls({
      ...await by.issue({ names: `DNS:${name}, ${SERVER}` }),
      ca: ca + by.cert,
    });
    await port.logged(new RegExp(`reloaded TLS files.*${name}`));
    await port.write(backend);
    await client.reaches(backend);
  };
  await rotate(authority, "second.example", "b");
  await rotate(otherAuthority, "third.example", "a");
  assertEquals([await streams(), await client.failures()], [before, []]);
  await using late = await clients.dial(port.address, { ...good, ca: otherAuthority.cert });
  await late.reaches("a");
  await until(
    "a client that trusts only the new CA is connected",
    async () => (await streams()).length === 2,
  );
}

async function jwtClients(clients: Clients): Promise<void> {
  const issuer = new Issuer("RS256");
  await using keys = await TempFolder.create();
  const jwt = { ...TRUST, jwks: await keys.write("jwks", jwks(issuer)) };
  await using port = await serve(clients, { jwt, allow: [{ jwt: "app" }] });
  {
    await using other = await clients.dial(port.address, {
      ca,
      jwt: issuer.issue("app", { aud: "x" }),
    });
    await refusedFor(other, /JWT.+wrong.+aud/);
  }
  await using client = await clients.dial(port.address, { ca, jwt: issuer.issue("app") });
  await client.reaches("a");
  assertEquals((await port.peers()).map(({ identity }) => identity), ["jwt:app"]);
  await keys.write("jwks", jwks(new Issuer()));
  await port.logged(/not signed by a trusted key/);
  assertEquals([await port.peers(), await client.failures()], [[], []]);
}

const MATRIX = {
  "a client with an invalid or missing certificate is rejected": faultyClients,
  "the client rejects an invalid server certificate": faultyServers,
  "removal from allow evicts the client until it is added again": removed,
  "two rotations under load interrupt no stream or call": rotated,
  "a JWT authenticates the client until its key is removed": jwtClients,
};

for (const { name, peers, open } of SECURE_CLIENTS) {
  for (const [what, run] of Object.entries(MATRIX)) {
    interopTest(`tls matrix, ${name}: ${what}`, peers, async () => {
      await using clients = await open();
      await run(clients);
    });
  }
}
