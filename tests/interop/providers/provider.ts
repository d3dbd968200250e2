/**
 * A provider's server. Like a shared load balancer, it chooses a certificate by SNI, and closes
 * every connection that is not TLS or names none of its sites. It counts those that are not TLS.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import net from "node:net";
import type { Authority, Pair } from "../../core/net/tls/certificates.ts";
import { StreamUpstream } from "../lib/upstreams.ts";
import { pause } from "../lib/wait.ts";

export interface ProviderOptions {
  readonly address: string;
  /** Default: 443. */
  readonly port?: number;
  /** The server names that it accepts. Without any, it is an ordinary backend without TLS. */
  readonly sites: readonly string[];
  /** The name in every certificate. Default: the site's. */
  readonly certified?: string;
  /** Whether it greets with `ADDRESS SITE` and then echoes, instead of speaking HTTP. */
  readonly isStream?: boolean;
}

/** The body of an HTTP response. */
export interface Answer {
  /** The provider's address. */
  readonly from: string;
  readonly sni: string;
  readonly host: string;
  /** How often the provider has seen this path and query. */
  readonly tries: number;
  readonly forwardedProto: string | null;
}

/** How long `/slow` takes, in milliseconds. */
const SLOW = 4000;

const HANDSHAKE_RECORD = 0x16;
const RECORD_HEADER_SIZE = 5;

/** Envoy retries `/unavailable` by default, and `/error` only if `retryOn` lists 503. */
const RESPONSES: Readonly<Record<string, ResponseInit>> = {
  "/unavailable": { headers: { "grpc-status": "14" } },
  "/error": { status: 503 },
};

export class Provider implements AsyncDisposable {
  readonly address: string;
  /** The number of requests by path and query. */
  readonly requests = new Map<string, number>();
  /** The requests that came without TLS. Each has its own connection, because that is closed. */
  plaintext = 0;
  /** A failing provider answers with 503, and a stalled one never answers. */
  condition: "working" | "failing" | "stalled" = "working";
  readonly #sitePorts = new Map<string, number>();
  readonly #stack = new AsyncDisposableStack();

  private constructor(address: string) {
    this.address = address;
  }

  static async start(issuer: Authority, options: ProviderOptions): Promise<Provider> {
    const { address, port = 443, sites, certified, isStream } = options;
    const provider = new Provider(address);
    if (sites.length === 0) {
      const place = { hostname: address, port };
      if (isStream) provider.#stack.use(new StreamUpstream({ name: address, ...place }));
      else provider.#serveHttp("", place);
      return provider;
    }
    for (const site of sites) {
      const pair = await issuer.issue({ names: `DNS:${certified ?? site}` });
      const sitePort = isStream
        ? provider.#stack.use(new StreamUpstream({ name: `${address} ${site}` }, pair)).port
        : provider.#serveHttp(site, pair);
      provider.#sitePorts.set(site, sitePort);
    }
    const front = net.createServer((client) => provider.#accept(client));
    provider.#stack.defer(() => void front.close());
    await new Promise<void>((resolve) => front.listen(port, address, resolve));
    return provider;
  }

  /** Closes the port and every connection. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  #serveHttp(site: string, more: Pair | { hostname: string; port: number }): number {
    const stop = this.#stack.adopt(new AbortController(), (one) => one.abort());
    const options = { hostname: "127.0.0.1", port: 0, onListen: () => {}, signal: stop.signal };
    return Deno.serve({ ...options, ...more }, (request) => this.#answer(request, site)).addr.port;
  }

  async #answer(request: Request, sni: string): Promise<Response> {
    const { host, pathname, search } = new URL(request.url);
    const forwardedProto = request.headers.get("x-forwarded-proto");
    const tries = (this.requests.get(pathname + search) ?? 0) + 1;
    this.requests.set(pathname + search, tries);
    if (pathname === "/slow") await pause(SLOW);
    if (this.condition === "stalled") await new Promise(() => {});
    const answer: Answer = { from: this.address, sni, host, tries, forwardedProto };
    return Response.json(answer, RESPONSES[this.condition === "failing" ? "/error" : pathname]);
  }

  #accept(client: net.Socket): void {
    this.#stack.defer(() => void client.destroy());
    client.on("error", () => client.destroy());
    let hello = Buffer.alloc(0);
    const collect = (data: Buffer): void => {
      hello = Buffer.concat([hello, data]);
      if (hello[0] !== HANDSHAKE_RECORD) {
        this.plaintext++;
        return void client.destroy();
      }
      if (!isWholeRecord(hello)) return;
      client.off("data", collect);
      this.#forward(client, hello);
    };
    client.on("data", collect);
  }

  #forward(client: net.Socket, hello: Buffer): void {
    const site = this.#sitePorts.keys().find((name) => hello.includes(serverNameEntry(name)));
    if (site === undefined) return void client.destroy();
    const server = net.connect(this.#sitePorts.get(site)!, "127.0.0.1");
    server.on("error", () => client.destroy());
    client.on("close", () => server.destroy());
    server.write(hello);
    client.pipe(server).pipe(client);
  }
}

function isWholeRecord(bytes: Buffer): boolean {
  return bytes.length >= RECORD_HEADER_SIZE &&
    bytes.length >= RECORD_HEADER_SIZE + bytes.readUInt16BE(3);
}

/** https://www.rfc-editor.org/rfc/rfc6066#section-3 */
function serverNameEntry(name: string): Buffer {
  return Buffer.concat([Buffer.from([0, 0, name.length]), Buffer.from(name)]);
}
