/** Requests to one origin, on connections that are kept open and reused. */
import {
  type HttpRequest,
  type HttpResponse,
  NoResponseError,
  sendOn,
  withHint,
} from "./client.ts";
import { type HttpConnection, type HttpRoute, openRoute } from "./route.ts";
import { BodyBudget } from "./body_budget.ts";
import { limitJson } from "../../../base/util/bounded_json.ts";

export interface PooledRequest extends HttpRequest {
  /** The path and query, already escaped. */
  readonly path: string;
}

/** A request that changes nothing, so that it can be repeated. With `json`, it is a POST. */
export interface Query extends Omit<PooledRequest, "method"> {
  /** The maximum size of the body, in UTF-16 code units. */
  readonly limit: number;
  /** The body will be parsed as JSON, so reading stops at the limits of that. */
  readonly isParsed?: boolean;
}

/** A response whose body has been read. */
export interface WholeResponse extends Pick<HttpResponse, "status" | "ok" | "header"> {
  readonly text: string;
}

interface Idle {
  readonly connection: HttpConnection;
  /** Aborting it closes the connection. */
  readonly closing: AbortController;
  /** The value of `performance.now()` at the end of its last response. */
  readonly since: number;
}

/** A firewall may have silently dropped a connection that was idle for longer. Milliseconds. */
const MAX_IDLE = 90_000;

/** Has as many connections as the caller has had requests in flight. Disposing it closes them. */
export class HttpPool implements Disposable {
  #route: HttpRoute;
  readonly #bodies = new BodyBudget();
  readonly #open = new Set<AbortController>();
  /** The most recently used is last. */
  readonly #idle: Idle[] = [];
  #isDisposed = false;

  constructor(route: HttpRoute) {
    this.#route = route;
  }

  /** Later requests use this route, on new connections. Those in flight continue. */
  reroute(route: HttpRoute): void {
    this.#route = route;
    this.#closeIdle(() => true);
  }

  /** Sends a request and reads the response. No error repeats the path or query. */
  async send(query: Query): Promise<WholeResponse> {
    const request = { ...query, method: query.json === undefined ? "GET" : "POST" };
    const mayBeStale = this.#idle.length > 0;
    using response = await this.open(request).catch((error) => {
      // A server may close an idle connection just as the request is sent.
      if (mayBeStale && error instanceof NoResponseError) return this.open(request);
      throw error;
    });
    const { status, ok, header } = response;
    const body = query.isParsed ? limitJson(response.body) : response.body;
    return { status, ok, header, text: await this.#bodies.read(body, query.limit) };
  }

  /**
   * Sends a request once, and resolves when the headers have arrived. Disposing the response keeps
   * its connection if the body was read to the end, and otherwise closes it.
   */
  async open(request: PooledRequest): Promise<HttpResponse> {
    const { path, headers, signal } = request;
    signal.throwIfAborted();
    const route = this.#route;
    const idle = this.#takeIdle();
    const closing = idle?.closing ?? this.#track();
    const abort = () => closing.abort(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    try {
      const connection = idle?.connection ?? await this.#connect(closing);
      const response = await sendOn(connection, new URL(this.#route.url.origin + path), {
        ...request,
        headers: { ...headers, connection: "keep-alive" },
        signal: closing.signal,
      });
      // It may have been sent before the request: https://www.rfc-editor.org/rfc/rfc9110#section-15.5.9
      if (idle !== undefined && response.status === 408) {
        throw new NoResponseError("the server closed an idle connection (HTTP 408)");
      }
      return onDisposal(response, (isRead) => {
        signal.removeEventListener("abort", abort);
        const isReusable = isRead && connection.socket.writable && !closing.signal.aborted &&
          route === this.#route;
        if (isReusable) this.#idle.push({ connection, closing, since: performance.now() });
        else closing.abort();
      });
    } catch (error) {
      signal.removeEventListener("abort", abort);
      closing.abort();
      signal.throwIfAborted();
      // The others have been idle for longer, so the next attempt needs a new connection.
      if (error instanceof NoResponseError) this.#closeIdle(() => true);
      throw withHint(error);
    }
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#idle.length = 0;
    for (const closing of this.#open) closing.abort(new Error("the connection was closed"));
  }

  #takeIdle(): Idle | undefined {
    const oldest = performance.now() - MAX_IDLE;
    this.#closeIdle(({ since }) => since < oldest);
    return this.#idle.pop();
  }

  #closeIdle(matches: (idle: Idle) => boolean): void {
    for (const idle of this.#idle.filter(matches)) {
      this.#idle.splice(this.#idle.indexOf(idle), 1);
      idle.closing.abort();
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
    const drop = () => this.#closeIdle((idle) => idle.closing === closing);
    // A request has its own listeners. These are for a connection that ends while it is idle.
    connection.socket.setNoDelay(true).on("error", drop).on("end", drop).on("close", drop);
    return connection;
  }
}

/** Calls `release` when the response is first disposed, with whether its body was read to the end. */
function onDisposal(
  response: Omit<HttpResponse, typeof Symbol.dispose>,
  release: (isRead: boolean) => void,
): HttpResponse {
  let isRead = false;
  async function* body(): HttpResponse["body"] {
    yield* response.body;
    isRead = true;
  }
  const once = new DisposableStack();
  once.defer(() => release(isRead));
  return { ...response, body: body(), [Symbol.dispose]: () => once.dispose() };
}
