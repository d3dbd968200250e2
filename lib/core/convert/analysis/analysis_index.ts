/** Indexes the objects under analysis for the lookups that rules need. */
import { isVisibleTo } from "../../../base/model/audience.ts";
import type { Caller } from "../../../base/model/caller.ts";
import type { SuppliedHosts } from "../../../base/model/supplied_hosts.ts";
import { LabelledItems } from "../../../base/util/indexes/label_indexes.ts";
import {
  type AnalysedObject,
  type FactContext,
  type Facts,
  fullName,
  type WorkloadFacts,
} from "./facts.ts";
import { LabelIndex } from "./label_index.ts";
import { PolicyIndex } from "./policy_index.ts";
import { RouteIndex } from "./route_index.ts";
import type { UnmatchedSelectors } from "./unmatched_selectors.ts";
import { type VisibilityGroup, VisibilityIndex } from "./visibility_index.ts";

export interface AnalysisContext extends FactContext {
  /** The hosts that may appear at run time. Default: none. */
  readonly supplied?: readonly SuppliedHosts[];
  /** Runs only the rules about calls to a service, which generated objects alone can break. */
  readonly onlyCalls?: boolean;
  /** The proxies that may call the services. Default: none, so their hazards are not reported. */
  readonly callers?: readonly Caller[];
  /** Whether a mesh reaches the endpoints only through tunnels, unless an entry opts out. */
  readonly isTunnelled?: boolean;
  /** The domain of generated hosts. Default: `domain`. */
  readonly generatedDomain?: string;
}

/** The objects under analysis, with the indexes that all rules share. Each is built on first use. */
export class AnalysisIndex implements AnalysisContext {
  readonly domain: string;
  readonly supplied: readonly SuppliedHosts[];
  readonly callers: readonly Caller[];
  readonly isTunnelled: boolean;
  readonly generatedDomain: string;
  readonly unmatched: UnmatchedSelectors;
  /** The facts that rules have read on demand, in addition to their `reads`. */
  readonly demanded = new Set<keyof Facts>();
  readonly #all: readonly Facts[];
  #members: readonly AnalysedObject[] | undefined;
  #entries: VisibilityIndex<Facts, EntryGroup> | undefined;
  #policies: VisibilityIndex<Facts, PolicyGroup> | undefined;
  #precedence: PolicyIndex | undefined;
  #routes: RouteIndex | undefined;
  #workloads: LabelledItems<WorkloadFacts> | undefined;
  #httpsWorkloads: LabelledItems<WorkloadFacts> | undefined;
  #ownHosts: ReadonlySet<string> | undefined;
  #byName: ReadonlyMap<string, Facts> | undefined;

  constructor(all: readonly Facts[], context: AnalysisContext, unmatched: UnmatchedSelectors) {
    this.#all = all;
    this.domain = context.domain;
    this.supplied = context.supplied ?? [];
    this.callers = context.callers ?? [];
    this.isTunnelled = context.isTunnelled ?? false;
    this.generatedDomain = context.generatedDomain ?? context.domain;
    this.unmatched = unmatched;
  }

  get members(): readonly AnalysedObject[] {
    return this.#members ??= this.#all.map((facts, index) => ({ index, facts }));
  }

  /** ServiceEntries by host. */
  get entries(): VisibilityIndex<Facts, EntryGroup> {
    return this.#entries ??= this.#byHost(() => new EntryGroup(), ({ entry }) => entry?.hosts);
  }

  /** DestinationRules by host. */
  get policies(): VisibilityIndex<Facts, PolicyGroup> {
    return this.#policies ??= this.#byHost(
      () => new PolicyGroup(),
      ({ policy }) => policy && [policy.host.text],
    );
  }

  /** DestinationRules by the clients that they apply to. */
  get precedence(): PolicyIndex {
    return this.#precedence ??= new PolicyIndex(this.members);
  }

  /** The destinations of VirtualServices, with their callers. */
  get routes(): RouteIndex {
    return this.#routes ??= new RouteIndex(this.members);
  }

  /** The WorkloadEntries that have ports. */
  get workloads(): LabelledItems<WorkloadFacts> {
    this.demanded.add("workload");
    return this.#workloads ??= workloadsAmong(this.#all, "workload");
  }

  /** Whether a service selects a WorkloadEntry that has one of the usual ports of HTTPS. */
  selectsHttpsPort({ namespace, selector = {} }: Facts): boolean {
    this.#httpsWorkloads ??= workloadsAmong(this.#all, "httpsWorkload");
    return this.#httpsWorkloads.hasAny(namespace, selector);
  }

  /** Whether a namespace has an entry for the host, which its proxies prefer to any other's. */
  hasOwnEntry(namespace: string, host: string): boolean {
    this.#ownHosts ??= new Set(
      this.#all.filter((facts) => facts.entry && isVisibleTo(facts, facts.namespace))
        .flatMap((facts) => facts.entry!.hosts.map((one) => `${facts.namespace} ${one}`)),
    );
    return this.#ownHosts.has(`${namespace} ${host}`);
  }

  /** VirtualServices and Gateways, by kind and `namespace/name`, separated by a space. */
  get byName(): ReadonlyMap<string, Facts> {
    return this.#byName ??= new Map(
      this.#all.filter(({ route, gateway }) => route ?? gateway)
        .map((facts) => [`${facts.kind} ${fullName(facts)}`, facts]),
    );
  }

  #byHost<G extends VisibilityGroup<Facts>>(
    createGroup: () => G,
    hostsOf: (facts: Facts) => readonly string[] | undefined,
  ): VisibilityIndex<Facts, G> {
    const index = new VisibilityIndex<Facts, G>(createGroup);
    for (const facts of this.#all) for (const host of hostsOf(facts) ?? []) index.add(host, facts);
    return index;
  }
}

/** Aggregates the ServiceEntries that have the same host and visibility. */
export class EntryGroup implements VisibilityGroup<Facts> {
  readonly ports = new Set<number>();
  /** Labels of the listed endpoints. */
  readonly endpoints = new LabelIndex();
  /** Whether every ServiceEntry lists all its endpoints. */
  isListed = true;
  mayServeHttp = false;
  first: Facts | undefined;

  add(facts: Facts): void {
    const { entry, endpoints } = facts;
    this.first ??= facts;
    for (const { number } of entry!.ports) this.ports.add(number);
    this.mayServeHttp ||= entry!.mayServeHttp;
    if (endpoints === undefined) this.isListed = false;
    for (const labels of endpoints ?? []) this.endpoints.add(labels);
  }
}

/** Aggregates the DestinationRules that have the same host and visibility. */
export class PolicyGroup implements VisibilityGroup<Facts> {
  readonly subsets = new Set<string>();

  add({ policy }: Facts): void {
    for (const { name } of policy!.subsets) this.subsets.add(name);
  }
}

function workloadsAmong(
  all: readonly Facts[],
  field: "workload" | "httpsWorkload",
): LabelledItems<WorkloadFacts> {
  const workloads = new LabelledItems<WorkloadFacts>();
  for (const { [field]: workload, namespace } of all) {
    if (workload !== undefined) workloads.add(workload, namespace, workload.labels);
  }
  return workloads;
}
