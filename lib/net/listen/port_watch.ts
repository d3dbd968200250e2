/**
 * Detects a port that has stopped accepting connections. When the process runs out of file
 * descriptors, the runtime stops accepting permanently and reports no error. Connections still
 * appear to succeed, because the kernel queues them. The watch therefore dials the port
 * periodically and checks that the connection is accepted.
 */
import net from "node:net";

/** Times are in milliseconds. */
export interface PortWatchOptions {
  /** The bound address. */
  readonly address: { readonly host: string; readonly port: number };
  /** Receives every connection that is not a probe. */
  readonly admit: (socket: net.Socket) => void;
  /** Closes and reopens the port. If it rejects, it is retried at the next check. */
  readonly reopen: () => Promise<void>;
  /** Called when the port is found dead, before the first attempt to reopen it. Must not throw. */
  readonly dead?: () => void;
  /** Called when the port accepts connections again. Must not throw. */
  readonly revived?: () => void;
  /** Delay between checks. */
  readonly every: number;
  /** Time allowed for a probe to be accepted. Default: 2 s. */
  readonly deadline?: number;
}

/** Consecutive missed probes after which the port is reopened. */
const MAX_MISSED = 2;

/** A test connection to the watched port. */
interface Probe {
  readonly socket: net.Socket;
  /** Connections accepted before the probe's local port was known. */
  readonly held: net.Socket[];
  readonly seen: () => void;
}

/** Watches a port until disposed. */
export class PortWatch implements AsyncDisposable {
  readonly #options: PortWatchOptions;
  #probe: Probe | undefined;
  #missed = 0;
  /** Number of accepted connections, including probes. */
  #accepted = 0;
  #isDead = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #checking: Promise<void> | undefined;
  #closed = false;

  constructor(options: PortWatchOptions) {
    this.#options = options;
    this.#schedule();
  }

  /** Whether the port accepted connections at the last check. */
  get alive(): boolean {
    return !this.#isDead;
  }

  /** Handles an accepted connection, and admits it unless it is the probe. */
  take(socket: net.Socket): void {
    this.#accepted++;
    const probe = this.#probe;
    if (probe === undefined) return this.#options.admit(socket);
    if (probe.socket.localPort !== undefined && !probe.socket.connecting) {
      this.#dispatch(probe, socket);
    } else probe.held.push(socket.on("error", () => {})); // held briefly: loopback connects fast
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    this.#probe?.socket.destroy();
    await this.#checking;
  }

  #schedule(): void {
    if (this.#closed || this.#options.every === Infinity) return;
    this.#timer = setTimeout(async () => {
      await (this.#checking = this.#check());
      this.#schedule();
    }, this.#options.every);
  }

  async #check(): Promise<void> {
    const before = this.#accepted;
    const result = await this.#dial();
    if (this.#closed || result === "unknown") return;
    if (result === "seen" || this.#accepted > before) { // others were accepted, so it is only busy
      this.#missed = 0;
      if (!this.#isDead) return;
      this.#isDead = false;
      return this.#options.revived?.();
    }
    if (++this.#missed < MAX_MISSED) return;
    if (!this.#isDead) this.#options.dead?.();
    this.#isDead = true;
    await this.#reopen();
  }

  async #reopen(): Promise<void> {
    try {
      await this.#options.reopen();
      if (!this.#closed && await this.#dial() === "seen") {
        this.#isDead = false;
        this.#missed = 0;
        this.#options.revived?.();
      }
    } catch {
      // The next check finds the port closed and retries.
    }
  }

  /** Probes the port. Returns `unknown` if dialling itself failed, as when out of descriptors. */
  async #dial(): Promise<"seen" | "missed" | "unknown"> {
    const { address: { host, port }, deadline = 2000 } = this.#options;
    const result = Promise.withResolvers<"seen" | "missed" | "unknown">();
    const socket = net.connect({ host: dialable(host), port, allowHalfOpen: false });
    const probe: Probe = { socket, held: [], seen: () => result.resolve("seen") };
    this.#probe = probe;
    socket.on("error", ({ code }: NodeJS.ErrnoException) => {
      result.resolve(code === "ECONNREFUSED" || code === "ECONNRESET" ? "missed" : "unknown");
    });
    socket.on("close", () => result.resolve("missed"));
    socket.on("connect", () => this.#dispatchHeld(probe));
    const timer = setTimeout(() => result.resolve("missed"), deadline);
    const found = await result.promise;
    clearTimeout(timer);
    this.#probe = undefined;
    socket.destroy();
    this.#dispatchHeld(probe);
    return found;
  }

  #dispatchHeld(probe: Probe): void {
    for (const socket of probe.held.splice(0)) this.#dispatch(probe, socket);
  }

  #dispatch(probe: Probe, socket: net.Socket): void {
    if (socket.remotePort === probe.socket.localPort && isLocal(socket)) {
      socket.on("error", () => {}).destroy();
      probe.seen();
    } else this.#options.admit(socket);
  }
}

/** Whether a connection comes from this machine, in which case both ends have the same address. */
function isLocal({ remoteAddress, localAddress }: net.Socket): boolean {
  return remoteAddress === localAddress;
}

/** Maps a wildcard address to the loopback address, so that it can be dialled. */
function dialable(host: string): string {
  if (host === "0.0.0.0") return "127.0.0.1";
  return host === "::" ? "::1" : host;
}
