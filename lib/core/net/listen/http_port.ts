/**
 * An HTTP/1.1 server, in plaintext or with the same TLS as the gRPC ports. The runtime's own server
 * cannot limit connections, request client certificates or reload certificates.
 */
import http from "node:http";
import type net from "node:net";
import { getRequestListener } from "@hono/node-server";
import { processFiles } from "./file_budget.ts";
import type { ListenerHooks, SecuredSocket } from "./listen_options.ts";
import { formatHostPort, unmapAddress } from "../../../base/util/host_port.ts";
import { systemClock } from "../../../base/util/clock.ts";
import { type ListenAddress, type Listener, listenTcp } from "./listener.ts";
import { MIN_CONNECTIONS } from "./open_files.ts";
import type { Peer } from "../grpc/push_stream.ts";
import { HandshakeError } from "../tls/server_handshake.ts";

/** The sender of a request. */
export type Caller = Pick<Peer, "address" | "identity">;

export interface HttpPortOptions {
  /** Performs the TLS handshake. Absent for plaintext. */
  readonly secure?: ((socket: net.Socket) => Promise<SecuredSocket>) | undefined;
  /** Returns the current `limits.adminConnections`. */
  readonly connections: () => number;
  readonly answer: (request: Request, caller: Caller) => Response | Promise<Response>;
  readonly hooks: Pick<ListenerHooks, "refused" | "limited">;
}

/** The fraction of the connection limit that one address may use. */
const ADDRESS_SHARE = 0.25;

/** The fraction of the open file limit that the port may use, however busy the other ports are. */
const FILE_SHARE = 1 / 8;

const REFUSAL_BODY = JSON.stringify({ error: "too many connections (limits.adminConnections)" });
const REFUSAL = "HTTP/1.1 503 Service Unavailable\r\nconnection: close\r\nretry-after: 1\r\n" +
  `content-type: application/json\r\n` +
  `content-length: ${new TextEncoder().encode(REFUSAL_BODY).length}\r\n\r\n${REFUSAL_BODY}`;

/** Timeouts for receiving the request and for sending the response, in milliseconds. */
const TIMEOUTS = { request: 10_000, answer: 70_000 };

/** Time for responses in progress to finish when the port closes, in milliseconds. */
const DRAIN_TIMEOUT = 1000;

interface Connection {
  readonly address: string;
  timer: ReturnType<typeof setTimeout>;
  secured?: net.Socket;
  asked?: true;
}

/** An open port. Each connection carries one request. Disposal takes at most one second. */
export class HttpPort implements AsyncDisposable {
  readonly #options: HttpPortOptions;
  readonly #open = new Map<net.Socket, Connection>();
  #listener: Listener | undefined;
  #onEmpty: (() => void) | undefined;
  #address = "";

  private constructor(options: HttpPortOptions) {
    this.#options = options;
  }

  /** Starts listening. Rejects with a ListenError that explains the failure. */
  static async open(address: ListenAddress, options: HttpPortOptions): Promise<HttpPort> {
    const opened = new HttpPort(options);
    opened.#listener = await listenTcp(address, { admit: (raw) => void opened.#accept(raw) }, {});
    const { host, port } = opened.#listener.address;
    opened.#address = formatHostPort(host, port);
    return opened;
  }

  /** The bound address, as `host:port`. */
  get address(): string {
    return this.#address;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#listener?.[Symbol.asyncDispose]();
    const empty = new AbortController();
    this.#onEmpty = () => empty.abort();
    if (this.#open.size > 0) await systemClock.sleep(DRAIN_TIMEOUT, empty.signal);
    for (const raw of this.#open.keys()) this.#close(raw);
  }

  async #accept(raw: net.Socket): Promise<void> {
    const { secure, hooks } = this.#options;
    raw.on("error", () => {}); // "close" follows
    const address = unmapAddress(raw.remoteAddress ?? "");
    if (!this.#ensureSlot(address)) return this.#refuse(raw, address);
    this.#open.set(raw, { address, timer: setTimeout(() => this.#close(raw), TIMEOUTS.request) });
    raw.once("close", () => this.#close(raw));
    try {
      this.#serve(raw, secure === undefined ? { socket: raw } : await secure(raw));
    } catch (error) {
      if (error instanceof HandshakeError) hooks.refused?.(error.reason, address, error.message);
      this.#close(raw);
    }
  }

  /**
   * Returns whether a new connection fits. At the limit, it evicts one that has sent no request, so
   * that idle connections cannot lock out health probes.
   */
  #ensureSlot(address: string): boolean {
    const files = Math.max(MIN_CONNECTIONS, processFiles.limit(this.#open.size) * FILE_SHARE);
    const max = Math.min(this.#options.connections(), files);
    const byAddress = Map.groupBy(this.#open, ([, one]) => one.address);
    const fromAddress = byAddress.get(address) ?? [];
    const atShare = fromAddress.length >= max * ADDRESS_SHARE;
    if (!atShare && this.#open.size < max) return true;
    const others = atShare
      ? []
      : [...byAddress.values()].filter((all) => all.length > fromAddress.length);
    const idle = [...others.sort((a, b) => b.length - a.length), fromAddress].flat()
      .find(([, one]) => !one.asked);
    if (idle !== undefined) this.#refuse(idle[0], idle[1].address);
    return idle !== undefined;
  }

  #refuse(raw: net.Socket, address: string): void {
    this.#options.hooks.limited?.("adminConnections", address);
    if (this.#options.secure !== undefined) return this.#close(raw); // a reason needs a handshake
    clearTimeout(this.#open.get(raw)?.timer);
    this.#open.delete(raw);
    raw.write(REFUSAL, () => raw.destroy()); // a socket's first write never blocks
  }

  #serve(raw: net.Socket, { socket, identity }: SecuredSocket): void {
    const connection = this.#open.get(raw);
    if (connection === undefined) return void socket.destroy();
    connection.secured = socket;
    socket.once("close", () => this.#close(raw));
    const caller = { address: connection.address, ...(identity && { identity }) };
    const listener = getRequestListener((request) => this.#options.answer(request, caller), {
      hostname: this.#address, // HTTP/1.0 probes send no Host header
      overrideGlobalObjects: false,
    });
    http.createServer((request, response) => {
      if (!this.#open.has(raw)) return; // refused in the meantime
      if (connection.asked) return this.#close(raw); // pipelined requests would queue without bound
      connection.asked = true;
      clearTimeout(connection.timer);
      connection.timer = setTimeout(() => this.#close(raw), TIMEOUTS.answer);
      response.setHeader("connection", "close");
      listener(request, response).catch(() => this.#close(raw));
    }).emit("connection", socket);
  }

  #close(raw: net.Socket): void {
    const connection = this.#open.get(raw);
    this.#open.delete(raw);
    clearTimeout(connection?.timer);
    connection?.secured?.destroy();
    raw.destroy();
    if (this.#open.size === 0) this.#onEmpty?.();
  }
}
