/** The `Wire` implementation for inbound streams. */
import { constants, type ServerHttp2Stream } from "node:http2";
import * as grpc from "@grpc/grpc-js";
import type { Message } from "../../wire/compose.ts";
import type { CallLimits } from "./call_limits.ts";
import type { Http2Filter } from "../http2/filter.ts";
import { sanitizeStatusMessage, writeMetadata } from "./grpc_bytes.ts";
import type { Wire } from "./piece_stream.ts";
import { GRPC_PREFIX_LENGTH, grpcPrefix } from "./pieces.ts";
import { type EndStatus, STATUS_CODES } from "./push_stream.ts";

/** A grpc-js call with raw messages. */
export type Call = grpc.ServerDuplexStream<Uint8Array, Uint8Array>;

/**
 * Writes messages through the filter, which must have `sendsData` set. grpc-js still handles
 * headers, trailers and all inbound data.
 */
export class ServerWire implements Wire {
  readonly #call: Call;
  readonly #http2: ServerHttp2Stream;
  readonly #filter: Http2Filter;
  readonly #limits: CallLimits;

  constructor(call: Call, http2: ServerHttp2Stream, filter: Http2Filter, limits: CallLimits) {
    this.#call = call;
    this.#http2 = http2;
    this.#filter = filter;
    this.#limits = limits;
  }

  get writable(): boolean {
    const { destroyed, closed, writableEnded } = this.#http2;
    return !destroyed && !closed && !writableEnded;
  }

  write(message: Message, taken: (bytes: number) => void): void {
    if (!this.#http2.headersSent) this.#call.sendMetadata(new grpc.Metadata());
    const pieces = [grpcPrefix(message), ...message.pieces];
    this.#filter.data!.send(this.#http2.id!, {
      pieces,
      length: GRPC_PREFIX_LENGTH + message.length,
      taken,
    });
  }

  sendHeaders(headers: Readonly<Record<string, string>>): void {
    this.#call.sendMetadata(writeMetadata(headers));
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
