/**
 * Lists the services for the status, each with its health and its delivery. Only the listed ones
 * are decoded, so the cost follows the number of problems rather than that of services.
 */
import { awaitsIstiod, isFault } from "../../base/model/blocks.ts";
import { ISTIOD } from "../../base/model/alerts.ts";
import { machinesName } from "../../base/model/cluster_move.ts";
import { GENERATED_KINDS } from "../../base/model/generated_names.ts";
import type { Resource } from "../../base/model/resource.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import type { Consumer } from "../../core/plugin/consumer.ts";
import { entriesOf } from "../../core/rollout/overlay.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { servicesOf } from "../../core/snapshot/services.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import { ownerOfSite } from "../../base/model/fleet.ts";
import { hasDrain } from "./drained.ts";
import { HealthSurvey } from "./health_survey.ts";
import { specOf } from "./service_spec.ts";
import {
  DELIVERY_STATES,
  type DeliveryState,
  type ListedService,
  type ServiceList,
} from "./services_schema.ts";
import type { Service } from "./changed_services.ts";
import { isReplacementRoute } from "../../core/safety/switch_weights.ts";
import { hasAcceptedAll, type Holder, holdersOf, type Holding, holdingOf } from "./holders.ts";
import type { PageInput } from "./page_input.ts";
import type { RefusedService } from "./refused_services.ts";
import type { ServiceBlock, ServiceVerdicts } from "./service_states.ts";
import { isOwnEntry } from "./service_verdicts.ts";

const MAX_LISTED = 30;

/** The sinks and peers that are asked about each listed service. */
const MAX_HOLDERS = 50;

interface Delivery extends Omit<ListedService["delivery"], "state"> {
  readonly state: DeliveryState;
}

export function* listServices(
  snapshot: Snapshot,
  input: PageInput,
  { troubled, blocks, refusals: refused, withoutSink }: ServiceVerdicts,
  isIstiodMissing: boolean,
): Generator<void, ServiceList> {
  const { entries, moving } = servicesOf(entriesOf(snapshot));
  // A block says more, but only the fleet knows what other replicas refuse.
  const refusals = new Map(
    refused.filter(({ name }) => !blocks.has(name)).map((one) => [one.name, one]),
  );
  const attention = new Set(troubled.map(({ name }) => name));
  const count = entries.size + [...attention].filter((name) => !entries.get(name)).length;
  const others = count <= MAX_LISTED
    ? Array.from(entries, ({ name }) => name).sort()
    : [...blocks.keys(), ...moving, ...yield* withDrainIn(snapshot)];
  const names = new Set([...attention, ...others]).values().take(MAX_LISTED);

  const survey = new HealthSurvey(snapshot, input);
  const unnamed = survey.countUnnamed(input.ailing);
  const deliveryOf = yield* deliveries(input, isIstiodMissing);
  const sites = new Map(input.fleet?.sites.map((site) => [ownerOfSite(site), site.name]));
  const listed: ListedService[] = [];
  for (const name of names) {
    const entry = entries.get(name);
    const blocked = blocks.get(name);
    if (entry === undefined && !attention.has(name)) continue;
    const source = sourceOf(snapshot.origins, SERVICE_ENTRY, name) ?? blocked?.source;
    const refusal = refusals.get(name);
    const site = source === undefined ? refusal?.site.name : sites.get(source);
    const found = [
      refusal && deliveryOfRefused(refusal),
      blocked && deliveryWith(blocked, entry),
      entry && deliveryOf(entry),
    ];
    const shares = survey.sharesOf(name);
    listed.push({
      name,
      ...(site !== undefined && { site }),
      needsAttention: attention.has(name),
      ...(withoutSink.has(name) && { reachesNoSink: true }),
      ...(entry && { health: { ...survey.of(entry), ...checkCounts(name, input) } }),
      ...(shares && { shares }),
      delivery: found.filter((one) => one !== undefined).sort(worstFirst)[0]!,
    });
    yield;
  }
  return {
    count,
    needAttention: attention.size + unnamed.failing + unnamed.degraded,
    ...(input.incomplete !== undefined && { incomplete: input.incomplete }),
    ...(isIstiodMissing && { isIstiodMissing }),
    listed,
  };
}

