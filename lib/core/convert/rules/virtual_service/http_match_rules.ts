/** Rules for the match conditions of HTTP routes. */
import type {
  HTTPMatchRequest,
  HTTPRoute,
  StringMatch,
  VirtualService,
} from "../../../../base/wire/istio.ts";
import { checkGatewayNames } from "./gateway_names.ts";
import { isMatchableName } from "./http_headers.ts";
import { checkLabels } from "../labels.ts";
import { isIstioLabel, quote } from "../names.ts";
import { forParts, type Located, type PartRule } from "../part_rules.ts";
import { checkPortNumber } from "../ports.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report, Rule } from "../rule.ts";
import { checkRegexMatch, checkStringMatch } from "../string_matches.ts";

const stringMatches: PartRule<HTTPMatchRequest> = {
  id: "istio/http-match",
  severity: "error",
  check: (match, report) => {
    // An empty URI prefix is allowed and matches every path.
    checkRegexMatch(["uri"], match.uri, report);
    for (const key of ["scheme", "method", "authority"] as const) {
      checkStringMatch([key], match[key], report);
    }
    checkNamedMatches(["queryParams"], match.queryParams, report);
  },
};

const headers: PartRule<HTTPMatchRequest> = {
  id: "istio/http-match-headers",
  severity: "error",
  check: ({ headers, withoutHeaders }, report) => {
    for (const [key, matches] of Object.entries({ headers, withoutHeaders })) {
      for (const name of Object.keys(matches)) {
        if (isMatchableName(name)) continue;
        report({ path: [key, name], message: `invalid header name ${quote(name)}` });
      }
    }
    checkNamedMatches(["headers"], headers, report);
    // In `withoutHeaders`, "*" means any value and is not a regular expression.
    const others = Object.entries(withoutHeaders).filter(([, { regex }]) => regex !== "*");
    checkNamedMatches(["withoutHeaders"], Object.fromEntries(others), report);
  },
};

const source: PartRule<HTTPMatchRequest> = {
  id: "istio/http-match-source",
  severity: "error",
  check: ({ port, sourceLabels, gateways, sourceNamespace }, report) => {
    if (port !== 0) checkPortNumber(["port"], port, report);
    checkLabels(["sourceLabels"], sourceLabels, report);
    checkGatewayNames(["gateways"], gateways, {}, report);
    if (sourceNamespace === "" || isIstioLabel(sourceNamespace)) return;
    report({
      path: ["sourceNamespace"],
      message: `invalid namespace ${quote(sourceNamespace)}`,
    });
  },
};

function checkNamedMatches(
  path: Path,
  matches: Readonly<Record<string, StringMatch>>,
  report: Report,
): void {
  for (const [name, match] of Object.entries(matches)) {
    checkStringMatch([...path, name], match, report);
  }
}

/** Yields every match of the HTTP routes, with its path. */
export function* matchesOf(
  routes: readonly Pick<HTTPRoute, "match">[],
): Iterable<Located<HTTPMatchRequest>> {
  for (const [index, { match }] of routes.entries()) {
    for (const [at, request] of match.entries()) yield [["http", index, "match", at], request];
  }
}

export const HTTP_MATCH_RULES: readonly Rule<VirtualService>[] = forParts(
  [stringMatches, headers, source],
  ({ http }) => matchesOf(http),
);
