/**
 * Rules for policy targets: workloads selected by label, or objects referenced by name.
 *
 * @module
 */
import type { PolicyTargetReference, TypeWorkloadSelector } from "../../wire/istio.ts";
import { METADATA_RULES } from "./metadata_rules.ts";
import { quote } from "./names.ts";
import { forParts, type PartRule, type Placed } from "./part_rules.ts";
import type { Rule } from "./rule.ts";
import { type Selector, selectorRules } from "./selectors.ts";

/** The targeting fields shared by policy kinds. */
interface Attached {
  readonly selector?: TypeWorkloadSelector;
  readonly targetRef?: PolicyTargetReference;
  readonly targetRefs?: readonly PolicyTargetReference[];
}

/** Valid target kinds, as `group/kind`. */
const KINDS: ReadonlySet<string> = new Set([
  "core/Service",
  "networking.istio.io/ServiceEntry",
  "gateway.networking.k8s.io/Gateway",
  "gateway.networking.k8s.io/GatewayClass",
]);

const single: Rule<Attached> = {
  id: "istio/target-single",
  severity: "error",
  check: ({ spec }, report) => {
    const targets = spec.targetRefs ?? [];
    const ways = [
      ...(spec.selector === undefined ? [] : ["selector"]),
      ...(spec.targetRef === undefined ? [] : ["targetRef"]),
      ...(targets.length === 0 ? [] : ["targetRefs"]),
    ];
    if (ways.length < 2) return;
    report({
      path: [ways.at(-1)!],
      message: `only one of ${ways.join(", ")} may be set`,
      hint: "create a separate object for each",
    });
  },
};

const name: PartRule<PolicyTargetReference> = {
  id: "istio/target-name",
  severity: "error",
  check: (target, report) => {
    if (target.name !== "") return;
    report({ path: ["name"], message: "target name is required" });
  },
};

const namespace: PartRule<PolicyTargetReference> = {
  id: "istio/target-namespace",
  severity: "error",
  check: (target, report) => {
    if (target.namespace === "") return;
    report({
      path: ["namespace"],
      message: "a target must be in the same namespace as the object that references it",
      hint: `remove it, and move this object to ${quote(target.namespace)}`,
    });
  },
};

const kind: PartRule<PolicyTargetReference> = {
  id: "istio/target-kind",
  severity: "error",
  check: (target, report) => {
    if (KINDS.has(`${target.group === "" ? "core" : target.group}/${target.kind}`)) return;
    const group = [...KINDS].find((known) => known.endsWith(`/${target.kind}`))?.split("/")[0];
    report({
      path: group === undefined ? ["kind"] : ["group"],
      message: `unsupported target ${quote(`${target.group}/${target.kind}`)}`,
      hint: group === undefined
        ? "use kind Service, ServiceEntry, Gateway (Gateway API) or GatewayClass"
        : group === "core"
        ? "omit the group for a Service"
        : `set group: ${group}`,
    });
  },
};

/** Returns the selector of a kind that uses `selector.matchLabels`. */
export function selectorOf({ selector }: Attached): Selector | undefined {
  return selector && { path: ["selector", "matchLabels"], labels: selector.matchLabels };
}

/** Metadata and selector rules for kinds that select workloads by label. */
export const SELECTING_RULES: readonly Rule<Attached>[] = [
  ...METADATA_RULES,
  ...selectorRules(selectorOf),
];

/** Rules for `selector`, `targetRef` and `targetRefs`. */
export const TARGET_RULES: readonly Rule<Attached>[] = [
  single,
  ...selectorRules(selectorOf),
  ...forParts([name, namespace, kind], targetsOf),
];

function* targetsOf(spec: Attached): Iterable<Placed<PolicyTargetReference>> {
  if (spec.targetRef !== undefined) yield [["targetRef"], spec.targetRef];
  for (const [index, target] of (spec.targetRefs ?? []).entries()) {
    yield [["targetRefs", index], target];
  }
}
