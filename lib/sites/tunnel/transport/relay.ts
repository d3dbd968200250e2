/** Copies between one TCP connection and its stream, with backpressure in both directions. */

import type { Socket } from "node:net";
import type { BackendCounts, ClosedConnection, TunnelTarget } from "../../../base/model/tunnel.ts";
import { isConnected, READ_SIZE, readDirectly, writeDirectly } from "./socket_io.ts";
import { BASE_WINDOW } from "./http2/receive_window.ts";
import type { Stream, StreamHandler } from "./http2/stream.ts";
import { type Link, TICK } from "./link.ts";
import { ByteQueue } from "./http2/byte_queue.ts";
import { ConnectionMemory } from "./memory/connection_memory.ts";
import type { SiteMemory } from "./memory/site_memory.ts";

/** Counts the relays of one tunnel. */
export interface RelayOwner {
  readonly end: "hub" | "site";
  readonly memory: SiteMemory;
  /** Payload bytes into and out of the tunnel. */
  sent: number;
  received: number;
  failed(relay: Relay, message: string): void;
  setUnanswered(relay: Relay, isUnanswered: boolean): void;
  /** Both the socket and the stream have closed. May be called again. */
  finished(relay: Relay): void;
}

type Ending = Pick<ClosedConnection, "outcome" | "reason">;

/** The site's statuses for a target that it does not publish, and for a limit. */
const REFUSALS: readonly (number | undefined)[] = [403, 503];
const TUNNEL_CLOSED: Ending = { outcome: "reset", reason: "the tunnel closed" };
/** For each end, the reset of its own socket, and that of the stream by the other end. */
const RESETS: Readonly<Record<RelayOwner["end"], { near: Ending; far: Ending }>> = {
  hub: {
    near: { outcome: "reset", reason: "reset by the client" },
    far: { outcome: "reset", reason: "reset by the backend or the edge" },
  },
  site: {
    near: { outcome: "reset", reason: "reset by the backend" },
    far: { outcome: "reset", reason: "reset by the client or the receiver" },
  },
};

/** Reading pauses when more bytes than this wait for the tunnel. */
const MAX_QUEUED = READ_SIZE;
/** Ticks for the site's answer. It has its own timeout, but the answer may queue behind data. */
const ANSWER_TICKS = 60;
/** Quiet ticks after which a connection that waits for its backend counts as unanswered. */
const UNANSWERED_TICKS = 2;
/** The most that is still read from a connection that was reset, in bytes. */
const MAX_AFTER_RESET = 4 * READ_SIZE;
/** Milliseconds between an answer and its reset, which discards what the kernel has not sent. */
const RESET_DELAY = 50;

/** The buffer from which all relays write, until a blocked write takes it. */
let spare: Uint8Array | undefined;

export class Relay implements StreamHandler {
  readonly target: TunnelTarget;
  /** The counters of its backend. Only an edge has them. */
  readonly counts: BackendCounts | undefined;
  readonly #link: Link;
  readonly #stream: Stream;
  readonly #owner: RelayOwner;
  readonly #memory: ConnectionMemory;
  #socket: Socket | undefined;
  /** Data for the socket. The window bounds it. */
  readonly #waiting = new ByteQueue();
  #isWriting = false;
  #isPaused = false;
  #ticks = 0;
  #quietTicks = 0;
  #awaitsBackend = true;
  #hasAnswer = false;
  /** Whether the socket's peer has reset it. */
  #isBroken = false;
  #readAfterReset = 0;
  readonly #startedAt: number;
  #bytesToSite = 0;
  #bytesFromSite = 0;
  /** The first fault. Later ones are its effects. */
  #fault: Ending | undefined;
  /** Cancels the attempt to connect, if the stream closes before it has a socket. */
  cancel: (() => void) | undefined;

