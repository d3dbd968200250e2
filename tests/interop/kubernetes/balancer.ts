/**
 * A TCP load balancer whose backend the test chooses.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";

export class Balancer implements AsyncDisposable {
  #backend: number;
  /** The clients whose connections end together with those of their backends. */
  readonly #clients = new Set<net.Socket>();
  readonly #sockets: net.Socket[] = [];
  readonly #server = net.createServer((client) => this.#link(client));

  private constructor(backend: number) {
    this.#backend = backend;
  }

  /** `backend` is a port on loopback. */
  static async start(backend: number): Promise<Balancer> {
    const balancer = new Balancer(backend);
    await once(balancer.#server.listen(0, "127.0.0.1"), "listening");
    return balancer;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as net.AddressInfo).port}`;
  }

  /** The number of clients that have connected so far. */
  get connections(): number {
    return this.#sockets.length / 2;
  }

  /**
   * Disconnects the clients, and sends new connections to another backend. The old backend's
   * connections stay open, so it does not learn that its clients have left.
   */
  moveTo(backend: number): void {
    this.#backend = backend;
    const clients = [...this.#clients];
    this.#clients.clear();
    for (const client of clients) client.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), "close");
  }

  #link(client: net.Socket): void {
    const backend = net.connect(this.#backend, "127.0.0.1");
    this.#clients.add(client);
    for (const [from, to] of [[client, backend], [backend, client]] as const) {
      this.#sockets.push(from);
      from.on("data", (chunk: Uint8Array) => to.destroyed || to.write(chunk));
      from.on("error", () => {}).on("close", () => this.#clients.delete(client) && to.destroy());
    }
  }
}
