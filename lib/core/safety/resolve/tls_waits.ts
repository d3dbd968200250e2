/**
 * While some changes of a source are pending, the others may give a call the wrong encryption. This
 * file names the change that must wait for each such call, and the one that it waits for. An entry or
 * WorkloadEntry waits if it adds the call, and a rule waits if the call is served already. No I/O.
 */
import { isVisibleTo } from "../../../base/model/audience.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { isSameSource } from "../dependence.ts";
import { backendsOf } from "../tls/backends.ts";
import { RuleSet } from "../tls/rule_set.ts";
import { calledEntryOf, findWrongCalls, type WrongCall } from "../tls/wrong_calls.ts";
import type { Change, TlsDestination } from "./destination.ts";
import { RULE } from "./host_changes.ts";
import { type HostEntry, type HostVersions, type Pending, TlsVersions } from "./tls_versions.ts";

export interface TlsWait<Own> {
  /** The pending change that this one waits for. */
  readonly awaited: Own;
  /** The hosts on which the change would add a wrong call, on a port that is not served yet. */
  readonly growingHosts: Set<string>;
  /** The served ports that must dial no further port of a backend meanwhile. */
  readonly closedPorts: Set<number>;
  /** Whether it waits to prevent plaintext, and no served port lacks that TLS meanwhile. */
  awaitsTls: boolean;
}

type Call<Own> = WrongCall<HostEntry<Own>>;

/** Returns the changes that must not be made before a pending one. The others count as made. */
export function findTlsWaits<Own extends Change>(
  changes: readonly Own[],
  at: TlsDestination<Own>,
  pending: Pending<Own>,
  counts: (call: WrongCall) => boolean = () => true,
): Map<Own, TlsWait<Own>> {
  const waits = new Map<Own, TlsWait<Own>>();
  if (!changes.some(({ kind }) => kind === RULE)) return waits;
  const all = new TlsVersions(changes, at, pending);
  const exposed = new Set<Own | undefined>();
  for (const host of hostsToJudge(changes, at)) {
    const versions = all.of(host);
    if (versions === undefined) continue;
    const served = versions.served.entries
      .flatMap((entry) => entry.spec.ports?.map(({ number: port = 0 }) => ({ entry, port })) ?? []);
    const plain = served
      .filter((one) => !versions.next.rules.encrypts({ host, ...one }));
    for (const call of wrongCallsOf(host, versions, at).filter(counts)) {
      const onPort = served.filter(({ port }) => port === call.port);
      // The first backend only stands for the port's target.
      const hasTraffic = onPort.some(({ entry, port }) => backendsOf(entry.spec, port).length > 1);
      if (hasTraffic && call.isPlaintext) exposed.add(call.entry.addedBy);
      for (const [change, awaited] of call.isNew ? causesOf(call, versions, pending) : []) {
        const wait = waits.getOrInsertComputed(change, () => ({
          awaited,
          growingHosts: new Set(),
          closedPorts: new Set(),
          awaitsTls: false,
        }));
        if (change.kind === RULE) continue;
        wait.awaitsTls ||= call.isPlaintext;
        if (onPort.length === 0) wait.growingHosts.add(host);
        for (const { port } of [...onPort, ...plain]) wait.closedPorts.add(port);
      }
    }
  }
  for (const [change, wait] of waits) wait.awaitsTls &&= !exposed.has(change);
  return waits;
}

/**
 * Maps each change that would send plaintext if it were made `first` to the change that must precede
 * it. TLS that a backend does not expect is no obstacle here, because some edits have no other order.
 */
export function findTlsOrder<Own extends Change>(
  changes: readonly Own[],
  at: TlsDestination<Own>,
  first: (change: Own) => boolean,
): Map<Own, Own> {
  const waits = findTlsWaits(changes, at, (one) => first(one) ? undefined : {}, isPlaintext);
  return new Map(waits.entries().map(([change, { awaited }]) => [change, awaited]));
}

export function isRule({ kind }: { readonly kind: string }): boolean {
  return kind === RULE;
}

function isPlaintext(call: WrongCall): boolean {
  return call.isPlaintext;
}

