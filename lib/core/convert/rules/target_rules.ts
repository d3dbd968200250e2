/** Rules for policy targets: workloads selected by label, or objects referenced by name. */
import type { PolicyTargetReference, TypeWorkloadSelector } from "../../../base/wire/istio.ts";
import { METADATA_RULES } from "./metadata_rules.ts";
import { quote } from "./names.ts";
import { forParts, type Located, type PartRule } from "./part_rules.ts";
import type { Rule } from "./rule.ts";
import { type Selector, selectorRules } from "./selectors.ts";

/** The targeting fields shared by policy kinds. */
interface TargetedSpec {
  readonly selector?: TypeWorkloadSelector;
  readonly targetRef?: PolicyTargetReference;
  readonly targetRefs?: readonly PolicyTargetReference[];
}

/** Valid target kinds, as `group/kind`. */
const TARGET_KINDS: ReadonlySet<string> = new Set([
  "core/Service",
  "networking.istio.io/ServiceEntry",
  "gateway.networking.k8s.io/Gateway",
  "gateway.networking.k8s.io/GatewayClass",
]);

const single: Rule<TargetedSpec> = {
  id: "istio/target-single",
  severity: "error",
  check: ({ spec }, report) => {
    const targets = spec.targetRefs ?? [];
    const fields = [
      ...(spec.selector === undefined ? [] : ["selector"]),
      ...(spec.targetRef === undefined ? [] : ["targetRef"]),
      ...(targets.length === 0 ? [] : ["targetRefs"]),
    ];
    if (fields.length < 2) return;
    report({
      path: [fields.at(-1)!],
      message: `only one of ${fields.join(", ")} may be set`,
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
    if (TARGET_KINDS.has(`${target.group === "" ? "core" : target.group}/${target.kind}`)) return;
    const group = [...TARGET_KINDS].find((known) => known.endsWith(`/${target.kind}`))?.split(
      "/",
    )[0];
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
function selectorOf({ selector }: TargetedSpec): Selector | undefined {
  return selector && { path: ["selector", "matchLabels"], labels: selector.matchLabels };
}

/** Metadata and selector rules for kinds that select workloads by label. */
export const SELECTOR_KIND_RULES: readonly Rule<TargetedSpec>[] = [
  ...METADATA_RULES,
  ...selectorRules(selectorOf),
];

/** Rules for `selector`, `targetRef` and `targetRefs`. */
export const TARGET_RULES: readonly Rule<TargetedSpec>[] = [
  single,
  ...selectorRules(selectorOf),
  ...forParts([name, namespace, kind], targetsOf),
];

function* targetsOf(spec: TargetedSpec): Iterable<Located<PolicyTargetReference>> {
  if (spec.targetRef !== undefined) yield [["targetRef"], spec.targetRef];
  for (const [index, target] of (spec.targetRefs ?? []).entries()) {
    yield [["targetRefs", index], target];
  }
}
