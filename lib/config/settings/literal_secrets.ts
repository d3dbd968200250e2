/**
 * Secrets that stand in the configuration as they are. Settings are kept with each snapshot, so such a
 * secret would be in the store as well: it is refused.
 *
 * @module
 */
import { type Path, type Problem, problem } from "../problem.ts";
import { warning } from "./checks.ts";

const SECRET = /^(proxy-)?authorization$|cookie|token|secret|passw|credential|key/i;

/** Any other key may be one to route or shard by. */
const SURELY_SECRET =
  /^(proxy-)?authorization$|cookie|token|secret|passw|credential|(api|access|private)[-_]?key/i;

/** Whether the header of this name holds a secret, to all appearances. */
export function looksSecret(name: string): boolean {
  return SECRET.test(name);
}

/** An error where the URL of a proxy holds a password as it is. The message repeats none of it. */
export function checkLiteralPassword(proxy: string, path: Path): Problem[] {
  const credentials = /^[^/]*:\/\/(.*)@/s.exec(proxy)?.[1] ?? "";
  const [, password = ""] = /:(.*)/s.exec(credentials) ?? [];
  if (!isLiteral(password)) return [];
  const hint = "write http://user:${NAME}@host:port, with the password in the variable NAME";
  return [problem("config/security", path, kept("`proxy` holds its password"), hint)];
}

/** An error where a header holds its secret as it is; a warning where it may be none. The message does not repeat it. */
export function checkLiteralHeader(name: string, value: string, path: Path): Problem[] {
  if (!looksSecret(name) || !isLiteral(value)) return [];
  const file = name.toLowerCase() === "authorization" ? ", or `tokenFile` for a bearer token" : "";
  const hint = `write \${NAME}, with the secret in the variable NAME${file}`;
  const say = SURELY_SECRET.test(name) ? problem : warning;
  return [say("config/security", path, kept(`the header ${name} holds its secret`), hint)];
}

function kept(what: string): string {
  return `${what} as it is written, and so would the stored snapshots`;
}

/** Whether there is a text, and none of it comes from a variable. */
function isLiteral(text: string): boolean {
  return text !== "" && !text.replaceAll("$$", "").includes("${");
}
