/** Finds listeners that cannot be open at the same time. They may be set in different files. */
import { isIPv4 } from "node:net";
import type { Settings } from "../../base/model/settings.ts";
import { type Problem, problem } from "./problem.ts";
import type { Environment } from "./settings/expand.ts";
import { expandAddress } from "./settings/expand_address.ts";
import type { SettingsInput } from "./settings/schema.ts";
import type { TunnelSettings } from "../../base/model/tunnel.ts";

interface Port {
  readonly path: readonly ["listen", number] | readonly ["admin" | "receive"];
  /** As written, because the value of a variable may be a secret. */
  readonly address: string;
}

/** Reports each of `listen`, `admin` and `receive` whose port an earlier one uses. */
export function checkPortClashes(
  { listen, admin, receive }: Settings,
  written: SettingsInput,
  environment: Environment,
): Problem[] {
  const all: Port[] = listen.map(({ address }, index) => ({ path: ["listen", index], address }));
  if (admin !== undefined) all.push({ path: ["admin"], address: admin });
  if (receive !== undefined) all.push({ path: ["receive"], address: receive.address });
  const isWritten = ({ path: [key] }: Port) => written[key] !== undefined;
  // Defaults come first, so that the finding is on a line of the file.
  const ports = all.toSorted((a, b) => Number(isWritten(a)) - Number(isWritten(b)))
    .flatMap((one) => {
      const expanded = expandAddress(one.address, environment);
      if (!expanded.ok || expanded.port === 0) return [];
      return [{ ...one, host: expanded.host.toLowerCase(), port: expanded.port }];
    });
  const clashes = [...Map.groupBy(ports, ({ port }) => port).values()].flatMap((same) =>
    same.flatMap(({ path, address, host }, index) => {
      const other = same.slice(0, index).find((one) =>
        covers(one.host, host) || covers(host, one.host)
      );
      if (other === undefined) return [];
      const user = `${isWritten(other) ? "" : "the default of "}\`${other.path[0]}\``;
      const as = other.address === address ? "" : ` (${other.address})`;
      const message = `${address} is also used by ${user}${as}`;
      return [problem("config/duplicate", path, message, "use a different port for one of them")];
    })
  );
  return [...clashes, ...checkTunnelRange(receive?.tunnel, ports)];
}

/** The host does not matter, because a firewall rule for the range would cover the port too. */
function checkTunnelRange(
  tunnel: TunnelSettings | undefined,
  used: readonly (Port & { readonly port: number })[],
): Problem[] {
  if (tunnel === undefined) return [];
  const { first, last } = tunnel.ports;
  return used.filter(({ port }) => port >= first && port <= last).map(({ path, address }) => {
    const message = `the range ${first}-${last} includes the port of \`${path[0]}\` (${address})`;
    const hint = "choose a range that nothing else uses";
    return problem("config/duplicate", ["receive", "tunnel", "ports"], message, hint);
  });
}

/** Whether a listener on `wide` also takes the address `host`. An empty host is all interfaces. */
function covers(wide: string, host: string): boolean {
  return wide === host || wide === "" || wide === "::" || (wide === "0.0.0.0" && isIPv4(host));
}
