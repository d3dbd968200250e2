import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { QuietOutput } from "../../../../lib/sites/tunnel/transport/memory/quiet_output.ts";
import { Reader, ReaderCheck } from "../../../../lib/sites/tunnel/transport/memory/reader_check.ts";
import { Stalls } from "../../../../lib/sites/tunnel/transport/memory/stalls.ts";
import {
  MIB,
  ProcessTally,
  SOCKET_BUFFER,
} from "../../../../lib/sites/tunnel/transport/memory/tally.ts";
import { until } from "../../../core/net/sockets.ts";
import { fullTest } from "../../../scale.ts";
import { RelayRig } from "./relay_rig.ts";
import { echo, flood, TunnelPair } from "./tunnel_pair.ts";

/** Stands for other connections that keep stalling briefly, and fill the budget. */
function pressure(stalls: Stalls, now: number): void {
  const others = { evict() {} };
  stalls.set(others, 384 * MIB, now);
  stalls.delete(others);
}

Deno.test("tunnel memory: past the budget, the site that holds too much loses its longest stall", () => {
  const process = new ProcessTally();
  const [modest, greedy] = [new Stalls(process), new Stalls(process)];
  const evicted: string[] = [];
  const stall = (site: Stalls, name: string, mib: number, now: number) =>
    site.set({ evict: () => evicted.push(name) }, mib * MIB, now);
  stall(modest, "oldest", 4, 0);
  for (const name of ["a", "b", "c"]) stall(greedy, name, 100, 5000);
  stall(modest, "newer", 4, 5000);
  assertEquals([evicted, modest.isFull, greedy.isFull], [[], false, true]);
  stall(greedy, "d", 100, 5000);
  assertEquals(evicted, ["a"]);
  stall(greedy, "e", 4, 7000);
  assertEquals(evicted, ["a", "b"]);
  for (const site of [modest, greedy]) site.review(24_000);
  assertEquals(evicted, ["a", "b"]);
  for (const site of [modest, greedy]) site.review(30_000);
  assertEquals([evicted, process.bytes], [["a", "b", "c", "d"], 12 * MIB]);
});

Deno.test("tunnel memory: unread input counts, but not while the link is stalled", async () => {
  await using rig = await RelayRig.open();
  await rig.exhaustWindow();
  for (const [linkWorks, left] of [[false, 1], [true, 0]] as const) {
    rig.tick(60, { linkWorks });
    pressure(rig.state.memory.stalls, 0);
    assertEquals(rig.state.connections, left);
  }
});

Deno.test("tunnel memory: the site with too much quiet output loses its largest", () => {
  const [process, stalls] = [new ProcessTally(), new ProcessTally()];
  const [modest, greedy] = [new QuietOutput(process, stalls), new QuietOutput(process, stalls)];
  const evicted: string[] = [];
  const rest = (site: QuietOutput, name: string, mib: number) =>
    site.set({ evict: () => evicted.push(name) }, mib * MIB);
  rest(greedy, "database", 1);
  for (const name of ["a", "b", "c"]) rest(greedy, name, 80);
  rest(modest, "other site", 20);
  assertEquals(evicted, []);
  rest(greedy, "small", 1);
  assertEquals(evicted, ["a"]);
  stalls.bytes = 384 * MIB;
  rest(greedy, "small", 1);
  assertEquals([evicted, process.bytes], [["a", "b", "c"], 23 * MIB]);
});

Deno.test("tunnel memory: only large output counts, while it is quiet on a working link", async () => {
  await using rig = await RelayRig.open();
  const counted = new Map<unknown, number>();
  rig.state.memory.quiet.set = (relay, bytes) => counted.set(relay, bytes);
  rig.state.memory.quiet.delete = (relay) => counted.delete(relay);
  const countedAfter = (ticks: number, linkWorks = true) => {
    rig.tick(ticks, { linkWorks });
    return counted.get(rig.relay);
  };
  await rig.deliver(MIB / 8);
  assertEquals(countedAfter(60), undefined, "a small answer");
  for (let step = 0; step < 4; step++) {
    await rig.deliver(1000);
    assertEquals(countedAfter(2), undefined, "a moving transfer");
  }
  assertEquals(countedAfter(60, false), undefined, "a stalled link");
  assertEquals(countedAfter(1), 4000);
  rig.backend.write("next");
  await until(() => rig.state.sent > 0, "the relay has read it");
  assertEquals(countedAfter(60), undefined, "the peer has replied");
  await rig.deliver(MIB / 4);
  assertEquals(countedAfter(3), MIB / 8);
  rig.relay.evict("it must stop counting");
  assertEquals(counted.size, 0);
});

