/**
 * `tls/wrong_calls.ts` compares three versions of a host: as it is served, as it would be without the
 * pending changes, and as its source wants it. This file reads them from a destination. No I/O.
 */
import { keyOf } from "../../../base/model/blocks.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { coveringHosts } from "../../convert/analysis/visibility_index.ts";
import { decodeObject } from "../../snapshot/decode_object.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { readRule, RuleSet } from "../tls/rule_set.ts";
import { type CalledEntry, calledEntryOf } from "../tls/wrong_calls.ts";
import type { Change, ServedRule, TlsDestination } from "./destination.ts";
import { RULE, trafficObjectOf } from "./host_changes.ts";
import type { TrafficObject } from "./needs.ts";

/** The changes that are not made yet. An `entry` is served with newer endpoints meanwhile. */
export type Pending<Own> = (change: Own) => { readonly entry?: Resource } | undefined;

export interface HostRule<Own> extends ServedRule {
  /** Absent for a rule that does not change. */
  readonly change?: Own;
}

export interface HostEntry<Own> extends CalledEntry {
  /** The change of an entry or WorkloadEntry that would add these calls. */
  readonly addedBy?: Own;
  /** The pending change without which the entry stays like this. */
  readonly keptFor?: Own | undefined;
}

export type HostVersions<Own> = Record<
  "served" | "next" | "wanted",
  { readonly entries: HostEntry<Own>[]; readonly rules: RuleSet<HostRule<Own>> }
>;

export class TlsVersions<Own extends Change> {
  readonly #at: TlsDestination<Own>;
  readonly #pending: Pending<Own>;
  readonly #keys: ReadonlySet<string>;
  /** By kind and host. A hand-written WorkloadEntry names no host, and is under its kind alone. */
  readonly #changes = new Multimap<Own>();
  readonly #unchangedRules = new Map<string, readonly ServedRule[]>();

  constructor(changes: readonly Own[], at: TlsDestination<Own>, pending: Pending<Own>) {
    this.#at = at;
    this.#pending = pending;
    this.#keys = new Set(changes.map(keyOf));
    for (const change of changes) {
      const { kind, before, after, isGenerated } = change;
      if (kind === WORKLOAD_ENTRY && !isGenerated) this.#changes.add(kind, change);
      for (const host of [...before?.hosts ?? [], ...after?.hosts ?? []]) {
        this.#changes.add(`${kind} ${host}`, change);
      }
    }
  }

