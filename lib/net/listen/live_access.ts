/**
 * Of a port's settings, who may come in changes while it is open; the rest only at a start.
 *
 * @module
 */
import { canonicalJson } from "../../base/canonical_json.ts";
import type { ReceiveSettings, Settings } from "../../model/settings.ts";

/** The settings of all ports, and the limits that they hold peers to. */
export type Ports = Pick<Settings, "listen" | "receive" | "admin" | "adminAccess" | "limits">;

const LIVE: ReadonlySet<string> = new Set(["allow", "from", "tokens", "jwt", "expect", "warmup"]);

/** What of a port's settings changes only at a start, as a text to compare. */
export function fixedPart(port: object = {}): string {
  return canonicalJson(Object.fromEntries(Object.entries(port).filter(([key]) => !LIVE.has(key))));
}

/** Of settings, those of the ports. */
export function portsOf(
  { listen, receive, admin, adminAccess, limits }:
    & Pick<Ports, "limits">
    & { [K in keyof Required<Ports>]?: Ports[K] | undefined },
): Ports {
  return {
    limits,
    listen: listen ?? [],
    ...(receive && { receive }),
    ...(admin !== undefined && { admin }),
    ...(adminAccess && { adminAccess }),
  };
}

/** These settings with those ports. */
export function withPorts(settings: Settings, ports: Ports): Settings {
  const { receive: _receive, admin: _admin, adminAccess: _access, ...rest } = settings;
  return { ...rest, ...portsOf(ports) };
}

/**
 * The open ports under the rules that are wanted. A port whose fixed part differs keeps its rules until
 * the next start: rules that were written for TLS with client certificates might else open a plaintext port.
 */
export function withAccess(open: Ports, wanted: Ports): Ports {
  const listen = open.listen.map((port) => wanted.listen.find((one) => isSame(port, one)) ?? port);
  const receive = open.receive && receiveUnder(open.receive, wanted.receive);
  const sameAdmin = open.admin === wanted.admin && isSame(open.adminAccess, wanted.adminAccess);
  const { admin, adminAccess } = sameAdmin ? wanted : open;
  return portsOf({ listen, receive, admin, adminAccess, limits: wanted.limits });
}

/** How sources are merged, kept and asked waits for a start, and does not hold up their rules. */
function receiveUnder(open: ReceiveSettings, wanted: ReceiveSettings | undefined): ReceiveSettings {
  const door = ({ address, tls, insecure }: ReceiveSettings) => ({ address, insecure, ...tls });
  if (wanted === undefined || !isSame(door(open), door(wanted))) return open;
  const { jwt: _jwt, expect: _expect, warmup: _warmup, ...rest } = open;
  const { from, tokens, jwt, expect, warmup } = wanted;
  return {
    ...rest,
    from,
    tokens,
    ...(jwt && { jwt }),
    ...(expect && { expect }),
    ...(warmup !== undefined && { warmup }),
  };
}

function isSame(a: object | undefined, b: object | undefined): boolean {
  return fixedPart(a) === fixedPart(b);
}
