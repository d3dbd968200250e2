/**
 * Arranges the problems as the cards of the overview. The status only counts the sites with a
 * problem, so each gets a card from the fleet, which also takes the receiver's problems about it.
 */
import { type AlertKind, ALERTS } from "../../../base/model/alerts.ts";
import { type FleetSite, ownerOfSite } from "../../../base/model/fleet.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { countBroken } from "../../../sites/fleet/harm.ts";
import { leadingProblem, summarizeProblems } from "../../../sites/fleet/query.ts";
import type { PageInput } from "../page_input.ts";
import { headlineOf, type Problem, type ProblemCode } from "../problems/problem.ts";
import { groupProblems, problemsOf } from "../problems/problems.ts";
import { receiverFlagsOf, withReceiverFlags } from "../receiver_commands.ts";
import { byUrgency, type Tone } from "./markup.ts";
import { siteName } from "./site_summary.ts";

export interface Card {
  readonly tone: Tone;
  readonly title: string;
  readonly problems: readonly Problem[];
  readonly site?: FleetSite;
}

export const TONES: Readonly<Record<Problem["severity"], Tone>> = {
  error: "bad",
  warning: "warn",
  note: "idle",
};

/** The titles of the problems without a condition. The others have that of their alert. */
const TITLES: Readonly<Partial<Record<ProblemCode, string>>> = {
  configInvalid: "Edits to a file with an error do not apply",
  restartNeeded: "A restart is needed",
  backendsFailing: "Backends fail",
  slowLogin: "MySQL delays a health check",
  blocked: "A change is not delivered",
  filtered: "A service reaches no sink",
  finding: "A finding needs attention",
  withheld: "Peers are not being served",
  unread: "Nothing reads this receiver",
  noFailover: "The standby cannot take over",
  unacknowledged: "A peer is behind",
};

/** A site's own problems include these. */
const KNOWN_TO_FLEET: readonly ProblemCode[] = ["blocked", "backendsFailing", "exceedsGrants"];

export const problemsIn: (input: PageInput) => readonly Problem[] = cachedByIdentity((
  { status, now }: PageInput,
) => problemsOf(status, now));

/** Returns the worst first. */
export const cardsOf: (input: PageInput) => readonly Card[] = cachedByIdentity(arrange);

function arrange(input: PageInput): Card[] {
  const sites = input.fleet?.sites ?? [];
  const siteOf = new Map<string | undefined, FleetSite>();
  for (const site of sites) {
    siteOf.set(site.source, site).set(site.name, site);
    if (site.isConnected && !siteOf.has(ownerOfSite(site))) siteOf.set(ownerOfSite(site), site);
  }
  const bySite = Map.groupBy(
    problemsIn(input).filter(({ code }) => code !== "site"),
    ({ site, severity }) => severity === "note" ? undefined : siteOf.get(site),
  );
  return [
    ...groupProblems(bySite.get(undefined) ?? []).map((problems) => (
      { tone: TONES[problems[0]!.severity], title: titleOf(problems), problems }
    )),
    ...sites.flatMap((site) => siteCard(site, bySite.get(site) ?? [], input) ?? []),
  ].sort(byUrgency);
}

function titleOf(group: readonly Problem[]): string {
  const { code, severity, condition } = group[0]!;
  if (severity === "note") return "A change is in progress";
  if (condition !== undefined) return headlineOf(group).replace(/^the /, "The ");
  return TITLES[code] ?? ALERTS[code as AlertKind].title;
}

function siteCard(site: FleetSite, all: readonly Problem[], input: PageInput): Card | undefined {
  // The alert of a hold says the same as its blocked objects, and has the command that confirms it.
  const blocks = all.filter(({ code }) => code === "blocked");
  const isOnlyHeld = leadingProblem(site)?.kind === "blocked" && blocks.length > 0 &&
    blocks.every(({ causedBy }) => causedBy === "held");
  const own = isOnlyHeld ? undefined : ownProblem(site, input);
  const isKnown = ({ code, subject }: Problem): boolean =>
    KNOWN_TO_FLEET.includes(code) || site.problems.some((one) => one.subject === subject);
  const others = all.filter((one) => one.causedBy === undefined && !(own && isKnown(one)));
  const problems = own === undefined ? others : [own, ...others];
  if (problems.length === 0) return undefined;
  const tone = problems.some(({ severity }) => severity === "error") ? "bad" : "warn";
  return { tone, title: `Site ${siteName(site)} ${verbOf(site)}`, problems, site };
}

function ownProblem(site: FleetSite, { status, fleet }: PageInput): Problem | undefined {
  const isAway = site.state === "disconnected";
  if (isAway ? status.replica && fleet?.incomplete : site.problems.length === 0) return undefined;
  const completed = withReceiverFlags(site, receiverFlagsOf(status));
  return {
    code: "site",
    severity: countBroken(site) > 0 || site.state === "error" ? "error" : "warning",
    cause: summarizeProblems(completed),
    remedy: leadingProblem(completed)!.remedy,
    since: isAway ? site.lastContact : undefined,
  };
}

function verbOf({ state }: FleetSite): string {
  if (state === "error") return "has an error";
  return state === "ok" ? "needs attention" : `is ${state}`;
}
