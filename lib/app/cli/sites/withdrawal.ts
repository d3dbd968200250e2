/** Records and explains what new grants of a site withdraw. */
import { matchesAny } from "../../../base/util/pattern.ts";
import { shellWord } from "../../../base/util/shell.ts";
import type { SiteGrants } from "../../../sites/enrol/record.ts";
import { rememberHosts } from "../../../sources/grants/earlier_hosts.ts";

export function recordWithdrawals(before: SiteGrants | undefined, after: SiteGrants): SiteGrants {
  const withdrawnHosts = rememberHosts(before?.withdrawnHosts, before?.hosts)
    .filter((host) => !matchesAny(after.hosts ?? [], host));
  return withdrawnHosts.length === 0 ? after : { ...after, withdrawnHosts };
}

/** `name` is the site as the user has named it. */
export function describeWithdrawals(name: string, before: SiteGrants, after: SiteGrants): string[] {
  const lines = describeHosts(name, before, after);
  const lost = [
    ...before.namespaces.filter((one) => !matchesAny(after.namespaces, one)),
    ...before.kinds.filter((one) => !after.kinds.includes(one)),
  ];
  if (lost.length > 0) {
    lines.push(
      `Withdrew ${lost.join(", ")}. Those objects are deleted, unless the guard holds that.`,
    );
  }
  if (before.endpointRanges !== undefined && after.endpointRanges === undefined) {
    lines.push(`Its endpoints are no longer limited to ${before.endpointRanges.join(", ")}.`);
  }
  return lines;
}

function describeHosts(name: string, before: SiteGrants, after: SiteGrants): string[] {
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
