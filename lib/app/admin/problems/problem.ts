/** One thing that is wrong with an instance, and the words in which every output states it. */
import type { AlertKind } from "../../../base/model/alerts.ts";
import { commandsWith } from "../../../base/util/shell.ts";
import { listFirst } from "../../../base/util/text.ts";
import type { ListedService } from "../services_schema.ts";
import type { Status } from "../status_schema.ts";

/** A problem that can raise an alert has the kind of that alert as its code, also before it fires. */
export type ProblemCode =
  | AlertKind
  | "restartNeeded"
  | "backendsFailing"
  | "slowLogin"
  | "blocked"
  | "filtered"
  | "certificateUnusable"
  | "certificateUnsaved"
  | "finding"
  | "portClosed"
  | "withheld"
  | "unread"
  | "unacknowledged"
  | "noFailover"
  | "peerRefused"
  | "sourceRejected"
  | "site"
  | "sitesIncomplete";

export interface Problem {
  readonly code: ProblemCode;
  /** A note is work in progress, which ends by itself. */
  readonly severity: "error" | "warning" | "note";
  /** The service, sink, peer, source or certificate. Absent for the instance as a whole. */
  readonly subject?: string | undefined;
  /** The words for the subject, such as "the sink hub". Default: `subject`. Empty if `cause` has it. */
  readonly label?: string | undefined;
  /** Follows the label, as "is disconnected" does. */
  readonly condition?: string | undefined;
  readonly cause?: string | undefined;
  readonly remedy?: string | undefined;
  /** The command in the cause or the remedy. It is built from fields, because text can quote a peer. */
  readonly command?: string | undefined;
  /** Set if this is only an effect of a problem with that code, which has the cause and the remedy. */
  readonly causedBy?: ProblemCode | undefined;
  /** On a receiver, the source or the short name of the site that it concerns. */
  readonly site?: string | undefined;
  /** An RFC 3339 timestamp. */
  readonly since?: string | undefined;
  /** The item of the status that it is derived from, by which a table finds the problem of a row. */
  readonly origin?: object | undefined;
}

/** The subjects that a statement names. */
const MAX_NAMED = 3;

export function nameSome(names: Iterable<string>): string {
  return listFirst([...new Set(names)], MAX_NAMED);
}

/** Names the subjects of problems that have one condition, and that condition. */
export function headlineOf(alike: readonly Problem[]): string {
  const labels = alike.map(({ subject = "", label = subject }) => label).filter(Boolean);
  return [nameSome(labels), alike[0]!.condition].filter(Boolean).join(" ");
}

/** States problems that differ only in their subject. */
export function statementOf(alike: readonly Problem[]): string {
  return [headlineOf(alike), alike[0]!.cause].filter(Boolean).join(": ");
}

/** Returns the statement and the remedy of a problem in one line. */
export function explanationOf(problem: Problem): string {
  return [statementOf([problem]), problem.remedy].filter(Boolean).join("; ");
}

export function byOrigin(problems: readonly Problem[]): ReadonlyMap<object | undefined, Problem> {
  return new Map(problems.map((one) => [one.origin, one]));
}

/** Returns the sites that can mend a service. Those of a shared host need not include its owner. */
export function sitesAtFault(
  { name, site, health }: ListedService,
  { sharedHosts }: Status,
): readonly string[] {
  const withdrawn = sharedHosts?.entries.find(({ entry }) => entry === name)?.withdrawnSites ?? [];
  const members = [...health?.ailingSites ?? [], ...withdrawn.flatMap((one) => one.name ?? [])];
  return members.length > 0 || site === undefined ? members : [site];
}

export function toRun(purpose: string, command: string): Pick<Problem, "remedy" | "command"> {
  return { remedy: `${purpose}, run: ${command}`, command };
}

/** A replica's own flags work only in its pod, and without them `fleet` reads the cluster. */
export function fleetRemedy(
  { replica, commandFlags }: Status,
  ...words: string[]
): Pick<Problem, "remedy" | "command"> {
  const fleet = commandsWith(replica ? undefined : commandFlags)("fleet", ...words);
  return toRun("for the details", fleet);
}
