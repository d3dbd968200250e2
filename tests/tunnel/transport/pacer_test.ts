import { assert, assertEquals } from "@std/assert";
import { TokenBucket } from "../../../lib/base/token_bucket.ts";
import { FRAME_LIMITS } from "../../../lib/net/http2/frame_rules.ts";
import { uint32 } from "../../../lib/net/http2/frames.ts";
import { Session } from "../../../lib/tunnel/transport/http2/session.ts";
import { Link } from "../../../lib/tunnel/transport/link.ts";
import { Pacer } from "../../../lib/tunnel/transport/pacer.ts";
import { FakeClock } from "../../base/fake_clock.ts";
import { socketPair, until } from "../../net/sockets.ts";

interface Path {
  readonly bytesPerMs: number;
  readonly roundTrip: number;
}

/** Saturates a simulated link for 40 s, which changes after 10 s, and measures the last 10 s. */
function saturate(before: Path, after: Path) {
  const pacer = new Pacer();
  const peerLimit = new TokenBucket(FRAME_LIMITS.pings);
  const answers: { id: number; at: number }[] = [];
  let busyUntil = 0;
  let longestQueue = 0;
  let sent = 0;
  pacer.requestProbe();
  for (let now = 0; now < 40_000; now++) {
    const { bytesPerMs, roundTrip } = now < 10_000 ? before : after;
    if (now === 30_000) longestQueue = sent = 0;
    busyUntil = Math.max(busyUntil, now);
    while (answers[0] && answers[0].at <= now) pacer.answered(answers.shift()!.id, now);
    while (true) {
      const id = pacer.isProbeDue ? pacer.probe(now) : undefined;
      if (id !== undefined) {
        assert(peerLimit.spend(now), "too many PINGs");
        answers.push({ id, at: busyUntil + roundTrip });
      }
      if (pacer.allowance <= 0) break;
      pacer.sent(pacer.frameSize);
      sent += pacer.frameSize;
      busyUntil += pacer.frameSize / bytesPerMs;
      assert(busyUntil - now < 10_000, "the window does not close");
    }
    longestQueue = Math.max(longestQueue, busyUntil - now);
  }
  return { longestQueue, used: sent / 10_000 / after.bytesPerMs };
}

Deno.test("tunnel pacer: keeps a link busy and its queue short, also after the link changes", () => {
  const slow = { bytesPerMs: 125, roundTrip: 60 };
  const near = { bytesPerMs: 125_000, roundTrip: 1 };
  const far = { bytesPerMs: 12_500, roundTrip: 600 };
  const medium = { bytesPerMs: 1250, roundTrip: 30 };
  for (const paths of [[slow, slow], [near, near], [medium, slow], [slow, near], [medium, far]]) {
    const { longestQueue, used } = saturate(paths[0]!, paths[1]!);
    const isGood = used > 0.9 && longestQueue < 300 + 2 * paths[1]!.roundTrip;
    assert(isGood, JSON.stringify({ paths, longestQueue, used }));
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
