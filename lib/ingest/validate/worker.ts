/**
 * The worker's side of push validation.
 *
 * @module
 */
import { validatePush } from "./validate_push.ts";
import { buffersOf, type JudgeReply, type JudgeRequest, packJudgement } from "./messages.ts";

/** The subset of a worker's global scope that is used here. */
export interface JudgeScope {
  addEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  postMessage(message: JudgeReply, transfer: Transferable[]): void;
}

/**
 * Answers each {@link ValidationRequest} sent to this worker and ignores other messages. Call it
 * once, when the worker starts.
 */
export function startValidationWorker(scope: JudgeScope): void {
  scope.addEventListener("message", ({ data }: MessageEvent<{ readonly kind: string }>) => {
    if (data.kind === "validate") answer(scope, data as JudgeRequest);
  });
}

function answer(scope: JudgeScope, { id, bytes, options }: JudgeRequest): void {
  try {
    const judgement = packJudgement(validatePush(bytes, options));
    scope.postMessage({ kind: "validated", id, judgement }, buffersOf(judgement));
  } catch (error) {
    const message = error instanceof Error ? error.stack ?? error.message : String(error);
    scope.postMessage({ kind: "failed", id, message }, []);
  }
}
