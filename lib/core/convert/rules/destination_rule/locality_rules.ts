/** Rules for locality and zone-aware load balancing. */
import type { LoadBalancerSettings } from "../../../../base/wire/istio.ts";
import { checkLocalities, widestFirst } from "../localities.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

type BalancerRule = PartRule<LoadBalancerSettings>;

/** Labels that Istio already uses for failover, so `failoverPriority` cannot repeat them. */
const TOPOLOGY_LABELS: ReadonlySet<string> = new Set([
  "topology.kubernetes.io/region",
  "topology.kubernetes.io/zone",
  "topology.istio.io/subzone",
]);

const TOTAL_WEIGHT = 100;

const localityOrZoneAware: BalancerRule = {
  id: "istio/locality-or-zone-aware",
  severity: "error",
  check: ({ localityLbSetting, zoneAwareLbSetting }, report) => {
    if (localityLbSetting === undefined || zoneAwareLbSetting === undefined) return;
    report({
      path: ["zoneAwareLbSetting"],
      message: "locality and zone-aware load balancing cannot be combined",
      hint: "remove `localityLbSetting` or `zoneAwareLbSetting`",
    });
  },
};

const distributeOrFailover: BalancerRule = {
  id: "istio/locality-distribute-or-failover",
  severity: "error",
  check: ({ localityLbSetting: setting }, report) => {
    if (setting === undefined) return;
    if (setting.distribute.length === 0 || setting.failover.length === 0) return;
    report({
      path: ["localityLbSetting", "failover"],
      message: "weighted distribution and failover cannot be combined",
      hint: "remove `distribute` or `failover`",
    });
  },
};

const weights: BalancerRule = {
  id: "istio/locality-weights",
  severity: "error",
  check: ({ localityLbSetting }, report) => {
    localityLbSetting?.distribute.forEach(({ to }, index) => {
      const path = ["localityLbSetting", "distribute", index, "to"];
      const entries = Object.entries(to);
      const invalid = entries.filter(([, weight]) => weight < 1 || weight > TOTAL_WEIGHT);
      for (const [locality, weight] of invalid) {
        report({
          path: [...path, locality],
          message: `invalid locality weight ${weight}`,
          hint: "use 1 to 100, and omit localities that should get no traffic",
        });
      }
      const total = entries.reduce((sum, [, weight]) => sum + weight, 0);
      if (invalid.length > 0 || total === TOTAL_WEIGHT) return;
      report({
        path,
        message: `locality weights add up to ${total}`,
        hint: "they must add up to 100",
      });
    });
  },
};

const names: BalancerRule = {
  id: "istio/locality-names",
  severity: "error",
  check: ({ localityLbSetting }, report) => {
    if (localityLbSetting === undefined) return;
    const { distribute } = localityLbSetting;
    const at = (index: number) => ["localityLbSetting", "distribute", index];
    checkLocalities(
      distribute.map(({ from }, index) => ({ path: [...at(index), "from"], locality: from })),
      report,
    );
    distribute.forEach(({ to }, index) => {
      const ordered = widestFirst(Object.keys(to));
      checkLocalities(
        ordered.map((locality) => ({ path: [...at(index), "to", locality], locality })),
        report,
      );
    });
  },
};

const regions: BalancerRule = {
  id: "istio/failover-region",
  severity: "error",
  check: ({ localityLbSetting, zoneAwareLbSetting }, report) => {
    localityLbSetting?.failover.forEach((pair, index) => {
      checkRegions(["localityLbSetting", "failover", index], pair, report);
    });
    zoneAwareLbSetting?.failover.forEach((pair, index) => {
      checkRegions(["zoneAwareLbSetting", "failover", index], pair, report);
    });
  },
};

const priorityLabels: BalancerRule = {
  id: "istio/failover-priority-label",
  severity: "error",
  check: ({ localityLbSetting, zoneAwareLbSetting }, report) => {
    const check = (setting: string, labels: readonly string[], message: string) =>
      labels.forEach((label, index) => {
        if (!TOPOLOGY_LABELS.has(label)) return;
        report({
          path: [setting, "failoverPriority", index],
          message: `${quote(label)}: ${message}`,
          hint: "list only non-topology labels here",
        });
      });
    if (localityLbSetting !== undefined && localityLbSetting.failover.length > 0) {
      const { failoverPriority } = localityLbSetting;
      check("localityLbSetting", failoverPriority, "`failover` already uses the topology labels");
    }
    if (zoneAwareLbSetting !== undefined) {
      const { failoverPriority } = zoneAwareLbSetting;
      check("zoneAwareLbSetting", failoverPriority, "zone-aware routing already uses this label");
    }
  },
};

export const LOCALITY_RULES: readonly BalancerRule[] = [
  localityOrZoneAware,
  distributeOrFailover,
  weights,
  names,
  regions,
  priorityLabels,
];

function checkRegions(
  path: Path,
  { from, to }: { readonly from: string; readonly to: string },
  report: Report,
): void {
  if (from === to) {
    report({
      path: [...path, "to"],
      message: `${quote(to)} fails over to itself`,
      hint: "choose a different region",
    });
  }
  for (const [name, region] of [["from", from], ["to", to]] as const) {
    if (!/[/*]/.test(region)) continue;
    report({
      path: [...path, name],
      message: `${quote(region)} is not a region`,
      hint: "use a region without a zone or wildcard; zones fail over automatically",
    });
  }
}
