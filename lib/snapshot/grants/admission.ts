/** Decides which objects of a source a destination takes, in the same way on every route. */
import { type ClaimsChange, EndpointChanges, type EndpointLimits } from "./endpoint_changes.ts";
import type { Claims } from "./claims.ts";
import { type ExistingHosts, Rights, type SourceGrants, type Violation } from "./rights.ts";
import { type BlockCause, type BlockedObject, keyOf } from "../../model/blocks.ts";
import { Multimap } from "../../base/indexes/multimap.ts";
import { WithdrawnHosts } from "./withdrawn_hosts.ts";
import { refusalFor } from "./remedies.ts";
import { SERVICE_ENTRY } from "../instances.ts";
import type { Quota } from "../../model/grants.ts";
import { referencesOf } from "../references.ts";
import { Disagreements } from "./disagreements.ts";

export const CONFINED_QUOTA = { objects: 2000, endpoints: 20_000 } as const;

/** Bounds what the quota does not count, such as hosts and refused objects. */
export function maxBytesOf({ confined, quota }: SourceGrants): number {
  if (!confined) return Infinity;
  const objects = Math.max(quota?.objects ?? 0, CONFINED_QUOTA.objects);
  const endpoints = Math.max(quota?.endpoints ?? 0, CONFINED_QUOTA.endpoints);
  return 5000 * objects + 300 * endpoints;
}

export interface Candidate extends ClaimsChange {
  /** Whether something else keeps `wanted` from being served, for now. */
  readonly isBlocked?: boolean;
}

export interface Admission extends EndpointLimits {
  /** By key. */
  readonly refused: ReadonlyMap<string, BlockCause>;
  /** The served objects of a confined source that now affect another owner. They must go. */
  readonly evicted: readonly BlockedObject[];
  /** The served objects that would be refused if they were new. */
  readonly tolerated: readonly BlockedObject[];
  /** The keys of the entries whose endpoints must not reach an older version of them either. */
  readonly refusedEndpoints: ReadonlySet<string>;
}

/** `candidates` has every object of the source. */
export function admit(
  candidates: readonly Candidate[],
  grants: SourceGrants,
  existing: ExistingHosts,
): Admission {
  const disagreements = new Disagreements(candidates, grants, true);
  const admission = judgeAll(candidates, grants, existing, disagreements);
  if (!disagreements.isMistaken) return admission;
  return judgeAll(candidates, grants, existing, new Disagreements(candidates, grants, false));
}

/** Returns the `frozen` of {@link admit}, without its other checks. */
export function findFrozen(
  candidates: readonly Candidate[],
  grants: SourceGrants,
  existing: ExistingHosts,
): ReadonlySet<string> {
  const withdrawn = new WithdrawnHosts(new Rights(grants, existing), candidates);
  const endpoints = new EndpointChanges(grants, existing, withdrawn);
  for (const candidate of candidates) endpoints.judge(candidate);
  return endpoints.frozen;
}

function judgeAll(
  candidates: readonly Candidate[],
  grants: SourceGrants,
  existing: ExistingHosts,
  disagreements: Disagreements,
): Admission {
  const rights = new Rights(grants, existing);
  const endpoints = new EndpointChanges(grants, existing, new WithdrawnHosts(rights, candidates));
  const quota = new QuotaUse(candidates, grants);
  const declared = new Multimap<Claims>();
  const delegates = new Set<string>();
  const refused = new Map<string, BlockCause>();
  const evicted: BlockedObject[] = [];
  const tolerated: BlockedObject[] = [];
  const blockOf = ({ kind, name }: Claims, why: Violation) => ({
    kind,
    name,
    ...refusalFor(why, grants),
  });
  const check = (claims?: Claims) =>
    claims
      ? [...rights.violations(claims, declared, delegates), ...disagreements.violations(claims)]
      : [];
  const mustGo = (one: Violation) => grants.confined === true && one.isOwnership === true;
  const refusedEndpoints = new Set<string>();
  // The old half of a blocked rename stays, and so may its rules.
  const renames = new Set(
    candidates.filter(({ served, isBlocked }) => isBlocked && served === undefined)
      .flatMap(({ wanted }) => wanted ? identitiesOf(wanted) : []),
  );
  for (const candidate of inOrderOfReference(candidates)) {
    const { served, wanted, isBlocked } = candidate;
    const { gained, kept } = endpoints.judge(candidate);
    if (wanted === undefined) {
      const isKept = served !== undefined && identitiesOf(served).some((one) => renames.has(one));
      for (const host of isKept ? served.hosts : []) declared.add(host, served!);
      continue;
    }
    const now = check(wanted);
    now.push(...gained, ...kept);
    let before = served === wanted ? now : undefined;
    const checkServed = () => before ??= [...check(served), ...kept];
    const refusal = now.find(mustGo) ?? findWidening(served, wanted, checkServed, now) ??
      quota.take(served, wanted);
    const isKept = refusal !== undefined || isBlocked;
    const eviction = isKept ? checkServed().find(mustGo) : undefined;
    if (refusal !== undefined) refused.set(keyOf(wanted), refusalFor(refusal, grants));
    else if (now.length > 0) tolerated.push(blockOf(wanted, now[0]!));
    if (eviction !== undefined) evicted.push(blockOf(wanted, eviction));
    const isExcess = quota.hasExcessEndpoints && wanted.endpoints > (served?.endpoints ?? 0);
    if (isKept && (isExcess || now.some(({ isOfEndpoints }) => isOfEndpoints))) {
      refusedEndpoints.add(keyOf(wanted));
    }
    const counted = isKept ? served : wanted;
    if (counted === undefined || eviction !== undefined) continue;
    disagreements.count(counted);
    if (isDelegate(counted)) delegates.add(counted.name);
    if (counted.kind !== SERVICE_ENTRY) continue;
    for (const host of counted.hosts) declared.add(host, counted);
  }
  const { refusedAddresses, frozen } = endpoints;
  return { refused, evicted, tolerated, refusedEndpoints, refusedAddresses, frozen };
}

