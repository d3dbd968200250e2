/**
 * A TLS listener, certificates and a client for the TLS server tests.
 *
 * @module
 */
import net from "node:net";
import tls from "node:tls";
import type { Http2Filter } from "../../../../lib/core/net/http2/filter.ts";
import {
  listen,
  type Listener,
  type ListenOptions,
} from "../../../../lib/core/net/listen/listener.ts";
import {
  type TlsProblem,
  TlsServer,
  type TlsServerOptions,
} from "../../../../lib/core/net/tls/tls_server.ts";
import { Authority, type Pair, TempFolder } from "./certificates.ts";
import { PREFACE } from "../http2/frames.ts";
import { now, until } from "../sockets.ts";

/** The CA that the tests trust. */
export const authority = await Authority.create("Test Authority");

/** A CA that is not trusted by default. */
export const otherAuthority = await Authority.create("Other Authority");

/** The listener's certificate and key. */
export const server = await authority.issue({ names: "DNS:localhost" });

/** A valid client certificate and its key. */
export const client = await authority.issue({
  names: "URI:spiffe://example.org/ns/edge/sa/fra, DNS:Edge.example",
});

/** The files of a listener that requires client certificates. */
export const mutual = { ...server, ca: authority.cert };

/** A TLS listener that collects its connections without serving them, and records hook calls. */
export class Bench implements AsyncDisposable {
  readonly events: string[] = [];
  readonly filters: Http2Filter[] = [];
  readonly problems: (TlsProblem | undefined)[] = [];
  rotations = 0;
  readonly folder: TempFolder;
  readonly security: TlsServer;
  readonly #listener: Listener;

  private constructor(folder: TempFolder, security: TlsServer, listener: Listener) {
    this.folder = folder;
    this.security = security;
    this.#listener = listener;
  }

  static async open(
    material: Partial<Pair> & { readonly ca?: string },
    options: Partial<TlsServerOptions & ListenOptions> = {},
  ): Promise<Bench> {
    const folder = await (await TempFolder.create()).writeTls(material);
    const later: { bench?: Bench } = {};
    const security = await TlsServer.open({
      files: { kind: "folder", folder: folder.path },
      poll: 20,
      settle: 100,
      onProblem: (problem) => later.bench?.problems.push(problem),
      onRotated: () => later.bench && later.bench.rotations++,
      ...options,
    });
    const listener = await listen(
      { host: "127.0.0.1", port: 0 },
      { inject: (filter) => void later.bench?.filters.push(filter) },
      {
        now,
        secure: security.secure,
        hooks: {
          refused: (reason, _, detail) => void later.bench?.events.push(`${reason}: ${detail}`),
          violation: ({ reason }) => void later.bench?.events.push(`violation ${reason}`),
        },
        ...options,
      },
    );
    return later.bench = new Bench(folder, security, listener);
  }

  get port(): number {
    return this.#listener.address.port;
  }

  /** Connects a client that sends the HTTP/2 preface after its handshake. */
  dial(options: tls.ConnectionOptions = {}): Client {
    return new Client(this.port, authority.cert, options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#listener[Symbol.asyncDispose]();
    await this.security[Symbol.asyncDispose]();
    for (const filter of this.filters) filter.destroy();
    await until(() => this.filters.every((filter) => filter.closed), "every filter is closed");
    await this.folder[Symbol.asyncDispose]();
  }
}

/** A TLS client that records received data and errors. */
export class Client implements AsyncDisposable {
  readonly socket: tls.TLSSocket;
  received = "";
  error = "";
  closed = false;

  constructor(
    port: number,
    ca: string,
    options: tls.ConnectionOptions,
    greeting: Uint8Array | string = PREFACE,
  ) {
    const raw = options.socket ?? net.connect({ port, host: "127.0.0.1" });
    raw.on("error", () => {});
    this.socket = tls.connect({
      socket: raw,
      servername: "localhost",
      ca,
      ALPNProtocols: ["h2"],
      ...options,
    });
    this.socket.once("secureConnect", () => this.socket.write(greeting));
    this.socket.on("data", (data) => this.received += data.toString("latin1"));
    this.socket.on("error", (error) => this.error = error.message);
    this.socket.on("close", () => this.closed = true);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.socket.destroy();
    await until(() => this.closed, "the client is closed");
  }
}
