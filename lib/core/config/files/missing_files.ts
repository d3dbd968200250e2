/** Distinguishes files that an operator removed from files that a mistake made unreachable. */
import { existsSync } from "node:fs";
import type { Settings } from "../../../base/model/settings.ts";
import type { Included } from "./files.ts";
import { itemsOf, keyOf } from "../items.ts";
import { type Problem, problem } from "../problem.ts";
import { type FileContent, isError, type SourceFile } from "../source_file.ts";

/** Files that keep their last good content, and the problems of `include`. */
export interface UnreachableFiles {
  readonly held: readonly SourceFile[];
  readonly problems: readonly Problem[];
}

/**
 * Selects the `missing` files that a mistake in `include` might explain. An entry that matches
 * nothing counts as a mistake if files dropped out of `include` at the same time, unless it is in
 * `known`.
 */
export function findUnreachable(
  missing: readonly SourceFile[],
  included: Included,
  known: readonly string[],
): UnreachableFiles {
  const { problems, covers, mayBeUnreachable: mayBeOutOfReach } = included;
  const failed = problems.some(isError);
  const typos = included.empty.filter(({ entry }) => !known.includes(entry));
  if (!failed && typos.length === 0) return { held: [], problems };
  const held = missing.filter(({ name, path, hasItems }) =>
    hasItems && (mayBeOutOfReach(name) || !covers(name) || existsSync(path))
  );
  if (failed || held.length === 0) return { held, problems };
  const escalate = ({ path, message }: Problem): Problem =>
    problem(
      "config/include",
      path,
      `${message}, and ${held[0]!.name} is no longer included`,
      "correct or remove the entry",
    );
  return {
    held,
    problems: problems.map((one) =>
      typos.some(({ index }) => index === one.path[1]) ? escalate(one) : one
    ),
  };
}

/** Whether the previous `include` supplied anything that the `main` files do not contain. */
export function includeSupplied(
  previous: Settings,
  others: readonly SourceFile[],
  main: () => readonly (FileContent | undefined)[],
): boolean {
  if (previous.pull.length > 0) return true;
  if (previous.include.length === 0) return false;
  const keys = new Set(main().flatMap(itemsOf).map(keyOf));
  return others.some(({ effective }) => itemsOf(effective).some((item) => !keys.has(keyOf(item))));
}

/** The state of the files at startup, for {@link hasVanished}. */
export interface StartState {
  /** Files that supplied stored services and are no longer present. */
  readonly gone: readonly string[];
  readonly included: Included;
  readonly includeChanged: boolean;
  /** Whether the configuration has no services or objects at all. */
  readonly isEmpty: boolean;
}

/** Whether startup found nothing in place of stored services, as with an unmounted volume. */
export function hasVanished({ gone, included, includeChanged, isEmpty }: StartState): boolean {
  if (gone.some((name) => included.empty.some(({ covers }) => covers(name)))) return true;
  return isEmpty && gone.length > 0 && !includeChanged;
}
