/** Attributes the failure of a gRPC call to a step, and finds its remedy. */
import { formatHostPort } from "../../base/host_port.ts";
import { plainCommand } from "../../base/shell.ts";
import type { Endpoint, Outcome } from "./endpoint.ts";
import { connectFailure } from "./network.ts";
import { explainOtherProtocol } from "./other_protocol.ts";
import { failed, type Step } from "./step.ts";

/** The first group of the pattern, if it has one, replaces the message, to drop its own advice. */
type Cause = readonly [
  pattern: RegExp,
  step: string,
  remedy: string | ((failure: string) => string),
];

const TUNNEL_CAUSES: readonly Cause[] = [
  [
    /^(the proxy refused: 407.*); add credentials/s,
    "proxy",
    "add credentials to the proxy URL: http://USER:PASSWORD@HOST:PORT",
  ],
  [
    /^(the proxy refused: 40[17][^;]*)/,
    "proxy",
    "correct the user and password in the proxy URL; only Basic authentication is supported",
  ],
  [
    /^the proxy refused: 403/,
    "proxy",
    "have the proxy allow CONNECT to this host and port; many allow only port 443",
  ],
  [
    /^the proxy refused: 5/,
    "tcp",
    "the proxy could not connect: check the address, that the server is running, and that the " +
    "proxy can resolve and reach it",
  ],
  [
    /^no connection within/,
    "proxy",
    "the proxy did not answer CONNECT: check that it is an HTTP proxy, and can reach the address",
  ],
  [/^/, "proxy", "check that the proxy URL names an HTTP proxy that supports CONNECT"],
];

const REISSUE = "use a client certificate that is valid now, allows client authentication and is " +
  "signed by a CA that the server trusts; the server's log may have more";

