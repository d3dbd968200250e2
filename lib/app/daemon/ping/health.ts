/** Turns the results of a service's health checks into steps of `ping`. Does no I/O. */
import { type CheckStep, failed, warning } from "../../../core/plugin/diagnosis/step.ts";
import type { Delivered, Origin, ServedEndpoint } from "./destination.ts";
import { primarySteps } from "./primary.ts";
import type { EndpointReport, EndpointResult } from "./report.ts";

const NONE_PASSES = "no backend passes its health check";

/** `tested` has the verdicts of `ping` itself. */
export function healthSteps(
  key: string,
  { endpoints, origins }: Delivered,
  tested: readonly EndpointReport[],
): CheckStep[] {
  const ofPrimary = primarySteps(key, origins);
  if (ofPrimary.length > 0) return ofPrimary;
  const isFailing = ({ isUnhealthy, origin }: ServedEndpoint): boolean =>
    isUnhealthy || origin.nonePasses || reportsNonePassing(origin, key);
  if (endpoints.length === 0 || !endpoints.every(isFailing)) return [];
  // The steps of the endpoints then name a more exact cause.
  if (tested.every(({ status, httpStatus }) => status === "failed" && !httpStatus)) return [];
  if (tested.some(({ httpStatus }) => httpStatus !== undefined && httpStatus < 400)) {
    const detail = `${NONE_PASSES}, although the request succeeds, so the check may be wrong`;
    return [warning("health", detail, "compare the service's `healthCheck` with that request")];
  }
  const detail = `${NONE_PASSES}; they still get traffic, because the check itself may be wrong`;
  const remedy = "repair the backends, or correct the service's `healthCheck`; to tell which, " +
    "run ping with a --path that callers use";
  return [failed("health", detail, remedy)];
}

/** A silent address is no sign of NAT if the backend does not answer at its own site either. */
export function withCheckedCause(
  key: string,
  { address, isUnhealthy, origin }: ServedEndpoint,
  verdict: EndpointResult,
): EndpointResult {
  if (verdict.cause !== "noRoute") return verdict;
  const isReported = origin.members.some(({ isConnected, problems }) =>
    isConnected && problems.some((one) => one.subject === key && one.unhealthy?.includes(address))
  );
  if (!(isUnhealthy || origin.nonePasses || isReported || reportsNonePassing(origin, key))) {
    return verdict;
  }
  return {
    ...verdict,
    cause: "deadBackend",
    detail: `it does not answer, and fails the health check at ${origin.name} too`,
    remedy: "start the backend, or correct the endpoint or its firewall at the site",
  };
}

/** The last report of a site that is away may be of any age. */
function reportsNonePassing({ members }: Origin, key: string): boolean {
  const connected = members.filter(({ isConnected }) => isConnected);
  return connected.length > 0 &&
    connected.every(({ problems }) =>
      problems.some(({ subject, nonePasses }) => subject === key && nonePasses)
    );
}
