/**
 * Works out which client namespaces and labels affect what a client sees. Clients that see the same
 * configuration map to the same identity, so that they share a view.
 */
import { audienceOf } from "../model/audience.ts";
import { fullHost } from "../model/full_host.ts";
import { namespaceOf, type Resource } from "../model/resource.ts";
import type { Collection } from "../snapshot/collection.ts";
import { readEntryHead } from "../wire/entry_head.ts";
import {
  destinationRuleCodec,
  mcpResourceCodec,
  type MessageCodec,
  virtualServiceCodec,
} from "../wire/messages.ts";
import { WireError } from "../wire/wire_error.ts";
import { type ClientWorkload, hasLabels } from "./client_workload.ts";
import { wildcardsOf } from "./rules/host_rule_index.ts";
import { namespacesWithOwnNames } from "./shared/domains.ts";

type Labels = ClientWorkload["labels"];

/** The clients that an object applies to. */
interface ClientRestriction {
  /** Namespaces that the object is exported to, or `*` for all. */
  readonly audience: "*" | readonly string[];
  /** The `sourceNamespace` values in its matches. */
  readonly sources: readonly string[];
  /** Label selectors that it applies to clients. */
  readonly labels: readonly Labels[];
  /** The host of a DestinationRule. The rule takes precedence for clients in its own namespace. */
  readonly host?: string;
  /** The hosts of a ServiceEntry. */
  readonly hosts?: readonly string[];
}

type RestrictionParser = (resource: Resource, domain: string) => ClientRestriction;

const KINDS: Readonly<Record<string, RestrictionParser>> = {
  ServiceEntry: serviceEntryRestriction,
  VirtualService: virtualServiceRestriction,
  DestinationRule: destinationRuleRestriction,
};

/**
 * Indexes which clients each object applies to. Objects are parsed lazily, because most clients
 * report no namespace or labels.
 */
export class ClientRestrictions {
  readonly #objects = new Map<string, Map<string, ClientRestriction>>();
  #domain = "";
  #collections: ReadonlyMap<string, Collection> = new Map();
  #parsed: ReadonlyMap<string, Collection> = new Map();
  /** Maps each namespace to the representative of all namespaces that see the same objects. */
  #representatives: ReadonlyMap<string, string> = new Map();
  #labels: readonly Labels[] = [];

  /** Sets the current objects. `domain` is the cluster's service domain. */
  update(collections: ReadonlyMap<string, Collection>, domain: string): void {
    this.#collections = collections;
    if (domain !== this.#domain) this.#parsed = new Map();
    this.#domain = domain;
  }

  /**
   * Reduces a client's namespace and labels to those that affect its view. Clients with the same
   * view get equal results. Returns undefined if neither has any effect.
   */
  normalize({ namespace, labels }: ClientWorkload): ClientWorkload | undefined {
    this.#update();
    const matched = this.#labels.filter((wanted) => hasLabels({ labels }, wanted));
    const relevantLabels = Object.assign({}, ...matched) as Labels;
    // Once any object is restricted, the namespaces that no object names form a class of their own.
    const place = namespace === undefined || this.#representatives.size === 0
      ? undefined
      : this.#representatives.get(namespace) ?? OTHER_NAMESPACES;
    if (place === undefined && matched.length === 0) return undefined;
    return { ...(place === undefined ? {} : { namespace: place }), labels: relevantLabels };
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
    for (const namespace of new Set(this.#representatives.values())) {
      yield { namespace, labels: {} };
    }
  }

  #update(): void {
    let touched = false;
    for (const [kind, read] of Object.entries(KINDS)) {
      const now = this.#collections.get(kind);
      const before = this.#parsed.get(kind);
      if (now === undefined || now === before) continue;
      const objects = before === undefined ? new Map() : this.#objects.get(kind)!;
      this.#objects.set(kind, objects);
      const { changed, removed } = before === undefined
        ? { changed: now, removed: [] }
        : now.diff(before);
      for (const name of removed) objects.delete(name);
      for (const resource of changed) objects.set(resource.name, read(resource, this.#domain));
      touched = true;
    }
    this.#parsed = this.#collections;
    if (touched) this.#reindex();
  }

  #reindex(): void {
    const seen = new Map<string, string[]>();
    const add = (namespace: string, what: string) => {
      const list = seen.get(namespace);
      if (list === undefined) seen.set(namespace, [what]);
      else list.push(what);
    };
    const labels = new Map<string, Labels>();
    const namespaces = this.#hostNamespaces();
    for (const [kind, objects] of this.#objects) {
      for (const [name, limit] of objects) {
        const own = namespaceOf(name);
        for (const namespace of limit.audience === "*" ? [] : limit.audience) {
          add(namespace, `${kind} ${name}${namespace === own ? " own" : ""}`);
        }
        for (const namespace of limit.sources) add(namespace, `clients of ${namespace}`);
        for (const one of limit.labels) labels.set(labelsKey(one), one);
        if (limit.hosts?.some((host) => namespaces.isShared(host))) add(own, `clients of ${own}`);
        if (limit.host !== undefined && namespaces.mayBeOutside(limit.host, own)) {
          add(own, `${kind} ${name} own`);
        }
      }
    }
    const entries = this.#objects.get("ServiceEntry") ?? [];
    for (const namespace of namespacesWithOwnNames(entries, this.#domain)) {
      add(namespace, `clients of ${namespace}`);
    }
    this.#representatives = representatives(seen);
    this.#labels = [...labels].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
  }

  #hostNamespaces(): HostNamespaces {
    const namespaces = new HostNamespaces();
    for (const [name, { hosts }] of this.#objects.get("ServiceEntry") ?? []) {
      for (const host of hosts ?? []) namespaces.add(host, namespaceOf(name));
    }
    return namespaces;
  }
}

/** Represents namespaces that no object names. They see only objects exported to all. */
const OTHER_NAMESPACES = "";

/** Maps each host to the namespaces that declare it. */
class HostNamespaces {
  readonly #byHost = new Map<string, Set<string>>();

  add(host: string, namespace: string): void {
    const namespaces = this.#byHost.get(host);
    if (namespaces === undefined) this.#byHost.set(host, new Set([namespace]));
    else namespaces.add(namespace);
  }

  /** Whether several namespaces declare the host, so that each one's clients get their own. */
  isShared(host: string): boolean {
    return this.#byHost.get(host)!.size > 1;
  }

  /** Whether the host, or a host that it overlaps, may belong to a different namespace. */
  mayBeOutside(host: string, own: string): boolean {
    if (host.includes("*")) return true;
    return [host, ...wildcardsOf(host)].some((one) =>
      this.#byHost.get(one)?.values().some((home) => home !== own)
    );
  }
}

/** Maps each namespace to the first namespace, by name, that sees the same objects. */
function representatives(
  seen: ReadonlyMap<string, readonly string[]>,
): ReadonlyMap<string, string> {
  const first = new Map<string, string>();
  const texts = [...seen].map(([namespace, list]) =>
    [namespace, [...new Set(list)].sort().join("\n")] as const
  );
  for (const [namespace, text] of texts) {
    const other = first.get(text);
    if (other === undefined || namespace < other) first.set(text, namespace);
  }
  return new Map(texts.map(([namespace, text]) => [namespace, first.get(text)!]));
}

/** Returns a canonical key for a label set. */
function labelsKey(labels: Labels): string {
  return JSON.stringify(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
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
    const selective = isNonEmpty(labels);
    return {
      audience: audienceOf({ namespace, exportTo: selective ? ["."] : exportTo }),
      sources: [],
      labels: selective ? [labels] : [],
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
