/** The caller's proxy cannot be found or read, and trying again would not help. */
export class CallerError extends Error {
  override readonly name = "CallerError";

  constructor(message: string, readonly remedy: string) {
    super(message);
  }
}
