/** Translates fault injection for Envoy and gRPC clients. */
import type {
  FractionalPercent,
  HTTPFault,
  HTTPFaultInjection,
  Partially,
} from "../../../base/wire/messages.ts";
import { clampedDuration } from "./durations.ts";
import { isHttpStatus } from "../../convert/envoy_limits/values.ts";
import type { OnOmission } from "../rules/omission.ts";

export const FAULT_FILTER = "envoy.filters.http.fault";

const GRPC_STATUS_NAMES = [
  ...["OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND"],
  ...[
    "ALREADY_EXISTS",
    "PERMISSION_DENIED",
    "RESOURCE_EXHAUSTED",
    "FAILED_PRECONDITION",
    "ABORTED",
  ],
  ...["OUT_OF_RANGE", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED"],
];

/** gRPC status codes by name. */
const GRPC_STATUS: ReadonlyMap<string, number> = new Map(
  GRPC_STATUS_NAMES.map((name, code) => [name, code]),
);

/** Returns the fault filter's config, or undefined if neither the delay nor the abort is usable. */
export function faultOf(
  { delay, abort }: HTTPFaultInjection,
  onUnsupported: OnOmission,
): Partially<HTTPFault> | undefined {
  const fault = {
    delay: delay && delayOf(delay, onUnsupported),
    abort: abort && abortOf(abort, onUnsupported),
  };
  return fault.delay === undefined && fault.abort === undefined ? undefined : fault;
}

function delayOf(
  { fixedDelay, percentage, percent }: NonNullable<HTTPFaultInjection["delay"]>,
  onUnsupported: OnOmission,
): Partially<HTTPFault>["delay"] {
  const time = clampedDuration(fixedDelay);
  if (time === undefined) {
    onUnsupported(
      "the fault delay, which needs a positive fixedDelay",
      "fault",
      "delay",
      "fixedDelay",
    );
    return undefined;
  }
  return { fixedDelay: time, percentage: fractionOf(percentage?.value ?? percent) };
}

function abortOf(
  { httpStatus, grpcStatus, percentage }: NonNullable<HTTPFaultInjection["abort"]>,
  onUnsupported: OnOmission,
): Partially<HTTPFault>["abort"] {
  const share = fractionOf(percentage?.value ?? 0);
  if (httpStatus !== undefined && isHttpStatus(httpStatus)) {
    return { httpStatus, percentage: share };
  }
  const code = grpcStatus === undefined ? undefined : GRPC_STATUS.get(grpcStatus.toUpperCase());
  if (code !== undefined) return { grpcStatus: code, percentage: share };
  onUnsupported("the fault abort, which needs a valid HTTP or gRPC status", "fault", "abort");
  return undefined;
}

/** Converts an Istio percentage, keeping four decimal places. */
export function fractionOf(percent: number): FractionalPercent {
  const numerator = Math.floor(Math.min(Math.max(percent, 0), 100) * 10_000);
  return { numerator, denominator: "MILLION" };
}
