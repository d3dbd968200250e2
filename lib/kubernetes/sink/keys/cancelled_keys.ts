/**
 * Finds the rules of other people that can cancel a key of one owner's services. Only rules in a
 * service's own namespace count. Their age does not, because re-creating one changes it. No I/O.
 */
import { audienceOf, audiencesOverlap } from "../../../base/model/audience.ts";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { generatorsOf } from "../../../base/model/generated_names.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { findByHost } from "../../../core/safety/resolve/host_index.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ObjectProblem } from "../findings.ts";
import { ruledHostKey } from "../live/index_keys.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject, summarizeDesired } from "../live/objects.ts";
import type { RuleOutline } from "../live/rule_outline.ts";
import { type Contest, hiddenWildcard, rivalRoutes, rivalRule } from "./findings.ts";
import { outlineOfEntry, outlineOfLive, outlineOfRule } from "./outlines.ts";
import { areMerged, encryptsAt, lossToRoutes, lossToRule, policyAt } from "./rule_keys.ts";

export interface CancelInput {
  readonly desired: Collections;
  /** The value of the owner label. The checks of the files cover the owner's own rules. */
  readonly label: string;
  readonly objects: Pick<ObjectIndex, "find">;
  /** The suffix that completes short hosts, such as `svc.cluster.local`. */
  readonly clusterDomain: string;
  /** A refused rule has a finding of its own. */
  readonly refused: readonly ObjectName[];
}

/** One of the owner's rules, for one of its hosts. */
interface OwnRule {
  readonly kind: string;
  readonly resource: Resource;
  readonly namespace: string;
  readonly host: string;
}

/** An own rule, and the other owners' rules that cover its host. */
export interface Overlap {
  readonly rule: OwnRule;
  /** Those for the host itself. */
  readonly rivals: readonly LiveObject[];
  readonly wildcards: readonly LiveObject[];
}

/** The search ends here, so that one wildcard rule cannot make every plan slow. */
export const MAX_CANCELLED = 50;

/** `overlaps` can be the result of an earlier {@link findOverlaps}. */
export function findCancelledKeys(
  input: CancelInput,
  overlaps: readonly Overlap[] = findOverlaps(input),
): ObjectProblem[] {
  const refused = new Set(input.refused.map(keyOf));
  const problems = new Map<string, ObjectProblem>();
  for (const overlap of overlaps) {
    const { kind, resource: { name } } = overlap.rule;
    if (refused.has(keyOf({ kind, name }))) continue;
    for (const problem of problemsOf(overlap, input)) {
      problems.set(`${problem.subject} ${problem.message}`, problem);
      if (problems.size === MAX_CANCELLED) return [...problems.values()];
    }
  }
  return [...problems.values()];
}

/**
 * Takes a few lookups for each of the owner's rules, however many other rules the cluster has. The
 * result depends neither on the owner's entries nor on its refusals.
 */
export function findOverlaps(input: CancelInput): Overlap[] {
  const overlaps: Overlap[] = [];
  for (const rule of ownRules(input)) {
    const rivals = othersFor(rule, rule.host, input);
    const wildcards = rule.kind === RULE ? wildcardsOver(rule, input) : [];
    if (rivals.length + wildcards.length > 0) overlaps.push({ rule, rivals, wildcards });
  }
  return overlaps;
}

function* ownRules({ desired, clusterDomain }: CancelInput): Iterable<OwnRule> {
  for (const kind of RULE_KINDS) {
    for (const resource of desired.get(kind) ?? []) {
      const namespace = namespaceOf(resource.name);
      for (const written of summarizeDesired(resource).ruledHosts ?? []) {
        yield { kind, resource, namespace, host: fullHost(written, namespace, clusterDomain) };
      }
    }
  }
}

function problemsOf({ rule, rivals, wildcards }: Overlap, input: CancelInput): ObjectProblem[] {
  const { resource, host } = rule;
  const entry = entryOf(rule, input);
  if (entry === undefined) return [];

  const own = outlineOfRule(resource);
  const contestWith = (other: LiveObject): Contest => ({
    service: entry.name,
    host,
    rule: resource.name,
    isGenerated: generatorNames(rule).includes(entry.name),
    own,
    other,
    theirs: outlineOfLive(other),
  });
  const sharesCallers = ({ theirs }: Contest): boolean => haveCommonCallers(rule, own, theirs);
  const { ports, plainPorts } = outlineOfEntry(entry);
  const cancelling = rivals.map(contestWith).filter(sharesCallers)
    .flatMap((contest) => judgeRival(contest, ports) ?? []);
  const hidden = wildcards.map(contestWith).filter(sharesCallers)
    .filter((contest) => losesEncryption(contest, plainPorts));
  if (hidden.length === 0 || hasEncryptingRule(rule, rivals, input)) return cancelling;
  return [...cancelling, ...hidden.map(hiddenWildcard)];
}

