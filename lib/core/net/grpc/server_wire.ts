/** The `Wire` implementation for inbound streams. */
import type { Buffer } from "node:buffer";
import { constants, type ServerHttp2Stream } from "node:http2";
import type * as grpc from "@grpc/grpc-js";
import { FEATURES_HEADER, FEATURES_OFFER, hasFeature } from "../../../base/model/stream_headers.ts";
import type { Message } from "../../../base/wire/compose.ts";
import type { CallLimits } from "./call_limits.ts";
import type { Http2Filter } from "../http2/filter.ts";
import { ENCODING_HEADER, writeCompressed } from "./compressed_write.ts";
import { sanitizeStatusMessage, writeMetadata } from "./grpc_bytes.ts";
import type { Wire } from "./piece_stream.ts";
import { GRPC_PREFIX_LENGTH, grpcPrefix, type WireMessage } from "./pieces.ts";
import { type EndStatus, STATUS_CODES } from "./push_stream.ts";

/** A grpc-js call with raw messages. */
export type RawCall = grpc.ServerDuplexStream<Uint8Array, Uint8Array>;

/** The first byte of the gRPC prefix of an uncompressed message. */
const UNCOMPRESSED_FLAG = Uint8Array.of(0);

/**
 * Writes messages through the filter, which must have `sendsData` set. grpc-js still handles
 * headers, trailers and the requests that `DirectReadWire` does not read.
 */
export class ServerWire implements Wire {
  readonly #call: RawCall;
  readonly #http2: ServerHttp2Stream;
  readonly #filter: Http2Filter;
  readonly #limits: CallLimits;
  /** Most gRPC clients accept gzip, but only one that asks for it is worth the CPU time. */
  readonly #compresses: boolean;
  /** Set from {@link beginMessage} until the next write. Resolves when the byte has left the queue. */
  #begun: Promise<unknown> | undefined;

  constructor(call: RawCall, http2: ServerHttp2Stream, filter: Http2Filter, limits: CallLimits) {
    this.#call = call;
    this.#http2 = http2;
    this.#filter = filter;
    this.#limits = limits;
    this.#compresses = hasFeature(
      { [FEATURES_HEADER]: call.metadata.get(FEATURES_HEADER) },
      "gzip",
    );
    replaceInflate(call);
  }

  get writable(): boolean {
    const { destroyed, closed, writableEnded } = this.#http2;
    return !destroyed && !closed && !writableEnded;
  }

  write(message: Message, taken: (bytes: number) => void, lost: () => void): void {
    this.#filter.share?.chargeResponse(message.length);
    if (!this.#http2.headersSent) this.sendHeaders({});
    if (this.#begun !== undefined) {
      void this.#finishMessage(message, taken, lost);
      return;
    }
    if (!this.#compresses) return this.#send(message, taken);
    writeCompressed(
      message,
      (short, taken) => this.writable ? this.#send(short, taken) : lost(),
      taken,
      lost,
    );
  }

  beginMessage(): void {
    if (!this.#http2.headersSent) this.sendHeaders({});
    const { promise, resolve } = Promise.withResolvers<unknown>();
    this.#begun = promise;
    this.#filter.data!.send(this.#http2.id!, {
      pieces: [UNCOMPRESSED_FLAG],
      length: UNCOMPRESSED_FLAG.length,
      taken: resolve,
      dropped: () => resolve(undefined),
    });
  }

  async #finishMessage(
    message: Message,
    taken: (bytes: number) => void,
    lost: () => void,
  ): Promise<void> {
    await this.#begun;
    this.#begun = undefined;
    if (!this.writable) return lost();
    taken(UNCOMPRESSED_FLAG.length);
    this.#send(message, taken, UNCOMPRESSED_FLAG.length);
  }

  /** `sent` counts the bytes of the prefix that have been sent before. */
  #send(message: WireMessage, taken: (bytes: number) => void, sent = 0): void {
    const prefix = grpcPrefix(message);
    this.#filter.data!.send(this.#http2.id!, {
      pieces: [sent === 0 ? prefix : prefix.subarray(sent), ...message.pieces],
      length: GRPC_PREFIX_LENGTH - sent + message.length,
      taken,
    });
  }

  sendHeaders(headers: Readonly<Record<string, string>>): void {
    const isOffered = this.#call.metadata.get(FEATURES_HEADER).length > 0;
    this.#call.sendMetadata(writeMetadata({
      ...(isOffered && FEATURES_OFFER),
      ...headers,
      ...(this.#compresses && { [ENCODING_HEADER]: "gzip" }),
    }));
  }

  receive(request: (bytes: Uint8Array) => void): void {
    this.#call.on("data", request);
  }

  count(bytes: number): EndStatus | undefined {
    return this.#limits.message(this.#http2, bytes);
  }

  refund(): void {
    this.#limits.refund();
  }

  end(status: EndStatus | undefined): void {
    if (status?.limit !== undefined) this.#limits.reportLimit(status.limit);
    if (status === undefined) this.#call.end();
    else {
      this.#call.emit("error", {
        code: STATUS_CODES[status.code],
        details: sanitizeStatusMessage(status.message),
      });
    }
  }

  abortsWrite(): boolean {
    return false; // the status follows the message
  }

  /** Resets a stream that has ended, because some peers never close their side. */
  release(): void {
    if (!this.#http2.destroyed) this.#http2.close(constants.NGHTTP2_NO_ERROR);
  }

  /** Destroys the whole connection if it is blocked, because a stream reset would never be sent. */
  cut(): void {
    this.#limits.reportLimit("stalled");
    if (this.#filter.blocked) this.#filter.destroy();
    else if (!this.#http2.destroyed) this.#http2.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
  }
}

/** Private members of the call in grpc-js 1.14.7. A test fails if they change. */
interface CallInternals {
  readonly incomingEncoding: string;
  readonly maxReceiveMessageSize: number;
  readonly cancelNotified: boolean;
  /** `framed` includes the gRPC prefix. */
  decompressMessage(framed: Buffer, encoding: string): Buffer | Promise<Buffer>;
}

/** Makes a call that may receive compressed messages use `inflate.ts`. */
function replaceInflate(call: RawCall): void {
  const { call: internals } = call as unknown as { readonly call: CallInternals };
  if (internals.incomingEncoding !== "gzip" && internals.incomingEncoding !== "deflate") return;
  internals.decompressMessage = (framed, encoding) => {
    const bytes = framed.subarray(GRPC_PREFIX_LENGTH);
    if (encoding === "identity") return bytes;
    return import("./inflate.ts").then(({ inflate }) =>
      inflate(bytes, internals.maxReceiveMessageSize, () => internals.cancelNotified)
    );
  };
}
