import net from "node:net";
import { assertEquals } from "@std/assert";
import { ConnectionLimiter } from "../../../../lib/core/net/listen/connection_limiter.ts";
import { ConnectionAcceptor } from "../../../../lib/core/net/listen/connection_acceptor.ts";
import type { ListenOptions } from "../../../../lib/core/net/listen/listener.ts";
import { ClientLeftError } from "../../../../lib/core/net/tls/server_handshake.ts";
import { settle } from "../fakes.ts";
import { now } from "../sockets.ts";

/** An acceptor whose connections never finish their handshake. Records refusals. */
class Bench implements AsyncDisposable {
  readonly refused: string[] = [];
  readonly #sockets: net.Socket[] = [];
  readonly #acceptor: ConnectionAcceptor;

  constructor(options: Partial<ListenOptions>) {
    this.#acceptor = new ConnectionAcceptor(
      { inject() {} },
      {
        now,
        secure: (socket) =>
          // The handshake never completes.
          new Promise((_, reject) =>
            socket.once("close", () => reject(new ClientLeftError("gone")))
          ),
        hooks: { refused: (reason, address) => void this.refused.push(`${reason} ${address}`) },
        prefaceDeadline: 60_000,
        ...options,
      },
    );
  }

  open(address: string, count = 1): net.Socket[] {
    return Array.from({ length: count }, () => {
      const socket = new net.Socket();
      Object.defineProperty(socket, "remoteAddress", { value: address });
      this.#sockets.push(socket);
      this.#acceptor.admit(socket);
      return socket;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#acceptor.close();
    for (const socket of this.#sockets) socket.destroy();
    await settle();
  }
}

for (const cap of ["unfinished", "connections"] as const) {
  Deno.test(`acceptor: one address's stalled handshakes cannot exhaust the ${cap} limit`, async () => {
    const limiter = new ConnectionLimiter(cap === "connections" ? 100 : Infinity);
    await using bench = new Bench({ maxUnfinished: cap === "unfinished" ? 100 : 1000, limiter });
    const hog = bench.open("192.0.2.1", 100);
    assertEquals(bench.refused, []);
    const [other] = bench.open("192.0.2.2");
    assertEquals([other!.destroyed, hog[0]!.destroyed, hog[1]!.destroyed], [false, true, false]);
    assertEquals(bench.refused, ["unfinished 192.0.2.1"]);
    const [again] = bench.open("192.0.2.1");
    assertEquals(again!.destroyed, true);
    assertEquals(bench.refused.at(-1), `${cap} 192.0.2.1`);
    await settle();
    assertEquals(limiter.taken, 100, "the evicted connection is released once");
  });
}

Deno.test("acceptor: refuses a new connection if no address holds many handshakes", async () => {
  await using bench = new Bench({ maxUnfinished: 100, limiter: new ConnectionLimiter(Infinity) });
  for (let i = 0; i < 20; i++) bench.open(`192.0.2.${i}`, 5);
  const [late] = bench.open("198.51.100.1");
  assertEquals(late!.destroyed, true);
  assertEquals(bench.refused, ["unfinished 198.51.100.1"]);
});
