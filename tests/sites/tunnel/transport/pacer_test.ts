import { assert, assertEquals } from "@std/assert";
import { TokenBucket } from "../../../../lib/base/util/token_bucket.ts";
import { FRAME_LIMITS } from "../../../../lib/core/net/http2/frame_rules.ts";
import { uint32 } from "../../../../lib/core/net/http2/frames.ts";
import { Session } from "../../../../lib/sites/tunnel/transport/http2/session.ts";
import { Link } from "../../../../lib/sites/tunnel/transport/link.ts";
import { Pacer } from "../../../../lib/sites/tunnel/transport/pacer.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { socketPair, until } from "../../../core/net/sockets.ts";

interface Path {
  readonly bytesPerMs: number;
  readonly roundTrip: number;
}

/** One end of a simulated link, and the direction in which it sends. */
class End {
  readonly pacer = new Pacer();
  readonly #peerLimit = new TokenBucket(FRAME_LIMITS.pings);
  readonly #incoming: { at: number; arrive(now: number): void }[] = [];
  #busyUntil = 0;
  longestQueue = 0;
  sent = 0;

  step(now: number, path: Path, peer: End, hasData: boolean): void {
    const { pacer } = this;
    this.#busyUntil = Math.max(this.#busyUntil, now);
    while (this.#incoming[0] && this.#incoming[0].at <= now) this.#incoming.shift()!.arrive(now);
    if (now === 0) pacer.requestProbe();
    while (true) {
      const id = pacer.isProbeDue ? pacer.probe(now) : undefined;
      if (id !== undefined) {
        assert(this.#peerLimit.spend(now), "too many PINGs");
        this.#send(path, peer, (arrival) => {
          peer.pacer.inbound.record(now + 12_345, arrival);
          peer.#send(path, this, (answer) => pacer.answered(id, answer));
        });
      }
      if (!hasData || pacer.allowance <= 0) break;
      pacer.sent(pacer.frameSize);
      this.sent += pacer.frameSize;
      this.#busyUntil += pacer.frameSize / path.bytesPerMs;
      assert(this.#busyUntil - now < 10_000, "the window does not close");
    }
    this.longestQueue = Math.max(this.longestQueue, this.#busyUntil - now);
  }

  #send({ roundTrip }: Path, peer: End, arrive: (now: number) => void): void {
    peer.#incoming.push({ at: this.#busyUntil + roundTrip / 2, arrive });
  }
}

/** Saturates a link for 60 s, which changes after 10 s, and checks the last 20 s. */
function assertPaced(before: Path, after: Path, { bothWays = false } = {}): void {
  const [first, second] = [new End(), new End()];
  const senders = bothWays ? [first, second] : [first];
  for (let now = 0; now < 60_000; now++) {
    const path = now < 10_000 ? before : after;
    if (now === 40_000) senders.forEach((end) => end.longestQueue = end.sent = 0);
    first.step(now, path, second, now > 1000);
    second.step(now, path, first, bothWays && now > 5000);
  }
  for (const { sent, longestQueue } of senders) {
    const used = sent / 20_000 / after.bytesPerMs;
    // With data both ways, answers arrive in bursts.
    const [minUsed, maxQueue] = bothWays ? [0.6, 1000] : [0.9, 300 + 2 * after.roundTrip];
    const isGood = used > minUsed && longestQueue < maxQueue;
    assert(isGood, JSON.stringify({ before, after, bothWays, longestQueue, used }));
  }
}

Deno.test("tunnel pacer: keeps a link busy and its queue short, also after the link changes", () => {
  const slow = { bytesPerMs: 125, roundTrip: 60 };
  const near = { bytesPerMs: 125_000, roundTrip: 1 };
  const far = { bytesPerMs: 12_500, roundTrip: 600 };
  const medium = { bytesPerMs: 1250, roundTrip: 30 };
  for (const path of [slow, near, medium]) assertPaced(path, path);
  assertPaced(medium, slow);
  assertPaced(slow, near);
  assertPaced(medium, far);
  for (const path of [slow, near, medium]) assertPaced(path, path, { bothWays: true });
});

/** Returns whether a process runs at a time. From 3 s on, it gets 20 ms after each of its stalls. */
function starved(stalls: readonly number[]): (now: number) => boolean {
  const cycle = stalls.flatMap((stall) => [...Array(20).fill(true), ...Array(stall).fill(false)]);
  return (now) => now < 3000 || stalls.length === 0 || cycle[now % cycle.length];
}

/** Returns the part of the link that 40 s of a transfer use, and the longest queue. */
function transfer(path: Path, senderStalls: readonly number[], peerStalls: readonly number[]) {
  const [sender, peer] = [new End(), new End()];
  const [isSenderRunning, isPeerRunning] = [starved(senderStalls), starved(peerStalls)];
  for (let now = 0; now < 50_000; now++) {
    if (now === 10_000) sender.longestQueue = sender.sent = 0;
    if (isSenderRunning(now)) sender.step(now, path, peer, now > 1000);
    if (isPeerRunning(now)) peer.step(now, path, sender, false);
  }
  return { used: sender.sent / 40_000 / path.bytesPerMs, longestQueue: sender.longestQueue };
}

const STALLS = [30, 250, 60, 10, 140, 90, 330, 200];
const OTHER_STALLS = [170, 20, 110, 280, 40, 5, 220];
const STARVED_ENDS = [[STALLS, []], [[], STALLS], [STALLS, OTHER_STALLS]] as const;

Deno.test("tunnel pacer: does not take an end that gets little CPU for a slow link", () => {
  for (const [sender, peer] of STARVED_ENDS) {
    const { used } = transfer({ bytesPerMs: 12_500, roundTrip: 30 }, sender, peer);
    const least = sender.length > 0 && peer.length > 0 ? 0.45 : 0.7;
    assert(used > least, JSON.stringify({ sender, peer, used }));
  }
});

Deno.test("tunnel pacer: keeps the queue of a slow link short while an end gets little CPU", () => {
  for (const [sender, peer] of STARVED_ENDS) {
    const { longestQueue } = transfer({ bytesPerMs: 125, roundTrip: 60 }, sender, peer);
    assert(longestQueue < 1200, JSON.stringify({ sender, peer, longestQueue }));
  }
});

Deno.test("tunnel pacer: a link holds data back until its peer confirms the delivery", async () => {
  await using sockets = await socketPair();
  const events = { established() {}, retired() {}, closed() {}, goAway() {} };
  const link = new Link(sockets.near, "hub", new FakeClock(), events);
  using _closer = { [Symbol.dispose]: () => link.destroy(new Error("done")) };
  const site = new Session("site", events);
  const answer = () => {
    const buffer = new Uint8Array(8192);
    sockets.far.write(buffer.subarray(0, site.fill(buffer)));
  };
  sockets.far.on("error", () => {}).on("data", (chunk: Uint8Array) => site.receive(chunk, 0));
  sockets.far.on("data", answer);
  await until(() => link.session.isEstablished, "the tunnel is up");
  const streams = [1, 2, 3, 4].map(() => link.session.open("db:1")!);
  const queued = () => streams.reduce((sum, { queue }) => sum + queue.length, 0);
  for (const stream of streams) link.session.write(stream, new Uint8Array(50_000));
  link.flush();
  assert(queued() > 100_000);
  await until(() => queued() === 0, "everything is sent");
});

Deno.test("tunnel session: brief messages alternate with the frames of transfers", () => {
  const session = new Session("hub", { established() {}, goAway() {} });
  const buffer = new Uint8Array(8192);
  const sizes = [20_000, 20_000, 20_000, 100, 100];
  for (const size of sizes) session.write(session.open("db:1")!, new Uint8Array(size));
  session.fill(buffer, 0);
  const frames = sizes.map(() => [session.fill(buffer, 1, 2000) - 9, uint32(buffer, 5)]);
  assertEquals(frames, [[100, 7], [2000, 1], [100, 9], [2000, 3], [2000, 5]]);
});
