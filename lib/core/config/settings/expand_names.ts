/**
 * Expands variables in names, namespaces, hosts and localities before they are validated, so that
 * many sites can share a file. These values are no secrets, and are stored expanded.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { describe } from "../../../base/model/describe.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem } from "../problem.ts";
import { type Environment, expand, hasReference, withTrimmedValues } from "./expand.ts";

/** Each pattern matches the keys that lead to a value, joined by dots and without list indexes. */
export interface NameFields {
  /** Values that are invalid with a literal `${`. A variable that is unset or empty is an error. */
  readonly names: RegExp;
  /** Values that are valid with a literal `${`. They stay as written unless they can be expanded. */
  readonly localities?: RegExp;
  /** Other such values. They stay as written unless one of `names` has a variable. */
  readonly details?: RegExp;
}

function anyOf(...patterns: readonly string[]): RegExp {
  return new RegExp(`^(?:${patterns.join("|").replaceAll(".", "\\.").replaceAll("*", ".+")})$`);
}

export const SETTING_FIELDS: NameFields = {
  names: anyOf(
    "defaults.(namespace|domain|clusterDomain|healthCheck.host)",
    "include.(namespace|namespaces|host)",
    "sinks.kubernetes.namespaces",
  ),
  details: anyOf("defaults.exportTo"),
};

export const SERVICE_FIELDS: NameFields = {
  names: anyOf("name|namespace|hosts|aliases|addresses|exportTo|healthCheck.host"),
  localities: anyOf("endpoints.locality|failover"),
  details: anyOf(
    "endpoints.network|(tls.)?subjectAltNames|tls.sni",
    "trafficPolicy.*.(sni|subjectAltNames)",
    "(endpoints.|workloadSelector.)?labels.*",
    "subsets.*",
  ),
};

export const MANIFEST_FIELDS: NameFields = {
  names: anyOf(
    "metadata.(name|namespace)",
    "spec.(host|hosts|gateways|exportTo|address|addresses|endpoints.address)",
    "spec.(servers|egress).hosts",
    "spec.(http|tcp|tls).((route|mirrors).destination.host|mirror.host|match.(sniHosts|gateways))",
    "spec.http.delegate.(name|namespace)",
  ),
  localities: anyOf("spec.(endpoints.)?locality"),
  details: anyOf(
    "spec.(endpoints.)?network",
    "(*.)?(sni|subjectAltNames)",
    "*.(labels|matchLabels).*",
  ),
};

/** `${service}` in a registry's host template is a misspelt `{service}`, which has its own error. */
const TEMPLATE_MISTAKE = /\$\{(?:service|group|namespace|datacenter)\}/;

export interface ExpandedNames<T> {
  readonly value: T;
  /** All are errors. */
  readonly problems: readonly Problem[];
  /** By {@link pathKey}, the written text of each expanded value. */
  readonly texts: ReadonlyMap<string, string>;
  /** Adds the written text to a problem with an expanded value. */
  readonly explain: <P extends Problem | Finding>(found: P) => P;
}

interface Reference {
  readonly path: Path;
  readonly field: string;
  readonly text: string;
}

/** `isValid` says that the value is known to load as written. Only its localities then expand. */
export function expandNames<T>(
  written: T,
  { names, localities, details }: NameFields,
  environment: Environment,
  isValid = false,
): ExpandedNames<T> {
  const references = [...referencesIn(written, [])];
  const hasNames = !isValid && references.some(({ field }) => names.test(field));
  const patterns = hasNames ? [names, localities, details] : [localities];
  const problems: Problem[] = [];
  const texts = new Map<string, string>();
  const value = references.length === 0 ? written : unshared(written);
  const trimmed = withTrimmedValues(environment);
  for (const { path, field, text } of references) {
    if (!patterns.some((pattern) => pattern?.test(field))) continue;
    const expanded = expand(text, (name) => trimmed(name) || undefined);
    if (expanded.ok && (hasNames || expanded.text !== "")) {
      setAt(value, path, expanded.text);
      texts.set(pathKey(path), text);
    } else if (!expanded.ok && hasNames) {
      const isEmpty = expanded.unset !== undefined && trimmed(expanded.unset) === "";
      const message = isEmpty
        ? `environment variable ${expanded.unset} is empty`
        : expanded.message;
      problems.push(problem("config/environment", path, message, expanded.hint));
    }
  }
  return {
    value,
    problems,
    texts,
    explain: (found) => {
      const text = texts.get(pathKey(found.path ?? []));
      if (text === undefined) return found;
      return { ...found, message: `${found.message} (from ${describe(text)})` };
    },
  };
}

function* referencesIn(value: unknown, path: Path): Generator<Reference, void> {
  if (Array.isArray(value) || isMapping(value)) {
    for (const [part, inner] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
      yield* referencesIn(inner, [...path, part]);
    }
  } else if (typeof value === "string" && hasReference(value)) {
    const field = path.filter((part) => typeof part === "string").join(".");
    if (field !== "include.host" || !TEMPLATE_MISTAKE.test(value)) {
      yield { path, field, text: value };
    }
  }
}

/** Returns a deep copy in which YAML aliases no longer share a value. */
function unshared<T>(value: T): T {
  if (Array.isArray(value)) return value.map(unshared) as T;
  if (!isMapping(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, unshared(one)])) as T;
}

function setAt(root: unknown, [part, ...rest]: Path, text: string): void {
  const parent = root as Record<string | number, unknown>;
  if (rest.length === 0) parent[part!] = text;
  else setAt(parent[part!], rest, text);
}

/** A scalar that stands for a list has its problems at index 0. */
export function pathKey(path: Path): string {
  return JSON.stringify(path.filter((part) => part !== 0));
}
