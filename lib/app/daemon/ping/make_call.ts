/** Calls one address for `ping`: the connection, the TLS handshake and, with a path, a request. */
import type { HealthCheck } from "../../../base/model/health_check.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import type { HandshakeFailure, Probe, ProbeResult } from "../../health/probe/result.ts";
import { type CalledEndpoint, type Handshake, SYSTEM_TRUST, withCertifiedHost } from "./call.ts";
import type { EndpointResult, HandshakeFault } from "./report.ts";
import {
  accepted,
  elapsedSince,
  failure,
  handshakeFailure,
  notTested,
  speaksHttp,
} from "./verdicts.ts";

export interface CallAttempt {
  readonly service: Service;
  readonly path: string | undefined;
  readonly probe: Probe;
  /** In milliseconds. The signal aborts when it has passed. */
  readonly timeout: number;
  readonly signal: AbortSignal;
}

/** How one connection is encrypted. */
interface Encryption {
  readonly settings: ClientTlsSettings;
  readonly verifies: "all" | "allButCa" | "nothing";
}

/** The statuses with which a gRPC server turns away another method or content type. */
const NOT_A_CALL: readonly number[] = [405, 415];

const FAULTS: Readonly<Partial<Record<HandshakeFailure["code"], HandshakeFault>>> = {
  wrongName: "wrongName",
  unknownCa: "unknownCa",
  invalidCertificate: "invalidCertificate",
  notTls: "notTls",
  closed: "unanswered",
  timeout: "unanswered",
};

const AT_THE_SITE = "run ping at the service's site, with those files in its `tls` or " +
  "`healthCheck.tls`";

/** Without a path, only a handshake that the proxy would make is tried. */
export async function makeCall(
  endpoint: CalledEndpoint,
  attempt: CallAttempt,
): Promise<EndpointResult> {
  const { tls, host, isGuess } = endpoint.call;
  const verdict = tls === undefined || (attempt.path === undefined && tls.needsPath)
    ? await callOnce(endpoint, attempt)
    : await callWithTls(endpoint, tls, attempt);
  if (!isGuess || !mayDependOnHost(verdict)) return verdict;
  const { cause: _cause, ...found } = verdict;
  const detail = `called as ${host}, which it may not serve: ${verdict.detail}`;
  const remedy = `give ping a host that callers use; if that fails too, ${verdict.remedy}`;
  return { ...found, status: "unverified", detail, remedy };
}

/** A server chooses its certificate and its site by the name. */
function mayDependOnHost({ status, handshake, httpStatus }: EndpointResult): boolean {
  if (status !== "failed") return false;
  if (httpStatus !== undefined) return httpStatus < 500;
  return handshake !== undefined && handshake !== "notTls";
}

async function callWithTls(
  endpoint: CalledEndpoint,
  tls: Handshake,
  attempt: CallAttempt,
): Promise<EndpointResult> {
  for (const settings of tls.choices) {
    const verdict = await callWithTrust(endpoint, tls, attempt, { settings, verifies: "all" });
    // The files of `tls` may be only on the machines of the proxies.
    if (verdict !== undefined) return verdict;
  }
  const encryption = { settings: SYSTEM_TRUST, verifies: "allButCa" } as const;
  const verdict = (await callWithTrust(endpoint, tls, attempt, encryption))!;
  if (verdict.status !== "ok") return verdict;
  const detail = `${verdict.detail}, but the certificate was not verified, as its CA is not here`;
  return { ...verdict, status: "warning", detail, remedy: AT_THE_SITE };
}

/** Returns undefined if files other than the system's cannot be read. */
async function callWithTrust(
  endpoint: CalledEndpoint,
  tls: Handshake,
  attempt: CallAttempt,
  { settings, verifies }: Encryption,
): Promise<EndpointResult | undefined> {
  const first = await callOnce(endpoint, attempt, { settings, verifies });
  if (first.status === "unverified" && settings !== SYSTEM_TRUST) return undefined;
  let verdict = first;
  if (isDoubtful(verdict, tls) && verdict.handshake === "unknownCa") {
    verdict = await callOnce(endpoint, attempt, { settings, verifies: "allButCa" });
  }
  if (isDoubtful(verdict, tls)) {
    verdict = await callOnce(endpoint, attempt, { settings, verifies: "nothing" });
  }
  if (tls.isMutual && !hasCertificate(settings) && mayWantCertificate(verdict)) {
    return withoutClientCertificate(verdict, attempt);
  }
  if (verdict === first || verdict.roundTripMs === undefined || verdict.status === "failed") {
    return verdict;
  }
  const detail = `${first.detail}; without that verification, it ${verdict.detail}`;
  return { ...verdict, status: "warning", detail, remedy: AT_THE_SITE };
}

