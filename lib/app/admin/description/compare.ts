/** Compares two states service by service, for `diff`, the preview and the history. */
import { isDeepStrictEqual } from "node:util";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { serviceOf } from "../../../base/model/cluster_move.ts";
import type { Description, KeyItems, KeyValue } from "../../../base/model/description.ts";
import { generatorsOf } from "../../../base/model/generated_names.ts";
import type { Json } from "../../../base/wire/proto_json.ts";
import type { Secrets } from "../../../core/config/secrets.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { describeService, DRAINED, type ObjectFields } from "./describe.ts";
import { type KeyChange, type ServiceChange, VERBS } from "./schema.ts";
import { withoutLabels } from "./values.ts";
import { LIST_KEYS, lossOf, summaryOf, valueText } from "./text.ts";

/** One side of a comparison. */
export interface ServiceState {
  /** Returns undefined for an absent object. Throws for one that cannot be decoded. */
  readonly object: (name: ObjectName) => ObjectFields | undefined;
  /** Whether an object is hand-written. Undefined if it is absent, or if that is not known. */
  readonly isManifest?: (name: ObjectName) => boolean | undefined;
  /** Returns the result of `fileKeysOf`, or undefined if that is not known. */
  readonly fileKeys?: (service: string) => Description | undefined;
}

export interface Comparison {
  readonly before: ServiceState;
  readonly after: ServiceState;
  /** The objects that differ. */
  readonly objects: readonly ObjectName[];
  /** The services whose file keys may differ, although their objects may not. */
  readonly edited: Iterable<string>;
  readonly secrets: Secrets;
  /** Returns another site that serves a host afterwards. */
  readonly otherSiteOf?: (host: string) => string | undefined;
}

/** Returns the removed services first. An object that none of them lists is to be shown itself. */
export function* compareServices(comparison: Comparison): Generator<void, ServiceChange[]> {
  const { before, after, objects, edited, otherSiteOf } = comparison;
  const differing = new Set(objects.map(keyOf));
  const names = new Set(objects.flatMap(({ kind, name }) => generatorsOf(kind, name)));
  for (const name of edited) {
    if (!isDeepStrictEqual(before.fileKeys?.(name), after.fileKeys?.(name))) names.add(name);
    yield;
  }
  const changes: ServiceChange[] = [];
  const removed = new Map<ServiceChange, Description>();
  const keepers = new Map<string, string>();
  for (const name of [...names].filter((one) => serviceOf(one) === one).sort()) {
    yield;
    const sides = describeBoth(name, comparison);
    if (sides === undefined) continue;
    const [old, now] = sides;
    const keys = compareDescriptions(old?.keys ?? {}, now?.keys ?? {});
    if (keys.length === 0) continue;
    const verb = !old ? "added" : !now ? "removed" : "changed";
    const [oldParts, newParts] = sides.map((side) => new Set(side?.parts.map(keyOf)));
    const isPartAt = (state: ServiceState, parts: Set<string>, one: ObjectName): boolean =>
      parts.has(keyOf(one)) || state.object(one) === undefined;
    const parts = [...old?.parts ?? [], ...now?.parts ?? []]
      .filter((one) => isPartAt(before, oldParts!, one) && isPartAt(after, newParts!, one));
    const change: ServiceChange = {
      name,
      verb,
      ...(verb === "added" && { summary: summaryOf(now!.keys) }),
      keys,
      objects: [...new Set(parts.map(keyOf)).intersection(differing)].sort(),
    };
    changes.push(change);
    if (!now) removed.set(change, old!.keys);
    for (const host of Object.keys(now?.keys.hosts ?? {})) keepers.set(host, name);
  }
  for (const [change, keys] of removed) {
    change.summary = lossOf(keys, (host) => keepers.get(host) ?? otherSiteOf?.(host));
  }
  return changes.sort((a, b) => VERBS.indexOf(a.verb) - VERBS.indexOf(b.verb));
}

