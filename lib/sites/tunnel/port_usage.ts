/**
 * Warns before a receiver runs out of tunnel ports. A wider range needs a restart, and often a
 * change of a firewall, so the operator needs time.
 */
import type { Finding } from "../../base/model/finding.ts";
import type { TunnelSettings } from "../../base/model/tunnel.ts";
import { isExpired, type PortLease } from "./port_table.ts";

type Range = TunnelSettings["ports"];

/** The unprivileged ports below Linux's ephemeral ones. */
const ADVISED: Range = { first: 1024, last: 32_767 };

/** The default ports of a receiver, and those of Istio's proxies. */
const RESERVED: readonly Range[] = [{ first: 9901, last: 9901 }, { first: 15_000, last: 15_199 }];

/** The ports that open with the default `limits.connections`, of which they may take a quarter. */
const DEFAULT_CAPACITY = 5000;

/**
 * Returns the warning if four fifths of the range are in use or in quarantine. It has no count,
 * because the log repeats a finding whose text changes.
 */
export function portUsageFindings(
  leases: Iterable<PortLease>,
  ports: Range,
  now: number,
): Finding[] {
  const taken = [...leases].filter((lease) =>
    lease.port >= ports.first && lease.port <= ports.last && !isExpired(lease, { now })
  );
  if (5 * taken.length < 4 * sizeOf(ports)) return [];
  return [{
    severity: "warning",
    rule: "tunnel/ports-low",
    message: `at least four fifths of the tunnel ports ${format(ports)} are taken`,
    hint: remedyFor(ports),
  }];
}

function remedyFor(ports: Range): string {
  const wider = doubled(ports);
  const key = "`receive.tunnel.ports` (the chart's `tunnel.ports`)";
  if (wider === undefined) return `widen ${key}, or tunnel fewer endpoints`;
  const size = sizeOf(wider);
  const limit = size > DEFAULT_CAPACITY
    ? `, and \`limits.connections\` to ${4 * size} or more`
    : "";
  return `set ${key} to ${format(wider)}${limit}, and open the new ports in any firewall`;
}

/** The result contains the present range, so that every endpoint keeps its port. */
function doubled(ports: Range): Range | undefined {
  const { first, last } = ports;
  const above = { first: last + 1, last: last + sizeOf(ports) };
  if (isAvailable(above)) return { first, last: above.last };
  const below = { first: first - sizeOf(ports), last: first - 1 };
  return isAvailable(below) ? { first: below.first, last } : undefined;
}

function isAvailable({ first, last }: Range): boolean {
  return first >= ADVISED.first && last <= ADVISED.last &&
    RESERVED.every((reserved) => last < reserved.first || first > reserved.last);
}

function sizeOf({ first, last }: Range): number {
  return last - first + 1;
}

function format({ first, last }: Range): string {
  return `${first}-${last}`;
}
