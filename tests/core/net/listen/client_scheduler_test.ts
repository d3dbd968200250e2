import { Buffer } from "node:buffer";
import { assert, assertAlmostEquals, assertEquals } from "@std/assert";
import { ConnectionShare } from "../../../../lib/core/net/listen/connection_share.ts";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import { bytes, concat } from "../http2/frames.ts";
import { Turns } from "./turns.ts";

/** The size of a request, and the milliseconds that it is charged. */
const [REQUEST_BYTES, REQUEST_COST] = [64, 0.02];

const FLOOD = new Uint8Array(65_536);

/** A connection that is charged one request for every {@link REQUEST_BYTES}. */
class Connection {
  readonly share: ConnectionShare;
  readonly parts: Uint8Array[] = [];
  requests = 0;
  #floods = false;

  constructor(turns: Turns, address: string) {
    this.share = new ConnectionShare(turns.scheduler, address);
    this.share.attach((part) => this.#process(part), () => this.#floods && this.send(FLOOD));
  }

  /** Returns whether the chunk was processed at once. */
  send(chunk: Uint8Array): boolean {
    if (this.share.hold(chunk)) return false;
    this.#process(chunk);
    return true;
  }

  /** Sends whenever the socket is read. */
  flood(): this {
    this.#floods = true;
    while (this.send(FLOOD));
    return this;
  }

  #process(part: Uint8Array): void {
    if (!this.#floods) this.parts.push(part);
    for (let at = REQUEST_BYTES; at <= part.length; at += REQUEST_BYTES) {
      this.share.chargeMessage(0);
      this.requests++;
    }
  }
}

function times<T>(length: number, make: (index: number) => T): T[] {
  return Array.from({ length }, (_, index) => make(index));
}

/** Returns the milliseconds of requests that the connections had processed during `run`. */
function spent(connections: readonly Connection[], run: () => void): number {
  const total = () => connections.reduce((sum, { requests }) => sum + requests, 0);
  const before = total();
  run();
  return (total() - before) * REQUEST_COST;
}

Deno.test("client scheduler: paces a client with many connections, and no other", () => {
  const turns = new Turns();
  const quiet = new Connection(turns, "quiet");
  const noisy = times(100, () => new Connection(turns, "noisy").flood());
  const reserve = 1000 + 100 * 10;
  assertAlmostEquals(spent(noisy, () => turns.drain()), reserve - 100, 15, "beyond the burst");
  assertAlmostEquals(spent(noisy, () => turns.advance(5000)), 5 * (100 + 100 * 0.1), 15);
  assert(noisy.every(({ requests }) => requests > 0), "its connections take turns");
  assert(quiet.send(bytes(REQUEST_BYTES)));
  assertEquals(turns.slowed, ["noisy"]);
  turns.advance(5100);
  assertEquals(turns.slowed, ["noisy", "noisy"]);
});

Deno.test("client scheduler: reconnecting restores nothing, and time restores everything", () => {
  const turns = new Turns();
  const first = times(20, () => new Connection(turns, "noisy").flood());
  turns.drain();
  for (const { share } of first) share.close();
  const second = times(20, () => new Connection(turns, "noisy").flood());
  assertEquals(spent(second, () => turns.drain()), 0);
  for (const { share } of second) share.close();
  turns.advance(13_000);
  assertEquals([turns.mustWait("noisy"), turns.scheduler.size], [false, 2]);
});

Deno.test("client scheduler: the only client waits only after a megabyte in one turn, and is not paced", () => {
  const turns = new Turns({ contended: false });
  const only = times(2, () => new Connection(turns, "proxy"));
  for (const { share } of only) share.identify("spiffe://a/b");
  only[0]!.share.chargeMessage(1e9);
  only[0]!.share.chargeInput(1, 1_000_000);
  assertEquals([only[0]!.send(bytes(1000)), only[1]!.send(FLOOD)], [true, false]);
  turns.drain();
  assertEquals(only[1]!.parts, [FLOOD]);
  assertEquals(turns.slowed, []);
});

for (const identity of [(_: number) => "spiffe://a/all", (n: number) => `spiffe://a/${n}`]) {
  Deno.test(`client scheduler: 5,000 peers like ${identity(1)} connect from one address and ACK unpaced`, () => {
    const turns = new Turns();
    let started = 0;
    const peers = times(5000, (n) => {
      const { share } = new Connection(turns, "proxy");
      share.whenAdmitted({ tls: true }, () => {
        started++;
        share.identify(identity(n));
        share.chargeStream();
        share.chargeMessage(400_000);
      });
      turns.drain();
      return share;
    });
    assertEquals(started, 5000, "without the clock moving");
    turns.advance(2000);
    for (const share of times(10, () => peers).flat()) {
      share.chargeInput(28, 400_000);
      share.chargeMessage(400_000);
      share.refundMessage();
    }
    assertEquals([turns.slowed, turns.mustWait(identity(1))], [[], false]);
  });
}

Deno.test("client scheduler: parts shrink and are skipped while the thread is busy", () => {
  const turns = new Turns();
  turns.exhaust("a");
  const connection = new Connection(turns, "a");
  connection.send(new Uint8Array(1_000_000));
  times(26, () => turns.run());
  assertEquals([0, 25].map((at) => connection.parts[at]!.length), [256, 65_536]);
  times(80, () => {
    turns.now += 2.1;
    turns.run();
  });
  const lengths = connection.parts.slice(26).map(({ length }) => length);
  assertEquals([lengths.length, lengths[0], lengths.at(-1)], [10, 32_768, 256]);
});

Deno.test("client scheduler: a backlog of input does not keep new connections out", () => {
  const turns = new Turns();
  turns.exhaust("a");
  new Connection(turns, "a").flood();
  const started: number[] = [];
  const shares = times(3, () => new Connection(turns, "a").share);
  shares.forEach((share, n) => share.whenAdmitted({ tls: false }, () => started.push(n)));
  shares[1]!.close();
  times(40, () => turns.run());
  assertEquals(started, [0, 2]);
});

Deno.test("client scheduler: a quiet peer of a paced client connects and is read within seconds", () => {
  for (const count of [200, 2000]) {
    const turns = new Turns();
    times(count, () => new Connection(turns, "proxy").flood());
    turns.advance(100);
    const quiet = times(5, () => new Connection(turns, "proxy"));
    for (const one of quiet) one.share.whenAdmitted({ tls: true }, () => one.send(bytes(500)));
    turns.advance(3000);
    assertEquals(quiet.map(({ parts }) => concat(...parts).length), times(5, () => 500));
  }
});

Deno.test("client scheduler: limits the bytes per turn whose cost is not yet known", async () => {
  const turns = new Turns();
  const shares = times(3, () => new Connection(turns, "a").share);
  const chunk = new Uint8Array(30_000);
  const forward = (share: ConnectionShare) =>
    share.hold(chunk) || share.chargeInput(2, chunk.length, [chunk]);
  assertEquals(shares.map(forward), [undefined, undefined, true]);
  await Promise.resolve();
  turns.drain();
  assertEquals(shares.map(forward), [undefined, undefined, true]);
});

Deno.test("client scheduler: charges for responses, but not for changes after an ACK", () => {
  const turns = new Turns();
  const { share } = new Connection(turns, "a");
  share.chargeMessage(100);
  share.refundMessage();
  share.chargeResponse(200e6);
  assertEquals(turns.mustWait("a"), false);
  share.chargeMessage(100);
  share.chargeResponse(200e6);
  assertEquals(turns.mustWait("a"), true);
});

Deno.test("client scheduler: with `clientTime: 0s`, nothing waits", () => {
  const turns = new Turns();
  turns.scheduler.configure(0);
  const connection = new Connection(turns, "a");
  assert(times(10, () => connection.send(FLOOD)).every(Boolean));
});

Deno.test("client scheduler: remembers at most 10,000 clients that left, until they recover", () => {
  const turns = new Turns();
  times(10_500, (n) => turns.exhaust(`client-${n}`));
  assertEquals(turns.scheduler.size, 10_001);
  turns.now += 60_000;
  turns.exhaust("last");
  assertEquals(turns.scheduler.size, 2);
});

Deno.test("client scheduler: delivers every byte once and in order, whatever else happens", async () => {
  const actions = ["send", "send", "turn", "wait", "exhaust", "identify", "close"] as const;
  const step = fc.tuple(
    fc.constantFrom(...actions),
    fc.nat(3),
    fc.integer({ min: 1, max: 40_000 }),
  );
  const property = fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
    const turns = new Turns();
    const all = times(4, (n) => new Connection(turns, `address-${n % 2}`));
    const sent = new Map(all.map((one) => [one, [] as Uint8Array[]]));
    for (const [action, n, size] of steps) {
      const one = all[n]!;
      if (action === "turn") turns.run();
      else if (action === "wait") turns.now += size / 10;
      else if (action === "exhaust") one.share.chargeMessage(1e9);
      else if (action === "identify") one.share.identify(`identity-${size % 2}`);
      else if (action === "close" && sent.delete(one)) one.share.close();
      else if (action === "send" && sent.has(one)) {
        sent.get(one)!.push(bytes(size, size));
        one.send(bytes(size, size));
      }
    }
    turns.advance(3000);
    for (const [one, chunks] of sent) {
      assert(Buffer.from(concat(...one.parts)).equals(concat(...chunks)));
    }
    turns.now += 60_000;
    for (const { share } of all) share.close();
    turns.exhaust("last");
    assertEquals([turns.scheduler.connections, turns.scheduler.size, turns.drain()], [1, 2, 0]);
  });
  await fc.assert(property, runs(500));
});
