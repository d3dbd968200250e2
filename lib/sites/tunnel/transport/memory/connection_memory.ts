/** Estimates what one connection holds, here and in the kernel, and decides when it may get more. */

import type { TunnelTarget } from "../../../../base/model/tunnel.ts";
import { ReceiveWindow } from "../http2/receive_window.ts";
import type { Stream } from "../http2/stream.ts";
import type { Link } from "../link.ts";
import { Reader } from "./reader_check.ts";
import type { SiteMemory } from "./site_memory.ts";
import type { Evictable } from "./stalls.ts";
import { SOCKET_BUFFER } from "./tally.ts";

/** Ticks with a working link and a closed window, after which the far reader counts as stalled. */
const FAR_STALL_TICKS = 5;
/** Ticks with a working link and no data, after which a connection counts as quiet. */
const QUIET_TICKS = 2;
/** A shorter read is taken for a request or an acknowledgement, whose sender also reads. */
const MAX_MESSAGE = 4096;
/** Linux starts a receive buffer at this size, and grows it by about this part of what is read. */
const RECEIVE_BUFFER = 131_072;
const RECEIVE_GROWTH = 1 / 8;

interface Connection extends Evictable {
  readonly target: TunnelTarget;
}

export class ConnectionMemory {
  readonly #connection: Connection;
  readonly #link: Link;
  readonly #stream: Stream;
  readonly #site: SiteMemory;
  readonly #window: ReceiveWindow;
  readonly #reader: Reader;
  #ungranted = 0;
  #read = 0;
  #written = 0;
  /** Bytes written since the socket's peer last sent any. */
  #unconfirmed = 0;
  #quietTicks = 0;
  #hasMoved = false;
  #stalledOutput = 0;
  #farStallTicks = 0;
  /** The link's answers and the stream's bytes sent, at the last tick. */
  #seenAnswers = 0;
  #seenSent = 0;

  constructor(connection: Connection, link: Link, stream: Stream, site: SiteMemory) {
    this.#connection = connection;
    this.#link = link;
    this.#stream = stream;
    this.#site = site;
    this.#window = new ReceiveWindow(site.windows);
    this.#reader = new Reader(connection.target, () => this.#grant());
  }

  /** Whether the reader at the other end of the tunnel has stopped taking data. */
  get isFarReaderStalled(): boolean {
    return this.#farStallTicks >= FAR_STALL_TICKS;
  }

  /** Records a read from the socket. */
  read(bytes: number): void {
    this.#read += bytes;
    this.#unconfirmed = 0;
    this.#endQuiet();
    if (bytes < MAX_MESSAGE) this.#site.readers.clear(this.#reader);
  }

  /** Records a completed write to the socket. */
  wrote(bytes: number): void {
    const { readers } = this.#site;
    const { clock } = this.#link;
    this.unstall();
    this.#written += bytes;
    this.#unconfirmed += bytes;
    this.#endQuiet();
    readers.wrote(this.#reader, bytes);
    this.#ungranted += this.#window.read(bytes, clock);
    if (this.#ungranted > 0 && readers.admit(this.#reader, clock)) this.#grant();
  }

  /** The socket has not taken a write, which holds `bytes` of the process. */
  blocked(bytes: number): void {
    this.#stalledOutput = Math.min(this.#written, SOCKET_BUFFER) + bytes;
    this.#countStall();
    this.#site.readers.blocked(this.#reader, this.#link.clock.now());
  }

  /** The whole answer is with the kernel. A client that has read it closes, or sends more. */
  answered(): void {
    if (this.#written > RECEIVE_BUFFER) this.blocked(0);
  }

  unstall(): void {
    if (this.#stalledOutput === 0) return;
    this.#stalledOutput = 0;
    this.#site.stalls.delete(this.#connection);
  }

  tick(): void {
    // Only ticks in which the link worked count, so that its stall is not blamed on a reader.
    const linkWorked = this.#link.pacer.answers !== this.#seenAnswers;
    this.#seenAnswers = this.#link.pacer.answers;
    this.#watchFarReader(linkWorked);
    this.#countStall();
    this.#watchQuiet(linkWorked);
    this.#site.tick(this.#link.clock.now());
  }

  release(): void {
    this.#unconfirmed = 0;
    this.#endQuiet();
    this.#site.stalls.delete(this.#connection);
    this.#site.readers.clear(this.#reader);
    this.#window.release();
  }

  #watchQuiet(linkWorked: boolean): void {
    // The first bytes go to the peer's receive buffer, even if it does not read.
    const bytes = Math.min(this.#unconfirmed - RECEIVE_BUFFER, SOCKET_BUFFER);
    const isHeldBack = this.#ungranted > 0 || this.#stalledOutput > 0;
    if (bytes <= 0 || isHeldBack) return this.#endQuiet();
    if (linkWorked && !this.#hasMoved) this.#quietTicks++;
    this.#hasMoved = false;
    if (this.#quietTicks < QUIET_TICKS) this.#link.pacer.requestProbe();
    else this.#site.quiet.set(this.#connection, bytes);
  }

  #endQuiet(): void {
    if (this.#quietTicks >= QUIET_TICKS) this.#site.quiet.delete(this.#connection);
    this.#quietTicks = 0;
    this.#hasMoved = true;
  }

  #watchFarReader(linkWorked: boolean): void {
    const { pacer, session } = this.#link;
    const queued = this.#stream.queue.length;
    const sent = this.#read - queued;
    const isHeldBack = queued > 0 && session.windowOf(this.#stream) === 0;
    if (isHeldBack) pacer.requestProbe();
    if (!isHeldBack || sent !== this.#seenSent) this.#farStallTicks = 0;
    else if (linkWorked) this.#farStallTicks++;
    this.#seenSent = sent;
  }

  #countStall(): void {
    const bytes = this.#stalledOutput + this.#stalledInput();
    if (bytes > 0) this.#site.stalls.set(this.#connection, bytes, this.#link.clock.now());
    else this.#site.stalls.delete(this.#connection);
  }

  #stalledInput(): number {
    if (!this.isFarReaderStalled) return 0;
    const grown = RECEIVE_BUFFER + Math.ceil(this.#read * RECEIVE_GROWTH);
    return Math.min(grown, SOCKET_BUFFER) + this.#stream.queue.length;
  }

  #grant(): void {
    if (this.#ungranted === 0) return;
    this.#link.session.grant(this.#stream, this.#ungranted);
    this.#ungranted = 0;
    this.#link.flush();
  }
}
