import { assert, assertEquals, assertMatch } from "@std/assert";
import { IstiodWatch } from "../../../lib/app/daemon/istiod_watch.ts";
import { Istiods } from "../../../lib/core/rollout/stages/istiods.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { FakeIstiod } from "../../core/rollout/stages/fake_istiod.ts";
import { freePorts } from "../../interop/lib/ports.ts";
import { until } from "../../interop/lib/wait.ts";
import { service } from "../admin/ui/site.ts";
import { pinnace } from "../cli/command.ts";
import { failureOf, flagsOf, ping } from "../cli/ping/rig.ts";
import { quickLaunch, Running } from "./running.ts";

const MINUTE = 60_000;

/** Takes the version of each ServiceEntry, all of which come from the site `fra`. */
function snapshotOf(versions: Record<string, string>) {
  const collectionOf = (versionOf: (name: string) => string) => {
    const resources = Object.keys(versions)
      .map((name) => ({ name, version: versionOf(name), bytes: new Uint8Array() }));
    return new Map([["ServiceEntry", Collection.empty("x").patch(resources, [])]]);
  };
  return {
    collections: collectionOf((name) => versions[name]),
    origins: collectionOf(() => "fra"),
  };
}

class Bench {
  now = 0;
  stored;
  watch: IstiodWatch;

  async start(versions: Record<string, string>): Promise<this> {
    this.watch?.[Symbol.dispose]();
    this.watch = new IstiodWatch({
      file: {
        load: () => Promise.resolve(this.stored),
        save: (items) => Promise.resolve(void (this.stored = structuredClone(items))),
      },
      istiods: new Istiods(),
      onForget: () => {},
      clock: { now: () => this.now },
      suggest: (...words) => words.join(" "),
      onReport: () => {},
    });
    await this.watch.restore();
    this.publish(versions);
    return this;
  }

  publish(versions: Record<string, string>): void {
    this.watch.follow(new Map([1, 2].map((wave) => [wave, snapshotOf(versions)])));
  }

  /** Returns a function that closes the stream. */
  connect(fields: object = {}): () => void {
    const peer = { id: "istiod", metadata: { GENERATOR: "api" } };
    const session = { kind: "istio", protocol: "ads", wave: 1, peer, isAnswered: true, ...fields };
    const { observer } = this.watch;
    observer.event(session, { kind: "opened" });
    return () => observer.closed(session);
  }

  firesAfter(ms: number): boolean {
    this.now += ms;
    return this.watch.alerts().length > 0;
  }
}

Deno.test("istiod watch: fires a minute after a change began to wait, until one connects", async () => {
  const bench = await new Bench().start({ "a/1": "x", "a/2": "x" });
  bench.connect()();
  assert(!bench.firesAfter(60 * MINUTE));
  bench.publish({ "a/1": "y", "a/2": "x" });
  assert(!bench.firesAfter(MINUTE - 1));
  assertEquals(bench.watch.blocksOf("fra").map(({ name }) => name), ["a/1"]);
  assertEquals(bench.watch.alertedSources(), new Set());
  assert(bench.firesAfter(1));
  assertEquals(bench.watch.alertedSources(), new Set(["fra"]));
  assertMatch(
    bench.watch.alerts()[0].message,
    /changes to a\/1 reach no proxy.* sources forget istiod$/,
  );
  assert(bench.firesAfter(600 * MINUTE));
  bench.connect();
  assert(!bench.firesAfter(0));
  assertEquals(bench.watch.blocksOf("fra"), []);
});

Deno.test("istiod watch: a removal waits, and an edit that is undone does not", async () => {
  const bench = await new Bench().start({ "a/1": "x" });
  bench.connect()();
  bench.publish({});
  assert(bench.firesAfter(MINUTE));
  assertEquals(bench.watch.alertedSources(), new Set(["fra"]));
  bench.publish({ "a/1": "x" });
  assert(!bench.firesAfter(0));
});