function isDoubtful({ handshake }: EndpointResult, { doubtful }: Handshake): boolean {
  return doubtful.some((fault) => fault === handshake);
}

function hasCertificate({ files }: ClientTlsSettings): boolean {
  return files.kind === "folder" || files.cert !== undefined;
}

/** Some servers refuse a client with an alert, and others close the connection. */
function mayWantCertificate({ cause, handshake, httpStatus }: EndpointResult): boolean {
  if (cause !== "request" || httpStatus !== undefined) return false;
  return handshake === undefined || handshake === "refused" || handshake === "unanswered";
}

/** A request that was asked for is untested. Otherwise the connection is all that can be tested. */
function withoutClientCertificate(
  { detail }: EndpointResult,
  { path }: CallAttempt,
): EndpointResult {
  const reason = `the proxy's client certificate is not here: ${detail}`;
  if (path !== undefined) return notTested(reason, AT_THE_SITE);
  return { status: "warning", detail: reason, remedy: AT_THE_SITE };
}

async function callOnce(
  endpoint: CalledEndpoint,
  attempt: CallAttempt,
  encryption?: Encryption,
): Promise<EndpointResult> {
  const { call, servicePort } = endpoint;
  const start = performance.now();
  const result = await probeOnce(endpoint, attempt, encryption);
  if (result.outcome === "passed") return encryption ? shookHands(start) : accepted(start);
  if (result.outcome === "blocked") return notTested(result.error);
  const { error, httpStatus, unconnected, handshake } = result;
  if (httpStatus !== undefined) {
    const verdict = responded(httpStatus, servicePort, start);
    return encryption ? { ...verdict, handshake: "completed" } : verdict;
  }
  if (handshake !== undefined) {
    const certified = call.isGuess && withCertifiedHost(call, attempt.service, handshake.names);
    if (certified) return await callOnce({ ...endpoint, call: certified }, attempt, encryption);
    const fault = FAULTS[handshake.code] ?? "refused";
    return handshakeFailure(fault, handshake.detail, call.tls?.proxyNames !== undefined);
  }
  if (unconnected === undefined) return failure("request", `it accepts connections, but ${error}`);
  const { cause, reason } = unconnected;
  if (cause === "refused") return failure(cause, "the address answers, but refuses this port");
  if (cause === "unresolved") return failure(cause, "the name does not resolve");
  return failure("noRoute", `it cannot be reached (${reason})`);
}

function probeOnce(
  { address, port, servicePort, call: { host, tls, proxyProtocol } }: CalledEndpoint,
  attempt: CallAttempt,
  encryption: Encryption | undefined,
): Promise<ProbeResult> {
  const { service: { subjectAltNames }, probe, signal } = attempt;
  const check = {
    ...checkOf(servicePort, attempt),
    ...(encryption && { tls: encryption.settings }),
  };
  const proxyNames = encryption?.verifies === "nothing"
    ? { subjectAltNames: [], ...tls?.proxyNames, isVerified: false }
    : tls?.proxyNames;
  const names = { host, subjectAltNames, ...(proxyNames && { proxyNames }) };
  const ignoresCa = encryption?.verifies === "allButCa";
  const target = { key: "", address, port, check, proxyProtocol, ...names };
  return probe(target, { signal, reset: false, ignoresCa, confirmsHandshake: true });
}

/** An HTTP check accepts no status, so that its result always has the one that it got. */
function checkOf(port: ServicePort, { path, timeout }: CallAttempt): HealthCheck {
  const once = {
    port: port.number,
    timeout,
    interval: timeout,
    healthyAfter: 1,
    unhealthyAfter: 1,
  };
  if (path === undefined || !speaksHttp(port)) return { ...once, kind: "tcp" };
  return {
    ...once,
    kind: "http",
    path,
    status: [],
    ...(["HTTP2", "GRPC"].includes(port.protocol) && { http2: true }),
  };
}

function shookHands(start: number): EndpointResult {
  const roundTripMs = elapsedSince(start);
  const detail = `completed the TLS handshake in ${roundTripMs} ms`;
  return { status: "ok", detail, roundTripMs, handshake: "completed" };
}

/** Like a kubelet's probe, it counts a redirect as a success. */
function responded(httpStatus: number, { protocol }: ServicePort, start: number): EndpointResult {
  const roundTripMs = elapsedSince(start);
  const detail = `responded with HTTP ${httpStatus} in ${roundTripMs} ms`;
  if (protocol === "GRPC" && NOT_A_CALL.includes(httpStatus)) {
    const refusal = `${detail}, as a gRPC server does to any GET; no method was called`;
    return { status: "warning", detail: refusal, roundTripMs, httpStatus };
  }
  const verdict: EndpointResult = httpStatus < 400
    ? { status: "ok", detail }
    : failure("request", detail);
  return { ...verdict, roundTripMs, httpStatus };
}
