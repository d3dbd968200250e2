/**
 * Detects a port that has stopped accepting connections. When the process runs out of file
 * descriptors, the runtime stops accepting permanently and reports no error. Connections still
 * appear to succeed, because the kernel queues them. The watch therefore dials the port
 * periodically and after a shortage, and checks that the connection is accepted.
 */
import net from "node:net";
import { shortages } from "./shortage_watch.ts";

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

/** The most time until the next check of a port that missed a probe, in milliseconds. */
const RETRY_INTERVAL = 1000;

/** Time allowed for a probe after a shortage, when a dead port is likely, in milliseconds. */
const SHORT_DEADLINE = 100;

/**
 * Turns of the event loop that a probe gets after its deadline. In a process that was short of CPU
 * time, timers run before the I/O that is waiting.
 */
const GRACE_TURNS = 8;

/** Held connections are outside every limit, and a probe waits while the kernel's queue is full. */
const MAX_HELD = 16;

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
  /** The last of the checks, which run one after another. */
  #checking: Promise<void> = Promise.resolve();
  #closed = false;

  constructor(options: PortWatchOptions) {
    this.#options = options;
    shortages.add(this);
    this.#schedule();
  }

  /** Whether the port accepted connections at the last check. */
  get alive(): boolean {
    return !this.#isDead;
  }

  /** Handles an accepted connection, and admits it unless it is the probe. */
  take(socket: net.Socket): void {
    this.#accepted++;
    shortages.sample(); // this batch of connections may have taken the last descriptor
    const probe = this.#probe;
    if (probe === undefined) return this.#options.admit(socket);
    if (probe.socket.localPort !== undefined && !probe.socket.connecting) {
      this.#dispatch(probe, socket);
    } else probe.held.push(socket.on("error", () => {})); // held briefly: loopback connects fast
    if (probe.held.length > MAX_HELD) this.#options.admit(probe.held.shift()!);
  }

  /** Checks the port without the usual delays, and reopens it if it is dead. */
  async checkNow(): Promise<void> {
    for (let probes = 0; probes < MAX_MISSED; probes++) {
      await this.#enqueueCheck(SHORT_DEADLINE);
      if (this.#missed === 0) return;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    shortages.delete(this);
    clearTimeout(this.#timer);
    this.#probe?.socket.destroy();
    await this.#checking;
  }

  #schedule(): void {
    const { every } = this.#options;
    const delay = this.#missed > 0 ? Math.min(every, RETRY_INTERVAL) : every;
    clearTimeout(this.#timer);
    if (this.#closed || delay === Infinity) return;
    this.#timer = setTimeout(() => this.#enqueueCheck(), delay);
  }

  #enqueueCheck(deadline?: number): Promise<void> {
    this.#checking = this.#checking.then(async () => {
      await this.#check(deadline);
      this.#schedule();
    });
    return this.#checking;
  }

  async #check(deadline: number | undefined): Promise<void> {
    if (this.#closed) return;
    const before = this.#accepted;
    const result = await this.#dial(deadline);
    if (this.#closed || result === "unknown") return;
    if (result === "seen" || this.#accepted > before) { // others were accepted, so it is only busy
      this.#missed = 0;
      if (!this.#isDead) return;
      this.#isDead = false;
      return this.#options.revived?.();
    }
    if (++this.#missed < MAX_MISSED) return;
    if (!this.#isDead) {
      shortages.suspect(); // other ports may have died with this one
      this.#options.dead?.();
    }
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
  async #dial(deadline = this.#options.deadline ?? 2000): Promise<"seen" | "missed" | "unknown"> {
    const { host, port } = this.#options.address;
    const result = Promise.withResolvers<"seen" | "missed" | "unknown">();
    const socket = net.connect({ host: dialable(host), port, allowHalfOpen: false });
    const probe: Probe = { socket, held: [], seen: () => result.resolve("seen") };
    this.#probe = probe;
    socket.on("error", ({ code }: NodeJS.ErrnoException) => {
      shortages.sample();
      result.resolve(code === "ECONNREFUSED" || code === "ECONNRESET" ? "missed" : "unknown");
    });
    socket.on("close", () => result.resolve("missed"));
    socket.on("connect", () => this.#dispatchHeld(probe));
    const expire = (turnsLeft: number): void => {
      if (turnsLeft === 0) result.resolve("missed");
      else timer = setTimeout(() => expire(turnsLeft - 1), 1);
    };
    let timer = setTimeout(() => expire(GRACE_TURNS), deadline);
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
    const { localAddress, localPort } = probe.socket;
    if (
      localPort !== undefined && socket.remotePort === localPort &&
      socket.remoteAddress === localAddress
    ) {
      socket.on("error", () => {}).destroy();
      probe.seen();
    } else this.#options.admit(socket);
  }
}

/** Maps a wildcard address to the loopback address, so that it can be dialled. */
function dialable(host: string): string {
  if (host === "0.0.0.0") return "127.0.0.1";
  return host === "::" ? "::1" : host;
}
