/** Finds references to environment variables in fields where they are not expanded. */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { shorten } from "../../../base/model/describe.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, warning } from "../problem.ts";
import { pathKey } from "../settings/expand_names.ts";

/** `${name}` with an optional default, and the upper-case `$NAME` and `$(NAME)`. */
const REFERENCE =
  /\$(?:\{[A-Za-z_]\w*(?::?[-=?][^}]{0,200})?\}|\([A-Z][A-Z\d_]+\)|[A-Z][A-Z\d_]+\b)/;
/** In text with a syntax of its own, only a whole value is taken for a reference. */
const WHOLE_REFERENCE = /^\$\{[A-Z][A-Z\d_]*(?::-[^}]*)?\}$/;

/** Manifest fields that hold regular expressions, scripts or the configuration of other programs. */
const FOREIGN_TEXT: ReadonlySet<string> = new Set([
  "regex",
  "uriRegexRewrite",
  "uri_regex_rewrite",
  "patch",
  "pluginConfig",
  "plugin_config",
  "inlineCode",
  "inline_code",
  "directResponse",
  "direct_response",
  "expression",
  "exec",
  "jwks",
  "kubectl.kubernetes.io/last-applied-configuration",
]);

/** The most references that are reported for one service or object. */
const MAX_REFERENCES = 20;

const HINT = "write the value itself, or render the file with envsubst; ${NAME} works in names, " +
  "namespaces, hosts, addresses and localities";

const LOCALITY_HINT = "set the variable, or give it a default, as in ${NAME:-default}";

interface Reference {
  readonly path: Path;
  readonly text: string;
}

/** Like {@link withLiteralVariables}, for a service as written. */
export function withServiceVariables(
  service: unknown,
  problems: readonly (Problem | Finding)[],
): readonly (Problem | Finding)[] {
  return withLiteralVariables(service, problems, (path) => {
    const [first, ...rest] = path.filter((part) => typeof part === "string");
    if (first === "healthCheck") return rest[0] === "tls" || rest[0] === "headers";
    return first === "endpoints" && (rest.length === 0 || rest.join() === "address");
  });
}

/** Like {@link withLiteralVariables}, for a manifest. Problem paths start at the manifest. */
export function withManifestVariables<T extends Problem | Finding>(
  manifest: unknown,
  problems: readonly T[],
): readonly (T | Problem)[] {
  return withLiteralVariables(
    manifest,
    problems,
    ([first, second]) => first === "status" || (first === "metadata" && second === "managedFields"),
  );
}

/**
 * Returns `problems` with a warning for each reference that is published. If the value with the
 * reference already has a problem, the reference is its cause and becomes its hint.
 */
function withLiteralVariables<T extends Problem | Finding>(
  value: unknown,
  problems: readonly T[],
  isExempt: (path: Path) => boolean,
): readonly (T | Problem)[] {
  const all: (T | Problem)[] = [...problems];
  const isRejected = problems.some(({ severity }) => severity === "error");
  for (const { path, text } of referencesIn(value, isExempt)) {
    const message = `${shorten(text)} is not expanded`;
    let isExplained = false;
    all.forEach((found, index) => {
      if (found.rule === "config/unknown-key" || pathKey(found.path ?? []) !== pathKey(path)) {
        return;
      }
      all[index] = { ...found, hint: `${message}; ${HINT}` };
      isExplained = true;
    });
    if (isExplained || isRejected) continue;
    const hint = path.at(-1) === "locality" ? LOCALITY_HINT : HINT;
    all.push(warning("pinnace/literal-variable", path, `${message} and is published as is`, hint));
  }
  return all;
}

function referencesIn(root: unknown, isExempt: (path: Path) => boolean): Reference[] {
  const references: Reference[] = [];
  const path: (string | number)[] = [];
  const test = (text: string, pattern: RegExp): void => {
    const found = text.includes("$") ? pattern.exec(text) : null;
    if (found !== null && !isExempt(path)) references.push({ path: [...path], text: found[0] });
  };
  const visit = (value: unknown, pattern: RegExp): void => {
    if (typeof value === "string") return test(value, pattern);
    const entries = Array.isArray(value)
      ? value.entries()
      : isMapping(value)
      ? Object.entries(value)
      : [];
    for (const [key, child] of entries) {
      if (references.length >= MAX_REFERENCES) return;
      path.push(key);
      if (typeof key === "string") test(key, pattern);
      visit(child, typeof key === "string" && FOREIGN_TEXT.has(key) ? WHOLE_REFERENCE : pattern);
      path.pop();
    }
  };
  visit(root, REFERENCE);
  return references;
}
