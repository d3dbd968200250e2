/** Tests what happens to a connection while another thread checks its certificate's signature. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { HttpPort } from "../../../../lib/core/net/listen/http_port.ts";
import { secureClient } from "../../../../lib/core/net/tls/client_tls.ts";
import type { ClientVerdict, PortEnrolment } from "../../../../lib/core/net/tls/enrolled.ts";
import { secureServer } from "../../../../lib/core/net/tls/server_handshake.ts";
import { TlsServer } from "../../../../lib/core/net/tls/tls_server.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { stub } from "../../../stub.ts";
import { bytes, PREFACE } from "../http2/frames.ts";
import { socketPair, until } from "../sockets.ts";
import { type Pair, TempFolder } from "./certificates.ts";
import { authority, Bench, Client, mutual, otherAuthority } from "./tls_bench.ts";

/** Until released, signature checks do not finish. */
class HeldChecks implements Disposable {
  started = 0;
  finished = 0;
  readonly #released = Promise.withResolvers<void>();
  readonly #stub: Disposable;

  constructor() {
    const verify = crypto.subtle.verify.bind(crypto.subtle);
    this.#stub = stub(crypto.subtle, "verify", async (...args) => {
      this.started++;
      await this.#released.promise;
      return await verify(...args).finally(() => this.finished++);
    });
  }

  whenStarted(): Promise<void> {
    return until(() => this.started > 0, "a signature is being checked");
  }

  async release(): Promise<void> {
    this.#released.resolve();
    await until(() => this.finished === this.started, "the checks have finished");
  }

  [Symbol.dispose](): void {
    this.#released.resolve();
    this.#stub[Symbol.dispose]();
  }
}

/** A signature that was verified once is remembered, so each test needs a certificate of its own. */
function newClient(issuer = authority): Promise<Pair> {
  return issuer.issue({ names: "DNS:edge.example" });
}

/** Returns a client whose chain has two signatures to check. */
async function newChain(): Promise<Pair> {
  const intermediate = await authority.subordinate("Intermediate");
  const { cert, key } = await newClient(intermediate);
  return { cert: cert + intermediate.cert, key };
}

/** Returns once the listener has served another connection, and so has seen all earlier input. */
async function passTurns(bench: Bench): Promise<void> {
  const before = bench.events.length;
  await using _anonymous = bench.dial();
  await until(() => bench.events.length > before, "a client without a certificate is refused");
  bench.events.pop();
}

Deno.test("pending verdict: nothing is read from the client, and nothing of it is lost", async () => {
  using checks = new HeldChecks();
  await using bench = await Bench.open(mutual);
  await using pair = await socketPair();
  const securing = bench.security.secure(pair.near);
  securing.catch(() => {}); // awaited below
  await using one = bench.dial({ ...await newClient(), socket: pair.far });
  await checks.whenStarted();
  const before = pair.near.bytesRead;
  assert(before > 0);
  one.socket.write(bytes(200_000));
  await passTurns(bench);
  assertEquals(pair.near.bytesRead, before);
  await checks.release();
  let received = 0;
  (await securing).socket.on("data", ({ length }) => received += length);
  await until(() => received === PREFACE.length + 200_000, "the preface and the data arrive");
});

Deno.test("pending verdict: HTTP/2 gets the connection only afterwards", async () => {
  using checks = new HeldChecks();
  await using bench = await Bench.open(mutual);
  await using _one = bench.dial(await newClient());
  await checks.whenStarted();
  await passTurns(bench);
  assertEquals(bench.filters.length, 0);
  await checks.release();
  await until(() => bench.filters.length === 1, "the client is accepted");
});

Deno.test("pending verdict: the admin port answers only afterwards", async () => {
  using checks = new HeldChecks();
  await using folder = await (await TempFolder.create()).writeTls(mutual);
  const files = { kind: "folder", folder: folder.path } as const;
  await using security = await TlsServer.open({ files, protocol: "http/1.1" });
  const events: string[] = [];
  await using port = await HttpPort.open(
    { host: "127.0.0.1", port: 0 },
    {
      secure: security.secure,
      connections: () => 100,
      answer: () => Response.json(events.push("answered")),
      hooks: { refused: () => void events.push("refused") },
    },
  );
  const request = (pair: Partial<Pair>): Client => {
    const options = { ...pair, ALPNProtocols: ["http/1.1"] };
    const greeting = "GET / HTTP/1.1\r\nhost: a\r\n\r\n";
    return new Client(Number(port.address.split(":")[1]), authority.cert, options, greeting);
  };
  await using one = request(await newClient());
  await checks.whenStarted();
  await using _anonymous = request({});
  await until(() => events.length > 0, "a client without a certificate is refused");
  assertEquals(events, ["refused"]);
  await checks.release();
  await until(() => one.received.startsWith("HTTP/1.1 200"), "the request is answered");
});

