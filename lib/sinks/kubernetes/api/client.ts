/** Calls a Kubernetes API server, with authentication, deadlines and retries. */
import { type Clock, monotonicClock } from "../../../base/clock.ts";
import { Semaphore } from "../../../base/semaphore.ts";
import { truncate } from "../../../base/text.ts";
import { readToken } from "../../../base/token_file.ts";
import { untilAborted } from "../../../base/until_aborted.ts";
import { VERSION } from "../../../base/version.ts";
import { ApiError, OutageError } from "./errors.ts";
import { createHttpClient, describeFetchError } from "./http_client.ts";
import type { ClusterAccess } from "./kubeconfig.ts";

export interface ApiRequest {
  /** Default: GET. */
  readonly method?: string;
  /** The path and query. */
  readonly path: string;
  readonly body?: unknown;
  /** Default for both: JSON. */
  readonly contentType?: string;
  readonly accept?: string;
  /** Skips the queue, so that a backlog of writes cannot delay it. */
  readonly urgent?: boolean;
  /** Reports a failed connection or a 401 at once, instead of trying again. */
  readonly failFast?: boolean;
  /** Awaited before each attempt. If it rejects, the request is not sent. */
  readonly precondition?: (() => Promise<void>) | undefined;
  /** Longest silence within the response body, in milliseconds. Default: {@link TIMEOUT}. */
  readonly idleTimeout?: number;
}

/** An open response, as text. Disposing it ends the request. */
export interface ApiResponse extends Disposable {
  readonly text: AsyncGenerator<string, void, void>;
}

/** The requests that may be in flight, apart from open watches and urgent ones. */
export const MAX_IN_FLIGHT = 16;

/** Milliseconds. Longer than the default timeout of an admission webhook. */
export const TIMEOUT = 15_000;

/** The waits before each retry of a failed connection or a 502, 503 or 504, in milliseconds. */
const RETRY_DELAYS = [50, 250, 1000];

/** A throttled request is retried until it has waited this long, in milliseconds. */
const MAX_THROTTLED = 60_000;

/** How long a token from a file is reused, in milliseconds. */
const TOKEN_LIFETIME = 10_000;

/** Maximum length of a response and of a quoted error, in UTF-16 code units. */
const MAX_RESPONSE = 256 * 1024 * 1024;
const MAX_MESSAGE = 1000;

/** A response of up to this many bytes is read in one piece. */
const MAX_UNSTREAMED = 16 * 1024;

/** A client for one server. Every request must be safe to send twice. */
export class ApiClient implements Disposable {
  readonly access: ClusterAccess;
  readonly #clock: Clock;
  readonly #http: Deno.HttpClient;
  readonly #slots = new Semaphore(MAX_IN_FLIGHT);
  #token: { readonly value: Promise<string>; readonly at: number } | undefined;
  #serverClockOffset = 0;

  constructor(access: ClusterAccess, clock: Clock = monotonicClock) {
    this.access = access;
    this.#clock = clock;
    this.#http = createHttpClient(access);
  }

  /** The server's time as of its last response, to about a second. Milliseconds since the epoch. */
  get serverTime(): number {
    return this.#clock.now() + this.#serverClockOffset;
  }

  /** Returns the JSON response. Rejects with an ApiError, an OutageError or the signal's reason. */
  async call<T>(request: ApiRequest, signal: AbortSignal): Promise<T> {
    using response = await this.open(request, signal);
    const text = await readAll(response);
    try {
      return JSON.parse(text);
    } catch {
      throw this.#outage("the response is not JSON; check that this is a Kubernetes API server");
    }
  }

  /** Like {@link call}, but resolves once the headers of a successful response have arrived. */
  async open(request: ApiRequest, signal: AbortSignal): Promise<ApiResponse> {
    using _slot = request.urgent ? undefined : await this.#slots.acquire(signal);
    const delays = request.failFast ? [] : [...RETRY_DELAYS];
    let throttled = 0;
    while (true) {
      await request.precondition?.();
      const result = await this.#attempt(request, signal);
      if ("text" in result) return result;
      const { reason, retryAfter } = result;
      const delay = retryAfter ?? delays.shift();
      throttled += retryAfter ?? 0;
      if (delay === undefined || throttled > MAX_THROTTLED) throw this.#outage(reason);
      await this.#clock.sleep(delay, signal);
    }
  }

  [Symbol.dispose](): void {
    this.#http.close();
  }

