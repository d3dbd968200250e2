/** Defines analysis rules, which check all objects together. */
import type { RuleInfo, RuleViolation } from "../rules/rule.ts";
import type { AnalysedObject, FactContext, Facts } from "./facts.ts";
import type { AnalysisIndex } from "./analysis_index.ts";

/**
 * Reports a problem with an object; the path is relative to the spec. `problem` is not called once
 * the finding limit is reached.
 */
export type ReportProblem = (
  member: Pick<AnalysedObject, "facts">,
  problem: () => RuleViolation,
) => void;

/**
 * Most analysis rules are warnings, because a missing object may exist in the cluster. An error is
 * for a leak or a misroute, and makes the loader refuse the change that causes it.
 */
export interface AnalysisRule extends RuleInfo {
  /**
   * The rule runs again only if these facts change, or the name or visibility of an object that has
   * one of them. {@link AnalysisIndex.demanded} adds those that its last run has needed.
   */
  readonly reads: readonly (keyof Facts)[];
  readonly check: (objects: AnalysisIndex, report: ReportProblem) => void;
}

/** Whether the host is in the cluster domain, and so may be a service that Pinnace cannot see. */
export function isClusterHost(host: string, { domain }: FactContext): boolean {
  return host.endsWith(`.${domain}`);
}

/** Whether a host of the service is generated or in the cluster's domain, so only a mesh knows it. */
export function isInternalHost(host: string, service: Facts, objects: AnalysisIndex): boolean {
  return isClusterHost(host, objects) || host.endsWith(".cluster.local") ||
    host === `${service.name}.${service.namespace}.${objects.generatedDomain}`;
}
