/**
 * Validates a registry source's `host` key, which is a host name with variables such as
 * `{service}`, and works out which hosts it can produce.
 */
import { nearest } from "../../../base/util/nearest.ts";

export const VARIABLE = /\{([^{}]*)\}/g;

/** Bounds the literal text, so that the variables of any service fit into a host name. */
const MAX_TEMPLATE_LENGTH = 160;
const MAX_VARIABLES = 6;

export interface TemplateProblem {
  readonly message: string;
  readonly hint: string;
}

/** Returns the reason that a template does not give every service a valid host, if there is one. */
export function templateProblem(
  template: string,
  variables: readonly string[],
): TemplateProblem | undefined {
  const hint = "write a template such as {service}.registry.internal";
  if (template.length > MAX_TEMPLATE_LENGTH) {
    return { message: `must be at most ${MAX_TEMPLATE_LENGTH} characters long`, hint };
  }
  if (/\$\{|\{\{/.test(template)) {
    return { message: "must write a variable as {service}, with no $ and single braces", hint };
  }
  const used = Array.from(template.matchAll(VARIABLE), ([, name]) => name!);
  const unknown = used.find((name) => !variables.includes(name));
  if (unknown !== undefined) {
    const closest = nearest(unknown, variables);
    return {
      message: `has the unknown variable ${JSON.stringify(`{${unknown}}`)}`,
      hint: closest === undefined
        ? `valid variables: ${variables.map((name) => `{${name}}`).join(", ")}`
        : `did you mean {${closest}}?`,
    };
  }
  if (!used.includes("service")) {
    return { message: "must contain {service}, or all services would have one host", hint };
  }
  if (used.length > MAX_VARIABLES) {
    return { message: `must have at most ${MAX_VARIABLES} variables`, hint };
  }
  const labels = template.replace(VARIABLE, "x").split(".");
  if (!labels.every((label) => /^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/.test(label))) {
    return {
      message: "must be a host name of lower-case letters, digits, '-' and '.', with variables",
      hint,
    };
  }
  if (/^\d+$/.test(labels.at(-1)!)) return { message: "must not end in a number", hint };
  return undefined;
}

/** Lower-cases an ASCII name, and replaces or drops the characters that a host cannot have. */
export function toHostText(name: string): string {
  return name.replace(/[^A-Za-z0-9.-]/g, "-").toLowerCase().split(".")
    .map((label) => label.replace(/^-+/, "").replace(/(?<!-)-+$/, ""))
    .filter((label) => label !== "").join(".");
}

/** A name, or a prefix and `*`, that is short and plain enough to appear unchanged in a host. */
const PLAIN_PATTERN = /^[A-Za-z0-9](?:[\w.-]{0,38}[A-Za-z0-9*])?$/;
const MAX_PATTERNS = 1000;

/**
 * Returns patterns that match every host of an entry, for `KindSchema.hosts`. `selected` has the
 * names or patterns to which the entry limits a variable; a variable without any is unlimited.
 */
export function hostPatterns(
  template: string,
  selected: Readonly<Record<string, readonly string[] | undefined>>,
): string[] {
  let patterns = [template];
  for (const [variable, name] of template.matchAll(VARIABLE)) {
    const values = selected[name!] ?? [];
    const isExact = values.length > 0 && values.length * patterns.length <= MAX_PATTERNS &&
      values.every((value) => PLAIN_PATTERN.test(value) && !/[-_.]\.|\.[-_]/.test(value));
    // A separator beside a wildcard is dropped from the host if the wildcard matches nothing.
    const texts = isExact
      ? values.map((value) => value.split("*").map(toHostText).join("*"))
      : ["*"];
    patterns = patterns.flatMap((pattern) => texts.map((text) => pattern.replace(variable, text)));
  }
  const portHosts = patterns.filter((one) => !one.startsWith("*")).map((one) => `port-*.${one}`);
  return [...new Set([...patterns, ...portHosts])];
}
