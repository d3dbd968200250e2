/**
 * Proxies call a host in plaintext until they have the DestinationRule that turns on TLS for it. So
 * an entry that brings a new host or port waits for its source's rule. This file finds those
 * entries, for every kind of destination. What the source serves already never waits. No I/O.
 */
import { keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { includesPort } from "../../../base/model/rule_tls.ts";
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
  /** The hosts of the entry that its source does not serve yet. */
  readonly newHosts: readonly string[];
  /** The `newHosts`, and the hosts to which the entry brings a port. */
  readonly growingHosts: readonly string[];
}

/** Something that an entry starts to serve. Without a `port`, it is the whole host. */
interface Addition {
  readonly host: string;
  readonly port?: number;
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
    const additions = additionsOf(entry, served).filter(({ host }) => !retained.includes(host));
    const rule = additions.values().map((one) => rules.awaitedBy(entry, one)).find(Boolean);
    if (rule === undefined) continue;
    const growingHosts = [...new Set(additions.map(({ host }) => host))];
    const newHosts = growingHosts.filter((host) => !served.has(host));
    waits.set(entry, { rule, newHosts, growingHosts });
  }
  return waits;
}

function additionsOf(
  { after }: ObjectChange,
  served: ReadonlyMap<string, ReadonlySet<number>>,
): Addition[] {
  if (after === undefined) return [];
  return after.hosts.flatMap((host): Addition[] => {
    const ports = served.get(host);
    if (ports === undefined) return [{ host }];
    return after.ports.filter((port) => !ports.has(port)).map((port) => ({ host, port }));
  });
}

/** Whether a rule encrypts a new port, or any port of a new host. */
function encryptsAddition(rule: References, { port }: Addition): boolean {
  return port === undefined ? rule.encrypts : includesPort(rule.encryptedPorts, port);
}

class RulesByHost<Own extends ObjectChange> {
  readonly #at: ServedTls;
  readonly #changed = new Set<string>();
  /** The pending changes that lead to a rule with TLS. */
  readonly #awaited = new Multimap<Own>();
  /** The version of each changed rule that is served while the pending changes wait. */
  readonly #inEffect = new Multimap<{ readonly name: string; readonly version: References }>();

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
      for (const host of version.hosts) this.#inEffect.add(host, { name, version });
    }
  }

  /**
   * Returns the rule that an addition lacks, unless another one encrypts it. Istio applies only the
   * most specific rule of a namespace, and looks in that of the service before the root namespace.
   * https://istio.io/latest/docs/ops/best-practices/traffic-management/#cross-namespace-configuration
   */
  awaitedBy(entry: Own, addition: Addition): Own | undefined {
    const { host } = addition;
    const patterns = [...coveringHosts(host)];
    if (!patterns.some((pattern) => this.#awaited.has(pattern))) return undefined;
    const namespace = namespaceOf(entry.name);
    const isLocal = ({ name }: ServedRule): boolean => namespaceOf(name) === namespace;
    const isDefault = ({ name }: ServedRule): boolean => namespaceOf(name) === ROOT_NAMESPACE;
    const wouldEncrypt = (rule: Own): boolean =>
      isSameSource(entry, rule) && encryptsAddition(rule.after!, addition);
    let awaited: Own | undefined;
    for (const pattern of patterns) {
      const rules = this.#servedFor(pattern, addition);
      // The wildcard of any other namespace is about that namespace's own callers.
      const applying = rules.filter((one) => pattern === host || isLocal(one) || isDefault(one));
      if (applying.some(({ encrypts }) => encrypts)) return undefined;
      awaited ??= this.#awaited.get(pattern).values().find(wouldEncrypt);
      if (rules.some(isLocal)) break; // it hides the wider ones
    }
    return awaited;
  }

  /** Returns the served rules for a pattern. An unchanged one encrypts if it does on any port. */
  #servedFor(pattern: string, addition: Addition): ServedRule[] {
    const unchanged = [...this.#at.rulesFor(pattern)]
      .filter(({ name, isForeign }) =>
        isForeign || !this.#changed.has(keyOf({ kind: RULE, name }))
      );
    const changed = Array.from(
      this.#inEffect.get(pattern),
      ({ name, version }) => ({ name, encrypts: encryptsAddition(version, addition) }),
    );
    return [...unchanged, ...changed];
  }
}
