/**
 * Rules for faults, answers and retries of an HTTP route.
 *
 * @module
 */
import type { HTTPRoute } from "../../../wire/istio.ts";
import { checkDuration } from "../syntax/durations.ts";
import { enumerate, quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import type { Path, Report } from "../rule.ts";

/** Codes of gRPC by the names that Envoy is told them by. */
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

/** Conditions on which Envoy tries again. */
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

/** Ranges of the status codes that Go has a text for. */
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
      report({ path: ["fault"], message: "a fault is an abort, a delay, or both" });
    }
    checkPercentage(["fault", "abort", "percentage"], abort?.percentage?.value, report);
    checkPercentage(["fault", "delay", "percentage"], delay?.percentage?.value, report);
    const path = ["fault", "abort"];
    if (abort?.grpcStatus !== undefined && !GRPC_STATUSES.includes(abort.grpcStatus)) {
      const message = `${quote(abort.grpcStatus)} is no status of gRPC`;
      report({ path: [...path, "grpcStatus"], message, hint: `as UNAVAILABLE or NOT_FOUND` });
    }
    if (abort?.http2Error !== undefined) {
      report({ path: [...path, "http2Error"], message: "Istio has no aborts by HTTP/2 error yet" });
    }
    if (abort?.httpStatus !== undefined) {
      checkStatus([...path, "httpStatus"], abort.httpStatus, report);
    }
    checkDuration(["fault", "delay", "fixedDelay"], delay?.fixedDelay, report);
    if (delay?.exponentialDelay !== undefined) {
      const at = ["fault", "delay", "exponentialDelay"];
      report({ path: at, message: "Istio has no such delays yet", hint: "write fixedDelay" });
    }
  },
};

const abortType: PartRule<HTTPRoute> = {
  // Istio would warn of it, but loses what it has to say on the way.
  id: "pinnace/http-abort-type",
  severity: "warning",
  check: ({ fault }, report) => {
    const abort = fault?.abort;
    if (abort === undefined) return;
    const { grpcStatus, http2Error, httpStatus } = abort;
    if ([grpcStatus, http2Error, httpStatus].some((how) => how !== undefined)) return;
    report({
      path: ["fault", "abort"],
      message: "the abort does not say how",
      hint: "give httpStatus, or grpcStatus",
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
    report({ path: ["directResponse", "body"], message: "the body has more than 1 MiB" });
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
      message: "the body has more than 100 KiB, which goes to every proxy with each push",
    });
  },
};

function bodySize(
  body: { readonly string?: string; readonly bytes?: Uint8Array } | undefined,
): number {
  return body?.bytes?.length ?? new TextEncoder().encode(body?.string ?? "").length;
}

const retries: PartRule<HTTPRoute> = {
  id: "istio/http-retries",
  severity: "error",
  check: ({ retries }, report) => {
    if (retries === undefined) return;
    const { attempts, perTryTimeout, retryOn, retryRemoteLocalities, backoff } = retries;
    const more = perTryTimeout !== undefined || retryOn !== "" ||
      retryRemoteLocalities !== undefined;
    if (attempts < 0) report({ path: ["retries", "attempts"], message: "it must not be negative" });
    if (attempts === 0 && more) {
      const message = "nothing is tried again with 0 attempts, but there is more said of it";
      report({ path: ["retries", "attempts"], message, hint: "give 1 or more, or nothing else" });
    }
    checkDuration(["retries", "perTryTimeout"], perTryTimeout, report);
    checkDuration(["retries", "backoff"], backoff, report);
    for (const condition of retryOn === "" ? [] : retryOn.split(",")) {
      if (RETRY_CONDITIONS.includes(condition) || isKnownStatus(condition)) continue;
      report({
        path: ["retries", "retryOn"],
        message: `${quote(condition)} is nothing to try again on`,
        hint: `a status of HTTP, or ${enumerate(RETRY_CONDITIONS)}, without blanks`,
      });
    }
  },
};

/** As the analyzer of `istioctl` (IST0002). */
const oldPercent: PartRule<HTTPRoute> = {
  id: "pinnace/fault-percent",
  severity: "warning",
  check: ({ fault }, report) => {
    const percent = fault?.delay?.percent ?? 0;
    if (percent <= 0) return;
    report({
      path: ["fault", "delay", "percent"],
      message: "`percent` is out of use",
      hint: `write percentage: { value: ${percent} }`,
    });
  },
};

function isKnownStatus(text: string): boolean {
  if (!/^[+-]?[0-9]+$/.test(text)) return false;
  const status = Number(text);
  return HTTP_STATUSES.some(([first, last]) => status >= first && status <= last);
}

function checkStatus(path: Path, status: number, report: Report): void {
  if (status >= 200 && status <= 600) return;
  report({ path, message: `${status} is no status to answer with`, hint: "200 to 599" });
}

function checkPercentage(path: Path, value: number | undefined, report: Report): void {
  if (value === undefined) return;
  if (!(value < 0 || value > 100 || (value > 0 && value < 0.0001))) return;
  report({ path, message: `${value} is no share in percent`, hint: "0, or 0.0001 to 100" });
}

/** Rules for an HTTP route; paths are relative to it. */
export const HTTP_FAULT_RULES: readonly PartRule<HTTPRoute>[] = [
  fault,
  abortType,
  directResponse,
  responseSize,
  retries,
  oldPercent,
];
