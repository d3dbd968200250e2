/**
 * Rules for outlier detection.
 *
 * @module
 */
import type { OutlierDetection } from "../../../wire/istio.ts";
import { checkDuration } from "../syntax/durations.ts";
import type { PartRule } from "../part_rules.ts";

type OutlierRule = PartRule<OutlierDetection>;

const percentages: OutlierRule = {
  id: "istio/outlier-percentage",
  severity: "error",
  check: (outlier, report) => {
    for (const name of ["maxEjectionPercent", "minHealthPercent"] as const) {
      if (outlier[name] >= 0 && outlier[name] <= 100) continue;
      report({ path: [name], message: `${outlier[name]} is no percentage`, hint: "0 to 100" });
    }
  },
};

const localFailures: OutlierRule = {
  id: "istio/outlier-local-failures",
  severity: "error",
  check: (outlier, report) => {
    if (outlier.splitExternalLocalOriginErrors) return;
    if ((outlier.consecutiveLocalOriginFailures?.value ?? 0) === 0) return;
    report({
      path: ["consecutiveLocalOriginFailures"],
      message: "failures to connect are not counted apart from those of the server",
      hint: "add splitExternalLocalOriginErrors: true",
    });
  },
};

const durations: OutlierRule = {
  id: "istio/duration",
  severity: "error",
  check: (outlier, report) => {
    for (const name of ["interval", "baseEjectionTime"] as const) {
      checkDuration([name], outlier[name], report);
    }
  },
};

/** Rules for outlier detection. */
export const OUTLIER_DETECTION_RULES: readonly OutlierRule[] = [
  percentages,
  localFailures,
  durations,
];