  /** Sends the request once. Returns the reason for a failure that a retry may fix. */
  async #attempt(
    request: ApiRequest,
    signal: AbortSignal,
  ): Promise<ApiResponse | { readonly reason: string; readonly retryAfter?: number }> {
    const headers = await this.#headers(request);
    signal.throwIfAborted();
    using stack = new DisposableStack();
    const deadline = stack.use(new Deadline(signal, this.#clock));
    deadline.restart(TIMEOUT, () => this.#outage(`no response within ${TIMEOUT / 1000} s`));
    let response: Response;
    try {
      response = await fetch(this.access.server + request.path, {
        client: this.#http,
        method: request.method ?? "GET",
        headers,
        redirect: "manual", // a redirect would take the token to another server
        signal: deadline.signal,
        ...(request.body !== undefined && { body: JSON.stringify(request.body) }),
      });
    } catch (error) {
      deadline.signal.throwIfAborted();
      return { reason: describeFetchError(error, this.access) };
    }
    const date = Date.parse(response.headers.get("date") ?? "");
    if (!Number.isNaN(date)) this.#serverClockOffset = date - this.#clock.now();
    const text = this.#read(response, deadline, request.idleTimeout ?? TIMEOUT);
    if (response.ok) {
      const open = stack.move();
      return { text, [Symbol.dispose]: () => open.dispose() };
    }
    const { status } = response;
    const message = messageOf(await readAll({ text })) || `HTTP ${status}`;
    if (status === 401) {
      this.#token = undefined;
      return { reason: "the credentials are not accepted; renew the token or the certificate" };
    }
    if (status === 429) {
      const seconds = Math.max(1, Number(response.headers.get("retry-after")) || 1);
      const reason = "requests are throttled (HTTP 429); check API Priority and Fairness";
      return { reason, retryAfter: 1000 * seconds };
    }
    if (status < 400 || status > 501) return { reason: `HTTP ${status}: ${message}` };
    throw new ApiError(status, message);
  }

  async *#read(response: Response, deadline: Deadline, idle: number): ApiResponse["text"] {
    const silence = () => this.#outage(`the response stalled for ${idle / 1000} s`);
    try {
      // Setting up a stream costs more than the rest of a small request.
      if (Number(response.headers.get("content-length") ?? Infinity) <= MAX_UNSTREAMED) {
        return yield await untilAborted(response.text(), deadline.signal);
      }
      const decoder = new TextDecoder();
      const reader = response.body?.getReader();
      // The runtime drops the signal of a `fetch` once its Response is garbage-collected.
      deadline.signal.addEventListener("abort", () => void reader?.cancel().catch(() => {}));
      while (reader !== undefined && !deadline.signal.aborted) {
        deadline.restart(idle, silence);
        const { done, value } = await reader.read();
        if (done) break;
        yield decoder.decode(value, { stream: true });
      }
      deadline.signal.throwIfAborted();
    } catch {
      deadline.signal.throwIfAborted();
      throw this.#outage("the connection closed before the response was complete");
    }
  }

  async #headers({ accept, body, contentType }: ApiRequest): Promise<Record<string, string>> {
    const token = await this.#currentToken();
    return {
      "accept": accept ?? "application/json",
      "user-agent": `pinnace/${VERSION}`,
      ...(body !== undefined && { "content-type": contentType ?? "application/json" }),
      ...(token && { authorization: `Bearer ${token}` }),
    };
  }

  #currentToken(): Promise<string> | string | undefined {
    const { token, tokenFile } = this.access;
    if (tokenFile === undefined) return token;
    const now = this.#clock.now();
    if (this.#token === undefined || now - this.#token.at > TOKEN_LIFETIME) {
      this.#token = { value: readToken(tokenFile), at: now };
    }
    return this.#token.value;
  }

  #outage(reason: string): OutageError {
    return new OutageError(`${this.access.server}: ${reason}`);
  }
}

/** A signal that follows a parent signal and a restartable timer. Disposing it aborts it. */
class Deadline implements Disposable {
  readonly #abort = new AbortController();
  readonly #clock: Clock;
  #timer: AbortController | undefined;

  constructor(parent: AbortSignal, clock: Clock) {
    this.#clock = clock;
    const abort = () => this.#abort.abort(parent.reason);
    parent.addEventListener("abort", abort, { signal: this.#abort.signal });
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  restart(ms: number, reason: () => Error): void {
    this.#timer?.abort(null);
    if (this.signal.aborted) return;
    const { signal } = this.#timer = new AbortController();
    void this.#clock.sleep(ms, signal).then(() => signal.aborted || this.#abort.abort(reason()));
  }

  [Symbol.dispose](): void {
    this.#timer?.abort(null);
    this.#abort.abort(null);
  }
}

async function readAll({ text }: Pick<ApiResponse, "text">): Promise<string> {
  let all = "";
  for await (const piece of text) {
    all += piece;
    if (all.length > MAX_RESPONSE) {
      throw new OutageError(`a response exceeds ${MAX_RESPONSE} bytes`);
    }
  }
  return all;
}

/** Returns the message of a `Status` object. Some errors are plain text instead. */
function messageOf(body: string): string {
  let message = body;
  try {
    message = String(JSON.parse(body).message ?? body);
  } catch { /* plain text */ }
  return truncate(message.trim().replace(/\s+/g, " "), MAX_MESSAGE);
}
