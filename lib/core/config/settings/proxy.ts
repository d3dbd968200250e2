/** Parses the `proxy` setting, which selects an HTTP CONNECT proxy. */
import type { ProxyServer } from "../../../base/model/proxy_server.ts";
import { type HostPort, parseHostPort } from "./address.ts";
import { streamProxy } from "./environment_proxy.ts";
import { type Environment, expand, processEnvironment, withoutSecret } from "./expand.ts";

/** A parsed HTTP proxy URL. */
export type Proxy = Omit<ProxyServer, "scheme">;

/** The parsed proxy, or an error. Messages never quote the URL, which may contain a password. */
export type ParsedProxy =
  | { readonly ok: true; readonly proxy: Proxy }
  | {
    readonly ok: false;
    readonly message: string;
    readonly hint: string;
    /** The name of the unset variable, if that caused the error. */
    readonly unset?: string;
  };

/** A {@link ParsedProxy}, or a direct connection. */
export type SelectedProxy = ParsedProxy | { readonly ok: true; readonly proxy?: Proxy };

/** Expands the variables in a `proxy` setting and selects the proxy for the target. */
export function expandProxy(
  text: string,
  target: HostPort,
  environment: Environment,
): SelectedProxy {
  const expansion = expand(text, environment);
  if (!expansion.ok) return withoutSecret(expansion, "`proxy`");
  return selectProxy(expansion.text, target, environment);
}

/** Selects the proxy for the target. `text` is `env`, or a URL that applies to every target. */
export function selectProxy(
  text: string,
  target: HostPort,
  environment: Environment = processEnvironment,
): SelectedProxy {
  return text.toLowerCase() === "env" ? streamProxy(target, environment) : parseProxy(text);
}

const FORMAT_HINT = "use http://host:port or http://user:password@host:port";

/** Parses an expanded `http://[user:password@]host:port` and percent-decodes the credentials. */
export function parseProxy(url: string): ParsedProxy {
  const scheme = /^([A-Za-z][A-Za-z0-9+.-]*):\/\//.exec(url)?.[1]?.toLowerCase();
  if (scheme === undefined) {
    return invalid("`proxy` must start with http://");
  }
  if (scheme !== "http") {
    return invalid("`proxy` must be an http:// URL; only CONNECT over plain HTTP is supported");
  }
  const rest = url.slice("http://".length).replace(/\/$/, "");
  const at = rest.lastIndexOf("@");
  const hostPort = parseHostPort(rest.slice(at + 1));
  if (hostPort === undefined || hostPort.port === 0) {
    return invalid("`proxy` must have a valid host and a non-zero port");
  }
  if (at < 0) return { ok: true, proxy: hostPort };
  const colon = rest.slice(0, at).indexOf(":");
  if (colon < 0) return invalid("`proxy` has a user name but no password");
  const user = decoded(rest.slice(0, colon));
  const password = decoded(rest.slice(colon + 1, at));
  if (user === undefined || password === undefined) {
    return invalid(
      "`proxy` has an invalid percent-escape in its user name or password",
      "use %25 for a literal %",
    );
  }
  // In Basic authentication a colon ends the user name, and a line break would end the header.
  if (user.includes(":") || hasControl(user) || hasControl(password)) {
    return invalid(
      "`proxy` has a colon in its user name or a control character in its credentials",
    );
  }
  return { ok: true, proxy: { ...hostPort, credentials: { user, password } } };
}

function invalid(message: string, hint = FORMAT_HINT): ParsedProxy {
  return { ok: false, message, hint };
}

function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}

function hasControl(text: string): boolean {
  return /\p{Cc}/u.test(text);
}
