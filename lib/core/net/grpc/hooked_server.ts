/**
 * Hooks into the grpc-js server to expose the HTTP/2 stream and the `Http2Filter` under each call.
 * It relies on the private `createHttp2Server` (grpc-js 1.14.7); a test fails if that changes.
 */
import type { Http2Server, Http2Session, IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { setImmediate } from "node:timers";
import * as grpc from "@grpc/grpc-js";
import type { DataWriter } from "../http2/data_writer.ts";
import { RECEIVE_WINDOW } from "../http2/frames.ts";
import type { Http2Filter } from "../http2/filter.ts";
import { patchHeaders } from "./patch_headers.ts";

/** The HTTP/2 stream and the connection that carry a call. */
export interface CallTransport {
  readonly stream: ServerHttp2Stream;
  readonly filter: Http2Filter;
  readonly headers: IncomingHttpHeaders;
}

/** Decides whether a new stream reaches grpc-js. If it returns false, it must answer the stream. */
export type Admit = (transport: CallTransport) => boolean;

/** The internals of grpc-js differ from those that this version of Pinnace relies on. */
export class GrpcInternalsError extends Error {
  override readonly name = "GrpcInternalsError";
}

/** A grpc-js server that runs on injected `Http2Filter` connections. */
export class HookedServer {
  readonly server: grpc.Server;
  readonly #injector: grpc.ConnectionInjector;
  readonly #filters = new WeakMap<Http2Session, Http2Filter>();
  readonly #admit: Admit;
  #injecting: Http2Filter | undefined;
  #opening: CallTransport | undefined;

  constructor(options: grpc.ServerOptions, admit: Admit = () => true) {
    this.#admit = admit;
    this.server = new grpc.Server(options);
    let hooked = false;
    const internals = this.server as unknown as {
      createHttp2Server?(credentials: grpc.ServerCredentials): Http2Server;
    };
    const create = internals.createHttp2Server?.bind(this.server);
    internals.createHttp2Server = (credentials) => {
      if (create === undefined) throw new GrpcInternalsError("grpc-js has no createHttp2Server");
      hooked = true;
      return this.#hook(create(credentials));
    };
    this.#injector = this.server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
    if (!hooked) {
      throw new GrpcInternalsError("grpc-js does not call createHttp2Server as expected");
    }
  }

  /** Starts an HTTP/2 session on a connection whose preface is complete. */
  inject(filter: Http2Filter): void {
    this.#injecting = filter;
    try {
      this.#injector.injectConnection(filter);
    } finally {
      this.#injecting = undefined;
    }
  }

  /** Returns the transport of the call being opened. Its handler must call this synchronously. */
  transport(): CallTransport {
    if (this.#opening === undefined) {
      throw new GrpcInternalsError("grpc-js does not open calls as expected");
    }
    return this.#opening;
  }

  /** Shuts down the server. The connections must be closed first. */
  close(): void {
    this.#injector.destroy();
    this.server.forceShutdown();
  }

  /** Relies on synchronous events: a session starts during injection, a call during "stream". */
  #hook(server: Http2Server): Http2Server {
    server.updateSettings({ initialWindowSize: RECEIVE_WINDOW });
    server.prependListener("session", (session) => {
      const filter = this.#injecting;
      if (filter === undefined) return;
      this.#filters.set(session, filter);
      session.setLocalWindowSize(RECEIVE_WINDOW);
      // The runtime does not always end a session whose transport has closed.
      filter.once("close", () => session.destroy());
    });
    const handlers = server.listeners("stream");
    server.removeAllListeners("stream");
    server.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      patchHeaders(stream);
      stream.on("error", () => {}); // "close" follows
      const filter = stream.session && this.#filters.get(stream.session);
      if (filter?.data !== undefined) redirectWrites(stream, filter.data);
      const transport = filter && { stream, filter, headers };
      if (transport !== undefined && !this.#admit(transport)) return;
      this.#opening = transport;
      for (const handler of handlers) Reflect.apply(handler, server, [stream, headers]);
      this.#opening = undefined;
    });
    return server;
  }
}

/**
 * Routes the writes of grpc-js through the `DataWriter`, because two writers cannot share one
 * flow-control window.
 */
function redirectWrites(stream: ServerHttp2Stream, data: DataWriter): void {
  const id = stream.id!;
  stream.once("close", () => data.frames.close(id));
  stream._writev = (chunks: readonly { chunk: Uint8Array }[], done) => {
    const pieces = chunks.map(({ chunk }) => chunk);
    let left = pieces.reduce((sum, { length }) => sum + length, 0);
    if (left === 0) return done();
    data.send(id, {
      pieces,
      length: left,
      taken: (bytes) => (left -= bytes) === 0 && done(),
      // After a reset with NO_ERROR, the runtime keeps the stream until its writes complete.
      // Deferring the callback lets the runtime see the reset first.
      dropped: () => setImmediate(() => done()),
    });
  };
  stream._write = (chunk, encoding, done) => stream._writev!([{ chunk, encoding }], done);
}
