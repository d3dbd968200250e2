/**
 * A host such as `a.b.shop.svc.cluster.local` needs a grant, but release 0.3.0 served it without
 * one. A host that is served for that reason keeps getting endpoints, whereas a host whose grant
 * was revoked must not. To tell the two apart, this file remembers the host grants that a source
 * has had.
 */
import type { SourceGrants } from "./rights.ts";

/** The oldest are forgotten first. */
const MAX_REMEMBERED = 200;

const CAN_MATCH_DOTTED_HOST = /\*|\.[^.]+\.[^.]+\.svc\b/;

export function rememberHosts(
  earlier: readonly string[] = [],
  granted: readonly string[] = [],
): string[] {
  const added = granted.filter((host) => CAN_MATCH_DOTTED_HOST.test(host));
  return [...earlier.filter((host) => !added.includes(host)), ...added].slice(-MAX_REMEMBERED);
}

/** Adds the remembered hosts to the revoked ones. A host that is still granted is unaffected. */
export function withEarlierHosts(grants: SourceGrants, hosts: readonly string[]): SourceGrants {
  if (hosts.length === 0) return grants;
  return { ...grants, withdrawnHosts: [...grants.withdrawnHosts ?? [], ...hosts] };
}
