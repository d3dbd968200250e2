/** Rules for load balancer settings. Locality rules are in `locality_rules.ts`. */
import type { LoadBalancerSettings } from "../../../../base/wire/istio.ts";
import type { Int64 } from "../../../../base/wire/messages.ts";
import { UTILIZATION_PERIODS } from "../../envoy_limits/destination_rule.ts";
import { checkDuration, toNanos } from "../syntax/durations.ts";
import { LOCALITY_RULES } from "./locality_rules.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import { forEachRepeated } from "../repeated.ts";

type BalancerRule = PartRule<LoadBalancerSettings>;

/** Exclusive upper bound on the Maglev table size. The bound itself is prime. */
const MAGLEV_LIMIT = 5_000_011;

const COOKIE = ["consistentHash", "httpCookie"];

const cookieName: BalancerRule = {
  id: "istio/hash-cookie-name",
  severity: "error",
  check: ({ consistentHash }, report) => {
    if (consistentHash?.httpCookie?.name !== "") return;
    report({ path: [...COOKIE, "name"], message: "cookie name is required" });
  },
};

const cookieAttributes: BalancerRule = {
  id: "istio/hash-cookie-attribute",
  severity: "error",
  check: ({ consistentHash }, report) => {
    const attributes = consistentHash?.httpCookie?.attributes ?? [];
    attributes.forEach(({ name }, index) => {
      if (name !== "") return;
      report({
        path: [...COOKIE, "attributes", index, "name"],
        message: "cookie attribute name is required",
        hint: "for example SameSite",
      });
    });
    forEachRepeated(attributes, ({ name }) => name === "" ? undefined : name, (index) => {
      report({
        path: [...COOKIE, "attributes", index, "name"],
        message: `duplicate cookie attribute ${quote(attributes[index]!.name)}`,
        hint: "remove one",
      });
    });
  },
};

const ringSize: BalancerRule = {
  id: "istio/hash-ring-or-table",
  severity: "error",
  check: ({ consistentHash }, report) => {
    if (consistentHash === undefined || isZero(consistentHash.minimumRingSize)) return;
    if (consistentHash.ringHash === undefined && consistentHash.maglev === undefined) return;
    report({
      path: ["consistentHash", "minimumRingSize"],
      message: "`minimumRingSize` cannot be combined with `ringHash` or `maglev`",
      hint: "remove it; `ringHash` has its own `minimumRingSize`",
    });
  },
};

const tableSize: BalancerRule = {
  id: "istio/maglev-table-size",
  severity: "error",
  check: ({ consistentHash }, report) => {
    const size = consistentHash?.maglev?.tableSize;
    if (size === undefined || (size < MAGLEV_LIMIT && isPrime(Number(size)))) return;
    report({
      path: ["consistentHash", "maglev", "tableSize"],
      message: size < MAGLEV_LIMIT
        ? `${size} is not a prime number`
        : `table size ${size} exceeds Envoy's limit`,
      hint: "use a prime below 5000011; Envoy's default is 65537",
    });
  },
};

const warmup: BalancerRule = {
  id: "istio/warmup",
  severity: "error",
  check: ({ warmup }, report) => {
    if (warmup === undefined) return;
    if (warmup.duration === undefined) {
      report({
        path: ["warmup"],
        message: "`warmup` requires a duration",
        hint: "for example duration: 30s",
      });
    }
    if (warmup.minimumPercent !== undefined && warmup.minimumPercent.value > 100) {
      report({
        path: ["warmup", "minimumPercent"],
        message: `invalid percentage ${warmup.minimumPercent.value}`,
        hint: "use 0 to 100",
      });
    }
    // NaN passes, because it fails this comparison too.
    if (warmup.aggression !== undefined && warmup.aggression.value <= 0) {
      report({
        path: ["warmup", "aggression"],
        message: `invalid aggression ${warmup.aggression.value}`,
        hint: "use a value above 0; 1 ramps up linearly",
      });
    }
  },
};

