/**
 * `tls` encrypts each port by a setting of its own in the DestinationRule, so an edit that removes
 * a port also removes its TLS. This file finds the rules that must stay until the entry has lost
 * that port, for every kind of destination. `tls_waits.ts` does the reverse. No I/O.
 */
import { includesPort } from "../../../base/model/rule_tls.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { coveringHosts } from "../../convert/analysis/visibility_index.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { isSameSource, type ObjectChange } from "../dependence.ts";
import type { References } from "../references.ts";

interface EndingPort<Own> {
  readonly entry: Own;
  readonly port: number;
  /** Whether one of the changed entries has the port's host afterwards. */
  readonly keepsHost: boolean;
}

/**
 * Maps each change of a rule that must not be made yet to that of the entry that it waits for.
 * `isPending` tells whether the change of an entry is still to be made.
 */
export function findTlsHolds<Own extends ObjectChange>(
  changes: readonly Own[],
  isPending: (entry: Own) => boolean,
): Map<Own, Own> {
  const holds = new Map<Own, Own>();
  const rules = changes.filter(({ before }) => before?.encrypts);
  if (rules.length === 0) return holds;
  const ending = endingPortsOf(changes.filter(({ kind }) => kind === SERVICE_ENTRY), isPending);
  for (const rule of rules) {
    const exposed = rule.before!.hosts.flatMap((host) => [...ending.get(host)])
      .find(({ entry, port, keepsHost }) =>
        isSameSource(entry, rule) && endsTls(rule, port) && (keepsHost || staysForHost(rule))
      );
    if (exposed !== undefined) holds.set(rule, exposed.entry);
  }
  return holds;
}

function portsByHost(
  entries: readonly (References | undefined)[],
): Map<string, ReadonlySet<number>> {
  const found = new Map<string, Set<number>>();
  for (const { hosts, ports } of entries.filter((one) => one !== undefined)) {
    for (const host of hosts) {
      const known = found.get(host) ?? new Set();
      for (const port of ports) known.add(port);
      found.set(host, known);
    }
  }
  return found;
}

/** Returns the ports that end, by each host that a rule for them may have. */
function endingPortsOf<Own extends ObjectChange>(
  entries: readonly Own[],
  isPending: (entry: Own) => boolean,
): Multimap<EndingPort<Own>> {
  const wanted = portsByHost(entries.map(({ after }) => after));
  const ending = new Multimap<EndingPort<Own>>();
  for (const entry of entries.filter((one) => one.before !== undefined && isPending(one))) {
    const { hosts, ports } = entry.before!;
    for (const host of hosts) {
      const keepsHost = wanted.has(host);
      for (const port of ports.filter((one) => !wanted.get(host)?.has(one))) {
        for (const pattern of coveringHosts(host)) ending.add(pattern, { entry, port, keepsHost });
      }
    }
  }
  return ending;
}

/**
 * A rule that leaves a host together with its entry is ordered by `dependence.ts`. If it moves to
 * another host, it must even go first, because that host waits for it.
 */
function staysForHost({ before, after }: ObjectChange): boolean {
  return after !== undefined && after.hosts.some((host) => before!.hosts.includes(host));
}

function endsTls({ before, after }: ObjectChange, port: number): boolean {
  const isKept = after !== undefined && includesPort(after.encryptedPorts, port);
  return !isKept && includesPort(before!.encryptedPorts, port);
}
