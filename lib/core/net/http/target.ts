/** Converts the settings of an HTTP endpoint into a call target. */
import { requestProxy } from "../../config/settings/environment_proxy.ts";
import { expandTls } from "../../config/settings/expand_dial.ts";
import { expandFile, type ExpansionFailure } from "../../config/settings/expand_files.ts";
import { expandUrl } from "../../config/settings/expand_url.ts";
import type { HttpSettings } from "../../../base/model/settings.ts";
import { HttpCallError, type HttpTarget } from "./json_call.ts";

/**
 * Expands variables and resolves paths against `folder`, the config directory. Throws
 * `HttpCallError` if that fails: stored settings may name a variable that this process lacks.
 */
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

function orThrow<T extends { readonly ok: true } | ExpansionFailure>(
  result: T,
): Extract<T, { ok: true }> {
  if (result.ok) return result as Extract<T, { ok: true }>;
  throw new HttpCallError(`${result.message}; ${result.hint}`);
}
