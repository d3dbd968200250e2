/**
 * HTTP/1.1, in plaintext or over the same TLS as the gRPC ports. The runtime's own server can neither
 * bound its connections, nor ask for client certificates, nor take new files while it runs.
 *
 * @module
 */
import http from "node:http";
import net from "node:net";
import { getRequestListener } from "@hono/node-server";
import type { ListenerHooks, Secured } from "./listen_options.ts";
import { formatHostPort } from "../../base/host_port.ts";
import { systemClock } from "../../base/clock.ts";
import { type ListenAddress, listenError } from "./listener.ts";
import type { Peer } from "../grpc/push_stream.ts";
import { HandshakeError } from "../tls/server_handshake.ts";

/** Who sent a request. */
export type Caller = Pick<Peer, "address" | "identity">;

/** What a port works with. */
export interface HttpPortOptions {
  /** Absent: plaintext. */
  readonly secure?: ((socket: net.Socket) => Promise<Secured>) | undefined;
  /** `limits.adminConnections`, as in effect. */
  readonly connections: () => number;
  readonly answer: (request: Request, caller: Caller) => Response | Promise<Response>;
  readonly hooks: Pick<ListenerHooks, "refused" | "limited">;
}

/** How much of all connections one address may have. */
const SHARE = 0.25;

const FULL = JSON.stringify({ error: "too many connections (limits.adminConnections)" });
const REFUSAL = "HTTP/1.1 503 Service Unavailable\r\nconnection: close\r\nretry-after: 1\r\n" +
  `content-type: application/json\r\ncontent-length: ${FULL.length}\r\n\r\n${FULL}`;

/** How long it may take until the request is there, and until it is answered. Milliseconds. */
const DEADLINE = { request: 10_000, answer: 70_000 };

/** How long answers under way may take when the port closes. Milliseconds. */
const DRAIN = 1000;

interface Connection {
  readonly address: string;
  timer: ReturnType<typeof setTimeout>;
  secured?: net.Socket;
  asked?: true;
}

/** An open port; each connection carries one request. Disposing it takes a second at most. */
export class HttpPort implements AsyncDisposable {
  readonly #options: HttpPortOptions;
  readonly #server = net.createServer({ noDelay: true }, (raw) => void this.#accept(raw));
  readonly #open = new Map<net.Socket, Connection>();
  #address = "";

  private constructor(options: HttpPortOptions) {
    this.#options = options;
  }

  /** Listens. Rejects with a ListenError that says what is in the way. */
  static async open({ host, port }: ListenAddress, options: HttpPortOptions): Promise<HttpPort> {
    const opened = new HttpPort(options);
    await new Promise<void>((resolve, reject) => {
      opened.#server.on("error", (cause) => reject(listenError(host, port, cause)));
      opened.#server.listen({ host, port }, resolve);
    });
    const bound = opened.#server.address() as net.AddressInfo;
    opened.#address = formatHostPort(bound.address, bound.port);
    return opened;
  }

  /** `host:port`, as bound. */
  get address(): string {
    return this.#address;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const empty = new AbortController();
    this.#server.close(() => empty.abort());
    await systemClock.sleep(DRAIN, empty.signal);
    for (const raw of this.#open.keys()) this.#close(raw);
  }

  async #accept(raw: net.Socket): Promise<void> {
    const { secure, hooks } = this.#options;
    raw.on("error", () => {}); // "close" follows
    const address = raw.remoteAddress ?? "";
    if (!this.#makeRoom(address)) return this.#refuse(raw, address);
    this.#open.set(raw, { address, timer: setTimeout(() => this.#close(raw), DEADLINE.request) });
    raw.once("close", () => this.#close(raw));
    try {
      this.#serve(raw, secure === undefined ? { socket: raw } : await secure(raw));
    } catch (error) {
      if (error instanceof HandshakeError) hooks.refused?.(error.reason, address, error.message);
      this.#close(raw);
    }
  }

  /** Who has not asked yet gives way: else silent connections would lock health probes out. */
  #makeRoom(address: string): boolean {
    const most = this.#options.connections();
    const byAddress = Map.groupBy(this.#open, ([, one]) => one.address);
    const own = byAddress.get(address) ?? [];
    const hasShare = own.length >= most * SHARE;
    if (!hasShare && this.#open.size < most) return true;
    const others = hasShare ? [] : [...byAddress.values()].filter((all) => all.length > own.length);
    const silent = [...others.sort((a, b) => b.length - a.length), own].flat()
      .find(([, one]) => !one.asked);
    if (silent !== undefined) this.#refuse(silent[0], silent[1].address);
    return silent !== undefined;
  }

  #refuse(raw: net.Socket, address: string): void {
    this.#options.hooks.limited?.("adminConnections", address);
    if (this.#options.secure !== undefined) return this.#close(raw); // saying why takes a handshake
    clearTimeout(this.#open.get(raw)?.timer);
    this.#open.delete(raw);
    raw.write(REFUSAL, () => raw.destroy()); // the first bytes of a socket never wait for its peer
  }

  #serve(raw: net.Socket, { socket, identity }: Secured): void {
    const connection = this.#open.get(raw);
    if (connection === undefined) return void socket.destroy();
    connection.secured = socket;
    socket.once("close", () => this.#close(raw));
    const caller = { address: connection.address, ...(identity && { identity }) };
    const listener = getRequestListener((request) => this.#options.answer(request, caller), {
      hostname: this.#address, // probes in HTTP/1.0 name no host
      overrideGlobalObjects: false,
    });
    http.createServer((request, response) => {
      if (!this.#open.has(raw)) return; // refused meanwhile
      if (connection.asked) return this.#close(raw); // pipelined requests would queue without bound
      connection.asked = true;
      clearTimeout(connection.timer);
      connection.timer = setTimeout(() => this.#close(raw), DEADLINE.answer);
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
  }
}
