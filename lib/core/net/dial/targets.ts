/** Converts dial settings to a target with variables expanded and absolute paths. */
import { expandDial } from "../../config/settings/expand_dial.ts";
import type { Proxy } from "../../config/settings/proxy.ts";
import type { DialSettings } from "../../../base/model/settings.ts";
import { basicAuthorization } from "./connect_proxy.ts";
import type { DialTarget } from "./dial_target.ts";

/** Throws if a variable is unset or invalid. Relative paths start from `folder`. */
export function targetOf(settings: DialSettings, folder: string): DialTarget {
  const expanded = expandDial(settings, { folder });
  if (!expanded.ok) throw new Error(`${expanded.message}; ${expanded.hint}`);
  const { proxy, ...dial } = expanded.dial;
  return proxy === undefined ? dial : { ...dial, proxy: proxyOf(proxy) };
}

/** Encodes the credentials of a proxy as its authorization header. */
export function proxyOf({ host, port, credentials }: Proxy): NonNullable<DialTarget["proxy"]> {
  if (credentials === undefined) return { host, port };
  return { host, port, authorization: basicAuthorization(credentials.user, credentials.password) };
}
