/** Distinguishes authenticated source names from self-declared ones. */

const AUTHENTICATED_METHODS: ReadonlySet<string> = new Set(["uri", "dns", "token", "jwt"]);

/**
 * Whether a name established by this method is authenticated, so that no other source can claim it.
 * True for `uri`, `dns`, `token` and `jwt`; false for `instance` and `address`.
 */
export function isAuthenticatedBy(namedBy: string | undefined): boolean {
  return AUTHENTICATED_METHODS.has(namedBy ?? "");
}
