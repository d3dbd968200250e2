/** The only error type that the codec throws. */

/**
 * Thrown for malformed bytes or a value that cannot be encoded. `message` gives the message type
 * and the reason; `cause` is the underlying error, if any.
 */
export class WireError extends Error {
  override readonly name = "WireError";
}
