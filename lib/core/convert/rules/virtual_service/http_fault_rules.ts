/** Rules for fault injection, direct responses and retries in an HTTP route. */
import { utf8Length } from "../../../../base/wire/utf8.ts";
import type { HTTPRoute } from "../../../../base/wire/istio.ts";
import { checkDuration } from "../syntax/durations.ts";
import { formatNames, quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

/** The gRPC status names that an abort accepts. */
const GRPC_STATUSES = [
  "OK",
  "CANCELLED",
  "UNKNOWN",
  "INVALID_ARGUMENT",
  "DEADLINE_EXCEEDED",
  "NOT_FOUND",
  "ALREADY_EXISTS",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "FAILED_PRECONDITION",
  "ABORTED",
  "OUT_OF_RANGE",
  "UNIMPLEMENTED",
  "INTERNAL",
  "UNAVAILABLE",
  "DATA_LOSS",
  "UNAUTHENTICATED",
];

/** The retry conditions that Envoy supports. */
const RETRY_CONDITIONS = [
  "5xx",
  "gateway-error",
  "reset",
  "reset-before-request",
  "connect-failure",
  "retriable-4xx",
  "refused-stream",
  "retriable-status-codes",
  "retriable-headers",
  "envoy-ratelimited",
  "http3-post-connect-failure",
  "cancelled",
  "deadline-exceeded",
  "internal",
  "resource-exhausted",
  "unavailable",
];

/** Ranges of the status codes known to Go's `http.StatusText`. */
const HTTP_STATUSES: readonly (readonly [number, number])[] = [
  [100, 103],
  [200, 208],
  [226, 226],
  [300, 305],
  [307, 308],
  [400, 418],
  [421, 426],
  [428, 429],
  [431, 431],
  [451, 451],
  [500, 508],
  [510, 511],
];

const KIB = 1024;

const fault: PartRule<HTTPRoute> = {
  id: "istio/http-fault",
  severity: "error",
  check: ({ fault }, report) => {
    if (fault === undefined) return;
    const { abort, delay } = fault;
    if (abort === undefined && delay === undefined) {
      report({ path: ["fault"], message: "a fault requires an abort, a delay, or both" });
    }
    checkPercentage(["fault", "abort", "percentage"], abort?.percentage?.value, report);
    checkPercentage(["fault", "delay", "percentage"], delay?.percentage?.value, report);
    const path = ["fault", "abort"];
    if (abort?.grpcStatus !== undefined && !GRPC_STATUSES.includes(abort.grpcStatus)) {
      const message = `unknown gRPC status ${quote(abort.grpcStatus)}`;
      report({
        path: [...path, "grpcStatus"],
        message,
        hint: "for example UNAVAILABLE or NOT_FOUND",
      });
    }
    if (abort?.http2Error !== undefined) {
      report({
        path: [...path, "http2Error"],
        message: "Istio does not support HTTP/2 error aborts",
      });
    }
    if (abort?.httpStatus !== undefined) {
      checkStatus([...path, "httpStatus"], abort.httpStatus, report);
    }
    checkDuration(["fault", "delay", "fixedDelay"], delay?.fixedDelay, report);
    if (delay?.exponentialDelay !== undefined) {
      const at = ["fault", "delay", "exponentialDelay"];
      report({
        path: at,
        message: "Istio does not support exponential delays",
        hint: "use fixedDelay",
      });
    }
  },
};

const abortType: PartRule<HTTPRoute> = {
  // Istio has a warning for this but drops it before returning.
  id: "pinnace/http-abort-type",
  severity: "warning",
  check: ({ fault }, report) => {
    const abort = fault?.abort;
    if (abort === undefined) return;
    const { grpcStatus, http2Error, httpStatus } = abort;
    if ([grpcStatus, http2Error, httpStatus].some((errorType) => errorType !== undefined)) return;
    report({
      path: ["fault", "abort"],
      message: "abort has no error type",
      hint: "set httpStatus or grpcStatus",
    });
  },
};

const directResponse: PartRule<HTTPRoute> = {
  id: "istio/http-direct-response",
  severity: "error",
  check: ({ directResponse }, report) => {
    if (directResponse === undefined) return;
    checkStatus(["directResponse", "status"], directResponse.status, report);
    if (bodySize(directResponse.body) <= KIB * KIB) return;
    report({ path: ["directResponse", "body"], message: "body exceeds 1 MiB" });
  },
};

const responseSize: PartRule<HTTPRoute> = {
  id: "istio/http-response-size",
  severity: "warning",
  check: ({ directResponse }, report) => {
    const size = bodySize(directResponse?.body);
    if (size <= 100 * KIB || size > KIB * KIB) return;
    report({
      path: ["directResponse", "body"],
      message: "body exceeds 100 KiB and is sent to every proxy with each push",
    });
  },
};

function bodySize(
  body: { readonly string?: string; readonly bytes?: Uint8Array } | undefined,
): number {
  return body?.bytes?.length ?? utf8Length(body?.string ?? "");
}

export const HTTP_RETRIES_RULE: PartRule<HTTPRoute> = {
  id: "istio/http-retries",
  severity: "error",
  check: ({ retries }, report) => {
    if (retries === undefined) return;
    const { attempts, perTryTimeout, retryOn, retryRemoteLocalities, backoff } = retries;
    const hasOtherSettings = perTryTimeout !== undefined || retryOn !== "" ||
      retryRemoteLocalities !== undefined;
    if (attempts < 0) {
      report({ path: ["retries", "attempts"], message: "attempts must not be negative" });
    }
    if (attempts === 0 && hasOtherSettings) {
      const message = "0 attempts disables retries, but other retry settings are present";
      report({
        path: ["retries", "attempts"],
        message,
        hint: "use 1 or more, or remove the others",
      });
    }
    checkDuration(["retries", "perTryTimeout"], perTryTimeout, report);
    checkDuration(["retries", "backoff"], backoff, report);
    for (const condition of retryOn === "" ? [] : retryOn.split(",")) {
      if (RETRY_CONDITIONS.includes(condition) || isKnownStatus(condition)) continue;
      report({
        path: ["retries", "retryOn"],
        message: `unknown retry condition ${quote(condition)}`,
        hint: `use an HTTP status code or ${formatNames(RETRY_CONDITIONS)}, without spaces`,
      });
    }
  },
};

/** Mirrors the `istioctl` analyzer IST0002. */
const deprecatedPercent: PartRule<HTTPRoute> = {
  id: "pinnace/fault-percent",
  severity: "warning",
  check: ({ fault }, report) => {
    const percent = fault?.delay?.percent ?? 0;
    if (percent <= 0) return;
    report({
      path: ["fault", "delay", "percent"],
      message: "`percent` is deprecated",
      hint: `use percentage: { value: ${percent} }`,
    });
  },
};

function isKnownStatus(text: string): boolean {
  if (!/^[+-]?[0-9]+$/.test(text)) return false;
  const status = Number(text);
  return HTTP_STATUSES.some(([first, last]) => status >= first && status <= last);
}

function checkStatus(path: Path, status: number, report: Report): void {
  if (status >= 200 && status <= 599) return;
  report({ path, message: `invalid HTTP status ${status}`, hint: "use 200 to 599" });
}

function checkPercentage(path: Path, value: number | undefined, report: Report): void {
  if (value === undefined) return;
  if (!(value < 0 || value > 100 || (value > 0 && value < 0.0001))) return;
  report({ path, message: `invalid percentage ${value}`, hint: "use 0, or 0.0001 to 100" });
}

/** Problem paths are relative to the HTTP route. */
export const HTTP_FAULT_RULES: readonly PartRule<HTTPRoute>[] = [
  fault,
  abortType,
  directResponse,
  responseSize,
  HTTP_RETRIES_RULE,
  deprecatedPercent,
];
