/**
 * An HTTP or HTTPS server that records every byte that it receives.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";
import tls from "node:tls";

export interface HttpPeerOptions {
  readonly tls?: tls.TlsOptions;
  /** Called on a connection's first data. Default: answers with an empty JSON array. */
  readonly respond?: (socket: net.Socket) => void;
}

const EMPTY_LIST = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n[]";

/** Listens on loopback until disposed. */
export class HttpPeer implements AsyncDisposable {
  received = "";
  readonly #sockets: net.Socket[] = [];
  readonly #server: net.Server;

  private constructor(options: HttpPeerOptions) {
    const { respond = (socket) => socket.write(EMPTY_LIST) } = options;
    const serve = (socket: net.Socket) => {
      this.#sockets.push(socket.on("error", () => {}));
      socket.on("data", (data) => this.received += data).once("data", () => respond(socket));
    };
    this.#server = options.tls ? tls.createServer(options.tls, serve) : net.createServer(serve);
  }

  static async start(options: HttpPeerOptions = {}): Promise<HttpPeer> {
    const peer = new HttpPeer(options);
    await once(peer.#server.listen(0, "127.0.0.1"), "listening");
    return peer;
  }

  get port(): number {
    return (this.#server.address() as net.AddressInfo).port;
  }

  /** Number of open connections. */
  get open(): number {
    return this.#sockets.filter((socket) => !socket.closed).length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await this.#server[Symbol.asyncDispose]();
  }
}

/** Pipes a socket to and from a loopback port, as a proxy does. */
export function relay(socket: net.Socket, port: number): void {
  const onward = net.connect(port, "127.0.0.1");
  for (const [from, to] of [[socket, onward], [onward, socket]] as const) {
    from.on("error", () => {}).on("close", () => to.destroy()).pipe(to);
  }
}
