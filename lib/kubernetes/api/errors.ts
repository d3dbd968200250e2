/** The two ways in which a call to the API server fails. */

/** The server answered with an error that concerns this request. */
export class ApiError extends Error {
  override readonly name = "ApiError";

  /** `message` is the server's own. */
  constructor(readonly status: number, message: string) {
    super(message);
  }
}

/** Why the server cannot be used. */
export interface Outage {
  /** The step of `pinnace check` that failed. Absent after a timeout, which may concern any. */
  readonly step?: "tcp" | "proxy" | "tls" | "authentication" | "protocol";
  readonly reason: string;
  readonly remedy?: string;
}

/** The server cannot be used at all: no connection, no answer, or rejected credentials. */
export class OutageError extends Error {
  override readonly name = "OutageError";

  constructor(server: string, readonly outage: Outage) {
    const { reason, remedy } = outage;
    super(`${server}: ${reason}${remedy === undefined ? "" : `; ${remedy}`}`);
  }
}

/** A reply is over a size limit, or is not what an API server sends. */
export class ReplyError extends OutageError {
  constructor(server: string, readonly code: "tooLarge" | "malformed", outage: Outage) {
    super(server, { step: "protocol", ...outage });
  }
}

/** Whether `error` is a response with one of these HTTP statuses. */
export function hasStatus(error: unknown, ...statuses: readonly number[]): error is ApiError {
  return error instanceof ApiError && statuses.includes(error.status);
}
