/**
 * A TCP relay that counts bytes, and can cut its connections or simulate a network black hole.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";
import { until } from "../sockets.ts";

/** Forwards traffic until `black` is set, then silently drops all data and closes. */
export class Relay implements AsyncDisposable {
  black = false;
  /** Number of HTTP/2 PINGs received from the client, excluding ACKs. */
  pings = 0;
  /** Bytes received in both directions. */
  bytes = 0;
  connections = 0;
  port = 0;
  readonly #sockets: net.Socket[] = [];
  readonly #server: net.Server;

  private constructor(to: number) {
    this.#server = net.createServer((near) => {
      this.connections++;
      const far = net.connect(to, "127.0.0.1");
      for (const [from, into] of [[near, far], [far, near]] as const) {
        this.#sockets.push(from);
        from.on("error", () => {}).on("close", () => this.black || into.destroy());
        from.on("data", (chunk: Uint8Array) => {
          this.bytes += chunk.length;
          // A PING is a 17-byte frame of type 6. This client sends each in its own write.
          if (from === near && chunk.length === 17 && chunk[3] === 6 && chunk[4] === 0) {
            this.pings++;
          }
          if (!this.black) into.write(chunk);
        });
      }
    });
  }

  static async start(to: number): Promise<Relay> {
    const relay = new Relay(to);
    relay.#server.listen(0, "127.0.0.1");
    await once(relay.#server, "listening");
    relay.port = (relay.#server.address() as net.AddressInfo).port;
    return relay;
  }

  /** Closes the present connections. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async [Symbol.asyncDispose]() {
    this.cut();
    this.#server.close();
    await until(() => this.#sockets.every((socket) => socket.closed), "every socket is closed");
  }
}
