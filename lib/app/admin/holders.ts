/** Works out which sinks and peers have a service, from the resources that they acknowledged. */
import { standsBy } from "../../base/model/standby.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { Consumer } from "../../core/plugin/consumer.ts";
import type { DeliveryState } from "./services_schema.ts";
import { changedServices, type CollectionOfKind, type Service } from "./changed_services.ts";
import type { State } from "./shown_state.ts";
import type { PageInput } from "./page_input.ts";
import { needingUnaccepted } from "./unaccepted_resources.ts";
import { Blocks, isFault } from "../../base/model/blocks.ts";
import { serviceOf } from "../../base/model/cluster_move.ts";
import { entriesOf } from "../../core/rollout/overlay.ts";
import { servicesOf } from "../../core/snapshot/services.ts";

/** The heading of the page's table of blocked objects. */
export const BLOCKED_TITLE = "Blocked objects";

export interface Holding extends State {
  readonly state: DeliveryState;
  readonly reason: string;
  /** False if the service is not meant for this consumer. */
  readonly wanted: boolean;
}

/** A sink that is down, or at which this machine stands by, has no consumer. */
export interface Holder {
  readonly name: string;
  readonly consumer: Consumer | undefined;
  readonly hasAll?: true;
  readonly isStandby?: true;
}

function holding(
  state: DeliveryState,
  tone: State["tone"],
  label: string,
  reason: string,
): Holding {
  return { state, tone, label, reason, wanted: state !== "unsent" };
}

export const HAS_IT: Holding = holding(
  "delivered",
  "good",
  "Has it",
  "It acknowledged this version",
);
const UNKNOWN = holding("unknown", "warn", "Unknown", "It is not connected");
const OLDER = holding(
  "unreleased",
  "idle",
  "Awaiting rollout",
  "A wave or a pin keeps this version from it",
);
const PENDING = holding("pending", "warn", "Unconfirmed", "It has not acknowledged this version");
const REJECTED = holding("rejected", "bad", "Rejected", "It rejected a push");
const STAGED = holding("staged", "idle", "Syncing", `See ${BLOCKED_TITLE}`);
const MOVING = holding("moving", "idle", "Moving", `See ${BLOCKED_TITLE}`);
const BLOCKED = holding("blocked", "bad", "Blocked", `See ${BLOCKED_TITLE}`);
const REFUSED = holding("blocked", "bad", "Rejected", `See ${BLOCKED_TITLE}`);
const STANDBY = holding("standby", "idle", "Standing by", "It serves the site's other machine");
const UNUSED = holding("unsent", "idle", "Not sent", "It did not request it, or may not see it");

/** Lists the sinks first, then the peers that connected to Pinnace. */
export function holdersOf({ status, consumers }: PageInput): Holder[] {
  // A replica lists only what its cluster has.
  if (status.replica) {
    return status.sinks.map(({ name, links }) => {
      const isUp = links.some(({ state }) => state === "up");
      return { name, consumer: undefined, ...(isUp && { hasAll: true }) };
    });
  }
  const bySink = Map.groupBy(consumers, ({ sink }) => sink);
  const sinks = status.sinks.flatMap(({ name, links }): Holder[] => {
    if (standsBy({ links })) return [{ name, consumer: undefined, isStandby: true }];
    const streams = links.some(({ state }) => state === "up") ? bySink.get(name) : undefined;
    return (streams ?? [undefined]).map((consumer) => ({ name, consumer }));
  });
  const peers = (bySink.get(undefined) ?? []).flatMap((consumer) => {
    const name = consumer.member?.()?.name;
    return name === undefined ? [] : [{ name, consumer }];
  });
  return [...sinks, ...peers];
}