Deno.test("istiod watch: a rolling restart and a scaled-down replica raise nothing", async () => {
  const bench = await new Bench().start({ "a/1": "x" });
  const [first, second] = [bench.connect(), bench.connect()];
  first();
  bench.publish({ "a/1": "y" });
  assert(!bench.firesAfter(10 * MINUTE));
  second();
  bench.publish({ "a/1": "z" });
  assert(!bench.firesAfter(MINUTE / 2));
  bench.connect();
  assert(!bench.firesAfter(10 * MINUTE));
});

Deno.test("istiod watch: counts each wave, and follows an istiod into another", async () => {
  const bench = await new Bench().start({ "a/1": "x" });
  bench.connect()();
  bench.connect({ wave: 2 });
  bench.publish({ "a/1": "y" });
  assert(!bench.firesAfter(MINUTE));
  bench.connect()();
  bench.publish({ "a/1": "z" });
  bench.connect({ wave: 2 });
  assert(bench.firesAfter(MINUTE));
  assertEquals(bench.watch.alerts().map(({ subject }) => subject), ["wave 1"]);
});

Deno.test("istiod watch: expects Pilot, but no probe, pull, sink or Envoy", async () => {
  const cases = [
    [{ protocol: "mcp-source", peer: { id: "" } }, true],
    [{ protocol: "mesh-config", peer: undefined }, true],
    [{ protocol: "mcp-source", peer: { id: "pinnace-probe" } }, false],
    [{ protocol: "mcp-sink", peer: { id: "" }, sink: "hub" }, false],
    [{ peer: { id: "a", metadata: { GENERATOR: "api" }, userAgent: "pinnace" } }, false],
    [{ kind: "envoy", peer: { id: "a" } }, false],
  ] as const;
  for (const [fields, isExpected] of cases) {
    const bench = await new Bench().start({ "a/1": "x" });
    bench.connect(fields)();
    bench.publish({ "a/1": "y" });
    assertEquals(bench.firesAfter(MINUTE), isExpected, JSON.stringify(fields));
  }
});

Deno.test("istiod watch: a push that was not acknowledged, or only as a stage, waits", async () => {
  const unanswered = {
    isAnswered: false,
    desired: { view: snapshotOf({ "a/1": "y" }) },
    accepted: (kind: string) => snapshotOf({ "a/1": "x" }).collections.get(kind),
  };
  const staged = {
    member: () => ({ blocks: { listed: [{ kind: "ServiceEntry", name: "a/1" }] } }),
  };
  for (const fields of [unanswered, staged]) {
    const bench = await new Bench().start({ "a/1": "y" });
    bench.connect(fields)();
    assert(bench.firesAfter(MINUTE));
  }
});

Deno.test("istiod watch: outlasts restarts, until it is told to forget", async () => {
  const bench = await new Bench().start({ "a/1": "x" });
  bench.connect();
  await bench.start({ "a/1": "x" });
  assert(!bench.firesAfter(10 * MINUTE));
  bench.publish({ "a/1": "y" });
  await bench.start({ "a/1": "y" });
  assert(bench.firesAfter(MINUTE));
  assert(await bench.watch.forget());
  assertEquals(bench.stored, undefined);
  bench.publish({ "a/1": "z" });
  assert(!bench.firesAfter(10 * MINUTE));
  assert(!await bench.watch.forget());
});

