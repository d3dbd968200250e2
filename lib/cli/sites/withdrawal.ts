/** Records and explains the hosts that new grants of a site withdraw. */
import { matchesAny } from "../../base/pattern.ts";
import { shellWord } from "../../base/shell.ts";
import type { SiteGrants } from "../../enrol/record.ts";

/** The oldest are forgotten first. */
const MAX_RECORDED = 200;

/**
 * Only the record tells a withdrawn host under the cluster's domain from one that 0.3.0 has served
 * without a grant, and that keeps getting endpoints.
 */
export function recordWithdrawals(before: SiteGrants | undefined, after: SiteGrants): SiteGrants {
  const all = new Set([...before?.withdrawnHosts ?? [], ...before?.hosts ?? []]);
  const withdrawnHosts = [...all].filter((host) => /\*|\.svc\b/.test(host))
    .filter((host) => !matchesAny(after.hosts ?? [], host)).slice(-MAX_RECORDED);
  return withdrawnHosts.length === 0 ? after : { ...after, withdrawnHosts };
}

/** Returns no lines if no host was withdrawn. `name` is the site as the user has named it. */
export function describeWithdrawals(name: string, before: SiteGrants, after: SiteGrants): string[] {
  const hosts = (before.hosts ?? []).filter((host) => !after.hosts?.includes(host));
  if (hosts.length === 0) return [];
  const site = shellWord(name);
  return [
    `Withdrew the grant for ${hosts.join(", ")}.`,
    "What the site already serves under that grant remains, and requests still reach its present",
    "endpoints. It can remove them, but can no longer add an endpoint or change a rule.",
    `\`pinnace fleet ${site}\` names those objects. To delete them, remove them at the site, or`,
    `cut off the whole site with \`pinnace revoke ${site} --remove\`.`,
  ];
}
