/** Opens an outbound bidirectional gRPC stream on a dedicated channel. */
import * as grpc from "@grpc/grpc-js";
import type { NetConnectOpts, Socket } from "node:net";
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { hasFeature } from "../../../base/model/stream_headers.ts";
import { ENCODING_HEADER } from "../grpc/compressed_write.ts";
import { type ClientTlsMaterial, secureClient } from "../tls/client_tls.ts";
import { connectThrough, type Proxy } from "./connect_proxy.ts";
import { filteredCredentials } from "./credentials.ts";
import { drainReason, failureOf, notGrpc, violationError, wrongProtocol } from "./dial_failure.ts";
import type { FrameLimits } from "../http2/frame_rules.ts";
import { RECEIVE_WINDOW } from "../http2/frames.ts";
import type { Http2Filter } from "../http2/filter.ts";
import { asBuffer, readMetadata, writeMetadata } from "../grpc/grpc_bytes.ts";
import { ClientWire, CLOSE_TIMEOUT } from "./dial_wire.ts";
import { keepAlive, type Ping } from "../http2/keepalive.ts";
import { PieceStream } from "../grpc/piece_stream.ts";
import type { PushStream } from "../grpc/push_stream.ts";
import { connectTcp } from "./tcp.ts";
import { unaryCall } from "./unary_call.ts";
import { type HttpCall, unframedClient } from "./unframed_client.ts";
import { closedError, tlsError } from "../tls/tls_errors.ts";
import { NO_PROXY_CONNECTION } from "../connect_error.ts";

export interface DialAddress {
  /** IP address or host name. A channel connects to one of a name's addresses. */
  readonly host: string;
  readonly port: number;
}

/** The stages before HTTP/2, in order. `tcp` is the connection to the proxy, if there is one. */
export type DialStage = "files" | "tcp" | "tunnel" | "tls";

export interface DialOptions {
  /**
   * Request metadata. Binary values (keys ending in `-bin`) are base64. With `grpc-encoding: gzip`,
   * messages are compressed once the server has listed that feature.
   */
  readonly metadata: Readonly<Record<string, string>>;
  /** Cancels the attempt, or the stream once it is open. */
  readonly signal: AbortSignal;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
  /** Maximum size of an inbound message, in bytes. Default: 16 MiB. */
  readonly maxReceive?: number;
  readonly limits?: FrameLimits;
  /** Called with the response headers. Must not throw. */
  readonly onHeaders?: (headers: PushStream["metadata"]) => void;
  /** Called when a stage is complete. Must not throw. */
  readonly onStage?: (stage: DialStage) => void;
  /** Keepalive times. A missed keepalive fails the stream. Default: every 310 s, within 60 s. */
  readonly ping?: Ping;
  /** Sent as `:authority`. Default: the dialled address. */
  readonly authority?: DialAddress;
  /** Absent for plaintext. */
  readonly tls?: ClientTlsMaterial;
  /** An HTTP CONNECT proxy to tunnel through. */
  readonly proxy?: Proxy;
}

