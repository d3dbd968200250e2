/**
 * After a start without stored state, peers get no answer until the important sources have sent
 * their objects (`warmup.ts`). This file derives from the configuration which sources those are,
 * and how long each is awaited.
 */
import { matchesSourcePattern, sourceRule } from "../../base/model/identity_pattern.ts";
import {
  DEFAULT_WARMUP,
  type ReceiveSettings,
  type WarmupLimit,
} from "../../base/model/settings.ts";
import { isPulled, type NamedSource, siteSourceName, type SourceRules } from "./source_rules.ts";

/** A source, site or pattern that has to sync. */
export interface Expectation {
  /** A unique name for messages. */
  readonly label: string;
  /** The time limit, in milliseconds. May be infinite. */
  readonly limit: number;
  readonly isMetBy: (source: NamedSource & { readonly site?: string | undefined }) => boolean;
}

/** Returns the expectations for these rules, except those with a time limit of 0. */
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
      (!isPulled(name, rules) && matchesSourcePattern(pattern, name, namedBy)),
  }));
  const pulled = pull.map(({ url, warmup }): Expectation => ({
    label: url,
    limit: milliseconds(warmup ?? receive?.warmup),
    isMetBy: ({ name }) => name === url,
  }));
  return [...inbound, ...pulled].filter(({ limit }) => limit > 0);
}

/** Returns the HA pairs and the allowed literal names. One edge is enough to satisfy a pair. */
export function defaultPatterns({ from, tokens }: ReceiveSettings): string[] {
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
