/**
 * Enforces `limits` on the calls of one connection: stream count, request rate, header size and
 * time to the first request. Each message costs two token bucket updates and no timer.
 */
import { constants, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { LRUCache } from "lru-cache";
import type { Bounds, LimitName } from "../../../base/model/bounds.ts";
import { TokenBucket } from "../../../base/util/token_bucket.ts";
import type { Http2Filter } from "../http2/filter.ts";
import { type EndStatus, type PushStream, STATUS_CODES } from "./push_stream.ts";
import { scheduleRelease } from "./release_timer.ts";
import { StreamTraffic } from "../http2/traffic.ts";

/** Burst size, in seconds of the request rate. A client sends many requests at startup. */
const BURST_SECONDS = 10;

/** How long reading pauses after a connection exceeds the request rate, in milliseconds. */
const READ_PAUSE = 1000;

/** How long a rate-limited address is remembered, in milliseconds. */
const RATE_LIMITED_TTL = 10_000;

/** Initial tokens per connection from a rate-limited address, enough for a well-behaved client. */
const REDUCED_BURST = 100;

/** Bytes per millisecond at which an arriving first message may outlast `firstRequest`. */
const MIN_RATE = 1;

/** State and settings shared by the connections of one server. */
export interface CallLimitsOptions {
  readonly bounds: Bounds;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
  /** Called each time a limit is hit. Must not throw. */
  readonly limited: (limit: LimitName, address: string) => void;
  /**
   * When each address last exceeded the request rate, oldest first. Prevents a client from getting
   * a new burst by reconnecting.
   */
  readonly rateLimitedAt: LRUCache<string, number>;
}

/** A call that has not sent a message yet. */
interface SilentCall {
  timer: ReturnType<typeof setTimeout>;
  stream?: PushStream;
}

/** The limits of one connection. Its timers stop when the connection closes. */
export class CallLimits {
  readonly #filter: Http2Filter;
  readonly #address: string;
  readonly #options: CallLimitsOptions;
  readonly #requests: TokenBucket;
  readonly #firstStreamTimer: ReturnType<typeof setTimeout>;
  readonly #silent = new Map<ServerHttp2Stream, SilentCall>();
  readonly #refused = new Set<ServerHttp2Stream>();
  #cancelRelease: (() => void) | undefined;
  #streams = 0;

  constructor(filter: Http2Filter, options: CallLimitsOptions) {
    const { bounds: { requests, firstRequest }, rateLimitedAt, now } = this.#options = options;
    this.#filter = filter;
    this.#address = filter.remoteAddress ?? "";
    const rate = { perSecond: requests, burst: BURST_SECONDS * requests };
    const wasRateLimited =
      now() - (rateLimitedAt.get(this.#address) ?? -Infinity) < RATE_LIMITED_TTL;
    this.#requests = new TokenBucket(rate, wasRateLimited ? REDUCED_BURST : rate.burst);
    this.#firstStreamTimer = setTimeout(() => {
      this.reportLimit("firstRequest");
      filter.closeWithGoAway(this.#firstRequestTimeout().message);
    }, firstRequest);
    filter.once("close", () => {
      clearTimeout(this.#firstStreamTimer);
      this.#cancelRelease?.();
      for (const { timer } of this.#silent.values()) clearTimeout(timer);
    });
  }

  /** Whether a new stream may proceed to its handler. If not, it has been sent an error status. */
  admit(http2: ServerHttp2Stream, headers: IncomingHttpHeaders): boolean {
    clearTimeout(this.#firstStreamTimer);
    this.#filter.share?.chargeStream();
    const refusal = this.#spend() ?? this.#checkStreamLimits(headers);
    if (refusal !== undefined) {
      this.#refuse(http2, refusal);
      return false;
    }
    if (http2.destroyed) return true; // already reset, so "close" may never fire
    this.#streams++;
    const id = http2.id!;
    this.#silent.set(http2, { timer: this.#awaitFirst(http2) });
    http2.once("close", () => {
      this.#filter.traffic.forget(id);
      this.#streams--;
      this.cancelFirstRequestDeadline(http2);
    });
    return true;
  }

  /** Returns the byte counters of an admitted stream. */
  trafficOf(http2: ServerHttp2Stream): StreamTraffic {
    // A destroyed stream may emit no "close", so the connection must not keep counters for it.
    return http2.destroyed
      ? new StreamTraffic(this.#options.now)
      : this.#filter.traffic.of(http2.id!);
  }

  /** Registers the stream to end if no first message arrives. */
  expectFirstRequest(http2: ServerHttp2Stream, stream: PushStream): void {
    const silent = this.#silent.get(http2);
    if (silent !== undefined) silent.stream = stream;
  }

  /** Cancels the deadline for the stream's first message. */
  cancelFirstRequestDeadline(http2: ServerHttp2Stream): void {
    const silent = this.#silent.get(http2);
    if (silent === undefined) return;
    clearTimeout(silent.timer);
    this.#silent.delete(http2);
  }

  /** Counts a message by its decompressed size. Returns a status if the stream must end. */
  message(http2: ServerHttp2Stream, bytes: number): EndStatus | undefined {
    this.cancelFirstRequestDeadline(http2);
    this.#filter.charge(bytes);
    this.#filter.share?.chargeMessage(bytes);
    return this.#spend();
  }

  /** Exempts the last message from the request rate and from its client's budget. */
  refund(): void {
    this.#filter.share?.refundMessage();
    this.#requests.refund();
  }

  /** Reports that this connection hit a limit. */
  reportLimit(limit: LimitName): void {
    this.#options.limited(limit, this.#address);
  }

  #spend(): Refusal | undefined {
    const { now, rateLimitedAt, bounds } = this.#options;
    if (this.#requests.spend(now())) return undefined;
    rateLimitedAt.set(this.#address, now());
    this.#filter.pauseReading(READ_PAUSE); // rejecting requests also costs CPU time
    return exhausted("requests", `more than ${bounds.requests} requests per second`);
  }

  #checkStreamLimits(headers: IncomingHttpHeaders): Refusal | undefined {
    const { bounds } = this.#options;
    if (this.#streams >= bounds.streams) {
      return exhausted("streams", `more than ${bounds.streams} streams on one connection`);
    }
    // The filter saw only the compressed headers, in which one byte can expand to thousands.
    let size = 0;
    for (const name in headers) size += name.length + String(headers[name]).length;
    if (size <= bounds.headers) return undefined;
    return exhausted("headers", `headers of ${size} bytes exceed the limit of ${bounds.headers}`);
  }

  #firstRequestTimeout(): Refusal {
    const seconds = this.#options.bounds.firstRequest / 1000;
    const message = `no request within ${seconds} s (limits.firstRequest)`;
    return { code: "DEADLINE_EXCEEDED", message, limit: "firstRequest" };
  }

  #awaitFirst(http2: ServerHttp2Stream): ReturnType<typeof setTimeout> {
    const { firstRequest } = this.#options.bounds;
    const traffic = this.trafficOf(http2);
    const before = traffic.received;
    return setTimeout(() => {
      if (traffic.received - before < MIN_RATE * firstRequest) this.#expire(http2);
      else this.#silent.get(http2)!.timer = this.#awaitFirst(http2);
    }, firstRequest);
  }

  #expire(http2: ServerHttp2Stream): void {
    const stream = this.#silent.get(http2)?.stream;
    this.#silent.delete(http2);
    if (stream !== undefined) return stream.end(this.#firstRequestTimeout());
    if (http2.destroyed || http2.readableEnded) return;
    this.reportLimit("firstRequest");
    http2.close(constants.NGHTTP2_CANCEL); // grpc-js owns this call and its status
  }

  #refuse(http2: ServerHttp2Stream, { code, message, limit }: Refusal): void {
    this.reportLimit(limit);
    if (http2.destroyed || http2.closed) return;
    http2.respond(
      {
        ":status": 200,
        "content-type": "application/grpc",
        "grpc-status": STATUS_CODES[code],
        "grpc-message": encodeURI(message),
      },
      { endStream: true },
    );
    this.#refused.add(http2.resume().once("close", () => this.#refused.delete(http2)));
    this.#cancelRelease?.();
    this.#cancelRelease = scheduleRelease(() => {
      for (const one of this.#refused) if (!one.destroyed) one.close(constants.NGHTTP2_NO_ERROR);
    });
  }
}

type Refusal = Required<EndStatus>;

function exhausted(limit: LimitName, what: string): Refusal {
  return { code: "RESOURCE_EXHAUSTED", message: `${what} (limits.${limit})`, limit };
}
