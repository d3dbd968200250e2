/** Separates the port settings that apply live (access rules) from those that need a restart. */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import type { ReceiveSettings, Settings } from "../../../base/model/settings.ts";

/** The settings of all ports, and the limits on their peers. */
export type Ports = Pick<Settings, "listen" | "receive" | "admin" | "adminAccess" | "limits">;

const LIVE_KEYS: ReadonlySet<string> = new Set([
  "allow",
  "from",
  "tokens",
  "jwt",
  "expect",
  "warmup",
  "withdrawAfter",
]);

/** Serializes the settings of a port that need a restart, for comparison. */
export function fixedPart(port: object = {}): string {
  return canonicalJson(
    Object.fromEntries(Object.entries(port).filter(([key]) => !LIVE_KEYS.has(key))),
  );
}

/** Extracts the port settings. */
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

/** Returns `settings` with its port settings replaced. */
export function withPorts(settings: Settings, ports: Ports): Settings {
  const { receive: _receive, admin: _admin, adminAccess: _access, ...rest } = settings;
  return { ...rest, ...portsOf(ports) };
}

/**
 * Applies the wanted access rules to the open ports. A port whose other settings changed keeps its
 * rules until a restart, because rules written for mutual TLS could otherwise expose a plaintext
 * port.
 */
export function withAccess(open: Ports, wanted: Ports): Ports {
  const listen = open.listen.map((port) => wanted.listen.find((one) => isSame(port, one)) ?? port);
  const receive = open.receive && withReceiveAccess(open.receive, wanted.receive);
  const sameAdmin = open.admin === wanted.admin && isSame(open.adminAccess, wanted.adminAccess);
  const { admin, adminAccess } = sameAdmin ? wanted : open;
  return portsOf({ listen, receive, admin, adminAccess, limits: wanted.limits });
}

/**
 * Applies the receiver's access rules, even if its merge, retention or request settings changed.
 * Those need a restart.
 */
function withReceiveAccess(
  open: ReceiveSettings,
  wanted: ReceiveSettings | undefined,
): ReceiveSettings {
  const socketSettings = ({ address, tls, insecure }: ReceiveSettings) => ({
    address,
    insecure,
    ...tls,
  });
  if (wanted === undefined || !isSame(socketSettings(open), socketSettings(wanted))) return open;
  const { jwt: _jwt, expect: _expect, warmup: _warmup, withdrawAfter: _after, ...rest } = open;
  const { from, tokens, jwt, expect, warmup, withdrawAfter } = wanted;
  return {
    ...rest,
    from,
    tokens,
    ...(jwt && { jwt }),
    ...(expect && { expect }),
    ...(warmup !== undefined && { warmup }),
    ...(withdrawAfter !== undefined && { withdrawAfter }),
  };
}

function isSame(a: object | undefined, b: object | undefined): boolean {
  return fixedPart(a) === fixedPart(b);
}
