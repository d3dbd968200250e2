/** Indexes the DestinationRules of an analysis, and reads their settings for a port and subset. */
import { audienceOf, ROOT_NAMESPACE } from "../../../base/model/audience.ts";
import {
  appliedRules,
  type ChosenRules,
  chosenRules,
  isPrivate as hasPrivateScope,
  type RuleLookup,
  type RuleScope,
} from "./applied_rules.ts";
import type {
  AnalysedObject,
  Encryption,
  Facts,
  PolicyFacts,
  SettingFacts,
  TrafficFacts,
} from "./facts.ts";
import { coveringHosts } from "./visibility_index.ts";

/** Bounds the rules per host and namespace, and the namespaces per host, to keep lookups cheap. */
const MAX_CONSIDERED = 32;

/** Bounds the items of `exportTo` that are read for the rules of one host and namespace. */
const MAX_NAMED = 256;

export class PolicyIndex {
  /** The hosts of the rules that originate TLS. */
  readonly #originating = new Set<string>();
  #hasOriginatingWildcard = false;
  /** By host, then by namespace. */
  readonly #rules = new Map<string, Map<string, AnalysedObject[]>>();
  readonly #lookup: RuleLookup<AnalysedObject> = {
    rulesIn: (namespace, host) => this.rulesIn(namespace, host),
    scopeOf: ({ facts }) => scopeOf(facts),
  };

  constructor(members: readonly AnalysedObject[]) {
    for (const rule of members) {
      const { policy, namespace } = rule.facts;
      if (policy === undefined) continue;
      if (originatesAny(policy)) {
        this.#originating.add(policy.host.text);
        this.#hasOriginatingWildcard ||= policy.host.text.startsWith("*");
      }
      const byNamespace = this.#rules.getOrInsert(policy.host.text, new Map());
      const same = byNamespace.getOrInsert(namespace, []);
      if (same.length < MAX_CONSIDERED) same.push(rule);
    }
  }

  /** Whether a rule that covers the host originates TLS, whichever clients it applies to. */
  mayOriginate(host: string): boolean {
    if (!this.#hasOriginatingWildcard) return this.#originating.has(host);
    return [...coveringHosts(host)].some((one) => this.#originating.has(one));
  }

  /** Returns a namespace for each way in which clients may see the host of a service. */
  clientsOf(host: string, service: Pick<Facts, "namespace" | "exportTo">): readonly string[] {
    const audience = audienceOf(service);
    if (audience !== "*") return audience.slice(0, MAX_CONSIDERED);
    const clients = new Set([service.namespace]);
    for (const one of coveringHosts(host)) {
      const byNamespace = this.#rules.get(one);
      if (byNamespace === undefined) continue;
      for (const namespace of byNamespace.keys().take(MAX_CONSIDERED)) clients.add(namespace);
      // No other namespace's rule reaches the callers that it is exported to.
      for (const namespace of [service.namespace, ROOT_NAMESPACE]) {
        for (const client of namedClients(byNamespace.get(namespace))) clients.add(client);
      }
    }
    return [...clients];
  }

  /** Returns the rules for a host of a service in the namespace `service`. All have one host. */
  rulesFor(host: string, service: string, client: string): readonly AnalysedObject[] {
    return appliedRules({ host, service, caller: client }, this.#lookup);
  }

  /** Like {@link rulesFor}, with the rules beside them that other clients get. */
  chosenFor(host: string, service: string, client: string): ChosenRules<Facts> {
    const { applied, forOthers } = chosenRules({ host, service, caller: client }, this.#lookup);
    const factsOf = ({ facts }: AnalysedObject): Facts => facts;
    return { applied: applied.map(factsOf), forOthers: forOthers.map(factsOf) };
  }

  /** Returns the rules of a namespace that have exactly this host. */
  rulesIn(namespace: string, host: string): readonly AnalysedObject[] {
    return this.#rules.get(host)?.get(namespace) ?? [];
  }
}

/** Returns the namespaces that rules name in their `exportTo`. */
function namedClients(rules: readonly AnalysedObject[] = []): IteratorObject<string> {
  return rules.values().map(({ facts }) => audienceOf(facts))
    .flatMap((audience) => audience === "*" ? [] : audience).take(MAX_NAMED);
}

export function scopeOf({ namespace, exportTo, policy }: Facts): RuleScope {
  return { namespace, exportTo, isSelective: policy!.isSelective === true };
}

export function isPrivate(rule: Facts): boolean {
  return hasPrivateScope(scopeOf(rule));
}

export function originatesAny({ traffic, subsets }: PolicyFacts): boolean {
  return [traffic, ...subsets.map((subset) => subset.traffic)].some((one) =>
    one?.encryption === "originated" || originatedPorts(one).length > 0
  );
}

/** Returns the ports whose `portLevelSettings` originate TLS. */
function originatedPorts(traffic: TrafficFacts | undefined): number[] {
  const ports = traffic?.ports.filter(([, encryption]) => encryption === "originated");
  return ports?.map(([number]) => number) ?? [];
}

/** Returns a rule's setting for a port. A subset's policy overrides the rule's where it is set. */
export function encryptionAt(
  { traffic, subsets }: PolicyFacts,
  port: number,
  subset = "",
): Encryption | undefined {
  const ofSubset = subset === "" ? undefined : subsets.find(({ name }) => name === subset)?.traffic;
  for (const one of [ofSubset, traffic]) {
    const ofPort = one?.ports.find(([number]) => number === port);
    if (ofPort !== undefined) return ofPort[1];
    if (one?.encryption !== undefined) return one.encryption;
  }
  return undefined;
}

/** Returns the settings that apply to a port. An earlier one overrides a later one where it is set. */
export function settingsAt({ settings }: PolicyFacts, port: number, subset = ""): SettingFacts[] {
  const found: SettingFacts[] = [];
  for (const name of new Set([subset, ""])) {
    const own = settings.filter((one) => one.subset === name);
    const ofPort = own.find((one) => one.port === port);
    if (ofPort !== undefined) return [...found, ofPort];
    found.push(...own.filter((one) => one.port === undefined));
  }
  return found;
}
