import { assertEquals, assertRejects } from "@std/assert";
import { SharedLookups } from "../../../../lib/core/net/dns/shared_lookups.ts";
import { connectTcp } from "../../../../lib/core/net/dial/tcp.ts";
import { FakeClock, settle } from "../fakes.ts";

/** Shared lookups that the test settles. Names that start with `good` resolve immediately. */
class Bench {
  readonly clock = new FakeClock();
  readonly running = new Map<string, PromiseWithResolvers<readonly string[]>>();
  readonly begun: string[] = [];
  most = 0;
  readonly lookUps = new SharedLookups((host) => {
    this.begun.push(host);
    if (host.startsWith("good")) return Promise.resolve(["192.0.2.1"]);
    const answer = Promise.withResolvers<readonly string[]>();
    this.running.set(host, answer);
    this.most = Math.max(this.most, this.running.size);
    return answer.promise;
  }, this.clock);

  /** Starts lookups that hang until the test settles them. */
  hang(...names: string[]): void {
    for (const name of names) this.lookUps.find(name).catch(() => {});
  }

  /** Fails every running lookup, as a resolver timeout does. */
  async giveUp(): Promise<void> {
    const running = [...this.running.values()];
    this.running.clear();
    for (const answer of running) answer.reject(new Error("EAI_AGAIN"));
    await settle();
  }
}

const NAMES = Array.from({ length: 40 }, (_, i) => `hangs-${i}.example`);

Deno.test("shared lookups: limits hanging lookups and still resolves a known good name", async () => {
  const bench = new Bench();
  await bench.lookUps.find("good.example");
  bench.hang(...NAMES);
  await settle();
  assertEquals(bench.running.size, 6);
  assertEquals(await bench.lookUps.find("good.example"), ["192.0.2.1"]);
  assertEquals(await bench.lookUps.find("10.0.0.1"), ["10.0.0.1"]);
  assertEquals(await bench.lookUps.find("2001:db8::1"), ["2001:db8::1"]);
  assertEquals(bench.begun.filter((name) => !name.startsWith("hangs")).length, 2);
});

Deno.test("shared lookups: a new name in another domain waits only for running lookups", async () => {
  const bench = new Bench();
  bench.hang(...NAMES);
  const found = bench.lookUps.find("good-host");
  await bench.clock.pass(10_000);
  assertEquals(bench.begun.length, 6);
  await bench.giveUp();
  assertEquals(await found, ["192.0.2.1"]);
  assertEquals([bench.begun[6], bench.running.size], ["good-host", 4]);
});

Deno.test("shared lookups: names that hung before leave slots for new names", async () => {
  const bench = new Bench();
  bench.hang(...NAMES);
  while (bench.running.size > 0) {
    await bench.clock.pass(10_000);
    await bench.giveUp();
  }
  assertEquals([bench.begun.length, bench.most], [40, 6]);
  bench.hang(...NAMES);
  await settle();
  assertEquals(bench.running.size, 4);
  assertEquals(await bench.lookUps.find("good.other.example"), ["192.0.2.1"]);
  await bench.giveUp();
  assertEquals(bench.running.size, 4, "queued names take the freed slots");
});

Deno.test("shared lookups: a name that recovers regains normal priority", async () => {
  const bench = new Bench();
  bench.hang("hangs.example");
  await bench.clock.pass(10_000);
  await bench.giveUp();
  bench.hang("hangs.example");
  bench.running.get("hangs.example")!.resolve(["192.0.2.2"]);
  await settle();
  bench.hang(...NAMES);
  const found = bench.lookUps.find("hangs.example");
  bench.running.get("hangs.example")!.resolve(["192.0.2.3"]);
  assertEquals(await found, ["192.0.2.3"]);
});

Deno.test("shared lookups: concurrent callers share one result, including a failure", async () => {
  const bench = new Bench();
  const both = [bench.lookUps.find("a.example"), bench.lookUps.find("a.example")];
  bench.running.get("a.example")!.reject(new Error("ENOTFOUND"));
  for (const one of both) await assertRejects(() => one, Error, "ENOTFOUND");
  assertEquals(bench.begun, ["a.example"]);
});

Deno.test("shared lookups: connectTcp resolves a name through the system resolver", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const accepted = listener.accept();
  const socket = await connectTcp(
    { host: "localhost", port: listener.addr.port },
    new AbortController().signal,
  );
  assertEquals(socket.remoteAddress, "127.0.0.1");
  (await accepted).close();
  socket.destroy();
});
