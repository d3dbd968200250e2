import { assert, assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { readDirectly, writeDirectly } from "../../../../lib/sites/tunnel/transport/socket_io.ts";
import { socketPair, until } from "../../../core/net/sockets.ts";
import { echo, TunnelPair } from "./tunnel_pair.ts";

// A runtime that made several reads before calling back would give one client another's bytes.
Deno.test("tunnel reads: sockets that are ready together each get their own bytes", async () => {
  await using stack = new AsyncDisposableStack();
  const buffers = new Set<ArrayBufferLike>();
  const all = [];
  for (let index = 0; index < 16; index++) {
    const { near, far } = stack.use(await socketPair());
    const chunks: Buffer[] = [];
    readDirectly(near, (bytes) => {
      buffers.add(bytes.buffer);
      chunks.push(Buffer.from(bytes));
    });
    // Longer than one read, with a period that does not divide its size.
    all.push({ far, chunks, sent: Buffer.alloc(150_000, `socket ${index}.`) });
  }
  for (const { far, sent } of all) writeDirectly(far, sent, () => {});
  for (const { chunks, sent } of all) {
    await until(() => Buffer.concat(chunks).length >= sent.length, "all bytes are read");
    assert(Buffer.concat(chunks).equals(sent));
  }
  assertEquals(buffers.size, 1);
});

Deno.test("tunnel reads: TLS takes its input before another socket overwrites it", async () => {
  await using first = await TunnelPair.start();
  await using second = await TunnelPair.start();
  const callers = [];
  for (const pair of [first, second]) {
    await pair.site();
    const port = await pair.backend(echo);
    callers.push(await pair.connect(port).echoes(), await pair.connect(port).echoes());
  }
  await Promise.all(callers.map(async (caller, index) => {
    const text = `caller ${index}.`.repeat(50_000);
    caller.socket.end(text);
    assertEquals(await caller.outcome(), "end");
    assert(caller.text === `hello${text}`);
  }));
});
