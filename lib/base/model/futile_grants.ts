/** Recognizes the reasons for which a receiver up to 0.7.0 suggests a grant that may not help. */
import { FUTILE_GRANT_PHRASES } from "./wire_phrases.ts";

export function futileGrantIn(reason: string): keyof typeof FUTILE_GRANT_PHRASES | undefined {
  if (reason.includes(FUTILE_GRANT_PHRASES.noEntry)) return "noEntry";
  // An entry with a wildcard does work with the grant, for the names that no Service has.
  const isClash = reason.includes(FUTILE_GRANT_PHRASES.ofService) && !reason.includes("*");
  return isClash ? "ofService" : undefined;
}
