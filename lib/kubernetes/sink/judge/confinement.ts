/**
 * A source may write only what its grants allow. This passes one owner's wanted objects and those
 * in the cluster to `sources/grants/`, and returns the ones to refuse or delete. No I/O.
 */
import { type Admission, admit, type Candidate } from "../../../sources/grants/admission.ts";
import { type Claims, claimsOf, claimsOfResource } from "../../../sources/grants/claims.ts";
import {
  type RestrictedValue,
  restrictedValuesOfJson,
} from "../../../sources/grants/fields/restricted_values.ts";
import { type BackendAddress, backendsOf } from "../../../core/snapshot/backends.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { workloadsKey } from "../live/index_keys.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import { withoutMarks } from "../live/live_resources.ts";
import { SERVICE } from "../../api/resources.ts";
import { servicesUnread, type SinkProblem } from "../findings.ts";
import {
  isGone,
  type LiveObject,
  ownerLabel,
  parentOf,
  selectsGenerated,
  summarizeDesired,
} from "../live/objects.ts";
import { type BlockedObject, keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import type { ExistingHosts, SourceGrants } from "../../../sources/grants/rights.ts";
import type { RefusedObject } from "../../../sources/ingest/received.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { findHostConflict } from "./host_conflicts.ts";
import { membershipOf, ownedObjects, type PlanInput } from "../plan/plan.ts";

/** Returns the same value for all objects of a source, or undefined if it has no restrictions. */
export type GrantsOf = (object: ObjectName) => SourceGrants | undefined;

export interface Confinement extends Pick<Admission, "tolerated" | "limitsOf"> {
  /** Includes the objects that the input has refused already. */
  readonly refused: ReadonlyMap<string, RefusedObject>;
  readonly evicted: readonly LiveObject[];
  readonly problems: readonly SinkProblem[];
}

/** What an owner's objects in the cluster do not show: failed writes, stages and copies. */
export interface OwnerHistory {
  /** Whether the cluster has refused the last write of an entry. */
  readonly hasFailed: (object: ObjectName) => boolean;
  /** By key, the versions to which running stages lead. */
  readonly stagedGoals?: ReadonlyMap<string, Resource> | undefined;
  /** Whether another source's identical object has served for a resource before this plan. */
  readonly isKnownCopy?: ((resource: Resource, live: LiveObject) => boolean) | undefined;
}

interface ClusterCandidate extends Candidate, ObjectName {
  readonly resource?: Resource;
}

/** Fills the cache of what each object needs grants for, so that {@link confine} is quick. */
export function* readClaims(input: PlanInput, domain: string): Generator<void, void> {
  for (const [kind, collection] of input.desired) {
    for (const resource of collection) {
      claimsOfResource(kind, resource, domain);
      const live = input.objects.get(kind, resource.name);
      if (live?.owner !== undefined) liveClaims(live, domain);
      yield;
    }
  }
}

export function confine(
  input: PlanInput,
  grantsOf: GrantsOf,
  existing: ExistingHosts,
  history: OwnerHistory,
): Confinement {
  const refused = new Map(input.refused);
  const evicted: LiveObject[] = [];
  const tolerated: BlockedObject[] = [];
  const admissions = new Map<SourceGrants | undefined, Admission>();
  const confined = new Set<string>();
  const all = candidatesOf(input, existing.domain, history);
  for (const [grants, candidates] of Map.groupBy(all, grantsOf)) {
    if (grants === undefined) continue;
    const admission = admit(candidates, grants, existing);
    for (const one of admission.tolerated) tolerated.push(one);
    admissions.set(grants, admission);
    for (const one of admission.evicted) {
      const live = membershipOf(one, input) ?? input.objects.get(one.kind, one.name)!;
      // Another source's identical object is not deleted: that source's grants decide on it.
      if (live.owner === ownerLabel(input.owner)) evicted.push(live);
    }
    for (const { kind, name, resource } of candidates) {
      const key = keyOf({ kind, name });
      const earlier = refused.get(key);
      const cause = earlier?.cause ?? admission.refused.get(key);
      if (grants.confined && cause === undefined) confined.add(namespaceOf(name));
      if (cause === undefined || resource === undefined) continue;
      refused.set(key, earlier ?? { kind, resource, cause, hasRefusedEndpoints: false });
    }
  }
  const unread = [...confined].filter((namespace) =>
    !input.isWatched({ kind: SERVICE, namespace })
  );
  // The newest version names the source, because the old half of a rename may have none any more.
  const limitsOf: Confinement["limitsOf"] = (served, newest) =>
    admissions.get(grantsOf({ kind: SERVICE_ENTRY, name: newest.name }))?.limitsOf(
      history.stagedGoals?.get(keyOf({ kind: SERVICE_ENTRY, name: served.name })) ?? served,
      newest,
    ) ?? {};
  return {
    refused,
    evicted,
    tolerated,
    limitsOf,
    problems: unread.slice(0, 1).map(servicesUnread),
  };
}

function* candidatesOf(
  input: PlanInput,
  domain: string,
  { hasFailed, stagedGoals, isKnownCopy }: OwnerHistory,
): Generator<ClusterCandidate, void> {
  const { owner, desired, refused, objects } = input;
  const label = ownerLabel(owner);
  const byParent = Map.groupBy(
    ownedObjects(input).filter((one) => !isGone(one)),
    parentOf,
  );
  const unwanted = new Set(byParent.get(undefined));
  const asSent = (live: LiveObject): Claims => {
    const claims = liveClaims(live, domain);
    if (!selectsGenerated(live)) return claims;
    const workloads = byParent.get(live.name) ?? inheritedWorkloads(live, input);
    return { ...claims, hasSelector: false, endpoints: workloads.length };
  };
  // What a stage retains beyond the quota must not make room for the next edit.
  const servedAs = (live: LiveObject): Claims => {
    const claims = asSent(live);
    const goal = stagedGoals?.get(keyOf(live));
    const endpoints = goal ? claimsOfResource(live.kind, goal, domain).endpoints : Infinity;
    return endpoints < claims.endpoints ? { ...claims, endpoints } : claims;
  };
  const candidateOf = (kind: string, resource: Resource, isRefused: boolean): ClusterCandidate => {
    const { name } = resource;
    const live = membershipOf({ kind, name }, input) ?? objects.get(kind, name);
    const wanted = claimsOfResource(kind, resource, domain);
    const served = live && unwanted.delete(live) ? servedAs(live) : undefined;
    // A copy is served too, so a narrower grant leaves it and the rules for its hosts alone.
    if (live && !served && !isRefused && isKnownCopy?.(resource, live)) {
      return { kind, name, resource, served: wanted, wanted };
    }
    const hasRival = summarizeDesired(resource).hosts.some((host) =>
      !live?.hosts.includes(host) &&
      objects.find(host).values().some((one) => (one.owner ?? label) !== label)
    );
    // An entry that wins its host gives its rules their right to it, and may wait for one of them.
    const isContested = hasRival &&
      findHostConflict({ kind, name, resource, live }, input)?.problem.severity === "error";
    const isBlocked = isRefused || isContested || (live && !served) || hasFailed({ kind, name }) ||
      summarizeDesired(resource).invalid !== undefined ||
      !input.isWatched({ kind, namespace: namespaceOf(name) });
    return {
      kind,
      name,
      resource,
      served,
      hasSameSpec: live?.digest === summarizeDesired(resource).digest,
      servedBackends: served && selectsGenerated(live!)
        ? () => generatedBackends(live!, byParent.get(name) ?? [])
        : undefined,
      wanted,
      isBlocked,
    };
  };
  for (const [kind, collection] of desired) {
    for (const resource of collection) {
      if (!refused?.has(keyOf({ kind, name: resource.name }))) {
        yield candidateOf(kind, resource, false);
      }
    }
  }
  for (const { kind, resource } of refused?.values() ?? []) yield candidateOf(kind, resource, true);
  for (const live of unwanted) {
    const served = servedAs(live);
    // A kind that the source has not sent stays as it is.
    yield {
      kind: live.kind,
      name: live.name,
      served,
      wanted: desired.has(live.kind) ? undefined : served,
    };
  }
}

/** A site that has inherited an entry annotates its WorkloadEntries with its own name for it. */
function inheritedWorkloads(entry: LiveObject, { objects }: PlanInput): LiveObject[] {
  const key = workloadsKey(namespaceOf(entry.name), entry.selector![SELECTOR_KEY]!);
  return [...objects.find(key)]
    .filter((one) => one.owner === entry.owner && !isGone(one) && parentOf(one) !== undefined)
    .filter((one) => objects.get(SERVICE_ENTRY, parentOf(one)!)?.owner !== entry.owner);
}

function generatedBackends(
  entry: LiveObject,
  workloads: readonly LiveObject[],
): readonly BackendAddress[] {
  const endpoints = workloads.map(({ spec }) => JSON.parse(spec));
  return backendsOf(entry.kind, { ...JSON.parse(entry.spec), endpoints }, []);
}

const known = new WeakMap<LiveObject, Claims & { readonly domain: string }>();

export function liveClaims(live: LiveObject, domain: string): Claims {
  let claims = known.get(live);
  if (claims?.domain === domain) return claims;
  const keys = Object.keys(withoutMarks({ ...live.labels, ...live.annotations }));
  let values: readonly RestrictedValue[] | undefined;
  const restricted = () =>
    values ??= restrictedValuesOfJson(claims!, JSON.parse(live.spec), domain);
  const own = claimsOf(live, JSON.parse(live.spec), keys, domain);
  claims = Object.assign(own, { restricted, domain });
  known.set(live, claims);
  return claims;
}