Deno.test("pending verdict: holds a handshake slot until the deadline, which ends the check", async () => {
  using checks = new HeldChecks();
  using deadlines = new HeldTimers(123);
  await using bench = await Bench.open(mutual, { maxUnfinished: 1, prefaceDeadline: 123 });
  await using one = bench.dial(await newChain());
  await checks.whenStarted();
  await using two = bench.dial(await newClient());
  await until(() => two.closed, "the second client is refused");
  await deadlines.expire();
  await until(() => one.closed, "the first client is dropped");
  await checks.release();
  await passTurns(bench);
  assertEquals(bench.events, ["unfinished: undefined", "deadline: undefined"]);
  assertEquals([checks.started, bench.filters.length], [1, 0]);
});

for (const how of ["end", "destroy"] as const) {
  Deno.test(`pending verdict: a client that leaves by ${how}() frees its slot`, async () => {
    using checks = new HeldChecks();
    using deadlines = new HeldTimers(123);
    await using bench = await Bench.open(mutual, { prefaceDeadline: 123 });
    await using one = bench.dial(await newClient());
    await checks.whenStarted();
    one.socket[how]();
    await passTurns(bench);
    await checks.release();
    await until(() => deadlines.pending === 0, "the slot is free");
    await until(() => one.closed && bench.filters.every(({ closed }) => closed), "all is closed");
    assertEquals(bench.events, []);
  });
}

Deno.test("pending verdict: closing the port drops the client", async () => {
  using checks = new HeldChecks();
  const bench = await Bench.open(mutual);
  await using one = bench.dial(await newChain());
  await checks.whenStarted();
  await bench[Symbol.asyncDispose]();
  await until(() => one.closed, "the client is dropped");
  await checks.release();
  assertEquals([checks.started, bench.filters, bench.events], [1, [], []]);
});

const CHANGES: Record<string, [change: (bench: Bench) => unknown, refusal: RegExp]> = {
  "a removed CA": [async (bench) => {
    await bench.folder.writeTls({ ca: otherAuthority.cert });
    await until(() => bench.rotations === 1, "the new CA is loaded");
  }, /is not signed by a trusted CA/],
  "a new allow list": [
    ({ security }) => security.allow({ certificate: "require", allow: ["other.example"] }),
    /is not in the allow list/,
  ],
};

for (const [what, [change, refusal]] of Object.entries(CHANGES)) {
  Deno.test(`pending verdict: ${what} applies to the client`, async () => {
    using checks = new HeldChecks();
    await using bench = await Bench.open(mutual);
    await using one = bench.dial(await newClient());
    await checks.whenStarted();
    await change(bench);
    await checks.release();
    await until(() => one.closed && bench.events.length > 0, "the client is refused");
    assertMatch(bench.events.join(), refusal);
    assertEquals(bench.filters, []);
  });
}

Deno.test("pending verdict: a revocation applies to the client, which is told so", async () => {
  using checks = new HeldChecks();
  let verdict: ClientVerdict = {};
  const calls: string[] = [];
  const enrolment: PortEnrolment = {
    protocol: "enrol",
    serve: () => {},
    judge: () => verdict,
    refused: ({ fault }) => Promise.resolve(void calls.push(fault)),
    track: () => void calls.push("admitted"),
  };
  await using bench = await Bench.open(mutual, { enrolment });
  await using one = bench.dial(await newClient());
  await checks.whenStarted();
  verdict = { refusal: "is revoked" };
  await checks.release();
  await until(() => one.closed, "the client is refused");
  assertMatch(one.received, /your certificate is revoked/);
  assertEquals([calls, bench.filters], [["is revoked"], []]);
});

Deno.test("pending verdict: a client that leaves during its recheck is not reported", async () => {
  const intermediate = await authority.subordinate("Intermediate");
  const { cert, key } = await newClient(intermediate);
  const evicted: string[] = [];
  const options = { poll: 600_000, onEvicted: (_: string, why: string) => void evicted.push(why) };
  await using bench = await Bench.open({ ...mutual, ca: intermediate.cert }, options);
  await using one = bench.dial({ cert: cert + intermediate.cert, key });
  await until(() => bench.filters.length === 1, "the first client is accepted");
  await using two = bench.dial({ cert: cert + intermediate.cert, key });
  await until(() => bench.filters.length === 2, "the second client is accepted");
  using checks = new HeldChecks();
  bench.security.allow({ certificate: "require", allow: ["other.example"] });
  await bench.folder.writeTls({ ca: authority.cert });
  const reloaded = bench.security.reload();
  await checks.whenStarted();
  one.socket.destroy();
  await until(() => bench.filters[0]!.closed, "the first client has left");
  await checks.release();
  await reloaded;
  await until(() => two.closed, "the second client is evicted");
  assertEquals(evicted, ["edge.example is not in the allow list"]);
});

Deno.test("pending verdict: a dial that is aborted closes its socket and ends the check", async () => {
  using checks = new HeldChecks();
  await using pair = await socketPair();
  const policy = { certificate: "require", allow: [], now: Date.now } as const;
  const serving = secureServer(pair.near, await newChain(), policy).catch(() => {});
  const abort = new AbortController();
  const material = { ca: authority.cert, serverName: "edge.example" };
  const dial = secureClient(pair.far, material, abort.signal);
  await checks.whenStarted();
  abort.abort(new Error("too late"));
  await assertRejects(() => dial, Error, "too late");
  assertEquals(pair.far.destroyed, true);
  await checks.release();
  assertEquals(checks.started, 1);
  (await serving)?.socket.destroy();
});
