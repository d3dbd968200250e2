/**
 * Tells what Istio may make of several DestinationRules for one host in one namespace. The result
 * depends on their ages, which the files do not decide, so each order counts. No I/O.
 * https://istio.io/latest/docs/ops/best-practices/traffic-management/#split-virtual-services
 */
import type { ChosenRules } from "./applied_rules.ts";
import type { Facts } from "./facts.ts";

/** One result of Istio's merge, for the workloads that no rule selects. */
export interface Outcome {
  /** A merged rule has the name of the one that gave it its `trafficPolicy`. */
  readonly rule: Facts | undefined;
  /** The rules that took effect, or else the one into which the caller's rule was merged. */
  readonly winners: readonly Facts[];
}

/** Returns at least one outcome. They differ only in what concerns `subset` and the whole host. */
export function outcomesOf({ applied, forOthers }: ChosenRules<Facts>, subset: string): Outcome[] {
  const general = applied.filter((rule) => !rule.policy!.isSelective);
  const [first] = general;
  if (first === undefined) return [{ rule: undefined, winners: [] }];
  // With different audiences, a caller gets the newest rule, even beside one that it equals.
  const outcomes = forOthers.length === 0 && general.every((one) => haveSameExport(one, first))
    ? mergesOf(general, subset)
    : general.map((rule) => ({ rule, winners: [rule] }));
  const others = [...applied.filter((rule) => rule.policy!.isSelective), ...forOthers];
  const absorbing = general.map((rule) => others.find((other) => absorbs(other, rule)));
  if (absorbing.includes(undefined)) return outcomes;
  return [...outcomes, { rule: undefined, winners: [absorbing[0]!] }];
}

/** Istio compares the lists as written, so even none and `*` differ. */
export function haveSameExport(one: Facts, other: Facts): boolean {
  return one === other ||
    new Set(one.exportTo).symmetricDifference(new Set(other.exportTo)).size === 0;
}

/** Whether Istio may merge `rule` into one for other callers, and not keep it for its own. */
function absorbs(other: Facts, { exportTo }: Facts): boolean {
  if (other.policy!.isSelective) return exportTo.length === 1 && exportTo[0] === ".";
  return other.exportTo.every((namespace) => exportTo.includes(namespace));
}

/** The oldest rule with a `trafficPolicy` supplies that, and the oldest with a subset supplies it. */
function mergesOf(rules: readonly Facts[], subset: string): Outcome[] {
  const withSubset = rules.filter((rule) => hasSubset(rule, subset));
  const withPolicy = rules.filter(({ policy }) => policy!.traffic !== undefined);
  const bases = [withPolicy, withSubset, rules].find(({ length }) => length > 0)!;
  return bases.flatMap((base): Outcome[] => {
    const donors = withSubset.filter(({ policy }) =>
      !hasSubset(base, subset) || policy!.traffic === undefined
    );
    const merged = donors.filter((donor) => donor !== base)
      .map((donor) => ({ rule: withSubsetsOf(base, donor), winners: [base, donor] }));
    const isAlone = withSubset.length === 0 || hasSubset(base, subset);
    return isAlone ? [{ rule: base, winners: [base] }, ...merged] : merged;
  });
}

function hasSubset({ policy }: Facts, subset: string): boolean {
  return policy!.subsets.some(({ name }) => name === subset);
}

function withSubsetsOf(base: Facts, { policy: donor }: Facts): Facts {
  const settings = [
    ...base.policy!.settings.filter(({ subset }) => subset === ""),
    ...donor!.settings.filter(({ subset }) => subset !== ""),
  ];
  return { ...base, policy: { ...base.policy!, subsets: donor!.subsets, settings } };
}
