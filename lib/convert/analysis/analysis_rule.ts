/**
 * Defines analysis rules, which check all objects together.
 *
 * @module
 */
import type { Problem, RuleInfo } from "../rules/rule.ts";
import type { FactContext, Facts } from "./facts.ts";
import type { SeenIndex } from "./seen_index.ts";
import type { EntryGroup, PolicyGroup } from "./world.ts";

/** One of the objects under analysis. */
export interface Member {
  /** Index into the input list. */
  readonly index: number;
  readonly facts: Facts;
}

/** The objects under analysis, with the indexes that all rules share. */
export interface World extends FactContext {
  readonly members: readonly Member[];
  /** ServiceEntries by host. */
  readonly entries: SeenIndex<Facts, EntryGroup>;
  /** DestinationRules by host. */
  readonly policies: SeenIndex<Facts, PolicyGroup>;
  /** Keyed by kind and `namespace/name`, separated by a space. */
  readonly byName: ReadonlyMap<string, Facts>;
}

/**
 * Reports a problem with an object; the path is relative to the spec. `problem` is not called once
 * the finding limit is reached.
 */
export type ReportOf = (member: Member, problem: () => Problem) => void;

/** Analysis rules are always warnings, because a missing object may exist in the cluster. */
export interface AnalysisRule extends RuleInfo {
  readonly check: (world: World, report: ReportOf) => void;
}

/** Returns `namespace/name`. */
export function fullName({ namespace, name }: Facts): string {
  return `${namespace}/${name}`;
}

/** Whether the host is in the cluster domain, and so may be a service that Pinnace cannot see. */
export function isOfCluster(host: string, { domain }: FactContext): boolean {
  return host.endsWith(`.${domain}`);
}