/** A wildcard's rule, or a hand-written WorkloadEntry, can concern any of the source's hosts. */
function hostsToJudge<Own extends Change>(
  changes: readonly Own[],
  at: TlsDestination<Own>,
): Set<string> {
  const hostsOf = ({ before, after }: Own) => [...before?.hosts ?? [], ...after?.hosts ?? []];
  const isWide = (change: Own): boolean =>
    change.kind === RULE
      ? hostsOf(change).some((host) => host.startsWith("*"))
      : change.kind === WORKLOAD_ENTRY && !change.isGenerated;
  return new Set([...changes.flatMap(hostsOf), ...changes.some(isWide) ? at.ownHosts() : []]);
}

/** Another owner's rule may go at any time, so a served call also keeps the TLS of its own rules. */
function* wrongCallsOf<Own extends Change>(
  host: string,
  versions: HostVersions<Own>,
  at: TlsDestination<Own>,
): Generator<Call<Own>, void> {
  const { served, next, wanted } = versions;
  const calls = findWrongCalls(served, next, wanted);
  if (!next.rules.all.some(({ isForeign }) => isForeign)) return yield* calls;
  const shared = [...at.objectsFor(SERVICE_ENTRY, host)].filter(({ isForeign }) => isForeign)
    .map(({ name, spec }) => calledEntryOf(name, spec));
  yield* calls.filter((call) => !shared.some((entry) => isEncryptedIn(entry, call, next.rules)));
  const ownOf = ({ entries, rules }: typeof next) => ({
    entries: entries.filter(({ addedBy }) => addedBy === undefined),
    rules: new RuleSet(rules.all.filter(({ isForeign }) => !isForeign)),
  });
  yield* findWrongCalls(ownOf(served), ownOf(next), ownOf(wanted))
    .filter(({ entry, isPlaintext }) => isPlaintext && entry.keptFor !== undefined);
}

/**
 * A shared host is served under its owner's entry, which may be in another namespace. The owner gets
 * a new port only once most members have sent it, so until then any TLS of its rule is enough.
 */
function isEncryptedIn<Own>(
  shared: HostEntry<Own>,
  { caller, port, isPlaintext }: Call<Own>,
  rules: HostVersions<Own>["next"]["rules"],
): boolean {
  if (!isPlaintext || !isVisibleTo(shared, caller.caller)) return false;
  const ofShared = { ...caller, service: shared.namespace };
  if (rules.encryptionOf(ofShared, port).size > 0) return true;
  return !shared.spec.ports?.some(({ number }) => number === port) &&
    rules.appliedTo(ofShared).some((one) =>
      one.isForeign && one.hasTls && one.host === caller.host
    );
}

/** Returns the changes that would make a call wrong, each with the pending one that it lacks. */
function causesOf<Own extends Change>(
  { entry, caller, servedBy, isPlaintext }: Call<Own>,
  { served, next, wanted }: HostVersions<Own>,
  pending: Pending<Own>,
): [Own, Own][] {
  const rulesIn = (...versions: (typeof next)[]) =>
    versions.flatMap(({ rules }) => rules.appliedTo(caller))
      .toSorted((one, other) => Number(other.hasTls) - Number(one.hasTls));
  const changesOf = (rules: ReturnType<typeof rulesIn>): Own[] =>
    rules.flatMap(({ change }) => change ? [change] : []);
  const pair = (change: Own, all: readonly (Own | undefined)[]): [Own, Own][] => {
    const awaited = all.find((one) => one && pending(one) && isSameSource(change, one));
    return awaited ? [[change, awaited]] : [];
  };
  const needed = changesOf(rulesIn(wanted, next));
  if (servedBy?.namespace === entry.namespace) {
    // The entry that selects such a WorkloadEntry has the same call, unless it gives that up.
    if (entry.addedBy?.kind === WORKLOAD_ENTRY) return [];
    return changesOf(rulesIn(served, next)).filter((rule) => !pending(rule))
      .flatMap((rule) => pair(rule, [...needed, entry.keptFor]));
  }
  // A call that someone else's rule encrypts may well work, as with the mesh's own mutual TLS.
  const outdated = changesOf(rulesIn(next).filter(({ hasTls }) => hasTls));
  return entry.addedBy ? pair(entry.addedBy, isPlaintext ? needed : outdated) : [];
}
