/**
 * Works out which client namespaces and labels affect what a client sees. Clients that see the same
 * configuration map to the same identity, so that they share a view.
 *
 * @module
 */
import { audienceOf } from "../model/audience.ts";
import { fullHost } from "../model/full_host.ts";
import type { Resource } from "../model/resource.ts";
import type { Collection } from "../snapshot/collection.ts";
import { readEntryHead } from "../wire/entry_head.ts";
import {
  destinationRuleCodec,
  mcpResourceCodec,
  type MessageCodec,
  virtualServiceCodec,
} from "../wire/messages.ts";
import { WireError } from "../wire/wire_error.ts";
import { type ClientPlace, hasLabels } from "./client_place.ts";
import { namespaceOf, wildcardsOf } from "./rules/host_rule_index.ts";

type Labels = ClientPlace["labels"];

/** The clients that an object applies to. */
interface Limit {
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

type Read = (resource: Resource, domain: string) => Limit;

const KINDS: Readonly<Record<string, Read>> = {
  ServiceEntry: entryLimit,
  VirtualService: routesLimit,
  DestinationRule: destinationLimit,
};

/**
 * Indexes which clients each object applies to. Objects are parsed lazily, because most clients
 * report no namespace or labels.
 */
export class Limits {
  readonly #objects = new Map<string, Map<string, Limit>>();
  #domain = "";
  #collections: ReadonlyMap<string, Collection> = new Map();
  #read: ReadonlyMap<string, Collection> = new Map();
  /** Maps each namespace to the representative of all namespaces that see the same objects. */
  #places: ReadonlyMap<string, string> = new Map();
  #labels: readonly Labels[] = [];

  /** Sets the current objects. `domain` is the cluster's service domain. */
  take(collections: ReadonlyMap<string, Collection>, domain: string): void {
    this.#collections = collections;
    if (domain !== this.#domain) this.#read = new Map();
    this.#domain = domain;
  }

  /**
   * Reduces a client's namespace and labels to those that affect its view. Clients with the same
   * view get equal results. Returns undefined if neither has any effect.
   */
  placeOf({ namespace, labels }: ClientPlace): ClientPlace | undefined {
    this.#update();
    const asked = this.#labels.filter((wanted) => hasLabels({ labels }, wanted));
    const told = Object.assign({}, ...asked) as Labels;
    // Once any object is restricted, the namespaces that no object names form a class of their own.
    const place = namespace === undefined || this.#places.size === 0
      ? undefined
      : this.#places.get(namespace) ?? NAMELESS;
    if (place === undefined && asked.length === 0) return undefined;
    return { ...(place === undefined ? {} : { namespace: place }), labels: told };
  }

  #update(): void {
    let touched = false;
    for (const [kind, read] of Object.entries(KINDS)) {
      const now = this.#collections.get(kind);
      const before = this.#read.get(kind);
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
    this.#read = this.#collections;
    if (touched) this.#settle();
  }

  #settle(): void {
    const seen = new Map<string, string[]>();
    const add = (namespace: string, what: string) => {
      const list = seen.get(namespace);
      if (list === undefined) seen.set(namespace, [what]);
      else list.push(what);
    };
    const labels = new Map<string, Labels>();
    const homes = this.#homes();
    for (const [kind, objects] of this.#objects) {
      for (const [name, limit] of objects) {
        const own = namespaceOf(name);
        for (const namespace of limit.audience === "*" ? [] : limit.audience) {
          add(namespace, `${kind} ${name}${namespace === own ? " own" : ""}`);
        }
        for (const namespace of limit.sources) add(namespace, `clients of ${namespace}`);
        for (const one of limit.labels) labels.set(textOf(one), one);
        if (limit.host !== undefined && homes.elsewhere(limit.host, own)) {
          add(own, `${kind} ${name} own`);
        }
      }
    }
    this.#places = standIns(seen);
    this.#labels = [...labels].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
  }

  #homes(): Homes {
    const homes = new Homes();
    for (const [name, { hosts }] of this.#objects.get("ServiceEntry") ?? []) {
      for (const host of hosts ?? []) homes.add(host, namespaceOf(name));
    }
    return homes;
  }
}

/** Represents namespaces that no object names. They see only objects exported to all. */
const NAMELESS = "";

/** Maps each host to the namespaces that declare it. */
class Homes {
  readonly #byHost = new Map<string, Set<string>>();

  add(host: string, namespace: string): void {
    const homes = this.#byHost.get(host);
    if (homes === undefined) this.#byHost.set(host, new Set([namespace]));
    else homes.add(namespace);
  }

  /** Whether the host, or a host that it overlaps, may belong to a different namespace. */
  elsewhere(host: string, own: string): boolean {
    if (host.includes("*")) return true;
    return [host, ...wildcardsOf(host)].some((one) =>
      this.#byHost.get(one)?.values().some((home) => home !== own)
    );
  }
}

/** Maps each namespace to the first namespace, by name, that sees the same objects. */
function standIns(seen: ReadonlyMap<string, readonly string[]>): ReadonlyMap<string, string> {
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
function textOf(labels: Labels): string {
  return JSON.stringify(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
}

const NO_LIMIT: Limit = { audience: "*", sources: [], labels: [] };

function entryLimit({ name, bytes }: Resource): Limit {
  return reading(() => {
    const { hosts, exportTo } = readEntryHead(bytes);
    return {
      ...NO_LIMIT,
      audience: audienceOf({ namespace: namespaceOf(name), exportTo }),
      hosts: hosts.map((host) => host.toLowerCase()),
    };
  });
}

function routesLimit({ name, bytes }: Resource): Limit {
  return reading(() => {
    const { exportTo, http, tcp, tls } = bodyOf(virtualServiceCodec, bytes);
    const matches = [...http, ...tcp, ...tls].flatMap(({ match }) => [...match]);
    return {
      audience: audienceOf({ namespace: namespaceOf(name), exportTo }),
      sources: matches.map(({ sourceNamespace }) => sourceNamespace).filter((one) => one !== ""),
      labels: matches.map(({ sourceLabels }) => sourceLabels).filter(saysAny),
    };
  });
}

function destinationLimit({ name, bytes }: Resource, domain: string): Limit {
  return reading(() => {
    const { host, exportTo, workloadSelector } = bodyOf(destinationRuleCodec, bytes);
    const namespace = namespaceOf(name);
    const labels = workloadSelector?.matchLabels ?? {};
    const selective = saysAny(labels);
    return {
      audience: audienceOf({ namespace, exportTo: selective ? ["."] : exportTo }),
      sources: [],
      labels: selective ? [labels] : [],
      host: fullHost(host, namespace, domain),
    };
  });
}

function saysAny(labels: Labels): boolean {
  return Object.keys(labels).length > 0;
}

function bodyOf<T>(codec: MessageCodec<T>, bytes: Uint8Array): T {
  const { body } = mcpResourceCodec.decode(bytes);
  return codec.decode(body?.value ?? new Uint8Array());
}

/** Treats an object that cannot be decoded as unrestricted. */
function reading(read: () => Limit): Limit {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return NO_LIMIT;
  }
}
