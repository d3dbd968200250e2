/**
 * An HTTP server that says who it is, and that a test can break.
 *
 * @module
 */
import type { Pair } from "../../core/net/tls/certificates.ts";
import { pause } from "../lib/wait.ts";

export const BACKEND_PORT = 8080;

/** The body of each response. */
export interface Answer {
  /** The backend's address. */
  readonly from: string;
  /** How often the backend has seen this path and query. */
  readonly tries: number;
}

/** How long `/slow` takes, in milliseconds. */
const SLOW = 4000;

export class Backend {
  /** The status of every path but `/error`, which gets 503. */
  status = 200;
  readonly #tries = new Map<string, number>();
  #running: { readonly stop: AbortController; readonly server: Deno.HttpServer } | undefined;

  constructor(readonly address: string) {}

  /** Starts or restarts it. With a certificate it speaks only TLS, and otherwise only plaintext. */
  async start(pair?: Pair): Promise<void> {
    await this.stop();
    const stop = new AbortController();
    const options = { hostname: this.address, port: BACKEND_PORT, signal: stop.signal };
    const server = Deno.serve({ ...options, onListen() {}, ...pair }, (one) => this.#answer(one));
    this.#running = { stop, server };
  }

  async stop(): Promise<void> {
    this.#running?.stop.abort();
    await this.#running?.server.finished;
    this.#running = undefined;
  }

  get isWorking(): boolean {
    return this.#running !== undefined && this.status === 200;
  }

  async #answer(request: Request): Promise<Response> {
    const { pathname, search } = new URL(request.url);
    const tries = (this.#tries.get(pathname + search) ?? 0) + 1;
    this.#tries.set(pathname + search, tries);
    if (pathname === "/slow") await pause(SLOW);
    const answer: Answer = { from: this.address, tries };
    return Response.json(answer, { status: pathname === "/error" ? 503 : this.status });
  }
}
