/** Connections to an echo server, whose failure ends only their own scenario. */
import { assertEquals } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import type { Scenario } from "./scenario.ts";
import type { Endpoint } from "./tunnel_world.ts";

/** Returns a connection that has echoed once, and that lasts as long as the scenario. */
export async function connectToEcho(s: Scenario, { address, port }: Endpoint): Promise<net.Socket> {
  const socket = s.stack.adopt(net.connect(port, address), (one) => void one.destroy());
  // Without a listener, a reset would end the whole test file. `assertEchoes` reports it.
  socket.on("error", () => {});
  await assertEchoes(socket);
  return socket;
}

export async function assertEchoes(socket: net.Socket): Promise<void> {
  if (socket.errored) throw socket.errored;
  socket.write("x");
  const [data] = await once(socket, "data", { signal: AbortSignal.timeout(30_000) });
  assertEquals(String(data), "x");
}
