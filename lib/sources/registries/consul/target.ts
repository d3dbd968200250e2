/** Works out the URLs, TLS files, token file and proxy with which a source reaches Consul. */
import type { HttpTarget } from "../../../core/net/http/json_call.ts";
import { httpTarget } from "../../../core/net/http/target.ts";
import { type ConsulConfig, parseAddress } from "./config.ts";

/** Returns the base URLs. Throws if stored settings name a variable that this process lacks. */
export function addressesOf({ consul, tls }: ConsulConfig): string[] {
  const addresses = consul.map((text) => {
    const parsed = parseAddress(text, tls !== undefined);
    if (!parsed.ok) throw new Error(`${parsed.message}; ${parsed.hint}`);
    return parsed.address;
  });
  return [...new Set(addresses)];
}

export function targetOf(
  { tls, tokenFile }: ConsulConfig,
  url: string,
  folder: string,
): HttpTarget {
  return httpTarget({ url, ...(tls && { tls }), ...(tokenFile && { tokenFile }) }, folder);
}
