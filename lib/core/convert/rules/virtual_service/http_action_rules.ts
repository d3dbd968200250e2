/** Rules for HTTP route actions: headers, CORS, mirroring, redirects, rewrites and timeouts. */
import type { HTTPRoute } from "../../../../base/wire/istio.ts";
import { checkDestination } from "./destinations.ts";
import { checkDuration } from "../syntax/durations.ts";
import { checkHeaders, isAuthority, isHeaderName } from "./http_headers.ts";
import { formatNames, quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";
import { checkRegex, checkRegexMatch } from "../string_matches.ts";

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
    let isSet = (rewrite?.authority ?? "") !== "";
    for (const operation of ["set", "add"] as const) {
      for (const [name, value] of Object.entries(headers?.request?.[operation] ?? {})) {
        if (!isAuthority(name)) continue;
        if (isSet) {
          const path = ["headers", "request", operation, name];
          report({ path, message: "the authority is set more than once", hint: "keep one" });
          return;
        }
        isSet = value !== "";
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
      if (text === "") report({ path, message: "origin must not be empty" });
      else checkRegexMatch(path, origin, report);
    });
    allowMethods.forEach((method, index) => {
      if (METHODS.includes(method)) return;
      const message = `invalid HTTP method ${quote(method)}`;
      report({
        path: at("allowMethods", index),
        message,
        hint: `use one of ${formatNames(METHODS)}`,
      });
    });
    for (const [key, names] of Object.entries({ allowHeaders, exposeHeaders })) {
      names.forEach((name, index) => {
        if (name === "*" || isHeaderName(name)) return;
        report({ path: at(key, index), message: `invalid header name ${quote(name)}` });
      });
    }
    checkDuration(at("maxAge"), maxAge, report);
    if (maxAge !== undefined && maxAge.nanos > 0) {
      report({
        path: at("maxAge"),
        message: "`maxAge` must be a whole number of seconds",
        hint: "for example 5s",
      });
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
        return report({ path, message: "mirror destination is required" });
      }
      checkDestination([...path, "destination"], destination, report);
      checkPercentage([...path, "percentage"], percentage?.value, report);
    });
    checkPercentage(["mirrorPercent"], mirrorPercent?.value, report);
    checkPercentage(["mirrorPercentage"], mirrorPercentage?.value, report);
  },
};

function checkPercentage(path: Path, value: number | undefined, report: Report): void {
  if (value === undefined || !(value > 100 || value < 0)) return;
  report({ path, message: `invalid percentage ${value}`, hint: "use 0 to 100" });
}

const mirrorPercent: PartRule<HTTPRoute> = {
  id: "istio/http-mirror-percent",
  severity: "warning",
  check: ({ mirrorPercent }, report) => {
    if (mirrorPercent === undefined) return;
    const { value } = mirrorPercent;
    report({
      path: ["mirrorPercent"],
      message: "`mirrorPercent` is deprecated",
      hint: `use mirrorPercentage: { value: ${value} }`,
    });
  },
};

const redirect: PartRule<HTTPRoute> = {
  id: "istio/http-redirect",
  severity: "error",
  check: ({ redirect, match }, report) => {
    if (redirect === undefined) return;
    const { uri, prefixRewrite, authority, scheme, redirectCode, port, derivePort } = redirect;
    const reportField = (key: string, message: string, hint?: string) =>
      report({ path: ["redirect", key], message, ...(hint && { hint }) });
    if (uri !== "" && prefixRewrite !== "") {
      return reportField("prefixRewrite", "a redirect cannot have both `uri` and `prefixRewrite`");
    }
    const hasNonPrefixMatch = match.some(({ uri }) =>
      uri !== undefined && uri.prefix === undefined
    );
    if (prefixRewrite !== "" && hasNonPrefixMatch) {
      reportField(
        "prefixRewrite",
        "`prefixRewrite` requires a prefix match",
        "match each `uri` by prefix",
      );
    }
    const hasTarget = uri !== "" || prefixRewrite !== "" || authority !== "" || scheme !== "" ||
      port !== undefined || derivePort !== undefined;
    if (!hasTarget) {
      const message = "a redirect requires a uri, authority, scheme or port";
      report({ path: ["redirect"], message });
    }
    if (redirectCode !== 0 && (redirectCode < 300 || redirectCode > 399)) {
      reportField("redirectCode", `invalid redirect code ${redirectCode}`, "use 300 to 399");
    }
    if (scheme !== "" && scheme !== "http" && scheme !== "https") {
      reportField("scheme", `invalid redirect scheme ${quote(scheme)}`, "use http or https");
    }
    if (port !== undefined && port > 65535) reportField("port", `invalid port number ${port}`);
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
      return report({ path, message: "a rewrite cannot have both `uri` and `uriRegexRewrite`" });
    }
    if (uri === "" && regex === undefined && authority === "") {
      return report({ path, message: "a rewrite requires a uri, uriRegexRewrite or authority" });
    }
    if (regex === undefined) return;
    const at = [...path, "uriRegexRewrite"];
    if (regex.match === "" || regex.rewrite === "") {
      report({ path: at, message: "both `match` and `rewrite` are required" });
    } else checkRegex([...at, "match"], regex.match, report);
  },
};

const timeout: PartRule<HTTPRoute> = {
  id: "istio/http-timeout",
  severity: "error",
  check: ({ timeout }, report) => checkDuration(["timeout"], timeout, report),
};

/** Problem paths are relative to the HTTP route. */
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