const warmupDuration: BalancerRule = {
  id: "istio/duration",
  severity: "error",
  check: ({ warmup }, report) => {
    checkDuration(["warmup", "duration"], warmup?.duration, report);
  },
};

/** Envoy's shortest `weightUpdatePeriod`, in nanoseconds. */
const SHORTEST_UPDATE = 100_000_000n;

const utilization: BalancerRule = {
  id: "istio/backend-utilization",
  severity: "error",
  check: ({ backendUtilization }, report) => {
    if (backendUtilization === undefined) return;
    for (const key of UTILIZATION_PERIODS) {
      const period = backendUtilization[key];
      if (period === undefined || toNanos(period) >= 0n) continue;
      report({
        path: ["backendUtilization", key],
        message: "duration must not be negative",
        hint: "use a value such as 10s",
      });
    }
    backendUtilization.metricNamesForComputingUtilization.forEach((name, index) => {
      if (name !== "") return;
      report({
        path: ["backendUtilization", "metricNamesForComputingUtilization", index],
        message: "the metric's name is empty",
        hint: "remove it",
      });
    });
  },
};

const utilizationIgnored: BalancerRule = {
  id: "istio/backend-utilization-ignored",
  severity: "warning",
  check: (settings, report) => {
    if (settings.backendUtilization === undefined) return;
    const { weightUpdatePeriod } = settings.backendUtilization;
    const nanos = weightUpdatePeriod === undefined ? 0n : toNanos(weightUpdatePeriod);
    if (nanos > 0n && nanos < SHORTEST_UPDATE) {
      report({
        path: ["backendUtilization", "weightUpdatePeriod"],
        message: "weights are updated at most every 100ms",
        hint: "use 100ms or more",
      });
    }
    for (const key of ["localityLbSetting", "zoneAwareLbSetting"] as const) {
      if (settings[key] === undefined) continue;
      report({
        path: [key],
        message: "with `backendUtilization`, traffic is not weighted by locality or zone",
        hint: "remove one of them, unless you need only the failover",
      });
    }
  },
};

/** Load balancers for which Istio applies warmup. */
const WARMUP_BALANCERS: ReadonlySet<unknown> = new Set([
  undefined,
  "UNSPECIFIED",
  "ROUND_ROBIN",
  "LEAST_REQUEST",
  "LEAST_CONN",
]);

const warmupIgnored: BalancerRule = {
  id: "pinnace/warmup-ignored",
  severity: "warning",
  check: ({ warmup, warmupDurationSecs, simple, consistentHash }, report) => {
    const name = warmup !== undefined
      ? "warmup"
      : warmupDurationSecs !== undefined
      ? "warmupDurationSecs"
      : undefined;
    if (name === undefined || (consistentHash === undefined && WARMUP_BALANCERS.has(simple))) {
      return;
    }
    report({
      path: [name],
      message: `with ${consistentHash === undefined ? simple : "a consistent hash"}, ` +
        "new endpoints get their full share of traffic immediately",
      hint: "use ROUND_ROBIN or LEAST_REQUEST, which support warmup",
    });
  },
};

export const LOAD_BALANCER_RULES: readonly BalancerRule[] = [
  cookieName,
  cookieAttributes,
  ringSize,
  tableSize,
  warmup,
  warmupDuration,
  warmupIgnored,
  utilization,
  utilizationIgnored,
  ...LOCALITY_RULES,
];

/** Whether the deprecated `consistentHash.minimumRingSize` is set. */
export function hasDeprecatedRingSize({ consistentHash }: LoadBalancerSettings): boolean {
  return consistentHash !== undefined && !isZero(consistentHash.minimumRingSize);
}

function isZero(number: Int64): boolean {
  return number === 0 || number === 0n;
}

/** Whether a number below {@link MAGLEV_LIMIT} is prime. As in Envoy, 1 counts as prime. */
function isPrime(number: number): boolean {
  if (number < 4) return number !== 0;
  if (number % 2 === 0) return false;
  for (let factor = 3; factor * factor <= number; factor += 2) {
    if (number % factor === 0) return false;
  }
  return true;
}
