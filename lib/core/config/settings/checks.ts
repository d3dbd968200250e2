/** Checks that several sections share: addresses, paths and plaintext listeners. */
import { isLoopback } from "../../../base/util/loopback.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { portAdvice, usualPort } from "./address.ts";
import { type Environment, expand } from "./expand.ts";
import { expandAddress } from "./expand_address.ts";
import { checkMeantAsPath } from "./path_mistakes.ts";

/** Validates an address after expanding its variables. `anyPort` allows port 0 and `:port`, for listeners. */
export function checkAddress(
  address: string,
  path: Path,
  environment: Environment,
  { anyPort }: { readonly anyPort: boolean },
): Problem[] {
  const expanded = expandAddress(address, environment, usualPort(path[0]));
  if (!expanded.ok) {
    const rule = expanded.reason === "variable" ? "config/environment" : "config/value";
    return [problem(rule, path, expanded.message, expanded.hint)];
  }
  if (anyPort) return [];
  if (expanded.port === 0) {
    return [problem("config/value", path, `cannot connect to ${address}: the port must not be 0`)];
  }
  if (expanded.host !== "") return [];
  const message = `cannot connect to ${address}: it has no host`;
  return [problem("config/value", path, message, portAdvice(expanded.port))];
}

/** Validates the variables in a path. Does not access the file system. */
export function checkPath(
  text: string | undefined,
  path: Path,
  environment: Environment,
): Problem[] {
  if (text === undefined) return [];
  const expansion = expand(text, environment);
  if (!expansion.ok) {
    return [problem("config/environment", path, expansion.message, expansion.hint)];
  }
  if (expansion.text !== "") return checkMeantAsPath(expansion.text, path);
  const message = `${text} expands to an empty path`;
  return [problem("config/value", path, message, "set its variables, or use a literal path")];
}

/** Rejects a plaintext listener off loopback unless it sets `insecure`. */
export function checkPlaintext(
  { address, insecure }: { readonly address: string; readonly insecure?: boolean | undefined },
  path: Path,
  environment: Environment,
): Problem[] {
  if (insecure === true || !isOffLoopback(address, environment)) return [];
  const what = address.startsWith(":") ? "means all interfaces" : "is not a loopback address";
  const message = `${address} ${what}, so plaintext traffic can be read or modified in transit`;
  const hint = `set \`tls\`, or allow plaintext with { address: "${address}", ` +
    "insecure: true }";
  return [problem("config/security", path, message, hint)];
}

/** Whether the address is valid and not a loopback address. */
export function isOffLoopback(address: string, environment: Environment): boolean {
  const expanded = expandAddress(address, environment);
  return expanded.ok && !isLoopback(expanded.host);
}

/** Returns the long form of an entry that may be written as its address alone. */
export function longForm<Long extends { address: string }>(entry: string | Long): Long {
  return typeof entry === "string" ? { address: entry } as Long : entry;
}

/** Returns the path of the address within the entry at `path`. */
export function addressPath(input: string | { readonly address: string }, path: Path): Path {
  return typeof input === "string" ? path : [...path, "address"];
}

/** Warns that rule `index` of the list at `path` is unreachable behind rule `first`. */
export function shadowed(path: Path, index: number, first: number, matched: string): Problem {
  const message = `item ${index + 1} of \`${path.at(-1)}\` never applies: item ${first + 1} ` +
    `matches ${matched} first`;
  return warning("config/never", [...path, index], message, "move it up, or remove it");
}
