/**
 * Derives from the configuration which sources warm-up waits for.
 *
 * @module
 */
import { fitsSource, sourceRule } from "../model/identity_pattern.ts";
import { DEFAULT_WARMUP, type ReceiveSettings, type WarmupLimit } from "../model/settings.ts";
import { isPulled, type NamedSource, siteSourceName, type SourceRules } from "./source_rules.ts";

/** One source, site or pattern that has to sync. */
export interface Expectation {
  /** Names it in messages. Unique. */
  readonly label: string;
  /** Milliseconds; may be infinite. */
  readonly limit: number;
  readonly isMetBy: (source: NamedSource & { readonly site?: string | undefined }) => boolean;
}

/** Returns the expectations under these rules. A limit of 0 disables one. */
export function expectedSources(rules: SourceRules): Expectation[] {
  const { receive, pull } = rules;
  const patterns = new Set(receive && (receive.expect ?? defaultPatterns(receive)));
  const inbound = [...patterns].filter((one) => !isPulled(one, rules)).map((
    pattern,
  ): Expectation => ({
    label: pattern === "*" ? "the first source" : pattern,
    limit: milliseconds(receive?.warmup),
    isMetBy: ({ name, namedBy, site }) =>
      (site !== undefined && [site, siteSourceName(site)].includes(pattern)) ||
      (!isPulled(name, rules) && fitsSource(pattern, name, namedBy)),
  }));
  const pulled = pull.map(({ url, warmup }): Expectation => ({
    label: url,
    limit: milliseconds(warmup ?? receive?.warmup),
    isMetBy: ({ name }) => name === url,
  }));
  return [...inbound, ...pulled].filter(({ limit }) => limit > 0);
}

/** The sites and the admitted literal names. One member is enough for a site. */
function defaultPatterns({ from, tokens }: ReceiveSettings): string[] {
  const literals = [...from.map(({ source }) => source), ...Object.keys(tokens)]
    .filter((name) => !name.includes("*"));
  const standalone = literals.filter((name) => {
    const rule = sourceRule(from, name, undefined);
    return rule !== undefined && rule.site === undefined;
  });
  const names = [...standalone, ...from.flatMap(({ site }) => site ?? [])];
  return names.length > 0 ? names : ["*"];
}

function milliseconds(limit: WarmupLimit = DEFAULT_WARMUP): number {
  return limit === "unlimited" ? Infinity : limit;
}
