/** Validates locality patterns: `region/zone/subzone` or a prefix, optionally ending in `*`. */
import { quote } from "./names.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { Report } from "./rule.ts";

/** A locality and its path in the spec. */
export interface LocatedLocality {
  readonly path: Path;
  readonly locality: string;
}

/**
 * Reports localities that are malformed or overlap an earlier one. As in Istio, overlap detection
 * depends on order: `us/*` followed by `us/a` is rejected, but the reverse is accepted.
 */
export function checkLocalities(localities: Iterable<LocatedLocality>, report: Report): void {
  const seen = new SeenLocalities();
  for (const { path, locality } of localities) {
    const problem = syntaxProblem(locality);
    if (problem !== undefined) report({ path, ...problem });
    else if (!seen.add(locality)) {
      report({
        path,
        message: `${quote(locality)} overlaps another locality in the list`,
        hint: "list each locality once",
      });
    }
  }
}

/** Sorts locality map keys from widest to narrowest, because Istio may visit them in any order. */
export function widestFirst(localities: readonly string[]): string[] {
  const depth = (locality: string) =>
    locality.split("/").length + (locality.endsWith("*") ? 0 : 10);
  return localities.toSorted((a, b) => depth(a) - depth(b));
}

function syntaxProblem(locality: string): { message: string; hint: string } | undefined {
  const stars = locality.split("*").length - 1;
  if (stars > 1 || (stars === 1 && !locality.endsWith("*"))) {
    return {
      message: `the wildcard in ${quote(locality)} must be at the end`,
      hint: "use a pattern such as us-east/* or us-east/zone-a/*",
    };
  }
  if (!partsOf(locality).includes("")) return undefined;
  return {
    message: `invalid locality ${quote(locality)}`,
    hint: "use region, region/zone or region/zone/subzone",
  };
}

/** Splits a locality into region, zone and subzone. The subzone may contain slashes. */
function partsOf(locality: string): string[] {
  const [region, zone, ...rest] = locality.split("/");
  return [
    region!,
    ...(zone === undefined ? [] : [zone]),
    ...(rest.length > 0 ? [rest.join("/")] : []),
  ];
}

class SeenLocalities {
  /** Every added locality and its ancestors. */
  readonly #prefixes = new Set<string>();
  /** Localities that were added along with everything inside them. */
  readonly #covered = new Set<string>();

  /** Adds a locality. Returns false if it overlaps one added earlier. */
  add(locality: string): boolean {
    const parts = partsOf(locality);
    const keys = parts.map((_, index) => JSON.stringify(parts.slice(0, index + 1)));
    const fullKey = keys.at(-1)!;
    if (this.#covered.has(WILDCARD_KEY) || keys.some((key) => this.#covered.has(key))) return false;
    if (this.#prefixes.has(fullKey)) return false;
    for (const key of keys) this.#prefixes.add(key);
    this.#covered.add(fullKey);
    if (parts.length > 1 && parts.at(-1) === "*") this.#covered.add(keys.at(-2)!);
    return true;
  }
}

const WILDCARD_KEY = JSON.stringify(["*"]);
