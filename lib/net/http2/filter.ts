/**
 * The gate: a Duplex between a socket and an HTTP/2 session. No byte reaches the runtime's HTTP/2 but
 * through it, since some well-formed frames crash or hang that (ADR 1); and it is where abuse ends.
 *
 * @module
 */
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers";
import type { Socket } from "node:net";
import { TokenBucket } from "../../base/token_bucket.ts";
import { DataWriter } from "./data_writer.ts";
import { ENHANCE_YOUR_CALM, goaway, PATIENCE } from "./goaway.ts";
import { type FrameLimits, type Side, type Violation, violation } from "./frame_rules.ts";
import { type DrainNotice, FrameScanner } from "./frame_scanner.ts";
import { PING_FRAME } from "./frames.ts";
import { ConnectionTraffic } from "./traffic.ts";

/** Who the peer proved to be: the names of its verified certificate. Absent where it showed none. */
export interface PeerIdentity {
  /** URIs (SPIFFE). */
  readonly uris: readonly string[];
  readonly dnsNames: readonly string[];
}

/** What a gate tells. None of it may throw. */
export interface GateHooks {
  /** Server only: the preface is complete; the session is to be made now. */
  preface?(gate: Http2Filter): void;
  /** Client only: the server wants to end the connection; the gate closes it at once. */
  drain?(notice: DrainNotice): void;
  /** The peer broke the rules; the gate destroys the connection. */
  violation?(violation: Violation): void;
  /** The peer sends more than `inbound`; it is not read for a while. */
  slowed?(): void;
}

/** How a gate is made. */
export interface Http2FilterOptions {
  readonly side: Side;
  /** Milliseconds; only differences count. */
  readonly now: () => number;
  readonly limits?: FrameLimits;
  /** Bytes a second that may be charged, see {@link Http2Filter.charge}. Default: any number. */
  readonly inbound?: number | undefined;
  readonly identity?: PeerIdentity;
  /** `listen` address that was dialled, as configured. */
  readonly listener?: string;
  /** Whether DATA is sent by {@link Http2Filter.data}; then the runtime must send none. Servers only. */
  readonly sendsData?: boolean;
  readonly hooks?: GateHooks;
}

/** The transport of an HTTP/2 session. It lives as long as its socket: each destroys the other. */
export class Http2Filter extends Duplex {
  /** Who the peer proved to be, if it did. */
  readonly identity: PeerIdentity | undefined;
  /** `listen` address that was dialled, as configured; undefined where we dialled. */
  readonly listener: string | undefined;
  /** Writes messages past the runtime; there where `sendsData` is set. */
  readonly data: DataWriter | undefined;
  /** Byte counters of the streams on this connection. */
  readonly traffic: ConnectionTraffic;
  readonly #socket: Socket;
  readonly #scanner: FrameScanner;
  readonly #now: () => number;
  readonly #hooks: GateHooks;
  readonly #waiting: (() => void)[] = []; // for room
  #written: ((error?: Error | null) => void) | undefined; // of a write that waits for the socket
  readonly #side: Side;
  readonly #inbound: TokenBucket | undefined;
  #resting: ReturnType<typeof setTimeout> | undefined;
  #dismissed = false;
  #drained = false;
  #gathering = false;
  #pingDue = false;
  #activeAt: number;
  #blockedAt = 0;
  #greeting = "";

