/** Builds Envoy retry policies. */
import {
  type HTTPRetry,
  type NamedExtension,
  type Partially,
  previousHostsCodec,
  previousPrioritiesCodec,
  type RetryPolicy,
} from "../../../base/wire/messages.ts";
import { clampedDuration } from "../shared/durations.ts";

const PREVIOUS_HOSTS: NamedExtension = {
  name: "envoy.retry_host_predicates.previous_hosts",
  typedConfig: previousHostsCodec.pack({}),
};

/** Moves retries to an untried priority every `updateFrequency` attempts. */
function previousPriorities(updateFrequency: number): NamedExtension {
  return {
    name: "envoy.retry_priorities.previous_priorities",
    typedConfig: previousPrioritiesCodec.pack({ updateFrequency }),
  };
}

/**
 * The default policy. It retries requests that no endpoint received or accepted, on another
 * endpoint and if possible in another failover locality. Ejected endpoints of a failed locality are
 * readmitted periodically, and would otherwise receive every attempt.
 */
export const DEFAULT_RETRIES: Partially<RetryPolicy> = {
  retryOn: "connect-failure,refused-stream,reset-before-request",
  numRetries: { value: 2 },
  retryPriority: previousPriorities(1),
  retryHostPredicate: [PREVIOUS_HOSTS],
  hostSelectionRetryMaxAttempts: 5,
};

/** The default policy for consistent hashing, where retrying on another endpoint would be wrong. */
const SAME_HOST_RETRIES: Partially<RetryPolicy> = { ...DEFAULT_RETRIES, retryHostPredicate: [] };

/** Disables retries, overriding the virtual host's policy. */
const NO_RETRIES: Partially<RetryPolicy> = { numRetries: { value: 0 } };

/** Istio's default conditions, for routes that set `attempts` but not `retryOn`. */
const DEFAULT_CONDITIONS =
  "connect-failure,refused-stream,unavailable,cancelled,retriable-status-codes";

const STATUS_CODES = "retriable-status-codes";

/**
 * Converts a route's retry policy as Istio does. Returns undefined to inherit the virtual host's
 * policy. Set `hashed` if the route uses consistent hashing.
 */
export function retryPolicy(
  retries: HTTPRetry | undefined,
  hashed: boolean,
): Partially<RetryPolicy> | undefined {
  if (retries === undefined) return hashed ? SAME_HOST_RETRIES : undefined;
  const { attempts, retryRemoteLocalities, retryIgnorePreviousHosts } = retries;
  if (attempts <= 0) return NO_RETRIES;
  const { reasons, codes } = parseRetryOn(retries.retryOn);
  const avoidPreviousHosts = retryIgnorePreviousHosts?.value ?? !hashed;
  const baseInterval = clampedDuration(retries.backoff);
  return {
    retryOn: reasons,
    numRetries: { value: attempts },
    perTryTimeout: clampedDuration(retries.perTryTimeout),
    retryPriority: retryRemoteLocalities?.value === true ? previousPriorities(2) : undefined,
    retryHostPredicate: avoidPreviousHosts ? [PREVIOUS_HOSTS] : [],
    hostSelectionRetryMaxAttempts: 5,
    retriableStatusCodes: codes,
    retryBackOff: baseInterval && { baseInterval },
  };
}

/** Splits `retryOn` into conditions and numeric status codes. */
function parseRetryOn(
  text: string,
): { readonly reasons: string; readonly codes: readonly number[] } {
  if (text === "") return { reasons: DEFAULT_CONDITIONS, codes: [] };
  const parts = text.split(",").map((part) => part.trim()).filter((part) => part !== "");
  const codes = parts.filter((part) => /^[1-5]\d\d$/.test(part)).map(Number);
  const reasons = parts.filter((part) => !/^\d+$/.test(part));
  if (codes.length > 0 && !reasons.includes(STATUS_CODES)) reasons.push(STATUS_CODES);
  return { reasons: reasons.join(","), codes };
}
