/**
 * Somebody to be called over HTTP, as configured → as called.
 *
 * @module
 */
import { expandFile } from "../config/expand_files.ts";
import { expandUrl } from "../config/expand_url.ts";
import type { HttpSettings } from "../model/rollout_settings.ts";
import { HttpCallError, type HttpTarget } from "../transport/http_call.ts";

/** Throws `HttpCallError`: stored settings may name a variable that this process lacks. `folder`: the configuration's. */
export function httpTarget({ url, tokenFile }: HttpSettings, folder: string): HttpTarget {
  const expanded = expandUrl(url, "its address");
  if (!expanded.ok) throw new HttpCallError(expanded.message);
  if (tokenFile === undefined) return { url: expanded.url };
  const file = expandFile(tokenFile, { folder });
  if (!file.ok) throw new HttpCallError(file.message);
  return { url: expanded.url, tokenFile: file.path };
}
