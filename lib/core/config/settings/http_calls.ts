/** The `verify` and `alerts` sections, which configure outbound HTTP calls. */
import * as z from "zod";
import { isAlertmanagerUrl } from "../../../base/util/alertmanager_url.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import { urlAddress } from "../../../base/util/url_address.ts";
import type { VerifySettings, WebhookSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { checkPath } from "./checks.ts";
import { type Environment, withDefaults } from "./expand.ts";
import { expandUrl } from "./expand_url.ts";
import { duration, expandable, mapping, path, rules, text, toModel } from "./fields.ts";
import { noDefault } from "./literal_secrets.ts";
import { checkClientTls, clientTls } from "./tls.ts";
import { advised } from "./traits.ts";

const url = (what: string) =>
  advised(
    expandable(what),
    (value) =>
      typeof value === "number" ? `write a URL, such as http://127.0.0.1:${value}` : undefined,
  );

const callKeys = {
  tokenFile: path("File with a bearer token to send. It is read for each request.").optional(),
  tls: clientTls("CA, client certificate and server name for an https:// URL, as in `sinks`.")
    .optional(),
};

const istiodSchema = mapping({
  istiod: url("URL of the istiod's monitoring port.").meta({
    examples: ["http://127.0.0.1:15014"],
  }),
  node: text("Node ID that the istiod uses to connect to Pinnace, with * as a wildcard.").default(
    "*",
  ),
  ...callKeys,
  every: duration("Polling interval while nothing changes.", "1s", "24h").prefault("1m"),
  within: duration(
    "How long a mismatch may last before it is treated as a rejection.",
    "500ms",
    "10m",
  )
    .prefault("5s"),
}).transform(({ istiod, ...rest }) => ({ url: istiod, ...rest }))
  .transform(toModel<VerifySettings>("url", "tokenFile", "tls"));

export const verifySchema = z.union([istiodSchema, rules(istiodSchema)])
  .describe(
    "One or more istiods whose configuration is read back. A mismatch is treated as a rejection.",
  )
  .transform((istiods) => [istiods].flat()).optional();

/** The `alerts` section. */
export const alertsSchema = mapping({
  webhook: url("URL that receives a JSON POST when an alert fires and when it resolves."),
  format: z.enum(["pinnace", "alertmanager"]).describe(
    "pinnace posts one object per change. alertmanager keeps an Alertmanager up to date through " +
      "its API. Default: pinnace.",
  ).meta({ default: "pinnace" }).optional(),
  ...callKeys,
}).describe("Sends alerts to a webhook, in addition to the log, metrics and status.")
  .transform(({ webhook, ...rest }) => ({ url: webhook, ...rest }))
  .transform(toModel<WebhookSettings>()).optional();

/** Validates each istiod of `verify`. */
export function checkVerify(
  input: z.input<typeof verifySchema>,
  environment: Environment,
): Problem[] {
  return [input ?? []].flat().flatMap((call, index) => {
    const path = ["verify", ...(Array.isArray(input) ? [index] : []), "istiod"];
    return checkCall(call.istiod, call, path, environment);
  });
}

/** Validates the webhook of `alerts`. */
export function checkAlerts(
  input: z.input<typeof alertsSchema>,
  environment: Environment,
): Problem[] {
  if (!input) return [];
  const path = ["alerts", "webhook"];
  const problems = checkCall(input.webhook, input, path, environment);
  const expanded = expandUrl(input.webhook, "", environment);
  if (input.format !== undefined || !expanded.ok || !isAlertmanagerUrl(expanded.url)) {
    return problems;
  }
  const message = "`webhook` looks like an Alertmanager, which rejects the default format";
  const hint = "set `format: alertmanager`, or `format: pinnace` if it is something else";
  return [...problems, warning("config/value", path, message, hint)];
}

/** Messages never quote the URL, which may contain a secret. */
function checkCall(
  url: string,
  { tokenFile, tls }: z.input<z.ZodObject<typeof callKeys>>,
  path: Path,
  environment: Environment,
): Problem[] {
  const what = `\`${path.at(-1)}\``;
  const expanded = expandUrl(url, what, environment);
  if (!expanded.ok) {
    const rule = expanded.unset === undefined ? "config/value" : "config/environment";
    return [problem(rule, path, expanded.message, expanded.hint)];
  }
  if (containsSecret(withDefaults(url))) {
    const message =
      `${what} appears to contain a literal secret, which would be saved in stored snapshots`;
    const hint = "put the URL or its secret part in an environment variable and use ${NAME}" +
      noDefault(url);
    return [problem("config/security", path, message, hint)];
  }
  const isHttps = expanded.url.protocol === "https:";
  const tlsPath = path.with(-1, "tls");
  if (tls !== undefined && !isHttps) {
    const message = `\`tls\` is set, but ${what} is an http:// URL`;
    return [problem("config/value", tlsPath, message, "use https://, or remove `tls`")];
  }
  const problems = checkClientTls(tls, tlsPath, environment);
  if (tokenFile === undefined) return problems;
  const at = path.with(-1, "tokenFile");
  problems.push(...checkPath(tokenFile, at, environment));
  if (isHttps || isLoopback(urlAddress(expanded.url).host)) return problems;
  const message = "token is sent to another machine in plaintext";
  return [...problems, warning("config/security", at, message, "use https:// or a tunnel")];
}

/** Detects the keys that chat and paging services put into a URL's path or query. */
function containsSecret(url: string): boolean {
  const literal = url.replace(/\$\{[^}]*\}/g, "");
  const rest = literal.replace(/^\w+:\/\/[^/?]*/, "");
  return /^\w+:\/\/[^/?#]+@/.test(literal) ||
    /[?&][^=&]*(token|secret|key|sig|passw)[^=&]*=[^&]/i.test(rest) ||
    /[0-9a-f]{8}(-[0-9a-f]{4}){3}-/i.test(rest) ||
    (rest.match(/[A-Za-z0-9]{20,}/g) ?? []).some((word) => /[0-9A-Z]/.test(word));
}
