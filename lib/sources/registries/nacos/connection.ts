/** One gRPC connection to a Nacos server: its set-up, requests, pushes and keepalive. */
import type { Clock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { truncate } from "../../../base/util/text.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { VERSION } from "../../../base/util/version.ts";
import type { DialledStream } from "../../../core/net/dial/dial.ts";
import { type DialTarget, dialTarget } from "../../../core/net/dial/dial_target.ts";
import { dialWithTimeout } from "../../../core/net/dial/dial_timeout.ts";
import { CallError } from "../../../core/net/dial/unary_call.ts";
import { STATUS_CODES } from "../../../core/net/grpc/push_stream.ts";
import { within } from "../../../core/plugin/diagnosis/network.ts";
import { type Body, decodePayload, encodePayload, type Payload } from "./payload.ts";

export const REQUEST_PATH = "/Request/request";
const STREAM_PATH = "/BiRequestStream/requestBiStream";

/** The time allowed for connecting and for each answer, in milliseconds. */
export const TIMEOUT = 10_000;
/** Nacos may drop a client that has sent no request for 20 s. Milliseconds. */
export const KEEPALIVE_INTERVAL = 5000;
const SETUP_POLL_INTERVAL = 20;

/** The size limit of a message, in bytes: about 80,000 instances of one service. */
const MAX_MESSAGE = 32 * 1024 * 1024;
/** Nacos has at most a few pushes per service in flight. */
const MAX_UNSENT_ANSWERS = 200_000;

const SUCCESS = 200;
/** Values of `errorCode`. */
export const UNREGISTERED = 301;
export const FORBIDDEN = 403;

/** Nacos answered a request with an error. */
export class Refusal extends Error {
  override readonly name = "Refusal";

  constructor(message: string, readonly code: unknown) {
    super(message);
  }
}

export interface ConnectionOptions {
  readonly clock: Clock;
  /** Closes the connection. */
  readonly signal: AbortSignal;
  /** Replaces {@link TIMEOUT}. */
  readonly timeout?: number | undefined;
}

/** Subscriptions belong to a connection, so it never reconnects by itself. */
export class Connection {
  /** Receives the `serviceInfo` of each push. Must not throw. */
  onPush: (serviceInfo: unknown) => void = () => {};
  readonly #stream: DialledStream;
  readonly #clock: Clock;
  readonly #timeout: number;
  readonly #closed = new AbortController();
  #lastWrite: Promise<void> = Promise.resolve();
  #unsent = 0;

  private constructor(stream: DialledStream, { clock, timeout = TIMEOUT }: ConnectionOptions) {
    this.#stream = stream;
    this.#clock = clock;
    this.#timeout = timeout;
    const ended = () => this.#close(stream.failure ?? "Nacos closed the connection");
    if (stream.signal.aborted) ended();
    else stream.signal.addEventListener("abort", ended, { once: true });
    stream.onRequest((bytes) => this.#receive(bytes));
  }

  /** Resolves when the server has registered the connection. */
  static async open(target: DialTarget, options: ConnectionOptions): Promise<Connection> {
    const { clock, signal, timeout: deadline = TIMEOUT } = options;
    const limits = { now: () => performance.now(), maxReceive: MAX_MESSAGE };
    const stream = await dialWithTimeout(
      (signal) => dialTarget(target, {}, STREAM_PATH, { ...limits, signal }),
      { deadline, clock, signal },
    );
    const connection = new Connection(stream, options);
    try {
      await connection.#setUp();
    } catch (error) {
      connection.#close(errorMessage(error));
      throw error;
    }
    void connection.#keepAlive();
    return connection;
  }

  /** Aborted, with an error that gives the cause, when the connection ends. */
  get signal(): AbortSignal {
    return this.#closed.signal;
  }

  /** Resolves to the body of a successful answer. Rejects with a {@link Refusal} for any other. */
  async request(type: string, body: Body = {}, accessToken?: string): Promise<Body> {
    const bytes = encodePayload({ type, body }, accessToken === undefined ? {} : { accessToken });
    const answer = decodePayload(await this.#call(bytes)).body;
    if (answer.resultCode === SUCCESS) return answer;
    const text = typeof answer.message === "string" ? answer.message : "no reason given";
    const reason = accessToken === undefined ? text : text.replaceAll(accessToken, "***");
    const code = typeof answer.errorCode === "number" ? answer.errorCode : undefined;
    throw new Refusal(`Nacos returned error ${code ?? "?"}: ${truncate(reason, 200)}`, code);
  }

  async #call(request: Uint8Array): Promise<Uint8Array> {
    this.signal.throwIfAborted();
    try {
      return await within(
        this.#timeout,
        this.#clock,
        (signal) => untilAborted(this.#stream.call(REQUEST_PATH, request, signal), this.signal),
      );
    } catch (error) {
      const isLost = error instanceof CallError && error.code === STATUS_CODES.UNAVAILABLE;
      if (isLost) this.#close(error.message);
      throw error;
    }
  }

  /** Polls for the end of the set-up, because servers before 2.3 do not confirm it. */
  async #setUp(): Promise<void> {
    await this.request("ServerCheckRequest");
    const labels = { source: "sdk", module: "naming", AppName: "pinnace" };
    const body = { clientVersion: `Pinnace:v${VERSION}`, labels };
    void this.#send({ type: "ConnectionSetupRequest", body, clientIp: this.#stream.localAddress });
    const deadline = this.#clock.now() + this.#timeout;
    while (true) {
      try {
        return void await this.request("HealthCheckRequest");
      } catch (error) {
        const isEarly = error instanceof Refusal && error.code === UNREGISTERED;
        if (!isEarly || this.#clock.now() >= deadline) throw error;
      }
      await this.#clock.sleep(SETUP_POLL_INTERVAL, this.signal);
    }
  }

  /** Also detects a frozen server, and one that has forgotten this connection. */
  async #keepAlive(): Promise<void> {
    while (!this.signal.aborted) {
      await this.#clock.sleep(KEEPALIVE_INTERVAL, this.signal);
      await this.request("HealthCheckRequest")
        .catch((error) => this.#close(`a keepalive failed: ${errorMessage(error)}`));
    }
  }

  #receive(bytes: Uint8Array): void {
    if (this.signal.aborted) return;
    let request: Payload;
    try {
      request = decodePayload(bytes);
    } catch (error) {
      return this.#close(errorMessage(error));
    }
    const { type, body: { requestId, serviceInfo } } = request;
    const answer = (type: string) => this.#send({ type, body: { resultCode: SUCCESS, requestId } });
    switch (type) {
      case "NotifySubscriberRequest":
        this.onPush(serviceInfo);
        return void answer("NotifySubscriberResponse");
      case "ClientDetectionRequest":
        return void answer("ClientDetectionResponse");
      case "ConnectResetRequest":
        // The server that it may suggest is ignored: only configured ones get the credentials.
        return void answer("ConnectResetResponse")
          .then(() => this.#close("Nacos asked its client to reconnect"));
    }
  }

  /** Never rejects: a write fails only when the stream ends. */
  #send(payload: Payload): Promise<void> {
    if (++this.#unsent > MAX_UNSENT_ANSWERS) this.#close("Nacos has stopped reading");
    const bytes = encodePayload(payload);
    return this.#lastWrite = this.#lastWrite
      .then(() => this.#stream.write({ pieces: [bytes], length: bytes.length }))
      .catch(() => {})
      .finally(() => this.#unsent--);
  }

  #close(reason: string): void {
    if (this.signal.aborted) return;
    this.#closed.abort(new Error(reason));
    this.#stream.end({ code: "CANCELLED", message: reason });
  }
}
