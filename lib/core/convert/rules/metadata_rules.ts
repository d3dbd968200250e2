/** Rules for object metadata: name, namespace and annotations. */
import { DRY_RUN_KEY } from "../../../base/model/resource.ts";
import {
  isKubernetesLabel,
  isKubernetesSubdomain,
  quote,
  suggestLabel,
  suggestName,
} from "./names.ts";
import type { Rule } from "./rule.ts";

/** Annotations that Istio sets on objects it generates and rejects on all others. */
const INTERNAL_ANNOTATIONS = [
  "internal.istio.io/webhook-always-reject",
  "internal.istio.io/parent-namespace",
  "internal.istio.io/parents",
  "internal.istio.io/gateway-semantics",
  "internal.istio.io/service-account-name",
];

const dryRun: Rule<unknown> = {
  id: "istio/dry-run-annotation",
  severity: "error",
  of: "metadata",
  check: ({ metadata: { annotations } }, report) => {
    if (!Object.hasOwn(annotations, DRY_RUN_KEY)) return;
    report({
      path: ["annotations", DRY_RUN_KEY],
      message: `annotation ${DRY_RUN_KEY} is not supported on this kind`,
      hint: "only AuthorizationPolicy supports it; remove it",
    });
  },
};

const internalAnnotation: Rule<unknown> = {
  id: "istio/internal-annotation",
  severity: "error",
  of: "metadata",
  check: ({ metadata: { annotations } }, report) => {
    for (const key of INTERNAL_ANNOTATIONS) {
      if (!Object.hasOwn(annotations, key)) continue;
      report({
        path: ["annotations", key],
        message: `annotation ${key} is reserved for Istio`,
        hint: "remove it",
      });
    }
  },
};

const name: Rule<unknown> = {
  id: "pinnace/name",
  severity: "error",
  of: "metadata",
  check: ({ metadata }, report) => {
    if (isKubernetesSubdomain(metadata.name)) return;
    report({
      path: ["name"],
      message: `invalid object name ${quote(metadata.name)}`,
      hint: nameHint("a-z, 0-9, '-' and '.', at most 253 characters", suggestName(metadata.name)),
    });
  },
};

const namespace: Rule<unknown> = {
  id: "pinnace/namespace",
  severity: "error",
  of: "metadata",
  check: ({ metadata }, report) => {
    if (isKubernetesLabel(metadata.namespace)) return;
    report({
      path: ["namespace"],
      message: `invalid namespace ${quote(metadata.namespace)}`,
      hint: nameHint("a-z, 0-9 and '-', at most 63 characters", suggestLabel(metadata.namespace)),
    });
  },
};

/** Kubernetes' rules for names. They do not apply to remote sources, as istiod has no such rules. */
export const KUBERNETES_NAME_RULES: readonly Rule<unknown>[] = [name, namespace];

export const METADATA_RULES: readonly Rule<unknown>[] = [
  ...KUBERNETES_NAME_RULES,
  dryRun,
  internalAnnotation,
];

function nameHint(allowed: string, suggestion: string | undefined): string {
  const rule = `allowed: ${allowed}, starting and ending with a letter or digit`;
  return suggestion === undefined ? rule : `use ${suggestion} (${rule})`;
}
