/** Finds the values of a DestinationRule that Envoy rejects. */
import type {
  ClientTLSSettings,
  ConnectionPoolSettings,
  DestinationRule,
  LoadBalancerSettings,
  LoadBalancerSettingsConsistentHashLB,
  OutlierDetection,
  TrafficPolicy,
  TrafficPolicyPortTrafficPolicy,
} from "../../../base/wire/istio.ts";
import type { Path } from "../../../base/util/value_path.ts";
import {
  checkDuration,
  checkHeaderText,
  checkLength,
  checkNotEmpty,
  checkPercent,
  checkSingleLine,
  isValidTableSize,
  MAX_HOST_AND_SUBSET,
  MAX_RING_SIZE,
  MAX_SNI_BYTES,
  type Reject,
  rejectLongHost,
  within,
} from "./values.ts";

/** Envoy's last priority is 128, and istiod makes up to five for each label and for none. */
const MAX_PRIORITY_LABELS = 24;

export const UTILIZATION_PERIODS = [
  "weightStabilizationPeriod",
  "weightExpirationPeriod",
  "weightUpdatePeriod",
] as const;

export function checkDestinationRule(spec: DestinationRule, reject: Reject): void {
  if (spec.trafficPolicy) checkPolicy(spec.trafficPolicy, within(["trafficPolicy"], reject));
  const names = new Set<string>();
  spec.subsets.forEach(({ name, trafficPolicy }, at) => {
    if (names.has(name.toLowerCase())) {
      const what = "two subsets with one name, whatever its case, in an east-west gateway";
      reject(["subsets", at, "name"], what, "rename one", "duplicate");
    }
    names.add(name.toLowerCase());
    if (spec.host.length + name.length > MAX_HOST_AND_SUBSET) {
      rejectLongHost(["subsets", at, "name"], reject);
    }
    if (trafficPolicy) checkPolicy(trafficPolicy, within(["subsets", at, "trafficPolicy"], reject));
  });
}

function checkPolicy(policy: TrafficPolicy, reject: Reject): void {
  checkSettings(policy, reject);
  policy.portLevelSettings.forEach((settings, index) =>
    checkSettings(settings, within(["portLevelSettings", index], reject))
  );
  checkPercent(["retryBudget", "percent"], policy.retryBudget?.percent?.value, reject);
  checkDuration(["retryBudget", "budgetInterval"], policy.retryBudget?.budgetInterval, reject);
}

function checkSettings(
  settings: TrafficPolicy | TrafficPolicyPortTrafficPolicy,
  reject: Reject,
): void {
  const { loadBalancer, connectionPool, outlierDetection, tls } = settings;
  if (loadBalancer) checkLoadBalancer(loadBalancer, within(["loadBalancer"], reject));
  if (connectionPool) checkPool(connectionPool, within(["connectionPool"], reject));
  if (outlierDetection) checkOutliers(outlierDetection, within(["outlierDetection"], reject));
  if (tls) checkTls(tls, within(["tls"], reject));
}

function checkLoadBalancer(settings: LoadBalancerSettings, reject: Reject): void {
  const { consistentHash, warmup, warmupDurationSecs } = settings;
  if (consistentHash) checkHash(consistentHash, within(["consistentHash"], reject));
  for (const key of ["localityLbSetting", "zoneAwareLbSetting"] as const) {
    if ((settings[key]?.failoverPriority.length ?? 0) <= MAX_PRIORITY_LABELS) continue;
    const what = "as many priorities as these labels can make";
    reject([key, "failoverPriority"], what, `list at most ${MAX_PRIORITY_LABELS}`);
  }
  for (const key of UTILIZATION_PERIODS) {
    checkDuration(["backendUtilization", key], settings.backendUtilization?.[key], reject);
  }
  checkDuration(["warmupDurationSecs"], warmupDurationSecs, reject);
  checkDuration(["warmup", "duration"], warmup?.duration, reject);
  checkPercent(["warmup", "minimumPercent"], warmup?.minimumPercent?.value, reject);
}

function checkHash(hash: LoadBalancerSettingsConsistentHashLB, reject: Reject): void {
  const { httpHeaderName, httpCookie, ringHash } = hash;
  checkRingSize(["minimumRingSize"], hash.minimumRingSize, reject);
  checkRingSize(["ringHash", "minimumRingSize"], ringHash?.minimumRingSize ?? 0, reject);
  const tableSize = Number(hash.maglev?.tableSize ?? 0);
  // Istio takes 1 for a prime, and Envoy then crashes.
  if (tableSize !== 0 && !isValidTableSize(tableSize)) {
    reject(["maglev", "tableSize"], `the table size ${tableSize}`, "use a prime such as 65537");
  }
  checkNotEmpty(["httpQueryParameterName"], hash.httpQueryParameterName, reject);
  checkNotEmpty(["httpHeaderName"], httpHeaderName, reject);
  checkSingleLine(["httpHeaderName"], httpHeaderName ?? "", reject);
  checkDuration(["httpCookie", "ttl"], httpCookie?.ttl, reject);
  httpCookie?.attributes.forEach(({ name, value }, index) => {
    checkHeaderText(["httpCookie", "attributes", index, "name"], name, reject);
    checkHeaderText(["httpCookie", "attributes", index, "value"], value, reject);
  });
}

function checkRingSize(path: Path, size: number | bigint, reject: Reject): void {
  if (size <= MAX_RING_SIZE) return;
  reject(path, `a hash ring of ${size} entries`, `use at most ${MAX_RING_SIZE}; 1024 is usual`);
}

function checkPool({ tcp, http }: ConnectionPoolSettings, reject: Reject): void {
  for (const key of ["connectTimeout", "maxConnectionDuration", "idleTimeout"] as const) {
    checkDuration(["tcp", key], tcp?.[key], reject);
  }
  checkDuration(["http", "idleTimeout"], http?.idleTimeout, reject);
  for (const key of ["interval", "timeout"] as const) {
    checkDuration(["http", "http2KeepAlive", key], http?.http2KeepAlive?.[key], reject);
  }
}

function checkOutliers(outliers: OutlierDetection, reject: Reject): void {
  checkDuration(["interval"], outliers.interval, reject);
  checkDuration(["baseEjectionTime"], outliers.baseEjectionTime, reject);
  checkPercent(["failurePercentageThreshold"], outliers.failurePercentageThreshold?.value, reject);
}

function checkTls({ sni }: ClientTLSSettings, reject: Reject): void {
  checkLength(["sni"], sni, MAX_SNI_BYTES, reject);
  checkSingleLine(["sni"], sni, reject);
}
