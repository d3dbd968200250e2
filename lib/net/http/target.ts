/**
 * Somebody to be called over HTTP, as configured → as called.
 *
 * @module
 */
import { requestProxy } from "../../config/settings/environment_proxy.ts";
import { expandTls } from "../../config/settings/expand_dial.ts";
import { expandFile, type Unexpandable } from "../../config/settings/expand_files.ts";
import { expandUrl } from "../../config/settings/expand_url.ts";
import type { HttpSettings } from "../../model/settings.ts";
import { HttpCallError, type HttpTarget } from "./json_call.ts";

/** Throws `HttpCallError`: stored settings may name a variable that this process lacks. `folder`: the configuration's. */
export function httpTarget(settings: HttpSettings, folder: string): HttpTarget {
  const { tls, tokenFile } = settings;
  const { url } = orThrow(expandUrl(settings.url, "its address"));
  const { proxy } = orThrow(requestProxy(url));
  return {
    url,
    ...(proxy && { proxy }),
    ...(tls && { tls: orThrow(expandTls(tls, { folder })).tls }),
    ...(tokenFile !== undefined && { tokenFile: orThrow(expandFile(tokenFile, { folder })).path }),
  };
}

function orThrow<T extends { readonly ok: true } | Unexpandable>(
  result: T,
): Extract<T, { ok: true }> {
  if (result.ok) return result as Extract<T, { ok: true }>;
  throw new HttpCallError(`${result.message}; ${result.hint}`);
}
