/**
 * Selects a proxy from `HTTPS_PROXY`, `NO_PROXY` and related variables. Their values may contain a
 * password, so messages never quote them.
 */
import { isIP } from "node:net";
import { unescape } from "node:querystring";
import ipaddr from "ipaddr.js";
import { isLoopback } from "../../../base/util/loopback.ts";
import { PROXY_SCHEMES, type ProxyServer } from "../../../base/model/proxy_server.ts";
import { urlAddress } from "../../../base/util/url_address.ts";
import { type HostPort, parseHostPort } from "./address.ts";
import { type Environment, processEnvironment } from "./expand.ts";

/** The proxy to use, absent for a direct connection, or why the variable is unusable. */
export type ProxyChoice =
  | { readonly ok: true; readonly proxy?: ProxyServer }
  | { readonly ok: false; readonly message: string; readonly hint: string };

/** Selects the proxy for `proxy: env`. Like gRPC, it reads `HTTPS_PROXY` even for plaintext. */
export function streamProxy(target: HostPort, environment: Environment): ProxyChoice {
  const [name] = variablesSet(["HTTPS_PROXY"], environment);
  if (name === undefined || isDirect(target, environment)) return { ok: true };
  const proxy = parseProxyUrl(environment(name)!);
  return proxy?.scheme === "http" ? { ok: true, proxy } : unusable(name, "http://");
}

/** Selects the proxy for an HTTP request: the first usable variable, in the order of Deno's `fetch`. */
export function requestProxy(url: URL, environment: Environment = processEnvironment): ProxyChoice {
  const names = variablesSet([
    "ALL_PROXY",
    url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY",
  ], environment);
  if (names.length === 0 || isDirect(urlAddress(url), environment)) return { ok: true };
  const [proxy] = names.flatMap((name) => parseProxyUrl(environment(name)!) ?? []);
  return proxy ? { ok: true, proxy } : unusable(names[0]!, "http://, https:// or socks5://");
}

/** Returns the name of a variable that sets a proxy for the target, for any protocol. */
export function proxyVariableFor(target: HostPort, environment: Environment): string | undefined {
  if (isDirect(target, environment)) return undefined;
  return variablesSet(["HTTPS_PROXY", "ALL_PROXY", "HTTP_PROXY"], environment)[0];
}

function unusable(name: string, schemes: string): ProxyChoice {
  return {
    ok: false,
    message: `${name} is not an ${schemes} proxy URL`,
    hint: "set it to http://[user:password@]host:port, or list the destination in NO_PROXY",
  };
}

function variablesSet(names: readonly string[], environment: Environment): string[] {
  return names.flatMap((name) => [name, name.toLowerCase()]).filter((name) =>
    environment(name)?.trim()
  );
}

/** Parses a proxy URL as curl and Go do. The default scheme is http. */
export function parseProxyUrl(text: string): ProxyServer | undefined {
  const url = URL.parse(/:\/|^\s*unix:/.test(text) ? text : `http://${text.trim()}`);
  const scheme = PROXY_SCHEMES.find((one) => url?.protocol === `${one}:`);
  if (!url?.hostname || url.port === "0" || scheme === undefined) return undefined;
  // An unescaped / ? or # in a password would turn the user name into the host.
  if (`${url.pathname}${url.search}${url.hash}`.includes("@")) return undefined;
  const [user, password] = [unescape(url.username), unescape(url.password)];
  return {
    scheme,
    ...urlAddress(url),
    ...(user + password !== "" && { credentials: { user, password } }),
  };
}

function isDirect(target: HostPort, environment: Environment): boolean {
  const host = target.host.toLowerCase().replace(/\.$/, "");
  // Connecting to the unspecified address reaches this machine too.
  if (isLoopback(host) || host.endsWith(".localhost") || /^[0.:]+$/.test(host)) return true;
  const list = environment("NO_PROXY") || environment("no_proxy") || "";
  return list.toLowerCase().split(/[\s,]+/).some((entry) => {
    const { host: pattern, port } = parseHostPort(entry) ?? { host: entry, port: target.port };
    return port === target.port && matches(host, pattern.replace(/^\[|\]$/g, ""));
  });
}

function matches(host: string, pattern: string): boolean {
  if (pattern === "*") return true;
  if (isIP(host) === 0) return `.${host}`.endsWith(`.${pattern.replace(/^\*?\.|\.$/g, "")}`);
  const cidr = pattern.includes("/") ? pattern : `${pattern}/${isIP(pattern) === 4 ? 32 : 128}`;
  if (!ipaddr.isValid(host) || !ipaddr.isValidCIDR(cidr)) return false;
  const [address, range] = [ipaddr.parse(host), ipaddr.parseCIDR(cidr)];
  return address.kind() === range[0].kind() && address.match(range);
}
