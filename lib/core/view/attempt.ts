/** Isolates failures to translate a service into xDS resources. */
import { errorMessage } from "../../base/util/error_message.ts";
import type { ViewFinding } from "./translator.ts";

/**
 * Returns the result of `make`, or of `onError` if it throws. Remote sources can send unexpected
 * input, and one service that fails to translate must not affect the others or crash the process.
 */
export function attempt<Result>(make: () => Result, onError: (reason: string) => Result): Result {
  try {
    return make();
  } catch (error) {
    return onError(errorMessage(error));
  }
}

/** Returns the finding for a service that could not be translated. */
export function failureFinding(key: string, reason: string): ViewFinding {
  const message = `cannot be served: ${reason}; fix the value named in the error`;
  return { key, rule: "view/failed", message };
}
