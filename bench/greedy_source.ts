/**
 * An MCP source that sends pushes of nearly 16 MiB, each as soon as the last is answered. They are
 * compressed in advance, so that it takes no CPU time from the receiver.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { on } from "node:events";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { gzipSync } from "node:zlib";
import { GRPC_PREFIX_LENGTH, grpcPrefix } from "../lib/core/net/grpc/pieces.ts";
import { RESOURCE_SINK_PATH } from "../lib/core/server/services/method_paths.ts";
import {
  type RequestResources,
  requestResourcesCodec,
  serviceEntryCodec,
} from "../lib/base/wire/messages.ts";
import { COLLECTION, mcpPush, mcpResource } from "../tests/sources/ingest/pushes.ts";

/** Returns eight entries of 990,000 empty endpoints each, which the receiver must refuse. */
export function densePush(revision: number): Uint8Array {
  const value = Buffer.alloc(2 * 990_000, "3200", "hex");
  const resources = Array.from({ length: 8 }, (_, at) => ({
    metadata: { name: `greedy/dense-${at}` },
    body: { typeUrl: serviceEntryCodec.typeUrl, value },
  }));
  return framed(mcpPush(resources, { nonce: `dense-${revision}` }));
}

/** Returns 50,000 valid services, all of which differ between revisions. */
export function fullPush(revision: number): Uint8Array {
  const resources = Array.from({ length: 50_000 }, (_, at) =>
    mcpResource(`greedy/svc-${at}`, {
      hosts: [`svc-${at}.greedy.example`],
      ports: [{ number: 80, name: "http", protocol: "HTTP" }],
      resolution: "STATIC",
      endpoints: [10, 11, 12, 13, 14].map((net) => ({
        address: `${net}.${revision}.${at >> 8}.${at & 255}`,
        labels: { version: "v1" },
      })),
    }));
  return framed(mcpPush(resources, { nonce: `full-${revision}` }));
}

function framed(message: Uint8Array): Uint8Array {
  const body = gzipSync(message);
  return Buffer.concat([
    grpcPrefix({ pieces: [body], length: body.length, compressed: true }),
    body,
  ]);
}

export class GreedySource implements Disposable {
  readonly #session: ClientHttp2Session;
  readonly #stream: ClientHttp2Stream;
  readonly #requests: AsyncGenerator<RequestResources, never>;
  readonly #subscribed: Promise<unknown>;

  constructor(address: string) {
    this.#session = connect(`http://${address}`);
    this.#stream = this.#session.request({
      ":method": "POST",
      ":path": RESOURCE_SINK_PATH,
      "content-type": "application/grpc",
      "te": "trailers",
      "grpc-encoding": "gzip",
      "x-pinnace-instance": "greedy",
    });
    this.#requests = requestsOf(this.#stream);
    this.#subscribed = this.#requests.next();
  }

  /** Resolves with the message of the NACK, or with undefined for an ACK. */
  async push(message: Uint8Array): Promise<string | undefined> {
    await this.#subscribed;
    this.#stream.write(message);
    while (true) {
      const { value } = await this.#requests.next();
      if (value.responseNonce !== "") return value.errorDetail?.message;
    }
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }
}

/** Yields the receiver's requests for ServiceEntries. */
async function* requestsOf(stream: ClientHttp2Stream): AsyncGenerator<RequestResources, never> {
  let unread = Buffer.alloc(0);
  for await (const [chunk] of on(stream, "data", { close: ["end", "close"] })) {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= GRPC_PREFIX_LENGTH) {
      const end = GRPC_PREFIX_LENGTH + unread.readUInt32BE(1);
      if (unread.length < end) break;
      const request = requestResourcesCodec.decode(unread.subarray(GRPC_PREFIX_LENGTH, end));
      unread = unread.subarray(end);
      if (request.collection === COLLECTION) yield request;
    }
  }
  throw new Error("the receiver ended the stream");
}
