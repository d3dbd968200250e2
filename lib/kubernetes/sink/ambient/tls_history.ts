/**
 * A service that has been served with TLS keeps its endpoints without a waypoint, because its
 * callers may all have sidecars. The cluster does not show whether an entry is such a service: it
 * may have been deleted, or have got its rule a moment ago. So this follows one owner's entries
 * from plan to plan. No I/O or clock.
 */
import { keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { Collection } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { resourceOfLive } from "../live/live_resources.ts";
import { isGone, type LiveObject, ownerLabel, summarizeDesired } from "../live/objects.ts";
import type { PlanInput } from "../plan/plan.ts";
import { changesWaypoint, holdersOf, isPlaceholder } from "./holders.ts";
import { PROBE_LIFETIME, probeIn } from "./probe_entry.ts";
import { tlsRulesFor } from "./tls_rules.ts";
import { waitOf } from "./waypoint_waits.ts";

export type TlsStatus =
  /** It is served, but so far without a rule that encrypts. */
  | "gaining"
  /** It is served through a waypoint, from which an edit hides it or its rule. */
  | "hidden"
  /** It is not known yet that it has a waypoint or needs none. */
  | "unconfirmed"
  /** It has been served with TLS, and waits no more. */
  | "established";

/** The order in which the statuses of an entry's hosts count. */
const STATUSES: readonly TlsStatus[] = ["hidden", "gaining", "unconfirmed", "established"];

export class TlsHistory {
  /** Has only the hosts that the owner wants with TLS. Unlike a name, a host outlasts a rename. */
  #byHost: ReadonlyMap<string, TlsStatus> = new Map();
  /** For the same hosts, the entry that the cluster has, or had last. */
  #holders: ReadonlyMap<string, LiveObject> = new Map();

  statusOf(entry: Resource): TlsStatus | undefined {
    if (this.#byHost.size === 0) return undefined;
    const known = summarizeDesired(entry).hosts.map((host) => this.#byHost.get(host));
    return STATUSES.find((status) => known.includes(status));
  }

  lastHoldersOf(entry: Resource): LiveObject[] {
    return summarizeDesired(entry).hosts.flatMap((host) => this.#holders.get(host) ?? []);
  }

  /** Must get every plan of the wanted state, before any of its writes. */
  follow(input: PlanInput, isAmbient: boolean): void {
    const byHost = new Map<string, TlsStatus>();
    const lastHolders = new Map<string, LiveObject>();
    const inCluster = withRulesInCluster(input);
    for (const entry of entriesWithTls(input)) {
      const holders = holdersOf(entry, input);
      const status = this.#isHidden(entry, holders[0], input, inCluster)
        ? "hidden"
        : this.#next(entry, holders, input, inCluster, isAmbient);
      if (status === undefined) continue;
      for (const host of summarizeDesired(entry).hosts) {
        byHost.set(host, status);
        const holder = holders[0] ?? this.#holders.get(host);
        if (holder !== undefined) lastHolders.set(host, holder);
      }
    }
    this.#byHost = byHost;
    this.#holders = lastHolders;
  }

  /** Unlike a rule that is missing, one that the waypoint will lose counts before it is written. */
  #isHidden(
    entry: Resource,
    holder: LiveObject | undefined,
    input: PlanInput,
    inCluster: PlanInput,
  ): boolean {
    if (!holder?.waypoint?.isBound || isPlaceholder(holder)) return false;
    if (holder.owner !== ownerLabel(input.owner) || changesWaypoint(entry, holder, true)) {
      return false;
    }
    if (waitOf(entry, holder, input) === undefined || isEditRefused(entry, input)) return false;
    if (this.statusOf(entry) === "hidden") return true;
    const asServed = resourceOfLive(holder);
    return asServed !== undefined && tlsRulesFor(asServed, holder, inCluster).length > 0 &&
      waitOf(asServed, holder, inCluster) === undefined;
  }

  #next(
    entry: Resource,
    holders: readonly LiveObject[],
    input: PlanInput,
    inCluster: PlanInput,
    isAmbient: boolean,
  ): TlsStatus | undefined {
    const previous = this.statusOf(entry);
    if (holders.length === 0) return previous === "established" ? previous : "unconfirmed";
    if (holders.every(isPlaceholder)) return "unconfirmed";
    if (previous === "established") return previous;

    const served = holders.find((one) => servesOwner(one, entry, inCluster));
    const asServed = served && resourceOfLive(served);
    if (served === undefined || asServed === undefined) return previous;
    const rules = tlsRulesFor(entry, undefined, input);
    if (!rules.some(({ namespace }) => input.isWatched({ kind: RULE, namespace }))) return previous;
    if (tlsRulesFor(asServed, served, inCluster).length === 0) return "gaining";

    const probe = inCluster.objects.get(SERVICE_ENTRY, probeIn(namespaceOf(served.name)));
    if (previous === undefined && !wasCreatedDuring(probe, served)) return "established";
    const isOpen = isAmbient ? waitOf(entry, served, inCluster) !== undefined : probe !== undefined;
    return isOpen ? "unconfirmed" : "established";
  }
}

/**
 * Leaves out the rules that are still to be written. `tlsRulesFor` finds the owner's own in the
 * cluster, so only those remain that another has there: as a copy, or until a handover.
 */
export function withRulesInCluster(input: PlanInput): PlanInput {
  const rules = input.desired.get(RULE);
  if (rules === undefined) return { ...input, refused: undefined };
  const label = ownerLabel(input.owner);
  const ofOthers = Iterator.from(rules).filter(encrypts).filter(({ name }) => {
    const live = input.objects.get(RULE, name);
    return live?.rule?.encrypts && live.owner !== label && !isGone(live);
  });
  const desired = new Map(input.desired).set(RULE, Collection.of(rules.anyType, ofOthers));
  return { ...input, desired, refused: undefined };
}

export function encrypts(rule: Resource): boolean {
  return summarizeDesired(rule).rule?.encrypts === true;
}

function entriesWithTls(input: PlanInput): Resource[] {
  const { desired, refused } = input;
  const refusals = [...refused?.values() ?? []];
  const sent = (kind: string): Resource[] => [
    ...desired.get(kind) ?? [],
    ...refusals.filter((one) => one.kind === kind).map(({ resource }) => resource),
  ];
  if (!sent(RULE).some(encrypts)) return [];
  return sent(SERVICE_ENTRY).filter((entry) =>
    summarizeDesired(entry).problem === undefined && tlsRulesFor(entry, undefined, input).length > 0
  );
}

/** Whether the entry, or a rule that encrypts it, stays as the cluster has it. */
function isEditRefused(entry: Resource, input: PlanInput): boolean {
  return input.refused?.has(keyOf({ kind: SERVICE_ENTRY, name: entry.name })) ||
    tlsRulesFor(entry, undefined, { ...input, desired: new Map() }).length > 0;
}

/** Whether an entry in the cluster is the owner's, or has the owner's endpoints for `entry`. */
function servesOwner(live: LiveObject, entry: Resource, input: PlanInput): boolean {
  if (isPlaceholder(live)) return false;
  return live.owner === ownerLabel(input.owner) ||
    live.name === input.memberships?.get(entry.name)?.entry.name;
}

/** An earlier process served such an entry because istiod was silent. */
function wasCreatedDuring(probe: LiveObject | undefined, entry: LiveObject): boolean {
  if (probe === undefined) return false;
  const delay = Date.parse(entry.createdAt) - Date.parse(probe.createdAt);
  return delay > 0 && delay <= PROBE_LIFETIME;
}
