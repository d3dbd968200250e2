/**
 * Rejects secrets that are written literally in the configuration. Settings are stored with each
 * snapshot, so such a secret would end up in the store.
 */
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { hasDefault, hasReference, withDefaults } from "./expand.ts";

const SECRET = /^(proxy-)?authorization$|cookie|token|secret|passw|credential|key/i;

/** Excludes other names that contain "key", which may be routing or sharding keys. */
const SURELY_SECRET =
  /^(proxy-)?authorization$|cookie|token|secret|passw|credential|(api|access|private)[-_]?key/i;

/** Returns whether a header's name suggests that its value is a secret. */
export function looksSecret(name: string): boolean {
  return SECRET.test(name);
}

/** Rejects a proxy URL with a literal password. The message does not quote the URL. */
export function checkLiteralPassword(proxy: string, path: Path): Problem[] {
  const credentials = /^[^/]*:\/\/(.*)@/s.exec(withDefaults(proxy))?.[1] ?? "";
  const [, password = ""] = /:(.*)/s.exec(credentials) ?? [];
  if (!isLiteral(password)) return [];
  const hint = "put the password in an environment variable and use http://user:${NAME}@host:port" +
    noDefault(proxy);
  return [
    problem("config/security", path, withStoreWarning("`proxy` contains a literal password"), hint),
  ];
}

/** Rejects a literal secret in a header, or warns if it may not be one. Messages omit the value. */
export function checkLiteralHeader(name: string, value: string, path: Path): Problem[] {
  if (!looksSecret(name) || !(isLiteral(value) || hasDefault(value))) return [];
  const hasTokenFile = name.toLowerCase() === "authorization" && !path.includes("healthCheck");
  const file = hasTokenFile ? ", or `tokenFile` for a bearer token" : "";
  const hint = `put the secret in an environment variable and use \${NAME}${
    noDefault(value)
  }${file}`;
  const report = SURELY_SECRET.test(name) ? problem : warning;
  return [
    report(
      "config/security",
      path,
      withStoreWarning(`header ${name} contains a literal secret`),
      hint,
    ),
  ];
}

/** Completes a hint: a variable's default is stored like any other literal text. */
export function noDefault(text: string): string {
  return hasDefault(text) ? " without a default" : "";
}

function withStoreWarning(what: string): string {
  return `${what}, which would be saved in stored snapshots`;
}

/** Returns whether `text` is non-empty and has no variable references. */
function isLiteral(text: string): boolean {
  return text !== "" && !hasReference(text);
}
