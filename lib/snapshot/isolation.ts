/** Works out what to serve while some changes are blocked. */
import { type BlockCause, type BlockedObject, keyOf, type ObjectName } from "../model/blocks.ts";
import { Collection } from "./collection.ts";
import type { Resource } from "../model/resource.ts";
import { MCP_RESOURCE_TYPE_URL } from "../model/kind.ts";
import { decodeEntry } from "../wire/decode_entry.ts";
import { Dependences, type ObjectChange } from "./dependence.ts";
import { findEmptySubsets, type KeptService } from "./empty_subsets.ts";
import { referencesOfResource } from "./references.ts";
import { KeptSubsets } from "./kept_subsets.ts";
import { SERVICE_ENTRY } from "./instances.ts";
import { hostsOfEntry } from "./entry_hosts.ts";
import { type UpdatedEntry, withNewestEndpoints } from "./endpoints.ts";

type Collections = ReadonlyMap<string, Collection>;

export interface ResourceChange extends ObjectName {
  readonly delivered: Resource | undefined;
  readonly desired: Resource | undefined;
  /** `desired` with the endpoints that were left out of it. Default: `desired`. */
  readonly sent?: Resource | undefined;
  /** Set if the change itself is blocked. */
  readonly cause?: BlockCause | undefined;
  readonly hasRefusedEndpoints?: boolean | undefined;
}

type ReferringChange = ResourceChange & ObjectChange;

export interface IsolatedObject {
  readonly block: BlockedObject;
  /** The delivered version, with the newest endpoints that fit it. */
  readonly served: Resource | undefined;
}

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** Returns the objects whose change is blocked or depends on a blocked one, by key. */
export function isolate(changes: readonly ResourceChange[]): Map<string, IsolatedObject> {
  if (changes.every(({ cause }) => cause === undefined)) return new Map();
  const referring = changes.map((change): ReferringChange => ({
    ...change,
    before: change.delivered && referencesOfResource(change.kind, change.delivered),
    after: change.desired && referencesOfResource(change.kind, change.desired),
  }));
  const dependences = new Dependences(referring);
  const isolated = keepBlocked(dependences, ({ cause }) => cause);
  const passing = referring.filter((change) => !isolated.has(keyOf(change)));
  const entries = changes.filter(({ kind }) => kind === SERVICE_ENTRY);
  const sent = entries.flatMap((one) => one.sent ?? one.desired ?? []);
  const waiting = findEmptySubsets(passing, keptServices(isolated.values()), sent);
  if (waiting.size === 0) return isolated;
  return keepBlocked(dependences, (change) => change.cause ?? waiting.get(change));
}

function* keptServices(objects: Iterable<IsolatedObject>): Generator<KeptService, void> {
  for (const { block, served } of objects) {
    const { kind, name, staleEndpoints: _, ...cause } = block;
    const entry = kind === SERVICE_ENTRY && served ? decodeEntry(served)?.entry : undefined;
    if (entry === undefined || entry.workloadSelector) continue;
    yield { name, cause, hosts: entry.hosts, endpoints: entry.endpoints };
  }
}

function keepBlocked(
  dependences: Dependences<ReferringChange>,
  causeOf: (change: ReferringChange) => BlockCause | undefined,
): Map<string, IsolatedObject> {
  const isolated = new Map<string, IsolatedObject>();
  const blocked = dependences.block(causeOf);
  const subsets = new KeptSubsets(blocked.keys());
  for (const [change, cause] of blocked) {
    const { kind, name, delivered } = change;
    const newest = dependences.newestOf(change);
    const updated = kind === SERVICE_ENTRY && delivered && newest
      ? update(delivered, newest.desired!, subsets, {
        add: !newest.hasRefusedEndpoints && !change.hasRefusedEndpoints,
        empty: cause.code !== "held",
      })
      : undefined;
    const block = { kind, name, ...cause, ...(updated?.isStale && { staleEndpoints: true }) };
    isolated.set(keyOf(change), { block, served: updated?.resource ?? delivered });
  }
  return isolated;
}

/** The last result for each desired entry. Every later change of its source asks for it again. */
const updates = new WeakMap<Resource, UpdatedEntry & { readonly input: string }>();

function update(
  delivered: Resource,
  newest: Resource,
  subsets: KeptSubsets,
  may: { readonly add: boolean; readonly empty: boolean },
): UpdatedEntry {
  const labels = subsets.isEmpty ? [] : subsets.labelsFor(hostsOfEntry(delivered));
  const input = `${delivered.name} ${delivered.version} ${may.add} ${may.empty} ${labels}`;
  const known = updates.get(newest);
  if (known?.input === input) return known;
  const updated = withNewestEndpoints(delivered, newest, may, labels);
  updates.set(newest, { ...updated, input });
  return updated;
}

export interface Isolation {
  /** `delivered` with every change that is not blocked. It is the same object if there is none. */
  readonly served: Collections;
  readonly blocks: readonly BlockedObject[];
}

/**
 * Applies the changes between two sets, except those whose key is in `blocked` or `frozen`. A frozen
 * entry also gets no new endpoint.
 */
export function isolateSet(
  delivered: Collections,
  desired: Collections,
  blocked: ReadonlySet<string>,
  cause: BlockCause,
  frozen: ReadonlySet<string> = new Set(),
): Isolation {
  const waiting = frozen.size === 0 ? blocked : blocked.union(frozen);
  const changes = [...new Set([...delivered.keys(), ...desired.keys()])].flatMap((kind) => {
    const from = delivered.get(kind) ?? EMPTY;
    const to = desired.get(kind) ?? EMPTY;
    const { changed, removed } = to.diff(from);
    return [...changed.map(({ name }) => name), ...removed].map((name): ResourceChange => ({
      kind,
      name,
      delivered: from.get(name),
      desired: to.get(name),
      cause: waiting.has(keyOf({ kind, name })) ? cause : undefined,
      hasRefusedEndpoints: frozen.has(keyOf({ kind, name })),
    }));
  });
  const isolated = isolate(changes);
  let served = delivered;
  for (const [kind, own] of Map.groupBy(changes, ({ kind }) => kind)) {
    const resources = own.flatMap((change) => {
      const object = isolated.get(keyOf(change));
      return (object ? object.served : change.desired) ?? [];
    });
    const before = delivered.get(kind) ?? EMPTY;
    const after = before.patch(resources, own.map(({ name }) => name));
    if (after !== before) served = new Map(served).set(kind, after);
  }
  return { served, blocks: Array.from(isolated.values(), ({ block }) => block) };
}
