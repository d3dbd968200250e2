/**
 * A plaintext proxy in front of the API server that can answer, delay or break requests.
 *
 * @module
 */
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { Kube } from "../lib/kube.ts";

export interface ProxiedRequest {
  readonly method: string;
  /** An interceptor may change it. */
  readonly url: URL;
  readonly isWatch: boolean;
  readonly authorization: string | undefined;
  /** The value of `performance.now()` on arrival. */
  readonly at: number;
}

/** Returns a response, or undefined to forward the request. */
export type Interceptor = (
  request: ProxiedRequest,
) => Response | undefined | Promise<Response | undefined>;

const REQUEST_HEADERS = ["authorization", "accept", "content-type"];
const RESPONSE_HEADERS = ["content-type", "date", "retry-after"];

export class ApiProxy implements AsyncDisposable {
  intercept: Interceptor = () => undefined;
  readonly #kube: Kube;
  readonly #client: Deno.HttpClient;
  readonly #server = http.createServer((request, response) => {
    this.#serve(request, response).catch(() => response.destroy());
  });
  readonly #watches = new Map<http.ServerResponse, URL>();
  readonly #silenced = new WeakSet<http.ServerResponse>();

  private constructor(kube: Kube) {
    this.#kube = kube;
    this.#client = Deno.createHttpClient({ caCerts: [kube.credentials.ca] });
  }

  static async start(kube: Kube): Promise<ApiProxy> {
    const proxy = new ApiProxy(kube);
    await once(proxy.#server.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Closes the connections of the open watches. */
  cutWatches(): void {
    for (const response of this.#watches.keys()) response.destroy();
  }

  /** Stops forwarding the open watches, and leaves their connections open. */
  silenceWatches(plural = ""): void {
    for (const [response, { pathname }] of this.#watches) {
      if (pathname.endsWith(plural)) this.#silenced.add(response);
    }
  }

  /** Answers every request with a 503, until the returned function is called. */
  fail(): () => void {
    this.intercept = () => new Response("no backend", { status: 503 });
    this.cutWatches();
    return () => this.intercept = () => undefined;
  }

  /** Delays the matching requests until `release` is called. */
  delay(matches: (request: ProxiedRequest) => boolean) {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    const delayed: ProxiedRequest[] = [];
    this.intercept = (request) => matches(request) ? (delayed.push(request), promise) : undefined;
    return { delayed, release: () => resolve(undefined) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close();
    this.#server.closeAllConnections();
    await once(this.#server, "close");
    this.#client.close();
  }

  async #serve(incoming: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const url = new URL(this.#kube.url + incoming.url);
    const isWatch = url.searchParams.has("watch");
    const { method = "", headers: { authorization } } = incoming;
    const request = { method, url, isWatch, authorization, at: performance.now() };
    const abort = new AbortController();
    if (isWatch) this.#watches.set(response, url);
    response.on("close", () => {
      this.#watches.delete(response);
      abort.abort();
    });
    const body = await text(incoming);
    const answer = await this.intercept(request) ?? await fetch(url, {
      client: this.#client,
      method,
      headers: REQUEST_HEADERS.flatMap((name) =>
        name in incoming.headers ? [[name, `${incoming.headers[name]}`]] : []
      ),
      body: body || null,
      signal: abort.signal,
    });
    const isSilenced = () => this.#silenced.has(response);
    const headers = [...answer.headers].filter(([name]) => RESPONSE_HEADERS.includes(name));
    response.writeHead(answer.status, Object.fromEntries(headers)).flushHeaders();
    for await (const chunk of answer.body ?? []) if (!isSilenced()) response.write(chunk);
    if (!isSilenced()) response.end();
  }
}
