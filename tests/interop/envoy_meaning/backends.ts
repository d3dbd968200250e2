/**
 * One server behind every address. It accepts HTTP/1, HTTP/2, TLS and opaque bytes on any port, and
 * records what arrives.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** The header that ties an arrival to its probe. Opaque bytes carry `ID_HEADER=id;` instead. */
export const ID_HEADER = "x-probe";

/** On these ports the server speaks first. */
export const GREETING_PORTS: readonly number[] = [3306, 2525];

/** The headers of every response, for rules to change. */
const RESPONSE_HEADERS = { "x-from": "backend", "x-old": "old" };

/** Headers that are random or describe the proxy. */
const IGNORED_HEADERS = /^(x-probe|x-request-id|x-envoy-.*|host)$/;

type Header = readonly [name: string, value: string];

export class Backends {
  readonly #ports = new Set<number>();
  readonly #arrivals = new Map<string, Set<string>>();
  /** The description of each relayed connection, by {@link relayKey}. */
  readonly #relayed = new Map<string, string>();
  readonly #http2: number;
  readonly #tls: number;

  /** The servers run until the process exits. */
  constructor(keyPair: Deno.TlsCertifiedKeyPem) {
    const local = { hostname: "127.0.0.1", port: 0 };
    this.#http2 = Deno.serve({ ...local, onListen() {} }, (request, { remoteAddr }) => {
      const [, host, path] = /^\w+:\/\/([^/]*)(.*)$/.exec(request.url)!;
      const place = `${this.#relayed.get(relayKey(remoteAddr.port, this.#http2))} HTTP/2`;
      this.#recordRequest(place, `${request.method} ${host} ${path}`, [...request.headers]);
      return new Response(null, { headers: RESPONSE_HEADERS });
    }).addr.port;
    const tls = Deno.listenTls({ ...local, ...keyPair, alpnProtocols: ["h2", "http/1.1"] });
    this.#tls = tls.addr.port;
    this.#accept(tls, (conn) => this.#relayed.get(relayKey(conn.remoteAddr.port, this.#tls))!);
  }

  /** Starts listening on the ports that are not open yet. */
  open(ports: readonly number[]): void {
    for (const port of new Set(ports).difference(this.#ports)) {
      this.#ports.add(port);
      const listener = Deno.listen({ hostname: "0.0.0.0", port, tcpBacklog: 4096 });
      this.#accept(listener, (conn) => `${conn.localAddr.hostname}:${port}`);
    }
  }

  /** Returns the distinct arrivals of a probe, mirrored copies included. */
  arrivals(id: string): ReadonlySet<string> {
    return this.#arrivals.get(id) ?? new Set();
  }

  forget(): void {
    this.#arrivals.clear();
  }

  async #accept(
    listener: AsyncIterable<Deno.Conn<Deno.NetAddr>>,
    placeOf: (conn: Deno.Conn<Deno.NetAddr>) => string,
  ): Promise<void> {
    for await (const conn of listener) {
      // Envoy resets connections, and rejects the certificate for some names.
      this.#serve(conn, () => placeOf(conn)).catch(() => {}).finally(() => close(conn));
    }
  }

  async #serve(conn: Deno.Conn<Deno.NetAddr>, place: () => string): Promise<void> {
    if (GREETING_PORTS.includes(conn.localAddr.port)) return await write(conn, `hi ${place()}\n`);
    for (let text = await read(conn); text !== ""; text = await read(conn)) {
      const id = new RegExp(`${ID_HEADER}=(.*?);`).exec(text)?.[1];
      if (id !== undefined) {
        this.#record(id, `backend ${place()} bytes`);
        return await write(conn, "ok\n");
      }
      if (text.startsWith("\x16")) {
        return await this.#relay(
          conn,
          text,
          this.#tls,
          `${place()} TLS(${serverName(text).toLowerCase()})`,
        );
      }
      if (text.startsWith("PRI ")) return await this.#relay(conn, text, this.#http2, place());
      await write(conn, this.#answer(text, place()));
    }
  }

  /** Answers an HTTP/1 request. Probes have no body, and are small enough for one read. */
  #answer(text: string, place: string): string {
    const { first, headers } = parseHead(text);
    const [method, path, version] = first.split(" ");
    const { host, upgrade } = Object.fromEntries(headers);
    this.#recordRequest(`${place} ${version}`, `${method} ${host} ${path}`, headers);
    const lines = upgrade === "websocket"
      ? ["HTTP/1.1 101 Switching Protocols", "connection: upgrade", "upgrade: websocket"]
      : ["HTTP/1.1 200 OK", "content-length: 0"];
    const own = Object.entries(RESPONSE_HEADERS).map((header) => header.join(": "));
    return [...lines, ...own, "", ""].join("\r\n");
  }

  async #relay(conn: Deno.Conn, first: string, port: number, place: string): Promise<void> {
    const inner = await Deno.connect({ hostname: "127.0.0.1", port });
    this.#relayed.set(relayKey(inner.localAddr.port, port), place);
    await write(inner, first);
    const copy = async (from: Deno.Conn, to: Deno.Conn) => {
      for (let text = await read(from); text !== ""; text = await read(from)) await write(to, text);
    };
    await Promise.race([copy(conn, inner), copy(inner, conn)]).finally(() => close(inner));
  }

  #recordRequest(place: string, request: string, headers: readonly Header[]): void {
    const id = headers.find(([name]) => name === ID_HEADER)?.[1] ?? "";
    this.#record(id, `backend ${place} ${request} ${showHeaders(headers, IGNORED_HEADERS)}`);
  }

  #record(id: string, arrival: string): void {
    this.#arrivals.set(id, (this.#arrivals.get(id) ?? new Set<string>()).add(arrival));
  }
}