export interface DialledStream extends PushStream {
  /** The IP address of this end of the connection. */
  readonly localAddress: string | undefined;
  /**
   * Makes a unary call on the stream's connection, for servers that identify a client by it.
   * Rejects with a `CallError` or with the signal's reason. The signal must abort eventually.
   */
  call(path: string, request: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
}

/** A stream could not be opened. The message says why. */
export class DialError extends Error {
  override readonly name = "DialError";
}

export type { Ping };

/** The HTTP/2 id of the first stream on a dialled connection. */
const STREAM_ID = 1;

/** Go servers close the connection of a client that pings more often than every 5 minutes. */
const PING: Ping = { every: 310_000, within: 60_000 };

/**
 * Opens a stream. Resolves once the connection is established and the call has started, because a
 * server may send nothing before the first message. Rejects with a {@link DialError} or with the
 * signal's reason.
 */
export async function dialStream(
  address: DialAddress,
  path: string,
  options: DialOptions,
): Promise<DialledStream> {
  options.signal.throwIfAborted();
  const call = new DialledCall(address, path, options);
  const abort = () => call.abort(options.signal.reason);
  options.signal.addEventListener("abort", abort, { once: true });
  call.whenClosed(() => options.signal.removeEventListener("abort", abort));
  return await call.opened;
}

/** Manages one outbound call, from the first connection attempt until it closes. */
class DialledCall {
  /** Resolves when the stream is usable, and rejects if it cannot be opened. */
  readonly opened: Promise<DialledStream>;
  readonly #address: DialAddress;
  readonly #options: DialOptions;
  /** Aborted when the call ends. */
  readonly #ending = new AbortController();
  readonly #client: grpc.Client;
  readonly #call: grpc.ClientDuplexStream<Uint8Array, Uint8Array>;
  readonly #closeCallbacks: (() => void)[] = [];
  readonly #opening = Promise.withResolvers<DialledStream>();
  #stream: PieceStream | undefined;
  #filter: Http2Filter | undefined;
  #reason: Error | undefined;
  #contentType: string | undefined;
  #http: HttpCall | undefined;
  #ended = false;
  /** Whether a TCP connection was ever established. */
  #reached = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(address: DialAddress, path: string, options: DialOptions) {
    this.#address = address;
    this.#options = options;
    this.opened = this.#opening.promise;
    const metadata = requestMetadata(options.metadata);
    const { host, port } = options.proxy ?? address;
    const authority = options.authority ?? address;
    const connect = (address: NetConnectOpts) => connectTcp(address, this.#ending.signal);
    this.#client = unframedClient(formatHostPort(host, port), this.#credentials(), connect, {
      "grpc.max_receive_message_length": options.maxReceive ?? 16 * 1024 * 1024,
      "grpc.default_authority": formatHostPort(authority.host, authority.port),
      "grpc-node.flow_control_window": RECEIVE_WINDOW,
    }, (call) => this.#http ??= call);
    const identity = (bytes: Uint8Array) => bytes;
    this.#call = this.#client.makeBidiStreamRequest(path, asBuffer, identity, metadata);
    this.#call.on("error", () => {}); // "status" follows
    this.#call.once("metadata", (metadata) => {
      const headers = readMetadata(metadata);
      if (this.#stream !== undefined) this.#stream.responseHeaders = headers;
      this.#contentType = headers["content-type"]?.[0];
      options.onHeaders?.(headers);
    });
    this.#call.once("status", (status) => this.#end(status));
    this.#awaitReady(path);
  }

  whenClosed(callback: () => void): void {
    if (this.#ended) callback();
    else this.#closeCallbacks.push(callback);
  }

  abort(reason: unknown): void {
    this.#opening.reject(reason);
    if (this.#stream === undefined) this.#close(undefined);
    else {
      const message = reason instanceof Error ? reason.message : "cancelled locally";
      this.#stream.end({ code: "CANCELLED", message });
    }
  }

  #credentials(): grpc.ChannelCredentials {
    const { now, limits, tls } = this.#options;
    return filteredCredentials({
      now,
      ...(limits === undefined ? {} : { limits }),
      prepare: (socket) => this.#prepare(socket),
      secure: tls !== undefined,
      hooks: {
        connected: (filter) => {
          this.#filter = filter;
          filter.traffic.of(STREAM_ID);
          this.#reason = undefined; // discard the failure of an earlier address
        },
        failed: (error) => {
          this.#reason = new Error(errorMessage(error), { cause: error });
        },
        drain: (notice) => {
          this.#reason = new Error(drainReason(notice));
        },
        violation: (violation) => {
          this.#reason = violationError(violation);
        },
      },
    });
  }

  /** Sets up the proxy tunnel and TLS. Both are cancelled when the call ends. */
  async #prepare(socket: Socket): Promise<Socket> {
    const { proxy, tls, onStage } = this.#options;
    const { signal } = this.#ending;
    this.#reached = true;
    if (signal.aborted) {
      socket.destroy(); // the call has already ended
      throw signal.reason;
    }
    onStage?.("tcp");
    if (proxy !== undefined) {
      await connectThrough(socket, this.#address, proxy, signal);
      onStage?.("tunnel");
    }
    if (tls === undefined) return socket;
    const secured = await secureClient(socket, tls, signal);
    onStage?.("tls");
    secured.once("error", (error) => {
      this.#reason ??= tlsError(error, tls);
    });
    return secured;
  }

  #awaitReady(path: string): void {
    const channel = this.#client.getChannel();
    const checkState = () => {
      if (this.#ended) return;
      const state = channel.getConnectivityState(true);
      if (state === grpc.connectivityState.READY) return this.#open(path);
      channel.watchConnectivityState(state, Infinity, checkState);
    };
    checkState();
  }

  #open(path: string): void {
    const { host, port } = this.#address;
    const filter = this.#filter!;
    this.#keepAlive(filter);
    const wire = new ClientWire(this.#call, {
      isEnded: () => this.#ended,
      compresses: () =>
        this.#options.metadata[ENCODING_HEADER] === "gzip" &&
        hasFeature(this.#stream?.responseHeaders, "gzip"),
      whenWritable: (callback) => filter.whenWritable(callback),
      close: (after) => this.#closeAfter(after),
    });
    this.#stream = new PieceStream(wire, {
      path,
      peer: { address: this.#options.proxy ? host : filter.remoteAddress ?? host, port },
      metadata: readMetadata(writeMetadata(this.#options.metadata)),
      traffic: filter.traffic.of(STREAM_ID),
      peerReports: true,
      now: this.#options.now,
    });
    const call: DialledStream["call"] = (...args) => unaryCall(this.#client, ...args);
    this.#opening.resolve(Object.assign(this.#stream, { call, localAddress: filter.localAddress }));
  }

  #end(status: grpc.StatusObject): void {
    const cause = this.#wrongProtocol() ?? this.#reason ?? this.#refusedAfterTls();
    const failure = cause?.message ?? this.#failureOf(status);
    this.#opening.reject(
      new DialError(failure ?? "the peer ended the stream immediately", { cause }),
    );
    this.#close(failure);
  }

  #failureOf(status: grpc.StatusObject): string | undefined {
    const other = notGrpc(this.#contentType, this.#http?.httpStatusCode, status);
    if (other !== undefined) return other;
    // grpc-js reports the write that was cancelled instead of what cancelled it.
    if (status.details.startsWith("Write error")) {
      return this.#filter?.readable
        ? "the peer reset the stream (RST_STREAM)"
        : "UNAVAILABLE: Connection dropped";
    }
    const failure = failureOf(status);
    const unreached = this.#options.proxy !== undefined && !this.#reached;
    return failure !== undefined && unreached ? NO_PROXY_CONNECTION + failure : failure;
  }

  #keepAlive(filter: Http2Filter): void {
    const { ping = PING } = this.#options;
    keepAlive(filter, ping, () => {
      this.#close(`the server did not answer a keepalive within ${ping.within / 1000} s`);
    });
  }

  #wrongProtocol(): Error | undefined {
    if (this.#options.tls !== undefined || this.#filter === undefined) return undefined;
    return wrongProtocol(this.#filter.greeting);
  }

  #refusedAfterTls(): Error | undefined {
    const { tls } = this.#options;
    if (tls === undefined || this.#filter === undefined || this.#stream !== undefined) {
      return undefined;
    }
    return closedError("the server closed the connection after the TLS handshake", tls);
  }

  #closeAfter(ms: number): void {
    if (ms === 0) this.#close(undefined);
    else if (!this.#ended) this.#timer = setTimeout(() => this.#close(undefined), ms);
  }

  #close(failure: string | undefined): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#ending.abort(new Error("the call has ended"));
    clearTimeout(this.#timer);
    this.#stream?.closed(failure);
    this.#call.cancel();
    this.#client.close();
    const filter = this.#filter;
    if (filter !== undefined && !filter.destroyed) {
      const timer = setTimeout(() => filter.destroy(), CLOSE_TIMEOUT);
      filter.once("close", () => clearTimeout(timer));
    }
    for (const callback of this.#closeCallbacks) callback();
  }
}

function requestMetadata(values: Readonly<Record<string, string>>): grpc.Metadata {
  try {
    return writeMetadata(values);
  } catch (cause) {
    const why = errorMessage(cause);
    throw new DialError(`invalid request headers: ${why}`, { cause });
  }
}
