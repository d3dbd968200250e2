/**
 * Runs HAProxy as a TCP load balancer that checks readiness, as a Kubernetes Service does.
 *
 * @module
 */
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { Process } from "./process.ts";
import { pause } from "./wait.ts";

/** A server on 127.0.0.1. */
export interface Backend {
  readonly port: number;
  /** The port that serves `/readyz`. */
  readonly adminPort: number;
}

/** Starts to listen on `address`. A backend that fails its check keeps its open connections. */
export async function startBalancer(
  address: string,
  backends: readonly Backend[],
): Promise<AsyncDisposable> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.use(await TempFolder.create());
  const config = [
    "listen receivers",
    "mode tcp",
    `bind ${address}`,
    "balance leastconn",
    "option redispatch 1",
    "option httpchk GET /readyz",
    "timeout connect 5s",
    "timeout check 2s",
    "timeout client 1h",
    "timeout server 1h",
    ...backends.map(({ port, adminPort }, at) =>
      `server s${at} 127.0.0.1:${port} check port ${adminPort} inter 500ms rise 1 fall 2`
    ),
  ];
  const args = ["-db", "-n", "200", "-f", await folder.write("conf", `${config.join("\n")}\n`)];
  const process = stack.use(Process.start({ name: "haproxy", command: "haproxy", args }));
  const [hostname, port] = address.split(":");
  await process.expect("the balancer is listening", async () => {
    (await Deno.connect({ hostname: hostname!, port: Number(port) })).close();
    return true;
  });
  return stack.move();
}

/** The path from the balancer to one port of a backend. */
export class Link implements Disposable {
  /** While this is set nothing passes, not even a close. */
  isFrozen = false;
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });

  constructor(to: number) {
    void this.#accept(to);
  }

  get port(): number {
    return this.#listener.addr.port;
  }

  /** Open connections end when the balancer or the backend does. */
  [Symbol.dispose](): void {
    this.#listener.close();
  }

  async #accept(to: number): Promise<void> {
    while (true) {
      try {
        void this.#join(await this.#listener.accept(), to);
      } catch (error) {
        if (error instanceof Deno.errors.BadResource) return;
        // HAProxy resets its health checks, sometimes before they are accepted.
        if (!(error instanceof Deno.errors.NotConnected)) throw error;
      }
    }
  }

  async #join(accepted: Deno.TcpConn, port: number): Promise<void> {
    using sockets = new DisposableStack();
    const near = sockets.use(accepted);
    try {
      const far = sockets.use(await Deno.connect({ hostname: "127.0.0.1", port }));
      await Promise.race([this.#forward(near, far), this.#forward(far, near)]);
    } catch { /* one side disconnected; closing tells the other */ }
    await this.#thaw();
  }

  async #forward(from: Deno.TcpConn, into: Deno.TcpConn): Promise<void> {
    into.setNoDelay(true);
    const buffer = new Uint8Array(16_384);
    for (let length; (length = await from.read(buffer)) !== null;) {
      await this.#thaw();
      for (let at = 0; at < length;) at += await into.write(buffer.subarray(at, length));
    }
  }

  async #thaw(): Promise<void> {
    while (this.isFrozen) await pause(50);
  }
}
