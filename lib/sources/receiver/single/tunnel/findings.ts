/**
 * Builds the findings for three problems with the tunnelled endpoints of a single receiver: tunnels
 * are off, the table of tunnel ports is lost, or several endpoints share the receiver's address, of
 * which ambient mode keeps only one.
 */
import { listFirst } from "../../../../base/util/text.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import { TABLE_LOST } from "./port_keeper.ts";
import type { TunnelledObject } from "./stand_ins.ts";

const MAX_NAMES = 3;

/** `hasIstioStream` says that entries reach a peer with inline endpoints, over xDS or MCP. */
export function tunnelFindings(
  served: readonly TunnelledObject[],
  state: "on" | "off" | "lost",
  hasIstioStream: boolean,
): Finding[] {
  if (state === "lost") {
    const { reason: message, remedy: hint } = TABLE_LOST;
    return [{ severity: "warning", rule: "tunnel/ports-lost", message, hint }];
  }
  if (state === "off" && served.length > 0) {
    return [{
      severity: "warning",
      rule: "tunnel/off",
      message: `tunnels are off, so the tunnelled endpoints of ${namesOf(served)} are not served`,
      hint: "set `receive.tunnel` again, or remove `tunnel` from the sinks of their edges",
    }];
  }
  const shared = served.filter(({ backends }) => backends.length > 1);
  if (!hasIstioStream || shared.length === 0) return [];
  return [{
    severity: "note",
    rule: "tunnel/shared-address",
    message:
      `the tunnelled endpoints of ${namesOf(shared)} share the receiver's address, so over ` +
      "xds:// ambient mode keeps one for each service; sidecars get all",
    hint: "for ambient mode, use a `kubernetes` sink, which writes WorkloadEntries",
  }];
}

function namesOf(objects: readonly TunnelledObject[]): string {
  return listFirst([...new Set(objects.map(({ resource }) => resource.name))].sort(), MAX_NAMES);
}
