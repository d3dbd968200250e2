/** The common parts of the requests of HTTP/1.1, HTTP/2 and gRPC checks. */
import type { Socket } from "node:net";
import { VERSION } from "../../../base/util/version.ts";
import { expand, withoutSecret } from "../../../core/config/settings/expand.ts";
import { DEFAULT_STATUS, type HealthCheck } from "../../../base/model/health_check.ts";
import type { CheckTarget } from "../target.ts";
import { failed, PASSED, type ProbeFailure, type ProbeResult } from "./result.ts";

export interface Exchange {
  readonly target: CheckTarget;
  /** The IP address that was dialled. */
  readonly address: string;
  /** The result of {@link headersOf}. */
  readonly headers: Readonly<Record<string, string>>;
  /** Fixes the result, whatever happens while the body is read. */
  readonly decide: (result: ProbeResult) => void;
  /** Keeps the socket open beyond the timeout, until the login has its answer. See `held_logins.ts`. */
  readonly awaitLogin: (answered: Promise<unknown>) => void;
}

/** Makes the request of a check on an open connection. Rejects if the connection fails. */
export type Request = (socket: Socket, exchange: Exchange) => Promise<ProbeResult>;

/**
 * The bytes of a body that are read before closing, as in kubelet. An earlier close would give the
 * application a write error at every check.
 */
export const MAX_BODY = 10 * 1024;

export const REQUIRES_TLS: ProbeFailure = failed("the port requires TLS; set `tls`", "tls");

const DEFAULT_HEADERS: Readonly<Record<string, string>> = {
  "User-Agent": `pinnace-health-check/${VERSION}`,
  Accept: "*/*",
};

/** Returns the Host header. */
export function authorityOf({ check, host, address }: CheckTarget): string {
  const name = host ?? address;
  return check.host ?? (name.includes(":") ? `[${name}]` : name);
}

/**
 * Returns the other headers, with their variables expanded. Throws if that fails, as it can for a
 * stored service that was validated in another environment.
 */
export function headersOf({ headers }: HealthCheck): Readonly<Record<string, string>> {
  if (headers === undefined) return DEFAULT_HEADERS;
  const own = new Set(Object.keys(headers).map((name) => name.toLowerCase()));
  const all = Object.entries(DEFAULT_HEADERS).filter(([name]) => !own.has(name.toLowerCase()));
  for (const [name, value] of Object.entries(headers)) {
    const expansion = expand(value);
    if (!expansion.ok) throw new Error(withoutSecret(expansion, `header ${name}`).message);
    if (/[^ -~]/.test(expansion.text)) throw new Error(`header ${name} must be printable ASCII`);
    all.push([name, expansion.text.trim()]);
  }
  return Object.fromEntries(all);
}

export function resultOfStatus(
  code: number,
  { status = DEFAULT_STATUS }: HealthCheck,
): ProbeResult {
  if (status.some(([first, last]) => code >= first && code <= last)) return PASSED;
  const isRedirect = code >= 300 && code < 400;
  const remedy = isRedirect ? "; redirects are not followed, but `status` can accept them" : "";
  return { ...failed(`HTTP status ${code}${remedy}`, "status"), httpStatus: code };
}

/** Describes a connection that closed before the response. */
export function closedEarly({ check, proxyProtocol }: CheckTarget): ProbeFailure {
  const ofTls = check.tls === undefined ? "`tls`" : "a client certificate";
  const remedy = proxyProtocol === undefined ? `${ofTls}, or a PROXY header` : ofTls;
  const error = `the server closed the connection without a response; it may require ${remedy}`;
  return failed(error, "closed");
}
