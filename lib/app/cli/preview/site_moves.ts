/**
 * Each site fetches a merge in its own time. If one merge removes a host at one site and adds it at
 * another, the removal may come first, and the host is then gone. This file finds such removals.
 */
import { serviceOf } from "../../../base/model/cluster_move.ts";
import { type FleetSite, ownerOfSite } from "../../../base/model/fleet.ts";
import type { ShownObject, SourcePreview } from "../../../base/model/preview.ts";
import { siteNameOf } from "../../../base/model/site_move.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { blockedServices } from "../../../sites/fleet/blocked.ts";
import { movingServices } from "../../../sites/fleet/reported_services.ts";
import type { PreviewProblem } from "./report.ts";

export interface SiteChange extends Pick<SourcePreview, "before" | "after"> {
  readonly site: FleetSite;
}

/** Returns the sites that may take over a service which one of these changes removes. */
export function waitingSites(
  changes: readonly SiteChange[],
  sites: readonly FleetSite[],
): FleetSite[] {
  if (changes.every(({ before, after }) => hostsOnlyIn(before, after).size === 0)) return [];
  return sites.filter(({ report }) => movingServices(report?.health).length > 0);
}

/** Returns the problems by the site that would remove a service too early. */
export function earlyRemovals(
  changes: readonly SiteChange[],
  sites: readonly FleetSite[],
  runsItsFolder: (site: FleetSite) => boolean,
): Map<FleetSite, PreviewProblem[]> {
  const removals = new Map(changes.map((one) => [one.site, hostsOnlyIn(one.before, one.after)]));
  const additions = changes.flatMap(({ site, before, after }) =>
    Array.from(hostsOnlyIn(after, before), ([host, service]) => ({ site, host, service }))
  );
  const kept = new Set(
    changes.flatMap(({ site, before }) =>
      [...servicesByHost(before).keys()].filter((host) => !removals.get(site)!.has(host))
    ),
  );
  // Replicas name a shared host's other sites as affected, and a single receiver in its fleet.
  const isStillShared = (host: string): boolean =>
    kept.has(host) || sites.some((site) =>
      !removals.get(site)?.has(host) &&
      site.sharedHosts?.entries.some((one) => one.state === "serving" && one.hosts.includes(host))
    );
  // A receiver forgets what a site waits for when that site disconnects. An entry that is identical
  // to the served one is not blocked, so only the site's files show that it has been sent.
  const isWaiting = ({ site, service }: typeof additions[number]): boolean =>
    site.isConnected && (runsItsFolder(site) || isBlockedAt(site, service));
  const additionsByHost = Map.groupBy(additions, ({ host }) => host);
  return new Map(
    removals.entries().map(([from, removed]) => {
      const problems = new Map<string, PreviewProblem>();
      for (const [host, service] of removed) {
        const added = additionsByHost.get(host);
        if (added === undefined || added.some(isWaiting) || isStillShared(host)) continue;
        problems.getOrInsert(service, earlyRemoval(service, from, added[0]!.site));
      }
      return [from, [...problems.values()]];
    }),
  );
}

function isBlockedAt(site: FleetSite, service: string): boolean {
  return movingServices(site.report?.health).includes(service) ||
    blockedServices(site).has(service);
}

function earlyRemoval(service: string, from: FleetSite, to: FleetSite): PreviewProblem {
  const key = `movingFrom: ${siteNameOf(ownerOfSite(from))}`;
  return {
    code: "move",
    service,
    message: `${service} moves to ${to.name}, which is not waiting for it yet, so it would be ` +
      `unreachable from ${from.name}'s fetch until that of ${to.name}`,
    remedy: to.isConnected
      ? `use two pull requests: 1. add the service at ${to.name} with \`${key}\`, and wait for ` +
        `\`pinnace fleet --files --wait\`; 2. remove it at ${from.name}`
      : `start the edge of ${to.name}, and let it run the service with \`${key}\`; then remove ` +
        `it at ${from.name}`,
  };
}

/** Maps each host that only the first objects have to the name of its service. */
function hostsOnlyIn(
  objects: readonly ShownObject[],
  others: readonly ShownObject[],
): Map<string, string> {
  const known = servicesByHost(others);
  return new Map(servicesByHost(objects).entries().filter(([host]) => !known.has(host)));
}

function servicesByHost(objects: readonly ShownObject[]): Map<string, string> {
  return new Map(
    objects.filter(({ kind }) => kind === SERVICE_ENTRY).flatMap(({ name, spec }) =>
      (spec["hosts"] as readonly string[]).map((host) => [host.toLowerCase(), serviceOf(name)])
    ),
  );
}
