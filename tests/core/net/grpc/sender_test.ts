import { setImmediate } from "node:timers";
import { assert, assertEquals } from "@std/assert";
import {
  Sender,
  type SenderOptions,
  type SendHooks,
  TIME_SLICE,
} from "../../../../lib/core/net/grpc/sender.ts";
import { StreamOverError } from "../../../../lib/core/net/grpc/push_stream.ts";
import type { Message } from "../../../../lib/base/wire/compose.ts";
import { FakeStream, settle } from "../fakes.ts";

/** A stream that accepts bytes only when the test calls `take`. */
class SlowStream extends FakeStream {
  readonly begun: number[] = [];
  #pending: {
    left: number;
    taken: ((bytes: number) => void) | undefined;
    resolve: () => void;
    reject: (error: Error) => void;
  } | undefined;

  get busy(): boolean {
    return this.#pending !== undefined;
  }

  override write(message: Message, taken?: (bytes: number) => void): Promise<void> {
    assert(!this.busy, "a stream has at most one pending write");
    this.begun.push(message.length);
    return new Promise((resolve, reject) => {
      this.#pending = { left: message.length, taken, resolve, reject };
    });
  }

  /** Accepts `bytes` of the pending write, or all of it by default. */
  take(bytes = Infinity): void {
    const write = this.#pending;
    assert(write !== undefined, "a write is pending");
    const count = Math.min(bytes, write.left);
    write.left -= count;
    write.taken?.(count);
    if (write.left > 0) return;
    this.#pending = undefined;
    write.resolve();
  }

  override cut(reason: string): void {
    super.cut(reason);
    this.#pending?.reject(new StreamOverError(reason));
    this.#pending = undefined;
  }
}

/** A sender with a manual clock and timer. */
class SenderHarness {
  now = 0;
  readonly sender: Sender;
  #tick: (() => void) | undefined;

