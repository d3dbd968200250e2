/**
 * Proxies call a host in plaintext until they have the DestinationRule that turns on TLS for it. So
 * an entry that brings a new host waits for its source's rule. This file finds those entries, for
 * every kind of destination. A host that the source serves already never waits. No I/O.
 */
import { keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { coveringHosts } from "../../convert/analysis/visibility_index.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { isSameSource, type ObjectChange, ROOT_NAMESPACE } from "../dependence.ts";
import type { ServedRule, ServedTls } from "./destination.ts";
import { RULE } from "./host_changes.ts";

export interface TlsWait<Own> {
  /** The change of the rule that the entry waits for. */
  readonly rule: Own;
  /** The hosts of the entry that its source does not serve yet. */
  readonly newHosts: readonly string[];
}

/**
 * Returns the changes of entries that must not be made before that of a rule. `isPending` tells
 * whether the change of a rule is still to be made. The others count as made.
 */
export function findTlsWaits<Own extends ObjectChange>(
  changes: readonly Own[],
  at: ServedTls,
  isPending: (rule: Own) => boolean,
): Map<Own, TlsWait<Own>> {
  const waits = new Map<Own, TlsWait<Own>>();
  if (!changes.some((one) => one.after?.encrypts && isPending(one))) return waits;
  const rules = new RulesByHost(changes, at, isPending);
  const entries = changes.filter(({ kind }) => kind === SERVICE_ENTRY);
  const served = new Set(entries.flatMap(({ before }) => before?.hosts ?? []));
  for (const entry of entries) {
    const retained = entry.before ? [] : at.retainedHostsOf?.(entry.name) ?? [];
    const hosts = entry.after?.hosts ?? [];
    const newHosts = hosts.filter((host) => !served.has(host) && !retained.includes(host));
    const rule = newHosts.values().map((host) => rules.awaitedBy(entry, host)).find(Boolean);
    if (rule !== undefined) waits.set(entry, { rule, newHosts });
  }
  return waits;
}

class RulesByHost<Own extends ObjectChange> {
  readonly #at: ServedTls;
  readonly #changed = new Set<string>();
  /** The pending changes that lead to a rule with TLS. */
  readonly #awaited = new Multimap<Own>();
  /** The version of each changed rule that is served while the pending changes wait. */
  readonly #inEffect = new Multimap<ServedRule>();

  constructor(changes: readonly Own[], at: ServedTls, isPending: (rule: Own) => boolean) {
    this.#at = at;
    for (const change of changes.filter(({ kind }) => kind === RULE)) {
      const { name, before, after } = change;
      this.#changed.add(keyOf(change));
      if (after?.encrypts && isPending(change)) {
        for (const host of after.hosts) this.#awaited.add(host, change);
      }
      const { hosts = [], encrypts = false } = (isPending(change) ? before : after) ?? {};
      for (const host of hosts) this.#inEffect.add(host, { name, encrypts });
    }
  }

  /**
   * Returns the rule that a host lacks, unless another one encrypts it. Istio applies only the most
   * specific rule of a namespace, and looks in that of the service before the root namespace.
   * https://istio.io/latest/docs/ops/best-practices/traffic-management/#cross-namespace-configuration
   */
  awaitedBy(entry: Own, host: string): Own | undefined {
    const patterns = [...coveringHosts(host)];
    if (!patterns.some((pattern) => this.#awaited.has(pattern))) return undefined;
    const namespace = namespaceOf(entry.name);
    const isLocal = ({ name }: ServedRule): boolean => namespaceOf(name) === namespace;
    const isDefault = ({ name }: ServedRule): boolean => namespaceOf(name) === ROOT_NAMESPACE;
    let awaited: Own | undefined;
    for (const pattern of patterns) {
      const rules = this.#servedFor(pattern);
      // The wildcard of any other namespace is about that namespace's own callers.
      const applying = rules.filter((one) => pattern === host || isLocal(one) || isDefault(one));
      if (applying.some(({ encrypts }) => encrypts)) return undefined;
      awaited ??= this.#awaited.get(pattern).values().find((rule) => isSameSource(entry, rule));
      if (rules.some(isLocal)) break; // it hides the wider ones
    }
    return awaited;
  }

  #servedFor(pattern: string): ServedRule[] {
    const unchanged = [...this.#at.rulesFor(pattern)]
      .filter(({ name, isForeign }) =>
        isForeign || !this.#changed.has(keyOf({ kind: RULE, name }))
      );
    return [...unchanged, ...this.#inEffect.get(pattern)];
  }
}
