/** Translates retry policies for gRPC clients (gRFC A44). */
import type { HTTPRetry, Partially, RetryPolicy } from "../../../base/wire/messages.ts";
import { clampedDuration } from "../shared/durations.ts";
import type { FieldOmission } from "../rules/omission.ts";

export interface GrpcRetries {
  /** Undefined if calls are not retried. */
  readonly policy: Partially<RetryPolicy> | undefined;
  /** The unsupported retry settings. */
  readonly unserved: readonly FieldOmission[];
}

/** The `retryOn` conditions that every gRPC library supports. */
const SUPPORTED_CONDITIONS: ReadonlySet<string> = new Set([
  "cancelled",
  "deadline-exceeded",
  "internal",
  "resource-exhausted",
  "unavailable",
]);

/** The supported subset of Istio's defaults, for routes that set `attempts` but not `retryOn`. */
const DEFAULT_CONDITIONS = ["unavailable", "cancelled"];

/** Connection-level conditions, which gRPC clients always retry transparently. */
const CONNECTION_CONDITIONS: ReadonlySet<string> = new Set(["connect-failure", "refused-stream"]);

/**
 * Converts an Istio retry policy and lists the settings that gRPC clients do not support. With
 * `hasFailover`, they leave an unreachable locality without needing a retry.
 */
export function grpcRetries(retries: HTTPRetry, hasFailover = false): GrpcRetries {
  const { attempts, retryOn, perTryTimeout, backoff } = retries;
  if (attempts <= 0) return { policy: undefined, unserved: [] };
  const parts = retryOn.split(",").map((part) => part.trim()).filter((part) => part !== "");
  const conditions = retryOn === ""
    ? DEFAULT_CONDITIONS
    : parts.filter((part) => SUPPORTED_CONDITIONS.has(part));
  const unsupported = parts.filter((part) =>
    !SUPPORTED_CONDITIONS.has(part) && !CONNECTION_CONDITIONS.has(part)
  );
  const unserved: FieldOmission[] = [];
  const omit = (field: keyof HTTPRetry, what: string = field) =>
    unserved.push({ text: `the retry setting ${what}`, path: ["retries", field] });
  if (unsupported.length > 0) omit("retryOn", `retryOn ${unsupported.join(", ")}`);
  if (perTryTimeout !== undefined) omit("perTryTimeout");
  if (retries.retryRemoteLocalities?.value === true && !hasFailover) omit("retryRemoteLocalities");
  if (conditions.length === 0) return { policy: undefined, unserved };
  const baseInterval = clampedDuration(backoff);
  const policy: Partially<RetryPolicy> = {
    retryOn: conditions.join(","),
    numRetries: { value: attempts },
    ...(baseInterval === undefined ? {} : { retryBackOff: { baseInterval } }),
  };
  return { policy, unserved };
}
