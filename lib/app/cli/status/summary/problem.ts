/** The problems that the summary explains, and the rule by which each cause appears once. */
import { commandsWith } from "../../../../base/util/shell.ts";
import { listFirst } from "../../../../base/util/text.ts";
import type { Status } from "../../../admin/status_schema.ts";

/** One paragraph of the summary. */
export interface Problem {
  /** The sentences that describe the problem. They share one remedy. */
  readonly statements: readonly string[];
  readonly remedy?: string | undefined;
  /**
   * The text by which the cause is recognized in other messages, which may quote it. A network
   * error has none, because unrelated connections fail in the same words.
   */
  readonly cause?: string | undefined;
  /** The objects that it concerns, as `namespace/name`. */
  readonly subjects?: readonly string[];
  /** Set for work in progress, which ends by itself. */
  readonly isNote?: true;
}

/** A message about one object. */
export interface Statement {
  readonly subject?: string | undefined;
  readonly message: string;
}

/** The subjects that a statement names, and the statements of a problem. */
const MAX_NAMED = 3;

/** The problems of one kind, so that hundreds of them cannot hide one of another kind. */
const MAX_OF_A_KIND = 5;

/** A shorter cause may match other text by chance. */
const MIN_CAUSE = 12;

/** A message that is quoted may have lost its end. */
const COMPARED_LENGTH = 200;

export function nameSome(names: Iterable<string>): string {
  return listFirst([...new Set(names)], MAX_NAMED);
}

/** A replica's own flags work only in its pod, and without them `fleet` reads the cluster. */
export function fleetRemedy({ replica, commandFlags }: Status, ...words: string[]): string {
  const fleet = commandsWith(replica ? undefined : commandFlags)("fleet", ...words);
  return `for the details, run: ${fleet}`;
}

/** Joins the subjects that have the same message. */
export function problemOf(all: readonly Statement[], remedy: string | undefined): Problem {
  const subjectsOf = (some: readonly Statement[]): string[] =>
    some.flatMap(({ subject }) => subject ?? []);
  const statements = Array.from(Map.groupBy(all, ({ message }) => message), ([message, alike]) => {
    const subjects = nameSome(subjectsOf(alike));
    return subjects === "" || message.startsWith(subjects) ? message : `${subjects}: ${message}`;
  });
  const more = statements.length - MAX_NAMED;
  return {
    statements: [
      ...statements.slice(0, MAX_NAMED),
      ...more > 0 ? [`and ${more} more like it`] : [],
    ],
    remedy,
    cause: all[0]!.message,
    subjects: subjectsOf(all),
  };
}

/** The problems that are shown, and the number of those that did not fit. */
export interface Selection {
  readonly problems: readonly Problem[];
  readonly omitted: number;
}

/**
 * Takes the problems by kind, with causes before their consequences. Leaves out a problem whose
 * cause one of an earlier kind has. A cause can only be known by its text, as in `Mentions`.
 */
export function selectProblems(kinds: readonly (readonly Problem[])[]): Selection {
  const problems: Problem[] = [];
  let omitted = 0;
  for (const kind of kinds) {
    const fresh = kind.filter((one) => !problems.some((earlier) => hasSameCause(one, earlier)));
    problems.push(...fresh.slice(0, MAX_OF_A_KIND));
    omitted += Math.max(0, fresh.length - MAX_OF_A_KIND);
  }
  return { problems, omitted };
}

function hasSameCause(a: Problem, b: Problem): boolean {
  return quotes(a, b) || quotes(b, a);
}

function quotes({ statements, remedy }: Problem, { cause = "" }: Problem): boolean {
  if (cause.length < MIN_CAUSE) return false;
  const start = cause.slice(0, COMPARED_LENGTH);
  return [...statements, remedy].some((text) => text?.includes(start));
}
