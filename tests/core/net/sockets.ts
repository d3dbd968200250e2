/**
 * Loopback sockets for tests, and polling with a timeout.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { once } from "node:events";
import net from "node:net";

/** Both ends of a loopback connection. Disposal destroys them. */
export interface SocketPair extends AsyncDisposable {
  /** The server end. */
  readonly near: net.Socket;
  /** The client end. */
  readonly far: net.Socket;
}

/** Connects two sockets. The client end allows half-open connections, as a real peer might. */
export async function socketPair(): Promise<SocketPair> {
  const server = net.createServer({ allowHalfOpen: false });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const far = net.connect({
    port: (server.address() as net.AddressInfo).port,
    host: "127.0.0.1",
    allowHalfOpen: true,
  });
  const [near] = await once(server, "connection") as [net.Socket];
  for (const socket of [near, far]) socket.on("error", () => {});
  if (far.connecting) await once(far, "connect");
  server.close();
  return {
    near,
    far,
    async [Symbol.asyncDispose]() {
      near.destroy();
      far.destroy();
      await until(() => near.closed && far.closed, "both ends are closed");
    },
  };
}

/** A raw TCP client that records the bytes it receives. */
export class RawPeer implements AsyncDisposable {
  readonly socket: net.Socket;
  readonly #chunks: Buffer[] = [];
  closed = false;

  constructor(port: number, host = "127.0.0.1") {
    this.socket = net.connect({ port, host, allowHalfOpen: true });
    this.socket.on("data", (chunk: Buffer) => this.#chunks.push(chunk));
    this.socket.on("error", () => {});
    this.socket.on("end", () => this.socket.end());
    this.socket.on("close", () => {
      this.closed = true;
    });
  }

  get received(): Uint8Array {
    return Buffer.concat(this.#chunks);
  }

  async [Symbol.asyncDispose]() {
    this.socket.destroy();
    await until(() => this.closed, "the socket is closed");
  }
}

/** Polls until the condition is true. Throws after `limit` milliseconds. */
export async function until(condition: () => boolean, what: string, limit = 20_000): Promise<void> {
  const end = performance.now() + limit;
  while (!condition()) {
    if (performance.now() > end) {
      throw new Error(`timed out after ${limit} ms waiting for: ${what}`);
    }
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

/** Returns monotonic time in milliseconds. */
export function now(): number {
  return performance.now();
}
