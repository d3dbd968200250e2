/**
 * Implements `failover` for Istio.
 *
 * Istio's locality failover is relative to the client. The only way to give all clients the same
 * order is `failoverPriority`, a list of labels: the longer the prefix of that list an endpoint
 * matches, the higher its priority. Endpoints therefore get generated labels: all of them for the
 * highest priority, one fewer for the next, and none for the lowest.
 *
 * Istio applies priorities only if `outlierDetection` is set. The generated policy ejects endpoints
 * on connection failures but not on error responses.
 */
import { isDeepStrictEqual } from "node:util";
import { prioritiesOf } from "../../base/model/in_service.ts";
import { FAILOVER_LABEL } from "../../base/model/generated_names.ts";
import type { Endpoint, Service } from "../../base/model/service.ts";
import { encode } from "../../base/wire/codec.ts";
import type { OutlierDetection, Partially, TrafficPolicy } from "../../base/wire/messages.ts";

/** Consecutive connection failures before an endpoint is ejected. This is Envoy's default. */
const EJECTION_THRESHOLD = 5;

const OUTLIER_TYPE = "istio.networking.v1alpha3.OutlierDetection";

const LABEL_VALUE = "true";

/** Adds the labels that {@link failoverPolicy} uses. Returns its input if `failover` is unset. */
export function withFailoverLabels(
  endpoints: readonly Endpoint[],
  { failover, resolution }: Pick<Service, "failover" | "resolution">,
): readonly Endpoint[] {
  if (failover === undefined) return endpoints;
  const priorities = prioritiesOf(endpoints, failover);
  const last = Math.max(0, ...priorities);
  // istiod 1.31 crashes if it prioritizes the endpoints of a DNS cluster with several localities.
  const omitsLocality = resolution === "DNS";
  return endpoints.map((given, index) => {
    const endpoint = omitsLocality ? { ...given, locality: "" } : given;
    const labels = labelNames(last - priorities[index]!).map((name) => [name, LABEL_VALUE]);
    return labels.length === 0
      ? endpoint
      : { ...endpoint, labels: { ...endpoint.labels, ...Object.fromEntries(labels) } };
  });
}

/** Returns the policy that prioritizes the served endpoints, or undefined if all rank highest. */
export function failoverPolicy(
  endpoints: readonly Endpoint[],
  service: Pick<Service, "failover" | "minHealthy">,
): Partially<TrafficPolicy> | undefined {
  const last = Math.max(0, ...prioritiesOf(endpoints, service.failover));
  if (last === 0) return undefined;
  return {
    loadBalancer: {
      localityLbSetting: {
        enabled: { value: true },
        failoverPriority: labelNames(last).map((name) => `${name}=${LABEL_VALUE}`),
      },
    },
    outlierDetection: withFailoverDefaults({}, service),
  };
}

/** Completes the fields that the user has written with the outlier detection of `failover`. */
export function withFailoverDefaults(
  written: Partially<OutlierDetection>,
  { minHealthy = 0 }: Pick<Service, "minHealthy">,
): Partially<OutlierDetection> {
  // Istio refuses a count of connection failures unless they are counted apart from responses.
  const countsApart = written.splitExternalLocalOriginErrors ?? true;
  return {
    maxEjectionPercent: 100,
    minHealthPercent: Math.round(minHealthy * 100),
    consecutiveGatewayErrors: { value: 0 },
    consecutive5xxErrors: { value: 0 },
    splitExternalLocalOriginErrors: true,
    ...(countsApart && { consecutiveLocalOriginFailures: { value: EJECTION_THRESHOLD } }),
    ...written,
  };
}

/** Whether a served outlier detection is what {@link withFailoverDefaults} makes of `written`. */
export function isFailoverOutlier(
  served: OutlierDetection,
  written: Partially<OutlierDetection>,
): boolean {
  const generated = withFailoverDefaults(written, { minHealthy: served.minHealthPercent / 100 });
  return isDeepStrictEqual(encode(OUTLIER_TYPE, served), encode(OUTLIER_TYPE, generated));
}

/** Returns the names of the first `count` failover labels. */
function labelNames(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${FAILOVER_LABEL}${index + 1}`);
}
