/** Creates the runtime's HTTP client for a cluster, and explains its connection errors. */
import { formatHostPort } from "../../../base/host_port.ts";
import { errorMessage } from "../../../base/error_message.ts";
import { parseProxyUrl, requestProxy } from "../../../config/settings/environment_proxy.ts";
import type { ProxyServer } from "../../../model/proxy_server.ts";
import { type ClusterAccess, KubeconfigError } from "./kubeconfig.ts";

/** Causes of a failed connection, by the runtime's message. */
const CAUSES: readonly (readonly [RegExp, string])[] = [
  [/Connection refused/i, "connection refused"],
  [/dns error/i, "the name does not resolve"],
  [
    /UnknownIssuer|BadSignature/,
    "its certificate is signed by an unknown CA; correct `certificate-authority` in the kubeconfig",
  ],
  [/InvalidContentType/, "it does not speak TLS; check the port"],
  [
    /unsuccessful tunnel/,
    "the proxy refused; check its user name and password, and that it allows CONNECT to this port",
  ],
  [/proxy authentication/i, "the proxy requires a different user name or password"],
];

/** Throws a {@link KubeconfigError} if the certificates or the proxy are unusable. */
export function createHttpClient(access: ClusterAccess): Deno.HttpClient {
  const { ca, cert, key } = access;
  const proxy = proxyOf(access);
  const options = {
    http2: false, // the runtime's HTTP/2 would bypass our frame filter
    ...(ca && { caCerts: [ca] }),
    ...(cert && key && { cert, key }),
    ...(proxy && { proxy: runtimeProxy(proxy) }),
  };
  // The runtime applies the proxy variables by its own rules, even to loopback and to an explicit
  // proxy. It reads them only while it creates a client.
  const before = Deno.env.get("NO_PROXY");
  Deno.env.set("NO_PROXY", proxy ? "" : "*,0.0.0.0/0,::/0");
  try {
    return Deno.createHttpClient(options);
  } catch (error) {
    throw new KubeconfigError(`the certificates or the key are unusable: ${errorMessage(error)}`);
  } finally {
    if (before === undefined) Deno.env.delete("NO_PROXY");
    else Deno.env.set("NO_PROXY", before);
  }
}

/** Describes an error of `fetch`, without the URL that the runtime includes. */
export function describeFetchError(error: unknown, access: ClusterAccess): string {
  const text = errorMessage((error instanceof Error && error.cause) || error);
  const [, cause] = CAUSES.find(([pattern]) => pattern.test(text)) ?? [];
  const proxy = proxyOf(access);
  const via = proxy ? ` (through the proxy ${formatHostPort(proxy.host, proxy.port)})` : "";
  return (cause ?? text.replace(/^error sending request .*?\): (client error \(\w+\): )?/, "")) +
    via;
}

/** Returns the proxy for the server. Throws a {@link KubeconfigError} if it is unusable. */
export function proxyOf({ server, proxyUrl }: ClusterAccess): ProxyServer | undefined {
  if (proxyUrl === undefined) {
    const choice = requestProxy(new URL(server));
    if (choice.ok) return choice.proxy;
    throw new KubeconfigError(`${choice.message}; ${choice.hint}`);
  }
  const proxy = parseProxyUrl(proxyUrl);
  if (proxy !== undefined) return proxy;
  throw new KubeconfigError("the kubeconfig's proxy-url must be an http, https or socks5 URL");
}

function runtimeProxy({ scheme, host, port, credentials }: ProxyServer): Deno.Proxy {
  const url = `${scheme}://${formatHostPort(host, port)}`;
  if (credentials === undefined) return { url };
  return { url, basicAuth: { username: credentials.user, password: credentials.password } };
}
