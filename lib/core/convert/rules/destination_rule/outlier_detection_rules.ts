/** Rules for outlier detection. */
import type { OutlierDetection } from "../../../../base/wire/istio.ts";
import { checkDuration } from "../syntax/durations.ts";
import type { PartRule } from "../part_rules.ts";

type OutlierRule = PartRule<OutlierDetection>;

const percentages: OutlierRule = {
  id: "istio/outlier-percentage",
  severity: "error",
  check: (outlier, report) => {
    for (const name of ["maxEjectionPercent", "minHealthPercent"] as const) {
      if (outlier[name] >= 0 && outlier[name] <= 100) continue;
      report({
        path: [name],
        message: `invalid percentage ${outlier[name]}`,
        hint: "use 0 to 100",
      });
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
      message: "local origin failures are not counted separately from upstream errors",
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

export const OUTLIER_DETECTION_RULES: readonly OutlierRule[] = [
  percentages,
  localFailures,
  durations,
];