  constructor(socket: Socket, options: Http2FilterOptions) {
    super({ allowHalfOpen: false, writableHighWaterMark: ROOM });
    this.#socket = socket;
    this.#activeAt = options.now();
    this.traffic = new ConnectionTraffic(options.now);
    this.data = options.sendsData !== true ? undefined : new DataWriter(socket, {
      mayWrite: () => !this.#gathering && this.#scanner.sentWhole,
      takeMarker: () => this.traffic.takeMarker(),
      writing: (frames) => this.#scanner.outbound(frames),
    });
    this.#scanner = new FrameScanner(options.side, options.limits, this.data?.frames, this.traffic);
    this.#side = options.side;
    const { inbound: perSecond } = options;
    if (perSecond !== undefined) {
      this.#inbound = new TokenBucket({ perSecond, burst: BURST * perSecond });
    }
    this.#now = options.now;
    this.#hooks = options.hooks ?? {};
    this.identity = options.identity;
    this.listener = options.listener;
    this.on("drain", () => this.#giveRoom());
    this.on("close", () => {
      for (const callback of this.#waiting.splice(0)) callback();
    });
    this.on("error", () => {}); // whoever uses the gate hears of it by "close"; else it would be uncaught
    socket.on("data", (chunk: Uint8Array) => this.#receive(chunk));
    socket.on("end", () => this.#end());
    socket.on("drain", () => this.#socketDrained());
    socket.on("error", (error) => this.destroy(options.side === "client" ? error : undefined));
    socket.on("close", () => this.destroy());
  }

  /** Whether the client has not sent its whole preface yet. */
  get awaitsPreface(): boolean {
    return this.#scanner.awaitsPreface;
  }

  /** When the peer last sent or accepted bytes, on the clock of `now`. */
  get activeAt(): number {
    return this.#activeAt;
  }

  /** Milliseconds since {@link activeAt}. */
  get idle(): number {
    return this.#now() - this.#activeAt;
  }

  /** The peer's first bytes as Latin-1 text. They identify a protocol other than HTTP/2. */
  get greeting(): string {
    return this.#greeting;
  }

  /** Sends a PING at the next frame boundary. The runtime sees neither the PING nor its ACK. */
  ping(): void {
    this.#pingDue = !this.#scanner.sentWhole;
    if (this.#pingDue || !this.#socket.writable) return;
    this.traffic.pinged();
    this.#socket.write(PING_FRAME);
  }

  /** Whether bytes wait for a peer that takes none. */
  get blocked(): boolean {
    return this.#written !== undefined || this.data?.blocked === true;
  }

  /**
   * Calls back as soon as the peer has taken enough for more to be written, or the gate is closed; at
   * once where that is so. The runtime's HTTP/2 pays no heed to a transport that is full, so whoever
   * writes a lot has to ask here before each piece. Those who wait get their turns one after the other.
   */
  whenRoom(callback: () => void): void {
    if (this.#waiting.length === 0 && !this.writableNeedDrain) return callback();
    if (this.destroyed) return callback();
    this.#waiting.push(callback);
  }

  /** Counts work that the peer caused, in bytes; beyond `inbound` it is not read until that is made up for. */
  charge(bytes: number): void {
    const owed = this.#inbound?.borrow(bytes, this.#now()) ?? 0;
    if (owed === 0 || this.#resting !== undefined) return;
    this.#hooks.slowed?.();
    this.rest(Math.min(owed, LONGEST_REST));
  }

  /** Reads nothing for so many milliseconds, unless it rests already. Writing goes on. */
  rest(ms: number): void {
    if (this.#resting !== undefined || this.destroyed) return;
    this.#socket.pause();
    this.#resting = setTimeout(() => {
      this.#resting = undefined;
      this._read();
    }, ms);
  }

  /**
   * Ends the connection of a client that reached a limit, with a GOAWAY that says which. The socket
   * stays for a moment, unread: closed with bytes unread it would be reset, and the GOAWAY lost.
   */
  dismiss(message: string): void {
    const socket = this.#socket;
    if (!this.destroyed && !this.blocked && socket.writable && this.#scanner.sentWhole) {
      this.#dismissed = true;
      socket.pause();
      socket.end(goaway(ENHANCE_YOUR_CALM, ANY_STREAM, message));
      const timer = setTimeout(() => socket.destroy(), PATIENCE);
      socket.once("close", () => clearTimeout(timer));
    }
    this.destroy();
  }

  get remoteAddress(): string | undefined {
    return this.#socket.remoteAddress;
  }

  get remotePort(): number | undefined {
    return this.#socket.remotePort;
  }

  get localAddress(): string | undefined {
    return this.#socket.localAddress;
  }

  get localPort(): number | undefined {
    return this.#socket.localPort;
  }

  /** As `net.Socket`: HTTP/2 sessions call these on their transport. */
  setNoDelay(on = true): this {
    this.#socket.setNoDelay(on);
    return this;
  }

  setKeepAlive(on = false, delay = 0): this {
    this.#socket.setKeepAlive(on, delay);
    return this;
  }

  ref(): this {
    this.#socket.ref();
    return this;
  }

  unref(): this {
    this.#socket.unref();
    return this;
  }

  override _read(): void {
    if (!this.#drained && !this.#dismissed && this.#resting === undefined) this.#socket.resume();
  }

  override _write(
    chunk: Uint8Array,
    _encoding: string,
    callback: (error?: Error | null) => void,
  ): void {
    this.#scanner.outbound(chunk);
    this.#gather();
    const room = this.#socket.destroyed || this.#socket.write(chunk);
    if (this.#pingDue) this.ping();
    if (room) return callback();
    this.#written = callback;
    this.#blockedAt = this.#now();
  }

  override _final(callback: (error?: Error | null) => void): void {
    this.#socket.end(() => callback());
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    this.#settleWrite();
    clearTimeout(this.#resting);
    if (!this.#dismissed) this.#socket.destroy();
    callback(error);
  }

  /** HTTP/2 writes frame by frame; what it writes in one go becomes one write of the socket. */
  #gather(): void {
    if (this.#gathering) return;
    this.#gathering = true;
    this.#socket.cork();
    queueMicrotask(() => {
      this.#gathering = false;
      this.#socket.uncork();
      this.data?.flush();
    });
  }

  #receive(chunk: Uint8Array): void {
    if (this.destroyed) return;
    this.#activeAt = this.#now();
    const missing = GREETING - this.#greeting.length;
    if (missing > 0) this.#greeting += String.fromCharCode(...chunk.subarray(0, missing));
    if (this.writableLength > MOST_UNREAD) {
      return this.#expel(violation("unread", `${this.writableLength} bytes of answers unread`));
    }
    const { awaitsPreface: before, frames } = this.#scanner;
    const { pass, drain, violation: wrong } = this.#scanner.inbound(chunk, this.#activeAt);
    if (wrong !== undefined) return this.#expel(wrong);
    if (before && !this.#scanner.awaitsPreface) this.#hooks.preface?.(this);
    this.charge((this.#scanner.frames - frames) * FRAME_COST);
    let room = true;
    for (const piece of pass) room = this.push(piece);
    this.data?.flush();
    if (drain !== undefined) this.#drain(drain);
    else if (!room) this.#socket.pause();
  }

  #expel(violation: Violation): void {
    this.#hooks.violation?.(violation);
    const { limit, detail } = violation;
    if (limit === undefined || this.#side === "client") return void this.destroy();
    // At exactly these words gRPC clients ping less often (gRFC A8).
    this.dismiss(limit === "pings" ? "too_many_pings" : `${detail} (limits.${limit})`);
  }

  #drain(notice: DrainNotice): void {
    this.#drained = true;
    this.#socket.pause();
    this.#hooks.drain?.(notice);
    setTimeout(() => this.destroy(), DRAIN_GRACE);
  }

  #end(): void {
    if (!this.destroyed) this.push(null);
  }

  /** What one writes reaches the gate a little later, so the next is asked to write only then. */
  #giveRoom(): void {
    if (this.writableNeedDrain) return; // "drain" comes again
    this.#waiting.shift()?.();
    if (this.#waiting.length > 0) setImmediate(() => this.#giveRoom());
  }

  #socketDrained(): void {
    if (this.#written !== undefined && this.#now() - this.#blockedAt >= MIN_BLOCKED) {
      this.#activeAt = this.#now();
      this.traffic.drained();
    }
    this.#settleWrite();
  }

  #settleWrite(): void {
    const callback = this.#written;
    this.#written = undefined;
    callback?.();
  }
}

/** A write that completes sooner may only have reached the local send buffer. Milliseconds. */
const MIN_BLOCKED = 100;

/** Length of {@link Http2Filter.greeting}. Bytes. */
const GREETING = 8;

/** How much may wait for the socket before {@link Http2Filter.whenRoom} makes writers wait. Bytes. */
const ROOM = 262_144;

/** A peer that asks for more while so much waits for it does not mean to read. Bytes. */
const MOST_UNREAD = 16_777_216;

/** How long what came before a GOAWAY may take to reach its streams. Milliseconds. */
const DRAIN_GRACE = 5;

/** What each frame is charged, so that floods of tiny ones (WINDOW_UPDATE, DATA) count too. Bytes. */
const FRAME_COST = 128;

/** Seconds' worth of `inbound` that may come at once. */
const BURST = 8;

/** Well below the time in which a keepalive must be answered. Milliseconds. */
const LONGEST_REST = 5000;

/** As the last stream of a GOAWAY: any may have been worked on. */
const ANY_STREAM = 0x7fff_ffff;
