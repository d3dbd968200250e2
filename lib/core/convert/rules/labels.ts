/** Validation of workload labels. */
import type { StringMap } from "../../../base/wire/messages.ts";
import { isIstioTagKey, isIstioTagValue, quote } from "./names.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { Report } from "./rule.ts";

export const LABEL_KEY_HINT =
  "use name or example.com/name; at most 63 letters, digits, '-', '_' and '.'";
export const LABEL_VALUE_HINT = "use at most 63 letters, digits, '-', '_' and '.'";

/** Reports label keys and values that Istio rejects. */
export function checkLabels(path: Path, labels: StringMap, report: Report): void {
  for (const key in labels) {
    const value = labels[key]!;
    if (!isIstioTagKey(key)) {
      report({ path: [...path, key], message: `invalid label key ${quote(key)}` });
    }
    if (!isIstioTagValue(value)) {
      report({ path: [...path, key], message: `invalid label value ${quote(value)}` });
    }
  }
}
