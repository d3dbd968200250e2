/** Recognizes the error for a message that exceeds the size limit of either side. */

/** Returns the error with its remedy, or undefined if it is another error. */
export function explainTooLarge(failure: string): string | undefined {
  if (!/^RESOURCE_EXHAUSTED.*(larger than|exceeds maximum size)/.test(failure)) return undefined;
  return `${failure}; raise the message size limit of the receiving side (limits.message in Pinnace)`;
}
