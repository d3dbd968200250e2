/**
 * What the name of a source rests on.
 *
 * @module
 */

const PROOFS: ReadonlySet<string> = new Set(["uri", "dns", "token", "jwt"]);

/** Whether a name that came about like this (`uri`, `dns`, `token`, `jwt`, `instance`, `address`) is proved, so that nobody else can take it. */
export function isProof(namedBy: string | undefined): boolean {
  return PROOFS.has(namedBy ?? "");
}
