/** Quotes untrusted names for use in messages. */

/** Longer names are truncated to this many characters. */
const MAX_QUOTED_LENGTH = 200;

/** Returns the name as a JSON string, truncated if it is very long. */
export function quote(name: string): string {
  return JSON.stringify(
    name.length <= MAX_QUOTED_LENGTH ? name : `${name.slice(0, MAX_QUOTED_LENGTH)}…`,
  );
}
