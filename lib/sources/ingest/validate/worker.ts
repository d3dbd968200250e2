/** The worker's side of push validation. */
import { validatePush } from "./validate_push.ts";
import { buffersOf, packResult, type ValidationReply, type ValidationRequest } from "./messages.ts";

/** The subset of a worker's global scope that is used here. */
export interface ValidationScope {
  addEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  postMessage(message: ValidationReply, transfer: Transferable[]): void;
}

/**
 * Answers each {@link ValidationRequest} sent to this worker and ignores other messages. Call it
 * once, when the worker starts.
 */
export function startValidationWorker(scope: ValidationScope): void {
  scope.addEventListener("message", ({ data }: MessageEvent<{ readonly kind: string }>) => {
    if (data.kind === "validate") handleRequest(scope, data as ValidationRequest);
  });
}

function handleRequest(scope: ValidationScope, { id, bytes, options }: ValidationRequest): void {
  try {
    const result = packResult(validatePush(bytes, options));
    scope.postMessage({ kind: "validated", id, result }, buffersOf(result));
  } catch (error) {
    const message = error instanceof Error ? error.stack ?? error.message : String(error);
    scope.postMessage({ kind: "failed", id, message }, []);
  }
}
