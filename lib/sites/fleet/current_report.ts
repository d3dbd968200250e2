/**
 * A site's report is what one edge knew when it sent it. This file replaces the parts of which the
 * receiver knows better, before the site's state and its services' states are derived from it.
 */
import type { SiteContact, SiteProblem, SiteReport } from "../../base/model/fleet.ts";
import { isBypassed } from "../../base/model/standby.ts";
import { isRefusedObject } from "./remedies.ts";

export function withCurrentReport(contact: SiteContact): SiteContact {
  const { report, isConnected, observed = [], standby } = contact;
  if (report === undefined) return contact;
  if (isCarriedByStandby(contact)) {
    return { ...contact, report: withBackendsOf(standby!.report!, report) };
  }
  // An object can take over a name while its site is away, and no report then says so.
  const mayBeServed = !isConnected && !observed.some(isRefusedObject);
  return mayBeServed ? { ...contact, report: withoutRefusals(report) } : contact;
}

export function isCarriedByStandby({ isConnected, report, standby, tunnel }: SiteContact): boolean {
  return isConnected && tunnel?.state === "up" && isBypassed(report, standby);
}

/** The active machine's tunnel and checks say nothing of calls that pass through the standby. */
function withBackendsOf(carrier: SiteReport, active: SiteReport): SiteReport {
  const isOfBackends = ({ kind }: SiteProblem): boolean => kind === "tunnel" || kind === "health";
  const problems = [
    ...active.problems.filter((one) => !isOfBackends(one)),
    ...carrier.problems.filter(isOfBackends),
  ];
  const counts = { ...active.counts, unhealthyEndpoints: carrier.counts.unhealthyEndpoints };
  return { ...active, problems, counts, health: carrier.health };
}

function withoutRefusals(report: SiteReport): SiteReport {
  const { health, problems, counts } = report;
  if (health?.refused === undefined && !problems.some(isRefusedObject)) return report;
  const groups = health?.groups.map(({ isRefused: _, ...group }) => group) ?? [];
  return {
    ...report,
    problems: problems.filter((one) => !isRefusedObject(one)),
    counts: { ...counts, blockedObjects: 0 },
    ...(health && { health: { ...health, groups, refused: undefined } }),
  };
}
