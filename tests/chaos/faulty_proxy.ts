/**
 * A TCP proxy that slows, freezes or cuts its connections.
 *
 * @module
 */
import { pause } from "../interop/lib/wait.ts";
import { seeded } from "./random.mjs";

/**
 * `slowed`: about 50 kB/s, in chunks of random size. `frozen`: nothing is read or forwarded, not
 * even a close. `cut`: each connection ends within the first half of its next read, because other
 * frames may follow a push.
 */
export type NetworkFault = "slowed" | "frozen" | "cut";

/** A slowed connection forwards at most `bytes` bytes every `every` milliseconds. */
const TRICKLE = { bytes: 2000, every: 20 };

/** Listens on loopback. Disposing it closes every connection. */
export class FaultyProxy implements AsyncDisposable {
  fault: NetworkFault | undefined;
  /** The number of connections accepted so far. */
  accepted = 0;
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #open = new Set<DisposableStack>();
  readonly #random: ReturnType<typeof seeded>;
  readonly #accepting: Promise<void>;

  constructor(to: number, seed: number) {
    this.#random = seeded(seed);
    this.#accepting = this.#accept(to);
  }

  get port(): number {
    return this.#listener.addr.port;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.fault = undefined;
    this.#listener.close();
    await this.#accepting;
    for (const sockets of this.#open) sockets.dispose();
  }

  async #accept(to: number): Promise<void> {
    for await (const near of this.#listener) {
      this.accepted++;
      void this.#join(near, to);
    }
  }

  async #join(near: Deno.TcpConn, port: number): Promise<void> {
    using sockets = new DisposableStack();
    this.#open.add(sockets);
    sockets.use(near);
    try {
      const far = sockets.use(await Deno.connect({ hostname: "127.0.0.1", port }));
      await Promise.race([this.#carry(near, far), this.#carry(far, near)]);
    } catch { /* one side disconnected; closing tells the other */ }
    await this.#thawed();
    this.#open.delete(sockets);
  }

  async #carry(from: Deno.TcpConn, into: Deno.TcpConn): Promise<void> {
    into.setNoDelay(true);
    const buffer = new Uint8Array(65_536);
    for (let length; (length = await from.read(buffer)) !== null;) {
      for (let at = 0; at < length;) {
        await this.#thawed();
        const { fault } = this;
        const most = fault === undefined
          ? length
          : this.#random.below(fault === "cut" ? Math.ceil(length / 2) : TRICKLE.bytes);
        at += await into.write(buffer.subarray(at, Math.min(length, at + most)));
        if (fault === "cut") return;
        if (fault === "slowed") await pause(TRICKLE.every);
      }
    }
  }

  async #thawed(): Promise<void> {
    while (this.fault === "frozen") await pause(50);
  }
}