Deno.test("istiod watch: an edit made while stopped waits, until `sources forget istiod`", async () => {
  const configOf = (address: string): string => `services:\n${service("orders", [address])}\n`;
  await using edge = await Running.start(quickLaunch(), configOf("192.0.2.1"));
  const flags = ["--admin", edge.admin, "--store", edge.store];
  using istiod = new FakeIstiod();
  await istiod.connect(edge.address);
  await until("istiod has the service", () => istiod.endpoints.length === 1);
  await edge.end("SIGTERM");
  await edge.write(configOf("192.0.2.2"));
  await edge.run();
  const waited = await pinnace("status", "--wait", "--timeout", "1s", ...flags);
  assertEquals(waited.code, 1);
  assertMatch(waited.stderr, /no istiod or Pilot is connected.*shop\/orders/s);
  const { stdout } = await pinnace("status", ...flags);
  assertMatch(stdout, /^shop\/orders .* unknown: istiod is not connected$/m);
  assertEquals(stdout.match(/→/g).length, 1, stdout);
  assertMatch(stdout, /^ +pinnace sources forget istiod /m);
  const listed = await pinnace("snapshots", "list", ...flags);
  assertMatch(listed.stdout, /published {2}changed shop\/orders \(by .+\)\n/);

  await edge.end("SIGTERM");
  await edge.run();
  assertEquals((await pinnace("status", "--wait", "--timeout", "1s", ...flags)).code, 1);
  const compared = await pinnace("snapshots", "list", ...flags);
  assertMatch(compared.stdout, /published {2}changed shop\/orders \(by pinnace\.yaml\)\n/);
  assertEquals((await pinnace("sources", "forget", "istiod", ...flags)).code, 0);
  assertEquals((await pinnace("status", "--wait", ...flags)).code, 0);

  await edge.end("SIGTERM");
  await edge.write(configOf("192.0.2.3"));
  await edge.run();
  assertEquals((await pinnace("status", "--wait", ...flags)).code, 0, "a restart awaits none");
});

Deno.test("istiod watch: a site waits while its receiver has lost istiod", async () => {
  await using receiver = await Running.prepare(quickLaunch());
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  await receiver.write(`receive: "${address}"\npush: { stagePause: 0s }\nservices: []\n`);
  await receiver.run();
  const configOf = (endpoint: string): string =>
    `instance: fra\nsinks: ["${address}"]\nservices:\n${service("orders", [endpoint])}\n`;
  await using edge = await Running.start(quickLaunch(), configOf("127.0.0.1"));
  const syncOf = async () => JSON.parse((await edge.get("/api/v1/sync")).text);
  {
    using istiod = new FakeIstiod();
    await istiod.connect(receiver.address);
    await until("istiod has the service", () => istiod.endpoints.length === 1);
  }
  await until("istiod has left", async () => (await receiver.status()).peers.length === 0);
  await edge.write(configOf("127.0.0.2"));
  await until(
    "the site waits for istiod",
    async () => /istiod was not connected to the receiver/.test(JSON.stringify(await syncOf())),
  );
  await until(
    "the receiver counts the site's service as changed",
    async () => (await receiver.status()).events[0].services.changed.count === 1,
  );
  // The alert `sinkBehind` follows a minute later.
  assertMatch((await edge.status()).sinks[0].behind.reason, /istiod was not connected/);
  for (const instance of [edge, receiver]) {
    const report = await ping("orders", ...flagsOf(instance));
    assertMatch(failureOf(report), /^delivery: .*(?:reach|reached) no proxy/);
  }
  using returned = new FakeIstiod();
  await returned.connect(receiver.address);
  await until("the site is in sync", async () => (await syncOf()).synced);
  assertEquals((await edge.status()).sinks[0].behind, undefined);
});

Deno.test("istiod watch: a stream that joins or leaves a served wave does not visit the others", async () => {
  const STREAMS = 1000;
  const { watch } = await new Bench().start({ "a/1": "x" });
  let reads = 0;
  const sessions = Array.from({ length: STREAMS }, () => ({
    kind: "istio",
    protocol: "mcp",
    isAnswered: true,
    get wave() {
      reads++;
      return 1;
    },
  }));
  for (const session of sessions) watch.observer.event(session, { kind: "opened" });
  for (const session of sessions) watch.observer.closed(session);
  assert(watch.isMissing);
  assert(reads < 10 * STREAMS, `${reads} reads`);
});
