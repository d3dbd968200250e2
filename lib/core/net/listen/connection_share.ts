/** Charges the work of one connection to its client, and holds its input until the client's turn. */
import { Buffer } from "node:buffer";
import { DEFAULT_MAX_FRAME_SIZE } from "../http2/frames.ts";
import {
  type Client,
  type ClientScheduler,
  START_BYTES,
  type WaitingInput,
} from "./client_scheduler.ts";

/** Estimated processing times in milliseconds. Unlike measured ones, they ignore other load. */
const COST = {
  connection: 0.5,
  tlsHandshake: 2,
  stream: 0.5,
  message: 0.02,
  messageByte: 5e-6,
  frame: 0.002,
  byte: 1e-6,
} as const;

/** The frames that come with an ACK: its DATA, two WINDOW_UPDATEs and a PING. */
const ACK_FRAMES = 4;

/** One connection's handle on the scheduler. It must be closed with the connection. */
export class ConnectionShare implements WaitingInput {
  readonly #scheduler: ClientScheduler;
  /** The connection counts for its address until it closes, because that paid for its handshake. */
  readonly #address: Client;
  /** The client that pays from now on. */
  #client: Client;
  #isClosed = false;
  #start: (() => void) | undefined;
  #held: Uint8Array | undefined;
  #deliver: ((part: Uint8Array) => void) | undefined;
  #resume: (() => void) | undefined;
  #refundable = 0;

  /** The connection belongs to the client of its address until {@link identify}. */
  constructor(scheduler: ClientScheduler, address: string) {
    this.#scheduler = scheduler;
    this.#client = this.#address = scheduler.join(address);
    scheduler.connections++;
  }

  /** Whether input is waiting. The socket must stay paused meanwhile. */
  get holding(): boolean {
    return this.#held !== undefined;
  }

  /** Calls `start` when the client may start a handshake, which is usually at once. */
  whenAdmitted({ tls }: { readonly tls: boolean }, start: () => void): void {
    const admit = () => {
      this.#start = undefined;
      this.#charge(COST.connection + (tls ? COST.tlsHandshake : 0));
      start();
    };
    if (this.#scheduler.mayProceed(this.#client, 0)) {
      this.#scheduler.count(this.#client, START_BYTES, 0);
      return admit();
    }
    this.#client.starts.add(this.#start = admit);
    this.#scheduler.wake(this.#client);
  }

  /** Moves the connection to its authenticated client. Only the first identity counts. */
  identify(client: string | undefined): void {
    if (client === undefined || this.#client !== this.#address || this.#isClosed) return;
    this.#address.inputs.delete(this);
    this.#client = this.#scheduler.join(client);
    if (this.holding) this.#wait();
  }

  /** Sets the receiver of held input, and the function to call when none is left. */
  attach(deliver: (part: Uint8Array) => void, resume: () => void): void {
    this.#deliver = deliver;
    this.#resume = resume;
  }

  /**
   * Returns false if the caller may process a chunk now. Otherwise it keeps the chunk and delivers
   * it later, in parts.
   */
  hold(chunk: Uint8Array): boolean {
    const held = this.#held;
    if (this.#isClosed) return false;
    if (held === undefined && this.#scheduler.mayProceed(this.#client, chunk.length)) return false;
    this.#held = held === undefined ? chunk : Buffer.concat([held, chunk]);
    this.#wait();
    return true;
  }

  process(bytes: number): number {
    const held = this.#held!;
    const isLast = held.length <= bytes;
    this.#held = isLast ? undefined : held.subarray(bytes);
    if (!isLast) this.#client.inputs.add(this);
    this.#deliver!(isLast ? held : held.subarray(0, bytes));
    if (isLast) this.#resume!();
    return Math.min(held.length, bytes);
  }

  /** Charges for bytes that were read and their frames. `forwarded` is what the runtime gets. */
  chargeInput(frames: number, bytes: number, forwarded: readonly Uint8Array[] = []): void {
    let later = 0;
    for (const { length } of forwarded) later += length;
    this.#scheduler.count(this.#client, bytes, later);
    this.#charge(frames * COST.frame + bytes * COST.byte);
  }

  /** Charges for a new stream. */
  chargeStream(): void {
    this.#charge(COST.stream);
  }

  /** Charges for a message of this decompressed size. */
  chargeMessage(bytes: number): void {
    const cost = COST.message + bytes * COST.messageByte;
    this.#charge(cost);
    const frames = ACK_FRAMES + bytes / DEFAULT_MAX_FRAME_SIZE;
    this.#refundable = cost + frames * COST.frame + bytes * COST.byte;
  }

  /** Refunds the last message with its frames and bytes, because it answered a push. */
  refundMessage(): void {
    this.#charge(-this.#refundable);
    this.#refundable = 0;
  }

  /** Charges for a response, unless the peer's last message was refunded and so asked for none. */
  chargeResponse(bytes: number): void {
    if (this.#refundable > 0) this.#charge(bytes * COST.byte);
  }

  /** Discards whatever is waiting. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#held = undefined;
    this.#client.inputs.delete(this);
    if (this.#start !== undefined) this.#address.starts.delete(this.#start);
    this.#scheduler.connections--;
    this.#scheduler.leave(this.#address);
    if (this.#client !== this.#address) this.#scheduler.leave(this.#client);
  }

  #charge(cost: number): void {
    this.#scheduler.charge(this.#client, cost);
  }

  #wait(): void {
    this.#client.inputs.add(this);
    this.#scheduler.wake(this.#client);
  }
}