/** Entries decide which hosts the source may route, and delegates what its routes may include. */
function inOrderOfReference(candidates: readonly Candidate[]): Candidate[] {
  const entries: Candidate[] = [];
  const delegates: Candidate[] = [];
  const others: Candidate[] = [];
  for (const candidate of candidates) {
    const claims = candidate.wanted ?? candidate.served;
    if (claims?.kind === SERVICE_ENTRY) entries.push(candidate);
    else if (claims && isDelegate(claims)) delegates.push(candidate);
    else others.push(candidate);
  }
  return [...entries, ...delegates, ...others];
}

function isDelegate({ kind, hosts }: Claims): boolean {
  return kind === "VirtualService" && hosts.length === 0;
}

/** Only the rename of an entry keeps hosts declared. */
function identitiesOf({ kind, name, hosts }: Claims): readonly string[] {
  return kind === SERVICE_ENTRY ? referencesOf({ kind, name }, { hosts }, {}).identities : [];
}

/** A served object keeps its violations, unless it adds one or reaches further. */
function findWidening(
  served: Claims | undefined,
  wanted: Claims,
  checkServed: () => readonly Violation[],
  now: readonly Violation[],
): Violation | undefined {
  if (served === undefined) return now.find(({ isHostLost }) => isHostLost) ?? now[0];
  if (now.length === 0) return undefined;
  const known = new Set(checkServed().map(identityOf));
  const reachOf = ({ hosts, ports, gateways, addresses, exportTo }: Claims) =>
    new Set([
      ...hosts,
      ...ports,
      ...gateways,
      ...addresses.map(({ bits }) => bits),
      ...served.exportTo.includes("*") ? [] : exportTo.map((to) => `to ${to}`),
    ]);
  const isWithin = reachOf(wanted).isSubsetOf(reachOf(served)) &&
    (wanted.hasSelector || !served.hasSelector);
  return now.find((one) => !known.has(identityOf(one))) ?? (isWithin ? undefined : now[0]);
}

function identityOf({ reason, value = "" }: Violation): string {
  return `${reason} ${value}`;
}

const MEASURES = ["objects", "endpoints"] as const;
type Measure = typeof MEASURES[number];

/** Only growth is refused, so a lower quota removes nothing. */
class QuotaUse {
  readonly #limits: Quota;
  readonly #used = { objects: 0, endpoints: 0 };
  readonly #wanted = { objects: 0, endpoints: 0 };

  constructor(candidates: readonly Candidate[], { confined, quota }: SourceGrants) {
    const defaults: Quota = confined ? CONFINED_QUOTA : {};
    this.#limits = {
      objects: quota?.objects ?? defaults.objects,
      endpoints: quota?.endpoints ?? defaults.endpoints,
    };
    for (const measure of MEASURES) {
      let leaving = 0;
      for (const { served, wanted } of candidates) {
        const staying = Math.min(sizeOf(served, measure), sizeOf(wanted, measure));
        this.#used[measure] += staying;
        this.#wanted[measure] += sizeOf(wanted, measure);
        leaving += sizeOf(served, measure) - staying;
      }
      // A removal may be held, so removals make room only up to the quota.
      this.#used[measure] += Math.max(0, leaving - (this.#limits[measure] ?? Infinity));
    }
  }

  get hasExcessEndpoints(): boolean {
    return this.#wanted.endpoints > (this.#limits.endpoints ?? Infinity);
  }

  take(served: Claims | undefined, wanted: Claims): Violation | undefined {
    if (served === wanted) return undefined;
    const growth = (measure: Measure) =>
      Math.max(0, sizeOf(wanted, measure) - sizeOf(served, measure));
    for (const measure of MEASURES) {
      const limit = this.#limits[measure] ?? Infinity;
      const total = this.#used[measure] + growth(measure);
      if (growth(measure) === 0 || total <= limit) continue;
      const reason = `it exceeds the source's quota of ${limit} ${measure}`;
      return { reason, grant: [measure, String(Math.max(total, this.#wanted[measure]))] };
    }
    for (const measure of MEASURES) this.#used[measure] += growth(measure);
    return undefined;
  }
}

function sizeOf(claims: Claims | undefined, measure: Measure): number {
  if (claims === undefined) return 0;
  return measure === "objects" ? 1 : claims.endpoints;
}
