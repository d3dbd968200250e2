/**
 * Sends a probe byte for byte, on its own connection, and describes the answer.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import http2 from "node:http2";
import net from "node:net";
import { ID_HEADER, parseHead, showHeaders } from "./backends.ts";

/** The address and port that the application dials. */
interface Dialled {
  readonly address: string;
  readonly port: number;
}

export interface HttpProbe extends Dialled {
  /** `absolute` is HTTP/1.1 with the absolute form of the target. `h2c` has prior knowledge. */
  readonly kind: "HTTP/1.1" | "HTTP/1.0" | "absolute" | "h2c";
  readonly method: string;
  readonly authority: string;
  readonly path: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
}

export type Probe =
  | HttpProbe
  | Dialled & { readonly kind: "tls"; readonly sni: string }
  /** `bytes` sends something that is neither HTTP nor TLS. `silent` waits for a greeting. */
  | Dialled & { readonly kind: "bytes" | "silent" };

/** The answer if the connection stays open and nothing arrives. */
export const NO_ANSWER = "no answer";

/** Ends the answer to a request whose route names a cluster that does not exist. */
export const NO_CLUSTER = "no cluster";

/** Milliseconds. A sidecar that waits for the client's first bytes does so forever. */
const PATIENCE = { silent: 2000, other: 10_000 };

/** Headers that vary, describe the proxy or only frame the body. */
const IGNORED_HEADERS =
  /^(:status|date|server|x-envoy-.*|content-(length|type)|connection|transfer-encoding)$/;

/** The statuses of Envoy's own errors, whose bodies are only diagnostics. */
const ERRORS = /^(400|426|502|503|504)$/;

/** Describes a probe in one line. */
export function showProbe(probe: Probe): string {
  const start = `${probe.kind} to ${probe.address}:${probe.port}`;
  if (probe.kind === "tls") return `${start} SNI ${probe.sni}`;
  if (!("path" in probe)) return start;
  const headers = probe.headers.map(([name, value]) => ` [${name}: ${value}]`).join("");
  return `${start} ${probe.method} ${probe.authority} ${probe.path}${headers}`;
}

/** Sends a probe from the address `source`. The backends record its arrivals under `id`. */
export function send(probe: Probe, source: string, id: string): Promise<string> {
  const socket = net.connect({ host: probe.address, port: probe.port, localAddress: source });
  const { promise, resolve } = Promise.withResolvers<string>();
  const patience = probe.kind === "silent" ? PATIENCE.silent : PATIENCE.other;
  const timer = setTimeout(() => resolve(NO_ANSWER), patience);
  socket.on("error", () => resolve("closed")).on("close", () => resolve("closed"));
  socket.once("connect", () => {
    if (probe.kind === "h2c") return sendHttp2(socket, probe, id, resolve);
    let text = "";
    socket.on("data", (data: Buffer) => {
      const answer = answerOf(text += data.toString("latin1"));
      if (answer !== undefined) resolve(answer);
    });
    if (probe.kind !== "silent") socket.write(Buffer.from(bytesOf(probe, id), "latin1"));
  });
  return promise.finally(() => {
    clearTimeout(timer);
    socket.destroy();
  });
}

function bytesOf(probe: Probe, id: string): string {
  const mark = `${ID_HEADER}=${id};`;
  if (probe.kind === "tls") return clientHello(probe.sni, mark);
  if (!("path" in probe)) return `\x00\x01${mark}\r\n\r\n`;
  const { kind, method, authority, path, headers } = probe;
  const first = kind === "absolute"
    ? `${method} http://${authority}${path} HTTP/1.1`
    : `${method} ${path} ${kind}`;
  const all = [["Host", authority], [ID_HEADER, id], ...headers];
  return [first, ...all.map((header) => header.join(": ")), "", ""].join("\r\n");
}

/** Returns a TLS 1.2 ClientHello that carries `mark` as its ALPN protocol. */
function clientHello(sni: string, mark: string): string {
  const short = (text: string) => String.fromCharCode(text.length) + text;
  const long = (text: string) => String.fromCharCode(text.length >> 8, text.length & 255) + text;
  const name = sni === "" ? "" : `\0\0${long(long(`\0${long(sni)}`))}`;
  const extensions = long(`${name}\0\x10${long(long(short(mark)))}`);
  const hello = `\x03\x03${"r".repeat(32)}\0${long("\xc0\x2b\xc0\x2f")}${short("\0")}${extensions}`;
  return `\x16\x03\x01${long(`\x01\0${long(hello)}`)}`;
}

/** Returns undefined while the answer is incomplete. */
function answerOf(text: string): string | undefined {
  if (!text.startsWith("HTTP/")) return text.endsWith("\n") ? text.trim() : undefined;
  const end = text.indexOf("\r\n\r\n");
  if (end < 0) return undefined;
  const { first, headers } = parseHead(text);
  const length = Number(Object.fromEntries(headers)["content-length"] ?? 0);
  const body = text.slice(end + 4, end + 4 + length);
  return body.length < length ? undefined : showResponse(first.split(" ")[1]!, headers, body);
}

function showResponse(status: string, headers: HttpProbe["headers"], body: string): string {
  const reason = status === "503" && body === "" ? NO_CLUSTER : "";
  const shown = ERRORS.test(status) ? reason : body;
  return `${status} ${showHeaders(headers, IGNORED_HEADERS)} ${shown}`.trim();
}

function sendHttp2(
  socket: net.Socket,
  { method, authority, path, headers }: HttpProbe,
  id: string,
  resolve: (answer: string) => void,
): void {
  const session = http2.connect("http://unused", { createConnection: () => socket });
  session.on("error", () => resolve("closed"));
  const stream = session.request(
    {
      ":method": method,
      ":authority": authority,
      ":path": path,
      [ID_HEADER]: id,
      ...Object.fromEntries(headers),
    },
    { endStream: true },
  );
  stream.on("error", () => resolve("closed"));
  stream.on("response", (head) => {
    const pairs = Object.entries(head).map(([name, value]) => [name, String(value)] as const);
    let body = "";
    stream.on("data", (data) => body += data);
    stream.on("end", () => resolve(showResponse(String(head[":status"]), pairs, body)));
  });
}
