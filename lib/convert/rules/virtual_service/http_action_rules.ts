/**
 * Rules for what an HTTP route does to requests besides sending them on.
 *
 * @module
 */
import type { HTTPRoute } from "../../../wire/istio.ts";
import { checkDestination } from "./destinations.ts";
import { checkDuration } from "../syntax/durations.ts";
import { checkHeaders, isAuthority, isHeaderName } from "./http_headers.ts";
import { enumerate, quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import type { Path, Report } from "../rule.ts";
import { checkExpression, checkRegexMatch } from "../string_matches.ts";

const METHODS = [
  "GET",
  "HEAD",
  "POST",
  "PUT",
  "PATCH",
  "DELETE",
  "CONNECT",
  "OPTIONS",
  "TRACE",
  "*",
];

const headers: PartRule<HTTPRoute> = {
  id: "istio/http-headers",
  severity: "error",
  check: (route, report) => {
    checkHeaders(["headers"], route.headers, report);
    route.route.forEach(({ headers }, index) =>
      checkHeaders(["route", index, "headers"], headers, report)
    );
  },
};

const authority: PartRule<HTTPRoute> = {
  id: "istio/http-authority",
  severity: "error",
  check: ({ rewrite, headers }, report) => {
    let written = (rewrite?.authority ?? "") !== "";
    for (const how of ["set", "add"] as const) {
      for (const [name, value] of Object.entries(headers?.request?.[how] ?? {})) {
        if (!isAuthority(name)) continue;
        if (written) {
          const path = ["headers", "request", how, name];
          report({ path, message: "the authority is written twice", hint: "keep one" });
          return;
        }
        written = value !== "";
      }
    }
  },
};

const cors: PartRule<HTTPRoute> = {
  id: "istio/http-cors",
  severity: "error",
  check: ({ corsPolicy }, report) => {
    if (corsPolicy === undefined) return;
    const { allowOrigins, allowMethods, allowHeaders, exposeHeaders, maxAge } = corsPolicy;
    const at = (...path: Path) => ["corsPolicy", ...path];
    allowOrigins.forEach((origin, index) => {
      const path = at("allowOrigins", index);
      const text = origin.exact ?? origin.prefix ?? origin.regex ?? "";
      if (text === "") report({ path, message: "an origin must not be empty" });
      else checkRegexMatch(path, origin, report);
    });
    allowMethods.forEach((method, index) => {
      if (METHODS.includes(method)) return;
      const message = `${quote(method)} is not a method of HTTP`;
      report({ path: at("allowMethods", index), message, hint: `one of ${enumerate(METHODS)}` });
    });
    for (const [key, names] of Object.entries({ allowHeaders, exposeHeaders })) {
      names.forEach((name, index) => {
        if (name === "*" || isHeaderName(name)) return;
        report({ path: at(key, index), message: `${quote(name)} is not the name of a header` });
      });
    }
    checkDuration(at("maxAge"), maxAge, report);
    if (maxAge !== undefined && maxAge.nanos > 0) {
      report({ path: at("maxAge"), message: "browsers are told whole seconds", hint: "write 5s" });
    }
  },
};

const mirrors: PartRule<HTTPRoute> = {
  id: "istio/http-mirror",
  severity: "error",
  check: ({ mirror, mirrors, mirrorPercent, mirrorPercentage }, report) => {
    if (mirror !== undefined) checkDestination(["mirror"], mirror, report);
    mirrors.forEach(({ destination, percentage }, index) => {
      const path = ["mirrors", index];
      if (destination === undefined) {
        return report({ path, message: "a mirror needs a destination" });
      }
      checkDestination([...path, "destination"], destination, report);
      checkShare([...path, "percentage"], percentage?.value, report);
    });
    checkShare(["mirrorPercent"], mirrorPercent?.value, report);
    checkShare(["mirrorPercentage"], mirrorPercentage?.value, report);
  },
};

function checkShare(path: Path, value: number | undefined, report: Report): void {
  if (value === undefined || !(value > 100 || value < 0)) return;
  report({ path, message: `${value} is no share in percent`, hint: "0 to 100" });
}

const mirrorPercent: PartRule<HTTPRoute> = {
  id: "istio/http-mirror-percent",
  severity: "warning",
  check: ({ mirrorPercent }, report) => {
    if (mirrorPercent === undefined) return;
    const { value } = mirrorPercent;
    report({
      path: ["mirrorPercent"],
      message: "`mirrorPercent` is out of date",
      hint: `write mirrorPercentage: { value: ${value} }`,
    });
  },
};

const redirect: PartRule<HTTPRoute> = {
  id: "istio/http-redirect",
  severity: "error",
  check: ({ redirect, match }, report) => {
    if (redirect === undefined) return;
    const { uri, prefixRewrite, authority, scheme, redirectCode, port, derivePort } = redirect;
    const say = (key: string, message: string, hint?: string) =>
      report({ path: ["redirect", key], message, ...(hint && { hint }) });
    if (uri !== "" && prefixRewrite !== "") {
      return say("prefixRewrite", "a redirect has a `uri` or a `prefixRewrite`, not both");
    }
    const others = match.some(({ uri }) => uri !== undefined && uri.prefix === undefined);
    if (prefixRewrite !== "" && others) {
      say("prefixRewrite", "there is no prefix to rewrite", "match each `uri` by its prefix");
    }
    const says = uri !== "" || prefixRewrite !== "" || authority !== "" || scheme !== "" ||
      port !== undefined || derivePort !== undefined;
    if (!says) {
      const message = "a redirect says where to: uri, authority, scheme or port";
      report({ path: ["redirect"], message });
    }
    if (redirectCode !== 0 && (redirectCode < 300 || redirectCode > 399)) {
      say("redirectCode", `${redirectCode} is no code of a redirect`, "300 to 399");
    }
    if (scheme !== "" && scheme !== "http" && scheme !== "https") {
      say("scheme", `${quote(scheme)} is no scheme of HTTP`, "http or https");
    }
    if (port !== undefined && port > 65535) say("port", `${port} is not a port number`);
  },
};

const rewrite: PartRule<HTTPRoute> = {
  id: "istio/http-rewrite",
  severity: "error",
  check: ({ rewrite }, report) => {
    if (rewrite === undefined) return;
    const { uri, uriRegexRewrite: regex, authority } = rewrite;
    const path = ["rewrite"];
    if (uri !== "" && regex !== undefined) {
      return report({ path, message: "it has a `uri` or a `uriRegexRewrite`, not both" });
    }
    if (uri === "" && regex === undefined && authority === "") {
      return report({ path, message: "it says nothing: uri, uriRegexRewrite or authority" });
    }
    if (regex === undefined) return;
    const at = [...path, "uriRegexRewrite"];
    if (regex.match === "" || regex.rewrite === "") {
      report({ path: at, message: "it needs both `match` and `rewrite`" });
    } else checkExpression([...at, "match"], regex.match, report);
  },
};

const timeout: PartRule<HTTPRoute> = {
  id: "istio/http-timeout",
  severity: "error",
  check: ({ timeout }, report) => checkDuration(["timeout"], timeout, report),
};

/** Rules for an HTTP route; paths are relative to it. */
export const HTTP_ACTION_RULES: readonly PartRule<HTTPRoute>[] = [
  headers,
  authority,
  cors,
  mirrors,
  mirrorPercent,
  redirect,
  rewrite,
  timeout,
];
