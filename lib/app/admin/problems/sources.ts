/** The problems of an instance's sources, and of a receiver's sites. */
import { plural } from "../../../base/util/text.ts";
import type { Status } from "../status_schema.ts";
import { checkCommand } from "./delivery.ts";
import { fleetRemedy, type Problem, sitesAtFault, toRun } from "./problem.ts";

/** The sites in one condition: their number, and the first few names. */
interface SomeSites {
  readonly count: number;
  readonly names: readonly string[];
}

/** The absence of a site is left to {@link siteProblems}, which knows of other replicas. */
export function* sourceProblems(status: Status): Iterable<Problem> {
  const blocked = new Set(status.blocked?.objects.map(({ source }) => source));
  const down = status.alerts.filter(({ kind }) => kind === "sourceDown");
  for (const source of status.sources) {
    const { name, via, state, refused, held, lastError } = source;
    const about = { subject: name, site: name, origin: source };
    if (refused !== undefined) {
      if (status.replica && state !== "connected") continue;
      yield {
        ...about,
        code: "sourceRejected",
        severity: "error",
        label: `the last push of ${name}`,
        condition: "was rejected",
        cause: refused.message,
        causedBy: blocked.has(name) ? "blocked" : undefined,
      };
    } else if (lastError !== undefined) {
      yield {
        ...about,
        code: "sourceDown",
        severity: "warning",
        label: `source ${name}`,
        cause: lastError,
        causedBy: down.some(({ subject }) => subject === name) ? "sourceDown" : undefined,
        ...(via === "pull" && toRun("to find the cause", checkCommand(status, "--source", name))),
      };
    } else if (held !== undefined) {
      yield { ...about, code: "held", severity: "error", cause: held.message, causedBy: "held" };
    }
  }
}

export function* siteProblems(status: Status): Iterable<Problem> {
  const { sites: { states = [], warned, incomplete } = {}, replica } = status;
  const inState = (wanted: string) => states.find(({ state }) => state === wanted);
  const failing = unexplained(inState("error"), status);
  if (failing) yield reportedProblem(failing, "error", ["--state", "error"], status);
  const away = inState("disconnected");
  // A replica with an incomplete list cannot tell a site that is down from one that has moved.
  if (away && !(replica && incomplete)) {
    const state = `${away.count === 1 ? "is" : "are"} disconnected, so edits there do not arrive`;
    yield siteProblem(away, state, ["--state", "disconnected"], status);
  }
  const others = unexplained(warned, status);
  if (others) yield reportedProblem(others, "warning", ["--problems"], status);
  if (incomplete === undefined) return;
  yield {
    code: "sitesIncomplete",
    severity: "warning",
    label: "the list of sites",
    condition: "is incomplete",
    cause: incomplete,
  };
}

/** A site whose listed services have a problem needs no further mention. */
function unexplained(sites: SomeSites | undefined, status: Status): SomeSites | undefined {
  if (sites === undefined) return undefined;
  const explained = (status.services?.listed ?? []).filter(({ needsAttention }) => needsAttention)
    .flatMap((one) => sitesAtFault(one, status));
  const names = sites.names.filter((name) => !explained.includes(name));
  const count = sites.count - (sites.names.length - names.length);
  return count === 0 ? undefined : { count, names };
}

function reportedProblem(
  sites: SomeSites,
  severity: "error" | "warning",
  filter: readonly string[],
  status: Status,
): Problem {
  const verb = sites.count === 1 ? "has" : "have";
  const state = `${verb} ${severity === "error" ? "an error" : "a warning"}`;
  const problem = siteProblem(sites, state, filter, status);
  const { subject } = problem;
  const source = subject &&
    status.sources.find(({ name }) => name === subject || name.endsWith(`/${subject}`));
  return { ...problem, severity, cause: source && source.report?.problem };
}

/** `filter` has the flags with which `pinnace fleet` lists those sites. */
function siteProblem(
  { count, names }: SomeSites,
  state: string,
  filter: readonly string[],
  status: Status,
): Problem {
  const subject = count === 1 ? names[0] : undefined;
  const examples = subject || names.length === 0 ? "" : `, such as ${names.slice(0, 3).join(", ")}`;
  return {
    code: "site",
    severity: "warning",
    subject,
    label: subject ? `the site ${subject}` : plural(count, "site"),
    condition: state + examples,
    ...fleetRemedy(status, ...subject ? [subject] : filter),
  };
}
