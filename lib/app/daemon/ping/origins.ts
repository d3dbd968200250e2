/** The first step of `ping`: who declares a service, or why nobody seems to. Does no I/O. */
import { listFirst, plural } from "../../../base/util/text.ts";
import { problemText } from "../../../sites/fleet/query.ts";
import { type FleetSite, SITE_SCHEME } from "../../../base/model/fleet.ts";
import {
  type CheckStep,
  failed,
  ok,
  unverified,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { suggestService } from "../find_service.ts";
import { isPrimaryFault } from "./primary.ts";
import type { Origin, PingDestination, PingProblem } from "./destination.ts";
import type { PingStep } from "./predictions.ts";
import { DELAYS, remedyOf } from "./unapplied.ts";
import { unencryptedSubject } from "../../../base/model/wire_phrases.ts";
import { withAwaitedCause } from "../../../sites/fleet/blocked.ts";

/** The most sites or problems that get a step of their own. */
const MAX_LISTED = 5;

const RECONNECT = "start its edge, or run `pinnace check` there to see why it cannot connect";

/** Describes the source with this name, which may be an HA site. */
export function siteOrigin(source: string, sites: readonly FleetSite[]): Origin {
  const members = sites.filter((site) =>
    site.source === source || SITE_SCHEME + site.memberOf === source
  );
  const name = members[0]?.memberOf ?? members[0]?.name ?? source;
  return { name, members, step: connectionStep(name, members) };
}

function connectionStep(name: string, members: readonly FleetSite[]): CheckStep {
  if (members.length === 0) {
    const detail =
      `${name} declares it, but is no site of a receiver here, so its state is unknown`;
    return unverified("site", detail, `run \`pinnace status\` on ${name}`);
  }
  if (members.some(({ isConnected }) => isConnected)) {
    return ok("site", `${name} declares it, and is connected`);
  }
  const { state, lastContact, refusal, standby } = members[0]!;
  if (state === "revoked") {
    return failed("site", `${name} declares it, but is revoked`, "invite the site again");
  }
  if (standby !== undefined) {
    const detail = `${name} declares it, but its ${standby.machine} machine only stands by`;
    return failed("site", detail, `run \`pinnace fleet ${name}\` for the cause and the remedy`);
  }
  const since = lastContact === undefined ? "" : `; it was last seen at ${lastContact}`;
  const refused = refusal === undefined ? "" : `; it is refused: ${refusal.reason}`;
  return failed("site", `${name} declares it, but is disconnected${since}${refused}`, RECONNECT);
}

/**
 * A shared host works while any of its sites does, so the others give only warnings. With
 * `outlastsSites`, all of them do.
 */
export function originSteps(origins: readonly Origin[], outlastsSites = false): CheckStep[] {
  const { lost = [], others = [] } = Object.groupBy(
    origins,
    ({ step }) => step.status === "failed" ? "lost" : "others",
  );
  const status = others.length === 0 && !outlastsSites ? "failed" : "warning";
  const steps = [
    ...lost.map(({ step }): CheckStep => ({ ...step, status })),
    ...others.map(({ step }) => step),
  ];
  if (steps.length <= MAX_LISTED) return steps;
  const total = `${plural(steps.length, "site")} declare it; ${lost.length} are not connected`;
  return [...steps.slice(0, MAX_LISTED), ok("site", total)];
}

export function problemsOf(sites: readonly FleetSite[]): PingProblem[] {
  return sites.flatMap(({ name, problems }) => problems.map((one) => ({ ...one, site: name })));
}

/** Returns warnings for the problems that may make a served service differ from its declaration. */
export function relatedProblems(
  key: string,
  origins: readonly Origin[],
  problems: readonly PingProblem[],
): PingStep[] {
  const names = siteNames(origins);
  const isSiteWide = ({ kind, subject, site }: PingProblem): boolean =>
    names.has(site) &&
    (kind === "config" || (kind === "tunnel" && !subject) || DELAYS.includes(subject ?? ""));
  return problems.filter((one) => nameIn(one) === key || isSiteWide(one))
    .filter(({ subject }) => subject !== unencryptedSubject(key))
    .filter((one) => !isPrimaryFault(one))
    .slice(0, MAX_LISTED)
    .map((one) => ({ ...problemStep("delivery", one), machinesStandIn: one.machinesStandIn }));
}

/** For a service that is served without TLS. Only its site knows that a blocked rule had any. */
export function unencryptedSteps(
  key: string,
  origins: readonly Origin[],
  { problems }: PingDestination,
): CheckStep[] {
  const names = siteNames(origins);
  const reported = problems
    .find(({ site, subject }) => names.has(site) && subject === unencryptedSubject(key));
  if (reported === undefined) return [];
  const block = problems.find(({ site, subject }) =>
    site === reported.site && subject === `DestinationRule ${key}`
  );
  const detail = `requests are not encrypted: the DestinationRule of ${reported.site} is blocked`;
  const remedy = block?.remedy ??
    `check that its \`kinds\` include DestinationRule, or run \`pinnace status\` on ${reported.site}`;
  return [failed("delivery", detail, remedy)];
}

function siteNames(origins: readonly Origin[]): ReadonlySet<string> {
  return new Set(origins.flatMap((one) => [one, ...one.members]).map(({ name }) => name));
}

/** Returns the steps for a query that matches no served service. One of them has failed. */
export function explainAbsence(query: string, destination: PingDestination): CheckStep[] {
  const { name, problems, services } = destination;
  const own = problems.filter((one) => concerns(one, query));
  const block = own.find(({ subject }) => subject?.startsWith(`${SERVICE_ENTRY} `));
  if (block !== undefined) {
    const ofSite = problems.filter(({ site }) => site === block.site);
    const detail = `${name} lacks it: ${problemText(withAwaitedCause(block, ofSite))}`;
    return [
      ok("site", `${block.site} declares it`),
      failed("delivery", detail, remedyOf(block)),
    ];
  }
  const error = own.find(({ kind }) => kind === "config");
  if (error !== undefined) return [{ ...problemStep("site", error), status: "failed" }];
  const detail = `${name} has no service ${query}, and knows of no site or file that declares it`;
  const remedy = `add it to \`services\` at its site, or correct the name: ` +
    suggestService(query, services);
  return [failed("site", detail, remedy), ...possibleCauses(query, destination)];
}

/** A receiver cannot see the services that a site has not sent, so any of these may hide one. */
function possibleCauses(query: string, { sites, problems }: PingDestination): CheckStep[] {
  const named = (state: FleetSite["state"]): string =>
    listFirst(sites.filter((site) => site.state === state).map(({ name }) => name), MAX_LISTED);
  const away = named("disconnected");
  const invited = named("invited");
  const join = "run the command that `pinnace invite` printed, and start the edge";
  const delays = problems.filter((problem) => mayHide(problem, query));
  const steps = [
    ...away ? [warning("site", `these sites are disconnected: ${away}`, RECONNECT)] : [],
    ...invited ? [warning("site", `these sites have not joined: ${invited}`, join)] : [],
    ...delays.slice(0, MAX_LISTED).map((one) => problemStep("site", one)),
  ];
  return steps.map((step) => ({ ...step, detail: `a possible cause: ${step.detail}` }));
}

/** An error in one service stops its whole file, and a blocked entry may have any host. */
function mayHide(problem: PingProblem, query: string): boolean {
  const { kind, severity, subject } = problem;
  if (nameIn(problem) === undefined) return kind === "alert" || severity === "error";
  const isEntry = kind === "blocked" && subject!.startsWith(`${SERVICE_ENTRY} `);
  return kind === "config" || (isEntry && query.includes("."));
}

/** A problem has the name of its object but not the hosts, unless its message quotes one. */
function concerns(problem: PingProblem, query: string): boolean {
  const key = nameIn(problem);
  if (key === undefined) return false;
  const [namespace, name] = key.split("/");
  const host = query.toLowerCase();
  return query === key || query === name || `${host}.`.startsWith(`${name}.${namespace}.`) ||
    (host.includes(".") && problem.message.split(/[^\w.*-]+/).includes(host));
}

/** Returns the `namespace/name` in a subject, which may start with a kind. */
function nameIn({ subject }: PingProblem): string | undefined {
  return /^(?:\w+ )?([^\s/]+\/[^\s/]+)$/.exec(subject ?? "")?.[1];
}

function problemStep(step: string, problem: PingProblem): CheckStep {
  return warning(step, `${problem.site}: ${problemText(problem)}`, remedyOf(problem));
}
