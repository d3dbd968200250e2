/** Bounds the errors of a list. zod checks every item, and keeps kilobytes for each invalid one. */
import * as z from "zod";
import { isMapping } from "../../base/util/is_mapping.ts";
import type { Path } from "../../base/util/value_path.ts";
import { MAX_INVALID, type Problem, tooManyErrors } from "./problem.ts";
import { respell } from "./settings/spellings.ts";
import { type Schema, schemasAt } from "./settings/traits.ts";

export interface Shortened {
  readonly value: unknown;
  /** One for each list that has lost items. */
  readonly problems: readonly Problem[];
}

/** Ends each list in `input` after {@link MAX_INVALID} invalid items. `input` is not changed. */
export function shortenInvalidLists(root: Schema, input: unknown): Shortened {
  const problems: Problem[] = [];
  const shorten = (value: unknown, path: Path): unknown => {
    if (!hasLongList(value)) return value;
    if (!Array.isArray(value)) {
      const entries = Object.entries(value as object);
      return Object.fromEntries(entries.map(([key, one]) => [key, shorten(one, [...path, key])]));
    }
    const schemas = schemasAt(root, [...path, 0]);
    if (schemas.every((schema) => schema instanceof z.ZodUnknown)) return value;
    const kept: unknown[] = [];
    let invalid = 0;
    for (const [index, written] of value.entries()) {
      if (invalid === MAX_INVALID) {
        problems.push({ ...tooManyErrors(value.length - index, "item"), path });
        break;
      }
      const item = shorten(written, [...path, index]);
      if (!schemas.some((schema) => z.safeParse(schema, respell(schema, item)).success)) invalid++;
      kept.push(item);
    }
    return kept;
  };
  return { value: shorten(input, []), problems };
}

function hasLongList(value: unknown): boolean {
  if (Array.isArray(value)) return value.length > MAX_INVALID || value.some(hasLongList);
  return isMapping(value) && Object.values(value).some(hasLongList);
}
