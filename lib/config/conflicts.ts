/**
 * Conflicts between services and objects of several files: which files cannot be in effect together, and what is
 * said about it at each place. Nothing is merged.
 *
 * @module
 */
import type { Finding } from "../model/finding.ts";
import type { Claimant, Conflict, Converter } from "./converter.ts";
import { joined } from "./joined.ts";
import type { Path } from "./problem.ts";
import type { Content, SourceFile } from "./source_file.ts";

/** A file with the content that would be in effect. */
export interface Choice {
  readonly file: SourceFile;
  readonly content: Content;
  /** Whether the content is what the file holds now; else it is older, and indexes are no places in the file. */
  readonly current: boolean;
}

/** Files that cannot be in effect together, and what is to be said of it. */
export interface FileConflicts {
  readonly files: ReadonlySet<SourceFile>;
  readonly findings: readonly Finding[];
}

/** Conflicts said about at most; more help nobody. */
const MAX_FINDINGS = 200;

/** A claimant, and where it stands. */
interface Place {
  readonly choice: Choice;
  /** Path in the file. */
  readonly path: Path;
  readonly claimant: Claimant;
}

/** The services and objects of files, in the order that conflicts index them by. */
export const claimantsOf: (files: readonly Choice[]) => Claimant[] = joined<Claimant>((
  { services, manifests },
) => [
  ...services.map(({ service }) => service),
  ...manifests.map(({ value }) => value),
]);

/** Every conflict between what these files hold. */
export function findFileConflicts(
  choices: readonly Choice[],
  converter: Converter,
): FileConflicts {
  const found = converter.conflicts(claimantsOf(choices));
  const places = found.length === 0 ? [] : choices.flatMap(placesOf);
  const files = new Set<SourceFile>();
  const findings: Finding[] = [];
  for (const conflict of withoutEchoes(found)) {
    const involved = conflict.claimants.map((index) => places[index]!);
    for (const place of involved) {
      files.add(place.choice.file);
      if (findings.length < MAX_FINDINGS) findings.push(describe(conflict, place, involved));
    }
  }
  return { files, findings };
}

function placesOf(choice: Choice): Place[] {
  const { services, servicesPath, manifests } = choice.content;
  return [
    ...services.map(({ service }, index): Place => ({
      choice,
      path: [...servicesPath, index],
      claimant: service,
    })),
    ...manifests.map(({ path, value }): Place => ({ choice, path, claimant: value })),
  ];
}

/** One that is written twice has its hosts twice as well: only the first is said. */
function withoutEchoes(conflicts: readonly Conflict[]): readonly Conflict[] {
  const said = new Set<string>();
  return conflicts.filter(({ claimants }) => {
    const key = claimants.join();
    if (said.has(key)) return false;
    said.add(key);
    return true;
  });
}

function describe(conflict: Conflict, place: Place, involved: readonly Place[]): Finding {
  const { choice: { file, current }, path, claimant } = place;
  const others = involved.filter((other) => other !== place).map((other) => {
    const name = other.choice.file === file ? "this file" : other.choice.file.name;
    return other.choice.current
      ? `${nameOf(other)} of ${name}`
      : `the last good content of ${name}`;
  });
  const shown = others.slice(0, 3).join(", ") + (others.length > 3 ? ", …" : "");
  return {
    severity: "error",
    rule: conflict.rule,
    message: `${conflict.message}; also ${shown}`,
    hint: "keep one, or give each a name and hosts of its own",
    subject: "kind" in claimant ? claimant.name : `${claimant.namespace}/${claimant.name}`,
    position: { file: file.path },
    ...(current ? { path: [...path, ...pathIn(claimant, conflict.what)] } : {}),
  };
}

/** How the other place is called: by its number among the services, or by its kind and name. */
function nameOf({ path, claimant }: Place): string {
  return "kind" in claimant
    ? `${claimant.kind} ${claimant.name}`
    : `item ${Number(path.at(-1)) + 1}`;
}

/** The host or alias claimed, by its place in the claimant; of an object else its name. */
function pathIn(claimant: Claimant, what: string): Path {
  const isObject = "kind" in claimant;
  const { hosts } = claimant;
  const lists = isObject ? { hosts } : { hosts, aliases: claimant.aliases };
  for (const [key, list] of Object.entries(lists)) {
    const index = list.findIndex((item) => item.toLowerCase() === what.toLowerCase());
    if (index >= 0) return isObject ? ["spec", key, index] : [key, index];
  }
  return isObject ? ["metadata", "name"] : [];
}
