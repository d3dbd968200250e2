/**
 * Rules for where a load balancer sends what: by locality, or aware of zones.
 *
 * @module
 */
import type { LoadBalancerSettings } from "../../../wire/istio.ts";
import { checkLocalities, widestFirst } from "../localities.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import type { Path, Report } from "../rule.ts";

type BalancerRule = PartRule<LoadBalancerSettings>;

/** What Istio itself sorts endpoints by, so that failover among regions leaves no room for it. */
const TOPOLOGY_LABELS: ReadonlySet<string> = new Set([
  "topology.kubernetes.io/region",
  "topology.kubernetes.io/zone",
  "topology.istio.io/subzone",
]);

const WHOLE = 100;

const either: BalancerRule = {
  id: "istio/locality-or-zone-aware",
  severity: "error",
  check: ({ localityLbSetting, zoneAwareLbSetting }, report) => {
    if (localityLbSetting === undefined || zoneAwareLbSetting === undefined) return;
    report({
      path: ["zoneAwareLbSetting"],
      message: "load is balanced either by locality or aware of zones, not both",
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
      message: "localities are either given shares or fail over, not both",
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
      const wrong = entries.filter(([, weight]) => weight < 1 || weight > WHOLE);
      for (const [locality, weight] of wrong) {
        report({
          path: [...path, locality],
          message: `${weight} is no share of the load`,
          hint: "1 to 100; leave out localities that get nothing",
        });
      }
      const total = entries.reduce((sum, [, weight]) => sum + weight, 0);
      if (wrong.length > 0 || total === WHOLE) return;
      report({ path, message: `the shares add up to ${total}`, hint: "100 in all" });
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
          hint: "name labels of your own here",
        });
      });
    if (localityLbSetting !== undefined && localityLbSetting.failover.length > 0) {
      const { failoverPriority } = localityLbSetting;
      check("localityLbSetting", failoverPriority, "`failover` already goes by the topology");
    }
    if (zoneAwareLbSetting !== undefined) {
      const { failoverPriority } = zoneAwareLbSetting;
      check("zoneAwareLbSetting", failoverPriority, "awareness of zones already goes by it");
    }
  },
};

/** Rules for localities in the settings of a load balancer. */
export const LOCALITY_RULES: readonly BalancerRule[] = [
  either,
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
      hint: "name another region",
    });
  }
  for (const [name, region] of [["from", from], ["to", to]] as const) {
    if (!/[/*]/.test(region)) continue;
    report({
      path: [...path, name],
      message: `${quote(region)} is not a region`,
      hint: "a region alone, without zone and wildcard: zones fail over by themselves",
    });
  }
}
