/**
 * Translates retry policies for gRPC clients (gRFC A44).
 *
 * @module
 */
import type { HTTPRetry, Partially, RetryPolicy } from "../../wire/messages.ts";
import { clampedDuration } from "../shared/durations.ts";

export interface GrpcRetries {
  /** Undefined if calls are not retried. */
  readonly policy: Partially<RetryPolicy> | undefined;
  /** Descriptions of the unsupported retry settings. */
  readonly unserved: readonly string[];
}

/** The `retryOn` conditions that every gRPC library supports. */
const REASONS: ReadonlySet<string> = new Set([
  "cancelled",
  "deadline-exceeded",
  "internal",
  "resource-exhausted",
  "unavailable",
]);

/** The supported subset of Istio's defaults, for routes that set `attempts` but not `retryOn`. */
const USUAL_REASONS = ["unavailable", "cancelled"];

/** Connection-level conditions, which gRPC clients always retry transparently. */
const OF_CONNECTIONS: ReadonlySet<string> = new Set(["connect-failure", "refused-stream"]);

/** Converts an Istio retry policy and lists the settings that gRPC clients do not support. */
export function grpcRetries(written: HTTPRetry): GrpcRetries {
  const { attempts, retryOn, perTryTimeout, backoff } = written;
  if (attempts <= 0) return { policy: undefined, unserved: [] };
  const parts = retryOn.split(",").map((part) => part.trim()).filter((part) => part !== "");
  const reasons = retryOn === "" ? USUAL_REASONS : parts.filter((part) => REASONS.has(part));
  const lost = parts.filter((part) => !REASONS.has(part) && !OF_CONNECTIONS.has(part));
  const unserved = [
    ...(lost.length === 0 ? [] : [`retryOn ${lost.join(", ")}`]),
    ...(perTryTimeout === undefined ? [] : ["perTryTimeout"]),
    ...(written.retryRemoteLocalities?.value === true ? ["retryRemoteLocalities"] : []),
  ];
  if (reasons.length === 0) return { policy: undefined, unserved };
  const baseInterval = clampedDuration(backoff);
  const policy: Partially<RetryPolicy> = {
    retryOn: reasons.join(","),
    numRetries: { value: attempts },
    ...(baseInterval === undefined ? {} : { retryBackOff: { baseInterval } }),
  };
  return { policy, unserved };
}
