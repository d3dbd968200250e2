/** Requests to one Consul agent: the token, time and size limits, and the checks of each answer. */
import { backoffDelay } from "../../../base/util/backoff.ts";
import type { Clock } from "../../../base/util/clock.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { Semaphore } from "../../../base/util/semaphore.ts";
import { truncate } from "../../../base/util/text.ts";
import { readToken } from "../../../base/util/token_file.ts";
import { describeStatus } from "../../../core/net/http/client.ts";
import type { HttpTarget } from "../../../core/net/http/json_call.ts";
import { HttpPool, type WholeResponse } from "../../../core/net/http/pool.ts";
import { within } from "../../../core/plugin/diagnosis/network.ts";
import { parseDenials, type Query, type Resource } from "./queries.ts";

/** The non-blocking requests in flight. Each needs a connection, as does each blocking query. */
export const PARALLEL_READS = 4;

/** The time for a request, or for a blocking query after its wait. Milliseconds. */
export const TIMEOUT = 10_000;

/** How long a blocking query waits, in milliseconds. Some proxies allow only 15 s by default. */
const WAIT = 12_000;

/** The size limit of a response, in bytes. */
const MAX_RESPONSE = 64 * 1024 * 1024;

/** The delays after HTTP 429, and their number. */
const THROTTLED = { initial: 100, max: 800, retries: 4 };

/** The oldest acceptable answer of a follower, in milliseconds. */
const MAX_STALENESS = 5000;

/** Consul's limit on the resources of one authorization request. */
const MAX_RESOURCES = 64;

export interface ConsulAnswer<T> {
  readonly value: T;
  /** The Raft index of the last change that could affect the value. */
  readonly index: number;
  /** Whether ACLs have removed a part. Only Consul 1.11 and later say so, and only to a token. */
  readonly isFiltered: boolean;
  /** The length of the body. */
  readonly size: number;
}

export type Denials = readonly Resource[] | "no ACLs" | "unknown";

/** The server answered, but not with a usable value. */
export class ResponseError extends Error {
  override readonly name = "ResponseError";

  /** `serverText` is the explanation that Consul or a proxy gave, if any. */
  constructor(message: string, readonly status: number, readonly serverText = "") {
    super(message);
  }
}

/** The headers of an answer show that its server has no contact with a Raft leader. */
export class NoLeaderError extends ResponseError {}

export interface ApiOptions {
  readonly datacenter: string | undefined;
  readonly clock: Clock;
  /** Replaces {@link TIMEOUT}. */
  readonly timeout?: number | undefined;
}

/** Disposing it closes its connections and fails the requests in flight. */
export class ConsulApi implements Disposable {
  readonly #target: HttpTarget;
  readonly #options: ApiOptions;
  readonly #pool: HttpPool;
  readonly #slots = new Semaphore(PARALLEL_READS);
  readonly #closed = new AbortController();
  #token: string | undefined;

  constructor(target: HttpTarget, options: ApiOptions) {
    this.#target = target;
    this.#options = options;
    this.#pool = new HttpPool(target);
  }

  /** Reads the token file, if there is one. Returns whether the token has changed. */
  async loadToken(): Promise<boolean> {
    const { tokenFile } = this.#target;
    if (tokenFile === undefined) return false;
    const token = await readToken(tokenFile);
    const isNew = token !== this.#token;
    this.#token = token;
    return isNew;
  }

