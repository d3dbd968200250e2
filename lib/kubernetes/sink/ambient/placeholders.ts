/**
 * In ambient mode only a waypoint encrypts, and ztunnel sends plaintext to the endpoints of an entry
 * that has none. istiod reports a waypoint only in an entry that exists. So an entry that is new,
 * gains TLS or changes its waypoint is written without endpoints, as a "placeholder", which fails
 * every request. No I/O.
 */
import { type BlockCause, type BlockedObject, keyOf } from "../../../base/model/blocks.ts";
import { OUT_OF_SERVICE_ANNOTATION } from "../../../base/model/registry_annotation.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import {
  LACKS_TLS_ANNOTATION,
  withoutBackends,
} from "../../../core/safety/resolve/exposed_entries.ts";
import { editEntry } from "../../../core/snapshot/endpoints.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { isGone, type LiveObject, ownerLabel, summarizeDesired } from "../live/objects.ts";
import { AWAITS_WAYPOINT_KEY, USE_WAYPOINT } from "../live/waypoint_binding.ts";
import type { PlanInput } from "../plan/plan.ts";
import { editsWaypoint, holdersOf, isPlaceholder } from "./holders.ts";
import { PROBE_NAME } from "./probe_entry.ts";
import { type TlsHistory, withRulesInCluster } from "./tls_history.ts";
import { waitOf } from "./waypoint_waits.ts";

export interface Placeholders<Input> {
  /** Has a placeholder in place of each entry that waits. */
  readonly input: Input;
  readonly blocked: readonly BlockedObject[];
}

interface Wait {
  readonly cause: BlockCause;
  /** The entry in the cluster, if there is one yet. */
  readonly holder: LiveObject | undefined;
}

/** Without `isAmbient`, only the entries that have begun to wait do so. */
export function withPlaceholders<Input extends PlanInput>(
  input: Input,
  history: TlsHistory,
  isAmbient: boolean,
): Placeholders<Input> {
  const { desired } = input;
  const entries = desired.get(SERVICE_ENTRY);
  const waits = new EntryWaits(input, history, isAmbient);
  const blocked: BlockedObject[] = [];
  const waiting: Resource[] = [];
  const refused = new Map(input.refused);
  for (const entry of entries ?? []) {
    const object = { kind: SERVICE_ENTRY, name: entry.name };
    const wait = refused.has(keyOf(object)) ? undefined : waits.of(entry);
    if (wait === undefined) continue;
    waiting.push(placeholderFor(entry, wait.holder, input));
    // Until the cluster has the placeholder, its write may have a cause of its own.
    if (wait.holder !== undefined) blocked.push({ ...object, ...wait.cause });
  }
  // A refused edit still gives its endpoints to the version that the cluster has.
  for (const [key, one] of refused) {
    if (one.kind !== SERVICE_ENTRY) continue;
    const holder = holdersOf(one.resource, input).find(isPlaceholder) ??
      waits.of(one.resource)?.holder;
    if (holder === undefined) continue;
    const resource = placeholderFor(one.resource, holder, input);
    refused.set(key, { ...one, resource });
    if (entries?.get(resource.name)) waiting.push(resource);
  }
  const all = waiting.length === 0
    ? desired
    : new Map(desired).set(SERVICE_ENTRY, entries!.patch(waiting, []));
  return { input: { ...input, desired: all, refused }, blocked };
}

class EntryWaits {
  readonly #input: PlanInput;
  readonly #history: TlsHistory;
  readonly #isAmbient: boolean;
  #inCluster: PlanInput | undefined;

  constructor(input: PlanInput, history: TlsHistory, isAmbient: boolean) {
    this.#input = input;
    this.#history = history;
    this.#isAmbient = isAmbient;
  }

  of(entry: Resource): Wait | undefined {
    const input = this.#input;
    const status = this.#history.statusOf(entry);
    const mayBegin = this.#isAmbient && status !== "established";
    const own = input.objects.get(SERVICE_ENTRY, entry.name);
    const isServed = own?.owner === ownerLabel(input.owner) && !isGone(own) && !isPlaceholder(own);
    const mayLoseEndpoints = mayBegin && status !== undefined;
    if (isServed && !mayLoseEndpoints) return undefined;

    const holders = holdersOf(entry, input);
    if (holders.length === 0 && !mayBegin) return undefined;
    // The old entry of a move is served until the new one exists, but says nothing of its waypoint.
    if (own !== undefined && holders.includes(own) && isPlaceholder(own)) {
      return waitAt(own, entry, input);
    }
    if (holders.every(isPlaceholder)) return waitAt(holders[0], entry, input);
    const served = holders.find((one) => one.owner !== undefined && !isPlaceholder(one));
    if (!mayLoseEndpoints || served === undefined) return undefined;
    if (status === "hidden") return waitAt(served, entry, input);
    // A rule that is blocked changes nothing for the callers, so it must not end the service.
    return waitAt(served, entry, this.#inCluster ??= withRulesInCluster(input));
  }
}

function waitAt(
  holder: LiveObject | undefined,
  entry: Resource,
  input: PlanInput,
): Wait | undefined {
  const cause = waitOf(entry, holder, input);
  return cause && { cause, holder };
}

/** An entry that had endpoints is marked, so that neither the guard nor other sites keep them. */
export function placeholderFor(
  entry: Resource,
  holder: LiveObject | undefined,
  input: PlanInput,
): Resource {
  const wasServed = holder !== undefined &&
    (!isPlaceholder(holder) || OUT_OF_SERVICE_ANNOTATION in holder.annotations);
  const placeholder = wasServed ? ofServedEntry(entry) : ofNewEntry(entry);
  const hasOldReport = holder?.waypoint?.isBound && editsWaypoint(entry, holder, input);
  return hasOldReport ? withMissingWaypoint(placeholder) : placeholder;
}

/** Whether a wanted entry stands in for one that had endpoints, for lack of a waypoint or TLS rule. */
export function stopsServing(entry: Resource): boolean {
  const { annotations } = summarizeDesired(entry);
  const isWaiting = AWAITS_WAYPOINT_KEY in annotations || LACKS_TLS_ANNOTATION in annotations;
  return isWaiting && OUT_OF_SERVICE_ANNOTATION in annotations;
}

const ofNewEntry = cachedByIdentity((entry: Resource): Resource => placeholderOf(entry, {}));

const ofServedEntry = cachedByIdentity((entry: Resource): Resource =>
  placeholderOf(entry, { [OUT_OF_SERVICE_ANNOTATION]: "true" })
);

/** Makes istiod withdraw its report of the old waypoint, which would pass for one of the new. */
const withMissingWaypoint = cachedByIdentity((placeholder: Resource): Resource => {
  const decoded = decodeEntry(placeholder);
  if (decoded === undefined) return placeholder;
  const labels = { ...decoded.labels, [USE_WAYPOINT]: PROBE_NAME };
  return editEntry(placeholder, { ...decoded, labels }, {});
});

function placeholderOf(entry: Resource, marks: StringMap): Resource {
  return withoutBackends(entry, { ...marks, [AWAITS_WAYPOINT_KEY]: "true" });
}
