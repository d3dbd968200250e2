/**
 * Applies `sources/hosts/shared_tls.ts` to a replica's plan. The cluster has only the owner's rules,
 * so each member lists in its Lease the ports that its own rules encrypt.
 */
import { type BlockCause, keyOf, stagedCause } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { referencesOfResource } from "../../../core/safety/references.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { findByHost } from "../../../core/safety/resolve/host_index.ts";
import { readRule, RuleSet } from "../../../core/safety/tls/rule_set.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { hasTls } from "../../../core/safety/resolve/exposed_entries.ts";
import { addsPortFor, findNeededTls, hasTlsFor } from "../../../sources/hosts/shared_tls.ts";
import { type ClusterChange, withReferences } from "../../sink/live/cluster_change.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import {
  isGone,
  type LiveObject,
  ownerLabel,
  ownerNameOf,
  summarizeDesired,
} from "../../sink/live/objects.ts";
import { SELECTOR_KEY } from "../../sink/live/spec_summary.ts";
import { servedRulesFor } from "../../sink/order/cluster_destination.ts";
import type { ClusterPlan, PlanInput } from "../../sink/plan/plan.ts";
import { workloadsFor } from "../../sink/workloads/selection.ts";
import { hostMark, tlsMark } from "../lease_offers.ts";
import type { OtherSites } from "./other_sites.ts";

/**
 * Returns a mark for each port of a shared host that the source, as a member, encrypts. While an
 * edit that gives up a host or port is blocked, the `recorded` marks of the previous version stay.
 */
export function tlsMarksOf(input: PlanInput, recorded: ReadonlySet<string> | undefined): string[] {
  return [...input.memberships?.values() ?? []].flatMap(({ entry }) =>
    entry.hosts.flatMap((host) => {
      const rules = sentFor(RULE, host, input);
      const isWanted = (port: number): boolean =>
        sentFor(SERVICE_ENTRY, host, input)
          .some((one) => referencesOfResource(SERVICE_ENTRY, one).ports.includes(port));
      const isKept = (port: number): boolean =>
        recorded?.has(tlsMark(host, port)) === true && !isWanted(port);
      return withReferences({ ...entry, live: entry }).before?.ports
        .filter((port) => hasTlsFor(rules, host, port) || isKept(port))
        .map((port) => tlsMark(host, port)) ?? [];
    })
  );
}

/**
 * A rule with TLS precedes and outlasts its entry, and its site may disconnect in between. Returns a
 * mark for each such host, by which a site that takes the host knows to remove the rule.
 */
export function marksOfLoneRules({ writes, orphans }: ClusterPlan, input: PlanInput): string[] {
  const coming = writes.filter(({ kind }) => kind === SERVICE_ENTRY)
    .flatMap(({ resource, live }) =>
      summarizeDesired(resource).hosts.filter((host) => !live?.hosts.includes(host))
    )
    .filter((host) => sentFor(RULE, host, input).some(hasTls));
  const going = orphans.flatMap(({ rule }) => rule?.encrypts ? rule.host : []);
  return [...coming, ...going].map(hostMark);
}

/** Returns the cause of each change that waits for a member, by key. */
export function findSharedTls(
  { writes, orphans }: Pick<ClusterPlan, "writes" | "orphans">,
  input: PlanInput,
  sites: OtherSites,
): Map<string, BlockCause> {
  const wantedFor = (kind: string, host: string): Resource[] => sentFor(kind, host, input);
  const isNeeded = (host: string, port: number): boolean => {
    const mark = tlsMark(host, port);
    return membersOf(host, input).some((site) => sites.siteFacts(site)?.offers?.marks.has(mark));
  };
  const waits = new Map<string, BlockCause>();
  for (const live of [...writes.flatMap(({ live }) => live ?? []), ...orphans]) {
    if (!live.rule?.encrypts || isGone(live)) continue;
    const served = withReferences({ ...live, live }).before!;
    const cause = findNeededTls(served, { wantedFor, isNeeded });
    if (cause === undefined) continue;
    const entries = writes.filter(({ kind }) => kind === SERVICE_ENTRY).map(withReferences)
      .filter(({ before, after }) => before && addsPortFor(served, before, after!));
    for (const change of [live, ...entries]) waits.set(keyOf(change), cause);
  }
  return waits;
}