  constructor(options: Partial<SenderOptions> = {}) {
    this.sender = new Sender({
      now: () => this.now,
      every: (_ms, tick) => {
        this.#tick = tick;
        return { [Symbol.dispose]: () => void (this.#tick = undefined) };
      },
      ...options,
    });
  }

  get timerRunning(): boolean {
    return this.#tick !== undefined;
  }

  /** Advances the clock in steps of one second. */
  pass(seconds: number): void {
    for (let i = 0; i < seconds; i++) {
      this.now += 1000;
      this.#tick?.();
    }
  }

  /** Attaches a stream that has `count` messages of `size` bytes to send. */
  reader(size: number, count = 1, hooks: SendHooks = {}) {
    const stream = new SlowStream();
    const place = this.sender.attach(
      stream,
      () => count-- > 0 ? { pieces: [], length: size } : undefined,
      hooks,
    );
    place.wake();
    return { stream, place, add: (more: number) => void (count = Math.max(count, 0) + more) };
  }
}

Deno.test("sender: builds a message only when it can be written", async () => {
  const harness = new SenderHarness({ budget: 100 });
  const first = harness.reader(100, 2);
  let pulls = 0;
  const second = new SlowStream();
  harness.sender.attach(second, () => (pulls++, { pieces: [], length: 10 })).wake();
  await settle();
  assertEquals([first.stream.begun, pulls], [[100], 0]);
  first.stream.take();
  await settle();
  assertEquals([second.begun.length, pulls], [1, 1]);
});

Deno.test("sender: exceeds the in-flight budget by at most one message", async () => {
  const harness = new SenderHarness({ budget: 250 });
  const readers = Array.from({ length: 6 }, () => harness.reader(100));
  await settle();
  assertEquals(readers.map(({ stream }) => stream.busy), [true, true, true, false, false, false]);
  assertEquals(harness.sender.inFlight, 300);
  readers[0]!.stream.take(51); // 249 bytes remain, which is under the budget
  await settle();
  assertEquals(readers.filter(({ stream }) => stream.busy).length, 4);
  for (let i = 0; i < readers.length; i++) {
    readers[i]!.stream.take();
    await settle();
    assert(harness.sender.inFlight < 350);
  }
  assertEquals(harness.sender.inFlight, 0);
});

Deno.test("sender: sends a message larger than the budget once nothing else is in flight", async () => {
  const harness = new SenderHarness({ budget: 100 });
  const small = harness.reader(100);
  const huge = harness.reader(5000);
  await settle();
  assert(small.stream.busy && !huge.stream.busy);
  small.stream.take();
  await settle();
  assert(huge.stream.busy);
  huge.stream.take();
  await settle();
  assertEquals(harness.sender.inFlight, 0);
});

Deno.test("sender: serves streams round-robin", async () => {
  const harness = new SenderHarness({ budget: 1 });
  const order: string[] = [];
  const slots = ["a", "b", "c"].map((name) => {
    let left = 3;
    const stream = new SlowStream();
    const place = harness.sender.attach(stream, () => {
      if (left-- <= 0) return undefined;
      order.push(name);
      return { pieces: [], length: 10 };
    });
    return { stream, place };
  });
  for (const { place } of slots) place.wake();
  for (let i = 0; i < 9; i++) {
    await settle();
    slots.find(({ stream }) => stream.busy)!.stream.take();
  }
  assertEquals(order.join(""), "abcabcabc");
});

Deno.test("sender: keeps and coalesces wakes that arrive during a write", async () => {
  const harness = new SenderHarness();
  const reader = harness.reader(10);
  await settle();
  reader.add(1);
  for (let i = 0; i < 5; i++) reader.place.wake();
  await settle();
  assertEquals(reader.stream.begun, [10]);
  reader.stream.take();
  await settle();
  assertEquals(reader.stream.begun, [10, 10]);
});

Deno.test("sender: discards a wake that finds nothing to send", async () => {
  const harness = new SenderHarness();
  const reader = harness.reader(10, 0);
  await settle();
  reader.add(1);
  await settle();
  assertEquals(reader.stream.begun, []);
  reader.place.wake();
  await settle();
  assertEquals(reader.stream.begun, [10]);
});

Deno.test("sender: cuts a peer that accepts no data for 60 s and reports it once", async () => {
  const harness = new SenderHarness();
  const cuts: string[] = [];
  const reader = harness.reader(1000, 1, { onCut: (reason) => cuts.push(reason) });
  await settle();
  harness.pass(59);
  assertEquals(cuts, []);
  harness.pass(10);
  await settle();
  assertEquals(cuts, ["the peer accepted no data for 60 s"]);
  assertEquals(reader.stream.failure, "the peer accepted no data for 60 s");
  assertEquals(harness.sender.inFlight, 0);
});

Deno.test("sender: does not cut a slow peer that makes progress", async () => {
  const harness = new SenderHarness({ cutAfter: 10_000 });
  const reader = harness.reader(1000);
  await settle();
  for (let i = 0; i < 9; i++) {
    harness.pass(9);
    reader.stream.take(100);
  }
  assert(!reader.stream.signal.aborted);
  harness.pass(9);
  reader.stream.take();
  await settle();
  assertEquals([reader.stream.busy, harness.timerRunning], [false, false]);
});

Deno.test("sender: a stalled peer delays others by one second, the first time only", async () => {
  const harness = new SenderHarness({ budget: 1_000_000 });
  const stalled = Array.from({ length: 5 }, () => harness.reader(1_000_000));
  const quick = harness.reader(500_000);
  const waited: number[] = [];
  for (let second = 0; second < 8 && !quick.stream.busy; second++) {
    await settle();
    waited.push(stalled.filter(({ stream }) => stream.busy).length);
    harness.pass(1);
  }
  assertEquals(waited, [1, 2, 3, 4, 5, 5]); // each stalled peer held the budget for one second
  quick.stream.take();
  for (const { stream, add, place } of stalled) {
    stream.take();
    add(1);
    place.wake();
  }
  quick.add(1);
  quick.place.wake();
  await settle();
  assert(quick.stream.busy && stalled.every(({ stream }) => stream.busy));
});

Deno.test("sender: a slow peer that recovers counts fully against the budget again", async () => {
  const harness = new SenderHarness({ budget: 100_000 });
  const reader = harness.reader(80_000, 3);
  await settle();
  harness.pass(2);
  reader.stream.take();
  await settle();
  assertEquals(harness.sender.inFlight, 65_536);
  reader.stream.take();
  await settle();
  assertEquals(harness.sender.inFlight, 80_000);
});

Deno.test("sender: stops polling a detached stream but still counts its pending write", async () => {
  const harness = new SenderHarness();
  const reader = harness.reader(100, 5);
  await settle();
  reader.place[Symbol.dispose]();
  reader.place.wake();
  assertEquals(harness.sender.inFlight, 100);
  reader.stream.take();
  await settle();
  assertEquals([reader.stream.begun, harness.sender.inFlight], [[100], 0]);
});

Deno.test("sender: skips a stream that ended while queued", async () => {
  const harness = new SenderHarness({ budget: 1 });
  const [first, gone, last] = [harness.reader(10), harness.reader(10), harness.reader(10)];
  await settle();
  gone.stream.leave();
  first.stream.take();
  await settle();
  assertEquals([gone.stream.begun, last.stream.begun], [[], [10]]);
});

Deno.test("sender: an error while building a message ends only that stream", async () => {
  const harness = new SenderHarness();
  const broken = new SlowStream();
  harness.sender.attach(broken, () => {
    throw new RangeError("too deep");
  }).wake();
  const fine = harness.reader(10);
  await settle();
  assertEquals(broken.ended, {
    code: "INTERNAL",
    message: "cannot build the response: too deep",
  });
  assert(fine.stream.busy);
});

Deno.test("sender: calls onSent only after the whole message is accepted", async () => {
  const harness = new SenderHarness();
  const sent: number[] = [];
  const reader = harness.reader(100, 2, { onSent: (bytes) => sent.push(bytes) });
  await settle();
  reader.stream.take(99);
  assertEquals(sent, []);
  reader.stream.take();
  await settle();
  assertEquals(sent, [100]);
});

Deno.test("sender: runs its timer only during writes, and stops when disposed", async () => {
  const harness = new SenderHarness();
  const reader = harness.reader(10, 2);
  assert(!harness.timerRunning);
  await settle();
  assert(harness.timerRunning);
  harness.sender[Symbol.dispose]();
  assert(!harness.timerRunning);
  reader.stream.take();
  reader.place.wake();
  await settle();
  assertEquals(reader.stream.begun, [10]);
});

Deno.test("sender: spreads 5,000 simultaneous wakes over event loop turns", async () => {
  let now = 0;
  const sender = new Sender({ now: () => now });
  const pulls = new Map<number, number>(); // keyed by event loop turn
  let turn = 0;
  const slots = Array.from({ length: 5000 }, () => {
    let due = true;
    return sender.attach(new FakeStream(), () => {
      if (!due) return undefined;
      due = false;
      now += TIME_SLICE / 64;
      pulls.set(turn, (pulls.get(turn) ?? 0) + 1);
      return { pieces: [], length: 0 };
    });
  });
  for (const place of slots) place.wake();
  const served = () => [...pulls.values()].reduce((sum, count) => sum + count, 0);
  while (served() < slots.length && turn < 1000) {
    await new Promise((resolve) => setImmediate(resolve));
    turn++;
  }
  assertEquals(served(), slots.length);
  assert(Math.max(...pulls.values()) <= 128, "at most two time slices per event loop turn");
  await settle();
  assertEquals(sender.inFlight, 0);
  sender[Symbol.dispose]();
});
