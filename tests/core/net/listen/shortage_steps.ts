/**
 * A child process for shortage_test.ts. It takes its own file descriptors away, and prints the name
 * of each step that holds.
 *
 * @module
 */
import { assertEquals, assertThrows } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { freeDescriptors, NULL_DEVICE } from "../../../../lib/base/util/free_descriptors.ts";
import { spawnWorker } from "../../../../lib/base/util/spawn_worker.ts";
import { WorkerError } from "../../../../lib/base/util/worker_client.ts";
import { trim } from "../../../../lib/app/daemon/garbage.ts";
import { FileBudget } from "../../../../lib/core/net/listen/file_budget.ts";
import { HttpPort } from "../../../../lib/core/net/listen/http_port.ts";
import { listenTcp } from "../../../../lib/core/net/listen/listener.ts";

const LIMIT = Number(Deno.args[0]);
const ANY_PORT = { host: "127.0.0.1", port: 0 };
const WORKER = "data:text/javascript,postMessage(0)";

/** Holds all descriptors but `free`. */
function leave(free: number): Disposable {
  const length = freeDescriptors(LIMIT) - free;
  const files = Array.from({ length }, () => Deno.openSync(NULL_DEVICE));
  return { [Symbol.dispose]: () => files.forEach((file) => file.close()) };
}

async function budget(): Promise<void> {
  const files = new FileBudget();
  assertEquals(files.limit(15), Infinity, "a quiet process measures nothing");
  {
    using _held = leave(3);
    assertEquals(files.capacity(() => 100), 16, "a shortage is not taken for the limit");
  }
  assertEquals(files.limit(100), LIMIT);
  using _journals = leave(200);
  assertEquals(files.capacity(() => 100), LIMIT - 192);
  await sleep(10);
  assertEquals(files.capacity(() => 100), 140, "other open files lower the capacity");
}

async function ports(): Promise<void> {
  const answer = () => new Response("ok");
  const admin = await HttpPort.open(ANY_PORT, { connections: () => 256, answer, hooks: {} });
  const numbers = [Number(admin.address.split(":")[1])];
  while (numbers.length < 50) {
    const listener = await listenTcp(ANY_PORT, {
      admit: (socket) => socket.on("error", () => {}).end("ok"),
    }, {
      watchEvery: Infinity,
    });
    numbers.push(listener.address.port);
  }
  {
    using _held = leave(numbers.length); // enough to connect, but not to accept
    const clients = numbers.map((port) => net.connect(port, ANY_PORT.host).on("error", () => {}));
    await Promise.all(clients.map((client) => once(client, "connect")));
    await sleep(600); // a poll is due before this timer
  }
  for (const port of numbers) {
    while (!await answers(port)) await sleep(10);
  }
}

/** Waits while the port is dead. Reopening it resets the connection. */
async function answers(port: number): Promise<boolean> {
  try {
    using client = await Deno.connect({ port });
    await client.write(new TextEncoder().encode("GET / HTTP/1.0\r\n\r\n"));
    return await client.read(new Uint8Array(1)) !== null;
  } catch {
    return false;
  }
}

async function workers(): Promise<void> {
  {
    using _held = leave(2);
    assertThrows(() => spawnWorker(WORKER, "load"), WorkerError, "out of file descriptors");
    trim(WORKER);
  }
  await new Promise((resolve) => spawnWorker(WORKER, "load").onmessage = resolve);
}

// As in the daemon: the runtime opens descriptors for signals on first use.
Deno.addSignalListener("SIGTERM", () => Deno.exit(1));
for (const step of [budget, ports, workers]) {
  await step();
  Deno.stdout.writeSync(new TextEncoder().encode(`${step.name}\n`));
}
Deno.exit(0);
