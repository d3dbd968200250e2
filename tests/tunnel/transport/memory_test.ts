import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { Reader, ReaderCheck } from "../../../lib/tunnel/transport/memory/reader_check.ts";
import { Stalls } from "../../../lib/tunnel/transport/memory/stalls.ts";
import { MIB, ProcessTally, SOCKET_BUFFER } from "../../../lib/tunnel/transport/memory/tally.ts";
import { until } from "../../net/sockets.ts";
import { fullTest } from "../../scale.ts";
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
