/** The contract of a probe, and the attribution of errors to the endpoint or to this process. */
import { escapeControls } from "../../../base/util/display.ts";
import { truncate } from "../../../base/util/text.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import type { ConnectError } from "../../../core/net/connect_error.ts";
import type { CheckCause, CheckFailure } from "../../../base/model/check_results.ts";
import type { CheckTarget } from "../target.ts";
import { CANNOT_CONNECT } from "../../../base/model/wire_phrases.ts";

/** `blocked` says nothing about the endpoint: the check could not run. */
export type ProbeResult = ProbePass | ProbeFailure | ProbeBlock;

interface ProbeBlock {
  readonly outcome: "blocked";
  readonly error: string;
  readonly outOfFiles?: true;
  /** Set if the check has stopped for good, so that no earlier result may stay in force. */
  readonly isStopped?: true;
}

interface ProbePass {
  readonly outcome: "passed";
  /** Set while a MySQL server delays its answer to the check's login. It says how to end that. */
  readonly advice?: string;
}

export interface ProbeFailure extends CheckFailure {
  readonly outcome: "failed";
  readonly error: string;
  /** Set if the endpoint has answered with a status that the check does not accept. */
  readonly httpStatus?: number;
  /** Set if no connection was made, so that every kind of check of that address would fail. */
  readonly unconnected?: Unconnected;
  /** Set if the TLS handshake has failed. */
  readonly handshake?: HandshakeFailure;
}

export interface HandshakeFailure extends Pick<ConnectError, "detail" | "names"> {
  readonly code: ConnectError["code"] | "timeout";
}

export interface Unconnected {
  readonly cause: "refused" | "unresolved" | "unreachable";
  readonly reason: string;
}

export interface Attempt {
  /** Aborted at the timeout. The probe must then close its socket and resolve at once. */
  readonly signal: AbortSignal;
  /** Whether to close with a reset, which frees the local port without waiting in TIME_WAIT. */
  readonly reset: boolean;
  /** Whether the certificate's CA is not checked, because only the proxies have it. */
  readonly ignoresCa?: boolean;
  /** Whether a TCP check waits until the server has accepted the handshake too. */
  readonly confirmsHandshake?: boolean;
}

/** Checks a target once. It never rejects. */
export type Probe = (target: CheckTarget, attempt: Attempt) => Promise<ProbeResult>;

export const PASSED: ProbeResult = { outcome: "passed" };

export function failed(error: string, cause: CheckCause = "response"): ProbeFailure {
  return { outcome: "failed", error, cause };
}

export function blocked(error: string): ProbeResult {
  return { outcome: "blocked", error };
}

export function cannotConnect(cause: Unconnected["cause"], reason: string): ProbeFailure {
  const failure = failed(CANNOT_CONNECT + reason, cause === "unreachable" ? "noAnswer" : cause);
  return { ...failure, unconnected: { cause, reason } };
}

/** Returns the part of a failure that a site reports. */
export function failureOf({ cause, httpStatus }: ProbeFailure): CheckFailure {
  return { cause, ...(httpStatus !== undefined && { httpStatus }) };
}

const MAX_ERROR_LENGTH = 299;

/** Makes the error of a check fit for a line of the status or the log. */
export function oneLine(error: string): string {
  return truncate(escapeControls(error), MAX_ERROR_LENGTH).toWellFormed();
}

const OUT_OF_FILES = "out of file descriptors; raise the open file limit";
const OUT_OF_PORTS = "no local address or port is available";
const DENIED = "this machine does not permit the connection";

const OUR_FAULTS: Readonly<Record<string, string>> = {
  EMFILE: OUT_OF_FILES,
  ENFILE: OUT_OF_FILES,
  EADDRNOTAVAIL: OUT_OF_PORTS,
  EADDRINUSE: OUT_OF_PORTS,
  EAGAIN: OUT_OF_PORTS,
  ENOBUFS: "out of network buffers",
  ENOMEM: "out of memory",
  EAFNOSUPPORT: "this machine does not support the address family",
  EPERM: DENIED,
};

const ENDPOINT_FAULTS: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  ECONNRESET: "connection reset",
  EHOSTUNREACH: "host unreachable",
  EHOSTDOWN: "host down",
  ENETUNREACH: "network unreachable",
  EACCES: "prohibited by a router or firewall",
  ETIMEDOUT: "timed out",
};

export function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException | undefined)?.code ?? "";
}

/** Attributes the error of a connection attempt. An unknown one does not count against anyone. */
export function connectFailure(error: unknown): ProbeResult {
  const code = codeOf(error);
  const theirs = ENDPOINT_FAULTS[code];
  if (theirs !== undefined) {
    return cannotConnect(code === "ECONNREFUSED" ? "refused" : "unreachable", theirs);
  }
  const ours = OUR_FAULTS[code];
  if (ours === undefined) return blocked(errorMessage(error));
  const result = { outcome: "blocked", error: `${ours} (${code})` } as const;
  return ours === OUT_OF_FILES ? { ...result, outOfFiles: true } : result;
}
