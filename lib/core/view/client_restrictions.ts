/**
 * Decides which xDS clients can share one view, that is, one translation of the Istio objects to
 * xDS resources.
 *
 * An object can be restricted to some clients: by `exportTo`, by a DestinationRule's
 * `workloadSelector`, or by `sourceNamespace` and `sourceLabels` in a route's match. Clients that
 * no such restriction tells apart get the same resources. This module reduces the namespace and
 * labels of those clients to the same values, which then identify their view.
 */
import { isDeepStrictEqual } from "node:util";
import { runToCompletion } from "../../base/util/run_to_completion.ts";
import { Relation } from "../../base/util/indexes/relation.ts";
import { audienceOf } from "../../base/model/audience.ts";
import { fullHost } from "../../base/model/full_host.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import type { Collection } from "../snapshot/collection.ts";
import { readEntryHead } from "../../base/wire/entry_head.ts";
import { contentHash } from "../../base/wire/hash.ts";
import {
  destinationRuleCodec,
  mcpResourceCodec,
  type MessageCodec,
  virtualServiceCodec,
} from "../../base/wire/messages.ts";
import { WireError } from "../../base/wire/wire_error.ts";
import { changedNames } from "./changed_names.ts";
import type { ClientWorkload } from "./client_workload.ts";
import { NamespaceClasses, type NamespaceRestriction } from "./namespace_classes.ts";
import { type Labels, SelectorIndex } from "../../base/util/indexes/selector_index.ts";

/** The clients that an object applies to. */
interface ClientRestriction extends NamespaceRestriction {
  /** Label selectors that it applies to clients. */
  readonly labels: readonly Labels[];
}

type RestrictionParser = (resource: Resource, domain: string) => ClientRestriction;

const KINDS: Readonly<Record<string, RestrictionParser>> = {
  ServiceEntry: serviceEntryRestriction,
  VirtualService: virtualServiceRestriction,
  DestinationRule: destinationRuleRestriction,
};

/** Number of objects parsed between yields. */
const YIELD_INTERVAL = 100;

/** What tells clients apart, as plain data. It is saved so that a restart need not parse objects. */
export interface ClientClasses {
  /** Pairs of a namespace and the one that stands for all namespaces that see the same objects. */
  readonly representatives: readonly (readonly [string, string])[];
  /** The {@link labelsKey} of each selector. */
  readonly selectors: readonly string[];
}

export interface ClassesCache {
  /** Returns what {@link ClientRestrictions.cacheable} gave for this key in an earlier run. */
  findClasses(key: string): ClientClasses | undefined;
}

/** {@link ClientClasses} in the form that `normalize` reads. */
interface ClassLookup {
  readonly representatives: ReadonlyMap<string, string>;
  readonly selectors: SelectorIndex<Labels>;
}

interface CachedLookup extends ClassLookup {
  readonly key: string;
  readonly classes: ClientClasses;
}

/**
 * Indexes which clients each object applies to. Objects are parsed lazily, because most clients
 * report no namespace or labels.
 */
