/**
 * An HTTP CONNECT proxy for tests, with scriptable responses.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";
import { until } from "../sockets.ts";

/** Handles a request head. Returns true to open the tunnel. */
export type ProxyResponder = (head: string, socket: net.Socket) => boolean | void;

/** A proxy that connects to the requested port on 127.0.0.1, ignoring the host name. */
export class TestProxy implements AsyncDisposable {
  /** The request heads received. */
  readonly heads: string[] = [];
  readonly #sockets = new Set<net.Socket>();
  readonly #server: net.Server;
  port = 0;

  private constructor(answer: ProxyResponder) {
    this.#server = net.createServer((socket) => this.#serve(socket, answer));
  }

  static async start(answer: ProxyResponder = () => true): Promise<TestProxy> {
    const proxy = new TestProxy(answer);
    proxy.#server.listen(0, "127.0.0.1");
    await once(proxy.#server, "listening");
    proxy.port = (proxy.#server.address() as net.AddressInfo).port;
    return proxy;
  }

  /** Number of open connections, on both sides. */
  get open(): number {
    return [...this.#sockets].filter((socket) => !socket.closed).length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
    await until(() => this.open === 0, "every connection of the proxy is closed");
  }

  #serve(socket: net.Socket, answer: ProxyResponder): void {
    this.#sockets.add(socket.on("error", () => {}));
    let head = "";
    const take = (chunk: Uint8Array) => {
      head += new TextDecoder("latin1").decode(chunk);
      if (!head.includes("\r\n\r\n")) return;
      socket.off("data", take);
      this.heads.push(head);
      if (answer(head, socket) === true) this.#connect(head, socket);
      else socket.resume();
    };
    socket.on("data", take);
  }

  #connect(head: string, socket: net.Socket): void {
    const port = Number(/^CONNECT \S+:(\d+) /.exec(head)![1]);
    const onward = net.connect({ host: "127.0.0.1", port });
    this.#sockets.add(onward.on("error", () => socket.destroy()));
    onward.on("close", () => socket.destroy());
    socket.on("close", () => onward.destroy());
    // Sends the target's first bytes in the same write as the CONNECT response.
    const begin = (first: Uint8Array) => {
      onward.off("data", begin);
      clearTimeout(timer);
      const ok = new TextEncoder().encode("HTTP/1.1 200 Connection established\r\n\r\n");
      socket.write(Uint8Array.from([...ok, ...first]));
      onward.pipe(socket);
      socket.pipe(onward);
    };
    const timer = setTimeout(() => begin(new Uint8Array()), 20);
    onward.on("data", begin);
  }
}
