/**
 * `tls` encrypts each port by a setting of its own in the DestinationRule. So proxies would call a
 * new port in plaintext if its entry were written before that rule. No I/O.
 */
import type { ObjectChange } from "../../../core/safety/dependence.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ClusterChange } from "../live/cluster_change.ts";

interface EntrySpec {
  readonly ports?: readonly { readonly number?: number }[];
}

/** Maps each entry that gains a port to the change of a TLS rule for one of its hosts. */
export function rulesOfNewPorts<Change extends ClusterChange & ObjectChange>(
  changes: readonly Change[],
): Map<Change, Change> {
  const rules = changes.filter(({ kind, after }) => kind === RULE && after?.encrypts);
  const rulesByHost = new Map(rules.map((rule) => [rule.after!.hosts[0], rule]));
  const found = new Map<Change, Change>();
  for (const entry of changes.filter(({ kind }) => kind === SERVICE_ENTRY)) {
    const rule = entry.after?.hosts.map((host) => rulesByHost.get(host)).find(Boolean);
    if (rule !== undefined && onlyGainsPorts(entry)) found.set(entry, rule);
  }
  return found;
}

/** If the entry also loses a port, writing the rule first would expose that port's callers. */
function onlyGainsPorts({ kind, live, resource }: ClusterChange): boolean {
  if (live === undefined || resource === undefined) return false;
  const before = portsOf(JSON.parse(live.spec));
  const after = portsOf(decodeObject(kind, resource).spec);
  return after.size > before.size && after.isSupersetOf(before);
}

function portsOf({ ports = [] }: EntrySpec): Set<number | undefined> {
  return new Set(ports.map(({ number }) => number));
}
