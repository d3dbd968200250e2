/**
 * The stream logic shared by inbound and outbound calls. A stream writes one message at a time, in
 * pieces, buffers requests until a handler is set, and ends only once.
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import type { Message } from "../../../base/wire/compose.ts";
import { GRPC_PREFIX_LENGTH } from "./pieces.ts";
import {
  type EndStatus,
  type Peer,
  type PushStream,
  StreamOverError,
  type WriteProgress,
} from "./push_stream.ts";
import type { StreamTraffic } from "../http2/traffic.ts";

/** The gRPC call underlying a stream. */
export interface Wire {
  /** Whether bytes can still be written. */
  readonly writable: boolean;
  /**
   * Writes a message. Calls `taken` as the transport accepts bytes, including the gRPC prefix. May
   * call `lost` if the call closes first.
   */
  write(message: Message, taken: (bytes: number) => void, lost: () => void): void;
  /** Sends the response headers. Server side only. */
  sendHeaders?(headers: Readonly<Record<string, string>>): void;
  /** See {@link PushStream.beginMessage}. Server side only. */
  beginMessage?(): void;
  /** Tells the server that no more messages follow. Client side only. */
  halfClose?(): void;
  /** Starts delivering requests. */
  receive(request: (bytes: Uint8Array) => void): void;
  /** Counts a request of this size. Returns the stream's end status if it exceeds a limit. */
  count?(bytes: number): EndStatus | undefined;
  /** Undoes the last count. */
  refund?(): void;
  /** Ends the call gracefully. */
  end(status: EndStatus | undefined): void;
  /** Whether ending with this status aborts the current write instead of letting it finish. */
  abortsWrite(status: EndStatus | undefined): boolean;
  /** Aborts the call immediately. */
  cut(): void;
}

/** The properties of a stream that are known when it opens. */
export interface StreamInfo {
  readonly path: string;
  readonly peer: Peer;
  readonly metadata: Readonly<Record<string, readonly string[]>>;
  readonly traffic: StreamTraffic;
  /** Whether inbound DATA also counts as progress of a write, as a receiver's upload reports do. */
  readonly peerReports?: boolean;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
}

interface Write {
  /** Bytes that the transport has not accepted yet. */
  left: number;
  readonly taken: ((bytes: number) => void) | undefined;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** A stream written in pieces. The owner of its {@link Wire} calls `closed` when that closes. */
export class PieceStream implements PushStream {
  readonly path: string;
  /** The owner adds the grant before any service sees the stream. */
  peer: Peer;
  readonly metadata: Readonly<Record<string, readonly string[]>>;
  readonly traffic: StreamTraffic;
  /** Set by the owner of an outbound stream when the headers arrive. */
  responseHeaders: PushStream["metadata"] = {};
  readonly #peerReports: boolean;
  readonly #wire: Wire;
  readonly #now: () => number;
  readonly #abort = new AbortController();
  readonly signal: AbortSignal = this.#abort.signal;
  #write: Write | undefined;
  #end: { readonly status: EndStatus | undefined } | undefined;
  #closed = false;
  #failure: string | undefined;
  #taken = 0;
  #progressedAt = 0;

  constructor(wire: Wire, info: StreamInfo) {
    this.#wire = wire;
    this.path = info.path;
    this.peer = info.peer;
    this.metadata = info.metadata;
    this.traffic = info.traffic;
    this.#peerReports = info.peerReports ?? false;
    this.#now = info.now;
    this.#progressedAt = info.now();
  }

  get failure(): string | undefined {
    return this.#failure;
  }

  get progress(): WriteProgress {
    const { sendIdle, receiveIdle } = this.traffic;
    const idle = this.#peerReports ? Math.min(sendIdle, receiveIdle) : sendIdle;
    return { taken: this.#taken, at: Math.max(this.#progressedAt, this.#now() - idle) };
  }

  onRequest(callback: (bytes: Uint8Array) => void): void {
    this.#wire.receive((bytes) => {
      this.traffic.consume(GRPC_PREFIX_LENGTH + bytes.length);
      if (this.signal.aborted) return;
      const refusal = this.#wire.count?.(bytes.length);
      if (refusal !== undefined) return this.end(refusal);
      try {
        callback(bytes);
      } catch (error) { // ends one stream, not the process
        const why = errorMessage(error);
        this.end({ code: "INTERNAL", message: `cannot handle the request: ${why}` });
      }
    });
  }

  sendHeaders(headers: Readonly<Record<string, string>>): void {
    if (this.#wire.writable) this.#wire.sendHeaders?.(headers);
  }

  beginMessage(): void {
    if (this.#wire.writable) this.#wire.beginMessage?.();
  }

  halfClose(): void {
    this.#wire.halfClose?.();
  }

  solicited(): void {
    this.#wire.refund?.();
  }

  write(message: Message, taken?: (bytes: number) => void): Promise<void> {
    if (this.signal.aborted) return Promise.reject(this.#endedError());
    if (this.#write !== undefined) {
      return Promise.reject(new TypeError("the previous write has not finished"));
    }
    return new Promise((resolve, reject) => {
      const write = this.#write = {
        left: GRPC_PREFIX_LENGTH + message.length,
        taken,
        resolve,
        reject,
      };
      this.#progressedAt = this.#now();
      if (!this.#wire.writable) return this.closed();
      this.#wire.write(message, (bytes) => this.#advance(write, bytes), () => this.closed());
    });
  }

  end(status?: EndStatus): void {
    if (this.#end !== undefined || this.#closed) return;
    this.#end = { status };
    this.#markEnded(status?.message);
    if (this.#write === undefined || this.#wire.abortsWrite(status)) this.#wire.end(status);
  }

  cut(reason: string): void {
    if (this.#closed) return;
    this.#failure ??= reason;
    this.#wire.cut();
    this.closed();
  }

  /** Records that the call has closed. `failure` is absent if the peer simply disconnected. */
  closed(failure?: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#markEnded(failure);
    const write = this.#write;
    this.#write = undefined;
    write?.reject(this.#endedError());
  }

  #markEnded(failure: string | undefined): void {
    if (failure !== undefined) this.#failure ??= failure;
    this.#abort.abort();
  }

  #endedError(): StreamOverError {
    return new StreamOverError(`the stream has ended: ${this.#failure ?? "the peer disconnected"}`);
  }

  #advance(write: Write, bytes: number): void {
    if (this.#write !== write) return;
    this.#taken += bytes;
    this.#progressedAt = this.#now();
    write.taken?.(bytes);
    write.left -= bytes;
    if (this.#write === write && write.left === 0) this.#finish(write);
  }

  #finish(write: Write): void {
    this.#write = undefined;
    write.resolve();
    if (this.#end !== undefined) this.#wire.end(this.#end.status);
  }
}
