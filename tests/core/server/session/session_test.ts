import { assertEquals, assertMatch } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import { McpSourceMachine } from "../../../../lib/core/protocol/mcp/source.ts";
import { collectionResolver } from "../../../../lib/core/protocol/resolve.ts";
import type { Event } from "../../../../lib/core/protocol/stream.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../../lib/core/snapshot/cache.ts";
import {
  emptySnapshot,
  makeSnapshot,
  type Snapshot,
} from "../../../../lib/core/snapshot/snapshot.ts";
import { mcpCodec } from "../../../../lib/core/server/session/codecs.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import type { SessionInfo } from "../../../../lib/core/server/session/session.ts";
import { Sessions } from "../../../../lib/core/server/session/sessions.ts";
import {
  mcpResourceCodec,
  requestResourcesCodec,
  resourcesCodec,
} from "../../../../lib/base/wire/messages.ts";
import { SETTINGS } from "../../snapshot/snapshots.ts";
import { FakeClock, FakeStream, settle } from "../../net/fakes.ts";
import { quietObserver } from "../quiet_observer.ts";

const COLLECTION = "istio/networking/v1alpha3/serviceentries";

function snapshotOf(...names: string[]): Snapshot {
  const empty = emptySnapshot(SETTINGS);
  const resources = names.map((name) => ({
    name,
    version: name.padEnd(16, "0").slice(0, 16),
    bytes: mcpResourceCodec.encode({ metadata: { name } }),
  }));
  const entries = Collection.of(MCP_RESOURCE_TYPE_URL, resources);
  return makeSnapshot({
    ...empty,
    collections: new Map([...empty.collections, ["ServiceEntry", entries]]),
  });
}

/** Sessions over fake streams, with a log of observer calls. */
class Bench implements Disposable {
  readonly clock = new FakeClock();
  readonly cache = new SnapshotCache();
  readonly sender = new Sender({ now: () => this.clock.now() });
  readonly seen: string[] = [];
  readonly sessions = this.restart();

  /** Creates a new `Sessions`, as a restarted process would. */
  restart(): Sessions {
    return new Sessions({
      targets: this.cache,
      sender: this.sender,
      clock: this.clock,
      observer: {
        ...quietObserver,
        opened: (session) => void this.seen.push(`opened ${session.address}`),
        sent: (_session, push, { bytes }) => void this.seen.push(`sent ${push.nonce} ${bytes > 0}`),
        event: (_session: SessionInfo, event: Event, latency) =>
          void this.seen.push(
            latency === undefined ? event.kind : `${event.kind} after ${latency}`,
          ),
        stalled: () => void this.seen.push("cut"),
        closed: (_session, reason) => void this.seen.push(`closed ${reason}`),
      },
    });
  }

  readonly stream = new FakeStream();

  open(stream = this.stream, sessions = this.sessions) {
    const resolver = collectionResolver({ unknownCollection: "empty" });
    return sessions.open(
      stream,
      (prefix) => new McpSourceMachine({ prefix, resolver }),
      mcpCodec("mcp-source"),
    );
  }

  async ask(nonce = "", stream = this.stream): Promise<void> {
    stream.request(requestResourcesCodec.encode({
      sinkNode: { id: "pilot-1" },
      collection: COLLECTION,
      responseNonce: nonce,
    }));
    await settle();
  }

  last() {
    return resourcesCodec.decode(this.stream.written.at(-1)!);
  }

  [Symbol.dispose](): void {
    this.sessions[Symbol.dispose]();
    this.sender[Symbol.dispose]();
  }
}

Deno.test("session: sends no response before the first publication", async () => {
  using bench = new Bench();
  bench.open();
  await bench.ask();
  assertEquals(bench.stream.written.length, 0);
  bench.cache.publish({ snapshot: snapshotOf("shop/a"), changedAt: bench.clock.now() });
  await settle();
  assertEquals(bench.last().resources.map((r) => r.metadata?.name), ["shop/a"]);
});

Deno.test("session: measures ACK latency from the change, except for the first response", async () => {
  using bench = new Bench();
  bench.cache.publish({ snapshot: snapshotOf("shop/a"), changedAt: bench.clock.now() });
  bench.open();
  await bench.ask();
  await bench.clock.pass(100);
  await bench.ask(bench.last().nonce);
  const changedAt = bench.clock.now();
  await bench.clock.pass(20);
  bench.cache.publish({ snapshot: snapshotOf("shop/a", "shop/b"), changedAt });
  await settle();
  await bench.clock.pass(30);
  await bench.ask(bench.last().nonce);
  assertEquals(bench.seen.filter((line) => line.startsWith("ack")), ["ack", "ack after 50"]);
});

Deno.test("session: reports when the oldest unacknowledged push was sent", async () => {
  using bench = new Bench();
  bench.cache.publish({ snapshot: snapshotOf("shop/a"), changedAt: bench.clock.now() });
  const session = bench.open();
  assertEquals(session.oldestUnacked, undefined);
  await bench.ask();
  const sentAt = bench.clock.now();
  await bench.clock.pass(5000);
  assertEquals(session.oldestUnacked, sentAt);
  await bench.ask(bench.last().nonce);
  assertEquals(session.oldestUnacked, undefined);
  assertEquals(session.peer, { id: "pilot-1" });
});

Deno.test("session: ends the stream with INVALID_ARGUMENT on a malformed request", async () => {
  using bench = new Bench();
  bench.open();
  bench.stream.request(Uint8Array.of(0xff, 0xff, 0xff));
  await settle();
  assertEquals(bench.stream.ended?.code, "INVALID_ARGUMENT");
  assertMatch(bench.seen.at(-1)!, /^closed invalid request/);
  assertEquals(bench.sessions.list(), []);
});

Deno.test("session: is removed and gets no publications after its stream ends", async () => {
  using bench = new Bench();
  bench.open();
  await bench.ask();
  assertEquals(bench.sessions.list().length, 1);
  bench.stream.leave();
  bench.cache.publish({ snapshot: snapshotOf("shop/a"), changedAt: bench.clock.now() });
  await settle();
  assertEquals([bench.sessions.list().length, bench.stream.written.length], [0, 0]);
  assertEquals(bench.seen.at(-1), "closed undefined");
});

Deno.test("session: nonces are unique across streams and restarts", async () => {
  const nonces: string[] = [];
  for (const later of [0, 1]) {
    using bench = new Bench();
    await bench.clock.pass(later);
    using sessions = bench.restart();
    bench.cache.publish({ snapshot: snapshotOf("shop/a"), changedAt: bench.clock.now() });
    for (const stream of [new FakeStream(), new FakeStream()]) {
      bench.open(stream, sessions);
      await bench.ask("", stream);
      nonces.push(resourcesCodec.decode(stream.written.at(-1)!).nonce);
    }
  }
  assertEquals(new Set(nonces).size, 4);
});

Deno.test("session: reports no ACK latency for a resubscription without a change", async () => {
  using bench = new Bench();
  bench.cache.publish({ snapshot: snapshotOf("shop/a"), changedAt: bench.clock.now() });
  bench.open();
  await bench.ask();
  await bench.ask(bench.last().nonce);
  await bench.clock.pass(30_000);
  await bench.ask(); // An empty nonce restarts the subscription.
  await bench.ask(bench.last().nonce);
  assertEquals(bench.seen.filter((line) => line.startsWith("ack")), ["ack", "ack"]);
});
