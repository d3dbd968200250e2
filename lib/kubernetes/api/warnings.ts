/**
 * Logs the API server's warnings, such as those of an admission policy in `Warn` mode.
 * https://kubernetes.io/blog/2020/09/03/warnings/
 */
import { Buffer } from "node:buffer";
import { truncate } from "../../base/util/text.ts";
import type { Logger } from "../../base/log/log.ts";

/** A warning may name its object, so there can be one for each. */
const MAX_WARNINGS = 100;
const MAX_LENGTH = 1000;

/** Kubernetes uses the code 299. https://www.rfc-editor.org/rfc/rfc7234#section-5.5 */
const WARNING = /299 \S+ "((?:[^"\\]|\\.)*)"/g;

/** Returns a function that takes `Warning` headers, and logs each distinct text once. */
export function warningLog(log: Pick<Logger, "warn">): (header: string) => void {
  const seen = new Set<string>();
  return (header) => {
    // Header values arrive as Latin-1, but the server writes UTF-8.
    const decoded = Buffer.from(header, "latin1").toString();
    for (const [, quoted] of decoded.matchAll(WARNING)) {
      const warning = truncate(quoted!.replace(/\\(.)/g, "$1"), MAX_LENGTH);
      if (seen.has(warning) || seen.size === MAX_WARNINGS) continue;
      seen.add(warning);
      log.warn("the API server sent a warning", { warning });
      if (seen.size === MAX_WARNINGS) log.warn("further warnings of the API server are not logged");
    }
  };
}
