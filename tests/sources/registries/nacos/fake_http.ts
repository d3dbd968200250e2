/**
 * The HTTP port of the fake Nacos: logins, and the admin lists that `pinnace check` reads.
 *
 * @module
 */
import type { Pair } from "../../../core/net/tls/certificates.ts";

export interface FakeHttpOptions {
  /** Default: 3. */
  readonly version?: "2.0" | "2.5" | "3";
  /** Turns authentication on, for the user `reader`. */
  readonly password?: string;
  readonly contextPath?: string;
  readonly https?: Pair;
  /** Default: a free port. */
  readonly port?: number;
}

/** The lifetime of a token, in seconds. */
export const TOKEN_TTL = 18_000;

type Listed = readonly { readonly namespace: string; readonly groupName: string }[];

export class FakeHttp implements AsyncDisposable {
  password: string | undefined;
  /** The tokens that are valid. */
  readonly tokens = new Set<string>();
  /** The path of each request. */
  readonly paths: string[] = [];
  /** Display names by ID. */
  readonly namespaces = new Map([["public", "public"]]);
  /** If set, every request gets this status. */
  status: number | undefined;
  logins = 0;
  readonly #options: FakeHttpOptions;
  readonly #services: () => Listed;
  readonly #server: Deno.HttpServer<Deno.NetAddr>;

  constructor(options: FakeHttpOptions, services: () => Listed) {
    this.#options = options;
    this.#services = services;
    this.password = options.password;
    const at = { hostname: "127.0.0.1", port: options.port ?? 0, onListen() {}, ...options.https };
    this.#server = Deno.serve(at, (request) => this.#answer(request));
  }

  get port(): number {
    return this.#server.addr.port;
  }

  accepts(token: string | null | undefined): boolean {
    return this.password === undefined || this.tokens.has(token ?? "");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
  }

  async #answer(request: Request): Promise<Response> {
    const { version = "3", contextPath = "/nacos" } = this.#options;
    const { pathname, searchParams } = new URL(request.url);
    const form = new URLSearchParams(await request.text());
    this.paths.push(pathname);
    if (this.status !== undefined) return new Response(null, { status: this.status });
    const isV3 = version === "3";
    const is = (v3: string, v1: string) => pathname === `${contextPath}/${isV3 ? v3 : v1}`;
    if (is("v3/auth/user/login", "v1/auth/login")) {
      if (form.get("username") !== "reader" || form.get("password") !== this.password) {
        return new Response(`user not found: ${form}`, { status: isV3 ? 500 : 403 });
      }
      const accessToken = `secret-token-${++this.logins}`;
      this.tokens.add(accessToken);
      return Response.json({ accessToken, tokenTtl: TOKEN_TTL });
    }
    const guarded = (body: object) =>
      Response.json(body, { status: this.accepts(request.headers.get("accessToken")) ? 200 : 403 });
    if (is("v3/admin/core/namespace/list", "v1/console/namespaces")) {
      const data = Array.from(this.namespaces, ([id, namespaceShowName]) => {
        return { namespace: id === "public" && !isV3 ? "" : id, namespaceShowName };
      });
      return guarded({ data });
    }
    if (is("v3/admin/ns/service/list", "v1/ns/catalog/services")) {
      const items = this.#services().filter((one) =>
        one.namespace === searchParams.get("namespaceId")
      );
      return guarded(isV3 ? { data: { pageItems: items } } : { serviceList: items });
    }
    return isV3
      ? new Response(`caused: No static resource ${pathname}.;`, { status: 500 })
      : new Response(null, { status: 404 });
  }
}