function deliveryOfRefused({ isServed }: RefusedService): Delivery {
  return { state: isServed ? "outdated" : "blocked" };
}

function deliveryWith({ block, destination }: ServiceBlock, entry: Resource | undefined): Delivery {
  if (awaitsIstiod(block)) return { state: "unknown", at: ISTIOD };
  const at = destination !== undefined && { at: destination };
  if (!isFault(block)) return { state: block.code === "moving" ? "moving" : "staged", ...at };
  // Only this instance knows whether it serves an earlier version of what it blocks.
  const isServed = entry && (destination === undefined || !isOwnEntry(block));
  return { state: isServed ? "outdated" : "blocked", ...at, code: block.code };
}

/** Returns a function that finds the sink or peer in the worst state for a service. */
function* deliveries(
  input: PageInput,
  isIstiodMissing: boolean,
): Generator<void, (entry: Resource) => Delivery> {
  const holders = holdersOf(input);
  const { current = [], others = [] } = Object.groupBy(
    holders,
    (holder) => isCurrentPeer(holder, input) ? "current" : "others",
  );
  const asked: { at: string; holding: (service: Service) => Holding }[] = [];
  for (const holder of [...others, ...current].slice(0, MAX_HOLDERS)) {
    asked.push({ at: holder.name, holding: yield* holdingOf(holder, input) });
    yield;
  }
  const sinks = holders.filter(({ consumer }) => consumer?.sink !== undefined);
  return (entry) => {
    const service = { entry, spec: specOf(entry) };
    const all: Delivery[] = asked.map(({ at, holding }) => ({ state: holding(service).state, at }))
      // The caller knows the blocks of all destinations, and more of each.
      .map((one) => one.state === "blocked" ? { ...one, state: "pending" } : one);
    for (const { name: at, consumer } of sinks) {
      if (lacksRule(consumer!, entry.name)) all.push({ state: "outdated", at, code: "rejected" });
    }
    if (isIstiodMissing) all.push({ state: "unknown", at: ISTIOD });
    const [worst] = all.sort(worstFirst);
    if (worst !== undefined && worst.state !== "unsent") return worst;
    return { state: holders.length > asked.length ? "unknown" : "unsent" };
  };
}

/** A receiver does not request the kinds that a site may not send, and so reports no block. */
function lacksRule(consumer: Consumer, name: string): boolean {
  if (consumer.accepted?.(SERVICE_ENTRY)?.get(name) === undefined) return false;
  const desired = consumer.desired?.view.collections;
  return GENERATED_KINDS.some((kind) => {
    const rules = consumer.requests?.(kind) === false ? desired?.get(kind) : undefined;
    const rule = rules?.get(name) ?? rules?.get(machinesName(name));
    if (rule === undefined) return false;
    return kind !== "VirtualService" || !isReplacementRoute(rule, desired!.get(SERVICE_ENTRY));
  });
}

function isCurrentPeer({ consumer }: Holder, { snapshot }: PageInput): boolean {
  if (consumer?.desired === undefined || consumer.sink !== undefined) return false;
  return hasAcceptedAll(consumer) && consumer.desired.id === snapshot?.id;
}

function worstFirst(a: Delivery, b: Delivery): number {
  return DELIVERY_STATES.indexOf(a.state) - DELIVERY_STATES.indexOf(b.state);
}

function checkCounts(name: string, { sources }: PageInput): { checked?: number; passing?: number } {
  const checks = sources.checks?.(name).filter(({ drained }) => !drained) ?? [];
  if (checks.length === 0) return {};
  const passing = checks.filter(({ state }) => state === "healthy").length;
  return { checked: checks.length, passing };
}

function* withDrainIn({ services }: Snapshot): Generator<void, string[]> {
  const names: string[] = [];
  for (const run of services.runs()) {
    names.push(...withDrainInRun(run));
    yield;
  }
  return names;
}

/** Cached, so that the first request after an edit searches only the records near that edit. */
const withDrainInRun = cachedByIdentity((run: readonly Resource[]): readonly string[] =>
  run.filter(hasDrain).map(({ name }) => name)
);
