/**
 * Proxies call a host in plaintext until they have the DestinationRule that turns on TLS for it. So
 * an entry that brings a new host or port waits for its source's rule. This file finds those
 * entries, for every kind of destination. What the source serves already never waits. No I/O.
 */
import { keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { includesAnyPort, includesPort } from "../../../base/model/rule_tls.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { coveringHosts } from "../../convert/analysis/visibility_index.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { isSameSource, type ObjectChange, ROOT_NAMESPACE } from "../dependence.ts";
import type { References } from "../references.ts";
import type { ServedRule, ServedTls } from "./destination.ts";
import { RULE } from "./host_changes.ts";
import { portsByHost } from "./tls_holds.ts";

export interface TlsWait<Own> {
  /** The change of the rule that the entry waits for. */
  readonly rule: Own;
  /** The hosts that its source does not serve yet, and those to which the entry brings a port. */
  readonly growingHosts: readonly string[];
  /** Whether a port that is served already lacks its rule too, so that plaintext leaves meanwhile. */
  readonly isExposed: boolean;
}

interface HostPort {
  readonly host: string;
  readonly port: number;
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
  const served = portsByHost(entries.map(({ before }) => before));
  for (const entry of entries) {
    const retained = entry.before ? [] : at.retainedHostsOf?.(entry.name) ?? [];
    const isServed = ({ host, port }: HostPort): boolean =>
      retained.includes(host) || served.get(host)?.has(port) === true;
    const wanted = hostPortsOf(entry.after);
    const additions = wanted.filter((one) => !isServed(one));
    const rule = additions.values().map((one) => rules.awaitedBy(entry, one)).find(Boolean);
    if (rule === undefined) continue;
    const growingHosts = [...new Set(additions.map(({ host }) => host))];
    const staying = [...hostPortsOf(entry.before), ...wanted.filter(isServed)];
    const isExposed = staying.some((one) => rules.awaitedBy(entry, one) !== undefined);
    waits.set(entry, { rule, growingHosts, isExposed });
  }
  return waits;
}

function hostPortsOf(entry: References | undefined): HostPort[] {
  if (entry === undefined) return [];
  return entry.hosts.flatMap((host) => entry.ports.map((port) => ({ host, port })));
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
      const version = isPending(change) ? before : after;
      if (version === undefined) continue;
      const { hosts, encryptedPorts } = version;
      for (const host of hosts) this.#inEffect.add(host, { name, encryptedPorts });
    }
  }

  /**
   * Returns the rule that a port lacks, unless another one encrypts it. Istio applies only the
   * most specific rule of a namespace, and looks in that of the service before the root namespace.
   * https://istio.io/latest/docs/ops/best-practices/traffic-management/#cross-namespace-configuration
   */
  awaitedBy(entry: Own, target: HostPort): Own | undefined {
    const { host, port } = target;
    const patterns = [...coveringHosts(host)];
    if (!patterns.some((pattern) => this.#awaited.has(pattern))) return undefined;
    const namespace = namespaceOf(entry.name);
    const isLocal = ({ name }: ServedRule): boolean => namespaceOf(name) === namespace;
    const isDefault = ({ name }: ServedRule): boolean => namespaceOf(name) === ROOT_NAMESPACE;
    const wouldEncrypt = (rule: Own): boolean =>
      isSameSource(entry, rule) && includesPort(rule.after!.encryptedPorts, port);
    let awaited: Own | undefined;
    for (const pattern of patterns) {
      const rules = this.#servedFor(pattern);
      // The wildcard of any other namespace is about that namespace's own callers.
      const applying = rules.filter((one) => pattern === host || isLocal(one) || isDefault(one));
      if (applying.some((one) => isEnough(one, pattern, target))) return undefined;
      awaited ??= this.#awaited.get(pattern).values().find(wouldEncrypt);
      if (rules.some(isLocal)) break; // it hides the wider ones
    }
    return awaited;
  }

  /** Returns the rules for a pattern that are served while the pending changes wait. */
  #servedFor(pattern: string): ServedRule[] {
    const unchanged = [...this.#at.rulesFor(pattern)]
      .filter(({ name, isForeign }) =>
        isForeign || !this.#changed.has(keyOf({ kind: RULE, name }))
      );
    return [...unchanged, ...this.#inEffect.get(pattern)];
  }
}

/**
 * Another owner's rule for the host itself is enough if it encrypts any port. The owner of a shared
 * host encrypts a new port only once most members have sent it, so they cannot wait for that.
 */
function isEnough(rule: ServedRule, pattern: string, { host, port }: HostPort): boolean {
  const { isForeign, encryptedPorts } = rule;
  if (isForeign && pattern === host) return includesAnyPort(encryptedPorts);
  return includesPort(encryptedPorts, port);
}
