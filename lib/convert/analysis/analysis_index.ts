/** Indexes the objects under analysis for the lookups that rules need. */
import type { SuppliedHosts } from "../../model/supplied_hosts.ts";
import { type FactContext, type Facts, fullName } from "./facts.ts";
import { LabelIndex } from "./label_index.ts";
import { type Group, VisibilityIndex } from "./visibility_index.ts";

export interface AnalysedObject {
  /** Index into the input list. */
  readonly index: number;
  readonly facts: Facts;
}

export interface AnalysisContext extends FactContext {
  /** The hosts that may appear at run time. Default: none. */
  readonly supplied?: readonly SuppliedHosts[];
}

/** The objects under analysis, with the indexes that all rules share. */
export interface AnalysisIndex extends Required<AnalysisContext> {
  readonly members: readonly AnalysedObject[];
  /** ServiceEntries by host. */
  readonly entries: VisibilityIndex<Facts, EntryGroup>;
  /** DestinationRules by host. */
  readonly policies: VisibilityIndex<Facts, PolicyGroup>;
  /** Keyed by kind and `namespace/name`, separated by a space. */
  readonly byName: ReadonlyMap<string, Facts>;
}

/** Aggregates the ServiceEntries that have the same host and visibility. */
export class EntryGroup implements Group<Facts> {
  readonly ports = new Set<number>();
  /** Labels of the listed endpoints. */
  readonly endpoints = new LabelIndex();
  /** Whether every ServiceEntry lists all its endpoints. */
  isListed = true;
  mayServeHttp = false;

  add({ entry }: Facts): void {
    for (const { number } of entry!.ports) this.ports.add(number);
    this.mayServeHttp ||= entry!.mayServeHttp;
    if (entry!.endpoints === undefined) this.isListed = false;
    for (const labels of entry!.endpoints ?? []) this.endpoints.add(labels);
  }
}

/** Aggregates the DestinationRules that have the same host and visibility. */
export class PolicyGroup implements Group<Facts> {
  readonly subsets = new Set<string>();

  add({ policy }: Facts): void {
    for (const { name } of policy!.subsets) this.subsets.add(name);
  }
}

export function buildAnalysisIndex(all: readonly Facts[], context: AnalysisContext): AnalysisIndex {
  const entries = new VisibilityIndex<Facts, EntryGroup>(() => new EntryGroup());
  const policies = new VisibilityIndex<Facts, PolicyGroup>(() => new PolicyGroup());
  const byName = new Map<string, Facts>();
  const members = all.map((facts, index): AnalysedObject => {
    for (const host of facts.entry?.hosts ?? []) entries.add(host, facts);
    if (facts.policy !== undefined) policies.add(facts.policy.host.text, facts);
    byName.set(`${facts.kind} ${fullName(facts)}`, facts);
    return { index, facts };
  });
  return { supplied: [], ...context, members, entries, policies, byName };
}