const ANSWER = Buffer.alloc(MIB);

for (
  const [name, count, serve, use] of [
    ["downloads", 20, flood, (socket: Socket) => socket.pause()],
    ["uploads", 20, (socket: Socket) => socket.pause(), flood],
    ["complete answers", 52, (socket: Socket) => socket.end(ANSWER), (one: Socket) => one.pause()],
  ] as const
) {
  fullTest(`tunnel memory: unread ${name} are reset, and an idle connection stays`, async () => {
    await using pair = await TunnelPair.start();
    const site = await pair.site();
    const idle = await pair.connect(await pair.backend(echo)).echoes();
    const port = await pair.backend(serve);
    for (let index = 0; index < count; index++) use(pair.connect(port).socket);
    const status = () => name === "uploads" ? site.status() : pair.status;
    await until(() => status().bytesToSite + status().bytesFromSite > 50 * MIB, "buffers fill");
    for (let second = 0; second < 300 && status().failedConnections === 0; second++) {
      await pair.clock.advance(1000);
      await idle.echoes();
    }
    assertStringIncludes(status().lastError!.message, "its data was not being read");
    assert(status().connections > 10);
  });
}

/** Transfers of one backend that each get {@link STEP} bytes at a time, unless they must wait. */
function transfers(count: number) {
  const check = new ReaderCheck(new ProcessTally(), { isFull: false });
  const clock = { now: () => 0 };
  const running = new Set<Reader>();
  const add = (target: string) => {
    const reader: Reader = new Reader(target, () => running.add(reader));
    running.add(reader);
    return reader;
  };
  const send = (reader: Reader) => {
    running.delete(reader);
    check.wrote(reader, STEP);
    if (check.admit(reader, clock)) running.add(reader);
  };
  for (let index = 0; index < count; index++) add("files:80");
  return { check, running, add, send };
}
const STEP = MIB / 8;

Deno.test("tunnel memory: readers that stall together are found before they all fill", () => {
  const { check, running, send } = transfers(300);
  let unnoticed = 0;
  let found = 0;
  for (const reader of running) {
    if (reader.unchecked < SOCKET_BUFFER) {
      send(reader);
      unnoticed += STEP;
      assert(unnoticed < 200 * MIB);
      continue;
    }
    check.blocked(reader, 0);
    unnoticed -= SOCKET_BUFFER;
    found++;
  }
  assertEquals(found, 300);
});

Deno.test("tunnel memory: answers that fit their buffers do not all end together", () => {
  const { check, running, send } = transfers(1000);
  const sent = new Map<Reader, number>();
  let finished = 0;
  for (let second = 1; second <= 60; second++) {
    const before = finished;
    for (const reader of running) {
      if (sent.get(reader) === 2 * MIB) continue;
      sent.set(reader, (sent.get(reader) ?? 0) + STEP);
      send(reader);
      if (sent.get(reader) === 2 * MIB) finished++;
    }
    assert(finished - before < 200, `${finished - before} ended in second ${second}`);
    check.review(second * 1000);
  }
  assertEquals(finished, 1000);
});

Deno.test("tunnel memory: a check spares other backends, and ends if it finds nothing", () => {
  const { check, running, add, send } = transfers(300);
  for (let round = 0; round < 5; round++) [...running].forEach(send);
  assertEquals(running.size, 4);
  const other = add("shop:80");
  send(other);
  assert(running.has(other));
  check.review(1000);
  assertEquals(running.size, 301);
});
