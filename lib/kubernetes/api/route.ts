/** Finds the URL, proxy and certificates for an API server, and explains failed connections. */
import { errorMessage } from "../../base/util/error_message.ts";
import { formatHostPort } from "../../base/util/host_port.ts";
import { parseProxyUrl, requestProxy } from "../../core/config/settings/environment_proxy.ts";
import { processEnvironment } from "../../core/config/settings/expand.ts";
import type { ProxyServer } from "../../base/model/proxy_server.ts";
import { type ConnectCode, ConnectError } from "../../core/net/connect_error.ts";
import type { HttpRoute } from "../../core/net/http/route.ts";
import { materialOf } from "./certificates.ts";
import type { Outage } from "./errors.ts";
import { type ClusterAccess, KubeconfigError } from "./kubeconfig.ts";

export const CHECK_SERVER = "check that `server` in the kubeconfig is the cluster's API server";

const OUTAGES: Readonly<Partial<Record<ConnectCode, Partial<Outage> & Pick<Outage, "step">>>> = {
  unreachable: { step: "tcp" },
  proxy: {
    step: "proxy",
    remedy: "check the user and password in the proxy URL, and that the proxy allows and reaches " +
      "this host and port",
  },
  proxyUpstream: {
    step: "proxy",
    remedy: "check that the proxy can resolve and reach this host and port",
  },
  closed: { step: "tls", remedy: CHECK_SERVER },
  notTls: { step: "tls", remedy: CHECK_SERVER },
  unknownCa: {
    step: "tls",
    reason: "its certificate is signed by an unknown CA",
    remedy: "set `certificate-authority` in the kubeconfig to the cluster's CA",
  },
  wrongName: {
    step: "tls",
    remedy: "use one of the certificate's names in `server` or `tls-server-name` of the kubeconfig",
  },
  invalidCertificate: { step: "tls", remedy: "replace that certificate, or correct this clock" },
  handshake: {
    step: "tls",
    remedy: "check the client certificate in the kubeconfig, and the server's log",
  },
};

/** Throws a {@link KubeconfigError} if the proxy is unusable. */
export function routeOf(access: ClusterAccess): HttpRoute {
  const proxy = proxyOf(access);
  return {
    url: new URL(access.server),
    pem: { ...materialOf(access), serverName: access.serverName },
    ...(proxy && { proxy }),
  };
}

/** Explains why a request on the route got no response. */
export function outageOf(cause: unknown, { proxy }: HttpRoute): Outage {
  const known = cause instanceof ConnectError ? OUTAGES[cause.code] : undefined;
  const reason = known?.reason ?? errorMessage(cause);
  const via = proxy ? ` (through the proxy ${formatHostPort(proxy.host, proxy.port)})` : "";
  return { step: "protocol", ...known, reason: reason + via };
}

/** Returns the proxy for the server. Throws a {@link KubeconfigError} if it is unusable. */
export function proxyOf({ server, proxyUrl }: ClusterAccess): ProxyServer | undefined {
  if (proxyUrl === undefined) {
    const choice = requestProxy(new URL(server), withoutAllProxy);
    if (choice.ok) return choice.proxy;
    throw new KubeconfigError(choice.message, choice.hint);
  }
  const proxy = parseProxyUrl(proxyUrl);
  if (proxy !== undefined) return proxy;
  throw new KubeconfigError("the kubeconfig's proxy-url must be an http, https or socks5 URL");
}

/** Adds to the remedy of a failed connection, if `ALL_PROXY` names a proxy that was not used. */
export function withAllProxyRemedy<Failure extends Pick<Outage, "remedy">>(
  failure: Failure,
  access: ClusterAccess,
): Failure {
  if (access.proxyUrl !== undefined) return failure;
  const choice = requestProxy(new URL(access.server));
  if (!choice.ok || JSON.stringify(choice.proxy) === JSON.stringify(proxyOf(access))) {
    return failure;
  }
  const variable = access.server.startsWith("http:") ? "HTTP_PROXY" : "HTTPS_PROXY";
  const hint = "ALL_PROXY does not apply to Kubernetes: if the server is behind that proxy, " +
    `put its URL in ${variable} or in \`proxy-url\` of the kubeconfig`;
  return { ...failure, remedy: failure.remedy ? `${hint}; otherwise ${failure.remedy}` : hint };
}

/** kubectl ignores that variable: https://pkg.go.dev/net/http#ProxyFromEnvironment */
function withoutAllProxy(name: string): string | undefined {
  return name.toUpperCase() === "ALL_PROXY" ? undefined : processEnvironment(name);
}
