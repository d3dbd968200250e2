/** Expands the variables and paths in the settings of an outbound connection. */
import type { ClientTlsSettings, DialSettings } from "../../../base/model/settings.ts";
import { expand, processEnvironment, withoutSecret } from "./expand.ts";
import { expandAddress } from "./expand_address.ts";
import {
  expandFile,
  type ExpandOptions,
  expandTlsFiles,
  type ExpansionFailure,
} from "./expand_files.ts";
import { expandProxy, type Proxy } from "./proxy.ts";

/** Connection settings with variables expanded, paths made absolute and addresses parsed. */
export interface ExpandedDial {
  /** A DNS name or an IP address; IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
  /** Absent for plaintext. */
  readonly tls?: ClientTlsSettings;
  readonly tokenFile?: string;
  readonly proxy?: Proxy;
  readonly headers: Readonly<Record<string, string>>;
}

/** Expands a sink's or source's dial settings. Errors omit variable values and the proxy URL. */
export function expandDial(
  settings: DialSettings,
  options: ExpandOptions,
): { readonly ok: true; readonly dial: ExpandedDial } | ExpansionFailure {
  const { environment = processEnvironment } = options;
  const at = expandAddress(settings.address, environment);
  if (!at.ok) return at;
  const tls = settings.tls === undefined ? undefined : expandTls(settings.tls, options);
  if (tls?.ok === false) return tls;
  const { tokenFile } = settings;
  const token = tokenFile === undefined ? undefined : expandFile(tokenFile, options);
  if (token?.ok === false) return token;
  const { proxy } = settings;
  const selectedProxy = proxy === undefined ? undefined : expandProxy(proxy, at, environment);
  if (selectedProxy?.ok === false) return selectedProxy;
  const headers: [string, string][] = [];
  for (const [name, value] of Object.entries(settings.headers)) {
    const expansion = expand(value, environment);
    if (!expansion.ok) return withoutSecret(expansion, `header ${name}`);
    headers.push([name, expansion.text]);
  }
  const dial = {
    host: at.host,
    port: at.port,
    ...(tls === undefined ? {} : { tls: tls.tls }),
    ...(token === undefined ? {} : { tokenFile: token.path }),
    ...(selectedProxy?.proxy === undefined ? {} : { proxy: selectedProxy.proxy }),
    headers: Object.fromEntries(headers),
  };
  return { ok: true, dial };
}

/** Expands the paths in a client's TLS settings. */
export function expandTls(
  { files, serverName }: ClientTlsSettings,
  options: ExpandOptions,
): { readonly ok: true; readonly tls: ClientTlsSettings } | ExpansionFailure {
  const expanded = expandTlsFiles(files, options);
  if (!expanded.ok) return expanded;
  const name = serverName === undefined ? {} : { serverName };
  return { ok: true, tls: { files: expanded.files, ...name } };
}