  async read<T>(query: Query<T>): Promise<ConsulAnswer<T>> {
    using _slot = await this.#slots.acquire(this.#closed.signal);
    return toAnswer(query, await this.#send(query));
  }

  /** Answers when the query's index exceeds `index`, or after {@link WAIT}. 0 answers at once. */
  async watch<T>(query: Query<T>, index: number): Promise<ConsulAnswer<T>> {
    const params = { ...query.params, index: String(index), wait: `${WAIT / 1000}s` };
    // Consul adds up to a sixteenth to the wait.
    const wait = index === 0 ? 0 : WAIT + WAIT / 16;
    return toAnswer(query, await this.#send({ ...query, params }, { wait }));
  }

  /** Asks which of the resources the token may not read, on a route that Consul's UI uses. */
  async denied(resources: readonly Resource[]): Promise<Denials> {
    const denied: Resource[] = [];
    for (let at = 0; at < resources.length; at += MAX_RESOURCES) {
      const part = resources.slice(at, at + MAX_RESOURCES);
      const json = JSON.stringify(part.map((resource) => ({ ...resource, Access: "read" })));
      using _slot = await this.#slots.acquire(this.#closed.signal);
      try {
        const { text } = await this.#send({ path: "internal/acl/authorize" }, { json });
        denied.push(...parseDenials(text));
      } catch (error) {
        if (!(error instanceof ResponseError) || isTransient(error.status)) throw error;
        return error.serverText.includes("ACL support disabled") ? "no ACLs" : "unknown";
      }
    }
    return denied;
  }

  [Symbol.dispose](): void {
    this.#closed.abort(new Error("the connection was closed"));
    this.#pool[Symbol.dispose]();
  }

  async #send(
    { path: route, params, isScanned }: Omit<Query<unknown>, "parse">,
    { wait = 0, ...body }: { readonly wait?: number; readonly json?: string } = {},
  ): Promise<WholeResponse> {
    const { datacenter, clock, timeout = TIMEOUT } = this.#options;
    // Without `leader`, an agent with discovery_max_stale would let any follower answer.
    const query = new URLSearchParams({ ...params, ...(datacenter && { dc: datacenter }) });
    query.set("leader", "");
    const path = `${this.#target.url.pathname.replace(/\/$/, "")}/v1/${route}?${query}`;
    for (let attempt = 1;; attempt++) {
      const token = this.#token;
      const headers = token === undefined ? {} : { "x-consul-token": token };
      const request = { path, headers, ...body, limit: MAX_RESPONSE, isParsed: !isScanned };
      const response = await within(
        Math.ceil(wait / 1000) * 1000 + timeout,
        clock,
        (signal) => this.#pool.send({ ...request, signal }),
      );
      if (response.ok) return response;
      // The token may have been replaced and revoked since the request began.
      if (response.status === 403) await this.loadToken();
      const isThrottled = response.status === 429;
      if (attempt > THROTTLED.retries || (!isThrottled && token === this.#token)) {
        throw this.#errorOf(response, token);
      }
      if (isThrottled) await clock.sleep(backoffDelay(attempt, 0, THROTTLED), this.#closed.signal);
    }
  }

  #errorOf(response: WholeResponse, token: string | undefined): ResponseError {
    const status = describeStatus("Consul", this.#target, response);
    const text = token === undefined ? response.text : response.text.replaceAll(token, "(token)");
    const [line = ""] = text.trim().split("\n", 1);
    const isPage = line === "" || line.startsWith("<");
    if (isPage) return new ResponseError(status, response.status);
    const serverText = escapeControls(truncate(line, 200));
    return new ResponseError(`${status}: ${serverText}`, response.status, serverText);
  }
}

function isTransient(status: number): boolean {
  return status === 429 || (status >= 500 && status !== 501);
}

function toAnswer<T>(query: Query<T>, { status, header, text }: WholeResponse): ConsulAnswer<T> {
  const fail = (message: string) => new ResponseError(message, status);
  const index = Number(header("x-consul-index") || NaN);
  if (!Number.isSafeInteger(index) || index < 0) {
    throw fail("the response has no X-Consul-Index header, so it is not from Consul's HTTP API");
  }
  if (header("x-consul-knownleader") === "false") {
    throw new NoLeaderError("Consul has no leader", status);
  }
  const staleness = Number(header("x-consul-lastcontact"));
  if (staleness > MAX_STALENESS) {
    const message = `the answer is from a follower that lost its leader ${staleness} ms ago`;
    throw new NoLeaderError(message, status);
  }
  const isFiltered = header("x-consul-results-filtered-by-acls") === "true";
  try {
    // A blocking query with index 0 would not block.
    return { value: query.parse(text), index: Math.max(1, index), isFiltered, size: text.length };
  } catch (error) {
    throw fail((error as Error).message);
  }
}
