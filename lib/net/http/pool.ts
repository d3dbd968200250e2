/** Requests to one origin, on connections that are kept open and reused. */
import { type HttpResponse, NoResponseError, readText, sendOn, withHint } from "./client.ts";
import { type HttpConnection, type HttpRoute, openRoute } from "./route.ts";

/** A request that changes nothing, so that it can be repeated. */
export interface PooledRequest {
  /** The path and query, already escaped. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The body, already serialized. It makes the request a POST. */
  readonly json?: string;
  /** The maximum size of the body, in UTF-16 code units. */
  readonly limit: number;
  readonly signal: AbortSignal;
}

/** A response whose body has been read. */
export interface WholeResponse extends Pick<HttpResponse, "status" | "ok" | "header"> {
  readonly text: string;
}

interface Pooled {
  readonly connection: HttpConnection;
  /** Aborting it closes the connection. */
  readonly closing: AbortController;
}

/** Has as many connections as the caller has had requests in flight. Disposing it closes them. */
export class HttpPool implements Disposable {
  readonly #route: HttpRoute;
  readonly #open = new Set<AbortController>();
  readonly #idle: Pooled[] = [];
  #isDisposed = false;

  constructor(route: HttpRoute) {
    this.#route = route;
  }

  /** Sends a request and reads the response. No error repeats the path or query. */
  async send(request: PooledRequest): Promise<WholeResponse> {
    for (let idle; (idle = this.#idle.pop()) !== undefined;) {
      if (idle.closing.signal.aborted) continue;
      try {
        return await this.#exchange(request, idle);
      } catch (error) {
        // A server may close an idle connection just as the request is sent.
        if (!(error instanceof NoResponseError)) throw error;
        break;
      }
    }
    return await this.#exchange(request);
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    for (const closing of this.#open) closing.abort(new Error("the connection was closed"));
  }

  async #exchange({ path, headers, json, limit, signal }: PooledRequest, idle?: Pooled) {
    const closing = idle?.closing ?? this.#track();
    const abort = () => closing.abort(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    try {
      signal.throwIfAborted();
      const connection = idle?.connection ?? await this.#connect(closing);
      const response = await sendOn(connection, new URL(this.#route.url.origin + path), {
        ...(json === undefined ? { method: "GET" } : { method: "POST", json }),
        headers: { ...headers, connection: "keep-alive" },
        signal: closing.signal,
      });
      const { status, ok, header } = response;
      const text = await readText(response, limit);
      if (connection.socket.writable) this.#idle.push({ connection, closing });
      else closing.abort();
      return { status, ok, header, text };
    } catch (error) {
      closing.abort();
      signal.throwIfAborted();
      throw withHint(error);
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  #track(): AbortController {
    if (this.#isDisposed) throw new Error("the connection was closed");
    const closing = new AbortController();
    this.#open.add(closing);
    closing.signal.addEventListener("abort", () => this.#open.delete(closing), { once: true });
    return closing;
  }

  async #connect(closing: AbortController): Promise<HttpConnection> {
    const connection = await openRoute(this.#route, closing.signal);
    const drop = () => {
      if (this.#idle.some((idle) => idle.closing === closing)) closing.abort();
    };
    // A request has its own listeners. These are for a connection that ends while it is idle.
    connection.socket.setNoDelay(true).on("error", drop).on("end", drop).on("close", drop);
    return connection;
  }
}
