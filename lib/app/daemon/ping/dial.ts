/** The last step of `ping`, in the process that dials: each endpoint, directly or by its tunnel. */
import type { Socket } from "node:net";
import { duration } from "../../../base/util/display.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { whenAborted } from "../../../base/util/until_aborted.ts";
import { networkProbe } from "../../health/probe/probe.ts";
import type { Probe } from "../../health/probe/result.ts";
import type { CheckTarget } from "../../health/target.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import type { HealthCheck } from "../../../base/model/health_check.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import { connectTcp } from "../../../core/net/dial/tcp.ts";
import { probeBackend } from "../../../sites/tunnel/transport/backend_probe.ts";
import type { ReceiverTunnels } from "../receiver_tunnels.ts";
import { type CalledEndpoint, type Handshake, SYSTEM_TRUST } from "./call.ts";
import type { TunnelUse } from "./destination.ts";
import type { EndpointResult } from "./report.ts";
import { deadBackend, failure, notTested, speaksHttp, tunnelDown } from "./verdicts.ts";

export interface DialOptions {
  readonly path: string | undefined;
  /** The start of the relative paths in the configuration. */
  readonly folder: string;
  readonly entrance: ReceiverTunnels["entrance"];
  /** The time for one endpoint, in milliseconds. */
  readonly timeout: number;
  /** Aborted when the time for all endpoints has passed. */
  readonly signal: AbortSignal;
}

interface Attempt extends DialOptions {
  readonly service: Service;
  readonly probe: Probe;
}

/** The most connections that one ping has open. */
const MAX_PARALLEL = 128;

/** The statuses with which a gRPC server turns away another method or content type. */
const NOT_A_CALL: readonly number[] = [405, 415];

const CERTIFICATE_REMEDY = "correct the backend's certificate, or name its CA in " +
  "`tls.caCertificates` and its name in `tls.sni`; for an HTTPS port, set `healthCheck.tls.ca`";

const AT_THE_SITE = "run ping with --path at the service's site, with those files in its `tls` " +
  "or `healthCheck.tls`";

const OUT_OF_TIME = notTested("the time ran out", "raise --timeout, or name one port");

/** Returns a verdict for each endpoint, at the latest when the signal aborts. */
export async function dialEndpoints(
  service: Service,
  endpoints: readonly CalledEndpoint[],
  options: DialOptions,
): Promise<EndpointResult[]> {
  const probe = networkProbe(options.folder);
  const verdicts = endpoints.map(() => OUT_OF_TIME);
  await forEachConcurrently(endpoints.entries(), MAX_PARALLEL, async ([at, endpoint]) => {
    if (options.signal.aborted) return;
    const signal = AbortSignal.any([options.signal, AbortSignal.timeout(options.timeout)]);
    const attempt = { ...options, service, probe, signal };
    const verdict = await (endpoint.tunnel === undefined
      ? dialDirectly(endpoint, attempt)
      : dialThroughTunnel(endpoint, endpoint.tunnel, attempt));
    // An attempt that was cut short says nothing about the endpoint.
    if (!options.signal.aborted) {
      verdicts[at] = verdict;
    }
  });
  return verdicts;
}

async function dialDirectly(endpoint: CalledEndpoint, attempt: Attempt): Promise<EndpointResult> {
  const verdict = await dial(endpoint, attempt);
  const isIntercepted = attempt.entrance?.settings.mesh !== undefined;
  const needsProof = isIntercepted && verdict.status === "ok" && verdict.httpStatus === undefined;
  return needsProof ? await awaitBackend(endpoint, attempt.signal) : verdict;
}

/** The edge says whether the backend accepts. The port is then dialled, as a client would do. */
async function dialThroughTunnel(
  endpoint: CalledEndpoint,
  tunnel: TunnelUse,
  attempt: Attempt,
): Promise<EndpointResult> {
  const { entrance, signal, timeout } = attempt;
  if (entrance?.settings.address !== endpoint.address) {
    const holder = tunnel.replica?.name ?? endpoint.address;
    const remedy = `run ping in ${holder}, or from a workstation with --context`;
    return notTested(`the replica ${holder} holds its tunnel`, remedy);
  }
  const { link, target } = entrance.hub.routeAt(endpoint.port) ?? {};
  if (link === undefined || target === undefined) return tunnelDown(tunnel);
  const start = performance.now();
  const answer = await probeBackend(link, target, signal);
  const byEdge = accepted(start);
  if (answer === undefined) {
    return link.isClosed || link.isQuiet
      ? failure("tunnelDown", "the site has stopped answering on its tunnel")
      : deadBackend(`the edge got no answer from it within ${duration(timeout)}`);
  }
  if (answer.status === 502) return deadBackend(answer.reason);
  if (answer.status !== 200) {
    const remedy = "run `pinnace status` at the site";
    return { ...failure("tunnelPort", `the edge refuses: ${answer.reason}`), remedy };
  }
  const byPort = await dial(endpoint, attempt);
  if (byPort.status === "ok" && byPort.httpStatus === undefined) return byEdge;
  if (byPort.status !== "failed" || byPort.cause === "request") return byPort;
  const detail = `the backend accepts connections, but the receiver's port ${endpoint.port} fails`;
  return failure("tunnelPort", `${detail}: ${byPort.detail}`);
}