function judgeRival(contest: Contest, ports: readonly number[]): ObjectProblem | undefined {
  const { own, theirs, other } = contest;
  if (other.kind !== RULE) {
    const loss = lossToRoutes(own, theirs, ports);
    return loss.keys.length === 0 ? undefined : rivalRoutes(contest, loss);
  }
  const loss = lossToRule(own, theirs, ports, areMerged(own, theirs));
  if (loss.keys.length === 0) return undefined;
  const isMergeEnough = !theirs.isSelective &&
    lossToRule(own, theirs, ports, true).keys.length === 0;
  return rivalRule(contest, loss, isMergeEnough);
}

/** A manifest, or a rule with the mode DISABLE, means to replace the wildcard's TLS. */
function losesEncryption({ isGenerated, own, theirs }: Contest, ports: readonly number[]): boolean {
  return isGenerated &&
    ports.some((port) => policyAt(own, port).tls === undefined && encryptsAt(theirs, port));
}

/** Whether another rule for the host itself takes the place of the wildcard's TLS. */
function hasEncryptingRule(
  { namespace, host }: OwnRule,
  rivals: readonly LiveObject[],
  { desired }: CancelInput,
): boolean {
  const own = findByHost(RULE, desired.get(RULE)!, host)
    .filter(({ name }) => namespaceOf(name) === namespace)
    .map(summarizeDesired);
  return [...own, ...rivals].some(({ rule }) => rule?.encrypts);
}

/** Returns the other owners' rules with the most specific wildcard, if one of those encrypts. */
function wildcardsOver(rule: OwnRule, input: CancelInput): LiveObject[] {
  for (const pattern of coveringHosts(rule.host)) {
    const found = pattern === rule.host ? [] : othersFor(rule, pattern, input);
    if (found.length > 0) return found.filter(({ rule }) => rule!.encrypts);
  }
  return [];
}

/** Returns the other owners' rules of the same kind and namespace for a host, sorted by name. */
function othersFor(
  { kind, namespace, resource }: OwnRule,
  host: string,
  { objects, label, clusterDomain }: CancelInput,
): LiveObject[] {
  const [short = ""] = host.split(".", 1);
  const hasShortName = short !== host && fullHost(short, namespace, clusterDomain) === host;
  // A rule with the same name is a conflict, or the copy that another site has written.
  return (hasShortName ? [host, short] : [host])
    .flatMap((one) => [...objects.find(ruledHostKey(kind, namespace, one))])
    .filter((live) => live.owner !== label && live.name !== resource.name && !isGone(live))
    .sort((a, b) => a.name < b.name ? -1 : 1);
}

/** Returns the owner's entry with the rule's host. A rule for any other host has no keys. */
function entryOf(rule: OwnRule, { desired }: CancelInput): Resource | undefined {
  const entries = desired.get(SERVICE_ENTRY);
  if (entries === undefined) return undefined;
  const hasHost = (entry: Resource): boolean =>
    namespaceOf(entry.name) === rule.namespace && summarizeDesired(entry).hosts.includes(rule.host);
  return generatorNames(rule).flatMap((name) => entries.get(name) ?? []).find(hasHost) ??
    findByHost(SERVICE_ENTRY, entries, rule.host).find(hasHost);
}

function generatorNames({ kind, resource, namespace }: OwnRule): string[] {
  return generatorsOf(kind, resource.name.slice(namespace.length + 1))
    .map((name) => `${namespace}/${name}`);
}

function haveCommonCallers({ namespace }: OwnRule, one: RuleOutline, other: RuleOutline): boolean {
  // A rule with a workload selector is never exported.
  const callersOf = ({ isSelective, exportTo }: RuleOutline): "*" | readonly string[] =>
    isSelective ? [namespace] : audienceOf({ namespace, exportTo });
  return audiencesOverlap(callersOf(one), callersOf(other));
}
