/** Rules for parts of a spec that occur in several kinds, or in several places within one kind. */
import type { Path } from "../../../base/util/value_path.ts";
import type { Report, Rule, RuleInfo } from "./rule.ts";
import type { Metadata } from "../../../base/wire/encode_resource.ts";

/** A rule for one part of an object. Problem paths are relative to the part. */
export interface PartRule<Part> extends RuleInfo {
  readonly check: (part: Part, report: Report, metadata: Metadata) => void;
}

/** A part and its path in the spec. */
export type Located<Part> = readonly [path: Path, part: Part];

/** Turns part rules into a kind's rules, applied to each part that `partsOf` finds in the spec. */
export function forParts<Spec, Part>(
  rules: readonly PartRule<Part>[],
  partsOf: (spec: Spec) => Iterable<Located<Part>>,
): Rule<Spec>[] {
  return rules.map(({ id, severity, check }): Rule<Spec> => ({
    id,
    severity,
    check: ({ spec, metadata }, report) => {
      for (const [path, part] of partsOf(spec)) check(part, withPathPrefix(path, report), metadata);
    },
  }));
}

/** Wraps `report` to prefix each problem's path with `path`. */
export function withPathPrefix(path: Path, report: Report): Report {
  return (problem) => report({ ...problem, path: [...path, ...problem.path] });
}

/** Yields the field `part` of each list item that has it, with its path. */
export function* locateParts<Item, Part>(
  path: Path,
  items: readonly Item[],
  part: string,
  partOf: (item: Item) => Part | undefined,
): Iterable<Located<Part>> {
  for (const [index, item] of items.entries()) {
    const found = partOf(item);
    if (found !== undefined) yield [[...path, index, part], found];
  }
}
