/** The failure of an enrolment step. */

/** The message gives the cause, and `hint` the remedy. Neither contains a secret. */
export class EnrolError extends Error {
  override readonly name: string = "EnrolError";

  constructor(message: string, readonly hint: string) {
    super(message);
  }
}

/** The receiver has decided against a request, so repeating it cannot help. */
export class RefusalError extends EnrolError {
  override readonly name = "RefusalError";
}

/** There was no connection; a connection but no decision; or the answer to ask later. */
export type Setback = "unreachable" | "unanswered" | "busy";

/** The same request may succeed later. */
export class TransientError extends EnrolError {
  override readonly name = "TransientError";

  constructor(readonly setback: Setback, message: string, hint: string) {
    super(message, hint);
  }
}

/** Returns the cause of any error, with its remedy if it has one. */
export function withRemedy(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return "hint" in error ? `${error.message}; ${error.hint}` : error.message;
}