/** Returns undefined if an object cannot be decoded, such as one from a newer release. */
function describeBoth(
  name: string,
  { before, after, secrets }: Comparison,
): ReturnType<typeof describeService>[] | undefined {
  const states = [before, after];
  // An object that becomes a part of a service, or stops being one, is read as such on both sides.
  const isWritten = (object: ObjectName): boolean => {
    const answers = states.map((state) => state.isManifest?.(object));
    return answers.includes(true) && !answers.includes(false);
  };
  try {
    const fileKeys = states.map((state) =>
      state.object({ kind: SERVICE_ENTRY, name }) ? state.fileKeys?.(name) : {}
    );
    return states.map((state, index) => {
      const read = (object: ObjectName): ObjectFields | undefined => {
        const fields = isWritten(object) ? undefined : state.object(object);
        return fields && secrets.hideInRule(fields as Json) as ObjectFields;
      };
      return describeService(
        name,
        read,
        fileKeys.includes(undefined) ? undefined : fileKeys[index],
      );
    });
  } catch {
    return undefined;
  }
}

export function compareDescriptions(before: Description, after: Description): KeyChange[] {
  const changes = namesIn(before, after).flatMap((key): KeyChange[] => {
    const empty: KeyItems | undefined = LIST_KEYS.includes(key) ? {} : undefined;
    const [old, now] = [before[key] ?? empty, after[key] ?? empty];
    if (isDeepStrictEqual(old, now)) return [];
    if (typeof old !== "object" || typeof now !== "object") return [wholeChange(key, old, now)];
    return namesIn(old, now).flatMap((item) => itemChange(key, item, old, now) ?? []);
  });
  const edited = new Set(changes.map(({ key }) => key));
  return changes.filter((one) => !isImplied(one, edited, before, after));
}

/** Whether a change only follows from that of another key, and so needs no line of its own. */
function isImplied(
  { key, item, old, new: now }: KeyChange,
  edited: ReadonlySet<string>,
  before: Description,
  after: Description,
): boolean {
  if (key === "subsets") return edited.has("split") && hasOnlyImpliedSubsets(before, after);
  if (key === "retries") return item === "retryRemoteLocalities" && edited.has("failover");
  if (key !== "endpoints" || old === undefined || now === undefined) return false;
  // In a cluster, a tunnelled or shared endpoint has only the labels that a rule uses.
  if (withoutLabels(now) === old) return edited.has("tunnel");
  return withoutLabels(old) === now &&
    ["tunnel", "split", "subsets"].some((one) => edited.has(one));
}

function wholeChange(key: string, old: KeyValue | undefined, now: KeyValue | undefined): KeyChange {
  return {
    key,
    ...(old !== undefined && { old: valueText(key, old) }),
    ...(now !== undefined && { new: valueText(key, now) }),
  };
}

function itemChange(
  key: string,
  item: string,
  before: KeyItems,
  after: KeyItems,
): KeyChange | undefined {
  // A route lacks the subsets of weight 0.
  const missing = key === "split" ? "0" : undefined;
  const [old, now] = [before, after].map((all) => Object.hasOwn(all, item) ? all[item] : missing);
  if (old === now) return undefined;
  if (key === "endpoints" && old !== undefined && now !== undefined) {
    if (old === DRAINED || now === DRAINED) {
      return { key: "drain", item, old: `${old === DRAINED}`, new: `${now === DRAINED}` };
    }
  }
  return { ...wholeChange(key, old, now), item };
}

/** `split` defines a subset by its name alone. */
function hasOnlyImpliedSubsets(before: Description, after: Description): boolean {
  const written = ({ subsets = {} }: Description) =>
    Object.entries(subsets).filter(([name, labels]) => labels !== `version=${name}`).sort();
  return isDeepStrictEqual(written(before), written(after));
}

function namesIn(before: object, after: object): string[] {
  return [...new Set([...Object.keys(before), ...Object.keys(after)])];
}