/** Returns a function that says whether the holder has a service as the page's snapshot has it. */
export function* holdingOf(
  { consumer, hasAll, isStandby }: Holder,
  { snapshot, waveSnapshots }: PageInput,
): Generator<void, (service: Service) => Holding> {
  if (hasAll) return () => HAS_IT;
  if (isStandby) return () => STANDBY;
  if (consumer?.desired === undefined) return () => consumer ? PENDING : UNKNOWN;
  const { kind, desired } = consumer;
  const member = consumer.member?.();
  // Both sides have the live endpoints, since no wave delays a withdrawal or a registry's instance.
  const isUnreleased = yield* changedServices(
    resourcesOf(waveSnapshots.get(desired.id) ?? desired.view),
    resourcesOf(snapshot && (waveSnapshots.get(snapshot.id) ?? snapshot)),
  );
  const isUnconfirmed = hasAcceptedAll(consumer)
    ? () => false
    : yield* changedServices(acceptedBy(consumer), resourcesOf(desired.view));
  const isAffected = kind === "envoy" && member?.refusal !== undefined
    ? yield* needingUnaccepted(consumer, desired.view)
    : () => true;
  const { blocks = Blocks.NONE } = consumer;
  const accepted = consumer.accepted?.(kind === "istio" ? "ServiceEntry" : "Cluster");
  const offered = desired.view.collections.get("ServiceEntry");
  const services = snapshot && servicesOf(entriesOf(snapshot));
  const blocksOf = Map.groupBy(blocks.listed, (block) => services?.nameOf(block));
  return (service) => {
    const { entry: { name }, spec } = service;
    const block = blocksOf.get(name)?.[0];
    if (block?.code === "moving") return MOVING;
    if (block !== undefined && !isFault(block)) return STAGED;
    if (block !== undefined) return block.code === "rejected" ? REFUSED : BLOCKED;
    if (isUnreleased(service)) return OLDER;
    if (offered?.get(name) === undefined) return UNUSED;
    if (blocks.omitted > 0) {
      return holding("unknown", "warn", "Unknown", "It blocks more objects than it can list");
    }
    if (isUnconfirmed(service) && isAffected(service)) {
      return member?.refusal === undefined ? PENDING : REJECTED;
    }
    // A direct client has clusters instead of ServiceEntries.
    const hasIt = kind === "istio"
      ? accepted?.get(name) !== undefined
      : accepted !== undefined && spec?.hosts?.some((host) => hostsOf(accepted).has(host));
    return hasIt ? HAS_IT : UNUSED;
  };
}

/** Whether it has rejected a push, or blocks an object. */
export function refusesAny({ consumer }: Holder): boolean {
  return consumer?.member?.()?.refusal !== undefined ||
    (consumer?.blocks?.listed.some(isFault) ?? false);
}

/** The step that it has answered does not tell, because a change of live endpoints keeps the step. */
export function hasAcceptedAll(consumer: Consumer): boolean {
  if (consumer.member?.()?.refusal !== undefined) return false;
  const { acknowledged, desired } = consumer;
  return desired !== undefined && acknowledged?.view === desired.view;
}

function resourcesOf(snapshot: Snapshot | undefined): CollectionOfKind {
  return (kind) => snapshot?.collections.get(kind);
}

/** A direct client's xDS resources do not map to Istio's, so only a complete state counts for it. */
function acceptedBy(consumer: Consumer): CollectionOfKind {
  const complete = resourcesOf(consumer.acknowledged?.view);
  return consumer.kind === "istio"
    ? (kind) => consumer.accepted?.(kind) ?? complete(kind)
    : complete;
}

const clusterHosts = new WeakMap<Collection, ReadonlySet<string>>();

/** Returns the hosts in cluster names of the form `outbound|PORT|SUBSET|HOST`. */
function hostsOf(clusters: Collection): ReadonlySet<string> {
  const hosts = clusterHosts.get(clusters) ??
    new Set(Array.from(clusters, ({ name }) => name.slice(name.lastIndexOf("|") + 1)));
  clusterHosts.set(clusters, hosts);
  return hosts;
}

/** Returns the services whose latest addition, change or removal a consumer has not accepted. */
export function lackingServices(consumer: Consumer): readonly string[] {
  const accepted = acceptedBy(consumer)("ServiceEntry");
  const diff = accepted && consumer.desired?.view.collections.get("ServiceEntry")?.diff(accepted);
  const blocked = consumer.blocks?.ofKind("ServiceEntry").listed ?? [];
  const names = [
    ...[...blocked, ...diff?.changed ?? []].map(({ name }) => name),
    ...diff?.removed ?? [],
  ];
  return [...new Set(names.map(serviceOf))];
}
