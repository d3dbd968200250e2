/**
 * Gives each site with a problem one card. The receiver's alerts about the site's source go into
 * that card, because several of them often have one cause.
 */
import { type FleetSite, ownerOfSite, type SiteProblem } from "../../../base/model/fleet.ts";
import { countBroken, summarizeServices } from "../../../sites/fleet/harm.ts";
import { countOtherProblems, leadingProblem, problemText } from "../../../sites/fleet/query.ts";
import type { PageInput } from "../page_input.ts";
import { receiverFlagsOf, withReceiverFlags } from "../receiver_commands.ts";
import { byUrgency, count } from "./markup.ts";
import type { PageProblem } from "./page_problem.ts";
import { INCOMPLETE, siteName, siteUrl } from "./site_summary.ts";

/** A site's own problems already name the objects of these alerts. */
const REPEATED_ALERTS: readonly unknown[] = ["exceedsGrants", "hostContested"];

/**
 * Returns the problems of the instance, and then the card of each site in the fleet's order. Those
 * of `problems` whose `source` is a site appear only in its card.
 */
export function withSiteCards(
  problems: readonly PageProblem[],
  input: PageInput,
): readonly PageProblem[] {
  const { fleet } = input;
  if (fleet === undefined) return problems;
  const siteOf = new Map<string | undefined, FleetSite>();
  for (const site of fleet.sites) {
    siteOf.set(site.source, site);
    if (site.isConnected && !siteOf.has(ownerOfSite(site))) siteOf.set(ownerOfSite(site), site);
  }
  const bySite = Map.groupBy(problems, ({ source }) => siteOf.get(source));
  const { incomplete: reason } = fleet;
  const incomplete: PageProblem[] = reason === undefined
    ? []
    : [{ tone: "warn", title: INCOMPLETE, reason, more: "fleet" }];
  const cards = fleet.sites.flatMap((site) => cardOf(site, bySite.get(site) ?? [], input) ?? []);
  return [...bySite.get(undefined) ?? [], ...incomplete, ...cards];
}

/** Returns the `namespace/name` of the objects whose refusal the card of a site stands for. */
export function namesRefusedToSites({ fleet, sources }: PageInput): ReadonlySet<string> {
  const failing = fleet?.sites.filter(({ problems }) => problems.length > 0) ?? [];
  const withCard = new Set(failing.flatMap((site) => [site.source, ownerOfSite(site)]));
  const blocked = sources.blocked?.().filter(({ source = "" }) => withCard.has(source)) ?? [];
  return new Set(blocked.flatMap(({ blocks }) => blocks.listed.map(({ name }) => name)));
}

function cardOf(
  site: FleetSite,
  ofSource: readonly PageProblem[],
  input: PageInput,
): PageProblem | undefined {
  // The alert of a hold says the same as its blocked objects, and has the command that confirms it.
  const isOnlyHeld = ofSource.some(({ kind }) => kind === "held") && isHold(leadingProblem(site));
  const own = isOnlyHeld ? undefined : ownProblem(site, input);
  const others = ofSource.filter(({ kind }) => own === undefined || !REPEATED_ALERTS.includes(kind))
    .sort(byUrgency);
  const all = (own === undefined ? others : [own, ...others]).map((one) =>
    withShortName(one, site)
  );
  const [first, ...also] = all;
  if (first === undefined) return undefined;
  return {
    ...first,
    tone: all.some(({ tone }) => tone === "bad") ? "bad" : "warn",
    title: `Site ${siteName(site)} ${verbOf(site)}`,
    services: summarizeServices(site),
    ...(also.length > 0 && { also }),
    removes: all.find(({ removes }) => removes)?.removes,
    action: all.find(({ action }) => action)?.action,
    more: siteUrl(site),
  };
}

function ownProblem(site: FleetSite, { status, fleet }: PageInput): PageProblem | undefined {
  const isAway = site.state === "disconnected";
  // A replica with an incomplete list cannot tell a site that is down from one that has moved.
  if (isAway && status.replica && fleet?.incomplete) return undefined;
  if (!isAway && site.problems.length === 0) return undefined;
  const completed = withReceiverFlags(site, receiverFlagsOf(status));
  const problem = leadingProblem(completed)!;
  const others = countOtherProblems(completed, problem);
  const isHarmed = countBroken(site) > 0;
  return {
    tone: isHarmed || site.state === "error" ? "bad" : "warn",
    title: siteName(site),
    reason: problemText(problem) + (others > 0 ? ` (and ${count(others, "more problem")})` : ""),
    isWhole: true,
    since: isAway ? site.lastContact : undefined,
    advice: problem.remedy,
  };
}

function isHold(problem: SiteProblem | undefined): boolean {
  return problem?.kind === "blocked" && problem.message.startsWith("blocked (held)");
}

function verbOf({ state }: FleetSite): string {
  if (state === "error") return "has an error";
  return state === "ok" ? "needs attention" : `is ${state}`;
}

function withShortName(problem: PageProblem, site: FleetSite): PageProblem {
  const reason = problem.reason.replaceAll(`source ${site.source} `, () => `site ${site.name} `);
  return { ...problem, reason };
}