export class ClientRestrictions {
  readonly #objects = new Map(
    Object.keys(KINDS).map((kind) => [kind, new Map<string, ClientRestriction>()]),
  );
  #domain = "";
  #collections: ReadonlyMap<string, Collection> = new Map();
  /** The objects that the index reflects, except for the names in `#unread`. */
  #parsed: ReadonlyMap<string, Collection> = new Map();
  #classes = new NamespaceClasses("");
  /** From each object to the {@link labelsKey} of its selectors. */
  readonly #selectorKeys = new Relation();
  readonly #selectors = new SelectorIndex<Labels>();
  /** For each kind, the names in `#parsed` that the index does not reflect yet. */
  readonly #unread = new Map(Object.keys(KINDS).map((kind) => [kind, new Set<string>()]));
  /** The classes of earlier runs. Dropped once the index is built, which is cheap to update. */
  #cache: ClassesCache | undefined;
  /** Used in place of the index while the objects are the same as in an earlier run. */
  #cached: CachedLookup | undefined;
  /** The result of `#key`, until the objects change. */
  #knownKey: string | undefined;

  constructor(cache?: ClassesCache) {
    this.#cache = cache;
  }

  /** Whether only the cache has been used so far, so that the next change must parse all objects. */
  get isCold(): boolean {
    return this.#cached !== undefined;
  }

  /** Sets the current objects. `domain` is the cluster's service domain. */
  update(collections: ReadonlyMap<string, Collection>, domain: string): void {
    this.#collections = collections;
    this.#knownKey = undefined;
    if (domain === this.#domain) return;
    for (const [kind, objects] of this.#objects) {
      for (const name of objects.keys()) this.#set(kind, name, undefined);
    }
    this.#parsed = new Map();
    this.#classes = new NamespaceClasses(this.#domain = domain);
  }

  /**
   * Reduces a client's namespace and labels to those that affect its view. Clients with the same
   * view get equal results. Returns undefined if neither has any effect.
   */
  normalize({ namespace, labels }: ClientWorkload): ClientWorkload | undefined {
    const { selectors, representatives } = this.#fromCache() ?? this.#fromIndex();
    const matched = selectors.matching(labels);
    const relevantLabels = Object.assign({}, ...matched) as Labels;
    const namespaceMatters = namespace !== undefined && representatives.size > 0;
    if (!namespaceMatters) return matched.length === 0 ? undefined : { labels: relevantLabels };
    const representative = representatives.get(namespace) ?? OTHER_NAMESPACES;
    return { namespace: representative, labels: relevantLabels };
  }

  /**
   * Lists a client for each label selector and for each class of namespaces. Together they see every
   * rule, though not every combination of rules. Some may have the same view.
   */
  *sampleClients(): Iterable<ClientWorkload> {
    this.#update();
    for (const objects of this.#objects.values()) {
      for (const [name, { audience, sources, labels }] of objects) {
        const exported = audience === "*" ? [namespaceOf(name)] : audience.slice(0, 1);
        for (const namespace of sources) yield { namespace, labels: {} };
        for (const one of labels) {
          for (const namespace of [...exported, ...sources]) yield { namespace, labels: one };
        }
      }
    }
    for (const namespace of [...new Set(this.#classes.representatives().values())].sort()) {
      yield { namespace, labels: {} };
    }
  }

  /** Returns the classes of the current objects with their key, unless no client needed them. */
  cacheable(): readonly [key: string, classes: ClientClasses] | undefined {
    if (this.#cached?.key === this.#key()) return [this.#key(), this.#cached.classes];
    if (!this.#isIndexed) return undefined;
    const representatives = [...this.#classes.representatives()];
    return [this.#key(), { representatives, selectors: [...this.#selectorKeys.targets()] }];
  }

  /** Brings the index up to date. Other calls may come between its steps. */
  *indexSteps(): Generator<void, void> {
    for (const [kind, unread] of this.#unread) {
      const names = changedNames(this.#collections.get(kind), this.#parsed.get(kind));
      for (const name of names) unread.add(name);
    }
    this.#parsed = this.#collections;
    let count = 0;
    for (const [kind, unread] of this.#unread) {
      for (const name of unread) {
        const resource = this.#parsed.get(kind)?.get(name);
        this.#set(kind, name, resource && KINDS[kind]!(resource, this.#domain));
        unread.delete(name);
        if (++count % YIELD_INTERVAL === 0) yield;
      }
    }
    this.#classes.representatives(); // the first call checks every host
    this.#cache = this.#cached = undefined;
  }

  get #isIndexed(): boolean {
    return this.#parsed === this.#collections && this.#cached === undefined;
  }

  /** Identifies the current objects in the cache. */
  #key(): string {
    return this.#knownKey ??= contentHash([
      this.#domain,
      ...Object.keys(KINDS).map((kind) => this.#collections.get(kind)?.version ?? ""),
    ]);
  }

  #fromCache(): CachedLookup | undefined {
    if (this.#cache === undefined) return undefined;
    const key = this.#key();
    if (this.#cached?.key === key) return this.#cached;
    const classes = this.#cache.findClasses(key);
    if (classes === undefined) return undefined;
    const selectors = new SelectorIndex<Labels>();
    for (const labels of classes.selectors.map(labelsOfKey)) selectors.set(labels, labels);
    const representatives = new Map(classes.representatives);
    return this.#cached = { key, classes, selectors, representatives };
  }

  #fromIndex(): ClassLookup {
    this.#update();
    return { selectors: this.#selectors, representatives: this.#classes.representatives() };
  }

  #update(): void {
    if (!this.#isIndexed) runToCompletion(this.indexSteps());
  }

  #set(kind: string, name: string, restriction: ClientRestriction | undefined): void {
    const objects = this.#objects.get(kind)!;
    if (isDeepStrictEqual(objects.get(name), restriction)) return;
    if (restriction === undefined) objects.delete(name);
    else objects.set(name, restriction);
    this.#classes.set(kind, name, restriction);
    const keys = restriction?.labels.map(labelsKey) ?? [];
    for (const key of this.#selectorKeys.set(`${kind} ${name}`, keys)) {
      const labels = labelsOfKey(key);
      if (this.#selectorKeys.has(key)) this.#selectors.set(labels, labels);
      else this.#selectors.delete(labels);
    }
  }
}

/** Represents namespaces that no object names. They see only objects exported to all. */
const OTHER_NAMESPACES = "";

/** Returns a canonical key for a label set. */
function labelsKey(labels: Labels): string {
  return JSON.stringify(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
}

function labelsOfKey(key: string): Labels {
  return Object.fromEntries(JSON.parse(key));
}

const UNRESTRICTED: ClientRestriction = { audience: "*", sources: [], labels: [] };

function serviceEntryRestriction({ name, bytes }: Resource): ClientRestriction {
  return orUnrestricted(() => {
    const { hosts, exportTo } = readEntryHead(bytes);
    return {
      ...UNRESTRICTED,
      audience: audienceOf({ namespace: namespaceOf(name), exportTo }),
      hosts: hosts.map((host) => host.toLowerCase()),
    };
  });
}

function virtualServiceRestriction({ name, bytes }: Resource): ClientRestriction {
  return orUnrestricted(() => {
    const { exportTo, http, tcp, tls } = bodyOf(virtualServiceCodec, bytes);
    const matches = [...http, ...tcp, ...tls].flatMap(({ match }) => [...match]);
    return {
      audience: audienceOf({ namespace: namespaceOf(name), exportTo }),
      sources: matches.map(({ sourceNamespace }) => sourceNamespace).filter((one) => one !== ""),
      labels: matches.map(({ sourceLabels }) => sourceLabels).filter(isNonEmpty),
    };
  });
}

function destinationRuleRestriction({ name, bytes }: Resource, domain: string): ClientRestriction {
  return orUnrestricted(() => {
    const { host, exportTo, workloadSelector } = bodyOf(destinationRuleCodec, bytes);
    const namespace = namespaceOf(name);
    const labels = workloadSelector?.matchLabels ?? {};
    const hasSelector = isNonEmpty(labels);
    return {
      // As in Istio, a rule with a selector applies only in its own namespace.
      audience: audienceOf({ namespace, exportTo: hasSelector ? ["."] : exportTo }),
      sources: [],
      labels: hasSelector ? [labels] : [],
      host: fullHost(host, namespace, domain),
    };
  });
}

function isNonEmpty(labels: Labels): boolean {
  return Object.keys(labels).length > 0;
}

function bodyOf<T>(codec: MessageCodec<T>, bytes: Uint8Array): T {
  const { body } = mcpResourceCodec.decode(bytes);
  return codec.decode(body?.value ?? new Uint8Array());
}

/** Treats an object that cannot be decoded as unrestricted. */
function orUnrestricted(read: () => ClientRestriction): ClientRestriction {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return UNRESTRICTED;
  }
}
