/** Validation of `exportTo`, which controls the namespaces that can see an object. */
import { isIstioLabel, quote } from "./names.ts";
import type { Report, Rule } from "./rule.ts";

interface Exported {
  readonly exportTo: readonly string[];
}

const EXCLUSIVE_ENTRIES = [["*", "every namespace"], ["~", "no namespace"]] as const;

/** Returns the `exportTo` rule. `none` allows `~` (no namespace), which only services may use. */
export function exportToRule<Spec extends Exported>(
  { none = false }: { readonly none?: boolean } = {},
): Rule<Spec> {
  return {
    id: "istio/export-to",
    severity: "error",
    check: ({ spec: { exportTo }, metadata: { namespace } }, report) => {
      const seen = exportedNamespaces(exportTo, namespace, { none }, report);
      if (exportTo.length < 2) return;
      for (const [symbol, meaning] of EXCLUSIVE_ENTRIES) {
        if (!seen.has(symbol)) continue;
        report({
          path: ["exportTo"],
          message: `"${symbol}" means ${meaning} and cannot be combined with other entries`,
          hint: "remove it, or remove the other entries",
        });
      }
    },
  };
}

/** Returns the valid entries of `exportTo` and reports the rest. "." resolves to `namespace`. */
export function exportedNamespaces(
  exportTo: readonly string[],
  namespace: string,
  { none }: { readonly none: boolean },
  report: Report,
): ReadonlySet<string> {
  const seen = new Set<string>();
  exportTo.forEach((entry, index) => {
    const path = ["exportTo", index];
    const key = entry === "." ? namespace : entry;
    if (seen.has(key)) {
      const message = key === entry
        ? `duplicate entry ${quote(entry)}`
        : `"." and ${quote(namespace)} are the same namespace`;
      return report({ path, message, hint: "remove one" });
    }
    if ((none && entry === "~") || key === "." || key === "*" || isIstioLabel(key)) {
      return void seen.add(key);
    }
    report({
      path,
      message: entry === "~"
        ? 'only a service can be exported to no namespace ("~")'
        : `invalid namespace ${quote(entry)}`,
      hint: `use "*" for all namespaces, "." for this one, ${
        none ? '"~" for none, ' : ""
      }or a name`,
    });
  });
  return seen;
}
