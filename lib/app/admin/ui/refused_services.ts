/** The services that a receiver refuses, which the list of services shows although none is served. */
import { type FleetSite, ownerOfSite, type SiteProblem } from "../../../base/model/fleet.ts";
import { truncate } from "../../../base/util/text.ts";
import { entriesOf } from "../../../core/rollout/overlay.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { sourceOf } from "../../../core/snapshot/snapshot.ts";
import { refusedServices } from "../../../sites/fleet/blocked.ts";
import { badge, detail, link, type MarkupContent, prose } from "./markup.ts";
import { type PageInput, searchFor } from "./page.ts";
import { siteLink, siteUrl } from "./site_summary.ts";

/** The site's own page has the whole reason. In UTF-16 code units. */
const MAX_REASON_LENGTH = 140;

export interface Refusal {
  readonly name: string;
  readonly site: FleetSite;
  /** Absent for the services beyond those that the fleet explains. */
  readonly problem: SiteProblem | undefined;
  /** Whether an earlier version from the same site is served. */
  readonly isServed: boolean;
}

/** Returns those that match the search. The members of an HA site have one between them. */
export function refusalsOf({ fleet, snapshot, query }: PageInput): Refusal[] {
  const matches = searchFor(query);
  const found = new Map<string, Refusal>();
  for (const site of fleet?.sites ?? []) {
    const owner = ownerOfSite(site);
    for (const [name, problem] of refusedServices(site)) {
      const isServed = snapshot !== undefined && entriesOf(snapshot).get(name) !== undefined &&
        sourceOf(snapshot.origins, SERVICE_ENTRY, name) === owner;
      if (!isServed && !matches(() => `${name} ${owner}`)) continue;
      found.set(`${name} ${owner}`, { name, site, problem, isServed });
    }
  }
  return [...found.keys()].sort().map((key) => found.get(key)!);
}

/** Has the columns of the list of services. */
export function refusalRow(refusal: Refusal): MarkupContent[] {
  const { name, site, problem } = refusal;
  const reason = problem && prose(truncate(problem.message, MAX_REASON_LENGTH));
  return [
    link(siteUrl(site), name),
    [badge({ tone: "bad", label: "Refused" }), detail(reason)],
    false,
    false,
    siteLink(site),
    badge({ tone: "idle", label: "Nobody" }),
  ];
}

/** For the row of a service whose earlier version is served. */
export function refusedEdit({ site }: Refusal): MarkupContent {
  return [
    badge({ tone: "bad", label: "Edit refused" }),
    detail(link(siteUrl(site), "an earlier version is served")),
  ];
}
