/**
 * Upstream servers that respond with their name. They can listen on different loopback addresses
 * (127.0.0.2 and so on) to share a port number.
 *
 * @module
 */
import { assertMatch, assertRejects } from "@std/assert";

export interface UpstreamOptions {
  /** Included in every response. */
  readonly name: string;
  /** Defaults to 127.0.0.1. */
  readonly hostname?: string;
  /** Defaults to a free port. */
  readonly port?: number;
}

/** A certificate and its key, in PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/** The request details that an HTTP upstream echoes. */
export interface Echo {
  /** The name of the upstream. */
  readonly who: string;
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  /** The Host header. */
  readonly host: string;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * An upstream that speaks HTTP/1.1 and HTTP/2 (with prior knowledge if plaintext). It responds with
 * an {@link Echo}, except on `/hold`, where it sends a line with its name and then a line with
 * `done` once {@link HttpUpstream.release} is called.
 */
export class HttpUpstream implements AsyncDisposable {
  readonly name: string;
  readonly #server: Deno.HttpServer<Deno.NetAddr>;
  readonly #cut = new AbortController();
  #released = Promise.withResolvers<void>();
  #held = 0;
  #requests = 0;

  constructor(options: UpstreamOptions, tls: KeyPair | undefined = undefined) {
    this.name = options.name;
    this.#server = Deno.serve({
      hostname: options.hostname ?? "127.0.0.1",
      port: options.port ?? 0,
      onListen: () => {},
      signal: this.#cut.signal,
      ...tls,
    }, (request) => this.#answer(request));
  }

  get hostname(): string {
    return this.#server.addr.hostname;
  }

  get port(): number {
    return this.#server.addr.port;
  }

  /** The number of `/hold` requests in progress. */
  get held(): number {
    return this.#held;
  }

  /** The number of requests received, including held ones. */
  get requests(): number {
    return this.#requests;
  }

  /** Completes all held requests. */
  release(): void {
    this.#released.resolve();
    this.#released = Promise.withResolvers();
  }

  /** Stops the server after its in-flight requests complete. */
  async end(): Promise<void> {
    await this.#server.shutdown();
  }

  /** Stops the server immediately and aborts its in-flight requests. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#cut.abort();
    this.release();
    await this.#server.finished;
  }

  #answer(request: Request): Response {
    this.#requests++;
    const url = new URL(request.url);
    if (url.pathname === "/hold") return new Response(this.#hold());
    const echo: Echo = {
      who: this.name,
      method: request.method,
      path: url.pathname + url.search,
      host: request.headers.get("host") ?? url.host,
      headers: Object.fromEntries(request.headers),
    };
    return Response.json(echo, { headers: { "x-who": this.name } });
  }

  async *#lines(): AsyncGenerator<string> {
    this.#held++;
    try {
      yield `${this.name}\n`;
      await this.#released.promise;
      yield "done\n";
    } finally {
      this.#held--;
    }
  }

  #hold(): ReadableStream<Uint8Array> {
    return ReadableStream.from(this.#lines()).pipeThrough(new TextEncoderStream());
  }
}

/** A TCP or TLS upstream that sends a line with its name and then echoes its input. */
export class StreamUpstream implements AsyncDisposable {
  readonly name: string;
  readonly #listener: Deno.Listener;
  readonly #open = new Set<Deno.Conn>();
  readonly #ended: Promise<void>;

  constructor(options: UpstreamOptions, tls: KeyPair | undefined = undefined) {
    this.name = options.name;
    const where = { hostname: options.hostname ?? "127.0.0.1", port: options.port ?? 0 };
    this.#listener = tls === undefined ? Deno.listen(where) : Deno.listenTls({ ...where, ...tls });
    this.#ended = this.#serve();
  }

  get hostname(): string {
    return (this.#listener.addr as Deno.NetAddr).hostname;
  }

  get port(): number {
    return (this.#listener.addr as Deno.NetAddr).port;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listener.close();
    for (const conn of this.#open) conn.close();
    await this.#ended;
  }

  async #serve(): Promise<void> {
    const all: Promise<void>[] = [];
    for await (const conn of this.#listener) all.push(this.#talk(conn));
    await Promise.all(all);
  }

  async #talk(conn: Deno.Conn): Promise<void> {
    this.#open.add(conn);
    try {
      await conn.write(new TextEncoder().encode(`${this.name}\n`));
      await conn.readable.pipeTo(conn.writable);
    } catch {
      /* the client disconnected */
    } finally {
      this.#open.delete(conn);
      try {
        conn.close();
      } catch { /* already closed */ }
    }
  }
}

/** A connection to a stream upstream through a proxy. */
export interface StreamCall {
  /** The `host:port` of the proxy's listener. */
  readonly at: string;
  /** The server name and trusted CAs (PEM). If absent, plain TCP is used. */
  readonly tls?: { readonly serverName: string; readonly caCerts: readonly string[] };
}

/**
 * Sends a line and returns the name of the upstream that echoed it. Rejects if the echo differs.
 */
export async function callStream({ at, tls }: StreamCall): Promise<string> {
  const { hostname, port } = new URL(`http://${at}`);
  let conn: Deno.Conn = await Deno.connect({ hostname, port: Number(port) });
  try {
    if (tls !== undefined) {
      const { serverName, caCerts } = tls;
      const secure = await Deno.startTls(conn as Deno.TcpConn, {
        hostname: serverName,
        caCerts: [...caCerts],
      });
      conn = secure;
    }
    const lines = linesOf(conn);
    const who = (await lines.next()).value;
    if (who === undefined) throw new Deno.errors.UnexpectedEof("closed before the greeting");
    const line = crypto.randomUUID();
    await conn.write(new TextEncoder().encode(`${line}\n`));
    const back = (await lines.next()).value;
    if (back !== line) {
      throw new Error(`${who} echoed ${back}, expected ${line}`);
    }
    return who;
  } finally {
    conn.close();
  }
}

/**
 * Asserts that the proxy accepted the connection of a {@link callStream}, and closed it without an
 * answer. The kernel turns that into a reset if the proxy left bytes unread.
 */
export async function assertClosedUnanswered(call: () => Promise<unknown>): Promise<void> {
  const error = await assertRejects(call, Error);
  assertMatch(String(error), /^(UnexpectedEof|ConnectionReset):/);
}

export async function* linesOf(conn: Deno.Conn): AsyncGenerator<string, undefined> {
  const decoder = new TextDecoder();
  const buffer = new Uint8Array(4096);
  let rest = "";
  while (true) {
    const size = await conn.read(buffer);
    if (size === null) return undefined;
    const lines = (rest + decoder.decode(buffer.subarray(0, size), { stream: true })).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
}
