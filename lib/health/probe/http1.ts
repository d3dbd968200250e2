/** An HTTP/1.1 check. Only the status line counts, and no redirect is followed. */
import type { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { VERSION } from "../../base/version.ts";
import type { CheckTarget } from "../target.ts";
import { failed, PASSED, type ProbeResult } from "./result.ts";

export const USER_AGENT = `pinnace-health-check/${VERSION}`;

/** The most bytes that are read in search of the final status line. */
const MAX_HEAD = 16_384;

const STATUS_LINE = /^HTTP\/1\.[01] (\d{3})[ \r\n]/;

/** The length of a status line up to the character after its code. */
const STATUS_LENGTH = "HTTP/1.1 200 ".length;

/** Returns the Host header. */
export function authorityOf({ host, address }: CheckTarget): string {
  const name = host ?? address;
  return name.includes(":") ? `[${name}]` : name;
}

export function resultOfStatus(status: number): ProbeResult {
  if (status >= 200 && status < 300) return PASSED;
  const isRedirect = status >= 300 && status < 400;
  return failed(`HTTP status ${status}${isRedirect ? "; redirects are not followed" : ""}`);
}

/** Describes a connection that closed before the response. */
export function closedEarly({ check }: CheckTarget): string {
  const remedy = check.tls === undefined ? "`tls`" : "a client certificate";
  return `the server closed the connection without a response; it may require ${remedy}`;
}

/** Sends the request, and resolves at the final status line. Rejects if the connection fails. */
export function httpRequest(socket: Socket, target: CheckTarget): Promise<ProbeResult> {
  const path = target.check.kind === "http" ? target.check.path : "/";
  return new Promise((resolve, reject) => {
    let head = "";
    socket.on("data", (chunk: Buffer) => {
      head += chunk.toString("latin1", 0, MAX_HEAD - head.length);
      const result = readHead(head);
      if (result !== undefined) resolve(result);
      else if (head.length === MAX_HEAD) resolve(failed("the response has no final status"));
    });
    socket.on("error", reject);
    socket.on("close", () => resolve(failed(closedEarly(target))));
    socket.write(
      `GET ${path} HTTP/1.1\r\nHost: ${authorityOf(target)}\r\nUser-Agent: ${USER_AGENT}\r\n` +
        "Accept: */*\r\nConnection: close\r\n\r\n",
    );
  });
}

/** Returns undefined if more bytes are needed. Interim responses (1xx) are skipped. */
function readHead(head: string): ProbeResult | undefined {
  // A TLS alert record: content type 21, major version 3 (RFC 8446, section 5.1).
  if (head.startsWith("\x15\x03")) return failed("the port requires TLS; set `tls`");
  for (const response of head.split(/(?<=\n\r?\n)/)) {
    const status = Number(STATUS_LINE.exec(response)?.[1] ?? NaN);
    if (Number.isNaN(status)) {
      const mayFollow = response.length < STATUS_LENGTH &&
        "HTTP/1.".startsWith(response.slice(0, 7));
      return mayFollow ? undefined : failed("the response is not HTTP/1.1");
    }
    if (status < 100 || status >= 200 || status === 101) return resultOfStatus(status);
  }
  return undefined;
}