export interface ExposedMembers {
  /** The WorkloadEntries to delete. */
  readonly workloads: readonly LiveObject[];
  /** By key, the cause of each entry whose write would select one of them. */
  readonly waits: ReadonlyMap<string, BlockCause>;
}

const AWAITS_MEMBER = stagedCause(
  "the endpoints of a disconnected site with TLS are removed first",
);

/**
 * A member leaves a host that does not encrypt its calls, but only while it is connected. Returns the
 * endpoints that the other members would have in an entry, if they need TLS that neither a served
 * rule nor one of the owner's `wanted` rules gives them.
 */
export function exposedWorkloadsIn(
  change: ClusterChange,
  objects: ObjectIndex,
  sites: Pick<OtherSites, "siteFacts">,
  wanted: (host: string) => readonly Resource[] = () => [],
): LiveObject[] {
  const { selector } = change.resource ? summarizeDesired(change.resource) : change.live!;
  const id = selector?.[SELECTOR_KEY];
  const namespace = namespaceOf(change.name);
  const factsOf = (one: LiveObject) => sites.siteFacts(ownerNameOf(one)!);
  const absent = (id === undefined ? [] : [...workloadsFor(objects, namespace, id)])
    .filter((one) => one.owner !== change.live?.owner && factsOf(one)?.isConnected === false);
  if (absent.length === 0) return [];
  const { before, after } = withReferences(change);
  const { hosts, ports, exportTo } = after ?? before!;
  const lacking = hosts.flatMap((host) => {
    const patterns = [...coveringHosts(host)];
    const versions = [
      patterns.flatMap((one) => servedRulesFor(objects, undefined, one)),
      patterns.flatMap(wanted).flatMap(readRule),
    ].map((rules) => new RuleSet(rules));
    const entry = { namespace, exportTo };
    return ports.filter((port) => !versions.some((one) => one.encrypts({ host, entry, port })))
      .map((port) => tlsMark(host, port));
  });
  return absent.filter((one) => lacking.some((mark) => factsOf(one)?.offers?.marks.has(mark)));
}

/** Applies {@link exposedWorkloadsIn} to an owner's served entries, and to those that it writes. */
export function findExposedMembers(
  { owned, writes }: ClusterPlan,
  input: PlanInput,
  sites: OtherSites,
): ExposedMembers {
  const { objects, owner } = input;
  const exposedIn = (change: ClusterChange): LiveObject[] =>
    exposedWorkloadsIn(change, objects, sites, (host) => sentFor(RULE, host, input))
      .filter((one) => ownerNameOf(one) !== owner);
  // A member's plan counts the entry that it has joined among its own.
  const served = owned.filter((one) => one.selector && objects.get(SERVICE_ENTRY, one.name) === one)
    .flatMap((live) => exposedIn({ ...live, live }));
  const selecting = writes.filter(({ kind }) => kind === SERVICE_ENTRY)
    .map((write) => ({ key: keyOf(write), workloads: exposedIn(write) }))
    .filter(({ workloads }) => workloads.length > 0);
  return {
    workloads: [...served, ...selecting.flatMap(({ workloads }) => workloads)],
    waits: new Map(selecting.map(({ key }) => [key, AWAITS_MEMBER])),
  };
}

/** Returns the other sites with endpoints in the source's entry for a host. */
function membersOf(host: string, { objects, owner }: PlanInput): string[] {
  const workloadsOf = ({ name, selector }: LiveObject): LiveObject[] => {
    const id = selector?.[SELECTOR_KEY];
    return id === undefined ? [] : [...workloadsFor(objects, namespaceOf(name), id)];
  };
  const sites = [...objects.find(host)].filter((entry) => entry.owner === ownerLabel(owner))
    .flatMap(workloadsOf).flatMap((one) => ownerNameOf(one) ?? []);
  return [...new Set(sites)].filter((site) => site !== owner);
}

/** A refused object counts too, because it shows what the source wants. */
export function sentFor(kind: string, host: string, { desired, refused }: PlanInput): Resource[] {
  const all = desired.get(kind);
  const others = [...refused?.values() ?? []]
    .filter((one) => one.kind === kind).map(({ resource }) => resource)
    .filter((one) => referencesOfResource(kind, one).hosts.includes(host));
  return [...all ? findByHost(kind, all, host) : [], ...others];
}
