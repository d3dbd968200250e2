/**
 * While an edit is only partly delivered, the entries of one version meet the DestinationRules of
 * another. This file judges such a result. Each call must have the encryption that the files give
 * it. If they no longer have the call, as after its backend was replaced, it must stay as it is
 * served. A call is a caller, a host, a port and a backend. No I/O.
 */
import { isVisibleTo } from "../../../base/model/audience.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { policiesOf } from "../rule_policies.ts";
import { backendsOf, type DiallingEntry } from "./backends.ts";
import {
  callersOf,
  type Encryption,
  type EntryScope,
  exceeds,
  type RuleSet,
  type TlsCaller,
} from "./rule_set.ts";
import type { LabelFilters } from "./views.ts";

export interface CalledEntry extends EntryScope {
  /** In lower case. */
  readonly hosts: readonly string[];
  readonly spec: DiallingEntry;
  /** Set if it takes its hosts from another site, so that each of its backends is new. */
  readonly changesOwner?: boolean | undefined;
}

export interface Version<Entry extends CalledEntry = CalledEntry> {
  readonly entries: readonly Entry[];
  readonly rules: RuleSet;
}

export interface WrongCall<Entry extends CalledEntry = CalledEntry> {
  readonly entry: Entry;
  readonly caller: TlsCaller;
  readonly port: number;
  /** Whether it lacks TLS. Otherwise it has TLS that its backend does not expect. */
  readonly isPlaintext: boolean;
  /** The served entry that has the call already, if only to another backend on the same port. */
  readonly servedBy: CalledEntry | undefined;
  /** Unset if the served call is just as wrong, so that waiting would not help. */
  readonly isNew: boolean;
}

const NONE: Encryption = new Set();

/** `name` is `namespace/name`, and `spec` a decoded message or Istio's JSON. */
export function calledEntryOf(
  name: string,
  spec: DiallingEntry & { readonly hosts?: readonly string[] },
  labels?: StringMap,
): CalledEntry {
  const hosts = spec.hosts?.map((host) => host.toLowerCase()) ?? [];
  const { exportTo } = policiesOf(spec);
  return { namespace: namespaceOf(name), exportTo, labels, hosts, spec };
}

/** Yields the calls of `next` that have the wrong encryption. `wanted` is what the files have. */
export function* findWrongCalls<Entry extends CalledEntry>(
  served: Version,
  next: Version<Entry>,
  wanted: Version,
  filters: LabelFilters = [],
): Generator<WrongCall<Entry>, void> {
  for (const entry of next.entries) {
    for (const host of entry.hosts) {
      const rules = [served, next, wanted].flatMap((version) => version.rules.covering(host));
      for (const caller of callersOf(host, entry, rules, filters)) {
        for (const { number: port = 0 } of entry.spec.ports ?? []) {
          const actual = next.rules.encryptionOf(caller, port);
          const before = finderIn(served, caller, port);
          const after = finderIn(wanted, caller, port);
          const ofFiles = wanted.rules.encryptionOf(caller, port);
          // A blocked entry can get a backend that neither version has for its port.
          const ofEither = ofFiles.union(served.rules.encryptionOf(caller, port));
          for (const { dialled, id } of backendsOf(entry.spec, port)) {
            const old = before(entry.changesOwner ? id : dialled);
            // A backend that the files keep for other callers may gain TLS for this one too.
            const gained = hasBackend(wanted, host, id) ? ofFiles : NONE;
            const meant = after(id)?.encryption ?? old?.encryption.union(gained) ?? ofEither;
            const isPlaintext = exceeds(meant, actual);
            if (!isPlaintext && !exceeds(actual, meant)) continue;
            const isNew = old === undefined ||
              (isPlaintext ? exceeds(old.encryption, actual) : exceeds(actual, old.encryption));
            yield { entry, caller, port, isPlaintext, servedBy: old?.entry, isNew };
          }
        }
      }
    }
  }
}

/** Returns a function that finds a caller's call in a version, by either key of its backend. */
function finderIn({ entries, rules }: Version, caller: TlsCaller, port: number) {
  const visible = (entriesByHost(entries).get(caller.host) ?? [])
    .filter((one) => isVisibleTo(one, caller.caller) && (!one.labels || caller.view(one.labels)));
  const calls = visible.map((entry) => ({
    entry,
    encryption: rules.encryptionOf({ ...caller, service: entry.namespace }, port),
  }));
  return (key: string) => calls.find(({ entry }) => backendKeysOf(entry).has(key));
}

function hasBackend({ entries }: Version, host: string, id: string): boolean {
  return entriesByHost(entries).get(host)?.some((one) => backendKeysOf(one).has(id)) === true;
}

const entriesByHost = cachedByIdentity((entries: readonly CalledEntry[]) => {
  const byHost = new Map<string, CalledEntry[]>();
  for (const entry of entries) {
    for (const host of entry.hosts) byHost.getOrInsert(host, []).push(entry);
  }
  return byHost;
});

const backendKeysOf = cachedByIdentity(({ spec }: CalledEntry): ReadonlySet<string> => {
  const backends = spec.ports?.flatMap(({ number = 0 }) => backendsOf(spec, number)) ?? [];
  return new Set(backends.flatMap(({ dialled, id }) => [dialled, id]));
});