async function dial(endpoint: CalledEndpoint, attempt: Attempt): Promise<EndpointResult> {
  const { tls } = endpoint.call;
  if (tls === undefined || attempt.path === undefined) return await probeOnce(endpoint, attempt);
  for (const settings of tls.choices) {
    const verdict = await probeOnce(endpoint, attempt, settings, tls.proxyNames);
    // The files of `tls` may be only on the machines of the proxies.
    if (verdict.status === "unverified" && settings !== SYSTEM_TRUST) continue;
    if (verdict.cause !== "request" || verdict.httpStatus !== undefined) return verdict;
    return await explainSilence(verdict, endpoint, attempt, settings);
  }
  const verdict = await probeUnverified(endpoint, attempt, SYSTEM_TRUST);
  if (verdict.status !== "ok") return withoutClientCertificate(verdict, tls);
  const detail = `${verdict.detail}, but the certificate was not verified, as its CA is not here`;
  return { ...verdict, status: "warning", detail, remedy: AT_THE_SITE };
}

/** A backend that responds once its certificate is not verified has failed because of that. */
async function explainSilence(
  silent: EndpointResult,
  endpoint: CalledEndpoint,
  attempt: Attempt,
  settings: ClientTlsSettings,
): Promise<EndpointResult> {
  const tls = endpoint.call.tls!;
  const second = await probeUnverified(endpoint, attempt, settings);
  if (second.roundTripMs === undefined) {
    return settings === SYSTEM_TRUST ? withoutClientCertificate(silent, tls) : silent;
  }
  if (tls.isStrict) return { ...silent, remedy: CERTIFICATE_REMEDY };
  if (second.status === "failed") return second;
  const detail = `${silent.detail}; without verification, it ${second.detail}`;
  return { ...second, status: "warning", detail, remedy: AT_THE_SITE };
}

function withoutClientCertificate(
  verdict: EndpointResult,
  { isMutual }: Handshake,
): EndpointResult {
  if (!isMutual || verdict.cause !== "request") return verdict;
  return notTested(`the proxy's client certificate is not here: ${verdict.detail}`, AT_THE_SITE);
}

function probeUnverified(
  endpoint: CalledEndpoint,
  attempt: Attempt,
  settings: ClientTlsSettings,
): Promise<EndpointResult> {
  const names = { subjectAltNames: [], ...endpoint.call.tls?.proxyNames, isVerified: false };
  return probeOnce(endpoint, attempt, settings, names);
}

async function probeOnce(
  { address, port, servicePort, call: { host } }: CalledEndpoint,
  attempt: Attempt,
  tls?: ClientTlsSettings,
  proxyNames?: CheckTarget["proxyNames"],
): Promise<EndpointResult> {
  const { service: { subjectAltNames }, probe, signal } = attempt;
  const check = { ...checkOf(servicePort, attempt), ...(tls && { tls }) };
  const names = { host, subjectAltNames, ...(proxyNames && { proxyNames }) };
  const target = { key: "", address, port, check, ...names };
  const start = performance.now();
  const result = await probe(target, { signal, reset: false });
  if (result.outcome === "passed") return accepted(start);
  if (result.outcome === "blocked") return notTested(result.error);
  const { error, httpStatus, unconnected } = result;
  if (httpStatus !== undefined) return responded(httpStatus, servicePort, start);
  if (unconnected === undefined) return failure("request", `it accepts connections, but ${error}`);
  const { cause, reason } = unconnected;
  if (cause === "refused") return failure(cause, "the address answers, but refuses this port");
  if (cause === "unresolved") return failure(cause, "the name does not resolve");
  return failure("noRoute", `there is no route to it (${reason})`);
}

/** An HTTP check accepts no status, so that its result always has the one that it got. */
function checkOf(port: ServicePort, { path, timeout }: Attempt): HealthCheck {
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

/**
 * In an ambient pod, ztunnel accepts every outbound connection, and closes it if the backend does
 * not. Only data proves that the backend is there.
 */
async function awaitBackend(
  { address: host, port }: CalledEndpoint,
  signal: AbortSignal,
): Promise<EndpointResult> {
  const start = performance.now();
  const socket = await connectTcp({ host, port }, signal).catch(() => undefined);
  const event = socket === undefined ? "close" : await firstEvent(socket, signal);
  socket?.destroy();
  if (event === "data") return accepted(start);
  if (signal.aborted) {
    const reason = "ztunnel accepts this pod's connections, and the backend has sent nothing";
    return notTested(reason, "add --path for an HTTP port; otherwise connect from a client's pod");
  }
  return failure("refused", "ztunnel closed the connection: the port is refused or unreachable");
}

function firstEvent(socket: Socket, signal: AbortSignal): Promise<"data" | "close" | void> {
  return new Promise((resolve) => {
    socket.once("data", () => resolve("data")).once("close", () => resolve("close"));
    void whenAborted(signal).then(resolve);
  });
}

function accepted(start: number): EndpointResult {
  const roundTripMs = elapsedSince(start);
  return { status: "ok", detail: `accepted the connection in ${roundTripMs} ms`, roundTripMs };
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

function elapsedSince(start: number): number {
  return Math.round(10 * (performance.now() - start)) / 10;
}