  /** Data from the stream waits until {@link attach}. */
  constructor(
    link: Link,
    stream: Stream,
    owner: RelayOwner,
    target: TunnelTarget,
    counts: BackendCounts | undefined,
  ) {
    this.target = target;
    this.counts = counts;
    this.#startedAt = link.clock.now();
    this.#link = link;
    this.#stream = stream;
    this.#owner = owner;
    this.#memory = new ConnectionMemory(this, link, stream, owner.memory);
    stream.handler = this;
    link.watched.add(this);
  }

  get quietTicks(): number {
    return this.#quietTicks;
  }

  /** Whether the edge has connected to the backend. */
  get isAccepted(): boolean {
    return this.#stream.isAccepted;
  }

  /** Describes the connection once it has finished. */
  describe(): ClosedConnection {
    return {
      backend: this.target,
      client: this.#stream.client,
      bytesToSite: this.#bytesToSite,
      bytesFromSite: this.#bytesFromSite,
      duration: this.#link.clock.now() - this.#startedAt,
      outcome: "closed",
      ...this.#fault,
    };
  }

  /** The stream must be open, and the socket must allow half-open connections. */
  attach(socket: Socket): void {
    const { session } = this.#link;
    const stream = this.#stream;
    this.#socket = socket;
    this.cancel = undefined;
    readDirectly(socket, (chunk) => this.#forward(socket, chunk));
    if (socket.readableEnded) session.end(stream);
    socket.on("end", () => {
      // A failed write consumes the error, so that a read reports an ordinary end.
      if (this.#isBroken) return void socket.destroy();
      session.end(stream);
      this.#link.flush();
    });
    socket.on("close", () => {
      this.#socket = undefined;
      this.#memory.unstall();
      const isCut = !socket.readableEnded || !socket.writableFinished;
      if (isCut) this.#fault ??= RESETS[this.#owner.end].near;
      if (stream.state === "closed") return this.#finish();
      if (isCut) session.reset(stream);
      this.#link.flush();
    });
    this.deliver();
    this.#link.flush();
  }

  data(bytes: Uint8Array): void {
    this.#owner.received += bytes.length;
    this.#moved(this.#owner.end === "hub", bytes.length);
    this.#waiting.push(bytes);
    this.#link.afterInput(this);
  }

  end(): void {
    this.deliver();
  }

  drained(): void {
    if (this.#isPaused) this.#socket?.resume();
    this.#isPaused = false;
  }

  closed(isClean: boolean, failure?: string): void {
    this.cancel?.();
    if (!isClean) this.#fault ??= this.#faultOfStream(failure);
    if (failure !== undefined) this.#owner.failed(this, failure);
    const socket = this.#socket;
    if (socket === undefined) return this.#finish();
    if (isClean) return;
    const followsAnswer = this.#owner.end === "hub" && !this.#link.isClosed && this.#hasAnswer;
    if (!followsAnswer) return this.#reset();
    const timer = setTimeout(() => this.#reset(), RESET_DELAY);
    socket.once("close", () => clearTimeout(timer));
  }

  /** Ends a connection whose tunnel has closed. It finishes at once, because the process may exit. */
  abandon(): void {
    this.#fault ??= TUNNEL_CLOSED;
    this.#reset();
    this.#finish();
  }

  /** Resets both sides, and frees the slot before the return. */
  evict(reason: string): void {
    this.#fault ??= { outcome: "reset", reason };
    this.#owner.failed(this, `a connection to ${this.target} was reset, because ${reason}`);
    this.#socket?.resetAndDestroy();
    this.#link.session.abort(this.#stream);
    this.#link.flush();
    this.#finish();
  }

  tick(): void {
    this.#quietTicks++;
    this.#owner.setUnanswered(this, this.#isUnanswered());
    if (!this.#stream.isAccepted && ++this.#ticks >= ANSWER_TICKS) {
      const failure = `the site did not answer within ${ANSWER_TICKS * TICK / 1000} s`;
      return this.#link.session.abort(this.#stream, failure);
    }
    this.#memory.tick();
    this.#noticeReset();
  }

  /** Writes the waiting data, and then the end, as far as the socket takes them. */
  deliver(): void {
    const socket = this.#socket;
    while (socket?.writable && !this.#isWriting && !this.#isBroken) {
      if (this.#waiting.length > 0) this.#write(socket);
      else if (this.#stream.hasPeerEnded) this.#writeEnd(socket);
      else break;
    }
  }

  #forward(socket: Socket, chunk: Uint8Array): void {
    const { session } = this.#link;
    const stream = this.#stream;
    this.#owner.sent += chunk.length;
    this.#memory.read(chunk.length);
    if (socket.writableEnded) this.#memory.unstall();
    this.#moved(this.#owner.end === "site", chunk.length);
    session.write(stream, chunk);
    this.#link.flush();
    if (this.#isBroken) this.#readAfterReset += chunk.length;
    if (this.#readAfterReset > MAX_AFTER_RESET) socket.destroy();
    if (stream.queue.length <= Math.min(MAX_QUEUED, session.windowOf(stream))) return;
    this.#isPaused = true;
    socket.pause();
  }

  /** Resets the socket, so that its peer cannot take a cut transfer for a complete one. */
  #reset(): void {
    this.deliver();
    this.#socket?.resetAndDestroy();
  }

  #faultOfStream(failure: string | undefined): Ending {
    if (failure === undefined) {
      return this.#link.isClosed ? TUNNEL_CLOSED : RESETS[this.#owner.end].far;
    }
    const outcome = REFUSALS.includes(this.#stream.refusal) ? "refused" : "failed";
    return { outcome, reason: failure };
  }

  #noticeReset(): void {
    // A socket that is not being read reports no reset. After our own end, it may have closed in
    // good order with data still unread.
    const socket = this.#socket;
    if (socket?.writable && (this.#isPaused || socket.readableEnded) && !isConnected(socket)) {
      this.#break(socket);
    }
    const isReset = this.#isBroken || this.#stream.state === "resetting";
    if (isReset && this.#memory.isFarReaderStalled) this.#link.session.abort(this.#stream);
  }

  /** Stops writing, but reads on: the kernel still has what the peer sent before its reset. */
  #break(socket: Socket): void {
    this.#isBroken = true;
    this.#fault ??= RESETS[this.#owner.end].near;
    if (socket.readableEnded) socket.destroy();
  }

  #moved(isFromBackend: boolean, bytes: number): void {
    const { counts } = this;
    if (isFromBackend) {
      this.#bytesFromSite += bytes;
      if (counts !== undefined) counts.bytesFromSite += bytes;
    } else {
      this.#bytesToSite += bytes;
      if (counts !== undefined) counts.bytesToSite += bytes;
    }
    this.#quietTicks = 0;
    this.#awaitsBackend = !isFromBackend;
    this.#hasAnswer ||= isFromBackend;
  }

  /** A client that gave up looks like one that half-closed, so neither is ended for this alone. */
  #isUnanswered(): boolean {
    const isHalfClosed = this.#stream.hasPeerEnded || this.#stream.state !== "open";
    return this.#quietTicks >= UNANSWERED_TICKS && (this.#awaitsBackend || isHalfClosed);
  }

  #write(socket: Socket): void {
    const buffer = spare ?? new Uint8Array(READ_SIZE);
    spare = undefined;
    const length = Math.min(this.#waiting.length, buffer.length);
    this.#waiting.moveTo(buffer, 0, length);
    let wasBlocked = false;
    this.#isWriting = true;
    writeDirectly(socket, buffer.subarray(0, length), (error) => {
      if (error) return this.#break(socket);
      if (socket.destroyed) return;
      spare = buffer;
      this.#isWriting = false;
      this.#memory.wrote(length);
      if (wasBlocked) this.deliver();
    });
    wasBlocked = true;
    if (this.#isWriting && !this.#isBroken) this.#memory.blocked(READ_SIZE + BASE_WINDOW);
  }

  #writeEnd(socket: Socket): void {
    socket.end();
    if (this.#owner.end === "hub") this.#memory.answered();
  }

  #finish(): void {
    this.#link.watched.delete(this);
    this.#memory.release();
    this.#owner.finished(this);
  }
}
