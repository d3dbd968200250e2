import { assert, assertEquals, assertRejects } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { connectTcp } from "../../../../lib/core/net/dial/tcp.ts";
import { until } from "../sockets.ts";

/** Listens on a loopback port and collects the accepted sockets. */
async function open(): Promise<{ port: number; sockets: net.Socket[]; server: net.Server }> {
  const sockets: net.Socket[] = [];
  const server = net.createServer((socket) => void sockets.push(socket.on("error", () => {})));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return { port: (server.address() as net.AddressInfo).port, sockets, server };
}

Deno.test("TCP: aborting cancels a pending attempt but not an established connection", async () => {
  const { port, sockets, server } = await open();
  const abort = new AbortController();
  const address = { host: "127.0.0.1", port };
  const socket = await connectTcp(address, abort.signal);
  const attempt = connectTcp(address, abort.signal);
  abort.abort(new Error("enough"));
  await assertRejects(() => attempt, Error, "enough");
  await assertRejects(() => connectTcp(address, abort.signal), Error, "enough");
  assertEquals(socket.destroyed, false);
  socket.destroy();
  await until(
    () => sockets.every((one) => one.destroyed || one.readableEnded),
    "every connection is closed",
  );
  for (const one of sockets) one.destroy();
  server.close();
});

Deno.test("TCP: rejects with the system error if the connection is refused", async () => {
  const { port, server } = await open();
  server.close();
  await once(server, "close");
  const address = { host: "127.0.0.1", port };
  await assertRejects(
    () => connectTcp(address, new AbortController().signal),
    Error,
    "ECONNREFUSED",
  );
});

/** Reads the kernel's connection table with `cat`, because the runtime denies access to /proc. */
async function tcpTable(): Promise<string[]> {
  const { stdout } = await new Deno.Command("cat", { args: ["/proc/net/tcp"] }).output();
  return new TextDecoder().decode(stdout).split("\n");
}

Deno.test({
  name: "TCP: enables keepalive",
  ignore: Deno.build.os !== "linux",
  async fn() {
    const { port, sockets, server } = await open();
    const signal = new AbortController().signal;
    const socket = await connectTcp({ host: "127.0.0.1", port }, signal);
    const [from, to] = [socket.localPort!, port].map((one) =>
      `0100007F:${one.toString(16).toUpperCase().padStart(4, "0")}`
    );
    const line = (await tcpTable()).find((one) => one.includes(`${from} ${to}`))!;
    // In column `tr`, 02 is the keepalive timer. `tm->when` is in hundredths of a second.
    const [, timer, left] = / (\d\d):([\dA-F]{8}) /.exec(line.slice(line.indexOf(`${to}`) + 30))!;
    assertEquals(timer, "02");
    assert(parseInt(left!, 16) <= 30_00);
    socket.destroy();
    await until(() => sockets.length === 1, "the connection is accepted");
    sockets[0]!.destroy();
    server.close();
  },
});