/** Names a relayed connection. Linux may give connections to two servers the same local port. */
function relayKey(localPort: number, serverPort: number): string {
  return `${localPort} ${serverPort}`;
}

/** Parses the head of an HTTP/1 message. Header names become lower case. */
export function parseHead(text: string): { first: string; headers: Header[] } {
  const [first, ...lines] = text.split("\r\n\r\n")[0]!.split("\r\n");
  const headers = lines.map((line): Header => {
    const colon = line.indexOf(":");
    return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
  });
  return { first: first!, headers };
}

/** Formats headers sorted by name. Repeated headers keep their order. */
export function showHeaders(headers: readonly Header[], ignored: RegExp): string {
  const kept = headers.filter(([name]) => !ignored.test(name));
  kept.sort(([a], [b]) => a.localeCompare(b));
  return `{${kept.map((header) => header.join("=")).join(" ")}}`;
}

/** Returns the SNI name of a ClientHello, or "" if it has none. */
function serverName(text: string): string {
  const hello = Buffer.from(text, "latin1");
  let at = 44 + hello[43]!; // after the session id
  at += 2 + hello.readUInt16BE(at); // cipher suites
  at += 1 + hello[at]! + 2; // compression methods, and the length of the extensions
  for (; at + 4 <= hello.length; at += 4 + hello.readUInt16BE(at + 2)) {
    if (hello.readUInt16BE(at) === 0) {
      return text.slice(at + 9, at + 9 + hello.readUInt16BE(at + 7));
    }
  }
  return "";
}

/** Returns the next bytes as Latin-1, or "" at the end. */
async function read(conn: Deno.Conn): Promise<string> {
  const buffer = Buffer.allocUnsafe(4000);
  return buffer.toString("latin1", 0, await conn.read(buffer) ?? 0);
}

async function write(conn: Deno.Conn, text: string): Promise<void> {
  const bytes = Buffer.from(text, "latin1");
  for (let at = 0; at < bytes.length;) at += await conn.write(bytes.subarray(at));
}

function close(conn: Deno.Conn): void {
  try {
    conn.close();
  } catch { /* already closed */ }
}
