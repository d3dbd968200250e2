/**
 * Ends a test connection to MySQL or MariaDB harmlessly. They count a connection that ends without a
 * login attempt as an error of its address, and block the address after `max_connect_errors` of them.
 * A refused login does not count: https://dev.mysql.com/doc/refman/8.4/en/host-cache.html
 */
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { secureClient } from "../tls/client_tls.ts";
import { MAX_BYTES, MysqlPackets } from "./mysql_packets.ts";

export const LOGIN_USER = "pinnace-health-check";

/** The first bytes of payloads. */
const OK = 0x00;
const QUIT = 0x01;
const AUTH_SWITCH = 0xfe;
const ERROR = 0xff;

/** Protocol version 10, and the server's version. */
const GREETING = /^\n[ -~]+\0/;

/** The bytes of a greeting between the server's version and its capabilities. */
const BEFORE_CAPABILITIES = 13;

const ER_HOST_IS_BLOCKED = 1129;
const ER_SECURE_TRANSPORT_REQUIRED = 3159;

/** Too many connections, two kinds of "access denied", and a locked account in each product. */
const UNCOUNTED_ERRORS: readonly (number | undefined)[] = [1040, 1045, 1698, 3118, 4151];

/**
 * The length of a well-formed wrong answer to each plugin. MariaDB counts any other length as a
 * broken handshake, and yet reports it as "access denied".
 */
const ANSWER_LENGTHS: ReadonlyMap<string, number> = new Map([
  ["mysql_native_password", 0],
  ["caching_sha2_password", 0],
  ["sha256_password", 0],
  ["client_ed25519", 64],
]);

/** LONG_PASSWORD, PROTOCOL_41, SECURE_CONNECTION and PLUGIN_AUTH. MySQL counts a login without the last. */
const CAPABILITIES = 0x1 | 0x200 | 0x8000 | 0x80000;
const CLIENT_SSL = 0x800;

/** The collation `utf8_general_ci`. */
const UTF8 = 33;

/** The rest of a `HandshakeResponse41`, with an empty password. */
const CREDENTIALS = Buffer.from(`${LOGIN_USER}\0\0mysql_native_password\0`);

/**
 * `silent` and `other` are servers that have sent nothing yet, or no MySQL packet. A login that has
 * ended as `unsure` or `needsTls` may have been counted against this machine.
 */
export type Heard = "harmless" | "unsure" | "needsTls" | "blocked" | "silent" | "other";

export function isFromMysql(heard: Heard): boolean {
  return heard !== "silent" && heard !== "other";
}

/** Writes only after a greeting. Without `wait`, in milliseconds, it waits until the socket closes. */
export async function tryLogin(
  socket: Socket,
  wait: number | undefined,
  prefersTls = false,
): Promise<Heard> {
  using packets = new MysqlPackets(socket);
  const timer = wait === undefined ? undefined : setTimeout(() => packets[Symbol.dispose](), wait);
  const first = await packets.read();
  clearTimeout(timer);
  if (first === undefined) return packets.hasSpoken ? "other" : "silent";
  const error = errorIn(first.payload);
  // A server that refuses before its greeting has not begun a handshake.
  if (error !== undefined) return error === ER_HOST_IS_BLOCKED ? "blocked" : "harmless";
  if (first.sequence !== 0 || !GREETING.test(first.payload.toString("latin1"))) return "other";
  if (socket.writableEnded) return "unsure";
  if (!prefersTls || !offersTls(first.payload)) return await logIn(packets, 1, CAPABILITIES);
  packets[Symbol.dispose]();
  await packets.write(1, responseHead(CAPABILITIES | CLIENT_SSL));
  return await logInWithTls(socket);
}

/** The certificate is not verified, since the login has no secret and the check trusts no answer. */
async function logInWithTls(socket: Socket): Promise<Heard> {
  if (socket.destroyed) return "unsure";
  const closed = new AbortController();
  socket.once("close", () => closed.abort());
  const material = { serverName: socket.remoteAddress ?? "", protocol: "none" } as const;
  const secured = await secureClient(socket, material, closed.signal, () => Promise.resolve())
    .catch(() => undefined);
  if (secured === undefined) return "unsure";
  closed.signal.addEventListener("abort", () => secured.destroy());
  secured.on("error", () => secured.destroy());
  using packets = new MysqlPackets(secured);
  return await logIn(packets, 2, CAPABILITIES | CLIENT_SSL);
}

async function logIn(packets: MysqlPackets, first: number, capabilities: number): Promise<Heard> {
  void packets.write(first, Buffer.concat([responseHead(capabilities), CREDENTIALS]));
  let isWellFormed = true;
  for (let packet; (packet = await packets.read()) !== undefined;) {
    const { sequence, payload } = packet;
    if (payload[0] === OK) {
      await packets.write(0, Buffer.of(QUIT));
      return "harmless";
    }
    if (payload[0] === ERROR) return verdictOn(errorIn(payload), isWellFormed);
    const length = payload[0] === AUTH_SWITCH
      ? ANSWER_LENGTHS.get(payload.toString("latin1", 1, payload.indexOf(0)))
      : undefined;
    isWellFormed &&= length !== undefined;
    void packets.write(sequence + 1, Buffer.alloc(length ?? 0));
  }
  return "unsure";
}

function verdictOn(error: number | undefined, isWellFormed: boolean): Heard {
  if (error === ER_HOST_IS_BLOCKED) return "blocked";
  if (error === ER_SECURE_TRANSPORT_REQUIRED) return "needsTls";
  return isWellFormed && UNCOUNTED_ERRORS.includes(error) ? "harmless" : "unsure";
}

function errorIn(payload: Buffer): number | undefined {
  return payload[0] === ERROR && payload.length >= 3 ? payload.readUInt16LE(1) : undefined;
}

function offersTls(greeting: Buffer): boolean {
  const at = greeting.indexOf(0) + 1 + BEFORE_CAPABILITIES;
  return greeting.length >= at + 2 && (greeting.readUInt16LE(at) & CLIENT_SSL) !== 0;
}

/** Returns the fixed part of a `HandshakeResponse41`, which alone is the request for TLS. */
function responseHead(capabilities: number): Buffer {
  const head = Buffer.alloc(32);
  head.writeUInt32LE(capabilities, 0);
  head.writeUInt32LE(MAX_BYTES, 4);
  head[8] = UTF8;
  return head;
}
