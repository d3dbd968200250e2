/**
 * After an outage of the API server, istiod resumes its watch of each kind at a different time. It
 * may then see a route without its subsets, or an entry without its WorkloadEntries. This decides
 * which changes wait until that period, the "recovery", is over. No I/O.
 *
 * A change waits only if the served version sends requests where the new one would too. Any other
 * change may be a repair, and nothing tells whether istiod is really behind.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { renderResource } from "../../../core/convert/render.ts";
import type { BlockCause } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { added, removed } from "../../../core/safety/dependence.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { referencesOfResource, subsetsAmong } from "../../../core/safety/references.ts";
import { type ClusterChange, withReferences } from "../live/cluster_change.ts";
import { workloadsKey } from "../live/index_keys.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject, summarizeDesired } from "../live/objects.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { RECOVERY_TIME } from "../live/recovery.ts";
import { mappings, SELECTOR_KEY } from "../live/spec_summary.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

const RECOVERING: BlockCause = {
  code: "deferred",
  reason: "the API server was unavailable, so istiod might see only a part of this change",
  remedy: `it is applied automatically within ${RECOVERY_TIME / 1000} s`,
};

/** The fields that decide which clients reach a service, and how. */
const REACH_FIELDS = ["resolution", "location", "addresses", "exportTo", "subjectAltNames"];

export class RecoveryDelays {
  readonly #objects: ObjectIndex;
  readonly #owner: string;
  /** The subsets that rules have gained during the recovery. */
  readonly #newSubsets = new Set<string>();
  /** The identities of the rules whose content changes, and not only their name. */
  #editedRules: ReadonlySet<string> = new Set();

  /** `owner` is the value of the owner label. */
  constructor(objects: ObjectIndex, owner: string) {
    this.#objects = objects;
    this.#owner = owner;
  }

  /** Call it with each plan of the recovery. */
  follow({ writes, owned }: ClusterPlan, desired: Collections): void {
    for (const write of writes.filter(({ kind }) => RULE_KINDS.includes(kind))) {
      for (const one of subsetsAmong(added(withReferences(write), "roles"))) {
        this.#newSubsets.add(one);
      }
    }
    this.#editedRules = new Set(RULE_KINDS.flatMap((kind) => editedRules(kind, owned, desired)));
  }

  causeOf(change: ClusterChange): BlockCause | undefined {
    const { kind, resource } = change;
    if (resource === undefined) return undefined;
    const waits = kind === SERVICE_ENTRY ? this.#onlyMoves(resource) : this.#extendsSplit(change);
    return waits ? RECOVERING : undefined;
  }

  /** Whether a working service only gets another namespace, or other generated WorkloadEntries. */
  #onlyMoves(resource: Resource): boolean {
    const { hosts, selector } = summarizeDesired(resource);
    const id = selector?.[SELECTOR_KEY];
    const isInPlace = (entry: LiveObject): boolean =>
      namespaceOf(entry.name) === namespaceOf(resource.name) &&
      (id === undefined || entry.selector?.[SELECTOR_KEY] === id);
    const own = hosts.flatMap((host) => [...this.#objects.find(host)])
      .filter((entry) => entry.owner === this.#owner && !isGone(entry));
    if (own.some(isInPlace)) return false;
    const isWorking = own.some((entry) => this.#hasEndpoints(entry) && isPartOf(entry, resource));
    return isWorking &&
      !referencesOfResource(SERVICE_ENTRY, resource).needs.some((one) =>
        this.#editedRules.has(one)
      );
  }

  /** Whether a route to subsets gains one that is new since the outage, and keeps all others. */
  #extendsSplit(change: ClusterChange): boolean {
    const references = withReferences(change);
    const isSplit = subsetsAmong(references.before?.needs ?? []).length > 0;
    return isSplit && removed(references, "needs").length === 0 &&
      added(references, "needs").some((one) => this.#newSubsets.has(one));
  }

  #hasEndpoints({ name, selector, hasEndpoints }: LiveObject): boolean {
    const id = selector?.[SELECTOR_KEY];
    if (id === undefined) return hasEndpoints;
    return this.#objects.find(workloadsKey(namespaceOf(name), id)).values()
      .some(({ owner }) => owner === this.#owner);
  }
}

/** Whether the new version keeps every port and {@link REACH_FIELDS}, so that the old works as well. */
function isPartOf(entry: LiveObject, newest: Resource): boolean {
  const before = JSON.parse(entry.spec);
  const after = renderResource(newest).spec;
  const ports = new Set(mappings(after["ports"]).map((port) => canonicalJson(port)));
  const isKept = (field: string): boolean =>
    canonicalJson(before[field] ?? null) === canonicalJson(after[field] ?? null);
  const isMove = namespaceOf(entry.name) !== namespaceOf(newest.name);
  if (isMove && before.exportTo?.includes(".")) return false;
  return REACH_FIELDS.every(isKept) &&
    mappings(before.ports).every((port) => ports.has(canonicalJson(port)));
}

function editedRules(kind: string, owned: readonly LiveObject[], desired: Collections): string[] {
  const served = owned.filter((one) => one.kind === kind && !isGone(one));
  const wanted = [...desired.get(kind) ?? []];
  const servedDigests = new Set(served.map(({ digest }) => digest));
  const wantedDigests = new Set(wanted.map((one) => summarizeDesired(one).digest));
  const ending = served.filter(({ digest }) => !wantedDigests.has(digest))
    .map((live) => withReferences({ ...live, live }).before!);
  const starting = wanted.filter((one) => !servedDigests.has(summarizeDesired(one).digest))
    .map((one) => referencesOfResource(kind, one));
  return [...ending, ...starting].flatMap(({ identities }) => identities);
}