  /** Returns undefined unless a rule with TLS covers the host, and two changes can be out of step. */
  of(host: string): HostVersions<Own> | undefined {
    const patterns = [...coveringHosts(host)];
    const ofRules = new Set(patterns.flatMap((one) => [...this.#changes.get(`${RULE} ${one}`)]));
    if (ofRules.size === 0) return undefined;
    const ofEntries = [...this.#changes.get(`${SERVICE_ENTRY} ${host}`)];
    const ofWorkloads = [`${WORKLOAD_ENTRY} ${host}`, WORKLOAD_ENTRY]
      .flatMap((key) => [...this.#changes.get(key)]);
    if (ofRules.size + ofEntries.length + ofWorkloads.length < 2) return undefined;
    const unchanged = patterns.flatMap((pattern) => this.#unchangedRulesFor(pattern));
    const hasTls = unchanged.some(({ hasTls }) => hasTls) ||
      ofRules.values().some(({ before, after }) => before?.encrypts || after?.encrypts);
    if (!hasTls) return undefined;

    const versionWith = (isMade: (change: Own) => boolean) => {
      const changed = [...ofRules].flatMap((change) => {
        const resource = isMade(change) ? change.resource : this.#servedOf(change);
        return resource ? readRule(resource).map((rule) => ({ ...rule, change })) : [];
      });
      return { entries: [], rules: new RuleSet<HostRule<Own>>([...unchanged, ...changed]) };
    };
    const versions = {
      served: versionWith(() => false),
      next: versionWith((change) => !this.#pending(change)),
      wanted: versionWith(() => true),
    };
    for (const change of ofEntries) this.#addChanged(versions, host, change, ofWorkloads);
    for (const entry of this.#at.objectsFor(SERVICE_ENTRY, host)) {
      if (!entry.isForeign && this.#keys.has(keyOf(entry))) continue;
      this.#addUnchanged(versions, host, entry, ofWorkloads);
    }
    return versions;
  }

  /** `next` gets the wanted version of a pending entry too, to tell whether that could be served. */
  #addChanged(
    { served, next, wanted }: HostVersions<Own>,
    host: string,
    change: Own,
    workloads: readonly Own[],
  ): void {
    const { name, before, after } = change;
    const read = (resource: Resource, made: readonly Own[] = []): CalledEntry => {
      const { spec, labels } = decodeObject(SERVICE_ENTRY, resource);
      return { ...this.#entryOf({ kind: SERVICE_ENTRY, name, spec }, host, made), labels };
    };
    const old = before?.hosts.includes(host) ? this.#servedOf(change) : undefined;
    if (old !== undefined) {
      const entry = read(old);
      const kept = this.#pending(change);
      served.entries.push(entry);
      if (kept) next.entries.push({ ...kept.entry ? read(kept.entry) : entry, keptFor: change });
      next.entries.push(...this.#additionsTo(name, entry, workloads));
    }
    if (!after?.hosts.includes(host)) return;
    const entry = read(this.#at.sentOf?.(change) ?? change.resource!, workloads);
    wanted.entries.push(entry);
    const holders = [...this.#changes.get(`${SERVICE_ENTRY} ${host}`)]
      .filter((one) => one.before?.hosts.includes(host));
    const changesOwner = this.#at.changesOwner?.(holders, change);
    next.entries.push({ ...entry, changesOwner, addedBy: change });
    if (!before && this.#at.retainedHostsOf?.(name).includes(host)) served.entries.push(entry);
  }

  /** Another site's entry counts only for the source's own WorkloadEntries that it selects. */
  #addUnchanged(
    { served, next, wanted }: HostVersions<Own>,
    host: string,
    object: TrafficObject,
    workloads: readonly Own[],
  ): void {
    const entry = this.#entryOf(object, host, []);
    const own = object.isForeign ? workloads.filter(({ isGenerated }) => isGenerated) : workloads;
    const additions = this.#additionsTo(object.name, entry, own);
    if (object.isForeign && additions.length === 0) return;
    const keptFor = additions.map(({ addedBy }) => addedBy!).find(this.#pending);
    const made = own.filter((change) => !this.#pending(change));
    served.entries.push(entry);
    next.entries.push({ ...this.#entryOf(object, host, made), keptFor }, ...additions);
    if (!this.#at.isUnsent?.(object)) wanted.entries.push(this.#entryOf(object, host, own));
  }

  /** Returns a served entry once for each written WorkloadEntry that it selects, with only that. */
  #additionsTo(name: string, entry: CalledEntry, workloads: readonly Own[]): HostEntry<Own>[] {
    // A generated WorkloadEntry without ports gets no requests.
    return workloads.filter(({ isGenerated, after }) => !isGenerated || after!.ports.length > 0)
      .flatMap((addedBy) => {
        const endpoints = selectedBy(name, entry.spec, writtenBy([addedBy]));
        return endpoints.length > 0
          ? { ...entry, spec: { ...entry.spec, endpoints }, addedBy }
          : [];
      });
  }

  /** Gives an entry the source's WorkloadEntries that it selects once some changes are `made`. */
  #entryOf(object: TrafficObject, host: string, made: readonly Own[]): CalledEntry {
    const { name, spec } = object;
    if (!spec.workloadSelector) return { ...calledEntryOf(name, spec), hosts: [host] };
    const replaced = new Set(made.map(keyOf));
    const staying = [...this.#at.workloadsOf(object)]
      .filter((one) => !one.isForeign && !replaced.has(keyOf(one)));
    const endpoints = selectedBy(name, spec, [...staying, ...writtenBy(made)]);
    return { ...calledEntryOf(name, { ...spec, endpoints }), hosts: [host] };
  }

  #servedOf(change: Own): Resource | undefined {
    return change.before && this.#at.servedOf(change);
  }

  #unchangedRulesFor(pattern: string): readonly ServedRule[] {
    const stays = ({ name, isForeign }: ServedRule): boolean =>
      isForeign || !this.#keys.has(keyOf({ kind: RULE, name }));
    return this.#unchangedRules
      .getOrInsertComputed(pattern, () => [...this.#at.rulesFor(pattern)].filter(stays));
  }
}

function writtenBy(changes: readonly Change[]): TrafficObject[] {
  return changes.flatMap(({ kind, resource }) => resource ? trafficObjectOf(kind, resource) : []);
}

/** Returns as endpoints the WorkloadEntries that an entry selects. */
function selectedBy(
  entry: string,
  { workloadSelector }: CalledEntry["spec"],
  workloads: readonly TrafficObject[],
) {
  if (!workloadSelector) return [];
  return workloads
    .filter(({ name }) => namespaceOf(name) === namespaceOf(entry))
    .filter(({ spec }) => hasLabels(spec, workloadSelector.labels))
    .map(({ spec: { address = "" }, workloadPorts: ports = {} }) => ({ address, ports }));
}
