/** The causes for which an endpoint fails, each with its remedy. Does no I/O. */
import { shellWords } from "../../../base/util/shell.ts";
import { isCheckable } from "../../../base/model/health_check.ts";
import { leadsToCaller, LOOPBACK_REMEDY } from "../../../base/model/loopback_endpoint.ts";
import type { ServicePort } from "../../../base/model/service.ts";
import { whyDown } from "../../../base/model/tunnel.ts";
import type { ServedEndpoint, TunnelUse } from "./destination.ts";
import type { EndpointResult } from "./report.ts";

type Cause = NonNullable<EndpointResult["cause"]>;

const USE_TUNNEL = "turn on the tunnel: set `tunnel: true` on the site's sink, and " +
  "`tunnel.enabled` in the receiver's chart or `receive.tunnel` in its file";

const REMEDIES: Readonly<Record<Cause, string>> = {
  loopback: LOOPBACK_REMEDY,
  unresolved: `correct the name, or add it to DNS; if only the site resolves it, ${USE_TUNNEL}`,
  noRoute: `check the address and the firewalls; if the site is behind NAT, ${USE_TUNNEL}`,
  refused: "start the backend, and check the port and that it listens on this address",
  tunnelDown: "run `pinnace check` at the site",
  tunnelPort: "if the backend has just started, try again in 5 s; otherwise check " +
    "`receive.tunnel.address`, and the receiver's firewall and log",
  deadBackend: "start the backend, or correct the endpoint at the site; the tunnel itself works",
  request: "check the path, the port's protocol and the backend's log",
};

const HTTP_PROTOCOLS: readonly string[] = ["HTTP", "HTTPS", "HTTP2", "GRPC", "GRPC-WEB"];

export function speaksHttp({ protocol }: ServicePort): boolean {
  return HTTP_PROTOCOLS.includes(protocol);
}

export function failure(cause: Cause, detail: string): EndpointResult {
  return { status: "failed", cause, detail, remedy: REMEDIES[cause] };
}

export function notTested(reason: string, remedy?: string): EndpointResult {
  return { status: "unverified", detail: `not tested: ${reason}`, ...(remedy && { remedy }) };
}

/** Returns undefined for an endpoint that has to be dialled. */
export function verdictWithoutDial(endpoint: ServedEndpoint): EndpointResult | undefined {
  const { address, servicePort, tunnel, leavesMachine } = endpoint;
  if (tunnel?.otherReceiver !== undefined) {
    const reason = `its tunnel leads to the replicas in the namespace ${tunnel.otherReceiver}`;
    const flags = shellWords(["--receiver-namespace", tunnel.otherReceiver]);
    return notTested(reason, `run ping with ${flags}`);
  }
  if (tunnel !== undefined) {
    return address === "" ? recordedDeath(tunnel) ?? tunnelDown(tunnel) : undefined;
  }
  if (servicePort.protocol === "UDP") return notTested("UDP has no connection to accept");
  if (!isCheckable(endpoint)) return notTested("it has no network address");
  if (!leadsToCaller(address) || !leavesMachine) return undefined;
  return failure("loopback", "this is a loopback address, so each pod would call itself");
}

/** Returns the failure of a backend that the receiver has found dead by itself. */
export function recordedDeath({ target, status }: TunnelUse): EndpointResult | undefined {
  const dead = status?.deadBackends?.find((one) => one.target === target);
  return dead && status?.state === "up" ? deadBackend(dead.reason) : undefined;
}

export function deadBackend(reason: string): EndpointResult {
  return failure("deadBackend", `the tunnel is up, but the backend is dead: ${reason}`);
}

export function tunnelDown({ status }: TunnelUse): EndpointResult {
  if (status?.state === "up") return failure("tunnelDown", "its tunnel is not in service yet");
  return failure("tunnelDown", `the tunnel is down: ${status ? whyDown(status) : "never opened"}`);
}

export function withLoopbackWarning(
  { address, tunnel }: ServedEndpoint,
  found: EndpointResult,
): EndpointResult {
  if (found.status !== "ok" || tunnel !== undefined || !leadsToCaller(address)) return found;
  const detail = `${found.detail}, but only this machine reaches a loopback address`;
  const remedy = `for other clients without a tunnel, ${REMEDIES.loopback}`;
  return { ...found, status: "warning", detail, remedy };
}
