/**
 * HTTP/1.1 over the same TLS as the gRPC ports. The runtime's own server can neither ask for client
 * certificates nor take new files while it runs.
 *
 * @module
 */
import http from "node:http";
import net from "node:net";
import { getRequestListener } from "@hono/node-server";
import { formatHostPort } from "../model/host_port.ts";
import { systemClock } from "../rollout/clock.ts";
import { type ListenAddress, type ListenerHooks, listenError, type Secured } from "./listener.ts";
import type { Peer } from "./push_stream.ts";
import { HandshakeError } from "./server_handshake.ts";

/** Who sent a request. */
export type Caller = Pick<Peer, "address" | "identity">;

/** What a port works with. */
export interface HttpsPortOptions {
  readonly secure: (socket: net.Socket) => Promise<Secured>;
  readonly answer: (request: Request, caller: Caller) => Response | Promise<Response>;
  readonly hooks: Pick<ListenerHooks, "refused">;
}

/** Connections in all, and of one address. */
const MOST = { connections: 256, address: 64 };

/** How long it may take until the request is there, and until it is answered. Milliseconds. */
const DEADLINE = { request: 10_000, answer: 70_000 };

/** How long answers under way may take when the port closes. Milliseconds. */
const DRAIN = 1000;

interface Connection {
  readonly address: string;
  timer: ReturnType<typeof setTimeout>;
  secured?: net.Socket;
}

/** An open port; each connection carries one request. Disposing it takes a second at most. */
export class HttpsPort implements AsyncDisposable {
  readonly #options: HttpsPortOptions;
  readonly #server = net.createServer({ noDelay: true }, (raw) => void this.#accept(raw));
  readonly #open = new Map<net.Socket, Connection>();
  #address = "";

  private constructor(options: HttpsPortOptions) {
    this.#options = options;
  }

  /** Listens. Rejects with a ListenError that says what is in the way. */
  static async open({ host, port }: ListenAddress, options: HttpsPortOptions): Promise<HttpsPort> {
    const opened = new HttpsPort(options);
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
    const same = [...this.#open.values()].filter((one) => one.address === address).length;
    if (same >= MOST.address || this.#open.size >= MOST.connections) {
      hooks.refused?.(same >= MOST.address ? "address" : "connections", address);
      return void raw.destroy();
    }
    this.#open.set(raw, { address, timer: setTimeout(() => this.#close(raw), DEADLINE.request) });
    raw.once("close", () => this.#close(raw));
    try {
      this.#serve(raw, await secure(raw));
    } catch (error) {
      if (error instanceof HandshakeError) hooks.refused?.(error.reason, address, error.message);
      this.#close(raw);
    }
  }

  #serve(raw: net.Socket, { socket, identity }: Secured): void {
    const connection = this.#open.get(raw);
    if (connection === undefined) return void socket.destroy();
    connection.secured = socket;
    socket.once("close", () => this.#close(raw));
    const caller = { address: connection.address, ...(identity && { identity }) };
    const listener = getRequestListener((request) => this.#options.answer(request, caller), {
      overrideGlobalObjects: false,
    });
    let asked = false;
    http.createServer((request, response) => {
      if (asked) return this.#close(raw); // pipelined requests would queue without bound
      asked = true;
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
