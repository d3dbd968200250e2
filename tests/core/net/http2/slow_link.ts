/**
 * A loopback TCP relay with limited bandwidth and latency. Its queue is unbounded, so a sender gets
 * no back-pressure: the worst case for liveness timers.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

/** The properties of a link, in each direction. A change applies to later bytes. */
export interface LinkShape {
  /** Bytes per second. Default: unlimited. */
  readonly rate?: number;
  /** Milliseconds. Default: 0. */
  readonly roundTrip?: number;
}

/** Bytes forwarded at a time. */
const SEGMENT = 4096;

/** Relays connections to a loopback port. */
export class SlowLink implements Disposable {
  /** While true, all bytes are dropped and neither side learns of a close. */
  dead = false;
  connections = 0;
  /** Bytes forwarded in both directions. */
  bytes = 0;
  readonly #sockets = new Set<net.Socket>();
  readonly #server: net.Server;

  private constructor(to: number, shape: LinkShape) {
    this.#server = net.createServer((near) => {
      this.connections++;
      const far = net.connect(to, "127.0.0.1");
      this.#forward(near, far, shape);
      this.#forward(far, near, shape);
    });
  }

  static async start(to: number, shape: LinkShape = {}): Promise<SlowLink> {
    const link = new SlowLink(to, shape);
    await once(link.#server.listen(0, "127.0.0.1"), "listening");
    return link;
  }

  get port(): number {
    return (this.#server.address() as net.AddressInfo).port;
  }

  /** Closes all current connections. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#sockets.clear();
  }

  [Symbol.dispose](): void {
    this.cut();
    this.#server.close();
  }

  #forward(from: net.Socket, to: net.Socket, shape: LinkShape): void {
    let queue = Promise.resolve();
    let busyUntil = 0;
    const enqueue = (bytes: number, deliver: () => void) => {
      const { rate = Infinity, roundTrip = 0 } = shape;
      busyUntil = Math.max(busyUntil, performance.now()) + 1000 * bytes / rate;
      const due = busyUntil + roundTrip / 2;
      queue = queue.then(async () => {
        const wait = due - performance.now();
        if (wait > 0 && !to.destroyed) await sleep(wait);
        if (this.dead || !to.writable) return;
        this.bytes += bytes;
        deliver();
      });
    };
    this.#sockets.add(from.setNoDelay());
    from.on("error", () => {}).on("close", () => enqueue(0, () => to.end()));
    from.on("data", (chunk: Uint8Array) => {
      for (let at = 0; at < chunk.length; at += SEGMENT) {
        const segment = chunk.subarray(at, at + SEGMENT);
        enqueue(segment.length, () => to.write(segment));
      }
    });
  }
}
