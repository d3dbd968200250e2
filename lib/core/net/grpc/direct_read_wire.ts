/** The `Wire` of an inbound stream whose requests bypass grpc-js, and soon the runtime too (ADR 12). */
import type { IncomingHttpHeaders } from "node:http2";
import type { InboundData } from "../http2/inbound_data.ts";
import type { CallLimits } from "./call_limits.ts";
import type { CallTransport } from "./hooked_server.ts";
import { MessageReader } from "./message_reader.ts";
import { type RawCall, ServerWire } from "./server_wire.ts";

/**
 * Whether a call's requests can be read directly. Only grpc-js decompresses, and the runtime must
 * see every byte to check a declared length.
 */
export function canReadDirectly(headers: IncomingHttpHeaders): boolean {
  return (headers["grpc-encoding"] ?? "identity") === "identity" &&
    headers["content-length"] === undefined;
}

/** Until `receive` is called, the runtime buffers the requests and applies backpressure. */
export class DirectReadWire extends ServerWire {
  readonly #inbound: InboundData;
  readonly #stream: CallTransport["stream"];
  readonly #maxReceive: number;

  constructor(
    call: RawCall,
    { stream, filter }: CallTransport,
    limits: CallLimits,
    maxReceive: number,
  ) {
    super(call, stream, filter, limits);
    this.#inbound = filter.data!.frames.inbound;
    this.#stream = stream;
    this.#maxReceive = maxReceive;
  }

  override receive(request: (bytes: Uint8Array) => void): void {
    const reader = new MessageReader(
      this.#maxReceive,
      request,
      (message) => this.end({ code: "RESOURCE_EXHAUSTED", message }),
    );
    this.#stream.removeAllListeners("data");
    this.#stream.on("data", (bytes: Uint8Array) => reader.relay(bytes));
    super.receive(request); // makes grpc-js resume the stream, and report its end
    this.#inbound.attach(this.#stream.id!, reader);
  }
}
