/** The error of the commands that call the admin API. */

export interface AdminErrorOptions extends ErrorOptions {
  /** The HTTP status, or `none` if a request got no usable response. Absent if none was sent. */
  readonly status?: number | "none";
}

/** An admin API request failed or was rejected. The message is shown to the user. */
export class AdminError extends Error {
  override readonly name = "AdminError";
  readonly status: AdminErrorOptions["status"];

  constructor(message: string, options: AdminErrorOptions = {}) {
    super(message, options);
    this.status = options.status;
  }
}