/** With TLS 1.3, a server rejects the client's certificate only after the handshake. */
const TLS_CAUSES: readonly Cause[] = [
  [/^the server's certificate is for /, "tls", wrongNameRemedy],
  [
    /^(the server's certificate is signed by a CA that this system .*); set ca to that CA/s,
    "tls",
    "put the server's CA in ca.crt of the `tls` folder, or name its file in `tls.ca`",
  ],
  [
    /^the server's certificate is signed by a CA/,
    "tls",
    "add the server's CA to the CA file of `tls`; if an intermediate CA signed the certificate, " +
    "the server must send that too",
  ],
  [
    /^the server's certificate .*(?:expired on|not valid before)/s,
    "tls",
    "renew that certificate (see `pinnace certs renew --help`), or correct this machine's clock",
  ],
  [/^the server's certificate /, "tls", "reissue the server's certificate"],
  [
    /^the server has no certificate for/,
    "tls",
    "dial a name that the server knows, or set `tls.serverName` to one",
  ],
  [
    /(a client certificate is (?:required|needed))|^the server requires a client certificate/,
    "tls",
    "put tls.crt and tls.key in the `tls` folder, or set `tls.cert` and `tls.key`",
  ],
  [
    /GOAWAY, code 12: (none of your certificate.*)\)$/s,
    "authorization",
    "add a name of the client certificate to `allow` of the server's listener",
  ],
  [/GOAWAY, code 12: (your certificate .*)\)$/s, "tls", REISSUE],
  [/rejected the client certificate/, "tls", REISSUE],
  [
    /may require a client certificate/,
    "tls",
    "set a client certificate in `tls`; if the server needs none, check its log, or the backend " +
    "of its load balancer",
  ],
];

const PROXY_ROUTE = "if it is a proxy, route all methods of the gRPC service to the backend";

/** The messages of a Pinnace are matched in the wording of earlier releases too. */
const STATUS_CAUSES: readonly Cause[] = [
  [
    /(.*HTTP status code 40[13])/,
    "authorization",
    `check the token and headers that this HTTP server requires; ${PROXY_ROUTE}`,
  ],
  [
    /(.*HTTP status code 400)/,
    "protocol",
    "check the proxy's log; nginx answers so if the client certificate is missing or untrusted",
  ],
  [
    /(.*HTTP status code 50[234])/,
    "protocol",
    "a proxy has no working backend: start the server, or correct the proxy's backend address " +
    "and TLS",
  ],
  [
    /^(the response is .*, not gRPC):|HTTP status code/s,
    "protocol",
    `this is an HTTP server: check the port; ${PROXY_ROUTE}`,
  ],
  [
    /^(?:UNAUTHENTICATED|PERMISSION_DENIED).*(?:has authenticated before|name of a token)/s,
    "authorization",
    "present the certificate or token of that name, or choose another `instance`",
  ],
  [
    /^PERMISSION_DENIED.*this Pinnace itself/s,
    "authorization",
    "set a different `instance` in each configuration; the default is the host name",
  ],
  [
    /^PERMISSION_DENIED.*receive\.collections/s,
    "authorization",
    "on the receiver, make `kinds` of this source's entry in `receive.from` agree with " +
    "`receive.collections`",
  ],
  [
    /^PERMISSION_DENIED.*receive\.from/s,
    "authorization",
    "on the receiver, add that name to `receive.from`",
  ],
  [
    /^PERMISSION_DENIED.*x-pinnace-instance/s,
    "authorization",
    "change `instance` in this configuration",
  ],
  [
    /^PERMISSION_DENIED.*too many sources/s,
    "authorization",
    "make the receiver forget a source that is no longer used",
  ],
  [/^PERMISSION_DENIED/, "authorization", "have the server allow this identity"],
  [
    /^UNAVAILABLE: the receiver cannot/,
    "protocol",
    "repair the receiver's Kubernetes sink; checking the receiver's configuration shows how",
  ],
  [
    /^the peer is going away \(GOAWAY, code 11|^RESOURCE_EXHAUSTED/,
    "protocol",
    "the server is at one of its limits: try again, or raise the limit",
  ],
];

/** Returns the failed step of a call that has a `failure`. */
export async function explainFailure(endpoint: Endpoint, outcome: Outcome): Promise<Step> {
  const { stages, failure = "" } = outcome;
  const { proxy, tls } = endpoint.target;
  if (!stages.has("files")) return failed("files", failure, "check that the files can be read");
  if (!stages.has("tcp")) {
    if (proxy === undefined) return connectFailure("tcp", endpoint.address, failure);
    const reason = failure.replace(/^cannot connect to the proxy: /, "");
    return connectFailure("proxy", formatHostPort(proxy.host, proxy.port), reason);
  }
  if (proxy !== undefined && !stages.has("tunnel")) return find(TUNNEL_CAUSES, failure)!;
  const known = find(STATUS_CAUSES, failure) ?? unauthenticated(endpoint, failure) ??
    (stages.has("http2") ? undefined : await explainOtherProtocol(endpoint, outcome)) ??
    (tls && find(TLS_CAUSES, failure));
  if (known !== undefined) return known;
  const step = tls !== undefined && !stages.has("tls") ? "tls" : "protocol";
  const remedy = /^no (connection|answer) within/.test(failure)
    ? "the port accepts connections but stays silent: check the port, that the server is not " +
      "overloaded, and the backend of any load balancer"
    : "check that this is the right port, and read the log of the server and of any load balancer";
  return failed(step, failure, remedy);
}

/** Returns the failed step if `failure` is about a certificate. */
export function explainCertificate(failure: string): Step | undefined {
  return find(TLS_CAUSES, failure);
}

/** The command repeats the present names, because `certs issue` keeps none. */
export function wrongNameRemedy(failure: string): string {
  const [, listed = "", missing = ""] = / is for (.*), not for (\S+)/s.exec(failure) ?? [];
  const present = listed.split(", ");
  // The list may be cut short, and a server's name must not become a flag.
  const isComplete = present.every((name) => /^[\w*:][\w.:/-]*$/.test(name));
  const names = [...isComplete ? present : ["PRESENT_NAMES"], missing];
  return "dial one of the certificate's names, set `tls.serverName` to one, or reissue it where " +
    `the CA is: ${
      plainCommand("certs", "issue", "SERVER_TLS_DIR", ...names, "--server", "--force")
    }`;
}

function unauthenticated({ target }: Endpoint, failure: string): Step | undefined {
  if (!failure.startsWith("UNAUTHENTICATED")) return undefined;
  const hasToken = target.tokenFile !== undefined || "authorization" in target.headers;
  const remedy = hasToken
    ? "use a token that the server accepts, and check that the server can read its own copy; a " +
      "receiver lists its tokens in `receive.tokens`"
    : "set `tokenFile`, or a client certificate in `tls`; a server asks for a certificate only " +
      "if it has a CA for it, and a proxy that terminates TLS hides it";
  return failed("authorization", failure, remedy);
}

function find(causes: readonly Cause[], failure: string): Step | undefined {
  for (const [pattern, step, remedy] of causes) {
    const match = pattern.exec(failure);
    if (match === null) continue;
    return failed(step, match[1] ?? failure, typeof remedy === "string" ? remedy : remedy(failure));
  }
  return undefined;
}
