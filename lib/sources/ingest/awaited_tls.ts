/**
 * A new entry waits while its TLS rule is blocked (`core/safety/resolve/tls_waits.ts`). On a single
 * receiver that is not enough, because the merge comes later, and can separate the two:
 *
 * - Site B joins a host of site A, and has `tls`, which A lacks. Only the owner's rules are served
 *   for a shared host, so B's endpoints would get plaintext.
 * - Site B sends an entry for a host that site A has, and B's TLS rule is refused. If B's entry were
 *   stored, it would be served in plaintext as soon as A leaves.
 *
 * This file finds the changes that must stay out of B's stored objects for that reason.
 */
import { type BlockCause, keyOf } from "../../base/model/blocks.ts";
import { hostsOfRuleSpec } from "../../base/model/full_host.ts";
import type { Resource } from "../../base/model/resource.ts";
import { encryptedPortsOf, includesPort } from "../../base/model/rule_tls.ts";
import { RULE_KINDS } from "../../base/model/shared_hosts.ts";
import { referencesOfResource } from "../../core/safety/references.ts";
import { RULE, trafficObjectOf } from "../../core/safety/resolve/host_changes.ts";
import {
  findTlsOrderIn,
  resolveChanges,
  type ResourceChange,
} from "../../core/safety/resolve/resolve_set.ts";
import type { Collections } from "../../core/snapshot/collection.ts";
import { addedHosts, hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { hasTlsFor } from "../hosts/shared_tls.ts";
import { causeOf, type Conflicts } from "./judgement_terms.ts";
import { type PredictedChanges, type Submission, withoutCauses } from "./predicted_changes.ts";

/**
 * Returns, by key, the conflicts of the TLS rules that would give way as soon as their entry joins
 * a shared host, if the host's owner does not encrypt.
 */
export function findRulesLostByJoining(
  changes: readonly ResourceChange[],
  { joinedHosts, othersFor, predict }: Conflicts,
): Map<string, BlockCause> {
  const lost = new Map<string, BlockCause>();
  const passing = changes.filter(({ cause, desired }) => cause === undefined && desired);
  const rules = passing.filter(encrypts);
  if (rules.length === 0 || joinedHosts === undefined) return lost;
  const ruled = new Set(rules.flatMap(hostsOfRule));
  const wanted = rules.map(({ desired }) => desired!);
  const plaintext = new Set(
    passing.filter(({ kind }) => kind === SERVICE_ENTRY).flatMap(({ delivered, desired }) =>
      addedHosts(delivered, desired!).filter((host) => ruled.has(host))
        .filter((host) => joinedHosts(desired!).includes(host))
        .filter((host) => lacksOwnersTls(desired!, host, wanted, othersFor))
    ),
  );
  for (const rule of rules) {
    const hosts = hostsOfRule(rule).filter((host) => plaintext.has(host));
    const conflict = hosts.length === 0
      ? undefined
      : predict(RULE, rule.desired!, undefined, hosts);
    if (conflict !== undefined) lost.set(keyOf(rule), causeOf(conflict));
  }
  return lost;
}

/**
 * Returns, by key, the causes of the new entries that lose a conflict and would take over without
 * their TLS rule, and of their other rules. The winner's rule does not count, as it leaves too.
 */
export function findLosersWithoutTls(
  changes: readonly ResourceChange[],
  { newLosers, storedLosers, yielding }: PredictedChanges,
  excluded: ReadonlySet<string>,
  { stored }: Submission,
): Map<string, BlockCause> {
  const causes = new Map<string, BlockCause>();
  const contested = new Set([...newLosers, ...storedLosers.map(keyOf)]).difference(excluded);
  const entries = changes.filter((one) =>
    one.kind === SERVICE_ENTRY && contested.has(keyOf(one)) && !yielding.has(keyOf(one)) &&
    stored.get(one.kind)?.get(one.name) === undefined
  );
  if (entries.length === 0 || !changes.some(encrypts)) return causes;
  const keptAfterWin = resolveChanges(stored, withoutCauses(changes, contested), {});
  const early = entries.filter((one) => keptAfterWin.get(keyOf(one))?.block.awaitsTls);
  for (const entry of early) causes.set(keyOf(entry), entry.cause!);
  for (const [rule, entry] of rulesOf(early, changes)) {
    causes.set(keyOf(rule), rule.cause ?? { ...entry.cause!, waitsFor: keyOf(entry) });
  }
  return causes;
}

/** The keys of the blocked changes that are to be stored, and of those that are not. */
interface Losers extends Pick<PredictedChanges, "yielding"> {
  readonly entering: ReadonlySet<string>;
  readonly pending: ReadonlySet<string>;
}

/**
 * A stored loser takes over at once, without the changes that are pending. Returns the keys of the
 * entries that would then lack their TLS rule, and of the rules that would leave a kept port without.
 */
export function findEarlyLosers(
  changes: readonly ResourceChange[],
  { entering, pending, yielding }: Losers,
  stored: Collections,
): string[] {
  const entries = findTlsOrderIn(stored, changes, (one) => !pending.has(keyOf(one))).keys()
    .filter(({ kind }) => kind !== RULE).map(keyOf).filter((key) => !yielding.has(key));
  const kept = changes.filter((one) => one.kind === SERVICE_ENTRY && pending.has(keyOf(one)));
  const replacing = changes.filter((one) => one.kind === RULE && entering.has(keyOf(one)))
    .map((rule) => ({ ...rule, delivered: stored.get(RULE)?.get(rule.name) }));
  const rules = findTlsOrderIn(stored, [...kept, ...replacing], ({ kind }) => kind === RULE).keys();
  return [...entries, ...rules.map(keyOf)];
}

/** Whether a source's rules encrypt a port of an entry's host that no other source's rule for it does. */
export function lacksOwnersTls(
  entry: Resource,
  host: string,
  rules: readonly Resource[],
  othersFor: Conflicts["othersFor"],
): boolean {
  const served = othersFor?.(RULE, host).map(({ spec }) => encryptedPortsOf(spec)) ?? [];
  return referencesOfResource(SERVICE_ENTRY, entry).ports
    .filter((port) => !served.some((ports) => includesPort(ports, port)))
    .some((port) => hasTlsFor(rules, host, port));
}

/** Maps each change that writes a traffic rule for a host of one of these entries to that entry. */
export function rulesOf(
  entries: readonly ResourceChange[],
  changes: readonly ResourceChange[],
): Map<ResourceChange, ResourceChange> {
  const rules = new Map<ResourceChange, ResourceChange>();
  if (entries.length === 0) return rules;
  const byHost = new Map(
    entries.flatMap((entry) => hostsOfEntry(entry.desired!).map((host) => [host, entry] as const)),
  );
  for (const rule of changes.filter(({ kind, desired }) => RULE_KINDS.includes(kind) && desired)) {
    const entry = hostsOfRule(rule).map((host) => byHost.get(host)).find(Boolean);
    if (entry !== undefined) rules.set(rule, entry);
  }
  return rules;
}

function encrypts({ kind, desired }: ResourceChange): boolean {
  return kind === RULE && desired !== undefined && referencesOfResource(kind, desired).encrypts;
}

function hostsOfRule({ kind, desired }: ResourceChange): readonly string[] {
  return hostsOfRuleSpec(trafficObjectOf(kind, desired!).spec);
}
