/** Tests the connection to the API server for `pinnace check`: DNS, TCP, TLS and credentials. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { urlAddress } from "../../../base/util/url_address.ts";
import { connectTcp } from "../../../core/net/dial/tcp.ts";
import { connectFailure, lookUp, within } from "../../../core/plugin/diagnosis/network.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  failed,
  ok,
} from "../../../core/plugin/diagnosis/step.ts";
import { type ApiRequest, TIMEOUT } from "../../api/client.ts";
import { hasStatus, OutageError } from "../../api/errors.ts";
import { CHECK_SERVER, proxyOf, withAllProxyRemedy } from "../../api/route.ts";
import type { ClusterAccess } from "../../api/kubeconfig.ts";
import { TimeoutError } from "../../../core/net/connect_error.ts";

/** Calls the API server within the check's time limit. */
export type ApiCall = <T>(request: ApiRequest) => Promise<T>;

/** Returns the steps up to the first failure. */
export async function connectionSteps(
  access: ClusterAccess,
  call: ApiCall,
  context: DiagnosisContext,
): Promise<CheckStep[]> {
  const url = new URL(access.server);
  const server = urlAddress(url);
  const proxy = proxyOf(access);
  const { host, port } = proxy ?? server;
  const dns = await lookUp(host, proxy ? "the proxy URL" : "`server` of the kubeconfig", context);
  if (dns.step.status === "failed") return [withAllProxyRemedy(dns.step, access)];
  const [first, address] = [formatHostPort(host, port), formatHostPort(server.host, server.port)];
  const path = [
    dns.step,
    ...(proxy ? [ok("proxy", `connected to ${first}`)] : []),
    ok("tcp", `${proxy ? "the proxy " : ""}connected to ${address}`),
    ...(url.protocol === "https:"
      ? [ok("tls", `the certificate is valid for ${access.serverName ?? server.host}`)]
      : []),
  ];
  try {
    return [...path, ...await identitySteps(call)];
  } catch (error) {
    const failure = explain(error);
    // After a timeout, only a bare connection tells a firewall from a silent server.
    if (failure === undefined || failure.step === "tcp") {
      const unreachable = await tryConnect({ host, port }, context);
      if (unreachable !== undefined) {
        const step = connectFailure(proxy ? "proxy" : "tcp", first, unreachable);
        return [dns.step, withAllProxyRemedy(step, access)];
      }
    }
    if (failure === undefined) {
      const silent = failed(
        "protocol",
        errorMessage(error),
        `the port stays silent: ${CHECK_SERVER}`,
      );
      return [...path.filter(({ step }) => step !== "tls"), withAllProxyRemedy(silent, access)];
    }
    const at = path.findIndex(({ step }) => step === failure.step);
    return [...path.slice(0, at < 0 ? undefined : at), failure];
  }
}

async function identitySteps(call: ApiCall): Promise<CheckStep[]> {
  const version = await call<{ gitVersion?: string } | null>({ path: "/version", failFast: true })
    .catch((error) => hasStatus(error, 403, 404) ? undefined : Promise.reject(error));
  // Reviews are answered without being stored. This one is missing before Kubernetes 1.28.
  const review = await call<{ status?: { userInfo?: { username?: string } } } | null>({
    method: "POST",
    failFast: true,
    path: "/apis/authentication.k8s.io/v1/selfsubjectreviews",
    body: { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" },
  }).catch((error) => {
    if (hasStatus(error, 403) && error.message.includes("system:anonymous")) return "anonymous";
    return hasStatus(error, 403, 404, 405) ? undefined : Promise.reject(error);
  });
  if (review === "anonymous") {
    const remedy = "give the kubeconfig's user a token or a client certificate";
    return [failed("authentication", "the server sees an anonymous user", remedy)];
  }
  const user = typeof review === "object" ? review?.status?.userInfo?.username : undefined;
  if (user === undefined && version?.gitVersion === undefined) {
    return [failed("protocol", "the server does not answer as Kubernetes does", CHECK_SERVER)];
  }
  return [
    ok(
      "authentication",
      user === undefined ? "the credentials are accepted" : `accepted as ${user}`,
    ),
    ok("protocol", `Kubernetes ${version?.gitVersion ?? "API server"}`),
  ];
}

/** Returns the failed step for an error of an API call, or undefined for a timeout. */
function explain(error: unknown): CheckStep | undefined {
  if (error instanceof TimeoutError) return undefined;
  if (error instanceof OutageError) {
    const { step, reason, remedy = CHECK_SERVER } = error.outage;
    return step && failed(step, reason, remedy);
  }
  const message = errorMessage(error);
  if (hasStatus(error, 400) && /HTTP request (to an|was sent to) HTTPS/.test(message)) {
    return failed("tls", "the port requires TLS", "use https:// in `server` of the kubeconfig");
  }
  return failed("protocol", message, CHECK_SERVER);
}

/** Returns why no TCP connection can be opened, if none can. */
async function tryConnect(
  address: { readonly host: string; readonly port: number },
  { timeout = TIMEOUT, clock }: DiagnosisContext,
): Promise<string | undefined> {
  try {
    await within(timeout, clock, async (signal) => (await connectTcp(address, signal)).destroy());
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}
