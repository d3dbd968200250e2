/**
 * Adds the tunnel annotation to the objects that one stream sends. After a change, it encodes only
 * the objects that are affected.
 */
import { runToCompletion } from "../../../base/util/run_to_completion.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { kindByName } from "../../../base/model/kind.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import type { Permissions, SinkTunnelSettings } from "../../../base/model/tunnel.ts";
import type { Collection } from "../../../core/snapshot/collection.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { NO_MANIFESTS, NO_ORIGINS, type Snapshot } from "../../../core/snapshot/snapshot.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import type { WorkloadEntry } from "../../../base/wire/messages.ts";
import { type MarkedObject, markEntry, markWorkload } from "./mark.ts";
import type { MarkedView } from "../../../core/dialout/tunnel_hooks.ts";

/** The parts of the next {@link MarkedView}. */
interface Draft {
  readonly collections: Map<string, Collection>;
  readonly permissions: Map<string, Permissions>;
  readonly findings: Map<string, Finding>;
}

interface Selector {
  readonly entry: Resource;
  readonly labels: readonly (readonly [string, string])[];
}

export class ViewMarker {
  readonly #settings: SinkTunnelSettings;
  readonly #collections: readonly string[];
  /** By the name of the ServiceEntry. */
  readonly #selectors = new Map<string, Selector>();
  #input: Snapshot | undefined;
  #marked: MarkedView | undefined;

  /** `collections` is the sink's setting of that name. */
  constructor(settings: SinkTunnelSettings, collections: readonly string[]) {
    this.#settings = settings;
    this.#collections = collections;
  }

  apply(view: Snapshot): MarkedView {
    return runToCompletion(this.mark(view));
  }

  /** Does the same as {@link apply}, in steps. Calls must not overlap. */
  *mark(view: Snapshot): Generator<void, MarkedView> {
    if (view === this.#input) return this.#marked!;
    const collections = new Map(view.collections);
    const permissions = new Map(this.#marked?.permissions);
    const findings = new Map(this.#marked?.findings);
    const draft = { collections, permissions, findings };

    const context = { ...this.#settings, view };
    const entries = changedNames(SERVICE_ENTRY, view, this.#input);
    yield* this.#update(draft, SERVICE_ENTRY, entries, (entry) => markEntry(entry, context));
    const haveSelectorsChanged = yield* this.#updateSelectors(view, entries);
    const workloads = changedNames(WORKLOAD_ENTRY, view, this.#input);
    if (haveSelectorsChanged) {
      for (const { name } of view.collections.get(WORKLOAD_ENTRY)!) workloads.add(name);
    }
    const markOne = (one: Resource): MarkedObject =>
      markWorkload(one, this.#selecting(one), context);
    yield* this.#update(draft, WORKLOAD_ENTRY, workloads, markOne);

    this.#input = view;
    this.#marked = { view: { ...view, collections }, permissions, findings };
    return this.#marked;
  }

  *#update(
    { collections, permissions, findings }: Draft,
    kind: string,
    names: ReadonlySet<string>,
    mark: (one: Resource) => MarkedObject,
  ): Generator<void, void> {
    if (!this.#isSent(kind)) return;
    const all = collections.get(kind)!;
    const changed: Resource[] = [];
    const removed: string[] = [];
    for (const name of names) {
      const resource = all.get(name);
      const marked = resource && mark(resource);
      if (marked?.resource === undefined) removed.push(name);
      else changed.push(marked.resource);
      setOrDelete(permissions, keyOf({ kind, name }), marked?.permissions);
      setOrDelete(findings, keyOf({ kind, name }), marked?.finding);
      yield;
    }
    const before = this.#marked?.view.collections.get(kind) ?? all;
    collections.set(kind, before.patch(changed, removed));
  }

  #isSent(kind: string): boolean {
    return this.#collections.length === 0 ||
      this.#collections.includes(kindByName(kind)!.collection);
  }

  /** Returns whether any of the named entries has or had a selector. */
  *#updateSelectors(view: Snapshot, names: Iterable<string>): Generator<void, boolean> {
    let hasChanged = false;
    for (const name of names) {
      const entry = view.collections.get(SERVICE_ENTRY)!.get(name);
      const labels = entry && decodeEntry(entry)?.entry.workloadSelector?.labels;
      hasChanged ||= labels !== undefined || this.#selectors.has(name);
      setOrDelete(
        this.#selectors,
        name,
        entry && labels && { entry, labels: Object.entries(labels) },
      );
      yield;
    }
    return hasChanged;
  }

  /** Istio matches the labels of the spec and of the metadata, and the latter take precedence. */
  #selecting(workload: Resource): Resource[] {
    const { spec, labels } = decodeObject(WORKLOAD_ENTRY, workload);
    const all = { ...(spec as WorkloadEntry).labels, ...labels };
    return this.#selectors.values()
      .filter((selector) => selector.labels.every(([key, value]) => all[key] === value))
      .map(({ entry }) => entry)
      .filter(({ name }) => namespaceOf(name) === namespaceOf(workload.name))
      .toArray();
  }
}

/** An object with the same content is affected too if it now comes from another source or file. */
function changedNames(kind: string, view: Snapshot, before: Snapshot | undefined): Set<string> {
  if (before === undefined) {
    return new Set(Array.from(view.collections.get(kind)!, ({ name }) => name));
  }
  const namesIn = (part: (snapshot: Snapshot) => Collection): string[] => {
    const { changed, removed } = part(view).diff(part(before));
    return [...changed.map(({ name }) => name), ...removed];
  };
  const prefix = keyOf({ kind, name: "" });
  return new Set([
    ...namesIn(({ collections }) => collections.get(kind)!),
    ...namesIn(({ origins }) => origins?.get(kind) ?? NO_ORIGINS),
    ...namesIn(({ services }) => services),
    ...namesIn(({ manifests }) => manifests ?? NO_MANIFESTS)
      .filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length)),
  ]);
}

function setOrDelete<Value>(map: Map<string, Value>, key: string, value: Value | undefined): void {
  if (value === undefined) map.delete(key);
  else map.set(key, value);
}
