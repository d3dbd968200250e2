/**
 * `push.waves`, `push.rollback`, `verify` and `alerts` as written → settings, and what is wrong with them.
 *
 * @module
 */
import { isLoopback } from "../../base/loopback.ts";
import type { HttpSettings, VerifySettings } from "../../model/rollout_settings.ts";
import type { PushSettings, Settings } from "../../model/settings.ts";
import { urlAddress } from "../../base/url_address.ts";
import { DEFAULTS } from "./defaults.ts";
import type { Environment } from "./expand.ts";
import { expandUrl } from "./expand_url.ts";
import { type Path, type Problem, problem } from "../problem.ts";
import type { SettingsInput } from "./schema.ts";
import { checkPath, warning } from "./checks.ts";
import { checkClientTls, normaliseClientTls } from "./dial.ts";
import { parseDuration } from "./units.ts";

/** What `push` says of rollouts. */
export function normaliseRollout(
  { waves, rollback }: SettingsInput["push"] = {},
): Pick<PushSettings, "waves" | "rollback"> {
  const hold = parseDuration(waves?.hold ?? DEFAULTS.hold)!;
  return {
    ...(waves && { waves: { advance: waves.advance ?? DEFAULTS.advance, hold } }),
    ...(rollback === "auto" && { rollback }),
  };
}

/** Whom we call over HTTP; `fallback` stands in for what is not written. */
export function normaliseCalls(
  { verify: written, alerts }: SettingsInput,
  fallback: Settings | undefined,
): Pick<Settings, "verify" | "webhook"> {
  const verify = written === undefined ? fallback?.verify : [written].flat().map((
    { istiod, node = "*", every, within, ...call },
  ): VerifySettings => ({
    ...httpOf(istiod, call),
    node,
    every: parseDuration(every ?? DEFAULTS.verifyEvery)!,
    within: parseDuration(within ?? DEFAULTS.verifyWithin)!,
  }));
  const webhook = alerts ? httpOf(alerts.webhook, alerts) : fallback?.webhook;
  return { ...(verify && { verify }), ...(webhook && { webhook }) };
}

type CallInput = Pick<NonNullable<SettingsInput["alerts"]>, "tokenFile" | "tls">;

function httpOf(url: string, { tokenFile, tls }: CallInput): HttpSettings {
  return {
    url,
    ...(tokenFile !== undefined && { tokenFile }),
    ...(tls !== undefined && { tls: normaliseClientTls(tls) }),
  };
}

/** What is wrong with `verify` and `alerts`. No message repeats a URL. */
export function checkCalls(
  { verify = [], alerts }: SettingsInput,
  environment: Environment,
): Problem[] {
  const ofVerify = [verify].flat().flatMap(({ istiod, ...call }, index) => {
    const path = ["verify", ...(Array.isArray(verify) ? [index] : []), "istiod"];
    return checkCall(istiod, call, path, environment);
  });
  if (alerts === undefined) return ofVerify;
  return [...ofVerify, ...checkCall(alerts.webhook, alerts, ["alerts", "webhook"], environment)];
}

function checkCall(
  url: string,
  { tokenFile, tls }: CallInput,
  path: Path,
  environment: Environment,
): Problem[] {
  const what = `\`${path.at(-1)}\``;
  const expanded = expandUrl(url, what, environment);
  if (!expanded.ok) {
    const rule = expanded.unset === undefined ? "config/value" : "config/environment";
    return [problem(rule, path, expanded.message, expanded.hint)];
  }
  if (holdsKey(url)) {
    const message =
      `${what} seems to hold a secret as it is written, which stored snapshots would too`;
    const hint = "write ${NAME}, with the URL or its secret part in the variable NAME";
    return [problem("config/security", path, message, hint)];
  }
  const isHttps = expanded.url.protocol === "https:";
  const tlsPath = path.with(-1, "tls");
  if (tls !== undefined && !isHttps) {
    const message = `\`tls\` is set, but ${what} is an http:// URL`;
    return [problem("config/value", tlsPath, message, "use https://, or remove `tls`")];
  }
  const problems = tls === undefined ? [] : checkClientTls(tls, tlsPath, environment);
  if (tokenFile === undefined) return problems;
  const at = path.with(-1, "tokenFile");
  problems.push(...checkPath(tokenFile, at, environment));
  if (isHttps || isLoopback(urlAddress(expanded.url).host)) return problems;
  const message = "the token leaves this machine in plaintext";
  return [...problems, warning("config/security", at, message, "use https://, or a tunnel")];
}

/** Chat and paging services put a key into the path or the query: a long word with digits or in mixed case. */
function holdsKey(url: string): boolean {
  const rest = url.replace(/\$\{[^}]*\}/g, "").replace(/^\w+:\/\/[^/?]*/, "");
  return /[?&][^=&]*(token|secret|key|sig|passw)[^=&]*=[^&]/i.test(rest) ||
    /[0-9a-f]{8}(-[0-9a-f]{4}){3}-/i.test(rest) ||
    (rest.match(/[A-Za-z0-9]{20,}/g) ?? []).some((word) => /[0-9A-Z]/.test(word));
}
