import { setImmediate } from "node:timers";
import { assert, assertEquals } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import { McpSourceMachine } from "../../../../lib/core/protocol/mcp/source.ts";
import { collectionResolver } from "../../../../lib/core/protocol/resolve.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../../lib/core/snapshot/cache.ts";
import { emptySnapshot, makeSnapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { mcpCodec } from "../../../../lib/core/server/session/codecs.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import { Sessions } from "../../../../lib/core/server/session/sessions.ts";
import {
  mcpResourceCodec,
  requestResourcesCodec,
  resourcesCodec,
} from "../../../../lib/base/wire/messages.ts";
import { SETTINGS } from "../../snapshot/snapshots.ts";
import { FakeClock, FakeStream, settle } from "../../net/fakes.ts";
import { quietObserver } from "../quiet_observer.ts";
import { fullTest } from "../../../scale.ts";

const COLLECTION = "istio/networking/v1alpha3/serviceentries";

/** Yields to the event loop until `done` returns true, at most 1,000 times. */
async function turnsUntil(done: () => boolean): Promise<void> {
  for (let turn = 0; turn < 1000 && !done(); turn++) {
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
}

/** One MCP sink on an in-memory stream. */
class Bench implements Disposable {
  readonly clock = new FakeClock();
  readonly cache = new SnapshotCache();
  readonly sender = new Sender({ now: () => this.clock.now() });
  readonly stream = new FakeStream();
  paced = 0;
  readonly sessions = new Sessions({
    targets: this.cache,
    sender: this.sender,
    clock: this.clock,
    observer: {
      ...quietObserver,
      throttled: () => void this.paced++,
    },
  });

  constructor() {
    const resolver = collectionResolver({ unknownCollection: "empty" });
    this.sessions.open(
      this.stream,
      (prefix) => new McpSourceMachine({ prefix, resolver }),
      mcpCodec("mcp-source"),
    );
    this.publish(0);
  }

  publish(version: number): void {
    const empty = emptySnapshot(SETTINGS);
    const metadata = { name: "shop/a", version: `${version}` };
    const resource = {
      name: "shop/a",
      version: `${version}`.padStart(16, "0"),
      bytes: mcpResourceCodec.encode({ metadata }),
    };
    const collections = new Map(empty.collections);
    collections.set("ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, [resource]));
    const snapshot = makeSnapshot({ ...empty, collections });
    this.cache.publish({ snapshot, changedAt: this.clock.now() });
  }

  request(responseNonce: string, refuse = false, collection = COLLECTION): void {
    const error = refuse ? { errorDetail: { code: 3, message: "no" } } : {};
    this.stream.request(requestResourcesCodec.encode({ collection, responseNonce, ...error }));
  }

  get answers(): number {
    return this.stream.written.length;
  }

  last() {
    return resourcesCodec.decode(this.stream.written.at(-1)!);
  }

  [Symbol.dispose](): void {
    this.sessions[Symbol.dispose]();
    this.sender[Symbol.dispose]();
  }
}

Deno.test("response throttle: limits a resubscribing sink to two responses a second after a burst", async () => {
  using bench = new Bench();
  const sink = async () => {
    for (let seen = bench.answers; seen < 1000;) {
      bench.request("");
      await settle();
      if (bench.answers === seen) return;
      seen = bench.answers;
    }
  };
  await sink();
  const burst = bench.answers;
  assert(burst >= 15 && burst <= 25, `${burst} responses in the burst`);
  for (let half = 0; half < 20; half++) {
    await bench.clock.pass(500);
    await sink();
  }
  const later = bench.answers - burst;
  assert(later >= 19 && later <= 21, `${later} responses in ten seconds`);
});

Deno.test("response throttle: answers a flood of requests once, with the latest state", async () => {
  using bench = new Bench();
  for (let i = 0; i < 1000; i++) bench.request("");
  await settle();
  bench.publish(1);
  await settle();
  assertEquals([bench.answers, bench.paced], [0, 1]);
  bench.publish(2);
  await bench.clock.pass(500);
  assertEquals(bench.answers, 1);
  assertEquals(bench.last().resources[0]!.metadata!.version, "2");
  bench.request(bench.last().nonce);
  await bench.clock.pass(60_000);
  assertEquals(bench.answers, 1);
});

Deno.test("response throttle: delays a sink that NACKs every push, then sends the latest state", async () => {
  using bench = new Bench();
  bench.request("");
  await settle();
  for (let version = 1; version <= 100; version++) {
    bench.request(bench.last().nonce, true);
    bench.publish(version);
    await settle();
  }
  const burst = bench.answers;
  assert(burst <= 22, `${burst} responses in the burst`);
  await bench.clock.pass(1000);
  assertEquals(bench.answers, burst + 1, "only one response follows without an ACK or NACK");
  assertEquals(bench.last().resources[0]!.metadata!.version, "100");
});

fullTest(
  "response throttle: does not delay a sink that ACKs 2,000 consecutive pushes",
  async () => {
    using bench = new Bench();
    bench.request("");
    await settle();
    for (let version = 1; version <= 2000; version++) {
      bench.request(bench.last().nonce);
      bench.publish(version);
      await turnsUntil(() => bench.answers > version);
      assertEquals(bench.answers, version + 1);
    }
    assertEquals(bench.paced, 0);
  },
);

Deno.test("response throttle: does not delay first requests for many collections", async () => {
  using bench = new Bench();
  for (let i = 0; i < 100; i++) bench.request("", false, `collection/${i}`);
  await turnsUntil(() => bench.answers === 100);
  assertEquals([bench.answers, bench.paced], [100, 0]);
});

Deno.test("response throttle: drops delayed responses when the stream ends", async () => {
  using bench = new Bench();
  for (let i = 0; i < 100; i++) bench.request("");
  await settle();
  bench.stream.leave();
  await bench.clock.pass(5000);
  assertEquals(bench.answers, 0);
});
