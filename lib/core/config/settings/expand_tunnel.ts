/** Expands the variables in `receive.tunnel`. */
import ipaddr from "ipaddr.js";
import { isIP } from "node:net";
import type { TunnelSettings } from "../../../base/model/tunnel.ts";
import { type Environment, expand, processEnvironment } from "./expand.ts";

export type ExpandedTunnel =
  | { readonly ok: true; readonly tunnel: TunnelSettings }
  | {
    readonly ok: false;
    /** Whether expansion failed, or its result is not a usable address. */
    readonly reason: "variable" | "form";
    /** Never contains a variable's value, which may be a secret. */
    readonly message: string;
    readonly hint: string;
  };

const NOT_UNICAST: ReadonlySet<string> = new Set(["unspecified", "multicast", "broadcast"]);

const HINT = "write the IP address at which the mesh reaches this receiver, such as 10.0.0.5 " +
  "or ${POD_IP}";

/** Returns the settings with `address` as an IP address in its canonical form. */
export function expandTunnel(
  settings: TunnelSettings,
  environment: Environment = processEnvironment,
): ExpandedTunnel {
  const expansion = expand(settings.address, environment);
  if (!expansion.ok) {
    return { ok: false, reason: "variable", message: expansion.message, hint: expansion.hint };
  }
  const text = expansion.text.replace(/^\[(.*)\]$/, "$1");
  const cause = whyUnusable(text);
  if (cause === undefined) {
    return { ok: true, tunnel: { ...settings, address: ipaddr.process(text).toString() } };
  }
  const message = `invalid tunnel address ${JSON.stringify(settings.address)}: ${cause}`;
  return { ok: false, reason: "form", message, hint: HINT };
}

function whyUnusable(text: string): string | undefined {
  if (text === "") return "it is empty";
  if (/^(?:[^:]*|\[.*\]):[-\d]+$/.test(text)) return "it has a port, which belongs in `ports`";
  if (isIP(text) === 0 || text.includes("%")) return "it is not an IP address";
  if (!NOT_UNICAST.has(ipaddr.process(text).range())) return undefined;
  return "it is published as an endpoint, so it must be the address of one machine";
}
