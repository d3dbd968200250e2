/** Applies the grants of sources to the objects of one owner in a cluster. Does no I/O. */
import { type Admission, admit, type Candidate } from "../../snapshot/grants/admission.ts";
import { type Claims, claimsOf, claimsOfResource } from "../../snapshot/grants/claims.ts";
import {
  type RestrictedValue,
  restrictedValuesOfJson,
} from "../../snapshot/grants/fields/restricted_values.ts";
import { type Backend, backendsOf } from "../../snapshot/grants/backends.ts";
import { withoutAddresses } from "../../snapshot/endpoints.ts";
import { SERVICE } from "./api/resources.ts";
import { type Problem, servicesUnread } from "./findings.ts";
import {
  isGone,
  type LiveObject,
  MANAGED_BY,
  ownerLabel,
  parentOf,
  selectsGenerated,
  summarizeDesired,
} from "./objects.ts";
import { type BlockedObject, keyOf, type ObjectName } from "../../model/blocks.ts";
import type { ExistingHosts, SourceGrants } from "../../snapshot/grants/rights.ts";
import type { RefusedObject } from "../../ingest/received.ts";
import { namespaceOf, type Resource } from "../../model/resource.ts";
import { membershipOf, ownedObjects, type PlanInput } from "./plan.ts";
import type { StringMap } from "../../wire/messages/common.ts";

/** Returns the same value for all objects of a source, or undefined if it has no restrictions. */
export type GrantsOf = (object: ObjectName) => SourceGrants | undefined;

export interface Confinement extends Pick<Admission, "tolerated" | "frozen"> {
  /** Includes those of the input. */
  readonly refused: ReadonlyMap<string, RefusedObject>;
  readonly evicted: readonly LiveObject[];
  readonly problems: readonly Problem[];
}

interface ClusterCandidate extends Candidate, ObjectName {
  readonly resource?: Resource;
}

/** Caches, in steps, the claims that {@link confine} needs at once. */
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

/** `hasFailed` tells whether the cluster has refused the last write of an entry. */
export function confine(
  input: PlanInput,
  grantsOf: GrantsOf,
  existing: ExistingHosts,
  hasFailed: (object: ObjectName) => boolean,
): Confinement {
  const refused = new Map(input.refused);
  const evicted: LiveObject[] = [];
  const tolerated: BlockedObject[] = [];
  const frozen = new Set<string>();
  const confined = new Set<string>();
  const all = candidatesOf(input, existing.domain, hasFailed);
  for (const [grants, candidates] of Map.groupBy(all, grantsOf)) {
    if (grants === undefined) continue;
    const admission = admit(candidates, grants, existing);
    for (const one of admission.tolerated) tolerated.push(one);
    for (const key of admission.frozen) frozen.add(key);
    for (const one of admission.evicted) {
      evicted.push(membershipOf(one, input) ?? input.objects.get(one.kind, one.name)!);
    }
    for (const { kind, name, resource } of candidates) {
      const key = keyOf({ kind, name });
      const earlier = refused.get(key);
      const cause = earlier?.cause ?? admission.refused.get(key);
      if (grants.confined && cause === undefined) confined.add(namespaceOf(name));
      if (cause === undefined || resource === undefined) continue;
      const hasRefusedEndpoints = earlier?.hasRefusedEndpoints ||
        admission.refusedEndpoints.has(key);
      const allowed = withoutAddresses(resource, admission.refusedAddresses.get(key));
      refused.set(key, { kind, resource: allowed, cause, hasRefusedEndpoints });
    }
  }
  const unread = [...confined].filter((namespace) =>
    !input.isWatched({ kind: SERVICE, namespace })
  );
  return { refused, evicted, tolerated, frozen, problems: unread.slice(0, 1).map(servicesUnread) };
}

function* candidatesOf(
  input: PlanInput,
  domain: string,
  hasFailed: (object: ObjectName) => boolean,
): Generator<ClusterCandidate, void> {
  const { owner, desired, refused, objects } = input;
  const label = ownerLabel(owner);
  const byParent = Map.groupBy(
    ownedObjects(input).filter((one) => !isGone(one)),
    parentOf,
  );
  const unwanted = new Set(byParent.get(undefined));
  const servedAs = (live: LiveObject): Claims => {
    const claims = liveClaims(live, domain);
    if (!selectsGenerated(live)) return claims;
    return { ...claims, hasSelector: false, endpoints: byParent.get(live.name)?.length ?? 0 };
  };
  const candidateOf = (kind: string, resource: Resource, isRefused: boolean): ClusterCandidate => {
    const { name } = resource;
    const live = membershipOf({ kind, name }, input) ?? objects.get(kind, name);
    const served = live && unwanted.delete(live) ? servedAs(live) : undefined;
    const isContested = summarizeDesired(resource).hosts.some((host) =>
      !live?.hosts.includes(host) &&
      objects.find(host).values().some((one) => (one.owner ?? label) !== label)
    );
    const isBlocked = isRefused || isContested || (live && !served) || hasFailed({ kind, name }) ||
      summarizeDesired(resource).invalid !== undefined;
    return {
      kind,
      name,
      resource,
      served,
      hasSameSpec: live?.digest === summarizeDesired(resource).digest,
      servedBackends: served && selectsGenerated(live!)
        ? () => generatedBackends(live!, byParent.get(name) ?? [])
        : undefined,
      wanted: claimsOfResource(kind, resource, domain),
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

function generatedBackends(
  entry: LiveObject,
  workloads: readonly LiveObject[],
): readonly Backend[] {
  const endpoints = workloads.map(({ spec }) => JSON.parse(spec));
  return backendsOf(entry.kind, { ...JSON.parse(entry.spec), endpoints }, []);
}

const known = new WeakMap<LiveObject, Claims & { readonly domain: string }>();

export function liveClaims(live: LiveObject, domain: string): Claims {
  let claims = known.get(live);
  if (claims?.domain === domain) return claims;
  const marks: StringMap = MANAGED_BY;
  const keys = Object.entries({ ...live.labels, ...live.annotations })
    .filter(([key, value]) => marks[key] !== value && !key.startsWith("pinnace/"))
    .map(([key]) => key);
  let values: readonly RestrictedValue[] | undefined;
  const restricted = () =>
    values ??= restrictedValuesOfJson(claims!, JSON.parse(live.spec), domain);
  const own = claimsOf(live, JSON.parse(live.spec), keys, domain);
  claims = Object.assign(own, { restricted, domain });
  known.set(live, claims);
  return claims;
}
