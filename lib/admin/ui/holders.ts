/** Works out which sinks and peers have a service, from the resources that they acknowledged. */
import type { Resource } from "../../model/resource.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { Consumer } from "../consumer.ts";
import type { State } from "./markup.ts";
import type { PageInput } from "./page.ts";

export interface Holding extends State {
  readonly reason: string;
  /** False if the service is not meant for this consumer. */
  readonly wanted: boolean;
}

/** A sink that is down has no consumer. */
export interface Holder {
  readonly name: string;
  readonly consumer: Consumer | undefined;
}

const holding = (tone: State["tone"], label: string, reason: string, wanted = true): Holding => (
  { tone, label, reason, wanted }
);

export const HAS_IT: Holding = holding("good", "Has it", "It acknowledged the published version");
const UNKNOWN = holding("warn", "Unknown", "It is not connected");
const DOUBTFUL = holding("warn", "Unknown", "It could not write some objects; see the findings");
const OLDER = holding("idle", "Awaiting rollout", "A wave or a pin keeps this version from it");
const PENDING = holding("warn", "Unconfirmed", "It has not acknowledged this version");
const REJECTED = holding("bad", "Unconfirmed", "It rejected a push");
const UNUSED = holding("idle", "Not sent", "It did not request it, or may not see it", false);

/** Lists the sinks first, then the peers that connected to Pinnace. */
export function holdersOf({ status, consumers }: PageInput): Holder[] {
  const bySink = Map.groupBy(consumers, ({ sink }) => sink);
  const sinks = status.sinks.flatMap(({ name, links }): Holder[] => {
    const streams = links.some(({ state }) => state === "up") ? bySink.get(name) : undefined;
    return (streams ?? [undefined]).map((consumer) => ({ name, consumer }));
  });
  const peers = (bySink.get(undefined) ?? []).flatMap((consumer) => {
    const name = consumer.member?.()?.name;
    return name === undefined ? [] : [{ name, consumer }];
  });
  return [...sinks, ...peers];
}

/** Returns a function that says whether the holder has a ServiceEntry of the snapshot `id`. */
export function holdingOf(
  { consumer }: Holder,
  id: string,
): (entry: Resource, hosts: readonly string[]) => Holding {
  if (consumer?.desired === undefined) return () => consumer ? PENDING : UNKNOWN;
  const { kind, desired } = consumer;
  const accepted = consumer.accepted?.(kind === "istio" ? "ServiceEntry" : "Cluster");
  const member = consumer.member?.();
  const isSettled = member?.refusal === undefined && (member?.answered ?? 0) >= desired.step;
  const unconfirmed = member?.refusal === undefined ? PENDING : REJECTED;
  const offered = desired.view.collections.get("ServiceEntry");
  const errors = consumer.findings?.filter(({ severity }) => severity === "error") ?? [];
  return ({ name, version }, hosts) => {
    const error = errors.find(({ subject }) => subject === name);
    if (error !== undefined) return holding("bad", "Not written", error.message);
    const offeredVersion = offered?.get(name)?.version;
    if (kind === "istio" && accepted?.get(name)?.version === version) {
      return errors.some(({ subject }) => subject === undefined) ? DOUBTFUL : HAS_IT;
    }
    if (offeredVersion === undefined) return desired.id === id ? UNUSED : OLDER;
    if (kind === "istio") {
      if (offeredVersion !== version) return OLDER;
      return isSettled ? UNUSED : unconfirmed;
    }
    // A direct client has clusters instead of ServiceEntries.
    const clusters = accepted && hostsOf(accepted);
    if (!hosts.some((host) => clusters?.has(host))) return isSettled ? UNUSED : unconfirmed;
    if (offeredVersion !== version) return OLDER;
    return isSettled ? HAS_IT : unconfirmed;
  };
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
  const accepted = consumer.accepted?.("ServiceEntry");
  const diff = accepted && consumer.desired?.view.collections.get("ServiceEntry")?.diff(accepted);
  return diff === undefined ? [] : [...diff.changed.map(({ name }) => name), ...diff.removed];
}
